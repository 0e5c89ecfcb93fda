package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file checks a request against a pool's limits for users, hosts and groups (rule W3). A limit such as "two seats
// for each person" has a counter for each user, whose value is in Tables.Tallies.
//
// A ticket is a queued request, and its offer is the seats that are ready for it. A holding is a seat that several
// leases share.

// checkLimits denies a request that would take a user, a host or a group beyond a limit (rule
// W3). While a ticket waits, it only checks that the request could ever fit.
func (r *Request) checkLimits() *fsmpb.Refusal {
	// Limits never stop a job from regaining the seats that a monitored server still counts for it (rule O4).
	if len(r.pool.Limits) == 0 || r.regainsMonitoredSeats {
		return nil
	}
	claimant := r.claimant()
	counters := r.Tables.RequesterOf(r.pool, r.Ask).LimitCounters(r.Ask.Product)
	for _, counter := range counters {
		if claimant.count > counter.Seats {
			return r.refuseLimit(refusals.LimitTooSmall, counter, 0, claimant.count)
		}
	}
	if r.phase == phaseQueue {
		return nil
	}
	return r.checkRoomInCounters(claimant, counters)
}

// checkRoomInCounters denies a request if its seats, added to those in use, would exceed the limit of a counter.
func (r *Request) checkRoomInCounters(claimant Claimant, counters []LimitCounter) *fsmpb.Refusal {
	// The new lease takes over the seats of the user's lingering or replaced lease, or of the ticket's offer.
	// Take those seats out of the counters until the check is done, so that they don't count twice.
	r.adoptLingeringLease()
	r.countReusedSeats(store.Remove)
	defer r.countReusedSeats(store.Add)
	ticket, ok := r.Tables.TicketTable.Get(r.TicketID)
	if ok {
		r.Tables.tallyOffer(store.Remove, ticket)
		defer r.Tables.tallyOffer(store.Add, ticket)
	}
	var joinedHolding holdingRef
	if r.joinedHolding != nil {
		joinedHolding = r.holdingRef
	}
	count := r.Tables.limitWeight(r.pool, claimant, joinedHolding, ticket)
	if counter, used, full := r.Tables.fullCounter(r.pool, counters, count, joinedHolding); full {
		return r.refuseLimit(refusals.LimitReached, counter, used, count)
	}
	return nil
}

// limitWeight returns how much a request (the claimant) adds to a counter. Normally that is claimant.count. But if the
// pool counts units, a seat may cost 5 units in one contract and 8 in another. The result then depends on which seats
// the request gets: those of the holding that it joins, else those offered to its ticket (which may be nil), else free
// ones.
func (t *Tables) limitWeight(p *Pool, claimant Claimant, joinedHolding holdingRef, ticket *Ticket) uint64 {
	if !t.Follows(rules.AllCostsAreWeighed) {
		return claimant.count // earlier rules ignore differences in cost
	}
	switch {
	case joinedHolding.namesHolding():
		return t.Holding(joinedHolding.key).Held.Count
	case ticket != nil && ticket.Held.Count > 0:
		return ticket.Held.Count
	case t.costsMayDiffer(p):
		// unitsOverLimit is set if a contract has free seats, but they would cost more units than a limit allows.
		if _, shortage := t.FitSeats(p, claimant); shortage != nil && shortage.unitsOverLimit != 0 {
			return shortage.unitsOverLimit
		}
	}
	return claimant.count
}

// wouldExceedLimit reports whether further seats would exceed one of the requester's limits.
func (a *Requester) wouldExceedLimit(product string, count uint64) bool {
	_, _, full := a.Tables.fullCounter(a.Pool, a.LimitCounters(product), count, holdingRef{})
	return full
}

// fullCounter returns the first counter that has no room for count more seats, and that counter's value. A request
// that joins a holding needs no room in a counter that already includes the shared seat.
func (t *Tables) fullCounter(
	p *Pool, counters []LimitCounter, count uint64, joinedHolding holdingRef,
) (_ LimitCounter, used uint64, full bool) {
	for _, counter := range counters {
		if joinedHolding.namesHolding() {
			otherSessions, _ := t.Tallies.Get(counter.sessionCountKey(p, joinedHolding))
			if !joinedHolding.needsNewSeat(otherSessions) {
				continue
			}
		}
		used, _ = t.Tallies.Get(counter.Key(p))
		if used+count > counter.Seats {
			return counter, used, true
		}
	}
	return LimitCounter{}, 0, false
}

// ticketExceedsLimit reports whether serving a ticket would exceed a limit. Such a ticket gets no offer, and holds back
// only requests that count towards the same limits (rule W3). joinedHolding is empty unless the ticket would share a
// seat.
func (t *Tables) ticketExceedsLimit(p *Pool, ticket *Ticket, joinedHolding holdingRef) bool {
	if len(p.Limits) == 0 {
		return false
	}
	counters := t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product)
	_, _, full := t.fullCounter(p, counters, t.limitWeightOfAsk(p, ticket.Ask, joinedHolding), joinedHolding)
	return full
}

// limitWeightOfAsk is limitWeight for a request without an offer.
func (t *Tables) limitWeightOfAsk(p *Pool, ask *fsmpb.Checkout, joinedHolding holdingRef) uint64 {
	reservation := t.ReservationFor(p, p.Product(ask.Product), ask)
	claimant := t.ClaimantOf(p, ask, reservation)
	return t.limitWeight(p, claimant, joinedHolding, nil)
}

// refuseLimit returns the denial for a request that exceeds a counter. It also turns limits off for the request's
// remaining checks, and sets the cost per seat that the denial reports.
func (r *Request) refuseLimit(code refusals.Code, counter LimitCounter, used, count uint64) *fsmpb.Refusal {
	// When licet explains a checkout, it goes on after a denial. Later checks should not report the same limit again.
	r.ignoreLimits = true
	if r.pool.Stock.GetUnits() != "" && r.Tables.Follows(rules.AllCostsAreWeighed) {
		r.unitsPerSeat = count / r.Ask.Count
	}
	// The person and the machine are the request's own, so the denial need not name them.
	whose := "all whom it names"
	switch counter.Each {
	case EachPerson, EachMachine:
		whose = "this " + counter.Each
	case EachGroup:
		whose = "group " + counter.subject
	}
	return refusals.New(code, "pool", r.pool.Name, "product", r.product.Name, "name", counter.Name, "whose", whose,
		"asked", r.Ask.Count, "used", used, "max", counter.Seats)
}
