package seats_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// K8: the pool after the last that licet tries serves only those who name it.
func TestMaxChoices(t *testing.T) {
	r := ChoiceReplica(t)
	for i := range pools.MaxChoices + 1 {
		r.OpenPool(&fsmpb.Pool{Name: fmt.Sprintf("p%03d", i), Size: 1}, "a")
		if i < pools.MaxChoices-1 {
			r.Must(ChoiceCheckout(fmt.Sprintf("p%03d", i), 1))
		}
	}
	Equal(t, "pool", r.Must(ChoiceCheckout("", 1)).GetLease().GetLease().GetPool(),
		fmt.Sprintf("p%03d", pools.MaxChoices-1))
	x := r.State.TicketTable().Row(r.Must(ChoiceCheckout("", 1)).GetTicket().GetTicket().GetId())
	Equal(t, "queues", len(x.PoolIDs()), pools.MaxChoices)
}

// K8: a request that names no pool gets no hosted customer's seat in place of another's.
func TestChoiceAmongCustomers(t *testing.T) {
	request := func(pools ...string) *fsmpb.Body {
		body := SeatOrTicket("", "ann")
		body.GetCheckout().Choice = &fsmpb.Choice{Pools: pools}
		return body
	}
	poolOf := func(o *fsmpb.Outcome) string { return o.GetLease().GetLease().GetPool() }
	r := CustomersReplica(t, "x", "y", "plain")
	Equal(t, "the company's own pool", poolOf(r.Must(request())), "plain")
	r.MustFail(refusals.ProductAmbiguous, request("x", "y"))

	ended := NewContract("y", 2, nil)
	ended.Customer, ended.Start, ended.Expiry = "y", Epoch.AddDate(0, 0, -1), Epoch
	ended.Products = r.State.ContractNamed("y").Doc.Products
	r.Must(ContractBody(MustSign(t, ended, VendorKey)))
	r.MustFail(refusals.ProductAmbiguous, request("x", "y"))
	r.SetRules(rules.Revision8)
	Equal(t, "the pool by earlier rules", poolOf(r.Must(request("x", "y"))), "x")

	r = CustomersReplica(t, "x", "y")
	other := SeatPool("y", 1, &fsmpb.PoolProduct{Name: "f"})
	other.Contract, other.Restriction = "y", &fsmpb.Restriction{ExcludeUsers: []string{"ann"}}
	r.Must(PoolBody(other, false))
	r.Must(SeatOrTicket("x", "bob"))
	ticket := r.Must(request()).GetTicket().GetTicket().GetId()
	other.Restriction = nil
	r.Must(PoolBody(other, false))
	waiting := r.State.TicketTable().Row(ticket)
	Equal(t, "a ticket stays with its customer", waiting.IsWaiting() && len(waiting.PoolIDs()) == 1, true)
}

// Q6: with more different counts than one search tries, no seat stays idle that a ticket could use.
func TestPassingBeyondItsBound(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "farm", Size: 200, PassFor: 600}, "a")
	r.Must(ChoiceCheckout("farm", 1))
	most := r.Must(ChoiceCheckout("farm", 199)).GetLease().GetLease().GetId()
	r.Must(ChoiceCheckout("farm", 200))
	for count := uint64(queue.MaxPassing + 5); count > 0; count-- {
		r.Must(ChoiceCheckout("farm", count))
	}
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: most}}})
	p, _ := r.State.View().Pool("farm")
	Equal(t, "offered seats", p.Use.Offered, uint64(199))
}

// Q6, D5: a ticket that only a wrong clock has made old holds nobody back after the correction.
func TestPassingAfterASetback(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "farm", Size: 3, PassFor: 600}, "a")
	r.Must(ChoiceCheckout("farm", 2))
	r.Must(ChoiceCheckout("farm", 2))
	right := r.Now
	r.JumpClock(right.Add(2 * time.Hour))
	r.Must(ChoiceCheckout("farm", 1))
	before, _ := r.State.View().Pool("farm")
	r.SetClockBack(right)
	after, _ := r.State.View().Pool("farm")
	Equal(t, "offered seats at the wrong time", before.Use.Offered, uint64(0))
	Equal(t, "offered seats at the right time", after.Use.Offered, uint64(1))
}

