package sale

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
)

// This file derives a license from its orders (rule M14). There are three kinds of paid order:
//
//	a base      has a period. Of those that cover a moment, the one that starts last has the plan: seats and terms.
//	            What it doesn't state, it inherits from the time before its start.
//	an add-on   has a period, for which it adds seats and can set terms.
//	a change    has no period. It adds seats or sets terms on top of the plan, and so outlasts renewals that repeat
//	            the plan. A term ends when the plan gets another, and seats end when the plan includes them.
//
// After a lapse, what the next order states replaces all earlier changes.

// lateDays is how long after the grace period a renewal is only late, and follows no lapse.
const lateDays = 7

// ledger has a license's orders, in the sequence of their arrival.
type ledger []signed.Order

func hasPeriod(o signed.Order) bool { return !o.End.IsZero() && !o.Trial }

func isBase(o signed.Order) bool { return hasPeriod(o) && o.AddedSeats == 0 }

func isPaid(o signed.Order) bool { return o.State == signed.Paid && !o.Trial }

func isPaidBase(o signed.Order) bool { return isPaid(o) && isBase(o) }

func covers(o signed.Order, t time.Time) bool {
	return hasPeriod(o) && !t.Before(o.Start) && t.Before(o.End)
}

// placed returns a copy in which the paid orders that follow others have their periods. It also returns when the paid
// bases end.
func (l ledger) placed() (_ ledger, end time.Time) {
	l = slices.Clone(l)
	for i, o := range l {
		if o.Follows && isPaid(o) {
			o.Start = latest(end, o.Placed)
			if o.Seconds > 0 {
				o.End = signed.AddSeconds(o.Start, o.Seconds)
			}
			o.Start = earliest(o.Start, o.End)
			l[i] = o
		}
		if isPaidBase(o) {
			end = latest(end, o.End)
		}
	}
	return l, end
}

type plan struct {
	seats uint64
	terms terms
}

// entry is an order during a sweep.
type entry struct {
	signed.Order
	index int
	// plan is that of a base, once it has started.
	plan plan
	// paidUntil is the end of the period in which a change has bought seats. They stay if that period is refunded.
	paidUntil time.Time
}

// span is the license between two times at which any order starts or ends.
type span struct {
	start, end time.Time
	// covering has the paid orders whose periods cover the span, by their start.
	covering []*entry
	// plan stays when its orders end, for the next to inherit. Until hasPlan is set, nobody has paid for it.
	plan    plan
	hasPlan bool
	// added and changed are the seats and the terms of the changes.
	added   uint64
	changed terms
	// addedTo is the plan's total when seats were last added.
	addedTo uint64
	// seats is the sum.
	seats uint64
}

// entries returns the orders by their start, in a sequence that doesn't depend on how those with a period have arrived.
func (l ledger) entries() (list []*entry) {
	for i, o := range l {
		e := &entry{Order: o, index: i}
		for _, other := range l {
			if o.End.IsZero() && o.AddedSeats > 0 && !o.Raises && covers(other, o.Start) {
				e.paidUntil = latest(e.paidUntil, other.End)
			}
		}
		list = append(list, e)
	}
	slices.SortStableFunc(list, func(a, b *entry) int {
		if a.End.IsZero() && b.End.IsZero() {
			return a.Start.Compare(b.Start)
		}
		return cmp.Or(a.Start.Compare(b.Start), a.End.Compare(b.End), cmp.Compare(a.Seats, b.Seats),
			cmp.Compare(a.Reference, b.Reference))
	})
	return list
}

// spans returns the times that the paid orders cover.
func (l ledger) spans() (list []span) {
	entries := l.entries()
	var times []time.Time
	for _, e := range entries {
		times = append(times, e.Start, latest(e.Start, e.End), latest(e.Start, e.paidUntil))
	}
	slices.SortFunc(times, time.Time.Compare)
	times = slices.CompactFunc(times, time.Time.Equal)

	var last span
	for i := 1; i < len(times); i++ {
		if next := last.next(entries, times[i-1], times[i]); next.seats > 0 || len(next.covering) > 0 {
			list, last = append(list, next), next
		}
	}
	return list
}

