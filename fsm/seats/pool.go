package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file creates, changes and activates pools. pool_check.go checks a new definition, and pool_drain.go empties and
// deletes pools.
//
// A pool "promises" its seats, which keeps them from the contract's other pools, unless it is a shared pool. A
// "following" pool adjusts its size to what the customer has bought. The method Follows is unrelated: it reports
// whether the cluster has adopted a change to the state machine's rules. A ticket is a request that waits in a queue.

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

// Pool grants seats of a contract's products to programs (rules P1 to P7). It is immutable.
type Pool struct {
	// Pool is the operator's definition, with defaults filled in and lists sorted.
	*fsmpb.Pool
	// ID is never reused.
	ID     uint64
	Active bool
	// Ended is set once the end at valid_until has been applied (rules P3, D4).
	Ended     bool
	CreatedMs int64
	// Deleting is true while the pool's last leases and tickets are being ended. The pool serves no
	// requests, and is then removed.
	Deleting bool
	// Revision is the number of the audit row that last changed the definition. It only grows, even
	// if the pool is deleted and created again.
	Revision uint64
	// Stock divides the pool's size among its contracts.
	// It is nil for a pool with one contract and no units (rules U1, U2).
	Stock *fsmpb.Stock
	// Monitoring is nil unless the pool is monitored, which means that it mirrors another server (rule O1).
	Monitoring *fsmpb.Watch
	// Oversized is true while a following pool's size includes seats that are in use, but no longer granted.
	Oversized bool
	// privateGroups are the groups that the pool's customer has named, sorted (rule M3).
	privateGroups []string
	// lookup is derived from the definition when the pool is stored.
	lookup poolLookup
	store.Hashed
}

// Message returns the pool's record for snapshots and checksums.
func (p *Pool) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindPool, p.Proto()
}

// Proto returns the pool as a protobuf record, which shares its memory.
func (p *Pool) Proto() *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{
		Pool: p.Pool, Id: p.ID, Revision: p.Revision, CreatedMs: p.CreatedMs,
		Active: p.Active, Ended: p.Ended, Deleting: p.Deleting,
		Stock: p.Stock, Watch: p.Monitoring, PrivateGroups: p.privateGroups, Oversized: p.Oversized,
	}
}

// Product returns the pool's product with this name, or nil.
func (p *Pool) Product(name string) *fsmpb.PoolProduct {
	for _, product := range p.Products {
		if product.Name == name {
			return product
		}
	}
	return nil
}

// capOf returns how many seats of one of its products the pool's definition allows.
func (p *Pool) capOf(x *fsmpb.PoolProduct) uint64 { return min(p.Size, cmp.Or(x.Cap, p.Size)) }

// MaxInUse returns how many seats can be in use in the pool: its size, or the sum of its caps if that
// is less (rule P2).
func (p *Pool) MaxInUse() (n uint64) {
	for _, product := range p.Products {
		isUncapped := product.Cap == 0 || p.Monitoring != nil // the caps of a monitored pool don't count
		if isUncapped {
			return p.Size
		}
		n += product.Cap
	}
	return min(n, p.Size)
}

func reservationNamed(product *fsmpb.PoolProduct, name string) *fsmpb.Reservation {
	for _, r := range product.GetReservations() {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// endsMs returns when the pool ends: at its own expiry or with contract c, whichever is earlier (rules C5, P3).
func (p *Pool) endsMs(c *contracts.Contract) int64 {
	if p.ValidUntilMs != 0 {
		return min(p.ValidUntilMs, c.EndsMs())
	}
	return c.EndsMs()
}

// PoolHasEnded reports whether the pool is being deleted, or it or its contract has ended. It does not
// wait for an Expire command.
func (t *Tables) PoolHasEnded(p *Pool) bool {
	c := t.LastContract(p)
	return p.Ended || p.Deleting || c.HasEnded(t.Now) || t.Now.WallMs >= p.endsMs(c)
}

// putPool creates or changes a pool (rules P1 to P7).
func (s *State) putPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	if serveQueues := s.definePool(o, cmd); serveQueues != nil {
		serveQueues()
	}
}

// definePool stores a pool's definition, or refuses it and returns nil. serveQueues adjusts the queues and completes
// the outcome. It is a separate step so that a batch can define all its pools before any of them offers seats.
func (s *State) definePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) (serveQueues func()) {
	spec, err := NormalisePool(s.withFollowedSize(cmd.Pool))
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return nil
	}
	// Blocked people get no reservations.
	Unreserve(spec, func(user string) bool { return s.IsBlockedInPool(spec, user) })
	old, exists := s.PoolTable.Get(spec.Name)
	next := &Pool{Pool: spec, CreatedMs: s.Now.WallMs, Revision: s.Counters.LastAuditRow + 1}
	if exists {
		next.Active = old.Active
		next.CreatedMs = old.CreatedMs
		next.ID = old.ID
		next.Monitoring = old.Monitoring
	}
	o.Refusal = s.checkAndCompletePool(cmd, old, next)
	if o.Refusal != nil {
		return nil
	}
	o.Refusal = cmp.Or(s.termsRefusal(old, &Pool{Pool: spec}), s.poolChangeBorrowRefusal(old, spec),
		s.standbyRefusal(old, next))
	if o.Refusal != nil {
		return nil
	}
	s.ResolveTrust(spec, old)
	if !exists {
		s.Counters.LastPool++
		next.ID = s.Counters.LastPool
		s.claimPoolName(next)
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
	s.WakeContracts(next.Contracts()...)
	if old != nil {
		s.WakeContracts(old.Contracts()...)
	}
}

