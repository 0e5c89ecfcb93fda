package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// This file holds a minimal regression test for each bug that TestModel has found.

func keepBody(ticket uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: ticket, Holder: holder}}}
}

// Q3: an expired ticket gets no offer and can't be kept alive, even before Expire removes it.
func TestTicketOverIsNotRevived(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	lease := r.Take("p", 1, 1).GetLease().Lease.Id
	ticket := r.Take("p", 2, 1).GetTicket().Ticket.Id
	r.Now = r.Now.Add(pools.DefaultTicketTTL * time.Second)
	r.MustFail(refusals.TicketGone, keepBody(ticket, Holder(2)))
	again := r.Take("p", 2, 1).GetTicket().Ticket.Id
	if again == ticket {
		t.Fatalf("ticket %d was gone and is there again", ticket)
	}
	r.Now = r.Now.Add(pools.DefaultTicketTTL * time.Second)
	r.Must(CheckInBody(lease, Holder(1)))
	r.MustFail(refusals.TicketGone, ClaimBody(again, Holder(2)))
	r.Must(ExpireBody())
	r.MustFail(refusals.TicketGone, ClaimBody(again, Holder(2)))
	CheckRestored(t, r.State)
}

// Q2, P6: an expired offer does not turn back into a waiting ticket.
func TestOfferOverIsNotRevived(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	lease := r.Take("p", 1, 1).GetLease().Lease.Id
	ticket := r.Take("p", 2, 1).GetTicket().Ticket.Id
	r.Must(CheckInBody(lease, Holder(1)))
	r.WantOffered(ticket, true)
	r.Now = r.Now.Add(pools.DefaultOfferTTL * time.Second)
	r.Must(ActivatePoolBody("p", false))
	r.MustFail(refusals.TicketGone, keepBody(ticket, Holder(2)))
	CheckRestored(t, r.State)
}

// Q2: a seat returned in one pool is offered in another pool that waits for the contract's
// quantity, even if neither is shared.
func TestReturnedSeatIsOfferedInOtherPools(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 2}, &fsmpb.Pool{Name: "q", Size: 2})
	lease := r.Take("p", 1, 2).GetLease().Lease.Id
	r.Take("q", 2, 1)
	r.Revise(2, 3, Epoch.AddDate(1, 0, 0))
	ticket := r.Take("q", 3, 1).GetTicket().Ticket.Id
	r.Must(CheckInBody(lease, Holder(1)))
	r.WantOffered(ticket, true)
	CheckRestored(t, r.State)
}

// Q1, Q2: among the pools of a contract, the oldest ticket gets the offer.
func TestFirstComeAcrossSharedPools(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Shared: true}, &fsmpb.Pool{Name: "q", Size: 5, Shared: true})
	lease := r.Take("p", 1, 5).GetLease().Lease.Id
	first := r.Take("q", 2, 3).GetTicket().Ticket.Id
	second := r.Take("p", 3, 3).GetTicket().Ticket.Id
	r.Must(CheckInBody(lease, Holder(1)))
	r.WantOffered(first, true)
	r.WantOffered(second, false)
	CheckRestored(t, r.State)
}

// Q2, P3: when a pool ends, its seats are offered in the contract's other pools.
func TestEndedPoolFreesSeatsForOthers(t *testing.T) {
	until := Epoch.Add(time.Second)
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Shared: true, ValidUntilMs: until.UnixMilli()},
		&fsmpb.Pool{Name: "q", Size: 5, Shared: true})
	r.Take("p", 1, 5)
	ticket := r.Take("q", 2, 1).GetTicket().Ticket.Id
	r.Now = until
	r.Must(ExpireBody())
	r.WantOffered(ticket, true)
	CheckRestored(t, r.State)
}

// Q2: an offer keeps its seats when the pool can no longer lend that many. A waiting ticket for as
// many is dropped.
func TestOfferOutlivesShrink(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Shared: true}, &fsmpb.Pool{Name: "q", Size: 2, Shared: true})
	lease := r.Take("p", 1, 5).GetLease().Lease.Id
	offer, hopeless := r.Take("p", 2, 4).GetTicket().Ticket.Id, r.Take("p", 3, 4).GetTicket().Ticket.Id
	r.Must(CheckInBody(lease, Holder(1)))
	q := store.Clone(r.State.View().Pools("", "p", 1)[0].Pool.Pool)
	q.Shared = false
	r.Must(PoolBody(q, false))
	r.MustFail(refusals.TicketGone, ClaimBody(hopeless, Holder(3)))
	r.Must(ClaimBody(offer, Holder(2)))
	CheckRestored(t, r.State)
}

// Q1, K3: once the linger is over, the seat belongs to the queue, even before Expire removes the
// lease.
func TestLingerOverGivesNoPrecedence(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, Linger: 20})
	lease := r.Take("p", 1, 1).GetLease().Lease.Id
	r.Take("p", 2, 1)
	r.Must(CheckInBody(lease, Holder(1)))
	r.Now = r.Now.Add(20 * time.Second)
	if r.Take("p", 1, 1).GetTicket() == nil {
		t.Fatal("who came back too late had the seat before those who wait")
	}
	CheckRestored(t, r.State)
}