// next returns the span that follows s, which is the last one that was paid for, or else the zero value.
func (s *span) next(entries []*entry, start, end time.Time) span {
	n := *s
	n.start, n.end, n.covering, n.changed = start, end, nil, maps.Clone(s.changed)
	if !s.hasPlan {
		n.plan = unpaidPlan(entries, start)
	}
	for _, e := range entries {
		if isPaid(e.Order) && covers(e.Order, start) {
			n.covering = append(n.covering, e)
		}
	}
	if len(n.covering) > 0 {
		n.adoptPlan(s.lapsesBefore(start, entries))
	}

	var paidSeats uint64
	for _, e := range entries {
		if !isPaid(e.Order) || !e.End.IsZero() || e.Start.After(start) {
			continue
		}
		if !e.Start.Before(s.end) { // a change may have waited for the license to start
			n.change(e.Order)
		}
		if start.Before(e.paidUntil) {
			paidSeats += e.AddedSeats
		}
	}
	n.seats = min(paidSeats, n.added)
	if n.hasBase() {
		n.seats = n.plan.seats + n.onTop()
	}
	for _, e := range n.covering {
		n.seats += e.AddedSeats
	}
	return n
}

func (s *span) change(o signed.Order) {
	s.changed = s.changed.with(flatten(o.OrderTerms))
	if o.AddedSeats > 0 {
		s.added, s.addedTo = s.onTop()+o.AddedSeats, s.plan.seats
	}
}

// onTop returns the added seats that the plan hasn't grown into.
func (s *span) onTop() uint64 {
	return s.added - min(s.added, s.plan.seats-min(s.plan.seats, s.addedTo))
}

// lapsesBefore reports whether the customer has stopped ordering between s and a time. A refund is no lapse.
func (s *span) lapsesBefore(t time.Time, entries []*entry) bool {
	ordered := signed.Period{Expiry: s.end, GraceDays: s.terms().graceDays() + lateDays}
	for _, e := range entries {
		if isBase(e.Order) && e.Start.Before(t) && !e.Start.After(ordered.Ends()) {
			ordered.Expiry = latest(ordered.Expiry, e.End)
		}
	}
	return t.After(ordered.Ends())
}

func (s *span) hasBase() bool {
	return slices.ContainsFunc(s.covering, func(e *entry) bool { return isBase(e.Order) })
}

func (s *span) terms() terms { return s.plan.terms.with(s.changed) }

// unpaidPlan is what an order inherits if no paid one has come before it: the plan of the last order with a total, or
// of the first if all come later.
func unpaidPlan(entries []*entry, start time.Time) (p plan) {
	for _, e := range entries {
		if isBase(e.Order) && e.Seats > 0 && (p.seats == 0 || e.Start.Before(start)) {
			p = plan{e.Seats, flatten(e.OrderTerms)}
		}
	}
	return p
}

// adoptPlan takes the plan from the covering orders, and ends the changes that it replaces.
func (s *span) adoptPlan(hasLapsed bool) {
	old, hadPlan := s.plan, s.hasPlan
	var leader signed.Order
	for _, e := range s.covering {
		if !isBase(e.Order) {
			s.plan.terms = s.plan.terms.with(flatten(e.OrderTerms))
			continue
		}
		if e.Start.Equal(s.start) {
			inherited := old.terms
			if !hadPlan && e.Seats > 0 {
				inherited = nil // a purchase after a refund starts from the defaults
			}
			e.plan = plan{cmp.Or(e.Seats, old.seats), inherited.with(flatten(e.OrderTerms))}
		}
		leader, s.plan, s.hasPlan = e.Order, e.plan, true
	}

	stated := flatten(leader.OrderTerms)
	maps.DeleteFunc(s.changed, func(key, _ string) bool {
		_, isStated := stated[key]
		return s.plan.terms[key] != old.terms[key] || hasLapsed && isStated
	})
	if hasLapsed && leader.Seats > 0 || s.onTop() == 0 {
		s.added = 0
	}
}

