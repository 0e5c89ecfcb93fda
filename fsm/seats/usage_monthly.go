package seats

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// This file defines the monthly usage statistics of contracts. They count the seats of each product, and the named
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
