//go:build !unix && !windows

package resume

// fileID is not available on this system, so no lease can be resumed.
func fileID(string) string { return "" }

// FileNumber is not available either.
func FileNumber(string) (number, changed string) { return "", "" }
