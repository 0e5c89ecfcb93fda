package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file holds a minimal regression test for each bug that TestModel has found.

func keepBody(ticket uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: ticket, Holder: holder}}}
}

func claimBody(ticket uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: ticket, Holder: holder}}}
}

func checkInBody(lease uint64, holder []byte) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: holder}}}
}

// smallReplica returns a replica with five seats of product f in contract acme, and the given pools
// activated.
func smallReplica(t tb, pools ...*fsmpb.Pool) *replica {
	r := newReplica(t)
	r.revise(1, 5, testEpoch.AddDate(1, 0, 0))
	for _, p := range pools {
		p.Contract, p.QueueLimit, p.Products = "acme", 10, []*fsmpb.PoolProduct{{Name: "f"}}
		r.must(poolBody(p, true))
		r.must(activatePoolBody(p.Name, true))
	}
	return r
}

func (r *replica) revise(revision, quantity uint64, expiry time.Time) {
	r.t.Helper()
	c := testContract("acme", revision, nil)
	c.Expiry, c.Products = expiry, map[string]signed.Product{"f": {Model: signed.Floating, Quantity: quantity}}
	r.must(contractBody(mustSign(r.t, c, vendorKey)))
}

// take checks out seats for a numbered user, with that user's handle. It queues if none are free.
func (r *replica) take(pool string, user byte, count uint64) *fsmpb.Outcome {
	r.t.Helper()
	return r.must(checkoutBody(&fsmpb.Checkout{
		Pool: pool, Product: "f", User: string('a' + rune(user)), Client: "h", Count: count, Queue: true,
		Holder: holder(user),
	}))
}

func (r *replica) offered(ticket uint64, want bool) {
	r.t.Helper()
	x, refusal := r.s.View().Ticket(ticket)
	if refusal != nil || x.Ticket.Offered != want {
		r.t.Fatalf("ticket %d is offered: %t (%v), instead of %t", ticket, x.GetTicket().GetOffered(), refusal, want)
	}
}

// Q3: an expired ticket gets no offer and can't be kept alive, even before Expire removes it.
func TestTicketOverIsNotRevived(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	lease := r.take("p", 1, 1).GetLease().Lease.Id
	ticket := r.take("p", 2, 1).GetTicket().Ticket.Id
	r.now = r.now.Add(seats.DefaultTicketTTL * time.Second)
	r.refused(refusals.TicketGone, keepBody(ticket, holder(2)))
	again := r.take("p", 2, 1).GetTicket().Ticket.Id
	if again == ticket {
		t.Fatalf("ticket %d was gone and is there again", ticket)
	}
	r.now = r.now.Add(seats.DefaultTicketTTL * time.Second)
	r.must(checkInBody(lease, holder(1)))
	r.refused(refusals.TicketGone, claimBody(again, holder(2)))
	r.must(expireBody())
	r.refused(refusals.TicketGone, claimBody(again, holder(2)))
	checkRestored(t, r.s)
}

// Q2, P6: an expired offer does not turn back into a waiting ticket.
func TestOfferOverIsNotRevived(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 1})
	lease := r.take("p", 1, 1).GetLease().Lease.Id
	ticket := r.take("p", 2, 1).GetTicket().Ticket.Id
	r.must(checkInBody(lease, holder(1)))
	r.offered(ticket, true)
	r.now = r.now.Add(seats.DefaultOfferTTL * time.Second)
	r.must(activatePoolBody("p", false))
	r.refused(refusals.TicketGone, keepBody(ticket, holder(2)))
	checkRestored(t, r.s)
}

// Q2: a seat returned in one pool is offered in another pool that waits for the contract's
// quantity, even if neither is shared.
func TestReturnedSeatIsOfferedInOtherPools(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 2}, &fsmpb.Pool{Name: "q", Size: 2})
	lease := r.take("p", 1, 2).GetLease().Lease.Id
	r.take("q", 2, 1)
	r.revise(2, 3, testEpoch.AddDate(1, 0, 0))
	ticket := r.take("q", 3, 1).GetTicket().Ticket.Id
	r.must(checkInBody(lease, holder(1)))
	r.offered(ticket, true)
	checkRestored(t, r.s)
}

