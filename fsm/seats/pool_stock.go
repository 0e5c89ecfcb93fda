package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// A pool with several contracts has a stock, which divides its size among them. For example, a pool of 30 may be
// allotted 20 seats of one contract and 10 of another. Each allotment is of one line, which is one product of a
// contract. A pool also needs a stock if its products are priced in units, such as 5 credits per seat.
//
// A pool normally "promises" its allotments, so that no other pool can have them. A shared pool promises nothing, and
// competes with other pools for the remaining seats.

// MaxMoreContracts is how many contracts a pool can have beside its first (rule U1).
const MaxMoreContracts = 15

// Contracts returns the keys of the pool's contracts, in the order in which it draws on them.
func (p *Pool) Contracts() []string { return append([]string{p.Contract}, p.MoreContracts...) }

// DrawsOn reports whether a contract is one of the pool's.
func (p *Pool) DrawsOn(contract string) bool {
	return p.Contract == contract || slices.Contains(p.MoreContracts, contract)
}

// ContractsOfPool returns the pool's contracts, in the order in which it draws on them.
func (t *Tables) ContractsOfPool(p *Pool) []*contracts.Contract {
	return lists.Map(p.Contracts(), t.ContractNamed)
}

// LastContract returns the pool's contract that ends last.
func (t *Tables) LastContract(p *Pool) *contracts.Contract {
	last, _ := t.ContractTable.Get(p.Contract)
	for _, key := range p.MoreContracts {
		if c, _ := t.ContractTable.Get(key); c.EndsMs() > last.EndsMs() {
			last = c
		}
	}
	return last
}

// allotments yields how much of each line of each contract a pool promises or, if it is shared, could grant.
// A pool without a stock has all of it from its one contract.
func (p *Pool) allotments(yield func(contractLine, uint64) bool) {
	if p.Stock == nil {
		for _, product := range p.Products {
			if !yield(contractLine{p.Contract, product.Name}, p.capOf(product)) {
				return
			}
		}
		return
	}
	for _, allotment := range p.Stock.GetAllotments() {
		if !yield(contractLine{allotment.Contract, allotment.Line}, allotment.N) {
			return
		}
	}
}

// contractLine names a product of a contract to which seats or units are charged.
type contractLine struct{ contract, line string }

// allotted returns one of a pool's allotments.
func (p *Pool) allotted(contract, line string) uint64 {
	for key, n := range p.allotments {
		if key == (contractLine{contract, line}) {
			return n
		}
	}
	return 0
}

// PromiseIn returns how much of a contract's line a pool promises (rule P1). p may be nil.
func (p *Pool) PromiseIn(contract, line string) uint64 {
	if p == nil || p.Shared {
		return 0
	}
	return p.allotted(contract, line)
}

// indexQueueByContract updates the index that lists, for each contract, the pools in which tickets wait.
func (t *Tables) indexQueueByContract(p *Pool, hasQueue bool) {
	for _, key := range p.Contracts() {
		store.UpdateIndex(&t.queues, store.AddIf(hasQueue), store.OwnedName{Owner: key, Name: p.Name})
	}
}

// NeedsStock reports whether a pool needs a stock, which divides its size among its contracts. It does if it has
// several contracts or counts units. old is the stored pool of that name, or nil.
func (t *Tables) NeedsStock(old, next *Pool) bool {
	if len(next.MoreContracts) > 0 {
		return true
	}
	if old != nil && len(t.UseOf(old).chargedByLine) > 0 {
		// Seats in use are still charged to particular contracts, and only a stock can count them.
		return true
	}
	// Allotments limit other pools if they are promised, or if they count against a site's quota.
	limitsOtherPools := !next.Shared || next.Site != ""
	if next.GetFollow() && limitsOtherPools {
		// The pool's size follows what the customer has bought (rule P11): 10 seats of A and 5 of B give the size 15.
		// Without a stock, it would be allotted 15 of each product.
		return true
	}
	c, ok := t.ContractTable.Get(next.Contract)
	usesUnits := func(x *fsmpb.PoolProduct) bool { return c.Doc.Terms[x.Name].Uses != "" }
	return ok && len(c.Doc.Terms) > 0 && slices.ContainsFunc(next.Products, usesUnits)
}

