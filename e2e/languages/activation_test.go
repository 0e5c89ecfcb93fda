//go:build suites

package languages

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	. "github.com/licet/licet/e2e/harness"
)

// K4, C10: one call activates, starts offline, and learns of a purchase. Any loss would fail the trial.
func (a *application) activatesAndHolds() {
	a.sell(1, oneSeat, "trial_days: 5")
	a.useOwnContract(1)
	startTrial := func() {
		a.do("start", "held")
		a.do("contract", "trial")
		a.do("close", "closed")
	}
	startTrial()
	a.offline(startTrial)
	a.sell(2, oneSeat, "")
	a.do("start", "held")
	Eventually(a.t, "the running application learns of the purchase", func() error {
		a.do("contract")
		said := a.expect("")
		if strings.HasPrefix(said, "trial") {
			return errors.New(said)
		}
		if !strings.HasPrefix(said, "bought") {
			a.t.Fatalf("the application said %q, want trial or bought", said)
		}
		return nil
	})
	a.do("check", "held")
}

// activateOthers gives both seats of a new contract to the user's other machines. The desktop's is the older one.
func (a *application) activateOthers() {
	a.t.Helper()
	a.sell(1, twoMovableSeats, "")
	a.useOwnContract(2)
	for _, host := range []string{"desktop", "lost-laptop"} {
		_, err := a.o.Client.Checkout(a.t.Context(), apiv1.Checkout{
			Pool: a.pool, Product: "cad", User: a.user, Client: host,
			BorrowDays: client.Longest, Fingerprint: client.Fingerprint(host, "cad"),
		})
		if err != nil {
			a.t.Fatal(err)
		}
	}
}

// wantsDesktop checks whether the desktop has one of so many leases.
func (a *application) wantsDesktop(want bool, count int) {
	a.t.Helper()
	leases := a.leases(count, 0)
	if got := slices.ContainsFunc(leases, func(l apiv1.Lease) bool { return l.Client == "desktop" }); got != want {
		a.t.Errorf("the desktop has a seat: %t, want %t; the leases are %+v", got, want, leases)
	}
}

// K13
func (a *application) moves() {
	a.activateOthers()
	a.do("start", "error borrow_low_water")
	a.do("move\n", "error move_ambiguous")
	a.do("move\nlost-laptop", "borrowed 20")
	a.wantsDesktop(true, 2)
	a.do("start", "held")
	a.do("close", "closed")
	a.do("return", "returned")
	a.do("move\n", "borrowed 20")
	a.wantsDesktop(false, 1)
}

// K12, K13
func (a *application) activatesByFile() {
	a.activateOthers()
	file := a.o.Path("100% für " + a.pool)
	send := func(args ...string) {
		a.t.Helper()
		env := []string{"LICET_CONNECTION=" + a.connection, "XDG_CONFIG_HOME=" + a.t.TempDir()}
		if code, out, errs := RunBy(a.t, a.apps+"/licet-seat", env, args...); code != 0 {
			a.t.Fatalf("%q exits with status %d, want 0:\n%s%s", args, code, out, errs)
		}
	}
	a.offline(func() {
		a.do("write-request\n"+a.path(file+"/nowhere")+"\n", "error storage")
		a.do("write-request\n"+a.path(file+".request")+"\nlost-laptop", "written")
	})
	send("borrow", "--for", file+".request", "--out", file+".response")
	a.offline(func() {
		a.do("load-response\n"+a.path(file+".request"), "error bad_file")
		a.do("load-response\n"+a.path(file+".response"), "borrowed 20")
		a.do("start", "held")
		a.do("write-return\n"+a.path(file+".return"), "written", "lost ")
		a.do("close", "closed")
		a.do("start", "error ") // the code depends on the seats that other trials have stored
	})
	send("return", "--for", file+".return")
	a.wantsDesktop(true, 1)
}

// A library works with any licet-seat, so it explains that a call needs a newer one.
func (a *application) findsItsChildTooOld() {
	a.seatProgram = a.o.Write(a.pool, `#!/bin/sh
read -r verb _
printf 'error\tcode=bad_request\tmessage=The request is invalid: "%s" is not take.\tretry=0\n' "$verb"
`)
	if err := os.Chmod(a.seatProgram, 0o700); err != nil {
		a.t.Fatal(err)
	}
	for _, command := range []string{"start", "move\n", "write-request\nx\n", "load-response\nx", "write-return\nx"} {
		a.do(command, "error unsupported final|The license helper licet-seat is too old")
	}
}
