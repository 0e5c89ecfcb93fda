package text

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadFileIsBounded(t *testing.T) {
	name := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(name, make([]byte, MaxFile), 0o600); err != nil {
		t.Fatal(err)
	}
	if saved, err := ReadFile(name); err != nil || len(saved) != MaxFile {
		t.Errorf("%d bytes, %v", len(saved), err)
	}
	if err := os.Truncate(name, MaxFile+1); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadPEM(name); err == nil || !strings.Contains(err.Error(), "ca.pem: the file is larger than 4 MiB") {
		t.Error(err)
	}
}
