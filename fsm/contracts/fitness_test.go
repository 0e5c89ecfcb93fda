package contracts_test

import (
	"crypto/ed25519"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// laterKey has been added by VendorKey.
var laterKey = NewKey(60)

// catalogue loads a contract for cad with each of the given terms, which its id names.
func catalogue(t *testing.T) *Replica {
	r := NewReplica(t)
	r.Must(RotationBody(t, KeyRotation(Epoch, laterKey, nil), VendorKey))
	load := func(id string, terms signed.Terms, boundBy ed25519.PrivateKey, edit func(*signed.Contract)) {
		c := SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 2}})
		if !terms.IsZero() {
			c.Terms = map[string]signed.Terms{"cad": terms}
		}
		edit(c)
		if boundBy == nil {
			r.Must(ContractBody(MustSign(t, c, VendorKey)))
		} else {
			r.Must(BoundContractBody(t, c, boundBy, ClusterKey))
		}
	}
	for id, terms := range map[string]signed.Terms{
		"plain": {}, "person": {Seat: signed.SeatPerson}, "gold": {Values: map[string]string{"edition": "gold"}},
		"online": {Borrow: &signed.BorrowTerms{}}, "week": {Borrow: &signed.BorrowTerms{Days: 7}},
		"early": {Borrow: &signed.BorrowTerms{Days: 7, EarlyReturn: true}},
		"moves": {Borrow: &signed.BorrowTerms{Days: 7, Moves: new(uint32(1))}},
		"stays": {Borrow: &signed.BorrowTerms{Days: 7, Moves: new(uint32(0))}},
	} {
		load(id, terms, nil, Unchanged)
	}
	load("old", signed.Terms{}, nil, func(c *signed.Contract) { c.Updates = map[string]time.Time{"cad": Epoch} })
	load("trial", signed.Terms{}, nil, func(c *signed.Contract) { c.TrialDays = 30 })
	load("bound", signed.Terms{}, VendorKey, Unchanged)
	load("brief", signed.Terms{}, VendorKey, func(c *signed.Contract) { c.Expiry = Epoch.AddDate(0, 1, 0) })
	load("later", signed.Terms{}, laterKey, func(c *signed.Contract) { c.Expiry = Epoch.AddDate(0, 0, 7) })
	return r
}

func named(r *Replica, ids string) []*contracts.Contract {
	return Pluck(strings.Fields(ids), r.State.ContractNamed)
}

// U4: a contract is below another that allows more in some respect, and less in none.
func TestWhichContractAllowsMore(t *testing.T) {
	r := catalogue(t)
	capability := func(id string) contracts.Capability { return r.State.CapabilityOf(r.State.ContractNamed(id), "cad") }
	for _, chain := range []string{"online stays week early plain bound", "stays moves early", "old plain"} {
		ids := strings.Fields(chain)
		for i, a := range ids {
			for j, b := range ids {
				Expect(t, a+" is below "+b, capability(a).IsBelow(capability(b)), i < j)
			}
		}
	}
	for _, pair := range [][2]string{{"old", "week"}, {"week", "old"}, {"week", "moves"}, {"moves", "week"}} {
		Expect(t, fmt.Sprint(pair, " are ordered"), capability(pair[0]).IsBelow(capability(pair[1])), false)
	}
	Expect(t, "days", []int64{capability("week").BorrowDays(), capability("online").BorrowDays()}, []int64{7, 0})
	Expect(t, "releases", []int64{capability("old").ReleasesUntilMs(), capability("plain").ReleasesUntilMs()},
		[]int64{Epoch.UnixMilli(), math.MaxInt64})
}

// U1, C5, C7, C8: which contracts serve a request, and into which a borrow continues.
func TestWhichContractsServe(t *testing.T) {
	r := catalogue(t)
	first, later := []string{signed.KeyID(PublicKey(VendorKey))}, []string{signed.KeyID(PublicKey(laterKey))}
	for _, x := range []struct {
		request        *fsmpb.Checkout
		serving, other string
	}{
		{&fsmpb.Checkout{ReleasedMs: Epoch.UnixMilli() - 1}, "old plain online", ""},
		{&fsmpb.Checkout{ReleasedMs: Epoch.UnixMilli()}, "plain", "old"},
		{&fsmpb.Checkout{BorrowDays: 7}, "plain week", "online moves"},
		{&fsmpb.Checkout{BorrowDays: 7, Fingerprint: "x"}, "moves", "online"},
		{&fsmpb.Checkout{BorrowDays: 8}, "plain", "week"},
		{&fsmpb.Checkout{Proof: true}, "bound later", "plain"},
		{&fsmpb.Checkout{Proof: true, TrustedKeys: first}, "bound later", "plain"},
		{&fsmpb.Checkout{Proof: true, TrustedKeys: later}, "later", "bound"},
	} {
		x.request.Product = "cad"
		for _, c := range named(r, x.serving+" "+x.other) {
			Expect(t, fmt.Sprint(c.Key(), " serves ", x.request),
				r.State.Fitness(c, x.request) == contracts.ServesRequest,
				strings.Contains(x.serving, c.Key()))
		}
	}

	continues := func(pair string, trusted []string) bool {
		list := named(r, pair)
		request := &fsmpb.Checkout{Product: "cad", BorrowDays: 7, Proof: trusted != nil, TrustedKeys: trusted}
		return r.State.CanContinueBorrow(list[1], list[0], request)
	}
	for pair, want := range map[string]bool{
		"plain week": true, "plain bound": true, "bound later": true, "trial gold": true, "gold gold": true,
		"plain online": false, "plain person": false, "plain gold": false, "bound plain": false, "later bound": false,
	} {
		Expect(t, "a borrow continues: "+pair, continues(pair, nil), want)
	}
	Expect(t, "for a program that trusts the successor's key", continues("later bound", first), true)
}

