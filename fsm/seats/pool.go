package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file creates, changes and activates pools. A pool grants seats that the customer has bought in contracts. A
// request that finds none free waits in the pool's queue as a ticket, and later gets an offer of seats.
//
// Changing one pool can affect others. For example, a contract has 10 seats. Pool A has the size 6 and "promises" these
// seats, which keeps them from other pools. Pool B is shared: it promises nothing, and uses the other 4. If an operator
// enlarges A to 8, A's tickets can get 2 more seats, and a ticket for 3 seats in B has become impossible.
//
// Throughout, old is the stored pool, or nil for a new one, next replaces it, and changed collects the effects for the
// response. s.HasRule(rules.X) is true in an up-to-date cluster, and false when older log entries are replayed. It is
// unrelated to a pool's setting Follow, with which the pool's size follows what the customer has bought.

// Limits and defaults for a pool. Times are in seconds.
const (
	MaxPoolProducts  = 256
	MaxReservations  = 64
	MaxCheckoutDays  = 3650
	MaxQueue         = 10_000
	DefaultTTLMin    = 30
	DefaultTTLMax    = 24 * 3600
	DefaultTTL       = 300
	MaxLinger        = 24 * 3600
	DefaultOfferTTL  = 60
	DefaultTicketTTL = 120
	// MinMailedOffer is the shortest offer time for a pool that announces offers by e-mail.
	MinMailedOffer = 600
)

// putPool creates or changes a pool (rules P1 to P7).
func (s *State) putPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	if serveQueues := s.definePool(o, cmd); serveQueues != nil {
		serveQueues()
	}
}

// definePool stores a pool's definition, or refuses it and returns nil. It builds next, checks it, and changes the
// state only after the last check has passed.
//
// The returned function adjusts the queues and completes the outcome. It is a separate step so that a batch can define
// all its pools before any of them offers seats.
func (s *State) definePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) (serveQueues func()) {
	// A definition with Follow may omit its size, so fill that in before validating it.
	spec, err := NormalisePool(s.withFollowedSize(cmd.Pool))
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return nil
	}
	// Blocked people get no reservations.
	Unreserve(spec, func(user string) bool { return s.IsBlockedInPool(spec, user) })
	old, exists := s.PoolTable.Get(spec.Name)
	// next embeds spec, so later changes to spec apply to both. Revision lets clients detect concurrent edits. It is
	// the number of this command's audit entry, which grows even if the pool is deleted and created again.
	next := &Pool{Pool: spec, CreatedMs: s.Now.WallMs, Revision: s.Counters.LastAuditRow + 1}
	if exists {
		next.Active = old.Active
		next.CreatedMs = old.CreatedMs
		next.ID = old.ID
		next.Monitoring = old.Monitoring
	}
	// This check comes first, because the others rely on the contracts' existence. It also sets next.Stock, which
	// divides the pool's size among its contracts.
	o.Refusal = s.checkAndCompletePool(cmd, old, next)
	if o.Refusal != nil {
		return nil
	}
	// Three independent checks follow:
	//
	//	terms    the settings (spec alone) must not be more generous than the vendor allows
	//	borrows  the change must not cut short a seat in offline use that can't be returned early
	//	standby  only the server's operator may set seats aside for network partitions
	o.Refusal = cmp.Or(s.termsRefusal(old, &Pool{Pool: spec}), s.poolChangeBorrowRefusal(old, spec),
		s.standbyRefusal(old, next))
	if o.Refusal != nil {
		return nil
	}
	s.ResolveTrust(spec, old) // fills in whether the pool accepts the groups that clients claim
	if !exists {
		s.Counters.LastPool++
		next.ID = s.Counters.LastPool
		s.claimPoolName(next) // drops any statistics that another owner's pool has left under this name
	}
	next.Ended = next.ValidUntilMs != 0 && s.Now.WallMs >= next.ValidUntilMs
	changed := new(fsmpb.PoolChanged)
	s.storeCheckedPool(old, next, changed)
	return func() {
		s.serveQueuesAfterDefinition(old, next, changed)
		o.Result = s.poolResult(next, changed)
	}
}

// serveQueuesAfterDefinition drops the tickets that a pool's new definition has made impossible to serve, and offers
// any seats that it has freed. old is nil for a new pool.
func (s *State) serveQueuesAfterDefinition(old, next *Pool, changed *fsmpb.PoolChanged) {
	s.DropImpossibleTickets(next, changed)
	for _, p := range s.competingPoolsWithQueue(next) {
		// The pool may now promise more seats, which leaves fewer for the shared pools.
		s.DropImpossibleTickets(p, changed)
	}
	// Waking a contract has the queues of all its pools served.
	s.WakeContracts(next.Contracts()...)
	if old != nil {
		s.WakeContracts(old.Contracts()...)
	}
}

