package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Changing one pool can affect others. For example, a contract has 10 seats. Pool A promises 6, and the shared pool B
// uses the other 4. If A grows to 8, its tickets can get 2 more seats, and a ticket for 3 seats in B is impossible.
//
// Wherever a pool changes, old is the stored pool, or nil for a new one, and next replaces it.

// Limits and defaults for a pool. Times are in seconds.
const (
	MaxPoolProducts  = signed.MaxLargeProducts
	MaxReservations  = 64
	MaxCheckoutDays  = 3650
	MaxQueue         = 10_000
	DefaultTTLMin    = 30
	DefaultTTLMax    = 24 * 3600
	DefaultTTL       = 300
	MaxLinger        = 24 * 3600
	DefaultOfferTTL  = 60
	DefaultTicketTTL = 120
	MinMailedOffer   = 600 // the shortest offer time for a pool that announces offers by e-mail
)

func (s *State) putPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	if serveQueues := s.definePool(o, cmd); serveQueues != nil {
		serveQueues()
	}
}

// definePool stores a pool's definition (rules P1 to P7), or changes nothing and returns nil. The returned function
// adjusts the queues and completes the outcome, which a batch postpones until it has defined all its pools.
func (s *State) definePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) (serveQueues func()) {
	spec, err := s.ValidPool(s.withFollowedSize(cmd.Pool))
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return nil
	}
	Unreserve(spec, func(user string) bool { return s.IsBlockedInPool(spec, user) })
	old, exists := s.PoolTable.Get(spec.Name)
	next := s.nextPool(cmd, old, spec)
	// This check comes first, because the others rely on the contracts' existence.
	o.Refusal = s.checkAndCompletePool(cmd, old, next)
	if o.Refusal != nil {
		return nil
	}
	next.Ended = s.hasExpired(next)
	next.released = s.releasesSeats(next)
	trial, shifted := s.withRoomFor(old, next)
	o.Refusal = trial.checkAndAssignSupply(old, next)
	if o.Refusal != nil {
		return nil
	}
	o.Refusal = cmp.Or(s.termsRefusal(old, &Pool{Pool: spec}), s.poolChangeBorrowRefusal(old, spec),
		s.standbyRefusal(old, next))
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
		former := s.freePoolName(next.Name)
		sameOwner := former != nil && former.Customer == s.CustomerOf(next.Contract) && former.Site == next.Site
		if !sameOwner && s.HasRule(rules.CustomersAreApart) {
			s.deletePoolUsage(next.Name) // another owner's pool may have left some
		}
	}
	changed := new(fsmpb.PoolChanged)
	s.applyExpiry(old, next, changed)
	s.recordRisksOfExpiry(old, next.ValidUntilMs)
	s.ReplacePool(old, next)
	_ = s.leaveDroppedContracts(old, next) // checkAndAssignStock has tried it on a copy of the state
	s.noteContractsHavePool(old, next)
	if exists {
		s.markPoolsForResize(old)
		s.keepLoginsBlocked(old, next)
	}
	if next.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Contract: next.Contract})
	}
	return func() {
		s.endLeasesOfNewlyBlocked(old, next, changed)
		s.DropImpossibleTickets(next, changed)
		for _, p := range s.competingPoolsWithQueue(next) {
			s.DropImpossibleTickets(p, changed)
		}
		s.WakeContracts(next.Contracts()...)
		if old != nil {
			s.WakeContracts(old.Contracts()...)
		}
		o.Result = s.poolResult(next, changed)
	}
}

// nextPool returns a pool with a new definition, and with what it keeps of old, which may be nil. The pool embeds spec,
// so later changes to spec apply to both.
func (s *State) nextPool(cmd *fsmpb.PutPool, old *Pool, spec *fsmpb.Pool) *Pool {
	next := &Pool{Pool: spec, CreatedMs: s.Now.WallMs, Revision: s.Counters.LastAuditRow + 1}
	if old == nil {
		return next
	}

	next.Active = old.Active
	next.CreatedMs = old.CreatedMs
	next.ID = old.ID
	next.Monitoring = old.Monitoring
	if len(cmd.Pool.Guests) == 0 { // a client that knows nothing of guests must not remove them
		spec.Guests = old.Guests
	}
	return next
}

