package fsmtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// seatBook is what a reader of seat changes knows: seats in use by pool and product, and the state
// of each lease and ticket.
type seatBook struct {
	used    map[[2]string]int64
	holders map[string]string
	// anonymous leaves out names and dates, which an erasure or a setback of the clock changes.
	anonymous bool
}

func (b seatBook) describe(pool string, flag bool, identity ...any) string {
	if b.anonymous {
		identity = nil
	}
	return fmt.Sprint(pool, identity, flag)
}

func bookOf(v *fsm.View, anonymous bool) seatBook {
	b := seatBook{map[[2]string]int64{}, map[string]string{}, anonymous}
	for _, p := range v.PoolTable().Scan {
		for _, x := range v.UseOf(p).Products() {
			b.take(p.Name, x.Product, int64(x.InUse()))
		}
	}
	for _, l := range v.LeaseTable().Values() {
		if l.Standby() != nil {
			continue
		}
		r := l.Record(new(fsmpb.LeaseRecord))
		b.holders[fmt.Sprint("lease ", l.ID)] = b.describe(
			l.Pool, l.Lingering, l.User, l.Client, l.Project(), r.CostCentre, l.SinceMs)
	}
	for _, t := range v.TicketTable().Values() {
		b.holders[fmt.Sprint("ticket ", t.ID)] = b.describe(
			t.Ask.Pool, t.Offered, t.Ask.User, t.Ask.Client, t.Ask.Project, t.Ask.CostCentre, t.SinceMs)
	}
	return b
}

func (b seatBook) take(pool, product string, seats int64) {
	key := [2]string{pool, product}
	b.used[key] += seats
	if b.used[key] == 0 {
		delete(b.used, key)
	}
}

// follow applies a change, and reports whether it fits what was there.
func (b seatBook) follow(c *fsmpb.SeatChange) bool {
	b.take(c.Pool, c.Product, c.Seats)
	key := fmt.Sprint("ticket ", c.Ticket)
	if c.Lease != 0 {
		key = fmt.Sprint("lease ", c.Lease)
	}
	as := func(flag bool) string {
		return b.describe(c.Pool, flag, c.User, c.Client, c.Project, c.CostCentre, c.SinceMs)
	}
	was := b.holders[key]
	switch c.Event {
	case leases.LeaseBegan, leases.LeaseSeen, leases.StandbyGranted, leases.TicketBegan:
		b.holders[key] = as(false)
		return was == ""
	case leases.LeaseLingers, leases.OfferMade:
		b.holders[key] = as(true)
		return was == as(false)
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN,
		fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:
		return c.Seats == 0
	case leases.TicketMoved:
		b.holders[key] = as(false)
		return was != as(false) && strings.HasSuffix(was, "false")
	case leases.OfferWithdrawn:
		b.holders[key] = as(false)
		return was == as(true)
	case fsmpb.SeatEvent_SEAT_EVENT_BORROW_SHARED, fsmpb.SeatEvent_SEAT_EVENT_BORROW_UNSHARED:
		return was == as(false)
	case leases.LeaseEnded, leases.TicketEnded:
		delete(b.holders, key)
		return c.Cause != leases.NoCause && (was == as(false) || was == as(true))
	}
	return c.Event == leases.ProjectConverted || (c.Event == leases.CostChanged || c.Event == leases.LeaseWithdrawn) &&
		was != ""
}

// SeatChangesFault says why the seat changes in some outcomes don't lead from one state to the next, or returns "".
func SeatChangesFault(was, now *fsm.View, outcomes []*fsmpb.Outcome) string {
	rewrites := func(o *fsmpb.Outcome) bool { return o.GetForgotten() != nil || o.GetClockSet() != nil }
	book := bookOf(was, slices.ContainsFunc(outcomes, rewrites))
	for _, o := range outcomes {
		if o.Repeated {
			continue
		}
		for _, item := range append([]*fsmpb.Outcome{o}, o.GetBulk().GetOutcomes()...) {
			for _, c := range seats.SeatChanges(item) {
				if o.Rules != rules.Newest || !book.follow(c) {
					return fmt.Sprintf("%v does not fit, in %v", c, o)
				}
			}
		}
	}
	if now := bookOf(now, book.anonymous); !maps.Equal(book.used, now.used) || !maps.Equal(book.holders, now.holders) {
		return fmt.Sprintf("they lead to %v instead of %v", book, now)
	}
	return ""
}

// maxCheckedSeats is the most leases and tickets that SeatsFault reads.
const maxCheckedSeats = 100

// SeatsFault says which rule about seats a log entry has broken, or returns "". These rules hold after every entry
// under the newest revision, whatever a test is about.
func SeatsFault(was, now *fsm.View, outcomes []*fsmpb.Outcome) string {
	rows := max(was.LeaseTable().Len()+was.TicketTable().Len(), now.LeaseTable().Len()+now.TicketTable().Len())
	if rows == 0 || rows > maxCheckedSeats || was.Rules() != rules.Newest {
		return ""
	}

	if fault := SeatChangesFault(was, now, outcomes); fault != "" {
		return "R2: the outcomes don't tell what happened to seats: " + fault
	}

	if dueMs, isPending := now.NextDue(); isPending && dueMs <= now.Now.WallMs {
		return "" // the queues are in order only after the leader's Expire
	}
	for _, x := range now.TicketTable().Values() {
		if fault := queueFault(now, x); fault != "" {
			return fmt.Sprintf("ticket %d for %v %s", x.ID, x.Ask, fault)
		}
	}
	return ""
}

// queueFault compares the queue, which works only on what a command has marked, with a fresh decision about a ticket.
func queueFault(v *fsm.View, x *queue.Ticket) string {
	if x.Offered {
		return ""
	}
	for _, id := range x.PoolIDs() {
		switch refusal := v.Decide(seats.Request{Ask: x.AskIn(v.PoolByID(id)), Ticket: x}).Refusal(); {
		case refusal == nil:
			return "waits, although its request would be granted (Q2)"
		case x.Ask.Project != "" || refusals.Code(refusal.Code) == refusals.PoolInactive:
			// It may wait until its project closes, or its pool serves again.
		case !seats.LacksSeats(refusal):
			return "waits, although it lacks more than seats (Q1): " + refusals.Detail(refusal)
		}
	}
	return ""
}
