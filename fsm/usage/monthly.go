package usage

import (
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// The monthly usage statistics, for billing, count each line of a contract: a product's seats, the units that those
// seats cost, or the named users of an area. A Meter called row has one line's statistics for one month, whereas one
// called line only identifies the line.
//
// Say that a contract grants 10 seats. March begins with 8 in use, the use rises to 12 after an hour, and falls to 9
// two hours later. March's row then has Open 8, Peak 12, Overdraft 2, and 8*1 + 12*2 = 32 seat hours so far.

// AfterAllMonths is later than every Meter.Month.
const AfterAllMonths = 1 << 40

// Meter is the use of one line over all pools or instances of a contract during one month. It is immutable. Months
// without a change have no row; their use equals Open in the next row.
type Meter struct {
	Contract, Product string
	Area              bool  // the row counts active accounts, and Product names their area
	Month             int64 // months since January of year 0
	// Peak is the most seats in use at once. Open is the number in use before the month's first
	// change. Overdraft is the highest excess over what the contract granted at the time.
	Peak, Open, Overdraft uint64
	SeatMs                uint64 // the seats in use multiplied by their time, up to CountedMs
	CountedMs             int64
	EarlyReturns          uint64 // the borrowed seats that came back before their tokens expired
	ReturnedSeconds       uint64 // the time that those had left
	FreeReturns           uint64 // those of them that spent no move (rule C8)
	FreedSiteDown         uint64 // the seats that were freed because their site was marked as down (rule S5)
	// billable is the result of Billable, if that has been recorded.
	billable *uint64
	// LastReturn is the latest early return while it can be undone, or nil. Only the line's newest row counts.
	LastReturn *fsmpb.EarlyReturn
	store.Hashed
}

// Message returns the row's record for snapshots and checksums. It uses the encoder's memory.
func (m *Meter) Message(e *store.Encoder) store.Message {
	e.MeterRecord = fsmpb.MeterRecord{
		Contract: m.Contract, Product: m.Product, Area: m.Area, Month: m.Month,
		Peak: m.Peak, Open: m.Open, Overdraft: m.Overdraft, SeatMs: m.SeatMs, CountedMs: m.CountedMs,
		EarlyReturns: m.EarlyReturns, ReturnedSeconds: m.ReturnedSeconds, FreedDark: m.FreedSiteDown,
		ExcessRevoked: m.FreeReturns, LastReturn: m.LastReturn, Billable: m.billable,
	}
	return &e.MeterRecord
}

// MeterFromProto returns the row that a record describes.
func MeterFromProto(r *fsmpb.MeterRecord) *Meter {
	return &Meter{
		Contract: r.Contract, Product: r.Product, Area: r.Area, Month: r.Month,
		Peak: r.Peak, Open: r.Open, Overdraft: r.Overdraft, SeatMs: r.SeatMs, CountedMs: r.CountedMs,
		EarlyReturns: r.EarlyReturns, ReturnedSeconds: r.ReturnedSeconds, FreedSiteDown: r.FreedDark,
		FreeReturns: r.ExcessRevoked, LastReturn: r.LastReturn, billable: r.Billable,
	}
}

// Key returns the row's key in MeterTable. The rows of one line sort by month.
func (m *Meter) Key() string { return m.KeyOf(m.Month) }

// KeyOf returns the key of the line's row for a month. An extra zero byte keeps an area apart from a product.
func (m *Meter) KeyOf(month int64) string {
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

// MetersBefore returns a line's rows before a month, in order.
func (t *Tables) MetersBefore(line *Meter, month int64) []*Meter {
	end := line.KeyOf(month)
	isEarlier := func(row *Meter) bool { return row.Key() < end }
	return slices.Collect(store.RowsWhile(t.MeterTable, line.KeyOf(0), isEarlier))
}

// Metered returns the use of each line of a contract in a month. Lines that a revision has dropped come last, if they
// were used in that month. Seat hours are counted up to the month's end, or up to until if that is earlier.
func (t *Tables) Metered(c *contracts.Contract, month int64, until time.Time) (rows []*Meter) {
	for _, line := range t.MeteredLines(c) {
		row, closingUse := t.meterOfMonth(c, line, month)
		if row.Peak > 0 || line.grantedBy(c) {
			t.CountSeatTime(row, closingUse, min(until.UnixMilli(), MonthBegins(month+1).UnixMilli()))
			rows = append(rows, row)
		}
	}
	return rows
}

// meterOfMonth returns a copy of a month's row, or computes one if the use did not change in that month.
func (t *Tables) meterOfMonth(c *contracts.Contract, line *Meter, month int64) (row *Meter, closingUse uint64) {
	// A month closes with the use with which the next row opens. Without a later row, the use hasn't changed since.
	closingUse = t.MeteredUse(line)
	end := line.KeyOf(AfterAllMonths)
	later := store.RowsWhile(t.MeterTable, line.KeyOf(month+1), func(row *Meter) bool { return row.Key() < end })
	if next := lists.First(later); next != nil {
		closingUse = next.Open
	}
	if stored, ok := t.MeterTable.Get(line.KeyOf(month)); ok {
		return store.Edit(stored), closingUse
	}
	row = line.newRow(month, closingUse)
	row.Overdraft = t.openingOverdraft(c, line, month, closingUse)
	return row, closingUse
}

func (m *Meter) newRow(month int64, used uint64) *Meter {
	return &Meter{Contract: m.Contract, Product: m.Product, Area: m.Area, Month: month, Peak: used, Open: used}
}

// MeteredSince returns when the cluster began to record peaks, or false if it has not begun.
func (t *Tables) MeteredSince() (time.Time, bool) {
	return time.UnixMilli(t.Meta.PeaksRecordedSinceMs).UTC(), t.Meta.PeaksRecordedSinceMs != 0
}

// DetailedSince is like MeteredSince, for seat hours and the peaks of accounts.
func (t *Tables) DetailedSince() (time.Time, bool) {
	return time.UnixMilli(t.Meta.SeatHoursRecordedSinceMs).UTC(), t.HasRule(rules.MetersHaveDetails)
}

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

// MeteredUse returns a line's present use.
func (t *Tables) MeteredUse(line *Meter) uint64 {
	if line.Area {
		return t.accounts.ActiveAccounts(line.Contract).Get(line.Product)
	}
	if product, ok := line.UnitsOf(); ok {
		return t.UseOfLine(line.Contract, product).UnitsInUse
	}
	return t.UseOfLine(line.Contract, line.Product).InUse()
}

// MergeMeters keeps the use since a backup, which must still be billed. If s is a backup from 10 March (backupMs) that
// replaces May's state, April and May are copied from replaced, and the two rows for March are merged.
func (s *State) MergeMeters(replaced *Tables, backupMs int64) {
	if s.HasRule(rules.MetersFollowContracts) {
		// An earlier step of the restore has applied May's contract revisions to s, which may have added rows for April
		// and May. Those rows wrongly assume that the use of 10 March went on.
		backupMonth := base.MonthOf(time.UnixMilli(backupMs))
		s.DeleteRows(&s.MeterTable, func(row *Meter) bool { return row.Month > backupMonth })
	}
	for _, replacedRow := range replaced.MeterTable.Values() {
		next := store.Edit(replacedRow)
		if backupRow, ok := s.MeterTable.Get(next.Key()); ok {
			// Both rows include 1 to 10 March, so a sum would count those days twice.
			next.Peak = max(next.Peak, backupRow.Peak)
			if backupRow.billable != nil && (next.billable == nil || *backupRow.billable > *next.billable) {
				next.billable = backupRow.billable
			}
			next.Overdraft = max(next.Overdraft, backupRow.Overdraft)
			next.SeatMs = max(next.SeatMs, backupRow.SeatMs)
			next.CountedMs = max(next.CountedMs, backupRow.CountedMs)
			next.EarlyReturns = max(next.EarlyReturns, backupRow.EarlyReturns)
			next.ReturnedSeconds = max(next.ReturnedSeconds, backupRow.ReturnedSeconds)
			next.FreeReturns = max(next.FreeReturns, backupRow.FreeReturns)
			next.FreedSiteDown = max(next.FreedSiteDown, backupRow.FreedSiteDown)
		}
		s.SetRow(&s.MeterTable, next.Key(), next)
	}
	if s.HasRule(rules.MetersHaveDetails) {
		s.MeterSwitchToBackup(replaced)
	}
}

// MeterSwitchToBackup records the restore itself as a change of use. Visiting a contract twice is harmless, because
// updateMeter only raises peaks and counts the time up to now.
func (s *State) MeterSwitchToBackup(replaced *Tables) {
	for _, c := range slices.Concat(replaced.ContractTable.Values(), s.ContractTable.Values()) {
		for _, line := range s.linesAtRestore(c) {
			if oldUse, newUse := replaced.MeteredUse(line), s.MeteredUse(line); oldUse != newUse {
				s.updateMeter(line, oldUse, newUse)
			}
		}
	}
	s.MeterRevised(nil) // the present revisions may grant less than the backup uses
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
		high, low := bits.Mul64(row.SeatMs, passedMs)
		next.SeatMs, _ = bits.Div64(high, low, countedMs)
	}
	return next
}

func (s *State) meterUse(contract, product string, before uint64) {
	if !s.HasRule(rules.MetersHaveDetails) {
		s.meterPeakOnly(contract, product, before)
		return
	}
	after := s.UseOfLine(contract, product).InUse()
	row := s.updateMeter(&Meter{Contract: contract, Product: product}, before, after)
	if row.LastReturn != nil && after > row.LastReturn.Used {
		s.EditMeter(contract, product, func(row *Meter) { row.LastReturn = nil }) // the seat has been passed on
	}
}

// updateMeter records in this month's row that a line's use has changed from before to after, and returns the row.
func (s *State) updateMeter(line *Meter, before, after uint64) *Meter {
	month := base.MonthOf(s.Now.Wall())
	key := line.KeyOf(month)
	row, hasRow := s.MeterTable.Get(key)
	// After a restore, the contract can be missing. The new use then raises neither the peak nor the overdraft.
	c, hasContract := s.ContractTable.Get(line.Contract)
	var overdraft uint64
	if hasContract {
		overdraft = s.overdraftOfChange(c, line, row, before, after)
	}
	var billable uint64
	recordsBillable := overdraft > 0 && s.HasRule(rules.OverdraftsStayWithinTerms)
	if recordsBillable {
		billable = min(overdraft, line.allowedBy(c))
	}
	switch {
	case !hasRow:
		row = line.newRow(month, before)
		row.LastReturn = s.LastReturn(line)
		s.pruneMeters(row)
	case after <= row.Peak && overdraft <= row.Overdraft && (billable == 0 || billable <= row.Billable(c)) &&
		(row.CountedMs == s.Now.WallMs || !s.HasRule(rules.MetersHaveDetails)):
		return row
	default:
		row = store.Edit(row)
	}
	if recordsBillable {
		row.billable = new(max(row.Billable(c), billable))
	}
	if hasContract {
		row.Peak = max(row.Peak, after)
		row.Overdraft = max(row.Overdraft, overdraft)
	}
	s.CountSeatTime(row, before, s.Now.WallMs)
	s.SetRow(&s.MeterTable, key, row)
	return row
}

// overdraftOfChange returns the overdraft that a change of a line's use adds to this month's row, which may be nil.
func (s *State) overdraftOfChange(c *contracts.Contract, line, row *Meter, before, after uint64) (overdraft uint64) {
	if !s.HasRule(rules.MetersFollowContracts) {
		return overdraftAtPeak(c, line, row, before, after)
	}
	if row == nil { // the month may have begun in overdraft
		overdraft = s.openingOverdraft(c, line, base.MonthOf(s.Now.Wall()), before)
	}
	if after >= before { // even an unchanged use causes overdraft if the contract has just been reduced
		overdraft = max(overdraft, line.overdraftOf(c, after))
	}
	return overdraft
}

// EditMeter changes a product's row for this month.
func (s *State) EditMeter(contract, product string, change func(*Meter)) {
	line := &Meter{Contract: contract, Product: product}
	row := store.Edit(s.updateMeter(line, s.MeteredUse(line), s.MeteredUse(line)))
	change(row)
	s.SetRow(&s.MeterTable, row.Key(), row)
}

func (m *Meter) overdraftOf(c *contracts.Contract, used uint64) uint64 {
	if m.Area {
		return used - min(used, c.Users.Get(m.Product))
	}
	return c.Overdrawn(m.Product, used)
}

// allowedBy returns the overdraft that a contract allows for the line.
func (m *Meter) allowedBy(c *contracts.Contract) uint64 {
	if m.Area {
		return c.Doc.UserOverdraft[m.Product]
	}
	return c.Doc.Products[m.Product].Overdraft
}

// Billable returns the part of a row's Overdraft that its contract, c, allowed at the time (rule C13). The rest is an
// excess, which an application has reported, or which a reduction has left.
func (m *Meter) Billable(c *contracts.Contract) uint64 {
	startMs := MonthBegins(m.Month).UnixMilli()
	switch {
	case m.billable != nil:
		return *m.billable
	case c.Past.GetUntilMs() > startMs:
		return m.Overdraft // the revision of that time is gone, so the month keeps the report that it had
	}
	return min(m.Overdraft, m.allowedBy(c.RevisionAt(startMs)))
}

// CountSeatTime adds the use from a row's last change until ms to its seat hours. The row must be new, or a copy.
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
	for _, before := range s.AccountCountsBefore {
		c := s.ContractNamed(before.Contract)
		now := s.accounts.ActiveAccounts(before.Contract)
		// An area that is in both lists is measured twice, and the second time changes nothing.
		for _, areas := range [...]base.Quantities{before.Active, now} {
			for _, area := range areas {
				line := &Meter{Contract: before.Contract, Product: area.Name, Area: true}
				oldUse, newUse := before.Active.Get(area.Name), now.Get(area.Name)
				hasRows := func() bool {
					return s.HasRule(rules.MetersFollowContracts) && s.MetersBefore(line, AfterAllMonths) != nil
				}
				if oldUse != newUse && (line.grantedBy(c) || hasRows()) {
					s.updateMeter(line, oldUse, newUse)
				}
			}
		}
	}
}

