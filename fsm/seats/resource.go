package seats

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// withAllResources returns a copy of a command with a complete list of seats. It takes what the command leaves out from
// the stored pool. A pool file or an older client therefore neither renumbers seats nor puts a broken one back into
// service (rules V6, V7).
func (t *Tables) withAllResources(cmd *fsmpb.PutPool) (*fsmpb.PutPool, *fsmpb.Refusal) {
	old, exists := t.PoolTable.Get(cmd.Pool.Name)
	if !exists || cmd.Create || cmd.Expected != 0 && cmd.Expected != old.Revision {
		old = &pools.Pool{Pool: new(fsmpb.Pool)} // either the pool is new, or putPool is going to refuse the command
	}
	cmd = store.Clone(cmd)
	next := &pools.Pool{Pool: cmd.Pool}
	if len(next.Seats) == 0 {
		next.Seats = store.Clone(old.Pool).Seats
	}
	if len(next.Seats) == 0 {
		return cmd, nil // the stored pool has no list either
	}
	if err := t.NormaliseResources(next.Pool, old); err != nil {
		return nil, refusals.BadInput(err)
	}
	// A named seat that is in use must keep its name and number. Its job knows the seat by name, but the lease holds
	// the number, so a second job could get the same resource under a new number.
	for _, oldSeat := range old.Seats {
		leaseID, _ := t.HolderOfResource(old.ID, oldSeat.Number)
		if leaseID != 0 && oldSeat.Name != "" && next.ResourceNumbered(oldSeat.Number).GetName() != oldSeat.Name {
			return nil, refusals.New(refusals.SeatNameInUse, "pool", old.Name, "seat", oldSeat.Name, "lease", leaseID)
		}
	}
	return cmd, nil
}

// PutAnyPool creates or changes a pool of a vendor's seats, or a resource pool.
func (s *State) PutAnyPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	switch {
	case cmd.Pool.GetFollow() && contracts.IsResourceContract(cmd.Pool.Contract):
		o.Refusal = refusals.BadInputf("follow: this pool has no vendor's contract; give it a size")
	case contracts.IsResourceContract(cmd.Pool.GetContract()) && s.HasRule(rules.VendorsAreMany):
		s.putResourcePool(o, cmd)
	case len(cmd.Pool.GetSeats()) > 0:
		o.Refusal = refusals.BadInputf("seats: only a resource pool can list its seats, and this pool has a vendor's contract")
	default:
		s.putPool(o, cmd)
	}
}

// putResourcePool creates or changes a resource pool together with its built-in contract. A new pool is active at once.
func (s *State) putResourcePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	var monitored *pools.Pool // the stored pool, if the command changes a monitored one
	if stored, exists := s.PoolTable.Get(cmd.Pool.Name); exists && stored.Monitoring != nil && !cmd.Create {
		monitored = stored
	}
	spec, err := s.ValidPool(cmd.Pool)
	if err == nil {
		err = pools.CheckResourcePool(spec, monitored)
	}
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	cmd, o.Refusal = s.withAllResources(cmd)
	if o.Refusal != nil {
		return
	}
	// putPool checks the pool against its contract. So store the contract first, and undo that if putPool refuses.
	old, next := s.ContractNamed(spec.Contract), pools.BuiltInContractOf(spec)
	s.pools().SwapContract(old, next)
	s.putPool(o, cmd)
	switch {
	case o.Refusal != nil:
		s.pools().SwapContract(next, old)
	case cmd.Create:
		o.Result, o.Refusal = s.ActivatePool(&fsmpb.ActivatePool{Pool: spec.Name, Active: true})
	case monitored != nil && s.PoolHasEnded(monitored):
		// The pool had ended before this change, and so had the leases that mirror the other server's checkouts. Mark
		// its data as out of date, or it would look as if no seats were in use there.
		s.MarkPoolStale(s.PoolByID(monitored.ID))
		o.GetPool().Pool = s.PoolByID(monitored.ID).Proto()
	}
}

