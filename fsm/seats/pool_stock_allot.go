package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file computes a pool's stock, which divides its size among its contracts. For example, a pool of 30 may be
// allotted 20 seats of one contract and 10 of another. Unless the pool is shared, it "promises" these seats, so that no
// other pool can have them.
//
// Each allotment is of one line of a contract. The line is normally the product itself. If a product is priced in
// units, such as 5 credits per seat, the line is that of the credits.

// allot divides what a pool wants among its contracts, and returns the stock for next. The promises
// of old, which may be nil, count as free.
func (t *Tables) allot(old, next *Pool) (*fsmpb.Stock, []*demand) {
	stock := new(fsmpb.Stock)
	demands := t.demands(next)
	for _, d := range demands {
		t.allotDemand(stock, old, next, d)
	}
	t.setUnitCosts(stock, next)
	// At DueMs, the leader's Expire command updates the stock again.
	stock.DueMs = t.nextContractStartMs(next)
	if old != nil && (t.usesEndedContract(old) || t.stockIsDue(old)) {
		// Expire still has to move seats or apply an earlier change, so the new stock is due at once.
		stock.DueMs = t.Now.WallMs
	}
	return stock, demands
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

// fallsShort reports whether an unshared pool was allotted less than it wants. Such a pool must keep its stock, because
// a pool without a stock promises its whole size.
func fallsShort(p *Pool, demands []*demand) bool {
	return !p.Shared && slices.ContainsFunc(demands, func(d *demand) bool { return d.allotted < d.wanted })
}
