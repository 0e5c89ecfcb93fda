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

// This file keeps the monthly usage report correct when a vendor revises a contract. Say a contract grants 10 seats of
// cad, and 12 have been in use since January: an overdraft of 2. In April, a revision grants 15. February must still
// show an overdraft of 2. But a month in which the use didn't change has no stored row, and is computed from the
// current revision, which would give 0. So February's row is stored before the revision takes effect.
//
// A command that revises a contract therefore calls FreezePastOverdrafts before the change, to store such rows, and
// MeterRevised afterwards, to record this month's overdraft under the new quantities.
//
// A line is something that a contract grants: a product's seats, the units that those seats cost, or the named users of
// an area (a class of users). Variables of type Meter are named after their use:
//
//	line  says only what is counted: cad in this contract
//	row   also has a month and its counts: cad in February, peak 12, overdraft 2
//
// HasRule(rules.MetersFollowContracts) is true today. It is false only for replaying old log entries.

// grantedBy reports whether a contract has the line that m measures.
func (m *Meter) grantedBy(c *contracts.Contract) bool {
	if m.Area {
		return c.Users.Has(m.Product)
	}
	product, countsUnits := m.UnitsOf()
	_, granted := c.Doc.Products[product]
	if granted && countsUnits {
		// m counts the units that the product's seats cost, so the contract must also price the product in units.
		return c.Doc.Terms[product].Uses != ""
	}
	return granted
}

// meteredLines returns the lines that a contract grants, followed by the lines that a revision has dropped but that
// still have rows.
func (t *Tables) meteredLines(c *contracts.Contract) []*Meter {
	lines := grantedLines(c)
	inContract := func(row *Meter) bool { return row.Contract == c.Key() }
	// The rows are sorted by contract, line and month. Read only the first row of each line.
	from := store.NameKey(c.Key(), "")
	for {
		row := lists.First(store.RowsWhile(t.MeterTable, from, inContract))
		if row == nil {
			return lines
		}
		line := &Meter{Contract: row.Contract, Product: row.Product, Area: row.Area}
		from = line.keyOf(afterAllMonths) // skips the line's other months
		if !line.grantedBy(c) {
			lines = append(lines, line)
		}
	}
}

// openingOverdraft computes a line's overdraft at the start of a month that has no row yet, given the use at that time.
//
// It normally compares the use with c, even for a past month, because past revisions are not at hand. But a renewal or
// temporary extra seats that start on 1 May at 0:00 are applied to c only a moment later. To give May no false
// overdraft, it goes by their dates.
func (t *Tables) openingOverdraft(c *contracts.Contract, line *Meter, month int64, used uint64) uint64 {
	if used == 0 {
		return 0
	}
	meteringBeganMs := t.Meta.PeaksRecordedSinceMs
	startMs := max(MonthBegins(month).UnixMilli(), meteringBeganMs)
	revision := c.RevisionAt(startMs)
	if !line.grantedBy(revision) {
		// There is no quantity to compare with. If April's revision dropped cad, February's 12 seats were not all
		// overdraft. Carry January's recorded 2 forward, but never report more overdraft than use.
		return min(used, t.lastOverdraftBefore(line, month))
	}
	// If the contract had ended by then, count the extra seats of its last moment. Otherwise, extra seats that ended
	// together with the contract would turn into overdraft.
	lastValidMs := revision.Doc.Ends().UnixMilli() - 1
	withExtras := store.Edit(revision) // a copy
	withExtras.ApplyExtraSeats(min(startMs, lastValidMs))
	return line.overdraftOf(withExtras, used)
}

// lastOverdraftBefore returns the overdraft in a line's last row before a month, or 0 if there is no such row.
func (t *Tables) lastOverdraftBefore(line *Meter, month int64) uint64 {
	rows := t.metersBefore(line, month)
	if len(rows) == 0 {
		return 0
	}
	return rows[len(rows)-1].Overdraft
}

// FreezePastOverdrafts keeps a new revision of a contract from changing past overdrafts, and notes the contract for
// MeterRevised. It must be called before incoming replaces outgoing.
func (s *State) FreezePastOverdrafts(outgoing, incoming *contracts.Contract) {
	if !s.HasRule(rules.MetersFollowContracts) {
		return
	}
	s.RevisedContracts = append(s.RevisedContracts, incoming.Key())
	thisMonth := base.MonthOf(s.Now.Wall())
	s.storeAffectedMonths(outgoing, incoming, thisMonth)
	s.startMeteringNewAreas(outgoing, incoming, thisMonth)
}

// storeAffectedMonths stores a row, as computed from the outgoing revision, for each month that the incoming one would
// report differently.
func (s *State) storeAffectedMonths(outgoing, incoming *contracts.Contract, thisMonth int64) {
	oldestKeptMonth := thisMonth - base.MeteredMonths + 1
	firstMeteredMonth := base.MonthOf(time.UnixMilli(s.Meta.PeaksRecordedSinceMs))
	for _, line := range s.meteredLines(outgoing) {
		for month := max(oldestKeptMonth, firstMeteredMonth); month <= thisMonth; month++ {
			// meterOfMonth returns the stored row, or else computes one. February gets overdraft 2 from outgoing, and 0
			// from incoming.
			row, _ := s.meterOfMonth(outgoing, line, month)
			// A dropped line stays in the usage report only if it has a row. It has none yet if its use hasn't changed
			// since metering began.
			droppedInUse := month == thisMonth && row.Peak > 0 && !line.grantedBy(incoming)
			revised, _ := s.meterOfMonth(incoming, line, month)
			if droppedInUse || revised.Overdraft != row.Overdraft {
				s.pruneMeters(row) // drops the line's rows that are too old to keep
				s.MeterTable.Set(&s.Checksum, row.Key(), row)
			}
		}
	}
}

// startMeteringNewAreas stores a first row for each area that incoming adds, if the customer's applications have
// already reported users in it. A month without a row takes its use from the next row's opening use (Open), or else
// from today's use. The new row opens with 0, so the users don't count in earlier months.
func (s *State) startMeteringNewAreas(outgoing, incoming *contracts.Contract, thisMonth int64) {
	for _, area := range incoming.Users {
		row := &Meter{Contract: incoming.Key(), Product: area.Name, Area: true, Month: thisMonth}
		row.Peak = s.meteredUse(row)
		if row.Peak == 0 || row.grantedBy(outgoing) {
			continue
		}
		if hasRows := s.metersBefore(row, afterAllMonths) != nil; !hasRows {
			s.MeterTable.Set(&s.Checksum, row.Key(), row)
		}
	}
}

// MeterRevised records any overdraft that remains after a command has changed what contracts grant (rule C4). It checks
// the contracts that FreezePastOverdrafts has noted, and those in extrasChanged, whose extra seats have begun or ended.
// It runs after the command has moved leases to other contracts, so those leases cause no overdraft.
func (s *State) MeterRevised(extrasChanged []string) {
	if len(s.RevisedContracts)+len(extrasChanged) == 0 || !s.HasRule(rules.MetersFollowContracts) {
		return
	}
	for _, key := range slices.Concat(s.RevisedContracts, extrasChanged) {
		c, _ := s.ContractTable.Get(key)
		for _, line := range s.meteredLines(c) {
			if used := s.meteredUse(line); line.overdraftOf(c, used) > 0 {
				s.updateMeter(line, used, used) // the use is unchanged, but the overdraft is measured again
			}
		}
	}
	s.RevisedContracts = nil
}
