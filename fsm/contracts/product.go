package contracts

import (
	"strings"
	"time"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
)

// A contract has a line for each product, with a quantity of seats. Extra seats raise that quantity for a limited time,
// and an overdraft allows some use beyond it.
//
// A product can also be priced in units. For example, each seat of "solver" may cost three units of the line "credits",
// which the solver's Terms.Uses then names. Such a product needs no quantity of its own.

// ProductLine returns what the contract grants of a product, including the extra seats in force. It returns
// false if the contract does not list the product.
func (c *Contract) ProductLine(product string) (signed.Product, bool) {
	line, ok := c.Doc.Products[product]
	line.Quantity += c.extraSeats[product]
	return line, ok
}

// ApplyExtraSeats sets the extra seats to those in force at wall time ms.
func (c *Contract) ApplyExtraSeats(ms int64) {
	c.ExtrasAppliedMs = ms
	c.extraSeats = c.Doc.ExtraAt(time.UnixMilli(ms))
}

// nextExtraChange returns when extra seats next begin or end, or false if none will.
func (c *Contract) nextExtraChange() (earliestMs int64, found bool) {
	for _, extra := range c.Doc.Extra {
		for _, changeMs := range []int64{extra.Start.UnixMilli(), extra.Expiry.UnixMilli()} {
			if changeMs > c.ExtrasAppliedMs && (!found || changeMs < earliestMs) {
				earliestMs = changeMs
				found = true
			}
		}
	}
	return earliestMs, found
}

// ReductionTimes returns the wall times at which a contract may begin to grant less, in order: when a pending revision
// starts, and when extra seats expire. A time can be in the past, if no Expire command has applied it yet.
func (c *Contract) ReductionTimes() (times []int64) {
	for revision := c; revision != nil; revision = revision.Next {
		if isPending := revision != c; isPending {
			times = append(times, revision.StartMs())
		}
		for _, extra := range revision.Doc.Extra {
			if ms := extra.Expiry.UnixMilli(); ms > c.ExtrasAppliedMs {
				times = append(times, ms)
			}
		}
	}
	return lists.SortedSet(times)
}

// LimitAt returns how many seats of a product the contract will allow at wall time ms, including the overdraft and
// extra seats. limited is false if the product is limited only by the units that it uses.
func (c *Contract) LimitAt(product string, ms int64) (limit uint64, limited bool) {
	revision := c.RevisionAt(ms)
	line := revision.Doc.Products[product]
	extra := revision.Doc.ExtraAt(time.UnixMilli(ms))[product]
	limit = line.Quantity + line.Overdraft + extra
	onlyUnitsLimit := limit == 0 && revision.pricesInUnits(product)
	return limit, !onlyUnitsLimit
}

// pricesInUnits reports whether a product's seats cost units of another line.
func (c *Contract) pricesInUnits(product string) bool { return c.Doc.Terms[product].Uses != "" }

// UnitsSuffix marks the usage meter that counts a product's units instead of its seats, as in "solver/units". No
// product's own name contains it.
const UnitsSuffix = "/units"

// Overdrawn returns by how much used exceeds a product's quantity. product can also be the name of a usage meter.
func (c *Contract) Overdrawn(product string, used uint64) uint64 {
	line, _ := c.ProductLine(product)
	isUnitsMeter := strings.HasSuffix(product, UnitsSuffix)
	if line.Quantity == 0 && (c.pricesInUnits(product) || isUnitsMeter) {
		return 0 // there is no quantity to exceed; only the line that provides the units can be overdrawn
	}
	return Excess(used, line.Quantity)
}

// Excess returns by how much n exceeds limit, or 0 if it doesn't.
func Excess(n, limit uint64) uint64 { return n - min(n, limit) }
