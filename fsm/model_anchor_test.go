package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// anchors looks at each lease that is gone, whichever way it went.
func (x *mixedStep) anchors() string {
	if x.body.GetCompleteRestoration() != nil || x.body.GetDeclareDark() != nil || x.body.GetCheckout().GetReplaces() != nil {
		return ""
	}
	c, now := x.body.GetExpire().GetConfirmed(), x.now.clock.LeaseMs()
	for _, l := range x.was.leases.rows.Values() {
		if _, kept := x.now.leases.get(l.ID); kept || x.body.GetCheckIn().GetLease() == l.ID {
			continue
		}
		if cmd := x.body.GetRevoke(); cmd.GetForce() && cmd.Lease == l.ID && IsOwn(x.was.poolNumbered(l.pool).Contract) {
			continue
		}
		for _, a := range l.anchorage.GetAnchors() {
			if confirmed := c != nil && (l.withdrawn() || c.Left || a.EndsMs <= now); !confirmed && a.UntilMs > now {
				return fmt.Sprintf("lease %d is gone, and %v has not confirmed", l.ID, a)
			}
		}
	}
	return ""
}

func (x *mixedStep) lapses() string {
	for _, l := range x.now.leases.rows.Values() {
		p, key := x.now.poolNumbered(l.pool), l.holdingKey()
		if key == "" || !x.settled || l.withdrawn() || x.now.over(p) {
			continue
		}
		lasting := slices.DeleteFunc(x.now.holdingsOf(key), func(h *Holding) bool { return x.now.lapsed(p, h) })
		if len(lasting) == 0 || x.now.lapsed(p, x.now.holding(key)) {
			return fmt.Sprintf("lease %d runs on a contract that has ended", l.ID)
		}
	}
	return ""
}

// S4, H1: a person's seat waits for its anchor when its contract ends, also if that is prolonged afterwards.
func TestSharedSeatAwaitsItsAnchor(t *testing.T) {
	person := signed.Terms{Seat: signed.SeatPerson}
	m := sold(t, sale{quantity: 1, terms: person}, sale{quantity: 1, terms: person, ends: true})
	m.open(&fsmpb.Pool{Size: 2, RideOut: 3600}, "a", "b")
	m.gets("ann", nil)
	m.gets("bob", nil)
	m.later(time.Minute)
	m.sell("b", sale{quantity: 1, terms: person})
	m.uses("cad", 1, 1)
	if o := m.ask("cid", nil); o.Refusal == nil {
		t.Fatalf("three people have two seats: %v", o)
	}
	m.must(confirmBody(mixedAnchor, 0, m.s.index))
	m.gets("cid", nil)
}

// S4, H1: of a person's two seats, the one of the ended contract goes, and the older sessions run on.
func TestOlderSessionsOutliveARidingOne(t *testing.T) {
	pairs := signed.Terms{Seat: signed.SeatPerson, Sessions: 2}
	m := sold(t, sale{quantity: 1, terms: pairs}, sale{quantity: 1, terms: pairs, ends: true})
	m.open(&fsmpb.Pool{Size: 2, RideOut: 3600}, "a", "b")
	for range 3 {
		m.gets("ann", nil)
	}
	m.later(time.Minute)
	m.uses("cad", 1, 1)
	for id := range uint64(3) {
		l, _ := m.s.View().Lease(id + 1)
		equal(t, fmt.Sprint("session ", id+1, " runs"), l.GetEndsMs() > m.now.UnixMilli(), id < 2)
	}
	m.must(confirmBody(mixedAnchor, 0, m.s.index))
	m.uses("cad", 1, 0)
}
