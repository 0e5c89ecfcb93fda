package seats

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
)

// The queues are served at the end of each command (rules Q1, Q2, H3). The command itself only marks what it has
// changed. A freed seat can matter to other pools too: if a contract has 10 seats, 6 of them promised to pool A, then a
// check-in in A marks only A. One in the shared pool B, while the shared pool C has tickets, marks the queue of C too.

// FinishCommand serves the queues after a command, and updates the ticket or pool in the command's result.
func (s *State) FinishCommand(o *fsmpb.Outcome, body *fsmpb.Body) {
	if !s.HasRule(rules.QueuesAreServedLast) {
		s.finishUnderEarlierRules(o, body)
		return
	}
	if len(s.changedQueues)+len(s.changedContracts)+len(s.joinable) > 0 {
		s.ServeQueues()
		// If the result is a ticket, that ticket may just have moved up or received an offer.
		status := o.GetTicket()
		if status != nil && !status.Gone {
			if ticket, ok := s.TicketTable().Get(status.GetTicket().GetId()); ok {
				o.Result = s.TicketResult(ticket)
			}
		}
	}
	switch body.GetKind().(type) {
	case *fsmpb.Body_PutPool, *fsmpb.Body_PutPools, *fsmpb.Body_ActivatePool, *fsmpb.Body_MoveSeats,
		*fsmpb.Body_PlanMaintenance, *fsmpb.Body_ReportFault:
		for _, item := range append([]*fsmpb.Outcome{o}, o.GetBulk().GetOutcomes()...) {
			if result := item.GetPool(); result != nil {
				p := s.PoolByID(result.Pool.Id)
				result.Use = s.CountsOf(p) // new offers may have changed it
				if p.GetFollow() {
					result.Pool = p.Proto() // its size and products may have changed too (rule P11)
				}
			}
		}
	}
}

// postponedWork has what several commands have left to do in the queues.
type postponedWork struct {
	pools     map[uint64]bool // those whose tickets may have become impossible
	contracts []string        // those whose queues may be able to move
}

// PostponeQueues runs several commands as one change: no ticket is dropped or gets an offer because of a state in
// between. It returns the number of tickets that the last state can't serve, and marks the queues for FinishCommand.
// If the commands are refused, run must have undone them.
func (s *State) PostponeQueues(run func() *fsmpb.Refusal) (dropped uint64, refusal *fsmpb.Refusal) {
	work := &postponedWork{pools: map[uint64]bool{}}
	s.postponed = work
	refusal = run()
	s.postponeMarks()
	s.postponed = nil
	if refusal != nil {
		return 0, refusal
	}

	changed := new(fsmpb.PoolChanged)
	for _, id := range slices.Sorted(maps.Keys(work.pools)) {
		if use, exists := s.FindUse(id); exists && !use.Pool.Deleting {
			s.DropImpossibleTickets(use.Pool, changed)
		}
	}
	isGone := func(key string) bool { return s.ContractNamed(key) == nil } // with its resource pool
	s.MarkContractsChanged(slices.DeleteFunc(lists.SortedSet(work.contracts), isGone)...)
	return changed.TicketsTotal, nil
}

// postponeMarks widens the marks to whole contracts, because a later command may delete what they refer to.
func (s *State) postponeMarks() {
	pools := slices.Concat(s.redefinedPools,
		lists.Map(s.changedQueues, func(m queueMark) uint64 { return m.pool }),
		lists.Map(s.joinable, func(m holdingMark) uint64 { return m.pool }))
	for _, id := range pools {
		if use, exists := s.FindUse(id); exists {
			s.changedContracts = append(s.changedContracts, use.Pool.Contracts()...)
		}
	}
	s.postponed.contracts = append(s.postponed.contracts, slices.Concat(s.changedContracts, s.FreedContracts)...)
	s.marks = marks{tables: s.Tables}
}

