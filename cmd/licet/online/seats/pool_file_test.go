package seats

import (
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
)

func TestPoolExampleIsPrinted(t *testing.T) {
	if got := run(t, nil, "pool", "example"); got.Out != poolfile.Example || got.Code != command.ExitOK {
		t.Errorf("pool example: got %+v, want success with the example file", got)
	}
}
