package fsm

import (
	"cmp"
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// MeteredMonths is how many months of contract peaks the state keeps.
const MeteredMonths = 36

// lastMonth comes after the month of every row.
const lastMonth = 1 << 40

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
	// SeatMs is the seats in use multiplied by their time in milliseconds, up to countedMs.
	SeatMs    uint64
	countedMs int64
	// EarlyReturns counts the borrowed seats that came back before their tokens expired, and
	// ReturnedSeconds is the time that they had left.
	EarlyReturns, ReturnedSeconds uint64
	// FreedDark counts the seats that were freed because their site was declared dark (rule S5).
	FreedDark uint64
	hashed
}

func (m *Meter) message(e *encoder) (recordKind, message) {
	e.meter = fsmpb.MeterRecord{
		Contract: m.Contract, Product: m.Product, Area: m.Area, Month: m.Month,
		Peak: m.Peak, Open: m.Open, Overdraft: m.Overdraft, SeatMs: m.SeatMs, CountedMs: m.countedMs,
		EarlyReturns: m.EarlyReturns, ReturnedSeconds: m.ReturnedSeconds, FreedDark: m.FreedDark,
	}
	return 46, &e.meter
}

func meterFromProto(r *fsmpb.MeterRecord) *Meter {
	return &Meter{
		Contract: r.Contract, Product: r.Product, Area: r.Area, Month: r.Month,
		Peak: r.Peak, Open: r.Open, Overdraft: r.Overdraft, SeatMs: r.SeatMs, countedMs: r.CountedMs,
		EarlyReturns: r.EarlyReturns, ReturnedSeconds: r.ReturnedSeconds, FreedDark: r.FreedDark,
	}
}

func (m *Meter) key() string { return m.keyOf(m.Month) }

// keyOf returns the key of the same product's or area's row for a month.
func (m *Meter) keyOf(month int64) string {
	b := make([]byte, 0, 96)
	b = append(append(b, m.Contract...), 0)
	if m.Area {
		b = append(b, 0)
	}
	b = append(append(b, m.Product...), 0)
	return string(binary.BigEndian.AppendUint64(b, uint64(month))) //nolint:gosec // G115: a month after year 0, which is not negative
}

// MonthOf returns the Meter.Month for a time, in UTC.
func MonthOf(t time.Time) int64 {
	year, month, _ := t.UTC().Date()
	return int64(year)*12 + int64(month) - 1
}

// MonthBegins returns the start of a Meter.Month, in UTC.
func MonthBegins(month int64) time.Time {
	return time.Date(int(month/12), time.Month(month%12+1), 1, 0, 0, 0, 0, time.UTC)
}

// meter updates the month's row after a product's use has changed. before is the number of seats in
// use before the change.
func (s *State) meter(contract, product string, before uint64) {
	d := s.draw(contract, product)
	cached := !s.follows(metersHaveDetails)
	if s.meta.Rules == 0 || cached && s.clock.WallMs < d.monthEnds && d.used <= d.peak {
		return
	}
	row := s.measure(&Meter{Contract: contract, Product: product}, before, d.used)
	if cached && !d.nothing() {
		d = edit(d)
		d.monthEnds, d.peak = MonthBegins(row.Month+1).UnixMilli(), row.Peak
		s.setDraw(contract, product, d)
	}
}

// measure records a change of use in this month's row, and returns the row. of names the product or
// area.
func (s *State) measure(of *Meter, before, after uint64) *Meter {
	month := MonthOf(s.clock.Wall())
	key := of.keyOf(month)
	row, ok := s.meters.get(key)
	c, known := s.contracts.get(of.Contract)
	var over uint64
	switch {
	case !known:
	case s.follows(metersFollowContracts):
		if !ok {
			over = s.openingExcess(c, of, month, before)
		}
		if after >= before {
			over = max(over, of.excess(c, after))
		}
	case !ok:
		over = of.excess(c, max(before, after))
	case after > row.Peak:
		over = of.excess(c, after)
	}
	switch {
	case !ok:
		row = &Meter{Contract: of.Contract, Product: of.Product, Area: of.Area, Month: month, Peak: before, Open: before}
		s.forgetMonths(row)
	case after <= row.Peak && over <= row.Overdraft && (!s.follows(metersHaveDetails) || row.countedMs == s.clock.WallMs):
		return row
	default:
		row = edit(row)
	}
	if known {
		row.Peak, row.Overdraft = max(row.Peak, after), max(row.Overdraft, over)
	}
	s.countUntil(row, before, s.clock.WallMs)
	s.meters.set(&s.digest, key, row)
	return row
}