// C6, C9: one proof covers several contracts only if its key vouches for all. The one that ends first gives it.
func TestWhichContractProves(t *testing.T) {
	r := catalogue(t)
	for ids, want := range map[string]string{
		"bound brief": "brief", "brief bound": "brief", "later bound": "bound", "plain": "plain",
		"plain later": "plain",
		"plain week":  "",
	} {
		got := ""
		if c := r.State.ProvingContractOf(named(r, ids)); c != nil {
			got = c.Key()
		}
		Expect(t, "the proof of "+ids, got, want)
	}

	lengths := func(id string) (n []int) {
		for _, allRotations := range []bool{false, true} {
			_, chain := r.State.BindingAndChainUntil(id, 0, allRotations)
			n = append(n, len(chain))
		}
		return n
	}
	Expect(t, "chains", Pluck([]string{"none", "plain", "bound", "later"}, lengths),
		[][]int{{0, 0}, {0, 0}, {1, 1}, {1, 2}})

	r.Must(RotateKeyBody(t, ClusterKey, NewKey(61)))
	r.JumpClock(Epoch.AddDate(0, 0, 8))
	Expect(t, "proven by the former key", r.State.ContractsProvenBy(signed.KeyID(PublicKey(ClusterKey))),
		[]string{"bound", "brief"})
	Expect(t, "by the new one", r.State.ContractsProvenBy(signed.KeyID(PublicKey(NewKey(61)))), nil)
}

// U3: under revision 7, a hosted customer is not reminded of a trial that a purchase of the same follows at once.
func TestTrialsThatEarlierRulesSilence(t *testing.T) {
	for name, x := range map[string]struct {
		edit func(purchase *signed.Contract)
		want bool
	}{
		"follows":      {Unchanged, true},
		"leaves a gap": {func(c *signed.Contract) { c.Start = c.Start.Add(time.Second) }, false},
		"ends with it": {func(c *signed.Contract) { c.Start, c.Expiry = Epoch, Epoch.AddDate(0, 0, 30) }, false},
		"is a trial":   {func(c *signed.Contract) { c.TrialDays = 60 }, false},
		"another product": {func(c *signed.Contract) {
			c.Products = map[string]signed.Product{"g": c.Products["f"]}
		}, false},
	} {
		r := CustomersReplica(t, "acme")
		for _, id := range []string{"acme", "purchase"} {
			c := SeatContract(id, map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 5}})
			c.Customer, c.Revision = "acme", 2
			if id == "acme" {
				c.TrialDays = 30
			} else {
				c.Start = Epoch.AddDate(0, 0, 30)
				x.edit(c)
			}
			r.Must(waitingBody(t, c))
		}
		trial := r.State.ContractNamed("acme")
		Expect(t, name+", today", r.State.SilencedByEarlierRules(trial), false)
		r.SetRules(rules.Revision7)
		Expect(t, name, r.State.SilencedByEarlierRules(trial), x.want)
	}
}

// C7, C8: a seat of several contracts has the earliest end of updates, and the values on which they agree. A borrow's
// successor brings its own values.
func TestCommonGrant(t *testing.T) {
	r := NewReplica(t)
	sell := func(id string, seats uint64, months int, values map[string]string) *contracts.Contract {
		c := SeatContract(id, map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: seats}})
		c.Terms = map[string]signed.Terms{"cad": {Values: values}}
		if months > 0 {
			c.Updates = map[string]time.Time{"cad": Epoch.AddDate(0, months, 0)}
		}
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
		return r.State.ContractNamed(id)
	}
	a := sell("a", 1, 3, map[string]string{"edition": "pro", "cores": "4"})
	b := sell("b", 1, 2, map[string]string{"edition": "pro", "cores": "8"})
	c := sell("c", 1, 0, map[string]string{"edition": "max"})
	refunded := sell("d", 0, 0, map[string]string{"edition": "pro"})
	describe := func(successors []string, list ...*contracts.Contract) string {
		grant := contracts.CommonGrant("cad", list, successors)
		return fmt.Sprint(grant.UpdatesUntil.Month(), grant.Values)
	}

	Expect(t, "one", describe(nil, a), "April map[cores:4 edition:pro]")
	Expect(t, "two", describe(nil, a, b), "March map[edition:pro]")
	Expect(t, "in the other order", describe(nil, b, a), "March map[edition:pro]")
	Expect(t, "a successor", describe([]string{"c"}, a, c), "April map[edition:max]")
	Expect(t, "one without seats", describe([]string{"d"}, c, b, refunded), "March map[]")
}
