package pools

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
)

// EarlierMaxContracts and earlierMaxProducts are the limits of a pool before rules.LimitsFitLargeCustomers.
const EarlierMaxContracts, earlierMaxProducts = 16, 256

// MaxPoolLines limits a pool's products, each counted once for every contract of the pool that grants it. The stock has
// an allotment for each, and every change of the pool computes and records them all.
const MaxPoolLines = 40_000

// PoolProductLimit returns how many products a pool can have.
func (t *Tables) PoolProductLimit() int { return t.RaisedLimit(earlierMaxProducts, MaxPoolProducts) }

// ValidPool is NormalisePool for a definition that must also be within the cluster's limits.
func (t *Tables) ValidPool(definition *fsmpb.Pool) (*fsmpb.Pool, error) {
	if err := t.CheckPoolLimits(definition, nil); err != nil {
		return nil, err
	}
	return NormalisePool(definition)
}

// CheckPoolLimits checks the numbers of a pool's contracts, products and lines (rule U1). arriving is a revision that
// one of the contracts is about to get, or nil.
func (t *Tables) CheckPoolLimits(p *fsmpb.Pool, arriving *contracts.Contract) error {
	contractCount, productCount := 1+len(p.GetMoreContracts()), len(p.GetProducts())
	err := cmp.Or(
		t.CheckRaisedLimit("contracts in a pool", contractCount, EarlierMaxContracts, MaxMoreContracts+1),
		t.CheckRaisedLimit("products in a pool", productCount, earlierMaxProducts, MaxPoolProducts))
	if err != nil || contractCount*productCount <= MaxPoolLines {
		return err
	}
	lines := t.countLines(p, arriving)
	return plain.ErrorIf(lines > MaxPoolLines, "pool %.64s would have %d contract lines "+
		"(one for each of its products in each of its contracts), but the limit is %d", p.Name, lines, MaxPoolLines)
}

// countLines counts each contract with its largest revision, because nothing can refuse the start of a pending one.
func (t *Tables) countLines(p *fsmpb.Pool, arriving *contracts.Contract) (total int) {
	pool := &Pool{Pool: &fsmpb.Pool{Products: slices.Clone(p.Products)}}
	sortProducts(pool.Pool) // p may not be normalised yet

	linesOf := func(c *contracts.Contract) (most int) {
		for ; c != nil; c = c.Next {
			n := 0
			pool.eachProductOf(c, func(int) { n++ })
			most = max(most, n)
		}
		return most
	}
	for _, key := range (&Pool{Pool: p}).Contracts() {
		n := linesOf(t.ContractNamed(key))
		if arriving != nil && arriving.Key() == key {
			n = max(n, linesOf(arriving))
		}
		total += n
	}
	return total
}

// EachPoolLimitUse reports this package's entries of fsm.View.LimitUses.
func (t *Tables) EachPoolLimitUse(add func(what, fullest string, used, limit int, next string)) {
	pools := t.poolTable.Values()
	name, n := lists.Fullest(pools, func(p *Pool) int { return 1 + len(p.MoreContracts) })
	add("contracts in a pool", name, n, t.RaisedLimit(EarlierMaxContracts, MaxMoreContracts+1), refusals.FewerContracts)
	name, n = lists.Fullest(pools, func(p *Pool) int { return len(p.Products) })
	add("products in a pool", name, n, t.PoolProductLimit(), refusals.FewerProducts)
	name, n = lists.Fullest(pools, func(p *Pool) int { return t.countLines(p.Pool, nil) })
	add("contract lines in a pool", name, n, MaxPoolLines, refusals.FewerContracts)
}