// Q1, Q2: among the pools of a contract, the oldest ticket gets the offer.
func TestFirstComeAcrossSharedPools(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Shared: true}, &fsmpb.Pool{Name: "q", Size: 5, Shared: true})
	lease := r.take("p", 1, 5).GetLease().Lease.Id
	first := r.take("q", 2, 3).GetTicket().Ticket.Id
	second := r.take("p", 3, 3).GetTicket().Ticket.Id
	r.must(checkInBody(lease, holder(1)))
	r.offered(first, true)
	r.offered(second, false)
	checkRestored(t, r.s)
}

// Q2, P3: when a pool ends, its seats are offered in the contract's other pools.
func TestEndedPoolFreesSeatsForOthers(t *testing.T) {
	until := testEpoch.Add(time.Second)
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Shared: true, ValidUntilMs: until.UnixMilli()},
		&fsmpb.Pool{Name: "q", Size: 5, Shared: true})
	r.take("p", 1, 5)
	ticket := r.take("q", 2, 1).GetTicket().Ticket.Id
	r.now = until
	r.must(expireBody())
	r.offered(ticket, true)
	checkRestored(t, r.s)
}

// Q2: an offer keeps its seats when the pool can no longer lend that many. A waiting ticket for as
// many is dropped.
func TestOfferOutlivesShrink(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, Shared: true}, &fsmpb.Pool{Name: "q", Size: 2, Shared: true})
	lease := r.take("p", 1, 5).GetLease().Lease.Id
	offer, hopeless := r.take("p", 2, 4).GetTicket().Ticket.Id, r.take("p", 3, 4).GetTicket().Ticket.Id
	r.must(checkInBody(lease, holder(1)))
	q := store.Clone(r.s.View().Pools("", "p", 1)[0].Pool.Pool)
	q.Shared = false
	r.must(poolBody(q, false))
	r.refused(refusals.TicketGone, claimBody(hopeless, holder(3)))
	r.must(claimBody(offer, holder(2)))
	checkRestored(t, r.s)
}

// Q1, K3: once the linger is over, the seat belongs to the queue, even before Expire removes the
// lease.
func TestLingerOverGivesNoPrecedence(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, Linger: 20})
	lease := r.take("p", 1, 1).GetLease().Lease.Id
	r.take("p", 2, 1)
	r.must(checkInBody(lease, holder(1)))
	r.now = r.now.Add(20 * time.Second)
	if r.take("p", 1, 1).GetTicket() == nil {
		t.Fatal("who came back too late had the seat before those who wait")
	}
	checkRestored(t, r.s)
}

// The usage of the hour in which an offer is withdrawn includes the offer's seats.
func TestWithdrawnOfferIsCounted(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, OfferTtl: 7200})
	lease := r.take("p", 1, 1).GetLease().Lease.Id
	r.take("p", 2, 1)
	r.must(checkInBody(lease, holder(1)))
	r.now = r.now.Add(time.Hour)
	r.must(activatePoolBody("p", false))
	hour := r.now.UnixMilli() / base.HourMs
	if rows := r.s.View().Usage("p", "f", hour, hour+1, 1); len(rows) != 1 || rows[0].HighWater != 1 {
		t.Fatalf("the hour's usage is %v instead of 1 seat", rows)
	}
}

// E1, K7: a dry run of a repeated request returns the recorded outcome, even if the pool has been
// deleted since.
func TestDryRunOfRepeatedPoolThatIsGone(t *testing.T) {
	r := newReplica(t)
	r.revise(1, 5, testEpoch.AddDate(1, 0, 0))
	body := poolBody(&fsmpb.Pool{Name: "p", Contract: "acme", Size: 2, Products: []*fsmpb.PoolProduct{{Name: "f"}}}, true)
	r.send("create", body)
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "p"}}})
	o, err := r.s.View().DryRun(mustCommand(t, "create", body), r.now.UnixMilli())
	if err != nil || !o.Repeated || o.GetPool().GetPool().GetPool().GetName() != "p" {
		t.Errorf("the dry run gave %v, %v, want the repeated outcome with pool p", o, err)
	}
}

