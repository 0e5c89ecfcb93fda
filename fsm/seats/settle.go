package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// Commands don't serve the queues themselves. The functions that store leases, tickets, pools and contracts mark
// what has changed, and ServeQueues makes all offers and invitations at the end of the command (rules Q1, Q2, H3).
//
// A holding is a seat that several leases share. An invitation is an offer to join a holding.

// marks records what the current command has changed. It is empty between commands.
type marks struct {
	// changedPools lists the pools whose queues may be able to move.
	changedPools []uint64
	// FreedContracts lists the contracts in which one pool has freed seats that other pools compete for. It is
	// noted beforehand, because the pools may no longer compete once the seats are free.
	FreedContracts []string
	// changedContracts lists the contracts whose terms or pools have changed.
	changedContracts []string
	// joinable lists the holdings that may have room for other tickets than before.
	joinable []holdingMark
	// arrivals lists the queues that tickets which named no pool have just entered. A holding may be open there.
	arrivals []PoolKey
}

// holdingMark stands for the holding of a request, or for all of a pool if ask is nil.
type holdingMark struct {
	pool uint64
	ask  *fsmpb.Checkout
}

// needsMarks reports whether a change can matter to any ticket.
func (s *State) needsMarks() bool {
	return s.TicketTable.Len() > 0 && s.Follows(rules.QueuesAreServedLast)
}

// MarkPoolChanged marks a pool whose leases or tickets have changed.
func (s *State) MarkPoolChanged(p *Pool) {
	if !s.needsMarks() {
		return
	}
	lists.AddOnce(&s.changedPools, p.ID)
	if len(p.Limits) > 0 {
		// A ticket that waited for its limit may now join an open holding.
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID})
	}
}

// markFreedContracts marks the contracts of a pool that is about to free seats, if other pools may get them.
func (s *State) markFreedContracts(p *Pool, product string) {
	if !s.poolsCompete(p, product) {
		exceedsPromise := !p.Shared && s.UseOf(p).ofProduct(product).Used > p.PromiseIn(p.Contract, product)
		if !exceedsPromise {
			return
		}
	}
	if s.needsMarks() {
		for _, key := range p.Contracts() {
			lists.AddOnce(&s.FreedContracts, key)
		}
	} else if p.Stock == nil && !s.Follows(rules.QueuesAreServedLast) {
		s.FreedContracts = []string{p.Contract}
	}
}

// markHolding marks the holding of a request, or all holdings of a pool if ask is nil. Earlier rules bring the
// invitations up to date at once instead.
func (s *State) markHolding(p *Pool, ask *fsmpb.Checkout) {
	if !s.Follows(rules.QueuesAreServedLast) {
		s.inviteTo(p, ask)
	} else if s.needsMarks() {
		s.joinable = append(s.joinable, holdingMark{p.ID, ask})
	}
}

// inviteTo updates the invitations to the holding of a request, or to all holdings of a pool if ask is nil.
func (s *State) inviteTo(p *Pool, ask *fsmpb.Checkout) {
	if ask == nil {
		s.updatePoolInvitations(p)
	} else {
		s.updateInvitations(p, ask)
	}
}

// MarkContractsChanged marks contracts whose terms or pools have changed.
func (s *State) MarkContractsChanged(contracts ...string) {
	if s.needsMarks() {
		s.changedContracts = append(s.changedContracts, contracts...)
	}
}

// ServeQueues makes the invitations and offers that the marked changes allow, and clears the marks.
func (s *State) ServeQueues() {
	if !s.Follows(rules.QueuesAreServedLast) {
		return
	}
	for _, key := range lists.SortedSet(s.changedContracts) {
		s.WidenQueues(key)
		for _, p := range s.queuesOf(key) {
			s.joinable = append(s.joinable, holdingMark{pool: p.ID})
		}
		s.FreedContracts = append(s.FreedContracts, key)
	}
	s.inviteMarked()
	for s.offerNext() {
		s.inviteMarked()
	}
	s.marks = marks{}
}

// inviteMarked brings the invitations to the marked holdings up to date.
func (s *State) inviteMarked() {
	s.inviteArrivals()
	for len(s.joinable) > 0 {
		mark := s.joinable[0]
		s.joinable = s.joinable[1:]
		if u, ok := s.PoolUses.Get(mark.pool); ok {
			s.inviteTo(u.Pool, mark.ask)
		}
		s.inviteArrivals()
	}
}

// offerNext makes one offer in the marked pools, and reports whether there was any to make.
func (s *State) offerNext() bool {
	for _, key := range s.FreedContracts {
		for _, p := range s.queuesOf(key) {
			s.changedPools = append(s.changedPools, p.ID)
		}
	}
	s.FreedContracts = nil
	for len(s.changedPools) > 0 {
		// A ticket that stands in several pools gets its offer from the first (rule K8). Without such tickets,
		// pools that don't compete can be served one after the other.
		n := len(s.changedPools)
		if s.choosers.Keys.Len() == 0 {
			n = 1
		}
		scan := s.scanQueues(s.poolsByID(s.changedPools[:n])...)
		for _, queue := range scan.holdbacks {
			offered := s.offerLingering(queue.pool)
			if offered {
				return true
			}
		}
		if t, got, p := scan.next(); t != nil {
			s.makeOffer(p, t, got)
			return true
		}
		s.changedPools = s.changedPools[n:]
		if len(scan.holdbacks) > 1 {
			s.changedPools = slices.DeleteFunc(s.changedPools, func(id uint64) bool {
				_, scanned := scan.find(id)
				return scanned
			})
		}
	}
	return false
}

// poolsByID returns the pools with the given ids, leaving out those that no longer exist.
func (t *Tables) poolsByID(ids []uint64) (list []*Pool) {
	for _, id := range ids {
		if u, ok := t.PoolUses.Get(id); ok {
			list = append(list, u.Pool)
		}
	}
	return list
}

// FinishCommand serves the queues after a command, and updates the ticket or pool in the command's result.
func (s *State) FinishCommand(o *fsmpb.Outcome, body *fsmpb.Body) {
	if !s.Follows(rules.QueuesAreServedLast) {
		s.finishEarlier(o, body)
		return
	}
	if len(s.changedPools)+len(s.changedContracts)+len(s.joinable) > 0 {
		s.ServeQueues()
		status := o.GetTicket()
		if ticket, ok := s.TicketTable.Get(status.GetTicket().GetId()); ok && !status.Gone {
			o.Result = s.ticketResult(ticket)
		}
	}
	switch body.GetKind().(type) {
	case *fsmpb.Body_PutPool, *fsmpb.Body_PutPools, *fsmpb.Body_ActivatePool, *fsmpb.Body_MoveSeats:
		// The results of these commands show pools, whose use may have changed since.
	default:
		return
	}
	for _, item := range append(slices.Clip(o.GetBulk().GetOutcomes()), o) {
		if changed := item.GetPool(); changed != nil {
			p := s.PoolByID(changed.Pool.Id)
			changed.Use = s.poolUse(p)
			if p.GetFollow() {
				changed.Pool = p.Proto()
			}
		}
	}
}
