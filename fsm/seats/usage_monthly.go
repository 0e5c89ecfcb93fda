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

// This file meters the monthly use of each line of a contract. A line is either a product, whose seats are counted, or
// an area, whose named users (accounts) are counted. A variable called row holds the statistics of one month. A
// variable called meter only identifies a line, through its Contract, Product and Area.
//
// Follows reports whether the cluster has adopted a change of the rules. Until it has, the older behaviour applies.
// Two changes matter here. rules.MetersHaveDetails adds seat hours. rules.MetersFollowContracts measures overdraft
// against what the contract granted at the time, and keeps metering the lines that a revision has dropped.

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

// meterUse updates the month's row after a product's use has changed. before is the number of seats in
// use before the change.
func (s *State) meterUse(contract, product string, before uint64) {
	meteringHasBegun := s.Meta.Rules != 0 // revision 0 of the rules has no meters
	if !meteringHasBegun {
		return
	}
	if !s.Follows(rules.MetersHaveDetails) {
		s.meterPeakOnly(contract, product, before)
		return
	}
	after := s.UseOfLine(contract, product).inUse()
	s.updateMeter(&Meter{Contract: contract, Product: product}, before, after)
}

// meterPeakOnly is meterUse for the older rules without seat hours, under which only a new month or a new peak changes
// the row. To save looking up the row, it caches the month's end and peak beside the product's counts of seats.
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

