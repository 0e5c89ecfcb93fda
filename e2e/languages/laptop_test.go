//go:build suites

package languages

import (
	"fmt"
	"os"
	"regexp"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// The terms of cad in an application's own contract.
const (
	oneSeat         = "quantity: 1"
	twoMovableSeats = "quantity: 2, borrow: {days: 7, moves: 5}"
)

// K4, C10: a laptop activates a trial, works without the cluster, and hears of the purchase when it activates again.
func (a *application) activatesOnce() {
	ends := a.sell(1, oneSeat, "trial_days: 5").Ends
	a.useOwnContract(1)
	says := func(command, word string, want time.Time) {
		a.t.Helper()
		a.do(command)
		if got, err := time.Parse(time.RFC3339, a.expect(word)); err != nil || !got.Equal(want) {
			a.t.Errorf("%s: %s instead of %s, %v", command, got, want, err)
		}
	}
	isTrial := func() {
		a.t.Helper()
		a.do("take", "held")
		says("contract", "trial ", ends)
		a.do("close", "closed")
	}
	isTrial()
	says("activate", "borrowed ", ends)
	a.offline(isTrial)

	a.sell(2, oneSeat, "")
	a.do("activate", "borrowed ")
	if l := a.leases(1, 0)[0]; l.Ends.Sub(l.Since) != 7*24*time.Hour {
		a.t.Errorf("the borrow lasts from %s to %s", l.Since, l.Ends)
	}
	a.do("take", "held")
	a.do("contract", "bought none")
}

// sell loads a perpetual contract with the name of the application's pool.
func (a *application) sell(revision int, terms, more string) apiv1.Contract {
	a.t.Helper()
	yaml := fmt.Sprintf("id: %s\nrevision: %d\ncustomer: ACME SARL\nemail: it@acme.example\nstart: 2026-01-01\nexpiry: never\n"+
		"products: {cad: {model: floating, %s}}\n%s\n%s\n",
		a.pool, revision, terms,
		regexp.MustCompile(`cluster_key: \S+`).FindString(a.o.Fails(0, "cluster", "keys")), more)
	document := MustRun(a.t, "vendor", "sign", a.o.Write(a.pool+".yaml", yaml), "--key", a.o.Path("vendor.key"))
	x, err := a.o.Client.PutContract(a.t.Context(), document)
	if err != nil {
		a.t.Fatal(err)
	}
	return x.Value
}

// useOwnContract moves the application's pool to the contract that sell has loaded.
func (a *application) useOwnContract(size uint64) {
	a.t.Helper()
	pool := apiv1.PoolDefinition{
		Name: a.pool, Contract: a.pool, Size: size,
		Products: map[string]apiv1.PoolProduct{"cad": {MaxCheckoutDays: 7}},
	}
	if _, err := a.o.Client.ReplacePool(a.t.Context(), pool); err != nil {
		a.t.Fatal(err)
	}
}

// offline runs steps without a connection file.
func (a *application) offline(steps func()) {
	a.t.Helper()
	if err := os.Rename(a.connection, a.connection+".away"); err != nil {
		a.t.Fatal(err)
	}
	steps()
	if err := os.Rename(a.connection+".away", a.connection); err != nil {
		a.t.Fatal(err)
	}
}
