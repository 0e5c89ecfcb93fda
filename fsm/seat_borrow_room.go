package fsm

import (
	"iter"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// Nobody can take a signed borrow back. So a borrow ends before its contract is known to have too few seats for it,
// because extra seats end or a smaller revision begins (rule K10).

// borrowKey orders the borrows of a pool by their ends.
func borrowKey(pool uint64, endsMs int64, id uint64) poolKey {
	return poolKey{pool, uint64(endsMs), id} //nolint:gosec // G115: it is after 1970
}

// borrowsAfter yields the borrows of a pool that end after a wall time, the earliest first.
func (t *tables) borrowsAfter(p *Pool, ms int64) iter.Seq[*Lease] {
	return rowsIn(t.leases, t.borrows, borrowKey(p.ID, ms+1, 0))
}

// reductions returns the times at which a contract may begin to grant less, in order. Some may have passed, if Expire
// has yet to apply them.
func (c *Contract) reductions() (times []int64) {
	for x := c; x != nil; x = x.Next {
		if x != c {
			times = append(times, x.startMs())
		}
		for _, extra := range x.Doc.Extra {
			if ms := extra.Expiry.UnixMilli(); ms > c.linesMs {
				times = append(times, ms)
			}
		}
	}
	return sortedSet(times)
}

// allowsAt returns how much of a line a contract will allow at a time. It returns false if only units limit the line.
func (c *Contract) allowsAt(line string, ms int64) (most uint64, limited bool) {
	for c.Next != nil && c.Next.startMs() <= ms {
		c = c.Next
	}
	x := c.Doc.Products[line]
	most = x.Quantity + x.Overdraft + c.Doc.ExtraAt(time.UnixMilli(ms))[line]
	return most, most > 0 || c.Doc.Terms[line].Uses == ""
}

// linesOf returns what n seats or units of a charge take of each line: seats of the product, and perhaps units.
func linesOf(product string, charge *fsmpb.Charge, n uint64) Quantities {
	lines := Quantities{{product, seatsIn(charge, n)}}
	if units := charge.GetUnits(); units != "" {
		return lines.plus(Quantities{{units, n}})
	}
	return lines
}

// borrowedAt returns how much of a contract's line will still be borrowed at a time.
func (t *tables) borrowedAt(c *Contract, line string, ms int64) (n uint64) {
	for _, p := range t.contractPools(c.Key()) {
		for l := range t.borrowsAfter(p, ms) {
			for _, x := range p.borneBy(l.held.charge, l.held.count) {
				if x.Name == c.Key() {
					n += linesOf(l.Product, l.held.charge, x.N).Get(line)
				}
			}
		}
	}
	return n
}

// roomUntilMs returns until when a contract has room for a further borrow beside the others, up to untilMs. It reads
// those borrows only if all that is in use now would no longer fit.
func (t *tables) roomUntilMs(c *Contract, more Quantities, untilMs int64) int64 {
	if !t.follows(borrowsCountUntilTheyEnd) {
		return untilMs
	}
	for _, ms := range c.reductions() {
		ms = max(ms, t.clock.WallMs)
		if ms >= untilMs {
			break
		}
		for _, x := range more {
			most, limited := c.allowsAt(x.Name, ms)
			if limited && t.draw(c.Key(), x.Name).used+x.N > most && t.borrowedAt(c, x.Name, ms)+x.N > most {
				return ms
			}
		}
	}
	return untilMs
}

// crowdedOut returns a borrow of a pool for which another contract would lack room before it ends, or nil.
func (t *tables) crowdedOut(p *Pool, to *Contract) *Lease {
	var later Quantities
	for _, l := range slices.Backward(slices.Collect(t.borrowsAfter(p, t.clock.WallMs))) {
		later = later.plus(linesOf(l.Product, l.held.charge, l.held.count))
		if t.roomUntilMs(to, later, l.EndsMs) < l.EndsMs {
			return l
		}
	}
	return nil
}