// updateMeter records in this month's row that a line's use has changed from before to after, and returns the row.
func (s *State) updateMeter(meter *Meter, before, after uint64) *Meter {
	month := base.MonthOf(s.Now.Wall())
	key := meter.keyOf(month)
	row, hasRow := s.MeterTable.Get(key)
	// The contract can be missing after a restore, if the backup doesn't have it.
	c, hasContract := s.ContractTable.Get(meter.Contract)
	var overdraft uint64
	if hasContract {
		overdraft = s.overdraftAtChange(c, meter, row, month, before, after)
	}
	switch {
	case !hasRow:
		row = &Meter{
			Contract: meter.Contract, Product: meter.Product, Area: meter.Area, Month: month,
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

// overdraftAtChange measures a line's overdraft when its use changes. row is the month's row, or nil at the month's
// first change, which also measures the use with which the month began.
func (s *State) overdraftAtChange(c *contracts.Contract, meter, row *Meter, month int64, before, after uint64) uint64 {
	isFirstChange := row == nil
	if !s.Follows(rules.MetersFollowContracts) {
		// The older rules measure the overdraft only at a new peak.
		switch {
		case isFirstChange:
			return meter.overdraftOf(c, max(before, after))
		case after > row.Peak:
			return meter.overdraftOf(c, after)
		}
		return 0
	}
	var overdraft uint64
	if isFirstChange {
		overdraft = s.openingOverdraft(c, meter, month, before)
	}
	// A falling use causes no new overdraft. An unchanged use can, if the contract has just been reduced.
	if after >= before {
		overdraft = max(overdraft, meter.overdraftOf(c, after))
	}
	return overdraft
}

// hasUncountedSeatTime reports whether a row's seat hours still have to be brought up to the present.
func (s *State) hasUncountedSeatTime(row *Meter) bool {
	return s.Follows(rules.MetersHaveDetails) && row.CountedMs != s.Now.WallMs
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
	if !t.Follows(rules.MetersHaveDetails) {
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

// MeterAccounts records the peaks of accounts at the end of a command. A sync that adds one account
// and then removes another therefore raises no peak. Only areas that the contract has or had get
// rows, because a reporting instance can invent any number of others.
func (s *State) MeterAccounts() {
	// RecountedContracts has the earlier numbers of active accounts of each contract that the command has touched.
	for _, before := range s.AccountCountsBefore {
		c, _ := s.ContractTable.Get(before.Contract)
		now := s.ActiveAccounts(before.Contract)
		// An area that is in both lists is measured twice, and the second time changes nothing.
		for _, areas := range [...]base.Quantities{before.Active, now} {
			for _, area := range areas {
				meter := &Meter{Contract: before.Contract, Product: area.Name, Area: true}
				oldUse := before.Active.Get(area.Name)
				newUse := now.Get(area.Name)
				if oldUse != newUse && s.isMetered(c, meter) {
					s.updateMeter(meter, oldUse, newUse)
				}
			}
		}
	}
}

// isMetered reports whether an area gets rows: the contract grants it, or it has rows from an earlier revision.
func (t *Tables) isMetered(c *contracts.Contract, area *Meter) bool {
	if area.grantedBy(c) {
		return true
	}
	return t.Follows(rules.MetersFollowContracts) && t.metersBefore(area, afterAllMonths) != nil
}

// pruneMeters drops a product's rows that are at least MeteredMonths older than its new row.
func (s *State) pruneMeters(newest *Meter) {
	for _, row := range s.metersBefore(newest, newest.Month-base.MeteredMonths+1) {
		s.MeterTable.Delete(&s.Checksum, row.Key())
	}
}

// metersBefore returns the rows of a product or area before a month, oldest first.
func (t *Tables) metersBefore(meter *Meter, month int64) []*Meter {
	end := meter.keyOf(month)
	isEarlier := func(row *Meter) bool { return row.Key() < end }
	return slices.Collect(store.RowsWhile(t.MeterTable, meter.keyOf(0), isEarlier))
}

// MergeMeters merges the meters of present, the state that a restore replaces, into the restored backup s, because
// the use since the backup must still be billed. backupMs is when the backup was taken.
func (s *State) MergeMeters(present *Tables, backupMs int64) {
	if s.Follows(rules.MetersFollowContracts) {
		// The restore has applied newer contract revisions, for which FreezePastOverdrafts may have added rows for the
		// months since the backup. Those rows wrongly assume that the backup's use went on.
		backupMonth := base.MonthOf(time.UnixMilli(backupMs))
		store.DeleteRows(&s.Checksum, s.MeterTable, func(row *Meter) bool { return row.Month > backupMonth })
	}
	for _, presentRow := range present.MeterTable.Rows.Values() {
		next := store.Edit(presentRow)
		if old, ok := s.MeterTable.Get(next.Key()); ok {
			next.Peak = max(next.Peak, old.Peak)
			next.Overdraft = max(next.Overdraft, old.Overdraft)
			next.SeatMs = max(next.SeatMs, old.SeatMs)
			next.CountedMs = max(next.CountedMs, old.CountedMs)
			next.EarlyReturns = max(next.EarlyReturns, old.EarlyReturns)
			next.ReturnedSeconds = max(next.ReturnedSeconds, old.ReturnedSeconds)
			next.FreedSiteDown = max(next.FreedSiteDown, old.FreedSiteDown)
		}
		s.MeterTable.Set(&s.Checksum, next.Key(), next)
	}
	if s.Follows(rules.MetersHaveDetails) {
		s.meterSwitchToBackup(present)
	}
}

// meterSwitchToBackup records the restore itself as a change of each line's use, from the use in present to the use
// in the backup.
func (s *State) meterSwitchToBackup(present *Tables) {
	for _, c := range slices.Concat(present.ContractTable.Rows.Values(), s.ContractTable.Rows.Values()) {
		lines := grantedLines(c)
		if s.Follows(rules.MetersFollowContracts) {
			lines = s.meteredLines(c)
		}
		for _, meter := range lines {
			if oldUse, newUse := present.meteredUse(meter), s.meteredUse(meter); oldUse != newUse {
				s.updateMeter(meter, oldUse, newUse)
			}
		}
	}
	s.MeterRevised(nil) // records any overdraft under the contract revisions that the restore has applied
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

// EarlierTime returns the earlier of two times, where 0 stands for the present.
func (s *State) EarlierTime(a, b int64) int64 {
	return min(cmp.Or(a, s.Now.WallMs), cmp.Or(b, s.Now.WallMs))
}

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
	return time.UnixMilli(t.Meta.SeatHoursRecordedSinceMs).UTC(), t.Follows(rules.MetersHaveDetails)
}
