package pools

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// PoolTerm returns the term of a pool's contracts that ends last, apart from refunded ones.
func (t *Tables) PoolTerm(p *Pool) contracts.Period {
	counts := func(x contracts.Period) bool { return !t.HasRule(rules.EndsFollowTheTimeline) || !x.Revision.IsEmpty() }
	return slices.MaxFunc(lists.Map(t.ContractsOfPool(p), t.TermOf), func(a, b contracts.Period) int {
		return cmp.Or(lists.CompareFlags(counts(a), counts(b)), cmp.Compare(a.UntilMs, b.UntilMs))
	})
}

// Full reports whether all seats are in use, offered or lingering. Reports, pages and metrics share this
// definition. A waiting request or a denial alone doesn't make a pool full.
func Full(used, seats uint64) bool { return seats > 0 && used >= seats }

// ProductStatus is a product of a contract, with totals over the contract's pools.
type ProductStatus struct {
	Name string
	signed.Product
	Promised, Used          uint64 // the seats that are set aside for pools (rule P1), and those in use
	Overpromised, Overdrawn uint64 // by how much each exceeds the bought quantity (rules C4, P7)
}

// Products returns a contract's products by name, with dropped ones that pools still promise or use (rule C4).
func (t *Tables) Products(c *contracts.Contract) []ProductStatus {
	inUse := store.KeysAfter(t.lineUses, store.NameKey(c.Key(), ""))
	names := append(slices.Sorted(maps.Keys(c.Doc.Products)), inUse...)
	return lists.Map(lists.SortedSet(names), func(name string) ProductStatus { return t.ProductOf(c, name) })
}

// ProductOf returns one of Products. Its numbers are 0 if the contract has no such product.
func (t *Tables) ProductOf(c *contracts.Contract, name string) ProductStatus {
	line, _ := c.ProductLine(name)
	lineUse := t.UseOfLine(c.Key(), name)
	return ProductStatus{
		Name: name, Product: line, Promised: lineUse.Promised, Used: lineUse.InUse(),
		Overpromised: contracts.Excess(lineUse.Promised, line.Quantity),
		Overdrawn:    c.Overdrawn(name, lineUse.InUse()),
	}
}

// UsableSeats returns how many seats of a product can be in use at once, or of all products if product is empty.
// Resources that are out of service don't count (rule V7).
func UsableSeats(p *fsmpb.Pool, product string) uint64 {
	size := p.Size
	for _, resource := range p.Seats {
		if resource.GetOutOfService() != "" && size > 0 {
			size--
		}
	}
	return min(cmp.Or((&Pool{Pool: p}).Product(product).GetCap(), size), size)
}

// QueueHasRoom reports whether one more ticket can wait in a pool.
func (t *Tables) QueueHasRoom(name string) bool {
	p, refusal := t.FindPool(name)
	return refusal == nil && t.UseOf(p).Waiting < uint64(p.QueueLimit)
}

// PoolDefinitionsAfter is like Pools, without working out their use.
func (t *Tables) PoolDefinitionsAfter(contract, after string, limit int) []*Pool {
	all := func(yield func(*Pool) bool) { t.AscendPools(after, yield) }
	if contract != "" {
		start := store.OwnedName{Owner: contract, Name: after + "\x00"} // the lowest name greater than after
		poolName := func(k store.OwnedName) (name string, ofContract bool) { return k.Name, k.Owner == contract }
		all = store.RowsBy(t.poolTable, t.poolsOf, start, poolName)
	}
	return lists.UpTo(limit, all)
}

// PoolDefinition returns a pool without working out its use, or nil.
func (t *Tables) PoolDefinition(name string) *Pool {
	return t.poolTable.Row(name)
}

// PoolDefinitions returns all pools in name order, without working out their use.
func (t *Tables) PoolDefinitions() []*Pool {
	if t.OnlyCustomer != "" {
		return t.CustomerPools(t.OnlyCustomer)
	}
	return t.poolTable.Values()
}

// VisiblePoolNames returns the sorted names of a customer's pools, if the tables are filtered for one (OnlyCustomer).
// Otherwise it returns nil, which means all pools. A customer without pools therefore gets an empty list, never nil.
func (t *Tables) VisiblePoolNames() []string {
	if t.OnlyCustomer == "" {
		return nil
	}
	return append([]string{}, NamesOfPools(t.PoolDefinitions())...)
}

// AscendPools visits the view's pools after a name, in order.
func (t *Tables) AscendPools(after string, visit func(*Pool) bool) {
	visitLater := func(p *Pool) bool { return p.Name <= after || visit(p) }
	contracts.AscendForCustomer(t.poolTable, t.OnlyCustomer, t.CustomerPools, after, visitLater)
}

// PoolsOfContracts returns the names of the pools that draw on any of the contracts, sorted.
func (t *Tables) PoolsOfContracts(keys []string) (names []string) {
	for _, key := range lists.SortedSet(slices.Clone(keys)) {
		names = append(names, store.NamesOwnedBy(t.poolsOf, key)...)
	}
	return lists.SortedSet(names)
}

// AllottedByLine returns what a contract gives the pool, by line.
func (p *Pool) AllottedByLine(contract string) (allotted base.Quantities) {
	for key, n := range p.allotments {
		if key.contract == contract && n > 0 {
			allotted = append(allotted, base.Quantity{Name: key.line, N: n})
		}
	}
	slices.SortFunc(allotted, func(a, b base.Quantity) int { return cmp.Compare(a.Name, b.Name) })
	return allotted
}

// DomainIn returns a pool's login domain, or that of the view's company if there is no such pool (rule W1).
func (t *Tables) DomainIn(pool string) person.Domain {
	if p, ok := t.poolTable.Get(pool); ok {
		return p.Domain()
	}
	return t.LoginDomainOf(t.OnlyCustomer)
}

// PoolDomains returns the distinct login domains of the view's pools, including "" if a pool has none.
func (t *Tables) PoolDomains() []person.Domain {
	return lists.SortedSet(lists.Map(t.PoolDefinitions(), (*Pool).Domain))
}

// IsPersonIn reports whether a search for any of the names finds a user of a pool (rule R6). The pool may be unknown.
func (t *Tables) IsPersonIn(pool, user string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		if person.Login(name) != person.Login(user) {
			return false
		}
		p, ok := t.poolTable.Get(pool)
		domain := t.DomainIn(pool)
		return domain.Parse(name).Is(domain.Parse(user)) || ok && p.CompanyDomain.Address(name) == user
	})
}