// periods returns the license. line has the contract's terms for the product.
func (l ledger) periods(line signed.Terms) (list []signed.Period) {
	var updates time.Time
	for _, o := range l {
		if isPaid(o) {
			updates = latest(updates, o.UpdatesUntil)
		}
	}

	for _, s := range l.spans() {
		p := signed.Period{Start: s.start, Expiry: s.end, Seats: s.seats}
		if s.hasBase() && s.plan.seats == 0 && line.Uses == "" {
			p.Seats++ // no order states a total
		}
		t := s.terms()
		if until := t.unflatten().UpdatesUntil; !until.IsZero() {
			t[updatesKey] = latest(until, updates).Format(time.RFC3339)
		}
		t.fill(&p, line.Borrow)
		if l.endsByRefund(p) {
			p.GraceDays = 0
		}

		if n := len(list); n > 0 && continues(list[n-1], p) {
			p.Start, list = list[n-1].Start, list[:n-1]
		}
		list = append(list, p)
	}
	return list
}

// endsByRefund reports whether a period's grace would only make up for a payment that was refunded after it had begun.
func (l ledger) endsByRefund(p signed.Period) bool {
	return slices.ContainsFunc(l, func(o signed.Order) bool {
		return isBase(o) && o.State != signed.Paid && o.Start.Before(p.Ends()) && o.End.After(p.Expiry) &&
			!o.Decided.Before(p.Expiry)
	})
}

// continues reports whether next follows p without a gap, and grants the same.
func continues(p, next signed.Period) bool {
	follows := p.Expiry.Equal(next.Start)
	p.Start, p.Expiry, p.GraceDays = next.Start, next.Expiry, next.GraceDays
	return follows && reflect.DeepEqual(p, next)
}

// remaining leaves out the periods that are over. The first starts no earlier than now, unless it is in its grace.
func remaining(periods []signed.Period, now time.Time) []signed.Period {
	for len(periods) > 0 && (!periods[0].Ends().After(now) || len(periods) > 1 && !periods[1].Start.After(now)) {
		periods = periods[1:]
	}
	if len(periods) == 0 {
		return nil
	}
	periods = slices.Clone(periods)
	periods[0].Start = latest(periods[0].Start, earliest(now, periods[0].Expiry.Add(-time.Second)))
	return periods
}

// shortened keeps a ledger within its limit. The older half of the orders, as far as they are over, become one base and
// one change that leave the same license behind.
func (l ledger) shortened(now time.Time) ledger {
	if len(l) <= signed.MaxOrders {
		return l
	}
	cut := earliest(l[len(l)/2].Placed, now)
	spans := slices.DeleteFunc(l.spans(), func(s span) bool { return !s.start.Before(cut) })
	var kept ledger
	if len(spans) > 0 {
		last := spans[len(spans)-1]
		cut = earliest(cut, last.end)
		at := cut.Add(-time.Second)
		kept = ledger{
			{Placed: at, Start: at, End: cut, Seats: last.plan.seats, OrderTerms: last.plan.terms.unflatten()},
			{Placed: at, Start: at, AddedSeats: last.onTop(), Raises: true, OrderTerms: last.changed.unflatten()},
		}
		l = slices.Clone(l)
		for _, e := range last.covering {
			if o := &l[e.index]; isBase(*o) {
				o.Follows, o.Seconds, o.Seats, o.OrderTerms = false, 0, e.plan.seats, e.plan.terms.unflatten()
			}
		}
	}
	for _, o := range l {
		if o.End.After(cut) || !o.Start.Before(cut) {
			kept = append(kept, o)
		} else if isPaid(o) && !o.UpdatesUntil.IsZero() && len(spans) > 0 {
			kept[1].UpdatesUntil = latest(kept[1].UpdatesUntil, o.UpdatesUntil)
		}
	}
	return kept
}
