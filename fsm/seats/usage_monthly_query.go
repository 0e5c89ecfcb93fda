package seats

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file reads the monthly usage statistics of contracts, for billing.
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