func (t *Tables) hasExpired(p *Pool) bool {
	return p.ValidUntilMs != 0 && t.Now.WallMs >= p.ValidUntilMs
}

// applyExpiry sets next.Ended. If next revives an ended pool, that is drained first.
func (s *State) applyExpiry(old, next *Pool, changed *fsmpb.PoolChanged) {
	next.Ended = s.hasExpired(next)
	if old != nil && s.PoolHasEnded(old) && !s.PoolHasEnded(next) {
		s.DrainFully(old, changed)
	}
}

// noteContractsHavePool sets UsedByPool in the pool's contracts. A vendor's shop may send the same order twice, and the
// flag keeps the second one from recreating a pool that has been deleted meanwhile.
func (s *State) noteContractsHavePool(old, p *Pool) {
	for _, c := range s.ContractsOfPool(p) {
		if !c.UsedByPool && c.SharedResources == nil && s.HasRule(rules.CustomersHaveRecords) {
			next := store.Edit(c)
			next.UsedByPool = true
			s.contracts().SetContract(next)
		}
		if !old.DrawsOn(c.Key()) { // the pool takes the place of a deleted one
			listed := func(product string) bool { return p.Product(product) != nil }
			replaced := func(x *fsmpb.Sale) bool { return slices.ContainsFunc(x.Lines, listed) }
			s.contracts().ReplaceSales(c.Key(), replaced)
		}
	}

	if old != nil && !slices.Equal(old.Contracts(), p.Contracts()) {
		s.contracts().NoteFormerPool(p.Name, slices.DeleteFunc(old.Contracts(), p.DrawsOn))
	}
}

func (s *State) moveUseToNewContract(from string, p *Pool) {
	for _, counts := range s.UseOf(p).Products() {
		source := store.Edit(s.UseOfLine(from, counts.Product))
		target := store.Edit(s.UseOfLine(p.Contract, counts.Product))
		source.Used -= counts.Used
		target.Used += counts.Used
		source.standby -= counts.standby
		target.standby += counts.standby
		s.setLineUse(from, counts.Product, source)
		s.setLineUse(p.Contract, counts.Product, target)
		// meterUse reads the new use itself, and must be told the earlier one.
		s.meterUse(p.Contract, counts.Product, target.inUse()-counts.InUse())
		if s.HasRule(rules.MetersHaveDetails) {
			s.meterUse(from, counts.Product, source.inUse()+counts.InUse())
		}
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
		p = store.Edit(p)
		p.Active = cmd.Active
		s.storePool(p)
		s.markRedefined(p, p)
		if !p.Active {
			s.withdrawOffers(p, changed)
		}
		s.markInvitationsStale(p, nil)
		s.WakeContracts(p.Contracts()...)
	}
	return s.poolResult(p, changed), nil
}

// competingPoolsWithQueue returns the other pools whose tickets a changed pool may leave without any chance. They can
// use seats that nobody promises: the shared pools and, by assumption, those with a stock.
func (t *Tables) competingPoolsWithQueue(changed *Pool) (list []*Pool) {
	switch {
	case !t.HasRule(rules.CommandsReachFewTickets):
		for _, key := range changed.Contracts() {
			list = append(list, t.poolsWithQueue(key)...)
		}
	case t.countsSeats(changed):
		for _, product := range changed.Products {
			list = append(list, t.rivalsFor(changed, product.Name)...)
		}
		list = lists.Distinct(list)
	default:
		list = t.poolsWithQueue(changed.Contracts()...)
	}
	return slices.DeleteFunc(list, func(p *Pool) bool { return p.ID == changed.ID || (!p.Shared && p.Stock == nil) })
}

// DropImpossibleTickets drops the tickets that the changed pool could never serve.
func (s *State) DropImpossibleTickets(p *Pool, changed *fsmpb.PoolChanged) {
	if s.postponed != nil {
		s.postponed.pools[p.ID] = true
		return
	}
	s.withdrawDisallowedOffers(p)
	s.WithdrawOffersWithoutSeat(p)
	for _, ticket := range s.PoolTickets(p, s.maxTicketsToCheck()) {
		if s.ticketRefusal(p, ticket) != nil && s.rejectTicket(p, ticket, causeImpossible) {
			countAndListID(&changed.Tickets, &changed.TicketsTotal, ticket.ID)
		}
	}
	s.markInvitationsStale(p, nil)
}

