package seats_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// K4: any name that a checkout accepts fits into a borrow token. The state machine itself refuses
// names that would not fit.
func TestCheckoutTakesWhatATokenHolds(t *testing.T) {
	r := SeatReplica(t)
	for _, c := range []struct {
		text string
		good bool
	}{
		{"ann@example.org", true},
		{"Zoë of the 2nd floor", true},
		{strings.Repeat("a", plain.MaxLine), true},
		{strings.Repeat("é", plain.MaxLine/2), true},
		{"", false},
		{" ", false},
		{"\u00a0\u2003", false},
		{"a\x00b", false},
		{"a\nb", false},
		{"\u0085", false},
		{strings.Repeat("a", plain.MaxLine+1), false},
		{strings.Repeat("é", plain.MaxLine/2+1), false},
	} {
		for _, ask := range []*fsmpb.Checkout{{User: c.text, Client: "host"}, {User: "ann", Client: c.text}} {
			ask.Pool, ask.Product, ask.Count, ask.BorrowDays, ask.Holder = "design", "a", 1, 1, Holder(1)
			o := r.Do(CheckoutBody(ask))
			if got := o.Refusal.GetCode(); (got == string(refusals.Invalid)) == c.good || c.good && got != "" {
				t.Errorf("user %.20q, client %.20q: refusal %q", ask.User, ask.Client, got)
			}
			if !c.good {
				continue
			}
			token := &signed.Borrow{
				Cluster: ClusterID, Lease: 1, Pool: "design", Product: "a", User: ask.User, Client: ask.Client,
				Count: 1, Issued: Epoch, Expiry: Epoch.AddDate(0, 0, 1),
			}
			if _, err := token.Sign(ClusterKey); err != nil {
				t.Errorf("user %.20q, client %.20q: %v", ask.User, ask.Client, err)
			}
			r.Must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: o.GetLease().GetLease().GetId()}}})
		}
	}
}

// U4: a search for moves must not give a contract up because another product's leases can't leave it.
func TestOtherProductsDontHideMoves(t *testing.T) {
	for revision, want := range map[uint32]refusals.Code{rules.Revision8: refusals.QuantityReached, rules.Newest: ""} {
		r := NewReplica(t)
		r.SetRules(revision)
		one := signed.Product{Model: signed.Floating, Quantity: 1}
		r.Must(ContractBody(MustSign(t, SeatContract("a", map[string]signed.Product{"x": one, "y": one}), VendorKey)))
		r.Must(ContractBody(MustSign(t, SeatContract("b", map[string]signed.Product{"x": one, "y": one}), VendorKey)))
		r.Must(ContractBody(MustSign(t, SeatContract("c", map[string]signed.Product{"y": one}), VendorKey)))
		checkout := func(pool, product string) *fsmpb.Body {
			ask := &fsmpb.Checkout{Pool: pool, Product: product, User: "ann", Client: "pc", Holder: Holder(1)}
			return CheckoutBody(ask)
		}
		for _, name := range []string{"ab", "bc"} {
			r.Must(PoolBody(&fsmpb.Pool{
				Name: name, Contract: name[:1], MoreContracts: []string{name[1:]}, Shared: true, Size: 9,
				Products: []*fsmpb.PoolProduct{{Name: "x"}, {Name: "y"}},
			}, true))
			r.Must(ActivatePoolBody(name, true))
			r.Must(checkout(name, "x"))
			r.Must(checkout(name, "y"))
		}

		// The lease of y in pool bc can move to c, which frees b's seat.
		Equal(t, "the denial", refusals.Code(r.Do(checkout("ab", "y")).Refusal.GetCode()), want)
	}
}

// Q8: a request may have as much priority as its pool or its token allows, whichever is more.
func TestHighestPriority(t *testing.T) {
	for _, x := range []struct{ pool, token, want uint32 }{{60, 0, 60}, {60, 30, 60}, {60, 90, 90}, {0, 30, 30}} {
		r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, MaxHeadStart: x.pool})
		create := TokenBody("farm", roles.Client, &fsmpb.TokenScope{Pools: []string{"p"}})
		create.GetCreateToken().MaxHeadStart = x.token
		actor := fmt.Sprint(roles.TokenActorPrefix, r.Must(create).GetToken().Id)
		try := func(priority uint32) *fsmpb.Refusal {
			c := MustCommand(t, "dry", ask("ann", &fsmpb.Checkout{HeadStart: priority}))
			c.Actor = actor
			o, err := r.State.View().DryRun(c, r.Now.UnixMilli())
			if err != nil {
				t.Fatal(err)
			}
			return o.Refusal
		}

		ExpectRefusal(t, fmt.Sprint("the most of ", x), try(x.want), "")
		ExpectRefusal(t, fmt.Sprint("more than ", x), try(x.want+1), refusals.HeadStartTooLong, "max", x.want)
	}
}

// H3, Q10: a ticket gets its user's lingering seat, however many others wait beside a lingering seat of theirs.
func TestLingeringSeatReachesItsUserAmongMany(t *testing.T) {
	const bystanders = 8
	for newcomer := range 4 { // the index has the users in the order of their hashes
		r := ChoiceReplica(t)
		r.OpenPool(&fsmpb.Pool{Name: "p", Size: bystanders + 1, Linger: 600}, "a")
		take := func(user string, count uint64) *fsmpb.Outcome {
			return r.Must(ask(user, &fsmpb.Checkout{Product: "a", Count: count}))
		}
		user := fmt.Sprint("new", newcomer)
		running := take(user, 1).GetLease().Lease.Id
		for i := range bystanders {
			r.Must(CheckInBody(take(fmt.Sprint("u", i), 1).GetLease().Lease.Id, Holder(1)))
		}
		for i := range bystanders {
			take(fmt.Sprint("u", i), 2)
		}
		ticket := take(user, 1).GetTicket().Ticket.Id

		r.Must(CheckInBody(running, Holder(1)))
		r.WantOffered(ticket, true)
	}
}

// H3: a request gives back only as many of its user's lingering leases as it needs.
func TestRequestReusesOnlyTheLingeringSeatsThatItNeeds(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Linger: 600})
	for range 4 {
		r.Take("p", 0, 1)
	}
	for lease := range uint64(4) {
		r.Must(CheckInBody(lease+1, Holder(0)))
	}
	r.Take("p", 0, 2)
	wantUsed(r, 4)
}

// A snapshot's ticket can wait only in other pools that exist, each once, and only until it has an offer.
func TestDamagedTickets(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1}, &fsmpb.Pool{Name: "q", Size: 1})
	for what, x := range map[string]*fsmpb.TicketRecord{
		"an unknown pool": {OtherPools: []uint64{3}},
		"its own pool":    {OtherPools: []uint64{1}},
		"a pool twice":    {OtherPools: []uint64{2, 2}},
		"an offer":        {OtherPools: []uint64{2}, Offered: true},
	} {
		x.Id, x.Ask = 1, ask("ann", &fsmpb.Checkout{Count: 1}).GetCheckout()
		Expect(t, what+" is refused", forkOf(r).Seats().LoadTicket(x) != nil, true)
	}
}