// Q2: after a pool shrinks, its excess seats are offered to other pools as they are returned.
func TestSeatsBeyondAPromiseAreOffered(t *testing.T) {
	p := &fsmpb.Pool{Name: "p", Size: 5}
	r := smallReplica(t, p)
	for user := range byte(5) {
		r.take("p", user, 1)
	}
	less := store.Clone(p)
	less.Size = 1
	r.must(poolBody(less, false))
	r.must(poolBody(&fsmpb.Pool{
		Name: "s", Contract: "acme", Size: 5, Shared: true, QueueLimit: 10, Products: []*fsmpb.PoolProduct{{Name: "f"}},
	}, true))
	r.must(activatePoolBody("s", true))
	r.take("s", 9, 1)
	r.offered(1, false)
	r.must(checkInBody(1, holder(0)))
	r.offered(1, true)
}

// Q2: if a shared pool holds a seat that a newer pool promises, the newer pool gets it when it is
// returned.
func TestSeatsOfASharedPoolAreOffered(t *testing.T) {
	r := smallReplica(t, &fsmpb.Pool{Name: "s", Size: 5, Shared: true})
	r.take("s", 0, 1)
	r.must(poolBody(&fsmpb.Pool{Name: "p", Contract: "acme", Size: 5, QueueLimit: 10, Products: []*fsmpb.PoolProduct{{Name: "f"}}}, true))
	r.must(activatePoolBody("p", true))
	r.take("p", 1, 4)
	r.take("p", 2, 1)
	r.offered(1, false)
	r.must(checkInBody(1, holder(0)))
	r.offered(1, true)
}

// Q1: offers come on top of queue_limit, and a pool change must reach the tickets behind them too.
func TestPoolChangeReachesTheWholeQueue(t *testing.T) {
	for revision, left := range map[uint32]int{rules.OfPrivacy: 1, rules.Newest: 0} {
		r := newReplica(t)
		m := store.Edit(r.s.Meta)
		m.Rules = revision
		r.s.SetMetaAndRules(m)
		c := testContract("acme", 1, nil)
		c.Products = map[string]signed.Product{"f": {Model: signed.Floating, Quantity: 1}, "g": {Model: signed.Floating, Quantity: 1}}
		r.must(contractBody(mustSign(t, c, vendorKey)))
		pool := func(products ...*fsmpb.PoolProduct) *fsmpb.Pool {
			return &fsmpb.Pool{Name: "p", Contract: "acme", Size: 1, QueueLimit: seats.MaxQueue, Products: products}
		}
		ask := func(product string, user int) *fsmpb.Outcome {
			return r.must(checkoutBody(&fsmpb.Checkout{
				Pool: "p", Product: product, User: fmt.Sprint("u", user), Client: "h", Count: 1, Queue: true, Holder: holder(1),
			}))
		}
		r.must(poolBody(pool(&fsmpb.PoolProduct{Name: "f"}, &fsmpb.PoolProduct{Name: "g"}), true))
		r.must(activatePoolBody("p", true))
		lease := ask("f", 0).GetLease().Lease.Id
		for user := range seats.MaxQueue {
			ask("f", user+1)
		}
		r.must(checkInBody(lease, holder(1)))
		ask("f", seats.MaxQueue+1)

		r.must(poolBody(pool(&fsmpb.PoolProduct{Name: "g"}), false))
		if got := len(r.s.View().Tickets("p", 0, 10)); got != left {
			t.Errorf("rules %d: %d tickets are left instead of %d", revision, got, left)
		}
		if ask("g", 0).GetLease() == nil {
			t.Errorf("rules %d: the other product has no seat", revision)
		}
	}
}
