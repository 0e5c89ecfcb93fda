package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/selection"
)

// A pool counts its shared resources like any seats. A request that selects must also find matching ones. While it
// waits for those, it doesn't block its lane's product, but holds back only what matches it (rule V10).

// resourceShortage returns why a claim must wait for particular resources or for the end of an outage (rules V7, V9,
// V14), or nil. The resources of the leases that it reuses count as free.
func (t *Tables) resourceShortage(c *Claim, reused ...*leases.Lease) *Shortage {
	if outage := t.AwaitedOutage(c.pool, c.Ask, c.reservation); outage != nil && !c.continuesLicense() {
		return &Shortage{Code: refusals.SeatOutOfService, outage: outage}
	}
	named := c.pool.FindResource(c.Ask.Seat)
	if named == nil && c.Ask.Where == "" || c.explains && c.pool.MatchRefusal(c.Ask) != nil {
		return nil
	}
	available := t.CountAvailable(resourceRequest(c.pool, c.Ask, nil, reused))
	if available == c.Ask.Count {
		return nil
	}

	matching := c.pool.Matching(c.Ask).And(c.pool.InService())
	used := matching.Len() - available
	if selection.Selection(c.Ask.Where).HasParts() { // some may be free, but of the wrong kind
		taken, _ := t.TakenResources(c.pool)
		used = matching.And(taken).Len()
	}
	return &Shortage{Code: refusals.SeatInUse, awaitedResource: named, used: used, limit: matching.Len()}
}

func (d *Decision) selectionInUseRefusal() *fsmpb.Refusal {
	refusal := refusals.New(refusals.SeatInUse, "pool", d.pool.Name, "where", d.Ask.Where, "asked", d.Ask.Count,
		"used", d.shortage.used, "limit", d.shortage.limit)
	if parts := selection.Selection(d.Ask.Where).Parts(); parts != nil {
		refusals.AddFacts(refusal, "parts", uint64(len(parts)))
	}
	return refusal
}

// continuesLicense reports whether a claim is for a program that is running already, and needs no shared resource.
func (c *Claim) continuesLicense() bool {
	return !c.pool.HasResources() && (c.replaced != nil || c.purpose.is(forLostBorrow|forConversion))
}

func resourceRequest(
	p *pools.Pool, ask *fsmpb.Checkout, heldBack pools.ResourceSet, reused []*leases.Lease,
) queue.ResourceRequest {
	own := slices.Concat(lists.Map(reused, (*leases.Lease).ResourceNumbers)...)
	return queue.ResourceRequest{Pool: p, Ask: ask, Own: own, HeldBack: heldBack}
}

// resourcesForLease chooses the resources of a new lease. The leases and the offer that it replaces have ended.
func (s *State) resourcesForLease(d *Decision) []uint32 {
	r := resourceRequest(d.pool, d.Ask, d.heldBack, d.reusedLeases())
	switch {
	case !s.HasRule(rules.ResourcesHaveNames):
		r.Own = nil
	case d.Ticket != nil && (s.HasRule(rules.ResourcesTakeTurns) || len(s.RecentSelections(d.pool)) > 0):
		// Other free resources may be held back for a ticket. Earlier rules take the lowest where nobody selects.
		r.Own = slices.Collect(d.Ticket.Resources.Numbers)
	}
	return s.queue().ChooseResources(r, s.PutTicket)
}

// resourceWait is what later requests must leave to a ticket that waits for matching resources.
type resourceWait struct {
	reservation string
	resources   pools.ResourceSet // the matching ones that no lease has
	room        uint64            // the number of free seats, whichever resources they are
	hasRoom     bool              // the pool has room for the whole ticket, so that only resources are missing
}

// awaitResources records a ticket that waits for matching resources.
func (q *scannedQueue) awaitResources(c *Claim) {
	t, p := c.tables, c.pool
	taken, offered := t.TakenResources(p)
	matching := p.Matching(c.Ask).And(p.InService())
	w := resourceWait{c.reservation, matching.Without(taken.Without(offered)), t.roomToKeep(c, matching), false}
	if selection.Selection(c.Ask.Where).HasParts() {
		// While Ann waits for an nRF52, she needs only one of the free STM32.
		w.resources = t.ResourcesToKeep(resourceRequest(p, c.Ask, q.heldBackFrom(c), nil))
	}
	if len(w.resources) > 0 || w.room > 0 {
		w.hasRoom = t.poolShortage(p, c.product, c.reservation, c.weight) == nil
		q.resourceWaits = append(q.resourceWaits, w)
	}
}