// excess returns how far a use exceeds what the contract grants of m's product or area.
func (m *Meter) excess(c *Contract, used uint64) uint64 {
	if m.Area {
		return used - min(used, c.Users.Get(m.Product))
	}
	return c.overdrawn(m.Product, used)
}

// countUntil adds the time since a row's last change to its seat hours. used is the number of seats
// in use during that time. The caller must own the row.
func (t *tables) countUntil(row *Meter, used uint64, ms int64) {
	if !t.follows(metersHaveDetails) {
		return
	}
	if from := max(row.countedMs, t.countedFrom(row.Month)); ms > from {
		row.SeatMs += used * uint64(ms-from) //nolint:gosec // G115: it is positive
	}
	row.countedMs = max(row.countedMs, ms)
}

// countedFrom returns when the seat hours of a month begin.
func (t *tables) countedFrom(month int64) int64 {
	return max(t.meta.DetailedMs, MonthBegins(month).UnixMilli())
}

// uncount returns a copy of a row that was counted beyond the present, by a clock that ran ahead.
// The row doesn't know when its seats were used, so it keeps the share of the time that has passed.
func (s *State) uncount(row *Meter) *Meter {
	next, from := edit(row), s.countedFrom(row.Month)
	next.SeatMs, next.countedMs = 0, s.clock.WallMs
	if from < s.clock.WallMs {
		high, low := bits.Mul64(row.SeatMs, uint64(s.clock.WallMs-from))   //nolint:gosec // G115: it is positive
		next.SeatMs, _ = bits.Div64(high, low, uint64(row.countedMs-from)) //nolint:gosec // G115: it is larger still
	}
	return next
}

// accountsBefore holds a contract's active accounts as they were before the current command.
type accountsBefore struct {
	contract string
	active   Quantities
}

// watchAccounts must be called before a command changes the account totals of a contract.
func (s *State) watchAccounts(contract string) {
	known := func(x accountsBefore) bool { return x.contract == contract }
	if s.follows(metersHaveDetails) && !slices.ContainsFunc(s.recounted, known) {
		s.recounted = append(s.recounted, accountsBefore{contract, s.activeAccounts(contract)})
	}
}

func (t *tables) activeAccounts(contract string) Quantities {
	totals, _ := t.contractCounts.Get(contract)
	return totals.active
}

// meterAccounts records the peaks of accounts at the end of a command. A sync that adds one account
// and then removes another therefore raises no peak. Only areas that the contract has or had get
// rows, because a reporting instance can invent any number of others.
func (s *State) meterAccounts() {
	for _, before := range s.recounted {
		c, _ := s.contracts.get(before.contract)
		now := s.activeAccounts(before.contract)
		// An area that is in both lists is measured twice, and the second time changes nothing.
		for _, areas := range [...]Quantities{before.active, now} {
			for _, area := range areas {
				of := &Meter{Contract: before.contract, Product: area.Name, Area: true}
				was, is := before.active.Get(area.Name), now.Get(area.Name)
				if was != is && (of.grantedBy(c) || s.follows(metersFollowContracts) && s.monthsBefore(of, lastMonth) != nil) {
					s.measure(of, was, is)
				}
			}
		}
	}
}

// forgetMonths drops a product's rows that are at least MeteredMonths older than its new row.
func (s *State) forgetMonths(beside *Meter) {
	for _, row := range s.monthsBefore(beside, beside.Month-MeteredMonths+1) {
		s.meters.delete(&s.digest, row.key())
	}
}

// monthsBefore returns the rows of a product or area before a month, oldest first.
func (t *tables) monthsBefore(of *Meter, month int64) []*Meter {
	end := of.keyOf(month)
	return slices.Collect(rowsWhile(t.meters, of.keyOf(0), func(row *Meter) bool { return row.key() < end }))
}