// This part computes a pool's stock, which says how many seats the pool gets of each of its contracts. Suppose that a
// pool of 30 has contracts A and B, with 20 seats each:
//
//	pool      A   B   meaning of the allotments
//	unshared  20  10  the pool "promises" these seats, so that no other pool can have them
//	shared    20  20  the most that the pool could grant of each contract; nothing is set aside
//
// Each allotment is of one line of a contract. The line is normally the product itself. If a product is priced in
// units, such as 5 credits per seat, the line is that of the credits, and the pool's size and all amounts are credits.
//
// A pool with one contract and no units normally stores no stock, and its whole size counts towards that contract. In
// all functions, old is the pool before a change, or nil for a new pool, and next is the pool afterwards.

// allot returns the stock for next, and the demands, which tell the caller whether the contracts have enough seats. The
// promises of old count as free.
func (t *Tables) allot(old, next *Pool) (*fsmpb.Stock, []*demand) {
	stock := new(fsmpb.Stock)
	demands := t.demands(next)
	for _, d := range demands {
		t.allotDemand(stock, old, next, d)
	}
	t.setUnitCosts(stock, next)
	// When a contract starts or ends, the leader's Expire command recomputes the stock, and moves leases off ended
	// contracts. DueMs schedules that work.
	stock.DueMs = t.nextContractStartMs(next)
	if old != nil && (t.usesEndedContract(old) || t.stockIsDue(old)) {
		// That work is still outstanding for the old pool, and editing the pool must not postpone it.
		stock.DueMs = t.Now.WallMs
	}
	return stock, demands
}

// demand compares the seats that a pool wants of one line with those that its contracts can give. For the pool of 30:
//
//	                               wanted  covered  allotted
//	unshared                       30      20 + 10  20 + 10
//	unshared, B later reduced to 5 30      20 + 5   20 + 10 (see keepEarlierPromises)
//	shared                         30      20 + 20  20 + 20
type demand struct {
	line   string
	wanted uint64
	// contracts lists the contracts that can give some: first those in force, then those to come.
	contracts []*contracts.Contract
	// covered is the sum of what the contracts can really give.
	covered uint64
	// allotted is covered plus the pool's earlier promises that the contracts no longer cover.
	allotted uint64
	// exceededQuota is the site's quota if that was too small, or nil.
	exceededQuota *contracts.SiteQuota
}

// demands returns what a pool wants of each line, in the order of its products. Products with the same
// units have one line.
func (t *Tables) demands(p *Pool) (list []*demand) {
	for _, product := range p.Products {
		defining := t.definingContract(p, product.Name)
		units := defining.Doc.Terms[product.Name].Uses // empty unless the product is priced in units
		line := cmp.Or(units, product.Name)
		i := slices.IndexFunc(list, func(d *demand) bool { return d.line == line })
		if i < 0 {
			i = len(list)
			list = append(list, &demand{line: line})
		}
		d := list[i]
		productLimit := cmp.Or(product.Cap, p.Size)
		d.wanted = min(p.Size, d.wanted+productLimit)
		t.addContractsToDemand(d, p, product.Name, defining)
	}
	return list
}

// addContractsToDemand adds the pool's contracts that grant a product now, and then those that will grant it later.
// defining is the contract that says what a seat of the product is. Contracts with another kind of seat are left out.
func (t *Tables) addContractsToDemand(d *demand, p *Pool, product string, defining *contracts.Contract) {
	request := &fsmpb.Checkout{Product: product}
	for _, requiredFitness := range []fitness{servesRequest, hasNotBegun} {
		for _, c := range t.ContractsOfPool(p) {
			suitable := t.fitness(c, request) == requiredFitness && SameSeatDefinition(c, defining, product)
			if suitable && !slices.Contains(d.contracts, c) {
				d.contracts = append(d.contracts, c)
			}
		}
	}
}