// storeCheckedPool replaces old, which is nil for a new pool, and marks the following pools that may need resizing.
func (s *State) storeCheckedPool(old, next *Pool, changed *fsmpb.PoolChanged) {
	if old != nil && s.PoolHasEnded(old) && !s.PoolHasEnded(next) {
		// An ended pool is being extended. Its old leases and tickets must not become valid again.
		s.DrainFully(old, changed)
	}
	s.ReplacePool(old, next)
	// Move the seats in use out of the contracts that the pool has given up. This can't fail, because
	// checkAndAssignStock has already tried it on a copy of the state.
	_ = s.leaveDroppedContracts(old, next)
	s.noteContractsHavePool(next)
	if old != nil {
		s.markPoolsForResize(old)
	}
	if next.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Contract: next.Contract})
	}
}

func (s *State) noteContractsHavePool(p *Pool) {
	for _, c := range s.ContractsOfPool(p) {
		isFromVendor := c.SharedResources == nil
		if !c.UsedByPool && isFromVendor && s.Follows(rules.CustomersHaveRecords) {
			next := store.Edit(c)
			next.UsedByPool = true
			s.contracts().SetContract(next)
		}
	}
}

// moveUseToNewContract moves the seats of a pool without a stock from its old contract to its new one.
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
		// Record the change in the monthly usage statistics.
		targetUseBefore := target.inUse() - counts.InUse()
		s.meterUse(p.Contract, counts.Product, targetUseBefore)
		if s.Follows(rules.MetersHaveDetails) {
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
		s.markInvitationsStale(p, nil)
		s.WakeContracts(p.Contracts()...)
	}
	return s.poolResult(p, changed), nil
}

// competingPoolsWithQueue returns the other pools of the same contracts that have waiting tickets, and can use
// seats that nobody promises.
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

// countAndListID counts an id, and also lists it until the list has base.NamedAtOnce entries.
func countAndListID(list *[]uint64, total *uint64, id uint64) {
	*total++
	if *total <= base.NamedAtOnce {
		*list = append(*list, id)
	}
}

// DropImpossibleTickets drops the tickets that the changed pool could never serve.
func (s *State) DropImpossibleTickets(p *Pool, changed *fsmpb.PoolChanged) {
	// Offers come on top of queue_limit, so a pool can have more than MaxQueue tickets. Earlier
	// rules stop there, and all nodes must drop the same tickets.
	limit := math.MaxInt
	if !s.Follows(rules.PoolChangesCheckAllTickets) {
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

// FindExcludedHolders lists the users who hold seats but could not check them out again. They keep those
// seats until they check them in. It scans all leases of the pool, so only dry runs use it.
func (s *State) FindExcludedHolders(p *Pool, changed *fsmpb.PoolChanged) {
	previousUser := ""
	for _, l := range s.leasesByUser(p) {
		product := p.Product(l.Product)
		holder := s.HolderOf(p, l)
		if l.IsExternal() || l.Standby() != nil {
			continue
		}
		stillAllowed := product != nil &&
			holder.ExcludedBy(p.Restriction) == "" && holder.ExcludedBy(product.Restriction) == ""
		if stillAllowed {
			continue
		}
		countAndListID(&changed.Leases, &changed.LeasesTotal, l.ID)
		if l.User == previousUser {
			continue
		}
		previousUser = l.User
		changed.UsersTotal++
		if changed.UsersTotal <= base.NamedAtOnce {
			changed.Users = append(changed.Users, l.User)
		}
	}
}

func (s *State) poolResult(p *Pool, changed *fsmpb.PoolChanged) fsmpb.Result {
	changed.Pool = p.Proto()
	changed.Use = s.poolUseProto(p)
	return &fsmpb.Outcome_Pool{Pool: changed}
}

// findPool looks up a pool by name. A pool that is being deleted is not found.
func (t *Tables) findPool(name string) (*Pool, *fsmpb.Refusal) {
	if p, ok := t.PoolTable.Get(name); ok && !p.Deleting {
		return p, nil
	}
	// Validate the name first, because the refusal would record it.
	if err := signed.CheckName("pool", name); err != nil {
		return nil, refusals.BadInput(err)
	}
	return nil, refusals.New(refusals.PoolNotFound, "pool", name)
}

func (t *Tables) poolUseProto(p *Pool) *fsmpb.PoolUse {
	total := t.UseOf(p)
	out := &fsmpb.PoolUse{Used: total.InUse(), Offered: total.Offered, Waiting: total.Waiting}
	for _, product := range p.Products {
		counts := total.ofProduct(product.Name)
		out.Products = append(out.Products, &fsmpb.ProductUse{
			Name: product.Name, Used: counts.InUse(),
			Offered: counts.Offered, Borrowed: counts.borrowed, Waiting: counts.Waiting,
		})
	}
	return out
}
