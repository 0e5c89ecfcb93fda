package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Changing one pool can affect others. For example, a contract has 10 seats. Pool A promises 6, and the shared pool B
// uses the other 4. If A grows to 8, its tickets can get 2 more seats, and a ticket for 3 seats in B is impossible.
//
// Wherever a pool changes, old is the stored pool, or nil for a new one, and next replaces it.

// PutPool is PutAnyPool for an administrator's command, which must leave shared pools their reserved seats (rule P7).
func (s *State) PutPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	if s.MayExposeReservations(cmd.Pool) && !contracts.IsResourceContract(cmd.Pool.Contract) {
		trial, tried := s.trial(), new(fsmpb.Outcome)
		trial.Recorder.SwitchTo(tried)
		if trial.definePool(tried, cmd) != nil {
			o.Refusal = trial.ExposedReservationRefusal(s.pools().Tables, cmd.Pool)
		}
	}
	if o.Refusal == nil && cmd.Pool != nil {
		o.Refusal = s.returnRefusal(cmd)
	}
	if o.Refusal == nil {
		s.PutAnyPool(o, cmd)
	}
}

func (s *State) definePoolAndServe(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	if serveQueues := s.definePool(o, cmd); serveQueues != nil {
		serveQueues()
	}
}

// definePool stores a pool's definition (rules P1 to P7), or changes nothing and returns nil. The returned function
// adjusts the queues and completes the outcome, which a batch postpones until it has defined all its pools.
func (s *State) definePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) (serveQueues func()) {
	spec, err := s.ValidPool(s.WithFollowedSize(cmd.Pool))
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return nil
	}
	pools.Unreserve(spec, func(user string) bool { return s.accounts.IsBlockedInPool(spec, user) })
	old, exists := s.PoolTable().Get(spec.Name)
	next := s.NextPool(cmd, old, spec)
	// This check comes first, because the others rely on the contracts' existence.
	o.Refusal = s.pools().CheckAndCompletePool(cmd, old, next)
	if o.Refusal != nil {
		return nil
	}
	next.Ended = s.hasExpired(next)
	next.Released = s.ReleasesSeats(next)
	trial, shifted := s.withRoomFor(old, next)
	o.Refusal = trial.checkAndAssignSupply(old, next)
	if o.Refusal != nil {
		return nil
	}
	o.Refusal = cmp.Or(s.TermsRefusal(old, &pools.Pool{Pool: spec}), s.poolChangeBorrowRefusal(old, spec),
		s.pools().StandbyRefusal(old, next))
	if o.Refusal != nil {
		return nil
	}

	for _, p := range shifted {
		s.swapPool(p)
	}
	s.ResolveTrust(spec, old)
	if !exists {
		s.Counters.LastPool++
		next.ID = s.Counters.LastPool
		former := s.pools().FreePoolName(next.Name)
		if s.isOtherOwner(next, former) {
			s.usage().DeletePoolUsage(next.Name) // another owner's pool may have left some
		}
		if former != nil { // the name has a past without these contracts
			s.contracts().NotePoolChange(next.Name, nil, next.Contracts())
		}
	}
	changed := new(fsmpb.PoolChanged)
	s.applyExpiry(old, next, changed)
	s.recordRisksOfExpiry(old, next.ValidUntilMs)
	keepsQueue := s.postponed == nil && s.keepsQueue(old, next)
	s.ReplacePool(old, next)
	_ = s.leaveDroppedContracts(old, next) // checkAndAssignStock has tried it on a copy of the state
	s.pools().NoteContractsHavePool(old, next)
	if exists {
		s.markPoolsForResize(old)
		s.pools().KeepLoginsBlocked(old, next)
	}
	if next.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Contract: next.Contract})
	}
	return func() {
		s.endLeasesOfNewlyBlocked(old, next, changed)
		s.recheckTickets(next, keepsQueue, changed)
		for _, p := range s.competingPoolsWithQueue(next) {
			s.DropImpossibleTickets(p, changed)
		}
		s.wakeAfterChange(old, next)
		o.Result = s.pools().PoolResult(next, changed)
	}
}

// isOtherOwner reports whether a new pool may not inherit from the former one with its name, which may be nil.
func (t *Tables) isOtherOwner(p *pools.Pool, former *fsmpb.FormerPoolRecord) bool {
	sameOwner := former != nil && former.Customer == t.CustomerOf(p.Contract) && former.Site == p.Site
	return !sameOwner && t.HasRule(rules.CustomersAreApart)
}

// keepsQueue reports whether a change concerns only a pool's rigs, so that all waiting tickets stay in their lanes,
// however many there are. old may be nil.
func (t *Tables) keepsQueue(old, next *pools.Pool) bool {
	if old == nil || !old.HasResources() || !t.HasRule(rules.RequestsSelectResources) {
		return false
	}
	if !t.HasRule(rules.ResourcesHaveIdentities) {
		return old.KeepsAllButService(next.Pool)
	}
	return old.KeepsAllButResources(next.Pool)
}

