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

// ProductLine returns what the contract grants of a product, including the extra seats in force. It returns
// false if the contract does not list the product.
func (c *Contract) ProductLine(product string) (signed.Product, bool) {
	line, ok := c.Doc.Products[product]
	line.Quantity += c.extra[product]
	return line, ok
}

// ApplyExtras sets the extra seats to those in force at wall time ms.
func (c *Contract) ApplyExtras(ms int64) {
	c.LinesMs = ms
	c.extra = c.Doc.ExtraAt(time.UnixMilli(ms))
}

// nextExtraChange returns when extra seats next begin or end, or false if none will.
func (c *Contract) nextExtraChange() (ms int64, ok bool) {
	for _, x := range c.Doc.Extra {
		for _, at := range []int64{x.Start.UnixMilli(), x.Expiry.UnixMilli()} {
			if at > c.LinesMs && (!ok || at < ms) {
				ms = at
				ok = true
			}
		}
	}
	return ms, ok
}

// ReductionTimes returns the wall times at which a contract may begin to grant less, in order. Some may have
// passed, if Expire has yet to apply them.
func (c *Contract) ReductionTimes() (times []int64) {
	for x := c; x != nil; x = x.Next {
		if x != c {
			times = append(times, x.StartMs())
		}
		for _, extra := range x.Doc.Extra {
			if ms := extra.Expiry.UnixMilli(); ms > c.LinesMs {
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

// NoteReductions sets ReducedAfter in next, which is about to replace old.
func (s *State) NoteReductions(old, next *Contract) {
	if !s.Follows(rules.BorrowsSurviveReductions) {
		return
	}
	next.ReducedAfter = nil
	for _, name := range slices.Sorted(maps.Keys(next.Doc.Products)) {
		oldLine, _ := old.ProductLine(name)
		newLine, _ := next.ProductLine(name)
		lease := old.ReducedAfter.Get(name)
		if newLine.Quantity+newLine.Overdraft < oldLine.Quantity+oldLine.Overdraft {
			lease = s.Counters.LastLease
		}
		if lease > 0 {
			next.ReducedAfter = append(next.ReducedAfter, base.Quantity{Name: name, N: lease})
		}
	}
}

// UnitsSuffix follows a product's name in the meter that counts the units of its seats. No product has it in
// its name.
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
