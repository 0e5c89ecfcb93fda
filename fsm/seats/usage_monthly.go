package seats

import (
	"cmp"
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part defines the monthly usage statistics of contracts. They count the seats of each product, and the named
// users (accounts) in each area of an application.

// afterAllMonths comes after the month of every row.
const afterAllMonths = 1 << 40

// Meter is the use of a product over all pools of a contract during one month, or that of an area
// over all instances. Months without a change have no row; their use equals Open in the next row.
// It is immutable.
type Meter struct {
	Contract, Product string
	// Area is true if the row counts active accounts. Product then names their area.
	Area bool
	// Month is the number of months since January of year 0.
	Month int64
	// Peak is the most seats in use at once. Open is the number in use before the month's first
	// change. Overdraft is the highest excess over what the contract granted at the time.
	Peak, Open, Overdraft uint64
	// SeatMs is the seats in use multiplied by their time in milliseconds, up to CountedMs.
	SeatMs    uint64
	CountedMs int64
	// EarlyReturns counts the borrowed seats that came back before their tokens expired, and
	// ReturnedSeconds is the time that they had left.
	EarlyReturns, ReturnedSeconds uint64
	// FreedSiteDown counts the seats that were freed because their site was marked as down (rule S5).
	FreedSiteDown uint64
	store.Hashed
}

// Message returns the row's record for snapshots and checksums. It uses the encoder's memory.
func (m *Meter) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	e.MeterRecord = fsmpb.MeterRecord{
		Contract: m.Contract, Product: m.Product, Area: m.Area, Month: m.Month,
		Peak: m.Peak, Open: m.Open, Overdraft: m.Overdraft, SeatMs: m.SeatMs, CountedMs: m.CountedMs,
		EarlyReturns: m.EarlyReturns, ReturnedSeconds: m.ReturnedSeconds, FreedDark: m.FreedSiteDown,
	}
	return store.KindMeter, &e.MeterRecord
}

// MeterFromProto returns the row that a record describes.
func MeterFromProto(r *fsmpb.MeterRecord) *Meter {
	return &Meter{
		Contract: r.Contract, Product: r.Product, Area: r.Area, Month: r.Month,
		Peak: r.Peak, Open: r.Open, Overdraft: r.Overdraft, SeatMs: r.SeatMs, CountedMs: r.CountedMs,
		EarlyReturns: r.EarlyReturns, ReturnedSeconds: r.ReturnedSeconds, FreedSiteDown: r.FreedDark,
	}
}

// Key returns the row's key in MeterTable. The rows of one product or area sort by month.
func (m *Meter) Key() string { return m.keyOf(m.Month) }

// keyOf returns the key of the same product's or area's row for a month. A zero byte ends each name, and
// another one before an area's name keeps it apart from a product of the same name.
func (m *Meter) keyOf(month int64) string {
	b := make([]byte, 0, keyCapacity)
	b = append(append(b, m.Contract...), 0)
	if m.Area {
		b = append(b, 0)
	}
	b = append(append(b, m.Product...), 0)
	return string(binary.BigEndian.AppendUint64(b, uint64(month))) //nolint:gosec // G115: a month is not negative
}

// MonthBegins returns the start of a Meter.Month, in UTC.
func MonthBegins(month int64) time.Time {
	return time.Date(int(month/12), time.Month(month%12+1), 1, 0, 0, 0, 0, time.UTC)
}

// metersBefore returns the rows of a product or area before a month, oldest first.
func (t *Tables) metersBefore(meter *Meter, month int64) []*Meter {
	end := meter.keyOf(month)
	isEarlier := func(row *Meter) bool { return row.Key() < end }
	return slices.Collect(store.RowsWhile(t.MeterTable, meter.keyOf(0), isEarlier))
}

// meterPeakOnly updates a product's monthly statistics under the rules before rules.MetersHaveDetails. before is the
// number of seats that were in use before the change.
//
// These rules record no seat hours, so only a new month or a new peak changes the month's row. To save looking up the
// row, the month's end and peak are cached beside the product's counts of seats.
func (s *State) meterPeakOnly(contract, product string, before uint64) {
	counts := s.UseOfLine(contract, product)
	if s.Now.WallMs < counts.CachedMonthEndMs && counts.inUse() <= counts.CachedPeak {
		return
	}
	row := s.updateMeter(&Meter{Contract: contract, Product: product}, before, counts.inUse())
	if counts.isZero() {
		return // an unused product has no stored counts to hold the cache
	}
	counts = store.Edit(counts)
	counts.CachedMonthEndMs = MonthBegins(row.Month + 1).UnixMilli()
	counts.CachedPeak = row.Peak
	s.setLineUse(contract, product, counts)
}

