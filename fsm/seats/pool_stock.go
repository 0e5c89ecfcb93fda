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

// LastContract returns the contract with which a pool ends.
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

// setQueues notes for each contract of a pool whether tickets wait in it.
func (t *Tables) setQueues(p *Pool, waits bool) {
	for _, key := range p.Contracts() {
		store.UpdateIndex(&t.queues, store.AddIf(waits), store.OwnedName{Owner: key, Name: p.Name})
	}
}

// NeedsStock reports whether a pool needs a stock, which divides its size among its contracts. It does if it has
// several contracts or counts units. old is the stored pool of that name, or nil. A stock stays while seats have
// charges, because only a stock can count them.
func (t *Tables) NeedsStock(old, next *Pool) bool {
	if len(next.MoreContracts) > 0 {
		return true
	}
	if old != nil && len(t.UseOf(old).drawn) > 0 {
		return true
	}
	if next.GetFollow() && (!next.Shared || next.Site != "") {
		// Its size is the sum of all products, which is more than it may be allotted of each.
		return true
	}
	c, ok := t.ContractTable.Get(next.Contract)
	usesUnits := func(x *fsmpb.PoolProduct) bool { return c.Doc.Terms[x.Name].Uses != "" }
	return ok && len(c.Doc.Terms) > 0 && slices.ContainsFunc(next.Products, usesUnits)
}

// fallsShort reports whether a pool promises less than its size. Without its stock, it would promise
// all of it.
func fallsShort(p *Pool, needs []*demand) bool {
	return !p.Shared && slices.ContainsFunc(needs, func(n *demand) bool { return n.kept < n.wants })
}

// demand compares the seats that a pool wants of one line with those that its contracts can give.
type demand struct {
	line  string
	wants uint64
	// contracts lists the contracts that can give some: first those in force, then those to come.
	contracts []*contracts.Contract
	// covered counts the contracts' free seats. kept also counts earlier promises that they no longer cover.
	covered, kept uint64
	// quota is the site's quota if that was too small, or nil.
	quota *contracts.Share
}

// demands returns what a pool wants of each line, in the order of its products. Products with the same
// units have one line.
func (t *Tables) demands(p *Pool) (list []*demand) {
	for _, product := range p.Products {
		ask := &fsmpb.Checkout{Product: product.Name}
		lead := t.contractFor(p, product.Name)
		line := cmp.Or(lead.Doc.Terms[product.Name].Uses, product.Name)
		i := slices.IndexFunc(list, func(need *demand) bool { return need.line == line })
		if i < 0 {
			i = len(list)
			list = append(list, &demand{line: line})
		}
		need := list[i]
		need.wants = min(p.Size, need.wants+cmp.Or(product.Cap, p.Size))
		for _, f := range []fitness{serves, hasNotBegun} {
			for _, c := range t.ContractsOfPool(p) {
				if t.fitness(c, ask) == f && SameSeat(c, lead, product.Name) && !slices.Contains(need.contracts, c) {
					need.contracts = append(need.contracts, c)
				}
			}
		}
	}
	return list
}

// allot divides what a pool wants among its contracts, and returns the stock for next. The promises
// of old, which may be nil, count as free.
func (t *Tables) allot(old, next *Pool) (*fsmpb.Stock, []*demand) {
	stock := new(fsmpb.Stock)
	needs := t.demands(next)
	for _, need := range needs {
		first := len(stock.Allotments)
		for _, c := range need.contracts {
			allotment := &fsmpb.Allotment{Contract: c.Key(), Line: need.line, N: t.availableFor(old, next, c, need)}
			stock.Allotments = append(stock.Allotments, allotment)
			need.covered += allotment.N
		}
		// Seats that a revision has removed stay promised, so that the contract shows its excess (rule C4).
		need.kept = need.covered
		for _, allotment := range stock.Allotments[first:] {
			if !next.Shared && !next.GetFollow() {
				uncovered := contracts.Excess(old.PromiseIn(allotment.Contract, allotment.Line), allotment.N)
				more := min(uncovered, need.wants-need.kept)
				allotment.N += more
				need.kept += more
			}
		}
	}
	for _, product := range next.Products {
		if terms := t.contractFor(next, product.Name).Doc.Terms[product.Name]; terms.Uses != "" {
			stock.Units = terms.Uses
			stock.Costs = append(stock.Costs, &fsmpb.Quantity{Name: product.Name, N: terms.Cost})
		}
	}
	stock.DueMs = t.nextStart(next)
	if old != nil && (t.usesEndedContract(old) || t.stockIsDue(old)) {
		stock.DueMs = t.Now.WallMs
	}
	return stock, needs
}

// nextStart returns when the next of a pool's contracts begins, or 0 if all have.
func (t *Tables) nextStart(p *Pool) (ms int64) {
	for _, c := range t.ContractsOfPool(p) {
		if start := c.StartMs(); start > t.Now.WallMs && (ms == 0 || start < ms) {
			ms = start
		}
	}
	return ms
}

// availableFor returns how much a contract adds to a demand, within the quota of the pool's site (rule
// P8). It notes in the demand if that quota is the limit.
func (t *Tables) availableFor(old, next *Pool, c *contracts.Contract, need *demand) uint64 {
	line, _ := c.ProductLine(need.line)
	free := min(need.wants, line.Quantity+line.Overdraft)
	if !next.Shared {
		promisedByOthers := t.ContractDraw(c.Key(), need.line).promised - old.PromiseIn(c.Key(), need.line)
		free = min(need.wants-need.covered, contracts.Excess(line.Quantity, promisedByOthers))
	}
	quota, limited := t.ShareTable.Get(store.NameKey(c.Key(), next.Site))
	if !limited {
		return free
	}
	_, taken := t.UsedOfQuota(quota)
	unused := contracts.Excess(quota.Products.Get(need.line), taken.Get(need.line))
	if left := t.usedOfQuotaByPool(quota, old).Get(need.line) + unused; left < free {
		free = left
		need.quota = quota
	}
	return free
}

// Restock divides a pool's promises anew after one of its contracts has changed. It returns the pool
// as it is stored then.
func (s *State) Restock(old *Pool) *Pool {
	if old.GetFollow() {
		s.MarkFollowers(FollowMark{Pool: old.Name})
	}
	if old.Stock == nil && !s.NeedsStock(old, old) {
		return old
	}
	next := store.Edit(old)
	stock, needs := s.allot(old, next)
	next.Stock = nil
	if s.NeedsStock(old, next) || fallsShort(next, needs) {
		next.Stock = stock
	}
	same := func(a, b *fsmpb.Allotment) bool { return a.Contract == b.Contract && a.Line == b.Line && a.N == b.N }
	if len(old.MoreContracts) > 0 && s.queues.Keys.Len() > 0 &&
		!slices.EqualFunc(old.Stock.Allotments, stock.Allotments, same) {
		// With other allotments, tickets of any of its contracts may get seats, or lose all chance of them.
		stock.DueMs = s.Now.WallMs
	}
	s.ReplacePool(old, next)
	return next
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
func (s *State) RestockSite(quota *contracts.Share) {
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