// K8: the leader refuses a choice that reaches beyond the caller's scope.
func TestChoiceIsJudged(t *testing.T) {
	v := ChoiceReplica(t).State.View()
	client, site := roles.Principal{Role: roles.Client, Scope: roles.Scope{Pools: []string{"p", "q"}}},
		roles.Principal{Role: roles.SiteOperator, Scope: roles.Scope{Site: "lyon"}}
	for _, c := range []struct {
		who    roles.Principal
		choice *fsmpb.Choice
		want   fsm.AuthResult
	}{
		{client, seats.ChoiceOf(client), fsm.Granted},
		{client, &fsmpb.Choice{}, fsm.Denied},
		{client, &fsmpb.Choice{Pools: []string{"p", "r"}}, fsm.Denied},
		{site, seats.ChoiceOf(site), fsm.Granted},
		{site, &fsmpb.Choice{}, fsm.Denied},
	} {
		got, _ := v.Authorise(c.who, CheckoutBody(&fsmpb.Checkout{Product: "a", Choice: c.choice}))
		Equal(t, fmt.Sprint(c.who.Role, " with ", c.choice), got, c.want)
	}
}

// K8: the pools of other products cost a request nothing.
func TestChoiceIgnoresOtherPools(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "own", Size: 1}, "a")
	ask := ChoiceCheckout("", 1).GetCheckout()
	cost := func() float64 {
		return testing.AllocsPerRun(5, func() {
			if _, refusal := r.Seats().ExplainPoolChoice(ask, "", r.Now.UnixMilli()); refusal != nil {
				t.Fatal(refusal)
			}
		})
	}
	before := cost()
	for i := range 20 {
		r.OpenPool(&fsmpb.Pool{Name: fmt.Sprint("other", i), Size: 1}, "b")
	}
	Equal(t, "allocations", cost(), before)
}

// P9: no refusal advises to ask for nothing, not even one that earlier rules recorded.
func TestNoAdviceToAskForNothing(t *testing.T) {
	for _, code := range []refusals.Code{refusals.CountAboveLimit, refusals.RequestTooLarge} {
		r := refusals.New(code, "pool", "p", "product", "a", "max", uint64(0))
		if next := refusals.Next(r); next == "" || strings.Contains(next, "at most 0") {
			t.Errorf("%s: the next step is %q, want one that doesn't suggest 0 seats", code, next)
		}
	}
}

// Q7, W3: a request without a pool may wait at its limit to join a seat, even if no pool could open
// another seat for it.
func TestTicketThatOnlyAnOpenSeatCanServe(t *testing.T) {
	m := TwoPurchases(t, func(c *signed.Contract) { c.Terms["cad"] = signed.Terms{Seat: signed.SeatMachine} })
	m.Must(BriefCheckout("bob", 2))
	elsewhere := BriefCheckout("ann", 1)
	elsewhere.GetCheckout().Client = "laptop"
	m.Must(elsewhere)
	m.Must(m.Redefine(func(p *fsmpb.Pool) {
		p.Size, p.Limits = 1, []*fsmpb.Limit{{Name: "each", Seats: 2, Each: pools.EachPerson}}
	}))
	anywhere := BriefCheckout("ann", 2)
	ask := anywhere.GetCheckout()
	ask.Pool, ask.Choice, ask.Queue = "", new(fsmpb.Choice), true
	Equal(t, "the pool in which she waits", m.Must(anywhere).GetTicket().GetTicket().GetAsk().GetPool(), "both")
}

