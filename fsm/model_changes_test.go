package fsm_test

import (
	"fmt"
	"maps"
	"strings"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// seatBook is what a reader of seat changes knows: seats in use by pool and product, and the state
// of each lease and ticket.
type seatBook struct {
	used    map[[2]string]int64
	holders map[string]string
}

func bookOf(v *fsm.View) seatBook {
	b := seatBook{map[[2]string]int64{}, map[string]string{}}
	for _, u := range v.PoolUses.Values() {
		for _, x := range u.Products() {
			b.take(u.Pool.Name, x.Product, int64(x.InUse()))
		}
	}
	for _, l := range v.LeaseTable.Rows.Values() {
		if l.Standby() != nil {
			continue
		}
		r := l.Record(new(fsmpb.LeaseRecord))
		b.holders[fmt.Sprint("lease ", l.ID)] = fmt.Sprint(
			l.Pool, l.User, l.Client, l.Project(), r.CostCentre, l.SinceMs, l.Lingering)
	}
	for _, t := range v.TicketTable.Rows.Values() {
		b.holders[fmt.Sprint("ticket ", t.ID)] = fmt.Sprint(t.Ask.Pool, t.Ask.User, t.Ask.Client, t.Ask.Project,
			t.Ask.CostCentre, t.SinceMs, t.Offered)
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
		return fmt.Sprint(c.Pool, c.User, c.Client, c.Project, c.CostCentre, c.SinceMs, flag)
	}
	was := b.holders[key]
	switch c.Event {
	case seats.LeaseBegan, seats.LeaseSeen, seats.StandbyGranted, seats.TicketBegan:
		b.holders[key] = as(false)
		return was == ""
	case seats.LeaseLingers, seats.OfferMade:
		b.holders[key] = as(true)
		return was == as(false)
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN:
		return c.Seats == 0
	case seats.TicketMoved:
		b.holders[key] = as(false)
		return was != as(false) && strings.HasSuffix(was, "false")
	case seats.OfferWithdrawn:
		b.holders[key] = as(false)
		return was == as(true)
	case fsmpb.SeatEvent_SEAT_EVENT_BORROW_SHARED, fsmpb.SeatEvent_SEAT_EVENT_BORROW_UNSHARED:
		return was == as(false)
	case seats.LeaseEnded, seats.TicketEnded:
		delete(b.holders, key)
		return c.Cause != seats.NoCause && (was == as(false) || was == as(true))
	}
	return c.Event == seats.ProjectConverted || (c.Event == seats.CostChanged || c.Event == seats.LeaseWithdrawn) && was != ""
}

// seatChanges checks that the changes lead from the state before an entry to the state after it.
func (x *transition) seatChanges() string {
	if x.kinds["forget_person"] || x.kinds["set_clock"] {
		return "" // They change what the book knows seats by: a name in a cost centre, or their dates.
	}
	book := bookOf(x.was)
	for _, o := range x.outcomes {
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
	if now := bookOf(x.now); !maps.Equal(book.used, now.used) || !maps.Equal(book.holders, now.holders) {
		return fmt.Sprintf("they lead to %v instead of %v", book, now)
	}
	return ""
}
