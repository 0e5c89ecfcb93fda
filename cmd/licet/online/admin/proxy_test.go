package admin

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestConnectionFileNotesTheProxysCA(t *testing.T) {
	for address, want := range map[string]bool{"https://lb": true, "http://lb": false} {
		node := commandtest.NewFake(t, 200, "")
		node.Config.Handler = commandtest.JSONHandler(map[string]string{
			"/v1/status": `{"id":"lyon","public_url":"` + address + `"}`,
			"/v1/tokens": `{"id":1,"name":"desks","role":"client","token":"secret"}`,
		})
		file := filepath.Join(t.TempDir(), "default.licet")
		got := commandtest.CommandRunner(Token)(t, commandtest.EnvironFor(node.Server),
			"token", "create", "desks", "--role", "client", "--pools", "design", "--connection", file)
		if got.Code != command.ExitOK || strings.Contains(got.Err, "proxy's CA") != want {
			t.Errorf("%s: got %+v, want success and a note about the CA: %t", address, got, want)
		}
	}
}
