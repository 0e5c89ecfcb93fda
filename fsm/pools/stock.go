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
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A stock divides a pool's size among the lines of its contracts. Suppose that a pool of 30 has contracts A and B, with
// 20 seats each. It is allotted 20 of A and 10 of B, which it promises. If it is shared, it is allotted 20 of each, the
// most that it could grant, and promises nothing. A pool without a stock has its whole size from its only contract.
//
// Work that can't be done at once, such as applying the start of a contract, is left to the leader's Expire command,
// which runs when the stock is due.

// MaxMoreContracts is how many contracts a pool can have beside its first (rule U1).
const MaxMoreContracts = 255

// Contracts returns the keys of the pool's contracts, in the order in which it draws on them.
func (p *Pool) Contracts() []string { return append([]string{p.Contract}, p.MoreContracts...) }

// DrawsOn reports whether a contract is one of the pool's. p may be nil.
func (p *Pool) DrawsOn(contract string) bool {
	return p != nil && (p.Contract == contract || slices.Contains(p.MoreContracts, contract))
}

// ContractsOfPool returns the pool's contracts, in the order in which it draws on them.
func (t *Tables) ContractsOfPool(p *Pool) []*contracts.Contract {
	list := append(make([]*contracts.Contract, 0, 1+len(p.MoreContracts)), t.ContractNamed(p.Contract))
	for _, key := range p.MoreContracts {
		list = append(list, t.ContractNamed(key))
	}
	return list
}

// LastContract returns the pool's contract that ends last.
func (t *Tables) LastContract(p *Pool) *contracts.Contract {
	last := t.ContractNamed(p.Contract)
	for _, key := range p.MoreContracts {
		if c := t.ContractNamed(key); c.EndsMs() > last.EndsMs() {
			last = c
		}
	}
	return last
}

