package contracts

import (
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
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

// ProductNames returns the names of all the contract's lines, sorted. The caller must not change them.
func (c *Contract) ProductNames() []string { return c.productNames }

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

// pricesInUnits reports whether a product's seats cost units of another line.
func (c *Contract) pricesInUnits(product string) bool { return c.Doc.Terms[product].Uses != "" }

// UnitsSuffix marks the usage meter that counts a product's units instead of its seats, as in "solver/units". No
// product's own name contains it.
const UnitsSuffix = "/units"

// Overdrawn returns by how much used exceeds a product's quantity. product can also be the name of a usage meter.
func (c *Contract) Overdrawn(product string, used uint64) uint64 {
	line, _ := c.ProductLine(product)
	if line.Quantity == 0 && (c.pricesInUnits(product) || strings.HasSuffix(product, UnitsSuffix)) {
		return 0 // there is no quantity to exceed; only the line that provides the units can be overdrawn
	}
	return Excess(used, line.Quantity)
}

// Excess returns by how much n exceeds limit, or 0 if it doesn't.
func Excess(n, limit uint64) uint64 { return n - min(n, limit) }

// NoteReductions runs when the revision next is about to replace old. Seats that were borrowed before a reduction can
// still be extended, up to the new quantity (rule C4). So for each product that loses seats, it records the id of the
// newest lease. The other products keep the id from their last reduction, if they had one.
func (s *State) NoteReductions(old, next *Contract) {
	if !s.HasRule(rules.BorrowsSurviveReductions) {
		return
	}
	next.ReducedAfterLease = nil
	for _, name := range next.productNames {
		oldLine, _ := old.ProductLine(name)
		newLine, _ := next.ProductLine(name)
		lastLeaseID := old.ReducedAfterLease.Get(name)
		if newLine.Quantity+newLine.Overdraft < oldLine.Quantity+oldLine.Overdraft {
			lastLeaseID = s.Counters.LastLease
		}
		if lastLeaseID > 0 {
			next.ReducedAfterLease = append(next.ReducedAfterLease, base.Quantity{Name: name, N: lastLeaseID})
		}
	}
}

// BorrowRefusal denies a checkout that borrows a seat against the vendor's terms (rule C8).
func (c *Contract) BorrowRefusal(request *fsmpb.Checkout) *fsmpb.Refusal {
	product := request.Product
	days := request.BorrowDays
	if days == 0 {
		return nil // the checkout is not a borrow
	}
	terms := c.Doc.Terms[product].Borrow
	switch {
	case request.Fingerprint == "" && c.RequiresMachineLock(product):
		return refusals.New(refusals.BorrowNeedsLock, "contract", c.Key(), "product", product)
	case terms == nil || days <= terms.Days:
		return nil
	case terms.Days == 0:
		return refusals.New(refusals.BorrowForbidden, "contract", c.Key(), "product", product)
	default:
		return refusals.New(refusals.BorrowBeyondTerms, "contract", c.Key(), "product", product,
			"days", uint64(days), "max", uint64(terms.Days))
	}
}

// RequiresMachineLock reports whether borrowing a product needs the fingerprint of a machine. It does if the vendor
// limits how often a borrowed seat may move to another machine (rule C8).
func (c *Contract) RequiresMachineLock(product string) bool {
	terms := c.Doc.Terms[product].Borrow
	return terms != nil && terms.Moves != nil
}

// ReturnPolicy says how strictly a contract limits early returns of borrowed seats. A higher value is
// stricter.
type ReturnPolicy int

const (
	// ReturnsFree allows any number of early returns.
	ReturnsFree ReturnPolicy = iota
	// ReturnsCounted allows a limited number of early returns in twelve months. The contract's term "moves" sets it.
	ReturnsCounted
	// ReturnsNever allows none.
	ReturnsNever
)

// ReturnPolicy returns how the contract limits early returns of a product's borrowed seats (rule C8).
func (c *Contract) ReturnPolicy(product string) ReturnPolicy {
	terms := c.Doc.Terms[product].Borrow
	switch {
	case terms == nil, terms.Moves == nil && terms.EarlyReturn:
		return ReturnsFree
	case terms.Moves != nil && *terms.Moves > 0:
		// Moves limits early returns as well as moves to another machine, and overrides EarlyReturn.
		return ReturnsCounted
	}
	return ReturnsNever
}

// CountedContracts returns the contracts that have a counted product, by their keys (rule X1).
func (t *Tables) CountedContracts() []*Contract { return lists.Map(t.counted.Keys(), t.ContractNamed) }

// IsSoldByUses reports whether any of a vendor's contracts has a product as a counted one.
func (t *Tables) IsSoldByUses(vendor, product string) bool {
	_, found := t.countedProducts.Get(base.ProductKey(vendor, product))
	return found
}