// Pool grants seats of its contracts' products to programs (rules P1 to P7). For example, a pool of size 10 offers cad
// and sim, with a cap of 3 on sim: 10 seats can be in use at once, at most 3 of them for sim. It is immutable.
type Pool struct {
	*fsmpb.Pool        // the operator's definition, with defaults filled in and lists sorted
	ID          uint64 // it is never reused
	Active      bool
	// Ended is set once a command has applied ValidUntilMs (rules P3, D4). PoolHasEnded also looks at the clock.
	Ended     bool
	CreatedMs int64
	Deleting  bool // the last leases and tickets of a deleted pool are being ended
	// Revision is the audit entry that last changed the definition. It grows even if the pool is deleted and recreated.
	Revision   uint64
	Stock      *fsmpb.Stock // nil for a simple pool, which has one contract and no units (rules U1, U2)
	Monitoring *fsmpb.Watch // nil unless the pool mirrors another server (rule O1)
	Oversized  bool         // it follows its contracts and should shrink, but the seats are still in use
	// CompanyDomain is the login domain of the pool's company, by which its seats are counted. Use Domain.
	CompanyDomain person.Domain
	// privateGroups lists, sorted, the definition's groups that can only mean the customer's own (rule M3).
	privateGroups  []string
	lookup         poolLookup // SetPool derives it from the definition
	released       bool       // SetPool derives it too: the pool has expired, and its allotments don't count
	allotmentIndex allotmentIndex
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
		CompanyDomain: string(p.CompanyDomain),
	}
}

// Product returns the pool's product with this name, or nil. The products must be sorted.
func (p *Pool) Product(name string) *fsmpb.PoolProduct {
	if i, found := p.findProduct(name); found {
		return p.Products[i]
	}
	return nil
}

// AddProduct gives an edited pool a product, unless it has one of that name.
func (p *Pool) AddProduct(product *fsmpb.PoolProduct) {
	if i, found := p.findProduct(product.Name); !found {
		p.Products = slices.Insert(p.Products, i, product)
	}
}

func (p *Pool) findProduct(name string) (int, bool) {
	byName := func(x *fsmpb.PoolProduct, name string) int { return cmp.Compare(x.Name, name) }
	return slices.BinarySearchFunc(p.Products, name, byName)
}

func sortProducts(p *fsmpb.Pool) {
	slices.SortFunc(p.Products, func(a, b *fsmpb.PoolProduct) int { return cmp.Compare(a.Name, b.Name) })
}

func (p *Pool) capOf(x *fsmpb.PoolProduct) uint64 { return min(p.Size, cmp.Or(x.Cap, p.Size)) }

