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

// A pool with several contracts, or with products that are priced in units, has a stock. The stock is a list of
// allotments, each of which says how much the pool has of one product (line) of one contract. An unshared pool
// "promises" its allotments, so no other pool can have them. For example, a pool of 30 may promise 20 seats of one
// contract and 10 of another.
//
// A product is priced in units if each of its seats costs some of another line, such as 5 "credits". The pool is then
// allotted credits instead of seats.
//
// A pool that "follows" its contracts takes its size and products from what the customer has bought (rule P11). A
// stock is "due" when the leader's Expire command has to apply a change of the contracts, such as the start of one.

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
		// A following pool with 10 seats of A and 5 of B has the size 15. Without a stock, it would be allotted 15 of
		// each product.
		return true
	}
	c, ok := t.ContractTable.Get(next.Contract)
	usesUnits := func(x *fsmpb.PoolProduct) bool { return c.Doc.Terms[x.Name].Uses != "" }
	return ok && len(c.Doc.Terms) > 0 && slices.ContainsFunc(next.Products, usesUnits)
}

// fallsShort reports whether an unshared pool was allotted less than it wants. Such a pool must keep its stock, because
// a pool without a stock promises its whole size.
func fallsShort(p *Pool, demands []*demand) bool {
	return !p.Shared && slices.ContainsFunc(demands, func(d *demand) bool { return d.allotted < d.wanted })
}

// demand compares the seats that a pool wants of one line with those that its contracts can give.
type demand struct {
	line   string
	wanted uint64
	// contracts lists the contracts that can give some: first those in force, then those to come.
	contracts []*contracts.Contract
	// covered is how much of wanted the contracts have available.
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
	for _, wanted := range []fitness{servesRequest, hasNotBegun} {
		for _, c := range t.ContractsOfPool(p) {
			suitable := t.fitness(c, request) == wanted && SameSeatDefinition(c, defining, product)
			if suitable && !slices.Contains(d.contracts, c) {
				d.contracts = append(d.contracts, c)
			}
		}
	}
}

// allot divides what a pool wants among its contracts, and returns the stock for next. The promises
// of old, which may be nil, count as free.
func (t *Tables) allot(old, next *Pool) (*fsmpb.Stock, []*demand) {
	stock := new(fsmpb.Stock)
	demands := t.demands(next)
	for _, d := range demands {
		t.allotDemand(stock, old, next, d)
	}
	t.setUnitCosts(stock, next)
	stock.DueMs = t.nextContractStartMs(next)
	if old != nil && (t.usesEndedContract(old) || t.stockIsDue(old)) {
		// Expire still has to move seats or apply an earlier change, so the new stock is due at once.
		stock.DueMs = t.Now.WallMs
	}
	return stock, demands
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
	// A shared pool promises nothing, and a following pool shrinks with its contracts.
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
	// A shared pool may use the whole line. Any other pool gets only what no other pool has promised.
	free := min(d.wanted, line.Quantity+line.Overdraft)
	if !next.Shared {
		promisedByOthers := t.UseOfLine(c.Key(), d.line).promised - old.PromiseIn(c.Key(), d.line)
		free = min(d.wanted-d.covered, contracts.Excess(line.Quantity, promisedByOthers))
	}
	quota, limited := t.ShareTable.Get(store.NameKey(c.Key(), next.Site))
	if !limited {
		return free
	}
	_, taken := t.UsedOfQuota(quota)
	unused := contracts.Excess(quota.Products.Get(d.line), taken.Get(d.line))
	ownPart := t.usedOfQuotaByPool(quota, old).Get(d.line) // the pool can have again what it has now
	if allowed := ownPart + unused; allowed < free {
		free = allowed
		d.exceededQuota = quota
	}
	return free
}

// Restock divides a pool's promises anew after one of its contracts has changed. It returns the pool
// as it is stored then.
func (s *State) Restock(old *Pool) *Pool {
	if old.GetFollow() {
		s.SchedulePoolUpdate(FollowMark{Pool: old.Name}) // the pool is resized at the end of the command
	}
	if old.Stock == nil && !s.NeedsStock(old, old) {
		return old
	}
	next := store.Edit(old)
	stock, demands := s.allot(old, next)
	if s.restockAffectsQueues(old, stock) {
		// Have Expire check the queues at once.
		stock.DueMs = s.Now.WallMs
	}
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
