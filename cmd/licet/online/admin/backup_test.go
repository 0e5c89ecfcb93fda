package admin

import (
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// A node that sends no backup leaves the file as it was.
func TestBackupThatIsNone(t *testing.T) {
	f := commandtest.NewFake(t, 200, "no backup")
	f.ContentType = "application/vnd.licet.backup"
	name := t.TempDir() + "/cluster.backup"
	if err := os.WriteFile(name, []byte("an older one"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := run(t, commandtest.EnvironFor(f.Server), "cluster", "backup", name)
	if got.Code != command.ExitInternal || got.Out != "" || !strings.Contains(got.Err, "incomplete backup") {
		t.Errorf("incomplete backup: got %+v, want an internal error that says so, and no output", got)
	}
	if text, err := os.ReadFile(name); err != nil || string(text) != "an older one" {
		t.Errorf("the file has %q, %v", text, err)
	}
}