// allotDemand adds to the stock one allotment from each of a demand's contracts, and sets d.covered and d.allotted.
func (t *Tables) allotDemand(stock *fsmpb.Stock, old, next *Pool, d *demand) {
	firstAdded := len(stock.Allotments)
	for _, c := range d.contracts {
		available := t.availableFor(old, next, c, d)
		stock.Allotments = append(stock.Allotments, &fsmpb.Allotment{Contract: c.Key(), Line: d.line, N: available})
		d.covered += available
	}
	d.allotted = d.covered
	// A shared pool has no promises to keep, and a pool with Follow set shrinks with its contracts (rule P11).
	if !next.Shared && !next.GetFollow() {
		d.keepEarlierPromises(old, stock.Allotments[firstAdded:])
	}
}

// setUnitCosts records in the stock which units a pool counts, if any, and how many a seat of each product costs.
func (t *Tables) setUnitCosts(stock *fsmpb.Stock, p *Pool) {
	for _, product := range p.Products {
		if terms := t.definingContract(p, product.Name).Doc.Terms[product.Name]; terms.Uses != "" {
			stock.Units = terms.Uses
			stock.Costs = append(stock.Costs, &fsmpb.Quantity{Name: product.Name, N: terms.Cost})
		}
	}
}

// keepEarlierPromises raises the demand's allotments to what the old pool promised, as far as the seats are still
// wanted. If a vendor reduces a contract from 20 seats to 15, a pool of 20 thus goes on promising 20, and the
// contract's status shows that 5 too many are promised (rule C4).
func (d *demand) keepEarlierPromises(old *Pool, allotments []*fsmpb.Allotment) {
	for _, allotment := range allotments {
		uncovered := contracts.Excess(old.PromiseIn(allotment.Contract, allotment.Line), allotment.N)
		more := min(uncovered, d.wanted-d.allotted)
		allotment.N += more
		d.allotted += more
	}
}

// nextContractStartMs returns when the next of a pool's contracts begins, or 0 if all have.
func (t *Tables) nextContractStartMs(p *Pool) (ms int64) {
	for _, c := range t.ContractsOfPool(p) {
		if start := c.StartMs(); start > t.Now.WallMs && (ms == 0 || start < ms) {
			ms = start
		}
	}
	return ms
}

// availableFor returns how much a contract adds to a demand, within the quota of the pool's site (rule
// P8). If that quota lowers the result, availableFor also sets d.exceededQuota.
func (t *Tables) availableFor(old, next *Pool, c *contracts.Contract, d *demand) uint64 {
	line, _ := c.ProductLine(d.line)
	// A shared pool sets nothing aside, so it may use the whole line, and the overdraft that is allowed beyond it.
	available := min(d.wanted, line.Quantity+line.Overdraft)
	if !next.Shared {
		// An unshared pool takes only what it still lacks (10 of B), from the seats that no other pool has promised. An
		// overdraft can't be promised (rule P7).
		promisedByOthers := t.UseOfLine(c.Key(), d.line).promised - old.PromiseIn(c.Key(), d.line)
		available = min(d.wanted-d.covered, contracts.Excess(line.Quantity, promisedByOthers))
	}
	// A site's quota limits all its pools together. With a quota of 25, of which this pool has 10 and others 12, this
	// pool is allowed 10 + 3. ShareTable has the quotas, and is unrelated to shared pools.
	quota, limited := t.ShareTable.Get(store.NameKey(c.Key(), next.Site))
	if !limited {
		return available
	}
	_, taken := t.UsedOfQuota(quota) // the first result counts named users
	unused := contracts.Excess(quota.Products.Get(d.line), taken.Get(d.line))
	ownPart := t.usedOfQuotaByPool(quota, old).Get(d.line) // the pool can have again what it has now
	if allowed := ownPart + unused; allowed < available {
		available = allowed
		d.exceededQuota = quota
	}
	return available
}

// fallsShort reports whether an unshared pool was allotted less than it wants. Such a pool must keep its stock, because
// a pool without a stock promises its whole size.
func fallsShort(p *Pool, demands []*demand) bool {
	return !p.Shared && slices.ContainsFunc(demands, func(d *demand) bool { return d.allotted < d.wanted })
}

