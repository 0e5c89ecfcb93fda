package report

import "errors"

// replaceFile is only called by nodes, which don't run on Windows.
func replaceFile(string, []byte) error { return errors.ErrUnsupported }
