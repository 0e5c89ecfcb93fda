package datadir

import "errors"

// becomeOwner always fails, because no node runs on Windows.
func becomeOwner(string) error { return errors.ErrUnsupported }
