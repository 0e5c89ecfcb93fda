package atomicfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantFile(t *testing.T, path, content string, mode fs.FileMode) {
	t.Helper()
	got, err := os.ReadFile(path)
	must(t, err)
	info, err := os.Stat(path)
	must(t, err)
	if string(got) != content || info.Mode() != mode {
		t.Errorf("the file has %q and mode %v, want %q and %v", got, info.Mode(), content, mode)
	}
}

func wantNoTemporaryFile(t *testing.T, target string) {
	t.Helper()
	files, err := os.ReadDir(filepath.Dir(target))
	must(t, err)
	if len(files) != 1 {
		t.Errorf("the directory has %v, want only the target", files)
	}
}

func TestNewFileIsPrivateAndReplacedFileKeepsItsMode(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	must(t, Write(path, []byte("first")))
	wantFile(t, path, "first", 0o600)
	must(t, os.Chmod(path, 0o640))
	must(t, WriteDurably(path, []byte("second")))
	wantFile(t, path, "second", 0o640)
	wantNoTemporaryFile(t, path)
}

func TestTargetIsUnchangedWithoutCommit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	must(t, Write(path, []byte("old")))
	file, err := Create(path)
	must(t, err)
	_, err = file.WriteString("new")
	must(t, err)
	wantFile(t, path, "old", 0o600)
	file.Discard()
	wantFile(t, path, "old", 0o600)
	wantNoTemporaryFile(t, path)
}

func TestFailedCommitRemovesTheTemporaryFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "directory")
	must(t, os.Mkdir(path, 0o700))
	file, err := Create(path)
	must(t, err)
	if file.Commit() == nil {
		t.Error("a file replaced a directory, want an error")
	}
	wantNoTemporaryFile(t, path)
}