// recheckTickets is DropImpossibleTickets, but reads only one ticket of each lane if the pool keeps its queue.
func (s *State) recheckTickets(p *pools.Pool, keepsQueue bool, changed *fsmpb.PoolChanged) {
	if keepsQueue {
		s.WithdrawOffersWithoutSeat(p) // their tickets are then in their lanes again
	}
	if !keepsQueue || s.hasImpossibleLane(p) {
		s.DropImpossibleTickets(p, changed)
	}
}

// hasImpossibleLane reports whether too few of a pool's resources match the tickets of some lane.
func (t *Tables) hasImpossibleLane(p *pools.Pool) bool {
	if !t.HasRule(rules.ResourcesHaveIdentities) {
		return false // keepsQueue has then ruled out other values
	}
	for head := range t.FirstOfEachLane(p, p.Products[0].Name) {
		if p.MatchRefusal(t.TicketTable().Row(head.ID).Ask) != nil {
			return true
		}
	}
	return false
}

func (t *Tables) hasExpired(p *pools.Pool) bool {
	return p.ValidUntilMs != 0 && t.Now.WallMs >= p.ValidUntilMs
}

// applyExpiry sets next.Ended. If next revives an ended pool, that is drained first.
func (s *State) applyExpiry(old, next *pools.Pool, changed *fsmpb.PoolChanged) {
	next.Ended = s.hasExpired(next)
	if old != nil && s.PoolHasEnded(old) && !s.PoolHasEnded(next) {
		s.DrainFully(old, changed)
	}
}

// ActivatePool activates or deactivates a pool (rule P6).
func (s *State) ActivatePool(cmd *fsmpb.ActivatePool) (fsmpb.Result, *fsmpb.Refusal) {
	p, refusal := s.FindPool(cmd.Pool)
	if refusal != nil {
		return nil, refusal
	}
	changed := new(fsmpb.PoolChanged)
	if p.Active != cmd.Active {
		old := p
		p = store.Edit(old)
		p.Active = cmd.Active
		s.putPool(old, p)
		if !p.Active {
			s.withdrawOffers(p, changed)
		}
		s.markInvitationsStale(p, nil)
		s.WakeContracts(p.Contracts()...)
	}
	return s.pools().PoolResult(p, changed), nil
}

// competingPoolsWithQueue returns the other pools whose tickets a changed pool may leave without any chance. They can
// use seats that nobody promises: the shared pools and, by assumption, those with a stock.
func (t *Tables) competingPoolsWithQueue(changed *pools.Pool) (list []*pools.Pool) {
	switch {
	case !t.HasRule(rules.CommandsReachFewTickets):
		list = t.earlierCompetingPools(changed)
	case t.CountsSeats(changed):
		for _, product := range changed.Products {
			list = append(list, t.RivalsFor(changed, product.Name)...)
		}
		list = lists.Distinct(list)
	default:
		list = t.PoolsWithQueue(changed.Contracts()...)
	}
	return slices.DeleteFunc(list,
		func(p *pools.Pool) bool { return p.ID == changed.ID || (!p.Shared && p.Stock == nil) })
}

// DropImpossibleTickets drops the tickets that the changed pool could never serve.
func (s *State) DropImpossibleTickets(p *pools.Pool, changed *fsmpb.PoolChanged) {
	if s.postponed != nil {
		s.postponed.pools[p.ID] = true
		return
	}
	s.withdrawDisallowedOffers(p)
	s.WithdrawOffersWithoutSeat(p)
	for _, ticket := range s.PoolTickets(p, s.maxTicketsToCheck()) {
		if s.ticketRefusal(p, ticket) != nil && s.rejectTicket(p, ticket, leases.CauseImpossible) {
			countAndListID(&changed.Tickets, &changed.TicketsTotal, ticket.ID)
		}
	}
	s.markInvitationsStale(p, nil)
}

// FindExcludedHolders lists who keeps seats but could not get them again. It scans the pool, so it is for dry runs.
func (t *Tables) FindExcludedHolders(p *pools.Pool, changed *fsmpb.PoolChanged) {
	listed := map[string]bool{}
	previousUser := ""
	for _, l := range t.LeasesByUser(p) {
		product := p.Product(l.Product)
		stillAllowed := product != nil && t.HolderOf(p, l).MayUse(product)
		if stillAllowed || l.IsExternal() || l.Standby() != nil {
			continue
		}
		countAndListID(&changed.Leases, &changed.LeasesTotal, l.ID)
		key := p.Domain().Key(l.User)
		if l.User != previousUser && !listed[key] {
			countAndListID(&changed.Users, &changed.UsersTotal, l.User)
		}
		previousUser = l.User
		listed[key] = t.HasRule(rules.ExcludedHoldersCountOnce)
	}
}

func countAndListID[T any](list *[]T, total *uint64, id T) {
	*total++
	if *total <= base.NamedAtOnce {
		*list = append(*list, id)
	}
}

// ReplacePool stores a pool with a new definition. old may be nil.
func (s *State) ReplacePool(old, next *pools.Pool) {
	next.CompanyDomain = s.LoginDomainOf(s.CustomerOf(next.Contract))
	s.putPool(old, next)
}

// SetPool stores a pool whose change may matter to all pools of its contracts.
func (s *State) SetPool(next *pools.Pool) {
	s.MarkContractsChanged(next.Contracts()...)
	s.quietly(func() { s.putPool(s.PoolDefinition(next.Name), next) })
}
