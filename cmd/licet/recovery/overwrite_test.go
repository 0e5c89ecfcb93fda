package recovery

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
)

func TestOnlyARecoveryFileReplacesOne(t *testing.T) {
	sealed, err := new(Contents).Seal("password")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		old      []byte
		mode     fs.FileMode
		replaces bool
	}{
		{sealed, command.SecretMode, false},
		{sealed, command.PublicMode, false},
		{sealed, command.RecoveryMode, true},
		{[]byte("-----BEGIN PRIVATE KEY-----\n"), command.RecoveryMode, false},
	} {
		path := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(path, tt.old, 0o600); err != nil {
			t.Fatal(err)
		}
		err := command.Save(t.Context(), path, []byte("new"), tt.mode)
		if now, _ := os.ReadFile(path); (err == nil) != tt.replaces || bytes.Equal(now, tt.old) == tt.replaces {
			t.Errorf("%.30q with mode %v: got %v and %.30q, want replaced: %t", tt.old, tt.mode, err, now, tt.replaces)
		}
	}
}