// MaxInUse returns the pool's size, or the sum of its caps if that is less (rule P2).
func (p *Pool) MaxInUse() (n uint64) {
	for _, product := range p.Products {
		if product.Cap == 0 || p.Monitoring != nil { // a monitored server doesn't obey licet's caps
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
	return min(cmp.Or(p.ValidUntilMs, c.EndsMs()), c.EndsMs())
}

// PoolHasEnded reports whether the pool is being deleted, has expired, or all its contracts have ended. It is true from
// that moment, even before a command has set Ended.
func (t *Tables) PoolHasEnded(p *Pool) bool {
	c := t.LastContract(p) // the one that ends last
	return p.Ended || p.Deleting || c.Ended || t.Now.WallMs >= p.endsMs(c)
}

// FindPool looks up a pool by name. A pool that is being deleted is not found.
func (t *Tables) FindPool(name string) (*Pool, *fsmpb.Refusal) {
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
	changed.Use = s.CountsOf(p)
	return &fsmpb.Outcome_Pool{Pool: changed}
}

// CountsOf returns the seats in use, offered and awaited in a pool and in each of its products.
func (t *Tables) CountsOf(p *Pool) *fsmpb.PoolUse {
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

// FindExcludedHolders lists who keeps seats but could not get them again. It scans the pool, so it is for dry runs.
func (s *State) FindExcludedHolders(p *Pool, changed *fsmpb.PoolChanged) {
	listed := map[string]bool{}
	previousUser := ""
	for _, l := range s.leasesByUser(p) {
		product := p.Product(l.Product)
		stillAllowed := product != nil && s.HolderOf(p, l).MayUse(product)
		if stillAllowed || l.IsExternal() || l.Standby() != nil {
			continue
		}
		countAndListID(&changed.Leases, &changed.LeasesTotal, l.ID)
		key := p.Domain().Key(l.User)
		if l.User != previousUser && !listed[key] {
			countAndListID(&changed.Users, &changed.UsersTotal, l.User)
		}
		previousUser = l.User
		listed[key] = s.HasRule(rules.ExcludedHoldersCountOnce)
	}
}

func countAndListID[T any](list *[]T, total *uint64, id T) {
	*total++
	if *total <= base.NamedAtOnce {
		*list = append(*list, id)
	}
}

// ReplacePool stores next in place of old, which may be nil, and updates what is derived from the definition.
func (s *State) ReplacePool(old, next *Pool) {
	next.CompanyDomain = s.LoginDomainOf(s.CustomerOf(next.Contract))
	if old == nil {
		s.addPool(next)
		return
	}

	s.markRedefined(old, next)
	firstContractChanged := old.Contract != next.Contract
	hasStock := old.Stock != nil || next.Stock != nil
	s.indexPool(store.Remove, old)
	if firstContractChanged && hasStock {
		s.chargeAllToFirstContract(old)
	}
	s.storePool(next)
	s.indexPool(store.Add, next)
	if old.Pool != next.Pool || old.Domain() != next.Domain() {
		s.reassignLanes(next)
	}
	if firstContractChanged && !hasStock {
		s.moveUseToNewContract(old.Contract, next)
	}
	if !CountsAlike(old, next) && !s.skipsRecount(old, next) {
		s.RecountLimits(next)
	}
	if !reservesAlike(old, next) {
		s.rematchReservations(next)
	}
}

func (s *State) addPool(p *Pool) {
	s.storePool(p)
	s.indexPool(store.Add, p)
	s.markRedefined(p, p) // it frees nothing for other pools
}

// SetPool stores a pool without reindexing it. Use ReplacePool if the definition has changed.
func (s *State) SetPool(p *Pool) {
	s.MarkContractsChanged(p.Contracts()...)
	s.storePool(p)
}

func (s *State) storePool(p *Pool) {
	p.lookup = newPoolLookup(p.Pool)
	p.released = s.releasesSeats(p)
	p.indexAllotments()
	s.PoolTable.Set(&s.Checksum, p.Name, p)
	use := new(PoolUse)
	if old := s.UseOf(p); old != nil {
		use = store.Edit(old)
	}

	var reclassified []*Lease
	if old := use.Pool; old != nil && firstOfSeveral(old) != firstOfSeveral(p) {
		reclassified = s.PoolLeases(p, math.MaxInt)
	}
	for _, l := range reclassified {
		s.indexClass(store.Remove, l)
	}
	use.Pool = p
	s.PoolUses.Set(p.ID, use)
	for _, l := range reclassified {
		s.indexClass(store.Add, l)
	}
}

// firstOfSeveral returns the first contract of a pool that has several, on which the classes of its leases depend.
func firstOfSeveral(p *Pool) string {
	if len(p.MoreContracts) == 0 {
		return ""
	}
	return p.Contract
}

func (t *Tables) indexPool(d store.Direction, p *Pool) {
	for _, key := range p.Contracts() {
		store.UpdateIndex(&t.poolsOf, d, store.OwnedName{Owner: key, Name: p.Name})
		if p.GetFollow() || len(p.MoreContracts) > 0 {
			store.UpdateIndex(&t.dependentPools, d, store.OwnedName{Owner: key, Name: p.Name})
		}
	}
	for _, key := range p.MoreContracts {
		store.UpdateCount(t.links, d, store.NameKey(p.Contract, key), 1)
		store.UpdateCount(t.links, d, store.NameKey(key, p.Contract), 1)
	}
	if d == store.Remove || (p.ValidUntilMs != 0 && !p.Ended) {
		store.UpdateIndex(&t.Deadlines, d, PoolDeadline(p))
	}
	for _, product := range p.Products {
		store.UpdateIndex(&t.byProduct, d, store.OwnedName{Owner: product.Name, Name: p.Name})
		for _, site := range product.Standby {
			store.UpdateIndex(&t.standbyPools, d, store.OwnedName{Owner: site.Name, Name: p.Name})
		}
	}
	store.SetOrDelete(d == store.Add && len(p.Guests) > 0, t.guestPools, p.Name, struct{}{})
	t.countPool(d, p)
	t.LimitCount += int(d) * len(p.Limits)
	for _, name := range p.lookup.groups {
		store.UpdateIndex(&t.groupPools, d, store.OwnedID{Owner: plain.Lower(name), ID: p.ID})
	}
	if d == store.Remove {
		t.EndingPools.Delete(p.Name)
		return
	}
	t.UpdateEndingPools(p)
}

// ContractPools returns the pools of a contract, sorted by name.
func (t *Tables) ContractPools(contract string) []*Pool { return t.poolsIn(t.poolsOf, contract) }

// DependentPools returns the pools of some contracts whose seats depend on the other pools, sorted by name. They are
// those that follow their contracts, or have several.
func (t *Tables) DependentPools(contracts ...string) []*Pool {
	return t.poolsIn(t.dependentPools, contracts...)
}

// poolsIn returns the pools that an index lists under some owners, each of them once.
func (t *Tables) poolsIn(index store.Index[store.OwnedName], owners ...string) []*Pool {
	var names []string
	for _, owner := range owners {
		names = append(names, store.NamesOwnedBy(index, owner)...)
	}
	if len(owners) > 1 {
		names = lists.Distinct(names)
	}
	return lists.Map(names, t.PoolDefinition)
}

func namesOfPools(list []*Pool) []string {
	return lists.Map(list, func(p *Pool) string { return p.Name })
}

// countPool adds a pool to the counts that depend on its definition, or takes it out. For example, with 4 seats in use
// in each pool, a contract's line counts:
//
//	pool                  allotted  promised  in use beyond the promise
//	of size 10            10        10        0
//	reduced to size 3     3         3         1
//	shared, of size 10    10        0         4
//
//nolint:gosec // G115: a quantity, a number of tickets, or a sum of them, is far below 2^63
func (t *Tables) countPool(d store.Direction, p *Pool) {
	sign := int64(d)
	for _, product := range p.Products {
		if len(product.Reservations) == 0 && p.Monitoring == nil {
			continue
		}
		poolUse, productUse := t.UseOf(p).edit(product.Name)
		unused := p.freeReservedSeats(product, productUse.reservedInUse)
		productUse.freeReserved = 0
		if d == store.Add {
			productUse.freeReserved = unused
		}
		store.AddSigned(&poolUse.freeReserved, sign*int64(unused))
		t.setUse(poolUse, productUse)
	}
	for key, allotted := range p.allotments {
		store.UpdateCount(t.linePools, d, store.NameKey(key.contract, key.line), 1)
		lineUse := store.Edit(t.UseOfLine(key.contract, key.line))
		if p.Stock != nil {
			store.AddSigned(&lineUse.poolsWithStock, sign) // the line's pools are then assumed to compete
		}
		if !p.Shared {
			store.AddSigned(&lineUse.promised, sign*int64(allotted))
		}
		t.setLineUse(key.contract, key.line, lineUse)
	}
	t.UseOf(p).eachUsedLine(func(contract, line string, used uint64) {
		lineUse := store.Edit(t.UseOfLine(contract, line))
		unpromised := contracts.Excess(used, p.PromiseIn(contract, line))
		store.AddSigned(lineUse.beyondPromiseCounter(p), sign*int64(unpromised))
		t.setLineUse(contract, line, lineUse)
	})
	// The contracts know of the pool's tickets, so that a seat that another pool frees can be offered to them.
	for _, productUse := range t.UseOf(p).Products() {
		t.countSharedQueue(p, productUse.Product, sign*int64(productUse.Waiting))
		if productUse.Waiting > 0 {
			store.UpdateIndex(&t.productQueues, d, productQueueKey(p, productUse.Product))
		}
	}
	if t.UseOf(p).Waiting > 0 {
		t.indexQueue(d, p)
	}
	if dueMs := p.Stock.GetDueMs(); dueMs != 0 {
		store.UpdateIndex(&t.Deadlines, d, base.Deadline{Ms: dueMs, Kind: base.StockChanges, Name: p.Name})
	}
}