// allotments yields how much of each line of each contract a pool promises or, if it is shared, could grant.
func (p *Pool) allotments(yield func(contractLine, uint64) bool) {
	if p.Released {
		return
	}
	if p.Stock == nil {
		for _, product := range p.Products {
			if !yield(contractLine{p.Contract, product.Name}, p.CapOf(product)) {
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

type contractLine struct{ contract, line string }

// allotmentIndex finds the allotments of a large stock.
type allotmentIndex struct {
	stock  *fsmpb.Stock
	byLine map[contractLine]uint64
}

func (p *Pool) indexAllotments() {
	const few = 8
	if len(p.Stock.GetAllotments()) <= few {
		p.allotmentIndex = allotmentIndex{}
	} else if p.allotmentIndex.stock != p.Stock {
		p.allotmentIndex = allotmentIndex{p.Stock, make(map[contractLine]uint64, len(p.Stock.Allotments))}
		for _, x := range p.Stock.Allotments {
			p.allotmentIndex.byLine[contractLine{x.Contract, x.Line}] = x.N
		}
	}
}

// Allotted returns how much of a contract's line the pool is allotted.
func (p *Pool) Allotted(contract, line string) uint64 {
	if p.Released {
		return 0
	}
	switch p.Stock {
	case nil:
		if product := p.Product(line); product != nil && contract == p.Contract {
			return p.CapOf(product)
		}
		return 0
	case p.allotmentIndex.stock: // an edited copy of a pool may have another
		return p.allotmentIndex.byLine[contractLine{contract, line}]
	}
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
	return p.Allotted(contract, line)
}

// NeedsStock reports whether a pool needs a stock, as it does with several contracts, units or uses. old may be nil.
func (t *Tables) NeedsStock(old, next *Pool) bool {
	switch {
	case len(next.MoreContracts) > 0:
		return true
	case old != nil && t.UseOf(old).HasCharges():
		return true // seats in use are still charged to particular contracts, and only a stock can count them
	case next.GetFollow() && (!next.Shared || next.Site != ""):
		// 10 seats of A and 5 of B give the size 15 (rule P11). Without a stock, it would be allotted 15 of each, and
		// keep them from other pools by its promise, or through its site's quota.
		return true
	}
	c, ok := t.ContractTable.Get(next.Contract)
	lacksOwnSeats := func(x *fsmpb.PoolProduct) bool { return c.Doc.Terms[x.Name].Uses != "" || c.Doc.Counts(x.Name) }
	return ok && len(c.Doc.Terms)+len(c.Doc.Uses) > 0 && slices.ContainsFunc(next.Products, lacksOwnSeats)
}

// Allot returns the stock for next, and the demands, which show whether it is enough. old's promises count as free.
func (t *Tables) Allot(old, next *Pool) (*fsmpb.Stock, []*Demand) {
	stock := new(fsmpb.Stock)
	supplies := t.productSupplies(next)
	demands := t.demandsOn(supplies, next)
	t.sortForAllotting(old, next, demands)
	for _, d := range demands {
		t.allotDemand(stock, old, next, d)
	}
	for i, supply := range supplies {
		product := next.Products[i]
		if terms := supply.defining.Doc.Terms[product.Name]; terms.Uses != "" {
			stock.Units = terms.Uses
			stock.Costs = append(stock.Costs, &fsmpb.Quantity{Name: product.Name, N: terms.Cost})
		}
	}
	stock.DueMs = t.NextContractStartMs(next)
	if old != nil && (t.UsesEndedContract(old) || t.StockIsDue(old)) {
		// Expire has yet to restock the pool or to move its leases, and editing the pool must not postpone that.
		stock.DueMs = t.Now.WallMs
	}
	return stock, demands
}

// Demand compares the seats that a pool wants of one line with those that its contracts can give. For the pool of 30:
//
//	                               wanted  covered  allotted
//	unshared                       30      20 + 10  20 + 10
//	unshared, B later reduced to 5 30      20 + 5   20 + 10
//	shared                         30      20 + 20  20 + 20
type Demand struct {
	Line          string
	product       string // the first one that is charged to the line
	Wanted        uint64
	Contracts     []*contracts.Contract // those that can give some: first those in force, then those to come
	covered       uint64                // what they can really give
	allotted      uint64                // covered, plus earlier promises that they no longer cover
	exceededQuota *contracts.SiteQuota  // the site's quota if that was too small, or nil
	// quotaRoom caches what the site's quota of each contract allows the pool. All demands of the pool share it.
	quotaRoom map[string]base.Quantities
}

// Demands returns what a pool wants of each line, in the order of its products. Products with the same units share one.
func (t *Tables) Demands(p *Pool) []*Demand { return t.demandsOn(t.productSupplies(p), p) }

func (t *Tables) demandsOn(supplies []productSupply, p *Pool) (list []*Demand) {
	byLine := map[string]*Demand{}
	quotaRoom := map[string]base.Quantities{}
	for i, product := range p.Products {
		defining := supplies[i].defining
		if defining.Doc.Counts(product.Name) {
			continue
		}
		line := cmp.Or(defining.Doc.Terms[product.Name].Uses, product.Name)
		d := byLine[line]
		if d == nil {
			d = &Demand{Line: line, product: product.Name, quotaRoom: quotaRoom}
			byLine[line] = d
			list = append(list, d)
		}
		d.Wanted = min(p.Size, d.Wanted+cmp.Or(product.Cap, p.Size))

		ask := &fsmpb.Checkout{Product: product.Name}
		for _, required := range []contracts.Fitness{contracts.ServesRequest, contracts.HasNotBegun} {
			for _, c := range supplies[i].listing {
				if t.Fitness(c, ask) == required && contracts.SameSeatDefinition(c, defining, product.Name) {
					lists.AddOnce(&d.Contracts, c)
				}
			}
		}
	}
	return list
}

// productSupply has the contracts of a pool that list one of its products, and the product's DefiningContract.
type productSupply struct {
	listing  []*contracts.Contract
	defining *contracts.Contract
}

// productSupplies returns the supply of each of a pool's products, in their order. It looks each contract up once.
func (t *Tables) productSupplies(p *Pool) []productSupply {
	list := make([]productSupply, len(p.Products))
	for _, c := range t.ContractsOfPool(p) {
		p.eachProductOf(c, func(i int) { list[i].listing = append(list[i].listing, c) })
	}

	last := t.LastContract(p)
	for i, product := range p.Products {
		ask := &fsmpb.Checkout{Product: product.Name}
		list[i].defining = cmp.Or(t.fittest(slices.Values(list[i].listing), ask), last)
	}
	return list
}

// eachProductOf visits the positions of the pool's products that a contract lists. It walks the shorter list.
func (p *Pool) eachProductOf(c *contracts.Contract, visit func(i int)) {
	if len(c.Doc.Products) < len(p.Products) {
		for _, name := range c.ProductNames() {
			if i, found := p.findProduct(name); found {
				visit(i)
			}
		}
		return
	}
	for i, product := range p.Products {
		if _, granted := c.Doc.Products[product.Name]; granted {
			visit(i)
		}
	}
}

func (t *Tables) allotDemand(stock *fsmpb.Stock, old, next *Pool, d *Demand) {
	firstAdded := len(stock.Allotments)
	for _, c := range d.Contracts {
		available := t.availableFor(old, next, c, d)
		stock.Allotments = append(stock.Allotments, &fsmpb.Allotment{Contract: c.Key(), Line: d.Line, N: available})
		d.covered += available
	}
	d.allotted = d.covered
	if next.Shared || next.GetFollow() {
		return // it has no promises to keep, or shrinks with its contracts (rule P11)
	}
	// Keep the old promises, as far as the seats are still wanted. If a vendor reduces a contract from 20 seats to 15,
	// a pool of 20 goes on promising 20, and the contract's status shows that 5 too many are promised (rule C4).
	for _, allotment := range stock.Allotments[firstAdded:] {
		uncovered := contracts.Excess(old.PromiseIn(allotment.Contract, allotment.Line), allotment.N)
		more := min(uncovered, d.Wanted-d.allotted)
		allotment.N += more
		d.allotted += more
	}
}

// NextContractStartMs returns when the next of a pool's contracts starts, or 0.
func (t *Tables) NextContractStartMs(p *Pool) (ms int64) {
	for _, c := range t.ContractsOfPool(p) {
		if start := c.StartMs(); start > t.Now.WallMs && (ms == 0 || start < ms) {
			ms = start
		}
	}
	return ms
}

// availableFor returns what a contract adds to a demand, and sets d.exceededQuota if a quota lowers that (rule P8).
func (t *Tables) availableFor(old, next *Pool, c *contracts.Contract, d *Demand) uint64 {
	line, _ := c.ProductLine(d.Line)
	// A shared pool sets nothing aside, so it may use the whole line, and the overdraft that is allowed beyond it.
	available := min(d.Wanted, line.Quantity+line.Overdraft)
	if !next.Shared {
		// An unshared pool takes only what it still lacks, and can't promise an overdraft (rule P7).
		promisedByOthers := t.UseOfLine(c.Key(), d.Line).Promised - old.PromiseIn(c.Key(), d.Line)
		available = min(d.Wanted-d.covered, contracts.Excess(line.Quantity, promisedByOthers))
	}
	// With a quota of 25, of which this pool has 10 and the site's other pools 12, this pool is allowed 10 + 3.
	quota, limited := t.SiteQuotaTable.Get(store.NameKey(c.Key(), next.Site))
	if !limited {
		return available
	}
	room, cached := d.quotaRoom[c.Key()]
	if !cached {
		_, taken := t.UsedOfQuota(quota)
		room = quota.Products.ExcessOver(taken).Plus(t.usedOfQuotaByPool(quota, old)) // it can keep what it has
		d.quotaRoom[c.Key()] = room
	}
	if allowed := room.Get(d.Line); allowed < available {
		d.exceededQuota = quota
		return allowed
	}
	return available
}

// FallsShort reports whether an unshared pool was allotted less than it wants. Such a pool must keep its stock, because
// a pool without a stock promises its whole size.
func FallsShort(p *Pool, demands []*Demand) bool {
	return !p.Shared && slices.ContainsFunc(demands, func(d *Demand) bool { return d.allotted < d.Wanted })
}

// StockIsDue reports whether a pool's contracts have changed, and Expire has not applied that yet.
func (t *Tables) StockIsDue(p *Pool) bool {
	due := p.Stock.GetDueMs()
	return due != 0 && due <= t.Now.WallMs
}

// DemandsToKeep returns old's demands by line. If a contract has shrunk, the pool may keep what it promised, but may
// not grow. It loses that right if it replaces all its contracts, switches Shared on or off, or has expired.
func (t *Tables) DemandsToKeep(old, next *Pool) map[string]*Demand {
	byLine := map[string]*Demand{}
	if keepsAnyContract(old, next) && old.Shared == next.Shared && !old.Released {
		for _, d := range t.Demands(old) {
			byLine[d.Line] = d
		}
	}
	return byLine
}

func keepsAnyContract(old, next *Pool) bool {
	return slices.ContainsFunc(next.Contracts(), old.DrawsOn)
}

// ContractsRefusal refuses a pool that gains an unknown or ended contract.
func (t *Tables) ContractsRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, key := range next.Contracts() {
		switch c := t.ContractNamed(key); {
		case c == nil:
			return refusals.New(refusals.ContractNotFound, "contract", key)
		case c.HasEnded(t.Now) && !old.DrawsOn(key):
			return c.EndedRefusal()
		}
	}
	return nil
}

func checkMoreContracts(p *fsmpb.Pool) error {
	for i, key := range p.MoreContracts {
		switch err := signed.CheckContractName("more_contracts", key); {
		case err != nil:
			return err
		case key == p.Contract || slices.Contains(p.MoreContracts[:i], key):
			return fmt.Errorf("more_contracts: the pool has contract %s twice", key)
		case contracts.VendorOf(key) != contracts.VendorOf(p.Contract):
			return fmt.Errorf("more_contracts: %s and %s belong to different vendors; give each vendor its own pool",
				p.Contract, key)
		}
	}
	return nil
}

// CountingRefusal checks that one size can count all the products and contracts of a pool. A pool can't combine a
// contract that counts users with one that counts hosts, or a product that costs units with one that doesn't. Only what
// the pool gains is checked, so it may keep the combinations that it already had.
func (t *Tables) CountingRefusal(old, next *Pool) *fsmpb.Refusal {
	var units []string // for each product, the units in which its seats are paid, or ""
	gainsProduct := old == nil
	keepsContract := keepsAnyContract(old, next)
	supplies := t.productSupplies(next)
	for i, product := range next.Products {
		hadProduct := keepsContract && old.Product(product.Name) != nil
		if refusal := t.productCountingRefusal(old, next, supplies[i], product.Name, hadProduct); refusal != nil {
			return refusal
		}
		units = append(units, supplies[i].defining.Doc.Terms[product.Name].Uses)
		gainsProduct = gainsProduct || !hadProduct
	}
	if first := slices.IndexFunc(units, func(name string) bool { return name != "" }); first >= 0 && gainsProduct {
		for i, product := range next.Products {
			needsNoUnits := product.Name == units[first] || supplies[i].defining.Doc.Counts(product.Name)
			if units[i] != units[first] && !needsNoUnits { // the units are a product too
				return refusals.BadInputf("products: %s costs units of %s and %s does not, so they can't share a pool size; "+
					"give each its own pool", next.Products[first].Name, units[first], product.Name)
			}
		}
	}
	for _, c := range t.ContractsOfPool(next) {
		grants := func(x *fsmpb.PoolProduct) bool { _, ok := c.Doc.Products[x.Name]; return ok }
		if !old.DrawsOn(c.Key()) && !slices.ContainsFunc(next.Products, grants) {
			return refusals.New(refusals.ProductNotGranted, "contract", c.Key(), "product", next.Products[0].Name)
		}
	}
	return nil
}

func (t *Tables) productCountingRefusal(
	old, next *Pool, supply productSupply, product string, hadProduct bool,
) *fsmpb.Refusal {
	lead := supply.defining
	if _, granted := lead.Doc.Products[product]; !granted && !hadProduct {
		return refusals.New(refusals.ProductNotGranted, "contract", strings.Join(next.Contracts(), " or "),
			"product", product)
	}
	for _, c := range supply.listing {
		if c.HasEnded(t.Now) || contracts.SameSeatDefinition(c, lead, product) {
			continue
		}
		if alreadyCombined := hadProduct && old.DrawsOn(c.Key()) && old.DrawsOn(lead.Key()); !alreadyCombined {
			return refusals.BadInputf("more_contracts: product %s has a different model, seat, sessions or units "+
				"in %s and %s; give each contract its own pool", product, lead.Key(), c.Key())
		}
	}
	return nil
}

// DemandRefusal refuses a pool that wants more of a line than its contracts or its site's quota have, or that gives up
// a contract without which it can't keep its promise. A reduction always passes.
func (t *Tables) DemandRefusal(old, next *Pool, d, oldDemand *Demand) *fsmpb.Refusal {
	if next.GetFollow() || next.Released {
		return nil // it takes what its contracts have left, or nothing
	}
	var oldWanted, oldPromise uint64
	if oldDemand != nil {
		oldWanted = oldDemand.Wanted
		promiseIn := func(c *contracts.Contract) uint64 { return old.PromiseIn(c.Key(), d.Line) }
		oldPromise = lists.Sum(oldDemand.Contracts, promiseIn)
	}
	// Nobody has chosen the promise of a following pool, so that goes with its contract.
	wasFollowing := oldDemand != nil && old.GetFollow() && t.HasRule(rules.FollowersDropContracts)
	keepsPromise := wasFollowing || d.allotted >= min(d.Wanted, oldPromise)
	if d.covered >= d.Wanted || (keepsPromise && d.Wanted <= oldWanted) {
		return nil
	}
	if quota := d.exceededQuota; quota != nil {
		_, taken := t.UsedOfQuota(quota)
		limit := quota.Products.Get(d.Line)
		asked := max(taken.Get(d.Line), limit) + d.Wanted - d.covered // the quota that the site would need
		return refusals.New(refusals.ShareExceeded, "contract", quota.Contract, "site", quota.Site,
			"line", d.Line, "asked", asked, "max", limit)
	}
	if next.Shared {
		return nil // it promises nothing, so it may want more than its contracts have
	}
	var promised, quantity uint64
	for _, c := range d.Contracts {
		line, _ := c.ProductLine(d.Line)
		promised += t.UseOfLine(c.Key(), d.Line).Promised
		quantity += line.Quantity
	}
	return ExhaustedRefusal(strings.Join(next.Contracts(), " + "), d.Line, d.Wanted, d.covered, promised, quantity)
}
