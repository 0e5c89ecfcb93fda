package rules_test

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
)

// This file checks what licet says about the future (C5, C10, C11). Contracts change within seconds of midnight, so the
// test finds its answers by trying each day's noon in the documents.

const (
	oneDay = 24 * time.Hour
	// horizonDays is beyond the end of all contracts.
	horizonDays = 3000
)

// firstDay returns the start of the first day, from that of from on, at whose noon a condition holds.
func firstDay(from time.Time, holds func(noon time.Time) bool) time.Time {
	day := from.Truncate(oneDay)
	for n := 0; n < horizonDays && !holds(day.Add(oneDay/2)); n++ {
		day = day.Add(oneDay)
	}
	return day
}

func (l ledger) total(line string, at time.Time) (n int) {
	for _, c := range l.valid(at) {
		n += quantityAt(c, line, at)
	}
	return n
}

// lacksFirstRevision reports whether a contract has several revisions, but not its first. Until that arrives, licet
// has to guess whether a revision of the first period cancels a renewal that came before it (C3).
func (l ledger) lacksFirstRevision() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(l)), func(list []*signed.Contract) bool {
		return len(list) > 1 && list[0].Revision > 1
	})
}

func (l ledger) runsOut(line string, from time.Time) time.Time {
	return firstDay(from, func(at time.Time) bool { return l.total(line, at) == 0 })
}

// dropsBelow returns the first day on which a line falls to less than used.
func (l ledger) dropsBelow(line string, used int, now time.Time) time.Time {
	return firstDay(now.Add(oneDay), func(at time.Time) bool {
		n := l.total(line, at)
		return n < used && n < l.total(line, at.Add(-oneDay))
	})
}

// borrowable returns until when one laptop can have a seat of c, and then of its pool's contracts that have yet to
// start. Only the choice of the pools is licet's.
func (h *hosting) borrowable(c *signed.Contract, product string, from time.Time) time.Time {
	l, now := h.bought, h.clock.now()
	list := h.leader().node.Status().View.ContractPools(c.ID)
	own := ledger{c.ID: l[c.ID]}.runsOut(product, from)
	end := own
	for _, id := range slices.Sorted(maps.Keys(l)) {
		periods := l.periods(id)
		i := slices.IndexFunc(periods, func(x *signed.Contract) bool { return x.Start.After(now) })
		hasBoth := func(p *pools.Pool) bool { return p.DrawsOn(id) && p.Product(product) != nil }
		if i < 0 || l.current(id, now) != nil || !slices.ContainsFunc(list, hasBoth) {
			continue
		}
		next := periods[i]
		if next.Start.After(from) && !next.Start.After(own) && next.Products[product].Quantity > 0 &&
			next.Terms[product].Seat == c.Terms[product].Seat {
			end = slices.MaxFunc([]time.Time{end, h.borrowable(next, product, next.Start)}, time.Time.Compare)
		}
	}
	return end
}

func (h *hosting) wantDay(what string, got, want time.Time) {
	h.t.Helper()
	if !got.Truncate(oneDay).Equal(want) {
		h.notePools()
		h.fatalf("%s: got %v, want %v", what, got, want)
	}
}

// checkLaptops borrows a seat of each product for as long as possible, while no other seats are held.
func (h *hosting) checkLaptops() {
	now := h.clock.now()
	for _, product := range productsOnSale {
		var ends []time.Time
		for _, c := range h.bought.valid(now) {
			if quantityAt(c, product, now) > 0 {
				ends = append(ends, h.borrowable(c, product, now))
			}
		}
		if ends == nil || h.bought.lacksFirstRevision() {
			continue
		}
		name := h.newPerson()
		ask := apiv1.Checkout{Product: product, User: name, Client: name, BorrowDays: horizonDays}
		a, err := h.api.Checkout(h.t.Context(), ask)
		check(h.t, err)
		lease := a.Value.Lease
		h.wantDay("the end of a borrow of "+product, lease.Ends, slices.MaxFunc(ends, time.Time.Compare))
		if lease.Validity.Ends.Before(lease.Ends) {
			h.fatalf("%s is borrowed until %v, but is said to expire on %v", product, lease.Ends, lease.Validity.Ends)
		}
		_, err = h.api.ReturnBorrow(h.t.Context(), lease.Token)
		check(h.t, err)
	}
}

// checkSeatOutlook runs while all seats are held. Some pool must announce a loss by the day when they no longer fit.
func (h *hosting) checkSeatOutlook() {
	pools, err := h.api.Pools(h.t.Context(), client.PoolPage{})
	check(h.t, err)
	for _, product := range productsOnSale {
		if h.bought.total(product, h.clock.now()) == 0 {
			continue
		}
		drop := h.bought.dropsBelow(product, len(h.held[product]), h.clock.now())
		announces := func(p apiv1.Pool) bool {
			inUse := slices.ContainsFunc(h.held[product], func(l *apiv1.Lease) bool {
				return l.Pool == p.Definition.Name
			})
			at := *p.Ends
			if p.Shrinks != nil {
				at = p.Shrinks.At
			}
			return inUse && at.Before(drop.Add(oneDay))
		}
		if !slices.ContainsFunc(pools.Value.Pools, announces) {
			h.notePools()
			h.fatalf("no pool announces that %s drops below its use on %v", product, drop)
		}
	}
}

// checkUserOutlook compares the end of the license, and the next lack of licenses, with the documents.
func (h *hosting) checkUserOutlook(serial uint64, active int) {
	if h.bought.lacksFirstRevision() {
		return
	}
	now := h.clock.now()
	end := h.bought.runsOut(namedUsers, now)
	a, err := h.api.Permit(h.t.Context(), serial)
	check(h.t, err)
	permit, _, err := signed.VerifyPermit(a.Value.Permit.Document, h.leader().node.Status().View.SigningKeys())
	check(h.t, err)
	h.wantDay("the end of the license", permit.Ends, end)

	instance, err := h.api.Instance(h.t.Context(), serial)
	check(h.t, err)
	announced := apiv1.AreaShrinking{At: end}
	if x := instance.Value.Areas[namedUsers].Shrinks; x != nil {
		announced = *x
	}
	drop := h.bought.dropsBelow(namedUsers, active, now)
	h.wantDay("the next lack of licenses", announced.At, drop)
	left := h.bought.total(namedUsers, drop.Add(oneDay/2))
	h.wantUsable("the licenses after that", int(announced.To), left, left, nil)
}
