package server

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCopyCommandGetsEachClosedFileOnce(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	command := `[ "$1" != c ] && printf %s "$1" >>` + log
	sent, err := sendClosedFiles(t.Context(), command, map[string]string{"a": "1", "b": "1", "c": "1", "d": "1"}, nil)
	if err == nil {
		t.Error("the failure for c is not reported")
	}
	// An erasure has changed b, and the retention period has deleted c.
	_, err = sendClosedFiles(t.Context(), command, map[string]string{"a": "1", "b": "2", "d": "1"}, sent)
	if text, _ := os.ReadFile(log); err != nil || string(text) != "abbd" { // a missing file has no text
		t.Errorf("the command got %q (%v), want a and b, and then b and d", text, err)
	}
}
