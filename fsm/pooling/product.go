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

// A contract has a line in doc.Products for each product. Some lines serve only as a currency: for example, each seat
// of "solver" may cost three units of the line "credits". doc.Terms["solver"].Uses is then "credits". For a product
// with seats of its own, Uses is empty (rule U2).

// Products returns the products of a contract that programs can check out, sorted. It leaves out the currencies.
func Products(doc *signed.Contract) []string {
	names := slices.Sorted(maps.Keys(doc.Products))
	currencyOf := func(name string) string { return doc.Terms[name].Uses }
	currencies := lists.SortedSet(lists.Map(names, currencyOf))
	isCurrency := func(name string) bool { return slices.Contains(currencies, name) }
	return slices.DeleteFunc(names, isCurrency)
}

// UnpooledProducts returns the products of a contract that no pool takes from it.
func UnpooledProducts(t *seats.Tables, c *contracts.Contract) []string {
	pools := t.ContractPools(c.Key())
	hasPool := func(product string) bool {
		return slices.ContainsFunc(pools, func(p *seats.Pool) bool { return t.TakesProductFrom(p, c, product) })
	}
	return slices.DeleteFunc(Products(c.Doc), hasPool)
}

// GroupProducts divides products of a contract into groups that fit into one pool each. The products of a pool must
// all be paid for with the same currency, or with none (rule U2).
func GroupProducts(doc *signed.Contract, products []string) (groups [][]string) {
	byCurrency := map[string][]string{}
	for _, name := range products {
		currency := doc.Terms[name].Uses
		byCurrency[currency] = append(byCurrency[currency], name)
	}
	for _, currency := range slices.Sorted(maps.Keys(byCurrency)) {
		groups = slices.AppendSeq(groups, slices.Chunk(byCurrency[currency], seats.MaxPoolProducts))
	}
	return groups
}

// chargedLines returns the lines to which the seats of some products are charged, without duplicates: each product's
// currency, or else its own line.
func chargedLines(doc *signed.Contract, products []string) []string {
	chargedLine := func(name string) string { return cmp.Or(doc.Terms[name].Uses, name) }
	return lists.SortedSet(lists.Map(products, chargedLine))
}

// Peak returns an upper bound for the seats or units of some products that one revision of a contract grants. It
// includes the overdrafts and all temporary extra seats, whatever their dates.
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

// PeakSize returns a pool size that is large enough for all that the pool's contracts grant, now or later. Each
// contract counts with the highest Peak of its current and pending revisions.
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
