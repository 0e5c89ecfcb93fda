package seats

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A Meter row records one month's use of a line of a contract: a product, or an area of named users. Use beyond what
// the contract grants is overdraft. This file keeps the recorded overdraft correct when a contract is revised.

// grantedBy reports whether a contract has m's product, units or area.
func (m *Meter) grantedBy(c *contracts.Contract) bool {
	if m.Area {
		return c.Users.Has(m.Product)
	}
	product, units := m.UnitsOf()
	_, granted := c.Doc.Products[product]
	return granted && (!units || c.Doc.Terms[product].Uses != "")
}

// meteredLines names the products and areas of a contract, and then those that only have rows because
// an earlier revision had them.
func (t *Tables) meteredLines(c *contracts.Contract) []*Meter {
	lines := grantedLines(c)
	for from := store.NameKey(c.Key(), ""); ; {
		row := lists.First(store.RowsWhile(t.MeterTable, from,
			func(row *Meter) bool { return row.Contract == c.Key() }))
		if row == nil {
			return lines
		}
		meter := &Meter{Contract: row.Contract, Product: row.Product, Area: row.Area}
		from = meter.keyOf(lastMonth)
		if !meter.grantedBy(c) {
			lines = append(lines, meter)
		}
	}
}

// openingExcess returns the overdraft with which a month begins. It goes by the contract's dates,
// because Expire applies a renewal or extra seats for the first of a month a moment too late.
func (t *Tables) openingExcess(c *contracts.Contract, meter *Meter, month int64, used uint64) uint64 {
	if used == 0 {
		return 0
	}
	ms := max(MonthBegins(month).UnixMilli(), t.Meta.MeteredMs)
	for c.Next != nil && c.Next.StartMs() <= ms {
		c = c.Next
	}
	if !meter.grantedBy(c) {
		// The month may be from before the line was dropped. Its use was then no overdraft, unless
		// the row before it says so.
		if rows := t.monthsBefore(meter, month); rows != nil {
			return min(used, rows[len(rows)-1].Overdraft)
		}
		return 0
	}
	// Extra seats that last as long as their contract never leave an overdraft.
	c = store.Edit(c)
	c.ApplyExtras(min(ms, c.Doc.Ends().UnixMilli()-1))
	return meter.excess(c, used)
}

// CloseMonths keeps a new revision of a contract from changing past overdrafts. A month without a row takes its
// overdraft from the contract in force, so CloseMonths stores a row for each month that next would change.
// It must be called before next replaces old.
func (s *State) CloseMonths(old, next *contracts.Contract) {
	if !s.Follows(rules.MetersFollowContracts) {
		return
	}
	s.RevisedContracts = append(s.RevisedContracts, next.Key())
	now := base.MonthOf(s.Now.Wall())
	first := max(now-base.MeteredMonths+1, base.MonthOf(time.UnixMilli(s.Meta.MeteredMs)))
	for _, meter := range s.meteredLines(old) {
		for month := first; month <= now; month++ {
			row, _ := s.meterOfMonth(old, meter, month)
			// A dropped line stays in the usage report only if it has a row, and its use may be older than the meters.
			dropped := month == now && row.Peak > 0 && !meter.grantedBy(next)
			revised, _ := s.meterOfMonth(next, meter, month)
			if dropped || revised.Overdraft != row.Overdraft {
				s.pruneMeters(row)
				s.MeterTable.Set(&s.Checksum, row.Key(), row)
			}
		}
	}
	for _, area := range next.Users {
		// Instances can report an area before the contract has it. It then counts from now on.
		row := &Meter{Contract: next.Key(), Product: area.Name, Area: true, Month: now}
		row.Peak = s.meteredUse(row)
		if row.Peak > 0 && !row.grantedBy(old) && s.monthsBefore(row, lastMonth) == nil {
			s.MeterTable.Set(&s.Checksum, row.Key(), row)
		}
	}
}

// MeterRevised records the overdraft that a command leaves by replacing contracts, or by ending the
// extra seats of those in extras (rule C4). Seats that have moved away meanwhile don't count.
func (s *State) MeterRevised(extras []string) {
	if len(s.RevisedContracts)+len(extras) == 0 || !s.Follows(rules.MetersFollowContracts) {
		return
	}
	for _, key := range slices.Concat(s.RevisedContracts, extras) {
		c, _ := s.ContractTable.Get(key)
		for _, meter := range s.meteredLines(c) {
			if used := s.meteredUse(meter); meter.excess(c, used) > 0 {
				s.updateMeter(meter, used, used)
			}
		}
	}
	s.RevisedContracts = nil
}
