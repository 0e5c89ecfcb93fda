package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/fsm/signed"
)

// Scripts go by exit codes: those that they know never change. Rules of newer nodes go by the status of their answers.
func TestExitCodes(t *testing.T) {
	promised, err := os.ReadFile("testdata/exits.txt")
	if err != nil {
		t.Fatal(err)
	}
	for row := range strings.Lines(string(promised) + "a_newer_rule 409 3\na_newer_absence 404 4\n") {
		if strings.HasPrefix(row, "#") {
			continue
		}
		var code string
		var status, exit int
		if _, err := fmt.Sscan(row, &code, &status, &exit); err != nil {
			t.Fatalf("can't parse the row %q: %v", row, err)
		}
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			body := `{"type":"t","title":"T","status":1,"detail":"Because of it.","code":"` + code + `","request_id":"X","next":"Do."}`
			f := commandtest.NewFake(t, status, body)
			f.Header = map[string]string{"Retry-After": "60"}
			environ := append(commandtest.EnvironFor(f.Server), "LICET_TIMEOUT=50s") // too short for that retry
			got := run(t, environ, "instance", "delete", "7", "--request-id", "one")
			if got.Code != exit || got.Out != "" || !strings.HasPrefix(got.Err, "licet: ") ||
				!strings.Contains(got.Err, "Because of it") {
				t.Errorf("exit %d, %q, want %d", got.Code, got.Err, exit)
			}
			hint := "Run the same command again with --request-id one"
			if strings.Contains(got.Err, hint) != (exit == command.ExitOutcomeUnknown) {
				t.Errorf("E2: got %q, want a hint about --request-id if and only if the outcome is unknown", got.Err)
			}
			asJSON := run(t, environ, "instance", "delete", "7", "-o", "json")
			if exit != command.ExitOutcomeUnknown && asJSON.Err != body+"\n" || asJSON.Code != exit {
				t.Errorf("as JSON: exit %d, %q", asJSON.Code, asJSON.Err)
			}
		})
	}
}

func TestInterruptionIsNoOutage(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		interrupt()
		<-r.Context().Done()
	}))
	defer server.Close()

	var out strings.Builder
	streams := command.Streams{Out: &out, Err: &out, Environ: commandtest.EnvironFor(server)}
	status := program().Run(ctx, []string{"licet", "contract", "list"}, streams)
	if status != command.ExitUnreachable || !strings.HasPrefix(out.String(), "licet: The command was interrupted") {
		t.Errorf("exit %d: %s", status, &out)
	}
}

func TestInterruptionEndsReadingOfInput(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	input, typist := io.Pipe()
	defer typist.Close()
	go func() {
		_, _ = io.WriteString(typist, "name: ") // returns once the command reads
		interrupt()
	}()

	var out strings.Builder
	environ := commandtest.EnvironFor(commandtest.NewFake(t, 200, "{}").Server)
	streams := command.Streams{In: input, Out: &out, Err: &out, Environ: environ}
	status := program().Run(ctx, []string{"licet", "contract", "apply", "-"}, streams)
	if status == command.ExitOK || !strings.Contains(out.String(), "interrupted") {
		t.Errorf("exit %d: %s", status, &out)
	}
}

func TestUnreachable(t *testing.T) {
	environ := []string{"LICET_ENDPOINTS=http://" + commandtest.UnreachableAddress, "LICET_TIMEOUT=2s"}
	for _, args := range []string{"contract list", "instance delete 7", "cluster members", "status", "cluster keys"} {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			got := run(t, environ, strings.Fields(args)...)
			if got.Code != command.ExitUnreachable || !strings.Contains(got.Err+got.Out, "connection refused") ||
				!strings.Contains(got.Err, "\nnext: ") {
				t.Errorf("without a node: got %+v, want exit 6, 'connection refused' and a next step", got)
			}
		})
	}
}

// E2: a write whose connection breaks is neither a failure nor a success.
func TestOutcomeUnknown(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	environ := append(commandtest.EnvironFor(f.Server), "LICET_TIMEOUT=300ms")
	got := run(t, environ, "instance", "delete", "7")
	if got.Code != command.ExitOutcomeUnknown ||
		!strings.Contains(got.Err, "The request may or may not have been applied") ||
		!strings.Contains(got.Err, "with --request-id 01") {
		t.Errorf("unanswered write: got %+v, want exit 5 and a request id to retry with", got)
	}
	if got := run(
		t,
		environ,
		"cluster",
		"leave",
	); got.Code != command.ExitOutcomeUnknown ||
		strings.Contains(got.Err, "--request-id") {
		t.Errorf("unanswered cluster leave: got %+v, want exit 5 without a request id", got)
	}
	if got := run(t, environ, "instance", "delete", "7", "--dry-run"); got.Code != command.ExitUnreachable {
		t.Errorf("unanswered dry run: got %+v, want exit 6", got)
	}
}

// What others wrote does not steer the terminal.
func TestControlCharacters(t *testing.T) {
	const evil = "\\u001b[2Jx\\u202ey\\u0000"
	f := commandtest.NewFake(t, 409, `{"detail":"a`+evil+`b","code":"key_stale","next":"`+evil+`"}`)
	got := run(t, commandtest.EnvironFor(f.Server), "instance", "delete", "7")
	if got.Code != command.ExitRefused || got.Err != "licet: a?[2Jx?y?b\nnext: ?[2Jx?y?\n" {
		t.Errorf("error with control characters: got %+v, want exit 3 and question marks in their place", got)
	}
	f = commandtest.NewFake(t, 200, `{"contracts":[{"id":"a`+evil+`","customer":"`+evil+`"}]}`)
	got = run(t, commandtest.EnvironFor(f.Server), "contract", "list")
	if got.Code != command.ExitOK || strings.ContainsAny(got.Out, "\x1b\x00") || strings.Contains(got.Out, "\u202e") {
		t.Errorf("contract list: got %+v, want success without control characters", got)
	}
}

// A rejected license key keeps the node's advice, whatever its words are.
func TestAdviceOnRejectedCredentials(t *testing.T) {
	f := commandtest.NewFake(t, 401, `{"status":401,"code":"unauthorized","detail":"No.","next":"Do."}`)
	for token, want := range map[string]string{"secret": "licet login", signed.LicenseKeyKind + ".a.b.c": "next: Do."} {
		environ := []string{"LICET_ENDPOINTS=" + f.URL, "LICET_TOKEN=" + token}
		if got := run(t, environ, "contract", "list"); !strings.Contains(got.Err, want) {
			t.Errorf("with the token %s: got %q, want %q", token, got.Err, want)
		}
	}
}