// roomToKeep returns how many free seats later requests must leave to a claim that waits for matching resources.
//
// Say all 3 rigs work, and Ann waits for rig 1. She needs both that rig and an unreserved seat:
//
//	rig 1 is held with   its check-in frees            so later requests
//	an unreserved seat   the rig and a seat for Ann    may take all free seats
//	QA's reserved seat   the rig and a seat for QA     must leave Ann one unreserved seat
//
// An offer counts like the second row, because it may be under any reservation.
func (t *Tables) roomToKeep(c *Claim, matching pools.ResourceSet) uint64 {
	p := c.pool
	if len(p.Products[0].Reservations) == 0 || !t.HasRule(rules.TicketsKeepTheirRoom) {
		return 0
	}

	room, others := c.Ask.Count, 0
	for l := range t.LeasesOnResources(p, matching) {
		reserved, name := t.ShownReservation(p, l.Product, l.Held, l.ReserverKey)
		if reserved == l.Held.Count && pools.MaskOf(c.product, name)&pools.MaskOf(c.product, c.reservation) == 0 {
			others++
		} else {
			room--
		}
		if room == 0 || others == queue.MaxPassing {
			break
		}
	}
	return room
}

// competesWith reports whether a ticket and a later claim have a reservation in common, or both need unreserved seats.
func (w resourceWait) competesWith(c *Claim) bool {
	t := c.tables
	return w.reservation == c.reservation ||
		pools.MaskOf(c.product, w.reservation)&pools.MaskOf(c.product, c.reservation) != 0 ||
		t.FreeInReservation(c.pool, c.Ask.Product, w.reservation) == 0 && !c.fitsReservation(t)
}

// heldBackFrom returns the resources that a later claim may not take. A ticket that has no room in the pool holds none
// back from other reservations, or their seats would lie idle.
func (q *scannedQueue) heldBackFrom(c *Claim) (set pools.ResourceSet) {
	for _, w := range q.resourceWaits {
		if len(w.resources) > 0 && (w.hasRoom || w.competesWith(c)) {
			set = set.Or(w.resources)
		}
	}
	return set
}

// withholdsResources reports whether a claim would get fewer resources than it could, because some are held back.
func (q *scannedQueue) withholdsResources(c *Claim) bool {
	available := func(heldBack pools.ResourceSet) uint64 {
		return c.tables.CountAvailable(resourceRequest(c.pool, c.Ask, heldBack, c.reusedLeases()))
	}
	heldBack := q.heldBackFrom(c)
	return len(heldBack) > 0 && available(heldBack) < available(nil)
}

// withholdsRoom reports whether a later claim would take the seats that are kept for a ticket like Ann's. While QA
// holds rig 1, Bob may have one of the 2 unreserved seats, but not both. The room of several tickets doesn't add up.
func (q *scannedQueue) withholdsRoom(c *Claim) bool {
	t, room := c.tables, uint64(0)
	for _, w := range q.resourceWaits {
		if w.room > room && w.competesWith(c) {
			room = w.room
		}
	}
	return room > 0 &&
		(t.resourceShortage(c) != nil || t.poolShortage(c.pool, c.product, c.reservation, c.weight+room) != nil)
}

// isOverbooked reports whether a pool has more reserved seats than seats in service (rule P7).
func (t *Tables) isOverbooked(p *pools.Pool) bool {
	return len(p.Lookup.OutOfService) > 0 && t.HasRule(rules.ReservationsGiveWay) &&
		pools.ReservedSeats(p.Products[0], "")+p.Lookup.OutOfService.Len() > p.Size
}

// WithdrawOffersWithoutSeat puts tickets back into the queue if their offers can't be honoured any more, the latest
// first. That happens when an offered rig breaks, is removed or gets other values, or when a pool that monitors another
// license server shrinks.
func (s *State) WithdrawOffersWithoutSeat(p *pools.Pool) {
	// A pool that monitors another license server has a resource contract too.
	if !contracts.IsResourceContract(p.Contract) || !s.HasRule(rules.ResourcesHaveNames) {
		return
	}
	offers := slices.Backward(slices.DeleteFunc(s.Offers(p), s.TicketExpired))
	isLost := func(ticket *queue.Ticket) bool {
		return p.CountUsable(ticket.Ask, ticket.Resources.And(p.InService())) < ticket.Resources.Len()
	}
	for _, ticket := range offers {
		if isLost(ticket) || s.UseOf(p).Used+p.Monitoring.GetReserved() > s.SizeInService(p) {
			s.returnToQueues(p, ticket)
		}
	}
}

// HeldBackResources returns the free resources that a pool keeps for waiting tickets, so that a new request without a
// reservation can't have them (rule V10).
func (t *Tables) HeldBackResources(p *pools.Pool) pools.ResourceSet {
	if !p.HasResources() || !p.Active || t.UseOf(p).Waiting == 0 {
		return nil
	}
	taken, _ := t.TakenResources(p)
	free := p.InService().Without(taken)
	ask := &fsmpb.Checkout{Pool: p.Name, Product: p.Products[0].Name, Count: 1}
	c := t.resolve(Request{Ask: ask, purpose: forCounting})
	if len(free) == 0 || c.pool == nil {
		return nil
	}

	scan, _ := c.scanTicketsAhead()
	if scan.holdsBack(c) {
		return free
	}
	return free.And(scan.scannedFor(c).heldBackFrom(c))
}
