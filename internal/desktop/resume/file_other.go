//go:build !unix && !windows

package resume

func fileID(string) string { return "" }
