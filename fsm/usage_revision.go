package fsm

import (
	"slices"
	"time"
)

// grantedBy reports whether a contract has m's product, units or area.
func (m *Meter) grantedBy(c *Contract) bool {
	if m.Area {
		return c.Users.has(m.Product)
	}
	product, units := m.UnitsOf()
	_, granted := c.Doc.Products[product]
	return granted && (!units || c.Doc.Terms[product].Uses != "")
}

// meteredLines names the products and areas of a contract, and then those that only have rows because
// an earlier revision had them.
func (t *tables) meteredLines(c *Contract) []*Meter {
	lines := grantedLines(c)
	for from := nameKey(c.Key(), ""); ; {
		row := firstOf(rowsWhile(t.meters, from, func(row *Meter) bool { return row.Contract == c.Key() }))
		if row == nil {
			return lines
		}
		of := &Meter{Contract: row.Contract, Product: row.Product, Area: row.Area}
		if from = of.keyOf(lastMonth); !of.grantedBy(c) {
			lines = append(lines, of)
		}
	}
}

// openingExcess returns the overdraft with which a month begins. It goes by the contract's dates,
// because Expire applies a renewal or extra seats for the first of a month a moment too late.
func (t *tables) openingExcess(c *Contract, of *Meter, month int64, used uint64) uint64 {
	if used == 0 {
		return 0
	}
	ms := max(MonthBegins(month).UnixMilli(), t.meta.MeteredMs)
	for c.Next != nil && c.Next.startMs() <= ms {
		c = c.Next
	}
	if !of.grantedBy(c) {
		// The month may be from before the line was dropped. Its use was then no overdraft, unless
		// the row before it says so.
		if rows := t.monthsBefore(of, month); rows != nil {
			return min(used, rows[len(rows)-1].Overdraft)
		}
		return 0
	}
	// Extra seats that last as long as their contract never leave an overdraft.
	c = edit(c)
	c.applyExtras(min(ms, c.Doc.Ends().UnixMilli()-1))
	return of.excess(c, used)
}

// closeMonths must be called before next replaces old. Months without a row take their overdraft
// from the contract in force, so it gives a row to each one that next would change.
func (s *State) closeMonths(old, next *Contract) {
	if !s.follows(metersFollowContracts) {
		return
	}
	s.revised = append(s.revised, next.Key())
	now := MonthOf(s.clock.Wall())
	first := max(now-MeteredMonths+1, MonthOf(time.UnixMilli(s.meta.MeteredMs)))
	for _, of := range s.meteredLines(old) {
		for month := first; month <= now; month++ {
			row, _ := s.monthOf(old, of, month)
			// Only a row keeps a dropped line on the page, and its use may be older than the meters.
			dropped := month == now && row.Peak > 0 && !of.grantedBy(next)
			if then, _ := s.monthOf(next, of, month); dropped || then.Overdraft != row.Overdraft {
				s.forgetMonths(row)
				s.meters.set(&s.digest, row.key(), row)
			}
		}
	}
	for _, area := range next.Users {
		// Instances can report an area before the contract has it. It then counts from now on.
		row := &Meter{Contract: next.Key(), Product: area.Name, Area: true, Month: now}
		if row.Peak = s.inUse(row); row.Peak > 0 && !row.grantedBy(old) && s.monthsBefore(row, lastMonth) == nil {
			s.meters.set(&s.digest, row.key(), row)
		}
	}
}

// meterRevised records the overdraft that a command leaves by replacing contracts, or by ending the
// extra seats of those in extras (rule C4). Seats that have moved away meanwhile don't count.
func (s *State) meterRevised(extras []string) {
	if len(s.revised)+len(extras) == 0 || !s.follows(metersFollowContracts) {
		return
	}
	for _, key := range slices.Concat(s.revised, extras) {
		c, _ := s.contracts.get(key)
		for _, of := range s.meteredLines(c) {
			if used := s.inUse(of); of.excess(c, used) > 0 {
				s.measure(of, used, used)
			}
		}
	}
	s.revised = nil
}
