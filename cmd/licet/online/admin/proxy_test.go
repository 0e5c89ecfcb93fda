package admin

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

func TestRestoreNamesTheLeaderThatItMissed(t *testing.T) {
	for code, want := range map[apiv1.Code]string{
		apiv1.CodeLeaderOnly:     "to node lyon",
		client.CodeUntrusted:     "to node lyon",
		client.CodeUnreachable:   "to node lyon",
		apiv1.CodeOutcomeUnknown: "unchanged",
	} {
		err := &client.Error{}
		err.Code = code
		err.Next = "unchanged"
		hintIfLeaderNotReached(err, "lyon")
		if !strings.Contains(err.Next, want) {
			t.Errorf("next step after %s: got %q, want %q in it", code, err.Next, want)
		}
	}
}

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
