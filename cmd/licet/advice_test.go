package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// A node writes its advice for HTTP clients. The command line speaks of its own flags, except in JSON.
func TestAdviceIsForTheCommandLine(t *testing.T) {
	const retry = "Send it again with the same Idempotency-Key."
	for _, c := range []struct {
		call   string
		status int
		code   apiv1.Code
		want   string
	}{
		{"pool list", 500, "internal", "look for attempt-7 in the node's log.\n"},
		{"instance delete 7 --request-id a", 422, "idempotency_mismatch", "without --request-id"},
	} {
		problem, _ := json.Marshal(apiv1.Problem{Status: c.status, Code: c.code, Detail: "No.", Next: retry})
		node := commandtest.NewFake(t, c.status, string(problem))
		node.Header = map[string]string{"Licet-Request-Id": "attempt-7"}
		environ := commandtest.EnvironFor(node.Server)

		if got := run(t, environ, strings.Fields(c.call)...); !strings.Contains(got.Err, c.want) {
			t.Errorf("%s, %s: got %q, want %q", c.call, c.code, got.Err, c.want)
		}
		if got := run(t, environ, strings.Fields(c.call+" -o json")...); !strings.Contains(got.Err, retry) {
			t.Errorf("%s, %s: got %q, want the node's document", c.call, c.code, got.Err)
		}
	}
}

// E2: a command without --request-id can't be retried with it.
func TestUnknownOutcomeWithoutTheFlag(t *testing.T) {
	verb := command.Verb{Name: "change", Run: func(*command.Session) error {
		return &client.Error{Code: apiv1.CodeOutcomeUnknown, RequestID: "a"}
	}}
	commandtest.CommandRunner(verb.Command).Want(t, command.ExitOutcomeUnknown, "Check whether the change", "change")
}
