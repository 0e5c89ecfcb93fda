package pooling

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// Products returns the products of a contract that programs can check out, sorted. A contract can also have a product
// that serves only as a currency: each seat of another product costs some of its units (rule U2). Such products are
// left out.
func Products(doc *signed.Contract) []string {
	names := slices.Sorted(maps.Keys(doc.Products))
	units := lists.SortedSet(lists.Map(names, func(name string) string { return doc.Terms[name].Uses }))
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(units, name) })
}

// Unpooled returns the products of a contract that no pool takes from it.
func Unpooled(t *seats.Tables, c *contracts.Contract) []string {
	pools := t.ContractPools(c.Key())
	return slices.DeleteFunc(Products(c.Doc), func(product string) bool {
		return slices.ContainsFunc(pools, func(p *seats.Pool) bool { return t.Serves(p, c, product) })
	})
}

// GroupProducts divides products of a contract into groups that fit into one pool each. The products of a pool must
// all be paid for with the same units, or with none (rule U2).
func GroupProducts(doc *signed.Contract, products []string) (groups [][]string) {
	byUnits := map[string][]string{}
	for _, name := range products {
		units := doc.Terms[name].Uses
		byUnits[units] = append(byUnits[units], name)
	}
	for _, units := range slices.Sorted(maps.Keys(byUnits)) {
		groups = slices.AppendSeq(groups, slices.Chunk(byUnits[units], seats.MaxPoolProducts))
	}
	return groups
}

// chargedLines returns the keys of doc.Products to which the seats of some products are charged: the product that
// provides the units, or else the product itself.
func chargedLines(doc *signed.Contract, products []string) []string {
	chargedLine := func(name string) string { return cmp.Or(doc.Terms[name].Uses, name) }
	return lists.SortedSet(lists.Map(products, chargedLine))
}

// Peak returns how many seats or units of some products a revision grants, with all overdrafts and extra seats.
func Peak(doc *signed.Contract, products []string) (n uint64) {
	lines := chargedLines(doc, products)
	for _, name := range lines {
		n += doc.Products[name].Quantity + doc.Products[name].Overdraft
	}
	for _, extra := range doc.Extra {
		if slices.Contains(lines, extra.Product) {
			n += extra.Quantity
		}
	}
	return n
}

// PeakSize returns a size that has room for every present and pending revision of a pool's contracts.
func PeakSize(t *seats.Tables, p *seats.Pool) (size uint64) {
	for _, c := range t.ContractsOfPool(p) {
		var peak uint64
		for revision := c; revision != nil; revision = revision.Next {
			if !revision.HasEnded(t.Now) {
				peak = max(peak, Peak(revision.Doc, productNames(p)))
			}
		}
		size += peak
	}
	return min(size, signed.MaxQuantity)
}
