package backup

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// A node of 552d427 wrote the first backup into backups/, and an operator took the second. Read
// compares the state with the digest.
func TestBackupsOfReleases(t *testing.T) {
	list, err := List(filepath.Join("testdata", "released", "552d427"))
	if err != nil || len(list) != 2 {
		t.Fatal(list, err)
	}
	if name := Name(list[0].BackupHeader); name != filepath.Base(list[0].Path) {
		t.Errorf("Prune would keep %s for ever, because it looks for %s", list[0].Path, name)
	}
	for i, want := range []struct {
		digest  string
		withKey bool
	}{
		{"dc31e6f1053caddbbc46434eab7bfa9962051cb27a0f3e61d855cbb01ab1f643", false},
		{"4b271be39adb211209e0e14d288b72cfc19e70b10e6cec33968d7e9391082c9e", true},
	} {
		text, err := os.ReadFile(list[i].Path)
		if err != nil {
			t.Fatal(err)
		}
		b, err := Read(bytes.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		if b.BackupHeader != list[i].BackupHeader || b.State.Digest().String() != want.digest || (b.SigningKey != nil) != want.withKey {
			t.Errorf("%s: %+v", list[i].Path, b.BackupHeader)
		}
	}
}