// K8: a program that wants a proof gets no seat, and waits for none, in a pool that has no proof.
func TestChoicePrefersPoolsThatProve(t *testing.T) {
	r := ChoiceReplica(t)
	r.OpenPool(&fsmpb.Pool{Name: "early", Size: 5}, "a")
	proving := func() *fsmpb.Outcome {
		body := ChoiceCheckout("", 1)
		body.GetCheckout().Choice.VendorKeys = []string{signed.KeyID(PublicKey(VendorKey))}
		return r.Must(body)
	}
	Equal(t, "the only pool", proving().GetLease().GetLease().GetPool(), "early")

	c := NewContract("bound", 1, nil)
	c.Products = map[string]signed.Product{"a": {Model: signed.Floating, Quantity: 1}}
	r.Must(BoundContractBody(t, c, VendorKey, ClusterKey))
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "late", Contract: "bound", Size: 1, QueueLimit: 5, Products: []*fsmpb.PoolProduct{{Name: "a"}},
	}, true))
	r.Must(ActivatePoolBody("late", true))
	Equal(t, "with keys", proving().GetLease().GetLease().GetPool(), "late")
	Equal(t, "without keys", r.Must(ChoiceCheckout("", 1)).GetLease().GetLease().GetPool(), "early")

	id := proving().GetTicket().GetTicket().GetId()
	r.Restart()
	r.OpenPool(&fsmpb.Pool{Name: "more", Size: 5}, "a")
	if x, ok := r.State.TicketTable().Get(id); !ok || x.Offered || len(x.PoolIDs()) != 1 {
		t.Errorf("the ticket: %+v", x)
	}
}

// U1: if no contract of a pool allows a request, the refusal names the one that allows most.
func TestRefusalNamesTheBestPurchase(t *testing.T) {
	r := ChoiceReplica(t)
	for id, days := range map[string]uint32{"may": 3, "oct": 10} {
		c := NewContract(id, 1, nil)
		c.Products = map[string]signed.Product{"a": {Model: signed.Floating, Quantity: 1}}
		c.Terms = map[string]signed.Terms{"a": {Borrow: &signed.BorrowTerms{Days: days}}}
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
	}
	products := []*fsmpb.PoolProduct{{Name: "a", MaxCheckoutDays: 30}}
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "both", Contract: "may", MoreContracts: []string{"oct"}, Size: 2, Products: products,
	}, true))
	r.Must(ActivatePoolBody("both", true))
	o := r.Do(CheckoutBody(&fsmpb.Checkout{
		Pool: "both", Product: "a", User: "ann", Client: "host", BorrowDays: 11, Holder: Holder(1),
	}))
	Equal(t, "code", o.Refusal.GetCode(), string(refusals.BorrowBeyondTerms))
	Equal(t, "most days", refusals.Fact(o.Refusal, "max").GetNumber(), int64(10))
}

// K8: if no pool has a product, the denial names the vendor that the request asked for.
func TestNoPoolOfAVendor(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	denial := func(c *fsmpb.Choice) *fsmpb.Refusal {
		return r.Do(ask("ann", &fsmpb.Checkout{Product: "g", Choice: c})).Refusal
	}
	key := signed.KeyID(PublicKey(VendorKey))
	ExpectRefusal(t, "by its key", denial(&fsmpb.Choice{VendorKeys: []string{key}}),
		refusals.NoPool, "vendor_keys", key)
	ExpectRefusal(t, "by its name", denial(&fsmpb.Choice{Vendor: new("")}), refusals.NoPool,
		"vendor", r.State.VendorName(""))
}

// K8: a ticket remembers one key of its first pool's vendor, and none of any other.
func TestTicketKeepsItsVendorsKey(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	r.Take("p", 0, 1)
	own, unknown := signed.KeyID(PublicKey(VendorKey)), signed.KeyID(PublicKey(NewKey(77)))
	o := r.Must(ask("bob", &fsmpb.Checkout{Choice: &fsmpb.Choice{VendorKeys: []string{own, unknown}}}))
	x := r.State.TicketTable().Row(o.GetTicket().Ticket.Id)
	Equal(t, "the keys", x.Proto().GetChoice().GetVendorKeys(), []string{own})
}

// K8
func TestMalformedChoices(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5})
	keys := func(n int) []string { return slices.Repeat([]string{signed.KeyID(PublicKey(VendorKey))}, n) }
	for what, c := range map[string]*fsmpb.Choice{
		"a key":     {VendorKeys: []string{"no key"}},
		"many keys": {VendorKeys: keys(base.MaxVendorKeys + 1)},
		"a vendor":  {Vendor: new("no vendor")},
		"a site":    {Site: "no site"},
	} {
		ExpectRefusal(t, what, r.Do(ask("ann", &fsmpb.Checkout{Choice: c})).Refusal, refusals.Invalid)
	}
	r.Must(ask("ann", &fsmpb.Checkout{Choice: &fsmpb.Choice{VendorKeys: keys(base.MaxVendorKeys)}}))
}
