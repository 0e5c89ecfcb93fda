package seats

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
)

// A file can be a template whose placeholders flags replace.
func TestFlagsReplaceWhatIsWrongInAFile(t *testing.T) {
	f, file := commandtest.NewFake(t, 201, commandtest.ChangeAnswer), filepath.Join(t.TempDir(), "p.yaml")
	if err := os.WriteFile(file, []byte("name: NAME HERE\ncontract: b\nsize: 0\nproducts: {cad: {}}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := run(t, commandtest.EnvironFor(f.Server), "pool", "create", file, "--name", "a")
	if got.Code != command.ExitUsage || !strings.Contains(got.Err, "p.yaml:3: size: ") || len(f.Requests) > 0 {
		t.Errorf("invalid size in the file: got %+v, want a usage error for line 3, before any request", got)
	}
	got = run(t, commandtest.EnvironFor(f.Server), "pool", "create", file, "--name", "a", "--size", "2")
	if got.Code != command.ExitOK || !strings.Contains(f.Bodies[0], `"size":2`) {
		t.Errorf("--size overriding the file: got %+v, want success after a request with size 2", got)
	}
}

func TestPoolExampleIsPrinted(t *testing.T) {
	if got := run(t, nil, "pool", "example"); got.Out != poolfile.Example || got.Code != command.ExitOK {
		t.Errorf("pool example: got %+v, want success with the example file", got)
	}
}
