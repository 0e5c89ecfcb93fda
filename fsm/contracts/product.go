package contracts

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// A contract has a line for each product, with a quantity of seats. Extra seats raise that quantity for a limited time.
// A product's seats can also use units of another line (Terms.Uses), and the product then needs no quantity of its own.

// ProductLine returns what the contract grants of a product, including the extra seats in force. It returns
// false if the contract does not list the product.
func (c *Contract) ProductLine(product string) (signed.Product, bool) {
	line, ok := c.Doc.Products[product]
	line.Quantity += c.extra[product]
	return line, ok
}

// ApplyExtras sets the extra seats to those in force at wall time ms.
func (c *Contract) ApplyExtras(ms int64) {
	c.ExtrasAppliedMs = ms
	c.extra = c.Doc.ExtraAt(time.UnixMilli(ms))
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

// ReductionTimes returns the wall times at which a contract may begin to grant less, in order. Some may have
// passed, if Expire has yet to apply them.
func (c *Contract) ReductionTimes() (times []int64) {
	for revision := c; revision != nil; revision = revision.Next {
		if revision != c {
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
	for c.Next != nil && c.Next.StartMs() <= ms {
		c = c.Next
	}
	line := c.Doc.Products[product]
	extra := c.Doc.ExtraAt(time.UnixMilli(ms))[product]
	limit = line.Quantity + line.Overdraft + extra
	return limit, limit > 0 || c.Doc.Terms[product].Uses == ""
}

// NoteReductions records in next.ReducedAfter, for each product that has fewer seats than in old, the id of the last
// lease so far. This tells the leases from before the reduction from later ones. next is about to replace old.
func (s *State) NoteReductions(old, next *Contract) {
	if !s.Follows(rules.BorrowsSurviveReductions) {
		return
	}
	next.ReducedAfter = nil
	for _, name := range slices.Sorted(maps.Keys(next.Doc.Products)) {
		oldLine, _ := old.ProductLine(name)
		newLine, _ := next.ProductLine(name)
		lastLeaseID := old.ReducedAfter.Get(name)
		if newLine.Quantity+newLine.Overdraft < oldLine.Quantity+oldLine.Overdraft {
			lastLeaseID = s.Counters.LastLease
		}
		if lastLeaseID > 0 {
			next.ReducedAfter = append(next.ReducedAfter, base.Quantity{Name: name, N: lastLeaseID})
		}
	}
}

// UnitsSuffix is appended to a product's name to name the usage meter for its units. No product's own name contains it.
const UnitsSuffix = "/units"

// Overdrawn returns by how much used exceeds a product's quantity. A product that is limited only by units
// has no overdraft of its own.
func (c *Contract) Overdrawn(product string, used uint64) uint64 {
	line, _ := c.ProductLine(product)
	if line.Quantity == 0 && (c.Doc.Terms[product].Uses != "" || strings.HasSuffix(product, UnitsSuffix)) {
		return 0
	}
	return Excess(used, line.Quantity)
}

// Excess returns by how much n exceeds limit, or 0 if it doesn't.
func Excess(n, limit uint64) uint64 { return n - min(n, limit) }
