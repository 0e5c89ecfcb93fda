package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

func choiceReplica(t *testing.T) *replica {
	t.Helper()
	r := newReplica(t)
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_AdoptRules{AdoptRules: &fsmpb.AdoptRules{Rules: rules.Newest}}})
	c := testContract("acme", 1, nil)
	c.Products = map[string]signed.Product{"a": {Model: signed.Floating, Quantity: 1000}, "b": {Model: signed.Floating, Quantity: 1000}}
	r.must(contractBody(mustSign(t, c, vendorKey)))
	return r
}

func (r *replica) openPool(p *fsmpb.Pool, product string) {
	p.Contract, p.Products, p.QueueLimit = "acme", []*fsmpb.PoolProduct{{Name: product}}, seats.MaxQueue
	r.must(poolBody(p, true))
	r.must(activatePoolBody(p.Name, true))
}

func askingFor(pool string, count uint64) *fsmpb.Body {
	ask := &fsmpb.Checkout{Pool: pool, Product: "a", User: "ann", Client: "host", Count: count, Queue: true, Holder: holder(1)}
	if pool == "" {
		ask.Choice = new(fsmpb.Choice)
	}
	return checkoutBody(ask)
}

// K8: the pool after the last that licet tries serves only those who name it.
func TestMaxChoices(t *testing.T) {
	r := choiceReplica(t)
	for i := range seats.MaxChoices + 1 {
		r.openPool(&fsmpb.Pool{Name: fmt.Sprintf("p%03d", i), Size: 1}, "a")
		if i < seats.MaxChoices-1 {
			r.must(askingFor(fmt.Sprintf("p%03d", i), 1))
		}
	}
	equal(t, "pool", r.must(askingFor("", 1)).GetLease().GetLease().GetPool(), fmt.Sprintf("p%03d", seats.MaxChoices-1))
	x, _ := r.s.TicketTable.Get(r.must(askingFor("", 1)).GetTicket().GetTicket().GetId())
	equal(t, "queues", len(x.Queues()), seats.MaxChoices)
}

// Q6: with more different counts than one search tries, no seat stays idle that a ticket could use.
func TestPassingBeyondItsBound(t *testing.T) {
	r := choiceReplica(t)
	r.openPool(&fsmpb.Pool{Name: "farm", Size: 200, PassFor: 600}, "a")
	r.must(askingFor("farm", 1))
	most := r.must(askingFor("farm", 199)).GetLease().GetLease().GetId()
	r.must(askingFor("farm", 200))
	for count := uint64(seats.MaxPassing + 5); count > 0; count-- {
		r.must(askingFor("farm", count))
	}
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: most}}})
	p, _ := r.s.View().Pool("farm")
	equal(t, "offered seats", p.Use.Offered, uint64(199))
}

// Q6, D5: a ticket that only a wrong clock has made old holds nobody back after the correction.
func TestPassingAfterASetback(t *testing.T) {
	r := choiceReplica(t)
	r.openPool(&fsmpb.Pool{Name: "farm", Size: 3, PassFor: 600}, "a")
	r.must(askingFor("farm", 2))
	r.must(askingFor("farm", 2))
	right := r.now
	r.jump(right.Add(2 * time.Hour))
	r.must(askingFor("farm", 1))
	before, _ := r.s.View().Pool("farm")
	r.setBack(right)
	after, _ := r.s.View().Pool("farm")
	equal(t, "offered seats at the wrong time", before.Use.Offered, uint64(0))
	equal(t, "offered seats at the right time", after.Use.Offered, uint64(1))
}

// K8: the leader refuses a choice that reaches beyond the caller's scope.
func TestChoiceIsJudged(t *testing.T) {
	v := choiceReplica(t).s.View()
	client, site := roles.Principal{Role: roles.Client, Scope: roles.Scope{Pools: []string{"p", "q"}}},
		roles.Principal{Role: roles.SiteOperator, Scope: roles.Scope{Site: "lyon"}}
	for _, c := range []struct {
		who    roles.Principal
		choice *fsmpb.Choice
		want   Verdict
	}{
		{client, seats.ChoiceOf(client), Granted},
		{client, &fsmpb.Choice{}, Denied},
		{client, &fsmpb.Choice{Pools: []string{"p", "r"}}, Denied},
		{site, seats.ChoiceOf(site), Granted},
		{site, &fsmpb.Choice{}, Denied},
	} {
		got, _ := v.Judge(c.who, checkoutBody(&fsmpb.Checkout{Product: "a", Choice: c.choice}))
		equal(t, fmt.Sprint(c.who.Role, " with ", c.choice), got, c.want)
	}
}

// K8: the pools of other products cost a request nothing.
func TestChoiceIgnoresOtherPools(t *testing.T) {
	r := choiceReplica(t)
	r.openPool(&fsmpb.Pool{Name: "own", Size: 1}, "a")
	ask, _ := seats.NormaliseCheckout(askingFor("", 1).GetCheckout())
	cost := func() float64 { return testing.AllocsPerRun(5, func() { _, _, _ = r.seats().ChoosePool(ask, "") }) }
	before := cost()
	for i := range 20 {
		r.openPool(&fsmpb.Pool{Name: fmt.Sprint("other", i), Size: 1}, "b")
	}
	equal(t, "allocations", cost(), before)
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
	m := twoPurchases(t, func(c *signed.Contract) { c.Terms["cad"] = signed.Terms{Seat: signed.SeatMachine} })
	m.must(briefly("bob", 2))
	elsewhere := briefly("ann", 1)
	elsewhere.GetCheckout().Client = "laptop"
	m.must(elsewhere)
	m.must(m.redefine(func(p *fsmpb.Pool) {
		p.Size, p.Limits = 1, []*fsmpb.Limit{{Name: "each", Seats: 2, Each: seats.EachPerson}}
	}))
	anywhere := briefly("ann", 2)
	ask := anywhere.GetCheckout()
	ask.Pool, ask.Choice, ask.Queue = "", new(fsmpb.Choice), true
	equal(t, "the pool in which she waits", m.must(anywhere).GetTicket().GetTicket().GetAsk().GetPool(), "both")
}