// ServeQueues makes the invitations and offers that the marked changes allow, and clears the marks.
func (s *State) ServeQueues() {
	if !s.HasRule(rules.QueuesAreServedLast) {
		return
	}
	if s.postponed != nil {
		s.postponeMarks()
		return
	}
	// Tickets that named no pool may now fit more pools.
	for _, id := range lists.Distinct(s.redefinedPools) {
		if u, ok := s.FindUse(id); ok {
			s.widenQueue(u.Pool)
		}
	}
	widened := map[uint64]bool{}
	for _, key := range lists.SortedSet(s.changedContracts) {
		s.WidenQueues(key, widened)
		for _, p := range s.PoolsWithQueue(key) {
			s.joinable = append(s.joinable, holdingMark{pool: p.ID}) // all holdings of the pool
		}
		s.FreedContracts = append(s.FreedContracts, key) // the change may have freed seats
	}

	// Invitations come before each offer, so that no free seat goes to a ticket that can share one.
	s.inviteMarked()
	for s.offerNext() {
		s.inviteMarked()
	}
	s.marks = marks{tables: s.Tables}
}

func (s *State) inviteMarked() {
	s.inviteArrivedTickets()
	for len(s.joinable) > 0 {
		mark := s.joinable[0]
		s.joinable = s.joinable[1:]
		if u, ok := s.FindUse(mark.pool); ok {
			s.inviteTo(u.Pool, mark)
		}
		s.inviteArrivedTickets()
	}
}

func (s *State) inviteTo(p *pools.Pool, mark holdingMark) {
	if mark.ask == nil {
		s.updatePoolInvitations(p, mark.onlyAdds)
	} else {
		s.updateInvitations(p, mark)
	}
}

func (s *State) offerNext() bool {
	for _, p := range s.PoolsWithQueue(s.WithLinked(s.FreedContracts)...) {
		s.changedQueues = append(s.changedQueues, queueMark{pool: p.ID})
	}
	s.FreedContracts = nil

	for len(s.changedQueues) > 0 {
		scan, marks := s.scanChangedQueues()
		if slices.ContainsFunc(scan.queues, func(q *scannedQueue) bool { return s.offerLingering(scan, q) }) {
			return true
		}
		if offer := scan.nextOffer(queue.LastTurn); offer.ticket != nil {
			s.makeOffer(offer.pool, offer.ticket, offer.placement)
			return true
		}

		s.changedQueues = s.changedQueues[marks:]
		if len(scan.queues) > 1 {
			s.changedQueues = slices.DeleteFunc(s.changedQueues, func(mark queueMark) bool {
				at, scanned := scan.findPool(mark.pool)
				return scanned && scan.queues[at].hasAllPools
			})
		}
	}
	return false
}

// scanChangedQueues scans the first of the changedQueues, and moves those up behind it that must be served together
// with it. It returns how many it has scanned. A pool serves its products in the order of their tickets, and a ticket
// that waits in several pools gets its offer from the first of them in order (rule K8).
func (m *marks) scanChangedQueues() (*queueScan, int) {
	t := m.tables
	scan, list := &queueScan{tables: t}, m.changedQueues
	n := m.earlierBatchSize()
	for i := 0; i < n; i++ {
		known := len(scan.heads)
		if u, ok := t.FindUse(list[i].pool); ok && !t.HasNothingToOffer(u, list[i].product) {
			scan.add(u.Pool, list[i].product)
		}
		if !t.HasRule(rules.CommandsReachFewTickets) {
			continue
		}
		if !slices.ContainsFunc(list[n:], func(mark queueMark) bool { return mark.pool != list[i].pool }) {
			n = len(list) // the heads can't relate any further marks
			continue
		}

		related := map[uint64]bool{list[i].pool: true}
		for _, head := range scan.allHeads()[known:] {
			ticket := t.TicketTable().Row(head.ID)
			for _, id := range ticket.PoolIDs() {
				related[id] = true
			}
		}
		for at := n; at < len(list); at++ {
			if mark := list[at]; related[mark.pool] {
				copy(list[n+1:], list[n:at])
				list[n] = mark
				n++
			}
		}
	}
	scan.sortHeads()
	return scan, n
}