// This part reads the monthly usage statistics of contracts, for billing.
//
// A line of a contract is a product, whose seats are counted, or an area, whose named users (accounts) are counted. A
// Meter called row holds one line's statistics for one month, whereas a Meter called meter only identifies the line.

// Metered returns the use of each product and area of a contract in a month, even if that month has
// no rows. Those that a revision has dropped come last, if they were used in that month. Seat hours
// are counted up to the month's end, or up to until if that is earlier.
func (t *Tables) Metered(c *contracts.Contract, month int64, until time.Time) (rows []*Meter) {
	for _, meter := range t.meteredLines(c) {
		row, closingUse := t.meterOfMonth(c, meter, month)
		if row.Peak > 0 || meter.grantedBy(c) {
			t.CountSeatTime(row, closingUse, min(until.UnixMilli(), MonthBegins(month+1).UnixMilli()))
			rows = append(rows, row)
		}
	}
	return rows
}

// meterOfMonth returns a copy of a month's row, or makes one up if the use did not change in that month.
// closingUse is the use after the month's last change.
func (t *Tables) meterOfMonth(c *contracts.Contract, meter *Meter, month int64) (row *Meter, closingUse uint64) {
	// A month closes with the use with which the next row opens. Without a later row, the use hasn't changed since.
	closingUse = t.meteredUse(meter)
	end := meter.keyOf(afterAllMonths)
	later := store.RowsWhile(t.MeterTable, meter.keyOf(month+1), func(row *Meter) bool { return row.Key() < end })
	if next := lists.First(later); next != nil {
		closingUse = next.Open
	}
	if stored, ok := t.MeterTable.Get(meter.keyOf(month)); ok {
		return store.Edit(stored), closingUse
	}
	row = &Meter{Contract: meter.Contract, Product: meter.Product, Area: meter.Area, Month: month}
	row.Peak = closingUse
	row.Open = closingUse
	row.Overdraft = t.openingOverdraft(c, meter, month, closingUse)
	return row, closingUse
}

// MeteredSince returns when the cluster began to record peaks, or false if it has not begun.
func (t *Tables) MeteredSince() (time.Time, bool) {
	return time.UnixMilli(t.Meta.PeaksRecordedSinceMs).UTC(), t.Meta.PeaksRecordedSinceMs != 0
}

// DetailedSince returns when the cluster began to record seat hours and the peaks of accounts, or
// false if it has not begun.
func (t *Tables) DetailedSince() (time.Time, bool) {
	return time.UnixMilli(t.Meta.SeatHoursRecordedSinceMs).UTC(), t.HasRule(rules.MetersHaveDetails)
}

// grantedLines returns a meter for each product and area of a contract. If a product's seats cost units of another
// product, a second meter counts the units that those seats take.
func grantedLines(c *contracts.Contract) (lines []*Meter) {
	for _, product := range slices.Sorted(maps.Keys(c.Doc.Products)) {
		lines = append(lines, &Meter{Contract: c.Key(), Product: product})
		if c.Doc.Terms[product].Uses != "" {
			lines = append(lines, &Meter{Contract: c.Key(), Product: product + contracts.UnitsSuffix})
		}
	}
	for _, area := range c.Users {
		lines = append(lines, &Meter{Contract: c.Key(), Product: area.Name, Area: true})
	}
	return lines
}

// meteredUse returns the present use of a product or area.
func (t *Tables) meteredUse(meter *Meter) uint64 {
	if meter.Area {
		return t.ActiveAccounts(meter.Contract).Get(meter.Product)
	}
	if product, ok := meter.UnitsOf(); ok {
		return t.UseOfLine(meter.Contract, product).unitsInUse
	}
	return t.UseOfLine(meter.Contract, meter.Product).inUse()
}

// This part corrects the monthly usage statistics of contracts after a backup is restored, or the clock is set back.
//
// A line of a contract is a product, whose seats are counted, or an area, whose named users are counted. MeterTable has
// a row (a Meter) for each line and month. An overdraft is use beyond what the contract grants.

