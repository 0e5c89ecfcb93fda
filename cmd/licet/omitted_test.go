package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// K8: the pool may be left out, and the calls of earlier releases mean what they meant.
func TestPoolIsOptional(t *testing.T) {
	for line, want := range map[string]string{
		"checkout cad --user ann":      "? cad",
		"checkout design cad":          "design cad",
		"checkout design -- cad":       "design cad",
		"explain cad":                  "? cad",
		"run cad -- solve in.dat":      "? cad solve in.dat",
		"run cad --count 2 -- solve":   "? cad solve",
		"run design cad -- solve":      "design cad solve",
		"run design cad solve in.dat":  "design cad solve in.dat",
		"run -- design cad solve":      "design cad solve",
		"run design cad solve -- -v 1": "design cad solve -v 1",
	} {
		arranged, err := command.Arrange(program().App(command.Streams{}), strings.Fields(line))
		got := strings.Join(arranged[slices.Index(arranged, "--")+1:], " ")
		got = strings.ReplaceAll(got, command.OmittedArg, "?")
		if err != nil || got != want {
			t.Errorf("%s: %q instead of %q, %v", line, got, want, err)
		}
	}
}

// A program's flags are its own, or licet asks for --. Calls of the first release, which end with whose seat it is, keep their meaning.
func TestFlagsAfterTheProgram(t *testing.T) {
	for line, want := range map[string]string{
		"design cad solve -v":                                 "put -- before the program",
		"design cad solve --help":                             "--help could be meant for licet or for solve",
		"design cad solve --count 3 -v -- x":                  "put -- before the program",
		"--count 2 design cad solve -j4 --user ann":           "put -- before the program",
		"design cad -- solve --count 3 -- x":                  "-- design cad solve --count 3 -- x",
		"design cad solve in.dat --user ann":                  "--user=ann -- design cad solve in.dat",
		"design cad solve --user ann --client=ws --wait 0":    "--user=ann --client=ws --wait=0 -- design cad solve",
		"design cad solve --user ann --client ws in.dat":      "--user=ann --client=ws -- design cad solve in.dat",
		"design cad solve in.dat --user ann -- -v":            "--user=ann -- design cad solve in.dat -v",
		"design cad solve --user ann --client ws --waitt 1h":  "did you mean --wait",
		"design cad solve --count 3 --timeout 30s in.dat":     "--count could be meant for licet or for solve",
		"design cad solve in.dat -o out.dat":                  "-o could be meant for licet or for solve",
		"design cad curl --user ann https://intranet.example": "--user could be meant for licet or for curl",
		"design cad cargo test -- --nocapture":                "-- could be meant for licet or for cargo",
		"rigs ./test.sh --fast":                               "put -- before the program",
	} {
		arranged, err := command.Arrange(program().App(command.Streams{}), strings.Fields("run "+line))
		if err == nil {
			if got := strings.Join(arranged[1:], " "); got != want {
				t.Errorf("%s: %q instead of %q", line, got, want)
			}
		} else if f, _ := command.AsFailure(err); !strings.Contains(f.Detail+f.Next, want) {
			t.Errorf("%s: %+v instead of %q", line, f, want)
		}
	}
	run.Want(t, command.ExitUsage, "If ./test.sh is the program, write -- before it", "run", "rigs", "./test.sh")
}

// The releases accepted the -- between pool and product, too.
func TestRunWithPoolBeforeDashes(t *testing.T) {
	pages := commandtest.JSONHandler(map[string]string{
		"/v1/pools/design": `{"definition":{"products":{"cad":{},"sh":{}}}}`,
		"/v1/pools/cad":    `{"definition":{"products":{"cad":{}}}}`,
		"/v1/pools/sh":     `{"definition":{"products":{"sh":{}}}}`,
	})
	for line, want := range map[string]string{
		"design -- cad true": "design/cad",
		"design -- sh true":  "design/sh",
		"cad -- cad true":    "cad/cad",
		"cad -- sh true":     "/cad",
		"sh -- sh true":      "/sh",
		"fem -- sh true":     "/fem",
	} {
		var ask apiv1.Checkout
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1/checkouts" {
				if err := json.NewDecoder(r.Body).Decode(&ask); err != nil {
					t.Error(err)
				}
			}
			r.URL.RawQuery = "" // a stale read gets the same page
			pages.ServeHTTP(w, r)
		}))
		got := run(t, commandtest.EnvironFor(node), strings.Fields("run "+line)...)
		node.Close()
		if ask.Pool+"/"+ask.Product != want {
			t.Errorf("%s: asked for %s/%s instead of %s: %+v", line, ask.Pool, ask.Product, want, got)
		}
	}
}
