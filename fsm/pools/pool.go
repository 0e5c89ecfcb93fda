package pools

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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

// NextPool returns a pool with a new definition, and with what it keeps of old, which may be nil. The pool embeds spec,
// so later changes to spec apply to both.
func (t *Tables) NextPool(cmd *fsmpb.PutPool, old *Pool, spec *fsmpb.Pool) *Pool {
	next := &Pool{Pool: spec, CreatedMs: t.Now.WallMs, Revision: t.Counters.LastAuditRow + 1}
	if old == nil {
		next.Wide = t.WideAfter(person.Wide{}, nil, AdmittedPeople(spec))
		return next
	}

	next.Active = old.Active
	next.CreatedMs = old.CreatedMs
	next.ID = old.ID
	next.Monitoring = old.Monitoring
	next.Maintenance = old.Maintenance
	if len(cmd.Pool.Guests) == 0 { // a client that knows nothing of guests must not remove them
		spec.Guests = old.Guests
	}
	next.Wide = t.WideAfter(old.Wide, AdmittedPeople(old.Pool), AdmittedPeople(spec))
	return next
}

// NoteContractsHavePool sets UsedByPool in the pool's contracts. A vendor's shop may send the same order twice, and the
// flag keeps the second one from recreating a pool that has been deleted meanwhile.
func (s *State) NoteContractsHavePool(old, p *Pool) {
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

	if old != nil {
		s.contracts().NotePoolChange(p.Name, old.Contracts(), p.Contracts())
	}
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
	// Maintenance has the windows that have not ended, by their beginning (rule V14).
	Maintenance []*fsmpb.Maintenance
	// CompanyDomain is the login domain of the pool's company, by which its seats are counted. Use Domain.
	CompanyDomain person.Domain
	// Wide has the names that admit their other spellings without a login domain (rule W1).
	Wide person.Wide
	// privateGroups lists, sorted, the definition's groups that can only mean the customer's own (rule M3).
	privateGroups  []string
	Lookup         Lookup // SetPool derives it from the definition
	Released       bool   // SetPool derives it too: the pool has expired, and its allotments don't count
	allotmentIndex allotmentIndex
	store.Hashed
}

// Message returns the pool's record for snapshots and checksums.
func (p *Pool) Message(*store.Encoder) store.Message { return p.Proto() }