// A pool's stock divides its size among its contracts, in allotments: a pool of 15 may have 10 seats from contract A
// and 5 from B. A simple pool has a nil stock, and claims its whole size from its only contract. NeedsStock says when
// that won't do, for example with several contracts.
//
// This part updates the stock after a change. Work that can't be done at once, such as applying the start of a
// contract, is left to the leader's Expire command, which runs when the stock is "due".

// Restock computes a pool's stock again after one of its contracts has changed. It returns the updated pool.
func (s *State) Restock(old *Pool) *Pool {
	// With Follow, the pool's size depends on what the customer has bought (rule P11).
	if old.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Pool: old.Name}) // the pool is resized at the end of the command
	}
	// NeedsStock takes the stored pool and its new definition. The definition doesn't change here, so both are alike.
	if old.Stock == nil && !s.NeedsStock(old, old) {
		return old
	}
	next := store.Edit(old)
	stock, demands := s.allot(old, next) // demands say what the pool wants of each product, and what it got
	if s.restockAffectsQueues(old, stock) {
		// Have Expire check the queues at once. The pool has several contracts, so this stock is kept below.
		stock.DueMs = s.Now.WallMs
	}
	// Drop a stock that is no longer needed, unless the contract falls short: a pool of 15 that was allotted only 10
	// would claim all 15 without it.
	next.Stock = nil
	if s.NeedsStock(old, next) || fallsShort(next, demands) {
		next.Stock = stock
	}
	s.ReplacePool(old, next)
	return next
}

// restockAffectsQueues reports whether a new stock changes the allotments of a pool with several contracts while
// tickets wait. Tickets in any pool of those contracts may then get seats, or lose all chance of them.
func (t *Tables) restockAffectsQueues(old *Pool, stock *fsmpb.Stock) bool {
	ticketsWait := t.queues.Keys.Len() > 0
	if len(old.MoreContracts) == 0 || !ticketsWait {
		return false
	}
	same := func(a, b *fsmpb.Allotment) bool { return a.Contract == b.Contract && a.Line == b.Line && a.N == b.N }
	return !slices.EqualFunc(old.Stock.Allotments, stock.Allotments, same)
}

// setStockDue sets when Expire next applies changes of a pool's contracts, and returns the pool as it is stored then.
func (s *State) setStockDue(old *Pool, ms int64) *Pool {
	next := store.Edit(old)
	next.Stock = &fsmpb.Stock{
		Allotments: old.Stock.Allotments, Units: old.Stock.Units, Costs: old.Stock.Costs, DueMs: ms,
	}
	s.Deadlines.Keys.Delete(base.Deadline{Ms: old.Stock.DueMs, Kind: base.StockChanges, Name: old.Name})
	s.SetPool(next)
	if ms != 0 {
		s.Deadlines.Keys.Set(base.Deadline{Ms: ms, Kind: base.StockChanges, Name: old.Name})
	}
	return next
}

// stockIsDue reports whether a pool's contracts have changed, and Expire has not applied that yet.
func (t *Tables) stockIsDue(p *Pool) bool {
	due := p.Stock.GetDueMs()
	return due != 0 && due <= t.Now.WallMs
}

// RestockSite restocks the pools that a changed quota limits.
func (s *State) RestockSite(quota *contracts.SiteQuota) {
	for _, p := range s.ContractPools(quota.Contract) {
		if p.Stock != nil && p.Site == quota.Site {
			p = s.Restock(p)
			s.DropImpossibleTickets(p, new(fsmpb.PoolChanged))
			s.WakeContracts(p.Contracts()...)
		}
	}
}

// RestockAll restocks all pools after the clock was set back, because contracts may be waiting for
// their start again (rule D5).
func (s *State) RestockAll() {
	for _, name := range s.PoolTable.Rows.Keys() {
		if p, _ := s.PoolTable.Get(name); p.Stock != nil {
			p = s.Restock(p)
			s.withdrawDisallowedOffers(p)
			s.WakeContracts(p.Contracts()...)
		}
	}
}
