package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file keeps the monthly statistics of each line of a contract. A line is a product, whose seats are counted, or
// an area, which is a category of named users (accounts).
//
// Say that a contract grants 10 seats. March begins with 8 in use, the use rises to 12 after an hour, and falls to 9
// two hours later. March's row then has Open 8, Peak 12, Overdraft 2, and 8*1 + 12*2 = 32 seat hours so far.
//
// The type Meter has two roles:
//
//	row   one line's statistics for one month, created at the month's first change
//	line  only identifies a line, by Contract and Product; if Area is true, Product is the area's name
//
// Today, every check of the rules (HasRule) in this file is true. The other branches replay old log entries, from
// before seat hours (MetersHaveDetails), or before the statistics allowed for changed contracts
// (MetersFollowContracts).

// meterUse updates the month's row after a product's use has changed. before is the number of seats in
// use before the change.
func (s *State) meterUse(contract, product string, before uint64) {
	meteringHasBegun := s.Meta.Rules != 0 // the oldest log entries are not metered
	if !meteringHasBegun {
		return
	}
	if !s.HasRule(rules.MetersHaveDetails) {
		s.meterPeakOnly(contract, product, before)
		return
	}
	after := s.UseOfLine(contract, product).inUse()
	s.updateMeter(&Meter{Contract: contract, Product: product}, before, after)
}

// updateMeter records in this month's row that a line's use has changed from before to after, and returns the row.
func (s *State) updateMeter(line *Meter, before, after uint64) *Meter {
	month := base.MonthOf(s.Now.Wall())
	key := line.keyOf(month)
	row, hasRow := s.MeterTable.Get(key)
	// The contract can be missing after a restore, if the backup doesn't have it. The new use then raises neither the
	// peak nor the overdraft.
	c, hasContract := s.ContractTable.Get(line.Contract)
	var overdraft uint64
	if hasContract {
		overdraft = s.overdraftAtChange(c, line, row, month, before, after)
	}
	switch {
	case !hasRow:
		row = &Meter{
			Contract: line.Contract, Product: line.Product, Area: line.Area, Month: month,
			Peak: before, Open: before,
		}
		s.pruneMeters(row)
	case after <= row.Peak && overdraft <= row.Overdraft && !s.hasUncountedSeatTime(row):
		return row // It is up to date.
	default:
		row = store.Edit(row)
	}
	if hasContract {
		row.Peak = max(row.Peak, after)
		row.Overdraft = max(row.Overdraft, overdraft)
	}
	s.CountSeatTime(row, before, s.Now.WallMs)
	s.MeterTable.Set(&s.Checksum, key, row)
	return row
}

// overdraftAtChange returns the overdraft to record when a line's use changes, such as 2 for the rise from 8 to 12. row
// is nil at the month's first change.
func (s *State) overdraftAtChange(c *contracts.Contract, line, row *Meter, month int64, before, after uint64) uint64 {
	isFirstChange := row == nil
	if !s.HasRule(rules.MetersFollowContracts) {
		// The older rules measure the overdraft only at a new peak.
		switch {
		case isFirstChange:
			return line.overdraftOf(c, max(before, after))
		case after > row.Peak:
			return line.overdraftOf(c, after)
		}
		return 0
	}
	var overdraft uint64
	if isFirstChange {
		// The month may have begun in overdraft, so compare its opening use with what the contract granted then.
		overdraft = s.openingOverdraft(c, line, month, before)
	}
	// A falling use causes no new overdraft. An unchanged use can, if the contract has just been reduced.
	if after >= before {
		overdraft = max(overdraft, line.overdraftOf(c, after))
	}
	return overdraft
}

// hasUncountedSeatTime reports whether a row's seat hours still have to be brought up to the present.
func (s *State) hasUncountedSeatTime(row *Meter) bool {
	return s.HasRule(rules.MetersHaveDetails) && row.CountedMs != s.Now.WallMs
}

// overdraftOf returns how far a use exceeds what the contract grants of m's product or area.
func (m *Meter) overdraftOf(c *contracts.Contract, used uint64) uint64 {
	if m.Area {
		return used - min(used, c.Users.Get(m.Product))
	}
	return c.Overdrawn(m.Product, used)
}

// CountSeatTime adds the time from a row's last change until ms to its seat hours. used is the number of seats
// in use during that time. It changes the row, which must therefore be new or a copy.
func (t *Tables) CountSeatTime(row *Meter, used uint64, ms int64) {
	if !t.HasRule(rules.MetersHaveDetails) {
		return
	}
	if from := max(row.CountedMs, t.seatTimeStartMs(row.Month)); ms > from {
		row.SeatMs += used * uint64(ms-from) //nolint:gosec // G115: it is positive
	}
	row.CountedMs = max(row.CountedMs, ms)
}

func (t *Tables) seatTimeStartMs(month int64) int64 {
	return max(t.Meta.SeatHoursRecordedSinceMs, MonthBegins(month).UnixMilli())
}

// MeterAccounts records the peaks of named users. It runs at the end of a command, so a command that adds one user and
// then removes another raises no peak. Only areas that the contract has or had get rows, because an application that
// reports its own user counts can invent any number of others.
func (s *State) MeterAccounts() {
	// AccountCountsBefore has the earlier numbers of active accounts of each contract that the command has touched.
	for _, before := range s.AccountCountsBefore {
		c, _ := s.ContractTable.Get(before.Contract)
		now := s.ActiveAccounts(before.Contract)
		// An area that is in both lists is measured twice, and the second time changes nothing.
		for _, areas := range [...]base.Quantities{before.Active, now} {
			for _, area := range areas {
				line := &Meter{Contract: before.Contract, Product: area.Name, Area: true}
				oldUse := before.Active.Get(area.Name)
				newUse := now.Get(area.Name)
				if oldUse != newUse && s.isMetered(c, line) {
					s.updateMeter(line, oldUse, newUse)
				}
			}
		}
	}
}

// isMetered reports whether an area gets rows: the contract grants it, or did so earlier and has left rows.
func (t *Tables) isMetered(c *contracts.Contract, area *Meter) bool {
	if area.grantedBy(c) {
		return true
	}
	return t.HasRule(rules.MetersFollowContracts) && t.metersBefore(area, afterAllMonths) != nil
}

// pruneMeters drops a product's rows that are at least MeteredMonths older than its new row.
func (s *State) pruneMeters(newest *Meter) {
	for _, row := range s.metersBefore(newest, newest.Month-base.MeteredMonths+1) {
		s.MeterTable.Delete(&s.Checksum, row.Key())
	}
}
