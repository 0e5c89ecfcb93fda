package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This part creates, changes and activates pools. A pool grants seats that the customer has bought in contracts. A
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
	s.endLeasesOfNewlyBlocked(old, next, changed)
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

// Pool grants seats of its contracts' products to programs (rules P1 to P7). For example, a pool of size 10 offers cad
// and sim, with a cap of 3 on sim: 10 seats can be in use at once, at most 3 of them for sim. It is immutable.
type Pool struct {
	// Pool is the operator's definition, with defaults filled in and lists sorted.
	*fsmpb.Pool
	// ID is never reused.
	ID uint64
	// Active is the operator's switch. An inactive pool denies checkouts.
	Active bool
	// Ended is set once a command has applied the pool's expiry, ValidUntilMs (rules P3, D4). PoolHasEnded also looks
	// at the clock.
	Ended     bool
	CreatedMs int64
	// Deleting is true while the pool's last leases and tickets are being ended. The pool serves no
	// requests, and is then removed.
	Deleting bool
	// Revision is the number of the audit row that last changed the definition. It only grows, even
	// if the pool is deleted and created again.
	Revision uint64
	// Stock says how much of the size each contract supplies, such as 6 seats from one and 4 from another (rules U1,
	// U2). It is nil for a simple pool: one contract supplies all seats, and they are not priced in units (credits).
	Stock *fsmpb.Stock
	// Monitoring is nil unless the pool is monitored, which means that it mirrors another server (rule O1).
	Monitoring *fsmpb.Watch
	// Oversized is for a pool that is resized automatically to match its contracts. It is true while the pool should
	// shrink, but the seats are still in use.
	Oversized bool
	// privateGroups lists, sorted, the names of user groups that a customer's administrator has put into the
	// definition. These names never refer to a cluster-wide group, only to the customer's own (rule M3).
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
		isUncapped := product.Cap == 0 || p.Monitoring != nil // a monitored server doesn't obey licet's caps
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

// PoolHasEnded reports whether the pool is being deleted, has expired, or all its contracts have ended. It is true from
// that moment, even before a command has set Ended.
func (t *Tables) PoolHasEnded(p *Pool) bool {
	c := t.LastContract(p) // the one that ends last
	return p.Ended || p.Deleting || c.HasEnded(t.Now) || t.Now.WallMs >= p.endsMs(c)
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

func (s *State) poolResult(p *Pool, changed *fsmpb.PoolChanged) fsmpb.Result {
	changed.Pool = p.Proto()
	changed.Use = s.poolUseProto(p)
	return &fsmpb.Outcome_Pool{Pool: changed}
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

// FindExcludedHolders lists the users who hold seats but could not check them out again. They keep those
// seats until they check them in. It scans all leases of the pool, so only dry runs use it.
func (s *State) FindExcludedHolders(p *Pool, changed *fsmpb.PoolChanged) {
	previousUser := ""
	for _, l := range s.leasesByUser(p) {
		product := p.Product(l.Product)
		holder := s.HolderOf(p, l)
		// Skip checkouts at a monitored license server, and seats that are kept for a network partition.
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

// countAndListID counts an id, and also lists it until the list has base.NamedAtOnce entries.
func countAndListID(list *[]uint64, total *uint64, id uint64) {
	*total++
	if *total <= base.NamedAtOnce {
		*list = append(*list, id)
	}
}

// This part stores pools, and keeps the indexes in step with their definitions. A pool that has several contracts or
// counts units also has a stock, which says how much of its size comes from each contract.

// ReplacePool stores next in place of old, which may be nil. It updates the indexes and counts that
// depend on the definition.
func (s *State) ReplacePool(old, next *Pool) {
	if old == nil {
		s.SetPool(next)
		s.indexPool(next)
		return
	}
	s.MarkContractsChanged(old.Contracts()...)
	firstContractChanged := old.Contract != next.Contract
	hasStock := old.Stock != nil || next.Stock != nil
	s.unindexPool(old)
	if firstContractChanged && hasStock {
		// A lease that doesn't record its contract counts against the pool's first contract. Record the old contract in
		// those leases, so that they don't pass to the new one.
		s.chargeAllToFirstContract(old)
	}
	s.SetPool(next)
	s.indexPool(next)
	if firstContractChanged && !hasStock {
		// The pool has only one contract, so all its seats in use move to the new one.
		s.moveUseToNewContract(old.Contract, next)
	}
	// If the pool's limits for users or groups have changed, the seats in use must be counted against the new limits.
	// Earlier rules didn't recount the limits of a pool with a stock, and old logs must replay unchanged.
	mayRecount := !hasStock || s.HasRule(rules.StockRecountsLimits)
	if !CountsAlike(old, next) && mayRecount {
		s.RecountLimits(next)
	}
}

// SetPool stores a pool without reindexing it. Use ReplacePool if the definition has changed.
func (s *State) SetPool(p *Pool) {
	p.lookup = newPoolLookup(p.Pool)
	s.MarkContractsChanged(p.Contracts()...)
	s.PoolTable.Set(&s.Checksum, p.Name, p)
	// The pool's usage counts point to the pool, so they need the new pointer.
	use := new(PoolUse)
	if old := s.UseOf(p); old != nil {
		use = store.Edit(old)
	}
	use.Pool = p
	s.PoolUses.Set(p.ID, use)
}

// indexPool adds a pool to the indexes, deadlines and counts.
func (t *Tables) indexPool(p *Pool) {
	for _, key := range p.Contracts() {
		t.poolsOf.Keys.Set(store.OwnedName{Owner: key, Name: p.Name})
	}
	if p.ValidUntilMs != 0 && !p.Ended {
		t.Deadlines.Keys.Set(PoolDeadline(p))
	}
	t.indexProducts(store.Add, p)
	t.countPool(p, 1)
	t.indexAccessRules(store.Add, p)
	t.reassignLanes(p) // decides again which reservation each queued request may use
	t.UpdateEndingPools(p)
}

// unindexPool undoes indexPool.
func (t *Tables) unindexPool(p *Pool) {
	for _, key := range p.Contracts() {
		t.poolsOf.Keys.Delete(store.OwnedName{Owner: key, Name: p.Name})
	}
	t.Deadlines.Keys.Delete(PoolDeadline(p))
	t.EndingPools.Delete(p.Name)
	t.indexProducts(store.Remove, p)
	t.countPool(p, -1)
	t.indexAccessRules(store.Remove, p)
}

// ContractPools returns the pools of a contract, sorted by name.
func (t *Tables) ContractPools(contract string) []*Pool { return t.poolsIn(t.poolsOf, contract) }

// poolsIn returns the pools that an index lists for an owner, sorted by name.
func (t *Tables) poolsIn(index store.Index[store.OwnedName], owner string) []*Pool {
	// RowsBy reads the index from the owner's first key, and stops at the first key of another owner.
	owned := func(k store.OwnedName) (pool string, sameOwner bool) { return k.Name, k.Owner == owner }
	return slices.Collect(store.RowsBy(t.PoolTable, index, store.OwnedName{Owner: owner}, owned))
}

func namesOfPools(list []*Pool) []string {
	return lists.Map(list, func(p *Pool) string { return p.Name })
}

// Some counts depend on the definitions of pools. When a definition changes, the old one is taken out of these counts,
// and the new one is added. The same functions do both: sign is 1 to add a pool, and -1 to take it out.
//
// A contract has counts for each of its products (lines). A pool's allotment is how much of a line it may grant.
// Normally those seats are promised to the pool: no other pool can have them. A shared pool has no promise, and uses
// what the others leave. For example, with 4 seats in use in each pool:
//
//	pool                  allotted  promised  in use beyond the promise
//	of size 10            10        10        0
//	reduced to size 3     3         3         1
//	shared, of size 10    10        0         4
//
// A pool with several contracts, or whose seats cost units, has a Stock, which lists its allotment in each line.

// countPool adds a pool to the counts that depend on its definition if sign is 1, and takes it out if sign is -1.
func (t *Tables) countPool(p *Pool, sign int64) {
	t.countFreeReservedSeats(p, sign)
	t.countPoolInContracts(p, sign)
	t.countPoolQueues(p, sign)
	// The allotments must be worked out again at DueMs, for example because one of the contracts begins then.
	if dueMs := p.Stock.GetDueMs(); dueMs != 0 {
		nextStockChange := base.Deadline{Ms: dueMs, Kind: base.StockChanges, Name: p.Name}
		store.UpdateIndex(&t.Deadlines, store.Direction(sign), nextStockChange)
	}
}

// countFreeReservedSeats counts the reserved seats that are free, for each product and for the whole pool.
//
//nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
func (t *Tables) countFreeReservedSeats(p *Pool, sign int64) {
	for _, product := range p.Products {
		poolUse, productUse := t.UseOf(p).edit(product.Name)
		unused := p.freeReservedSeats(product, productUse.reservedInUse)
		// The product's count is simply set, whereas the pool's count is the sum over its products.
		if sign < 0 {
			productUse.freeReserved = 0
		} else {
			productUse.freeReserved = unused
		}
		store.AddSigned(&poolUse.freeReserved, sign*int64(unused))
		t.setUse(poolUse, productUse)
	}
}

// countPoolInContracts updates three counts in each line of a pool's contracts: the number of pools that have a stock,
// the promised seats, and the seats that are in use beyond a promise.
//
//nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
func (t *Tables) countPoolInContracts(p *Pool, sign int64) {
	for key, allotted := range p.allotments {
		lineUse := store.Edit(t.UseOfLine(key.contract, key.line))
		// While any pool of a line has a Stock, the line's pools are assumed to compete, and their queues are served
		// together.
		if p.Stock != nil {
			store.AddSigned(&lineUse.poolsWithStock, sign)
		}
		if !p.Shared {
			store.AddSigned(&lineUse.promised, sign*int64(allotted))
		}
		t.setLineUse(key.contract, key.line, lineUse)
	}
	t.UseOf(p).eachUsedLine(func(contract, line string, used uint64) {
		lineUse := store.Edit(t.UseOfLine(contract, line))
		unpromised := contracts.Excess(used, p.PromiseIn(contract, line))
		// The line has two such counts: one for pools that are shared or have a Stock, and one for the other pools,
		// which exceed their promise only after a reduction.
		store.AddSigned(lineUse.beyondPromiseCounter(p), sign*int64(unpromised))
		t.setLineUse(contract, line, lineUse)
	})
}

// countPoolQueues records a pool's queued requests (tickets) with its contracts, so that a seat that another pool frees
// can be offered to them. Every pool with a queue is indexed, but countSharedQueue counts the tickets only if the pool
// is shared and has no Stock.
//
//nolint:gosec // G115: a number of tickets is far below 2^63
func (t *Tables) countPoolQueues(p *Pool, sign int64) {
	for _, productUse := range t.UseOf(p).Products {
		t.countSharedQueue(p, productUse.Product, sign*int64(productUse.Waiting))
	}
	hasQueue := sign > 0 && t.UseOf(p).Waiting > 0
	t.indexQueueByContract(p, hasQueue)
}
