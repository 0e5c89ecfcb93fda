package install

import "errors"

// chownLike always fails, because no node runs on Windows.
func chownLike(_, _ string) error { return errors.ErrUnsupported }