// awaitedResource returns why a claim must wait for one particular resource, which is in use or out of service (rules
// V6, V7), or nil. The resources of the lease own, which may be nil, count as free.
func (t *Tables) awaitedResource(c *Claim, own *leases.Lease) *Shortage {
	if resource := t.ResourceToRepair(c.pool, c.Ask, c.reservation); resource != nil {
		return &Shortage{Code: refusals.SeatOutOfService, awaitedResource: resource}
	}
	if resource := c.pool.FindResource(c.Ask.Seat); resource != nil {
		if lease, taken := t.HolderOfResource(c.pool.ID, resource.Number); taken && (own == nil || own.ID != lease) {
			return &Shortage{Code: refusals.SeatInUse, awaitedResource: resource}
		}
	}
	return nil
}

// isOverbooked reports whether a pool has more reserved seats than seats in service (rule P7).
func (t *Tables) isOverbooked(p *pools.Pool) bool {
	return len(p.Lookup.OutOfService) > 0 && t.HasRule(rules.ReservationsGiveWay) &&
		pools.ReservedSeats(p.Products[0], "")+uint64(len(p.Lookup.OutOfService)) > p.Size
}

// needsRoomForResource reports whether later requests must leave room, which means one free seat, for a claim that
// waits for a named resource (rule V6). The caller has found that the resource is taken, by a lease or an offer.
//
// Say all 3 rigs work, and Ann waits for rig 1. She needs both that rig and an unreserved seat:
//
//	rig 1 is held with   its check-in frees            so later requests
//	an unreserved seat   the rig and a seat for Ann    may take all free seats
//	QA's reserved seat   the rig and a seat for QA     must leave Ann one unreserved seat
func (t *Tables) needsRoomForResource(c *Claim) bool {
	p := c.pool
	if len(p.Products[0].Reservations) == 0 || !t.HasRule(rules.TicketsKeepTheirRoom) {
		return false
	}
	holder := t.LeaseOnResource(p, c.Ask)
	if holder == nil {
		return true // An offer has the resource, possibly under another reservation.
	}
	reserved, name := t.ShownReservation(p, holder.Product, holder.Held, holder.ReserverKey)
	return reserved == holder.Held.Count && pools.MaskOf(c.product, name)&pools.MaskOf(c.product, c.reservation) == 0
}

// takesRoomOf reports whether a later claim would take the seat that is kept for a ticket like Ann's. While QA holds
// rig 1, Bob may have one of the 2 unreserved seats, but not both. Only one is kept, however many tickets wait.
func (t *Tables) takesRoomOf(ticketReservations []string, c *Claim) bool {
	// A ticket competes with the claim if they have a reservation in common, or if both need unreserved seats.
	competes := func(reservation string) bool {
		return reservation == c.reservation ||
			pools.MaskOf(c.product, reservation)&pools.MaskOf(c.product, c.reservation) != 0 ||
			t.FreeInReservation(c.pool, c.Ask.Product, reservation) == 0 && !c.fitsReservation(t)
	}
	return slices.ContainsFunc(ticketReservations, competes) &&
		(t.awaitedResource(c, nil) != nil || t.poolShortage(c.pool, c.product, c.reservation, c.weight+1) != nil)
}

// WithdrawOffersWithoutSeat puts tickets back into the queue if their offers can't be honoured any more, the latest
// first. That happens when an offered rig breaks, or when a pool that monitors another license server shrinks.
func (s *State) WithdrawOffersWithoutSeat(p *pools.Pool) {
	// A pool that monitors another license server has a resource contract too.
	if !contracts.IsResourceContract(p.Contract) || !s.HasRule(rules.ResourcesHaveNames) {
		return
	}
	for _, ticket := range slices.Backward(s.PoolTickets(p, math.MaxInt)) {
		if !ticket.Offered || s.TicketExpired(ticket) {
			continue
		}
		// The resource that the ticket named may have been removed or renumbered.
		resource := p.FindResource(ticket.Ask.Seat)
		lost := resource.GetNumber() != ticket.ResourceNumber || resource.GetOutOfService() != ""
		if lost || s.UseOf(p).Used+p.Monitoring.GetReserved() > s.SizeInService(p) {
			s.returnToQueues(p, ticket)
		}
	}
}
