package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// isWarned renews a lease whose user has been idle for ten minutes, and reports whether it is to lose its seat.
func isWarned(r *Replica, lease uint64) bool {
	r.T.Helper()
	r.Must(IdleBody(lease, 600))
	l := r.State.LeaseTable().Row(lease)
	return l.Idleness().Warned
}

// L3: idle leases are warned only as far as the queue needs their seats, also across shared pools.
func TestIdleSeatsOfCompetingPoolsAddUp(t *testing.T) {
	m := NewPurchases(t, Sale{Quantity: 3}, Sale{Quantity: 1})
	for _, name := range []string{"both", "left", "right"} {
		m.Open(&fsmpb.Pool{Name: name, Size: 3, Shared: true, IdleAfter: 60, TtlDefault: 3600, TicketTtl: 3600}, "a")
	}
	m.Open(&fsmpb.Pool{Name: "apart", Size: 1, IdleAfter: 60, TtlDefault: 3600}, "b")
	for _, pool := range []string{"left", "right", "right", "apart"} {
		m.WantLease("ann", &fsmpb.Checkout{Pool: pool})
	}
	wantTicket(m, "bob", &fsmpb.Checkout{Count: 2})
	m.Advance(10 * time.Minute)

	Expect(t, "of another contract", isWarned(m.Replica, 4), false)
	Expect(t, "one seat, which is not enough", isWarned(m.Replica, 1), false)
	Expect(t, "the second seat", isWarned(m.Replica, 2), true)
	Expect(t, "the first seat again", isWarned(m.Replica, 1), true)
	Expect(t, "a third seat", isWarned(m.Replica, 3), false)
}

// L2, S2: an isolated node doesn't extend a warned lease, unless its user has come back.
func TestIsolatedNodeExtendsNoIdleLease(t *testing.T) {
	p := ridingPool("p")
	p.IdleAfter, p.IdleAlways, p.TtlDefault, p.TtlMax = 60, true, 900, 900
	r := SmallReplica(t, p)
	lease := takeVia(r, AtLyon, 1, 1)
	advance(r, 10*time.Minute)
	r.MustVia(AtLyon, IdleBody(lease, 600))
	extend := func(idle, ttl uint32) (*fsmpb.Outcome, int64) {
		home := leases.ExtensionInput{Node: AtLyon, LeaseMs: r.State.Now.LeaseMs(), WallMs: r.Now.UnixMilli()}
		return r.State.Extend(&fsmpb.Renew{Lease: lease, Holder: Holder(1), Idle: idle, Ttl: ttl}, home)
	}

	o, endMs := extend(1, 0)
	Expect(t, "while idle", fmt.Sprint(o == nil, endMs), "true 0")
	o, endMs = extend(0, 901)
	Expect(t, "too long a lease time", fmt.Sprint(o.Refusal != nil, endMs), "true 0")
	o, endMs = extend(0, 0)
	Expect(t, "the end of an extended lease", endMs-r.State.Now.LeaseMs(), 300_000)
	Expect(t, "in use again", o.GetLease().GetAnchor().GetRiding(), true)
}

// L2: a warned holder learns how long its seat lasts, and further renewals don't extend that.
func TestWarnedLeaseCountsDown(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, IdleAfter: 60, IdleAlways: true, TtlDefault: 120})
	lease := r.Take("p", 1, 1).GetLease().Lease.Id
	left := func(after time.Duration) uint32 {
		r.Now = r.Now.Add(after)
		return r.Must(IdleBody(lease, 600)).GetLease().Lease.Ttl
	}
	Expect(t, "at the warning", left(100*time.Second), 60)
	Expect(t, "later", left(10*time.Second), 50)
	Expect(t, "in its last second", left(49_500*time.Millisecond), 0)
}

// L3, W3: an idle lease gives way to a ticket that waits only for its user's limit.
func TestIdleLeaseGivesWayUnderALimit(t *testing.T) {
	r := ChoiceReplica(t)
	r.Must(PoolBody(&fsmpb.Pool{
		Name: "p", Contract: "acme", Size: 9, QueueLimit: 5, IdleAfter: 60, TtlDefault: 3600, TicketTtl: 3600,
		Products: []*fsmpb.PoolProduct{{Name: "a"}, {Name: "b"}},
		Limits:   []*fsmpb.Limit{{Name: "each", Each: pools.EachPerson, Seats: 1}},
	}, true))
	r.Must(ActivatePoolBody("p", true))
	r.Must(ask("ann", &fsmpb.Checkout{Product: "a"}))
	r.Must(ask("bob", &fsmpb.Checkout{Product: "a"}))
	r.Must(ask("ann", &fsmpb.Checkout{Product: "b"}))
	advance(r, 10*time.Minute)

	Expect(t, "Bob's lease", isWarned(r, 2), false)
	Expect(t, "Ann's lease", isWarned(r, 1), true)
}
