package main

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// K8: the pool may be left out.
func TestPoolIsOptional(t *testing.T) {
	for line, want := range map[string]string{
		"checkout cad --user ann":      "? cad",
		"checkout design cad":          "design cad",
		"checkout design -- cad":       "design cad",
		"explain cad":                  "? cad",
		"run cad -- solve in.dat":      "? cad solve in.dat",
		"run cad --count 2 -- solve":   "? cad solve",
		"run design cad -- solve":      "design cad solve",
		"run -- design cad solve":      "design cad solve",
		"run design cad -- solve -v 1": "design cad solve -v 1",
	} {
		arranged, err := command.Arrange(program().App(command.Streams{}), strings.Fields(line))
		got := strings.Join(arranged[slices.Index(arranged, "--")+1:], " ")
		got = strings.ReplaceAll(got, command.OmittedArg, "?")
		if err != nil || got != want {
			t.Errorf("%s: %q instead of %q, %v", line, got, want, err)
		}
	}
}

func TestRunNeedsDashes(t *testing.T) {
	node := commandtest.NewFake(t, http.StatusOK, `{}`)
	for typed, corrected := range map[string]string{
		"run rigs ./test.sh":                    "run rigs -- ./test.sh",
		"run rigs ./test.sh --fast":             "run rigs -- ./test.sh --fast",
		"run rigs ./test.sh in.dat":             "run rigs -- ./test.sh in.dat",
		"run rigs go vet":                       "run rigs -- go vet",
		"run design cad solve":                  "run design cad -- solve",
		"run design cad solve --help":           "run design cad -- solve --help",
		"run design cad solve -o out.dat *.in":  "run design cad -- solve -o out.dat '*.in'",
		"run design cad solve -- --nocapture":   "run design cad -- solve -- --nocapture",
		"run --count 2 design cad --wait 0 fem": "run --count 2 design cad --wait 0 -- fem",
		"--timeout 5s run design cad solve -j4": "--timeout 5s run design cad -- solve -j4",
	} {
		got := run(t, commandtest.EnvironFor(node.Server), strings.Fields(typed)...)
		if got.Code != command.ExitUsage || !strings.Contains(got.Err, "`licet "+corrected+"`") {
			t.Errorf("%s: got %+v, want a usage error that shows `licet %s`", typed, got, corrected)
		}
	}
	if len(node.Requests) > 0 {
		t.Errorf("requests were sent: %v", node.Requests)
	}
	run.Want(t, command.ExitUsage, "run: the program needs a -- before it", "run", "rigs", "./test.sh")
	run.Want(t, command.ExitUsage, "did you mean --wait", "run", "design", "cad", "--waitt", "1h", "--", "solve")
}