// The usage of the hour in which an offer is withdrawn includes the offer's seats.
func TestWithdrawnOfferIsCounted(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, OfferTtl: 7200})
	lease := r.Take("p", 1, 1).GetLease().Lease.Id
	r.Take("p", 2, 1)
	r.Must(CheckInBody(lease, Holder(1)))
	r.Now = r.Now.Add(time.Hour)
	r.Must(ActivatePoolBody("p", false))
	hour := r.Now.UnixMilli() / base.HourMs
	if rows := r.State.View().Usage("p", "f", hour, hour+1, 1); len(rows) != 1 || rows[0].HighWater != 1 {
		t.Fatalf("the hour's usage is %v instead of 1 seat", rows)
	}
}

// E1, K7: a dry run of a repeated request returns the recorded outcome, even if the pool has been
// deleted since.
func TestDryRunOfRepeatedPoolThatIsGone(t *testing.T) {
	r := NewReplica(t)
	r.Revise(1, 5, Epoch.AddDate(1, 0, 0))
	body := PoolBody(&fsmpb.Pool{
		Name: "p", Contract: "acme", Size: 2, Products: []*fsmpb.PoolProduct{{Name: "f"}},
	}, true)
	r.Send("create", body)
	r.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p"}}})
	o, err := r.State.View().DryRun(MustCommand(t, "create", body), r.Now.UnixMilli())
	if err != nil || !o.Repeated || o.GetPool().GetPool().GetPool().GetName() != "p" {
		t.Errorf("the dry run gave %v, %v, want the repeated outcome with pool p", o, err)
	}
}

// Q2: after a pool shrinks, its excess seats are offered to other pools as they are returned.
func TestSeatsBeyondAPromiseAreOffered(t *testing.T) {
	p := &fsmpb.Pool{Name: "p", Size: 5}
	r := SmallReplica(t, p)
	for user := range byte(5) {
		r.Take("p", user, 1)
	}
	less := store.Clone(p)
	less.Size = 1
	r.Must(PoolBody(less, false))
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "s", Contract: "acme", Size: 5, Shared: true, QueueLimit: 10, Products: []*fsmpb.PoolProduct{{Name: "f"}},
	}, true))
	r.Must(ActivatePoolBody("s", true))
	r.Take("s", 9, 1)
	r.WantOffered(1, false)
	r.Must(CheckInBody(1, Holder(0)))
	r.WantOffered(1, true)
}

// Q2: if a shared pool holds a seat that a newer pool promises, the newer pool gets it when it is
// returned.
func TestSeatsOfASharedPoolAreOffered(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "s", Size: 5, Shared: true})
	r.Take("s", 0, 1)
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "p", Contract: "acme", Size: 5, QueueLimit: 10, Products: []*fsmpb.PoolProduct{{Name: "f"}},
	}, true))
	r.Must(ActivatePoolBody("p", true))
	r.Take("p", 1, 4)
	r.Take("p", 2, 1)
	r.WantOffered(1, false)
	r.Must(CheckInBody(1, Holder(0)))
	r.WantOffered(1, true)
}

// Q1: offers come on top of queue_limit, and a pool change must reach the tickets behind them too.
func TestPoolChangeReachesTheWholeQueue(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it fills a queue")
	}
	for revision, left := range map[uint32]int{rules.Revision3: 1, rules.Newest: 0} {
		r := NewReplica(t)
		m := store.Edit(r.State.Meta)
		m.Rules = revision
		r.State.SetMetaAndRules(m)
		c := NewContract("acme", 1, nil)
		c.Products = map[string]signed.Product{
			"f": {Model: signed.Floating, Quantity: 1}, "g": {Model: signed.Floating, Quantity: 1},
		}
		r.Must(ContractBody(MustSign(t, c, VendorKey)))
		pool := func(products ...*fsmpb.PoolProduct) *fsmpb.Pool {
			return &fsmpb.Pool{Name: "p", Contract: "acme", Size: 1, QueueLimit: pools.MaxQueue, Products: products}
		}
		ask := func(product string, user int) *fsmpb.Outcome {
			return r.Must(CheckoutBody(&fsmpb.Checkout{
				Pool: "p", Product: product, User: fmt.Sprint("u", user), Client: "h", Count: 1, Queue: true,
				Holder: Holder(1),
			}))
		}
		r.Must(PoolBody(pool(&fsmpb.PoolProduct{Name: "f"}, &fsmpb.PoolProduct{Name: "g"}), true))
		r.Must(ActivatePoolBody("p", true))
		lease := ask("f", 0).GetLease().Lease.Id
		for user := range pools.MaxQueue {
			ask("f", user+1)
		}
		r.Must(CheckInBody(lease, Holder(1)))
		ask("f", pools.MaxQueue+1)

		r.Must(PoolBody(pool(&fsmpb.PoolProduct{Name: "g"}), false))
		if got := len(r.State.View().Tickets("p", 0, 10)); got != left {
			t.Errorf("rules %d: %d tickets are left instead of %d", revision, got, left)
		}
		if ask("g", 0).GetLease() == nil {
			t.Errorf("rules %d: the other product has no seat", revision)
		}
	}
}