func (s *State) pruneMeters(newest *Meter) {
	for _, row := range s.MetersBefore(newest, newest.Month-base.MeteredMonths+1) {
		s.DeleteRow(&s.MeterTable, row.Key())
	}
}

func (m *Meter) grantedBy(c *contracts.Contract) bool {
	if m.Area {
		return c.Users.Has(m.Product)
	}
	product, countsUnits := m.UnitsOf()
	_, granted := c.Doc.Products[product]
	return granted && (!countsUnits || c.Doc.Terms[product].Uses != "")
}

// MeteredLines returns the lines that a contract grants, and then the others that have rows.
func (t *Tables) MeteredLines(c *contracts.Contract) []*Meter {
	lines := grantedLines(c)
	inContract := func(row *Meter) bool { return row.Contract == c.Key() }
	for from := store.NameKey(c.Key(), ""); ; {
		row := lists.First(store.RowsWhile(t.MeterTable, from, inContract))
		if row == nil {
			return lines
		}
		line := &Meter{Contract: row.Contract, Product: row.Product, Area: row.Area}
		from = line.KeyOf(AfterAllMonths) // skips the line's other months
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
	startMs := max(MonthBegins(month).UnixMilli(), t.Meta.PeaksRecordedSinceMs)
	revision := c.RevisionAt(startMs)
	if !line.grantedBy(revision) {
		// There is no quantity to compare with, and past use was not all overdraft. Carry the last record forward.
		if rows := t.MetersBefore(line, month); len(rows) > 0 {
			return min(used, rows[len(rows)-1].Overdraft)
		}
		return 0
	}
	// If the contract had ended by then, count the extra seats of its last moment. Otherwise, extra seats that ended
	// together with the contract would turn into overdraft.
	withExtras := store.Edit(revision)
	withExtras.ApplyExtraSeats(min(startMs, revision.Doc.Ends().UnixMilli()-1))
	return line.overdraftOf(withExtras, used)
}

// FreezePastOverdrafts keeps a new revision of a contract from changing past overdrafts, and notes the contract for
// MeterRevised. It must be called before incoming replaces outgoing.
//
// Say that 12 of 10 seats have been in use since January, and April's revision grants 15. February has no stored row,
// and computing one from the new revision would lose its overdraft of 2. So the row is stored first.
func (s *State) FreezePastOverdrafts(outgoing, incoming *contracts.Contract) {
	if !s.HasRule(rules.MetersFollowContracts) {
		return
	}
	s.RevisedContracts = append(s.RevisedContracts, incoming.Key())
	thisMonth := base.MonthOf(s.Now.Wall())
	firstMonth := max(thisMonth-base.MeteredMonths+1, base.MonthOf(time.UnixMilli(s.Meta.PeaksRecordedSinceMs)))
	for _, line := range s.MeteredLines(outgoing) {
		for month := firstMonth; month <= thisMonth; month++ {
			row, _ := s.meterOfMonth(outgoing, line, month)
			revised, _ := s.meterOfMonth(incoming, line, month)
			// A dropped line stays in the usage report only if it has a row.
			droppedInUse := month == thisMonth && row.Peak > 0 && !line.grantedBy(incoming)
			changes := revised.Overdraft != row.Overdraft
			if s.HasRule(rules.OverdraftsStayWithinTerms) && row.Overdraft > 0 {
				row.billable = new(row.Billable(outgoing))
				changes = changes || month == thisMonth || revised.Billable(incoming) != *row.billable
			}
			if droppedInUse || changes {
				s.pruneMeters(row)
				s.SetRow(&s.MeterTable, row.Key(), row)
			}
		}
	}
	s.openNewAreas(outgoing, incoming, thisMonth)
}

// openNewAreas gives each new area in which applications have already reported users a first row that opens with 0.
// That keeps them from counting in earlier months.
func (s *State) openNewAreas(outgoing, incoming *contracts.Contract, thisMonth int64) {
	for _, area := range incoming.Users {
		row := &Meter{Contract: incoming.Key(), Product: area.Name, Area: true, Month: thisMonth}
		row.Peak = s.MeteredUse(row)
		if row.Peak > 0 && !row.grantedBy(outgoing) && s.MetersBefore(row, AfterAllMonths) == nil {
			s.SetRow(&s.MeterTable, row.Key(), row)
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
		c := s.ContractNamed(key)
		for _, line := range s.MeteredLines(c) {
			if used := s.MeteredUse(line); line.overdraftOf(c, used) > 0 {
				s.updateMeter(line, used, used) // the use is unchanged, but the overdraft is measured again
			}
		}
	}
	s.RevisedContracts = nil
}

// UnitsOf returns the product whose units a meter counts. ok is false if the meter counts seats.
func (m *Meter) UnitsOf() (product string, ok bool) {
	return strings.CutSuffix(m.Product, contracts.UnitsSuffix)
}

// LastReturn returns the early return of a line that can be undone, or nil. A month without a row ends that chance.
func (t *Tables) LastReturn(line *Meter) *fsmpb.EarlyReturn {
	month := base.MonthOf(t.Now.Wall())
	for _, month := range [...]int64{month, month - 1} {
		if row, ok := t.MeterTable.Get(line.KeyOf(month)); ok {
			return row.LastReturn
		}
	}
	return nil
}

func (s *State) loadMeter(r *fsmpb.MeterRecord) error {
	row := MeterFromProto(r)
	s.SetRow(&s.MeterTable, row.Key(), row)
	return nil
}
