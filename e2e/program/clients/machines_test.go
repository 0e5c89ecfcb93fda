package clients

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	. "github.com/licet/licet/e2e/harness"
)

// E5: all three machines are replaced while a desktop works, and its connection file stays as it was.
func TestAllMachinesAreReplaced(t *testing.T) {
	t.Parallel()
	x := Install(t, Sites...)
	x.Licet("token", "create", "desktops", "--role", "client", "--pools", "*", "--connection", x.Path("desk.licet"))
	finish := x.Work()
	for i, name := range []string{"nantes", "quimper", "rennes"} {
		x.Join(name)
		x.Root = x.Nodes[name]
		x.Licet("cluster", "replace", Sites[i], name)
		x.Nodes[Sites[i]].KillAndWait()
		x.AwaitRenewals(2)
	}
	finish()
	out := x.Licet("doctor", "--config", x.Path("nantes/licet.yaml"))
	if !strings.Contains(out, "not the address of any member") {
		t.Errorf("the node's first peer was removed, and doctor says:\n%s", out)
	}

	seat := SeatProgram(t)
	// A node's list of members can be a second old.
	Eventually(t, "the desktop uses only the new nodes", func() error {
		code, out, errs := RunBy(t, seat, x.Desktop("ann"), "check")
		isUsed := func(name string) bool { return strings.Contains(out, x.Nodes[name].URL()) }
		if code != 0 || !isUsed("rennes") || slices.ContainsFunc(Sites, isUsed) {
			return errors.New(out + errs)
		}
		return nil
	})
	wants := func(by, user string, code int, part, line string) {
		t.Helper()
		got, out, errs := RunBy(t, by, x.Desktop(user), strings.Fields(line)...)
		if got != code || !strings.Contains(out+errs, part) {
			t.Errorf("%s: wanted status %d and %q, got %d:\n%s%s", line, code, part, got, out, errs)
		}
	}
	wants(seat, "ann", 0, "drawing", "run desk desk -- echo drawing")
	wants(Program, "ann", 0, "drawing", "run desk desk -- echo drawing")
	for _, line := range []string{"cluster ready", "status"} {
		wants(Program, "ann", 0, x.Root.URL(), line)
	}
	// Bob has not been in touch with the cluster, so only a new connection file helps him.
	wants(seat, "bob", 6, "No license server responded", "run desk desk --timeout 1s -- true")

	library := exec.CommandContext(t.Context(), seat, "keep", "1")
	requests, err := library.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	defer requests.Close()
	x.Background("library", library, x.Desktop("ann")...)
	fmt.Fprint(requests, "take\tproduct=desk\tpool=desk\n")
	x.AwaitOutput("library", "held")
}
