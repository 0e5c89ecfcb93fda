package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
)

// This file is the only place that writes leases, holdings, tickets and pools. Each Put function stores next in place
// of old, of which one may be nil. It keeps the indexes, the seat counts and the statistics up to date, and marks the
// queues that the change affects.

// quietly makes changes that take and free no seats in effect, such as loading rows. They leave neither marks nor
// statistics, in which a node that has loaded a snapshot would differ from the others.
func (s *State) quietly(change func()) {
	before := s.quiet
	s.quiet = true
	change()
	s.quiet = before
}

// PutLease stores a lease, and returns next. Only EndLease knows when it is safe to delete one.
func (s *State) PutLease(old, next *leases.Lease) *leases.Lease {
	if old == next {
		return next
	}
	s.queue().StoreLease(old, next)

	l, beginsOrEnds := cmp.Or(old, next), old == nil || next == nil
	p := s.PoolByID(l.PoolID)
	if beginsOrEnds || old.Lingering != next.Lingering {
		s.markLease(p, l)
	}
	if beginsOrEnds && l.Details != nil && !s.quiet {
		s.queue().NoteTurn(l, next == nil)
	}
	if beginsOrEnds || old.Held != next.Held || old.Product != next.Product {
		s.exchangeSeatsOfLease(p, old, next)
	}
	if beginsOrEnds || old.Withdrawn() != next.Withdrawn() && s.HasRule(rules.EndingFollowsWithdrawals) {
		s.recheckEndingPool(p, old == nil)
	}
	return next
}

func (s *State) exchangeSeatsOfLease(p *pools.Pool, old, next *leases.Lease) {
	if old != nil && old.Held.Count > 0 {
		s.changeUse(p, old.Product, old.UseDelta().Negative())
	}
	if next != nil && next.Held.Count > 0 {
		s.changeUse(p, next.Product, next.UseDelta())
	}
}

// PutHolding stores a holding. The marks for the tickets that might join it are left to the caller, who knows the
// request that they would have to match.
func (s *State) PutHolding(old, next *leases.Holding) {
	s.queue().StoreHolding(old, next)
	if old == nil || next == nil || old.Held != next.Held || old.Product != next.Product {
		s.exchangeSeats(s.PoolDefinition(cmp.Or(old, next).Pool), holdingOccupant(old), holdingOccupant(next))
	}
}

// exchangeSeats frees the seats of old, and takes those of next. Either may have none.
func (s *State) exchangeSeats(p *pools.Pool, old, next occupant) {
	if old.held.Count > 0 {
		s.changeUse(p, old.product, old.useDelta().Negative())
	}
	if next.held.Count > 0 {
		s.changeUse(p, next.product, next.useDelta())
	}
}

func (s *State) changeUse(p *pools.Pool, product string, delta pools.UseDelta) {
	if s.quiet {
		s.pools().AddUse(p, product, delta)
		return
	}
	s.markUse(p, product, delta)
	if delta.Used < 0 && p.Oversized {
		s.SchedulePoolUpdate(FollowMark{Pool: p.Name}) // its size includes seats that are no longer granted
	}
	s.usage().RecordUse(p, product, delta)
}

// PutTicket stores a ticket.
func (s *State) PutTicket(old, next *queue.Ticket) {
	if old == nil || next == nil || old.Offered != next.Offered {
		s.advanceTicket(old, next)
		return
	}

	changesQueues := old.Choice != next.Choice && !slices.Equal(old.PoolIDs(), next.PoolIDs())
	if changesQueues {
		s.markTicket(old)
		s.markTicket(next)
	}
	s.queue().StoreTicket(old, next)

	if old.Held != next.Held {
		s.exchangeSeats(s.PoolByID(next.PoolID), offerOccupant(old), offerOccupant(next))
	}
	if old.PoolID != next.PoolID {
		s.pools().AddUse(s.PoolByID(old.PoolID), old.Ask.Product, old.UseDelta().Negative())
		s.pools().AddUse(s.PoolByID(next.PoolID), next.Ask.Product, next.UseDelta())
	}
	if changesQueues {
		s.markLeftQueues(old, slices.DeleteFunc(old.PoolIDs(), next.IsQueuedIn))
	}
}

// advanceTicket is PutTicket for a ticket that begins, ends, or gains or loses its offer.
func (s *State) advanceTicket(old, next *queue.Ticket) {
	ticket := cmp.Or(next, old)
	p := s.PoolByID(ticket.PoolID)
	delta := next.UseDelta().Plus(old.UseDelta().Negative())
	s.markTicket(ticket)
	s.queue().StoreTicket(old, next)
	if delta.Waiting > 0 && s.UseOf(p).Waiting == 0 && !s.quiet {
		s.queue().StartTimingQueue(p)
	}
	s.changeUse(p, ticket.Ask.Product, delta)

	for _, id := range ticket.PoolIDs() {
		s.recheckEndingPool(s.PoolByID(id), old == nil)
	}
	if next == nil && old.Choice != nil {
		s.markLeftQueues(old, old.Choice.OtherPoolIDs)
	}
}

// putPool stores a pool. Only an empty one can be deleted.
func (s *State) putPool(old, next *pools.Pool) {
	s.markPool(old, next)
	switch {
	case next == nil:
		s.leases().StorePool(old, nil)
		s.DeleteEntry(&s.endingPools, old.Name)
		s.queue().ForgetPool(old.ID)
		return
	case old == nil:
		s.leases().StorePool(nil, next)
		s.markRedefined(next, next) // it frees nothing for other pools
	default:
		s.changePool(old, next)
	}
	s.UpdateEndingPools(next)
}

func (s *State) changePool(old, next *pools.Pool) {
	firstContractChanged := old.Contract != next.Contract
	hasStock := old.Stock != nil || next.Stock != nil
	if firstContractChanged && hasStock {
		s.chargeAllToFirstContract(old)
	}
	s.leases().StorePool(old, next)
	if firstContractChanged && !hasStock {
		s.usage().MoveUseToNewContract(old.Contract, next)
	}

	if old.Pool != next.Pool && !s.keepsQueue(old, next) || old.Domain() != next.Domain() {
		s.queue().ReassignLanes(next)
	}
	if !pools.CountsAlike(old, next) && !s.skipsRecount(old, next) {
		s.queue().RecountLimits(next)
	}
	if !reservesAlike(old, next) {
		s.rematchReservations(next)
	}
}

// The following functions add rows from a snapshot. What a row refers to must be loaded already.

// LoadPool adds a pool.
func (s *State) LoadPool(r *fsmpb.PoolRecord) error {
	p, err := s.PoolFromProto(r)
	if err == nil {
		s.quietly(func() { s.putPool(nil, p) })
	}
	return err
}

// LoadLease adds a lease.
func (s *State) LoadLease(r *fsmpb.LeaseRecord) error {
	l, err := s.LeaseFromRecord(r)
	if err == nil {
		s.ReloadLease(l)
	}
	return err
}

// ReloadLease adds a lease that another state may share.
func (s *State) ReloadLease(l *leases.Lease) { s.quietly(func() { s.PutLease(nil, l) }) }

func (s *State) loadHolding(r *fsmpb.ProjectRecord) error {
	x, err := s.HoldingFromRecord(r)
	if err == nil {
		s.quietly(func() { s.PutHolding(nil, x) })
	}
	return err
}

// LoadTicket adds a ticket.
func (s *State) LoadTicket(r *fsmpb.TicketRecord) error {
	ticket, err := s.TicketFromRecord(r)
	if err == nil {
		s.quietly(func() { s.PutTicket(nil, ticket) })
	}
	return err
}
