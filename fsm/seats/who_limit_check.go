package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file checks a request against a pool's limits for users, hosts and groups (rule W3). A limit such as "12 for
// each person" has a counter for each user. counter.Seats is the 12, and Tables.Tallies has how much of it is in use.
//
// A request's weight is what it adds to a counter, normally its number of seats. But some vendors sell units, and a
// seat may cost 5 units in one contract and 8 in another. Weights and limits are then in units. If Ann already uses 5
// of her 12, she can have the cheap seat, but not the expensive one.
//
// For Ann's checkout (a Request, whose Ask is what her program sent), all of these numbers are in units:
//
//	counter.Seats   12      her limit
//	used            5       what she already has
//	claimant.count  5       the request's weight at the lowest cost
//	weight          5 or 8  its weight with the seat that it would really get
//	Held.Count      5 or 8  the weight of a seat that is already chosen, for an offer or a holding
//
// A ticket is a queued request, and its offer is the seats that are ready for it. A holding is a seat that several
// leases (sessions) share. toJoin names the holding that a request would join, and is empty if there is none.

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
	// The new lease may take over seats that the counters already include: those of a lease that it replaces, of one
	// that lingers (is kept for the user after a check-in), or of the ticket's offer. They must not count twice, so
	// subtract them now. The deferred calls add them back, which leaves the tables unchanged. adoptLingeringLease only
	// notes the lingering lease in r.
	r.adoptLingeringLease()
	r.countReusedSeats(store.Remove)
	defer r.countReusedSeats(store.Add)
	ticket, ok := r.Tables.TicketTable.Get(r.TicketID)
	if ok {
		r.Tables.tallyOffer(store.Remove, ticket)
		defer r.Tables.tallyOffer(store.Add, ticket)
	}
	var toJoin holdingRef
	if r.joinedHolding != nil {
		toJoin = r.holdingRef
	}
	weight := r.Tables.limitWeight(r.pool, claimant, toJoin, ticket)
	if counter, used, full := r.Tables.fullCounter(r.pool, counters, weight, toJoin); full {
		return r.refuseLimit(refusals.LimitReached, counter, used, weight)
	}
	return nil
}

// limitWeight returns a request's weight, which depends on the seats that it gets: those of the holding that it joins,
// else those offered to its ticket (which may be nil), else free ones.
func (t *Tables) limitWeight(p *Pool, claimant Claimant, toJoin holdingRef, ticket *Ticket) uint64 {
	if !t.HasRule(rules.AllCostsAreWeighed) {
		return claimant.count // only to replay old log entries, which ignored differences in cost
	}
	switch {
	case toJoin.namesHolding():
		return t.Holding(toJoin.key).Held.Count
	case ticket != nil && ticket.Held.Count > 0:
		return ticket.Held.Count
	case t.costsMayDiffer(p):
		// FitSeats looks for free seats within the user's limits, without taking them. If only the seat for 8 is free,
		// it fails for Ann with unitsOverLimit 8. The caller then finds that 5 + 8 exceeds 12. If FitSeats succeeds, no
		// limit is in the way, and the lowest weight will pass as well.
		if _, shortage := t.FitSeats(p, claimant); shortage != nil && shortage.unitsOverLimit != 0 {
			return shortage.unitsOverLimit
		}
	}
	return claimant.count
}

// wouldExceedLimit reports whether further seats would exceed one of the requester's limits.
func (r *Requester) wouldExceedLimit(product string, weight uint64) bool {
	_, _, full := r.Tables.fullCounter(r.Pool, r.LimitCounters(product), weight, holdingRef{})
	return full
}

// fullCounter returns the first counter that has no room for weight, and that counter's value.
func (t *Tables) fullCounter(
	p *Pool, counters []LimitCounter, weight uint64, toJoin holdingRef,
) (_ LimitCounter, used uint64, full bool) {
	for _, counter := range counters {
		if toJoin.namesHolding() {
			// A shared seat counts once in each counter. If Ann joins Bob's seat, it is new to her own counter, but not
			// to that of their group. With three sessions per seat, a counter's first, fourth and so on need room.
			otherSessions, _ := t.Tallies.Get(counter.sessionCountKey(p, toJoin))
			if !toJoin.needsNewSeat(otherSessions) {
				continue
			}
		}
		used, _ = t.Tallies.Get(counter.Key(p))
		if used+weight > counter.Seats {
			return counter, used, true
		}
	}
	return LimitCounter{}, 0, false
}

// ticketExceedsLimit reports whether serving a ticket would exceed a limit. Such a ticket gets no offer, and holds back
// only requests that count towards the same limits (rule W3).
func (t *Tables) ticketExceedsLimit(p *Pool, ticket *Ticket, toJoin holdingRef) bool {
	if len(p.Limits) == 0 {
		return false
	}
	counters := t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product)
	_, _, full := t.fullCounter(p, counters, t.limitWeightOfAsk(p, ticket.Ask, toJoin), toJoin)
	return full
}

// limitWeightOfAsk is limitWeight for a request without an offer.
func (t *Tables) limitWeightOfAsk(p *Pool, ask *fsmpb.Checkout, toJoin holdingRef) uint64 {
	reservation := t.ReservationFor(p, p.Product(ask.Product), ask)
	claimant := t.ClaimantOf(p, ask, reservation)
	claimant.inQueue = true
	return t.limitWeight(p, claimant, toJoin, nil)
}

// refuseLimit returns the denial for a request that exceeds a counter. It also turns limits off for the request's
// remaining checks, and sets the cost per seat that the denial reports.
func (r *Request) refuseLimit(code refusals.Code, counter LimitCounter, used, weight uint64) *fsmpb.Refusal {
	// When licet explains a checkout, it goes on after a denial. Later checks should not report the same limit again.
	r.ignoreLimits = true
	if r.pool.Stock.GetUnits() != "" && r.Tables.HasRule(rules.AllCostsAreWeighed) {
		r.unitsPerSeat = weight / r.Ask.Count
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
