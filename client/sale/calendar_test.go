package sale_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/client/sale"
)

const threeYears = 3 * 365

// payment is an entry in the test's own books. Its days are first to last-1.
type payment struct {
	sale.Order
	first, last int
	// What the seller has heard of it.
	hasArrived, isRefunded bool
	disputeEvents          int
}

func (p *payment) counts() bool { return p.hasArrived && !p.isRefunded && p.disputeEvents != 1 }

type message struct {
	*payment
	action sale.Action
}

// books has a buyer's payments, and the messages about them by the day of their arrival.
type books struct {
	t        *rapid.T
	payments []*payment
	mail     map[int][]message
	// arrived has the payments without dates, which follow each other.
	arrived []*payment
}

func (b *books) draw(label string, least, most int) int {
	return rapid.IntRange(least, most).Draw(b.t, label)
}

func (b *books) oneIn(n int, label string) bool { return b.draw(label, 1, n) == n }

// add books a payment that is due on a day. Its messages can be early, late and repeated.
func (b *books) add(p *payment, due int) {
	p.Reference, p.Contract = fmt.Sprint("pay-", len(b.payments)), "sub"
	b.payments = append(b.payments, p)
	send := func(action sale.Action, latest int) {
		for range b.draw("copies", 1, 2) {
			n := max(due+b.draw("delay", -10, latest), 0)
			b.mail[n] = append(b.mail[n], message{p, action})
		}
	}
	send(sale.Sell, 40)
	if b.oneIn(5, "refund") {
		send(sale.Refund, 120)
	}
	if b.oneIn(8, "chargeback") {
		send(sale.Withhold, 60)
		send(sale.Resume, 60)
	}
}

func (b *books) plan() sale.Order {
	name := []string{"", "basic", "pro"}[b.draw("edition", 0, 2)]
	return sale.Order{Seats: uint32(b.draw("seats", 1, 5)), Values: edition(name)}
}

func (b *books) addDated(order sale.Order, first, last int) {
	order.From, order.Expires = day(first), day(last)
	if order.Seats > 0 {
		order.UpdatesUntil = day(last + 100)
	}
	b.add(&payment{Order: order, first: first, last: last}, first)
}

// subscribe books three years of periods, with lapses, changes of plan and seats on top.
func (b *books) subscribe(isDated bool) {
	plan := b.plan()
	for first := 0; first < threeYears; {
		days := []int{30, 31, 90}[b.draw("length", 0, 2)]
		if b.oneIn(4, "new plan") {
			plan = b.plan()
		}
		switch {
		case b.oneIn(6, "lapse"):
		case !isDated:
			plan.AddDays = uint32(days)
			b.add(&payment{Order: plan}, first)
		default:
			b.addDated(plan, first, first+days)
			if b.oneIn(5, "change in the period") {
				plan = b.plan()
				b.addDated(plan, first+b.draw("change", 1, days-1), first+days)
			}
			if b.oneIn(5, "seats on top") {
				start := first + b.draw("start", 0, days)
				b.addDated(sale.Order{AddSeats: uint32(b.draw("added", 1, 3))}, start, start+b.draw("days", 1, 200))
			}
		}
		first += days
	}
}

// deliver returns false if the seller wants the message again later.
func (b *books) deliver(c *cluster, today int, m message) bool {
	order := m.Order
	if m.action != sale.Sell {
		order = sale.Order{Reference: m.Reference, Action: m.action}
	}
	if m.action >= sale.Withhold {
		order.EventTime = day(-10).Add(time.Duration(m.action) * time.Hour)
	}
	err := c.try(day(today), order)
	if m.action >= sale.Withhold && !m.hasArrived && errors.Is(err, sale.ErrRefused) {
		return false
	}
	if err != nil {
		b.t.Fatalf("day %d, %+v: %v", today, order, err)
	}

	if m.action == sale.Sell && !m.hasArrived && m.AddDays > 0 {
		m.first, b.arrived = today, append(b.arrived, m.payment)
	}
	m.hasArrived = m.hasArrived || m.action == sale.Sell
	m.isRefunded = m.isRefunded || m.action == sale.Refund
	m.disputeEvents = max(m.disputeEvents, map[sale.Action]int{sale.Withhold: 1, sale.Resume: 2}[m.action])
	return true
}

// calendar paints the payments that count onto the days, a later plan over an earlier one.
func (b *books) calendar() (days [2 * threeYears]grant, added [2 * threeYears]uint64) {
	var updates time.Time
	for _, p := range b.payments {
		if p.counts() && p.UpdatesUntil.After(updates) {
			updates = p.UpdatesUntil
		}
	}
	for _, p := range b.payments {
		for n := p.first; n < p.last && p.counts(); n++ {
			added[n] += uint64(p.AddSeats)
			if p.Seats > 0 {
				days[n] = grant{seats: uint64(p.Seats), edition: p.Values["edition"], updates: updates}
			}
		}
	}

	n := 0
	for _, p := range b.arrived {
		for left := p.AddDays; left > 0 && p.counts(); left-- {
			n = max(n, p.first)
			days[n] = grant{seats: uint64(p.Seats), edition: p.Values["edition"]}
			n++
		}
	}
	return days, added
}

// M14: on every day, the license is what the payments that the seller knows of have bought for that day.
func TestLicenseFollowsTheCalendar(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b, c := &books{t: t, mail: map[int][]message{}}, &cluster{t: t}
		b.subscribe(rapid.Bool().Draw(t, "dated"))
		for today := range threeYears {
			if len(b.mail[today]) == 0 {
				continue // the last check has covered this day
			}
			for _, m := range rapid.Permutation(b.mail[today]).Draw(t, "sequence") {
				if !b.deliver(c, today, m) {
					b.mail[today+7] = append(b.mail[today+7], m)
				}
			}

			days, added := b.calendar()
			for n := today; n < threeYears; n++ {
				got, want := c.at(noon(n)), days[n]
				if want.seats == 0 {
					got = grant{seats: got.seats} // seats on top have no plan of their own
				}
				want.seats += added[n]
				if got != want {
					t.Fatalf("on day %d, the license for day %d is %+v, want %+v", today, n, got, want)
				}
			}
		}
	})
}