// storeCheckedPool replaces old, which is nil for a new pool. It also schedules a resize of the affected pools whose
// size follows what the customer has bought (Follow).
func (s *State) storeCheckedPool(old, next *Pool, changed *fsmpb.PoolChanged) {
	if old != nil && s.PoolHasEnded(old) && !s.PoolHasEnded(next) {
		// An ended pool is being extended. Its old leases and tickets must not become valid again.
		s.DrainFully(old, changed)
	}
	s.ReplacePool(old, next)
	// Move the seats in use out of the contracts that the pool has given up. This can't fail, because definePool's
	// checks have already tried it on a copy of the state.
	_ = s.leaveDroppedContracts(old, next)
	s.noteContractsHavePool(next)
	if old != nil {
		s.markPoolsForResize(old)
	}
	if next.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Contract: next.Contract})
	}
}

// noteContractsHavePool sets UsedByPool in the pool's contracts. A vendor's shop may send the same order twice, and the
// flag keeps the second one from recreating a pool that has been deleted meanwhile.
func (s *State) noteContractsHavePool(p *Pool) {
	for _, c := range s.ContractsOfPool(p) {
		isFromVendor := c.SharedResources == nil
		if !c.UsedByPool && isFromVendor && s.HasRule(rules.CustomersHaveRecords) {
			next := store.Edit(c)
			next.UsedByPool = true
			s.contracts().SetContract(next)
		}
	}
}

// moveUseToNewContract moves a pool's seats from one contract's counts to another's, when a new definition replaces the
// pool's only contract. A line is one product of a contract. With 5 seats checked out and 1 on standby, Used is 6,
// while the pool's InUse() and the line's inUse() are 5.
func (s *State) moveUseToNewContract(from string, p *Pool) {
	for _, counts := range s.UseOf(p).Products {
		source := store.Edit(s.UseOfLine(from, counts.Product))
		target := store.Edit(s.UseOfLine(p.Contract, counts.Product))
		source.Used -= counts.Used
		target.Used += counts.Used
		source.standby -= counts.standby
		target.standby += counts.standby
		s.setLineUse(from, counts.Product, source)
		s.setLineUse(p.Contract, counts.Product, target)
		// meterUse updates the monthly statistics. It reads the new use itself, and must be told the earlier one.
		targetUseBefore := target.inUse() - counts.InUse()
		s.meterUse(p.Contract, counts.Product, targetUseBefore)
		if s.HasRule(rules.MetersHaveDetails) {
			sourceUseBefore := source.inUse() + counts.InUse()
			s.meterUse(from, counts.Product, sourceUseBefore)
		}
	}
}

// ActivatePool activates or deactivates a pool (rule P6).
func (s *State) ActivatePool(cmd *fsmpb.ActivatePool) (fsmpb.Result, *fsmpb.Refusal) {
	p, refusal := s.findPool(cmd.Pool)
	if refusal != nil {
		return nil, refusal
	}
	changed := new(fsmpb.PoolChanged)
	if p.Active != cmd.Active {
		p = store.Edit(p)
		p.Active = cmd.Active
		s.SetPool(p)
		if !p.Active {
			s.withdrawOffers(p, changed)
		}
		// Check again which tickets can share a seat that is in use, and which can get a free one.
		s.markInvitationsStale(p, nil)
		s.WakeContracts(p.Contracts()...)
	}
	return s.poolResult(p, changed), nil
}

// competingPoolsWithQueue returns the other pools of the same contracts that have waiting tickets, and can use seats
// that nobody promises. These are the shared pools, such as B in the example. A pool with a Stock, which divides its
// size among contracts, is always assumed to compete too.
func (t *Tables) competingPoolsWithQueue(changed *Pool) (list []*Pool) {
	unaffected := func(p *Pool) bool {
		usesUnpromisedSeats := p.Shared || p.Stock != nil
		return p.ID == changed.ID || !usesUnpromisedSeats
	}
	for _, key := range changed.Contracts() {
		list = append(list, slices.DeleteFunc(t.poolsWithQueue(key), unaffected)...)
	}
	return list
}

// DropImpossibleTickets drops the tickets that the changed pool could never serve.
func (s *State) DropImpossibleTickets(p *Pool, changed *fsmpb.PoolChanged) {
	// Tickets with an offer don't count towards queue_limit, so a pool can have more than MaxQueue tickets. Earlier
	// rules check only that many, which must stay so until the whole cluster has adopted the change.
	limit := math.MaxInt
	if !s.HasRule(rules.PoolChangesCheckAllTickets) {
		limit = MaxQueue
	}
	s.withdrawDisallowedOffers(p)
	s.WithdrawOffersWithoutSeat(p)
	for _, ticket := range s.PoolTickets(p, limit) {
		if s.ticketRefusal(p, ticket) == nil {
			continue
		}
		ended := s.rejectTicket(p, ticket, causeImpossible)
		if ended {
			countAndListID(&changed.Tickets, &changed.TicketsTotal, ticket.ID)
		}
	}
	s.markInvitationsStale(p, nil)
}