// takeMeters merges the present meters into a restored backup, because the use since the backup
// must still be billed. backupMs is when the backup was taken.
func (s *State) takeMeters(present *View, backupMs int64) {
	if s.follows(metersFollowContracts) {
		// A later revision has closed these months as if the backup's use had gone on.
		deleteRows(&s.digest, s.meters, func(row *Meter) bool { return row.Month > MonthOf(time.UnixMilli(backupMs)) })
	}
	for _, now := range present.meters.rows.Values() {
		next := edit(now)
		if old, ok := s.meters.get(next.key()); ok {
			next.Peak, next.Overdraft = max(next.Peak, old.Peak), max(next.Overdraft, old.Overdraft)
			next.SeatMs, next.countedMs = max(next.SeatMs, old.SeatMs), max(next.countedMs, old.countedMs)
			next.EarlyReturns, next.ReturnedSeconds = max(next.EarlyReturns, old.EarlyReturns), max(next.ReturnedSeconds, old.ReturnedSeconds)
			next.FreedDark = max(next.FreedDark, old.FreedDark)
		}
		s.meters.set(&s.digest, next.key(), next)
	}
	if !s.follows(metersHaveDetails) {
		return
	}
	// The present use lasted until now, and the backup's use begins.
	for _, c := range slices.Concat(present.contracts.rows.Values(), s.contracts.rows.Values()) {
		lines := grantedLines(c)
		if s.follows(metersFollowContracts) {
			lines = s.meteredLines(c)
		}
		for _, of := range lines {
			if was, is := present.inUse(of), s.inUse(of); was != is {
				s.measure(of, was, is)
			}
		}
	}
	s.meterRevised(nil)
}

// grantedLines names the products and areas of a contract.
func grantedLines(c *Contract) (lines []*Meter) {
	for _, product := range slices.Sorted(maps.Keys(c.Doc.Products)) {
		lines = append(lines, &Meter{Contract: c.Key(), Product: product})
		if c.Doc.Terms[product].Uses != "" {
			lines = append(lines, &Meter{Contract: c.Key(), Product: product + inUnits})
		}
	}
	for _, area := range c.Users {
		lines = append(lines, &Meter{Contract: c.Key(), Product: area.Name, Area: true})
	}
	return lines
}

// inUse returns the present use of a product or area.
func (t *tables) inUse(of *Meter) uint64 {
	if of.Area {
		return t.activeAccounts(of.Contract).Get(of.Product)
	}
	if product, ok := of.UnitsOf(); ok {
		return t.draw(of.Contract, product).units
	}
	return t.draw(of.Contract, of.Product).used
}

// earliest returns the earlier of two times, where 0 stands for the present.
func (s *State) earliest(a, b int64) int64 {
	return min(cmp.Or(a, s.clock.WallMs), cmp.Or(b, s.clock.WallMs))
}

// Metered returns the use of each product and area of a contract in a month, even if that month has
// no rows. Those that a revision has dropped come last, if they were used in that month. Seat hours
// are counted up to the month's end, or up to until if that is earlier.
func (v *View) Metered(c *Contract, month int64, until time.Time) (rows []*Meter) {
	for _, of := range v.meteredLines(c) {
		if row, last := v.monthOf(c, of, month); row.Peak > 0 || of.grantedBy(c) {
			v.countUntil(row, last, min(until.UnixMilli(), MonthBegins(month+1).UnixMilli()))
			rows = append(rows, row)
		}
	}
	return rows
}

// monthOf returns a copy of a month's row, or makes one up if the use did not change in that month.
// last is the use after the month's last change.
func (t *tables) monthOf(c *Contract, of *Meter, month int64) (row *Meter, last uint64) {
	last, end := t.inUse(of), of.keyOf(lastMonth)
	if next := firstOf(rowsWhile(t.meters, of.keyOf(month+1), func(row *Meter) bool { return row.key() < end })); next != nil {
		last = next.Open
	}
	if stored, ok := t.meters.get(of.keyOf(month)); ok {
		return edit(stored), last
	}
	row = &Meter{Contract: of.Contract, Product: of.Product, Area: of.Area, Month: month, Peak: last, Open: last}
	row.Overdraft = t.openingExcess(c, of, month, last)
	return row, last
}

// MeteredSince returns when the cluster began to record peaks, or false if it has not begun.
func (v *View) MeteredSince() (time.Time, bool) {
	return time.UnixMilli(v.meta.MeteredMs).UTC(), v.meta.MeteredMs != 0
}

// DetailedSince returns when the cluster began to record seat hours and the peaks of accounts, or
// false if it has not begun.
func (v *View) DetailedSince() (time.Time, bool) {
	return time.UnixMilli(v.meta.DetailedMs).UTC(), v.follows(metersHaveDetails)
}
