package contracts_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// buyUsers loads a contract for an application's users that lasts from one day to another, counted from Epoch.
func buyUsers(r *Replica, id string, from, until int, edit func(*signed.Contract)) {
	r.T.Helper()
	c := NewContract(id, 1, PrimaryUsers(5))
	c.Application, c.Start, c.Expiry = "wiki", Epoch.AddDate(0, 0, from), Epoch.AddDate(0, 0, until)
	edit(c)
	r.Must(ContractBody(MustSign(r.T, c, VendorKey)))
}

func edition(name string) func(*signed.Contract) {
	return func(c *signed.Contract) { c.Values = map[string]string{"edition": name} }
}

// A8, I8: an area ends with the last contract that grants it, and one that no contract grants never does.
func TestEndsOfAreas(t *testing.T) {
	r := NewReplica(t)
	buyUsers(r, "a", 0, 30, func(c *signed.Contract) { c.Users = map[string]uint64{"extranet": 1} })
	buyUsers(r, "b", 0, 100, Unchanged)
	areas, g := []string{"extranet", "primary", "other"}, r.State.GroupOf("a")

	ends := func(area string) time.Time { return g.AreaEnds(area, r.State.Now) }
	soon, late := Epoch.AddDate(0, 0, 30), Epoch.AddDate(0, 0, 100)
	Expect(t, "the ends", Pluck(areas, ends), []time.Time{soon, late, late})
	for at, want := range map[time.Time][]bool{Epoch: {false, false, false}, soon: {true, false, false}} {
		hasEnded := func(area string) bool { return g.AreaHasEnded(area, base.Clock{WallMs: at.UnixMilli()}) }
		Expect(t, fmt.Sprint("ended at ", at), Pluck(areas, hasEnded), want)
	}
}

// I11: a contract that renews an overridden one doesn't bring its value back. It may start 31 days before the expiry.
func TestRenewalKeepsALaterEdition(t *testing.T) {
	for what, x := range map[string]struct {
		from, until int
		want        string
	}{
		"a renewal":            {100, 200, "pro"},
		"an early renewal":     {69, 200, "pro"},
		"an addition":          {68, 200, "basic"},
		"one that ends sooner": {80, 100, "basic"},
	} {
		r := NewReplica(t)
		buyUsers(r, "a", 0, 100, edition("basic"))
		buyUsers(r, "b", 10, 300, edition("pro"))
		buyUsers(r, "c", x.from, x.until, edition("basic"))
		r.JumpClock(Epoch.AddDate(0, 0, x.from))
		Expect(t, what, r.State.GroupOf("a").Purchase(r.State.Now).Values["edition"], x.want)
	}
}

// I11: a purchase outweighs a trial, however short.
func TestWhenAGroupIsATrial(t *testing.T) {
	r := NewReplica(t)
	buyUsers(r, "trial", 0, 100, func(c *signed.Contract) { c.TrialDays = 1 })
	Expect(t, "alone", r.State.GroupOf("trial").Purchase(r.State.Now).Trial, true)
	buyUsers(r, "paid", 0, 100, Unchanged)
	Expect(t, "with a purchase", r.State.GroupOf("trial").Purchase(r.State.Now).Trial, false)
}