// MergeMeters keeps the use since a backup, which must still be billed. Suppose that a backup from 10 March (backupMs)
// is restored in May. s is the backup, and replaced is May's state. April and May are copied from replaced, and the two
// rows for March are merged.
//
// Each s.HasRule in this file is true today, and false only for log entries from older versions.
func (s *State) MergeMeters(replaced *Tables, backupMs int64) {
	if s.HasRule(rules.MetersFollowContracts) {
		// An earlier step of the restore has applied May's contract revisions to s, which may have added rows for April
		// and May. Those rows wrongly assume that the use of 10 March went on.
		backupMonth := base.MonthOf(time.UnixMilli(backupMs))
		store.DeleteRows(&s.Checksum, s.MeterTable, func(row *Meter) bool { return row.Month > backupMonth })
	}
	for _, replacedRow := range replaced.MeterTable.Rows.Values() {
		next := store.Edit(replacedRow)
		if backupRow, ok := s.MeterTable.Get(next.Key()); ok {
			// Both rows include 1 to 10 March, so a sum would count those days twice. Take the higher of each
			// statistic.
			next.Peak = max(next.Peak, backupRow.Peak)
			next.Overdraft = max(next.Overdraft, backupRow.Overdraft)
			next.SeatMs = max(next.SeatMs, backupRow.SeatMs)
			next.CountedMs = max(next.CountedMs, backupRow.CountedMs)
			next.EarlyReturns = max(next.EarlyReturns, backupRow.EarlyReturns)
			next.ReturnedSeconds = max(next.ReturnedSeconds, backupRow.ReturnedSeconds)
			next.FreedSiteDown = max(next.FreedSiteDown, backupRow.FreedSiteDown)
		}
		s.MeterTable.Set(&s.Checksum, next.Key(), next)
	}
	if s.HasRule(rules.MetersHaveDetails) {
		s.meterSwitchToBackup(replaced)
	}
}

// meterSwitchToBackup records the restore itself as a change of use: from 8 seats in May's state, say, to 5 in the
// backup. A contract that both states have is visited twice. That is harmless, because updateMeter only raises peaks
// and counts the time up to now.
func (s *State) meterSwitchToBackup(replaced *Tables) {
	for _, c := range slices.Concat(replaced.ContractTable.Rows.Values(), s.ContractTable.Rows.Values()) {
		lines := grantedLines(c)
		if s.HasRule(rules.MetersFollowContracts) {
			lines = s.meteredLines(c) // also the lines that a revision has dropped, but that still have rows
		}
		for _, line := range lines {
			if oldUse, newUse := replaced.meteredUse(line), s.meteredUse(line); oldUse != newUse {
				s.updateMeter(line, oldUse, newUse)
			}
		}
	}
	// May's revisions may grant less than the backup uses, so record any overdraft. nil adds no further contracts.
	s.MeterRevised(nil)
}

// RewindMeter returns a corrected copy of a row whose seat hours were counted beyond the present, by a clock that ran
// ahead. The row doesn't say when its seats were used, so the hours are scaled: if 20 days were counted but only 10
// have passed, half of the hours remain.
func (s *State) RewindMeter(row *Meter) *Meter {
	next := store.Edit(row)
	from := s.seatTimeStartMs(row.Month)
	next.SeatMs = 0
	next.CountedMs = s.Now.WallMs
	if from < s.Now.WallMs {
		passedMs := uint64(s.Now.WallMs - from)   //nolint:gosec // G115: it is positive
		countedMs := uint64(row.CountedMs - from) //nolint:gosec // G115: it is larger still
		// Compute SeatMs * passedMs / countedMs. The multiplication needs 128 bits.
		high, low := bits.Mul64(row.SeatMs, passedMs)
		next.SeatMs, _ = bits.Div64(high, low, countedMs)
	}
	return next
}

// EarlierTime returns the earlier of two times, where 0 stands for now.
func (s *State) EarlierTime(a, b int64) int64 {
	return min(cmp.Or(a, s.Now.WallMs), cmp.Or(b, s.Now.WallMs))
}

// This part keeps the monthly statistics of each line of a contract. A line is a product, whose seats are counted, or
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

// This part keeps the monthly usage report correct when a vendor revises a contract. Say a contract grants 10 seats of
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