// Proto returns the pool as a protobuf record, which shares its memory.
func (p *Pool) Proto() *fsmpb.PoolRecord {
	return &fsmpb.PoolRecord{
		Pool: p.Pool, Id: p.ID, Revision: p.Revision, CreatedMs: p.CreatedMs,
		Active: p.Active, Ended: p.Ended, Deleting: p.Deleting,
		Stock: p.Stock, Watch: p.Monitoring, PrivateGroups: p.privateGroups, Oversized: p.Oversized,
		CompanyDomain: string(p.CompanyDomain), ExactNames: p.Wide.Limited, WideNames: p.Wide.Hashes,
		Maintenance: p.Maintenance,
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
	byName := func(x *fsmpb.PoolProduct, name string) int { return strings.Compare(x.Name, name) }
	return slices.BinarySearchFunc(p.Products, name, byName)
}

func sortProducts(p *fsmpb.Pool) {
	slices.SortFunc(p.Products, func(a, b *fsmpb.PoolProduct) int { return cmp.Compare(a.Name, b.Name) })
}

// CapOf returns the most that a product can have of the pool.
func (p *Pool) CapOf(x *fsmpb.PoolProduct) uint64 { return min(p.Size, cmp.Or(x.Cap, p.Size)) }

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

// ReservationNamed returns a product's reservation, or nil.
func ReservationNamed(product *fsmpb.PoolProduct, name string) *fsmpb.Reservation {
	for _, r := range product.GetReservations() {
		if r.Name == name {
			return r
		}
	}
	return nil
}

// EndsMs returns when the pool ends: at its own expiry or with contract c, whichever is earlier (rules C5, P3).
func (p *Pool) EndsMs(c *contracts.Contract) int64 {
	return min(cmp.Or(p.ValidUntilMs, c.EndsMs()), c.EndsMs())
}

// PoolHasEnded reports whether the pool is being deleted, has expired, or all its contracts have ended. It is true from
// that moment, even before a command has set Ended.
func (t *Tables) PoolHasEnded(p *Pool) bool {
	c := t.LastContract(p) // the one that ends last
	return p.Ended || p.Deleting || c.Ended || t.Now.WallMs >= p.EndsMs(c)
}

// FindPool looks up a pool by name. A pool that is being deleted is not found.
func (t *Tables) FindPool(name string) (*Pool, *fsmpb.Refusal) {
	if p, ok := t.poolTable.Get(name); ok && !p.Deleting {
		return p, nil
	}
	// Validate the name first, because the refusal would record it.
	if err := signed.CheckName("pool", name); err != nil {
		return nil, refusals.BadInput(err)
	}
	return nil, refusals.New(refusals.PoolNotFound, "pool", name)
}

// PoolResult completes the result of a command that has changed a pool.
func (s *State) PoolResult(p *Pool, changed *fsmpb.PoolChanged) fsmpb.Result {
	changed.Pool = p.Proto()
	changed.Use = s.CountsOf(p)
	return &fsmpb.Outcome_Pool{Pool: changed}
}

// CountsOf returns the seats in use, offered and awaited in a pool and in each of its products.
func (t *Tables) CountsOf(p *Pool) *fsmpb.PoolUse {
	total := t.UseOf(p)
	out := &fsmpb.PoolUse{Used: total.InUse(), Offered: total.Offered, Waiting: total.Waiting}
	for _, product := range p.Products {
		counts := total.OfProduct(product.Name)
		out.Products = append(out.Products, &fsmpb.ProductUse{
			Name: product.Name, Used: counts.InUse(),
			Offered: counts.Offered, Borrowed: counts.Borrowed, Waiting: counts.Waiting,
		})
	}
	return out
}

// StorePool is this package's part of seats.State.putPool. It completes next, which no view may be reading.
func (s *State) StorePool(old, next *Pool) {
	if old != nil {
		s.indexPool(store.Remove, old)
	}
	if next != nil {
		s.storeRow(next)
		s.indexPool(store.Add, next)
		return
	}

	s.DeleteRow(&s.poolTable, old.Name)
	s.DeleteEntry(&s.personalPools, old.Name)
	s.DeleteEntry(&s.poolUses, old.ID)
	s.SetObservation(old, nil)
}

func (s *State) storeRow(p *Pool) {
	previous := s.PoolDefinition(p.Name)
	resources := newResourceLookup(p, previous)
	p.Lookup = newPoolLookup(p.Pool)
	p.Lookup.resourceLookup = resources
	p.applyMaintenance()
	p.Released = s.ReleasesSeats(p)
	p.indexAllotments()
	s.SetRow(&s.poolTable, p.Name, p)
	s.SetOrDelete(p.isAboutPeople(), &s.personalPools, p.Name, struct{}{})

	use := new(PoolUse)
	if old := s.UseOf(p); old != nil {
		use = store.Edit(old)
	}
	use.Pool = p
	s.SetEntry(&s.poolUses, p.ID, use)
}

// indexPool adds a stored pool to the indexes and counts, or removes it.
func (s *State) indexPool(d store.Direction, p *Pool) {
	for _, key := range p.Contracts() {
		s.UpdateIndex(&s.poolsOf, d, store.OwnedName{Owner: key, Name: p.Name})
		if p.GetFollow() || len(p.MoreContracts) > 0 {
			s.UpdateIndex(&s.dependentPools, d, store.OwnedName{Owner: key, Name: p.Name})
		}
		if reservesSharedSeats(p.Pool) {
			s.UpdateIndex(&s.reservingPools, d, store.OwnedName{Owner: key, Name: p.Name})
		}
	}
	for _, key := range p.MoreContracts {
		s.UpdateCount(&s.links, d, store.NameKey(p.Contract, key), 1)
		s.UpdateCount(&s.links, d, store.NameKey(key, p.Contract), 1)
	}
	if d == store.Remove || (p.ValidUntilMs != 0 && !p.Ended) {
		s.UpdateIndex(&s.Deadlines, d, PoolDeadline(p))
	}
	if len(p.Maintenance) > 0 {
		s.UpdateIndex(&s.Deadlines, d, p.maintenanceDeadline())
	}
	s.SetOrDelete(d == store.Add && len(p.Seats) > 0, &s.listingPools, p.Name, struct{}{})
	for _, product := range p.Products {
		s.UpdateIndex(&s.byProduct, d, store.OwnedName{Owner: product.Name, Name: p.Name})
		for _, site := range product.Standby {
			s.UpdateIndex(&s.standbyPools, d, store.OwnedName{Owner: site.Name, Name: p.Name})
		}
	}
	s.SetOrDelete(d == store.Add && len(p.Guests) > 0, &s.guestPools, p.Name, struct{}{})
	s.countPool(d, p)
	s.limitCount += int(d) * len(p.Limits)
	for _, name := range p.Lookup.Groups {
		s.UpdateIndex(&s.groupPools, d, store.OwnedID{Owner: plain.Lower(name), ID: p.ID})
	}
}

// ContractPools returns the pools of a contract, sorted by name.
func (t *Tables) ContractPools(contract string) []*Pool { return t.poolsIn(t.poolsOf, contract) }

// DependentPools returns the pools of some contracts whose seats depend on the other pools, sorted by name. They are
// those that follow their contracts, or have several.
func (t *Tables) DependentPools(contracts ...string) []*Pool {
	return t.poolsIn(t.dependentPools, contracts...)
}

// PoolsWithProduct returns the pools that have a product, sorted by name.
func (t *Tables) PoolsWithProduct(product string) []*Pool { return t.poolsIn(t.byProduct, product) }

// ProductsInPools returns the products of the view's pools that pass a test, sorted.
func (t *Tables) ProductsInPools(passes func(pool string) bool) (products []string) {
	if t.OnlyCustomer != "" {
		for _, p := range t.CustomerPools(t.OnlyCustomer) {
			if passes(p.Name) {
				products = append(products, lists.Map(p.Products, (*fsmpb.PoolProduct).GetName)...)
			}
		}
		return lists.SortedSet(products)
	}

	key, ok := store.FirstFrom(t.byProduct, store.OwnedName{})
	for ok {
		next := store.OwnedName{Owner: key.Owner, Name: key.Name + "\x00"}
		if passes(key.Name) {
			products = append(products, key.Owner)
			next = store.OwnedName{Owner: key.Owner + "\x00"}
		}
		key, ok = store.FirstFrom(t.byProduct, next)
	}
	return products
}

// PoolsWithStandbyAt returns the pools that want standby seats at a site, sorted by name.
func (t *Tables) PoolsWithStandbyAt(site string) []*Pool { return t.poolsIn(t.standbyPools, site) }

// AnyPoolHasLimits reports whether seats have to be counted against limits at all.
func (t *Tables) AnyPoolHasLimits() bool { return t.limitCount > 0 }

// AnyPoolHasQueue reports whether a ticket waits anywhere.
func (t *Tables) AnyPoolHasQueue() bool { return t.queues.Keys.Len() > 0 }

// AnyPoolJoinsContracts reports whether any pool has several contracts.
func (t *Tables) AnyPoolJoinsContracts() bool { return t.links.Len() > 0 }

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

// NamesOfPools returns the pools' names, in the same order.
func NamesOfPools(list []*Pool) []string {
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
func (s *State) countPool(d store.Direction, p *Pool) {
	sign := int64(d)
	for _, product := range p.Products {
		if len(product.Reservations) == 0 && p.Monitoring == nil {
			continue
		}
		poolUse, productUse := s.UseOf(p).edit(product.Name)
		unused := p.freeReservedSeats(product, productUse.ReservedInUse)
		productUse.FreeReserved = 0
		if d == store.Add {
			productUse.FreeReserved = unused
		}
		store.AddSigned(&poolUse.FreeReserved, sign*int64(unused))
		s.setUse(poolUse, productUse)
	}
	for key, allotted := range p.allotments {
		s.UpdateCount(&s.linePools, d, store.NameKey(key.contract, key.line), 1)
		lineUse := store.Edit(s.UseOfLine(key.contract, key.line))
		if p.Stock != nil {
			store.AddSigned(&lineUse.poolsWithStock, sign) // the line's pools are then assumed to compete
		}
		if !p.Shared {
			store.AddSigned(&lineUse.Promised, sign*int64(allotted))
		}
		s.SetLineUse(key.contract, key.line, lineUse)
	}
	s.UseOf(p).EachUsedLine(func(contract, line string, used uint64) {
		lineUse := store.Edit(s.UseOfLine(contract, line))
		unpromised := contracts.Excess(used, p.PromiseIn(contract, line))
		store.AddSigned(lineUse.beyondPromiseCounter(p), sign*int64(unpromised))
		s.SetLineUse(contract, line, lineUse)
	})
	// The contracts know of the pool's tickets, so that a seat that another pool frees can be offered to them.
	for _, productUse := range s.UseOf(p).Products() {
		s.countSharedQueue(p, productUse.Product, sign*int64(productUse.Waiting))
		if productUse.Waiting > 0 {
			s.UpdateIndex(&s.productQueues, d, productQueueKey(p, productUse.Product))
		}
	}
	if s.UseOf(p).Waiting > 0 {
		s.indexQueue(d, p)
	}
	if dueMs := p.Stock.GetDueMs(); dueMs != 0 {
		s.UpdateIndex(&s.Deadlines, d, base.Deadline{Ms: dueMs, Kind: base.StockChanges, Name: p.Name})
	}
}

// PoolDeadline returns the entry of Deadlines for a pool's valid_until.
func PoolDeadline(p *Pool) base.Deadline {
	return base.Deadline{Ms: p.ValidUntilMs, Kind: base.PoolEnds, Name: p.Name}
}

// PoolIsDeleting reports whether a pool was deleted but still has leases or tickets.
func (t *Tables) PoolIsDeleting(pool string) bool {
	p, ok := t.poolTable.Get(pool)
	return ok && p.Deleting
}

// TTLRefusal refuses a lease time that a pool doesn't allow. 0 leaves the choice to the pool.
func (p *Pool) TTLRefusal(ttl uint32) *fsmpb.Refusal {
	if ttl != 0 && (ttl < p.TtlMin || ttl > p.TtlMax) {
		return refusals.New(refusals.TTLOutOfBounds, "pool", p.Name,
			"ttl", uint64(ttl), "min", uint64(p.TtlMin), "max", uint64(p.TtlMax))
	}
	return nil
}

// PoolFromProto returns the pool of a snapshot's record, if it can be added to the tables.
func (t *Tables) PoolFromProto(r *fsmpb.PoolRecord) (*Pool, error) {
	p := &Pool{
		Pool:          r.Pool,
		ID:            r.Id,
		Active:        r.Active,
		Ended:         r.Ended,
		CreatedMs:     r.CreatedMs,
		Deleting:      r.Deleting,
		Revision:      r.Revision,
		Stock:         r.Stock,
		Monitoring:    r.Watch,
		Oversized:     r.Oversized,
		Maintenance:   r.Maintenance,
		CompanyDomain: person.Domain(r.CompanyDomain),
		Wide:          person.Wide{Limited: r.ExactNames, Hashes: r.WideNames},
		privateGroups: r.PrivateGroups,
	}
	if _, ok := t.ContractTable.Get(p.GetContract()); !ok {
		return nil, store.Damaged(fmt.Errorf("pool %q of an unknown contract %q", p.GetName(), p.GetContract()))
	}
	for _, key := range p.MoreContracts {
		if _, ok := t.ContractTable.Get(key); !ok || p.Stock == nil {
			return nil, store.Damaged(
				fmt.Errorf("pool %q of an unknown contract %q, or without a stock", p.Name, key))
		}
	}
	if _, ok := t.poolTable.Get(p.Name); ok {
		return nil, store.Damaged(fmt.Errorf("pool %s appears twice", p.Name))
	}
	if t.UseOf(p) != nil || p.ID == 0 || p.ID > t.Counters.LastPool { // every stored pool has seat counts under its id
		return nil, store.Damaged(fmt.Errorf("pool %s has the number %d, which is 0 or already in use", p.Name, p.ID))
	}
	return p, nil
}

// PoolOfRecord returns the pool that a snapshot's record names. what and id identify the record in the error.
func (t *Tables) PoolOfRecord(what string, id any, pool string) (*Pool, error) {
	p, ok := t.poolTable.Get(pool)
	if !ok {
		return nil, store.Damaged(fmt.Errorf("%s %v of an unknown pool %q", what, id, pool))
	}
	return p, nil
}
