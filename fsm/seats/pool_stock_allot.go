package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file computes a pool's stock, which says how many seats the pool gets of each of its contracts. Suppose that a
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
