package recommend

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This file sums up hourly statistics for each pool and product, as the input for recommending a number of seats.

// DailyUsage has the peak and the size of a pool or product for each day.
type DailyUsage struct {
	days []stats.Point
	// CoveredTime is the total time with statistics.
	CoveredTime time.Duration
	// staleTime is the total time in which pools that monitor another license server had no current data from it.
	staleTime time.Duration
}

// ProductKey distinguishes the products of different vendors (rule V2). It has the vendor's ID.
type ProductKey struct{ Name, VendorID string }

// ProductUsage is the input of a recommendation: the usage of a product in all its pools, and what the company owns
// of it.
type ProductUsage struct {
	ProductKey
	// SeatOrUnit is the word for what is counted: "seat", or "unit" if the product is a stock of units with which the
	// seats of other products are paid for.
	SeatOrUnit string
	PoolUsages []*PoolUsage
	DailyUsage
	// HasGaps is true if audit entries are missing in the report's time.
	HasGaps bool
	// UnallocatedByContract has the seats that are in no pool, by contract. It is nil if they are unknown.
	UnallocatedByContract map[string]uint64
	// boughtSeats is how many seats the contracts grant, and overdraftSeats is how many more they tolerate. Like
	// PriceCents, they are 0 if they are unknown.
	boughtSeats, overdraftSeats uint64
	PriceCents                  float64
	// DeletedPoolsPeak adds up the peaks of the product's pools that no longer exist.
	DeletedPoolsPeak uint64
}

// PoolUsage is the usage of one product in one pool. AddHour fills in its statistics, and Simulate works out how many
// seats it needs.
type PoolUsage struct {
	PoolResult
	DailyUsage
	Product, Contract string
	// Definition is nil unless the pool's requests were read from the audit trail.
	Definition *fsmpb.PoolRecord
	// VendorForbidsFewerSeats applies to a pool that a vendor hosts for a customer (rule M7).
	VendorForbidsFewerSeats bool
	// FromLogFile is true if the report is made from another license server's log file. Such a server has features
	// instead of pools. SizeUnknown is true if that report doesn't know the number of seats.
	FromLogFile, SizeUnknown bool
	// DeletedPoolsPeak is the peak of the product's deleted pools, whose users may move to this pool.
	DeletedPoolsPeak uint64

	// The following fields come from the hourly statistics.

	statisticsFrom time.Time
	// Deleted is true if the pool, or the product in it, no longer existed at the end.
	Deleted bool
	// Denials counts denials of all kinds.
	Denials uint64
	// fullDates are the days on which the pool was full, in order.
	fullDates []time.Time
	// shortageHours are the hours in which a request was denied or queued for lack of seats.
	shortageHours []time.Time
	// lastUsed and lastDenied are the latest hours with a seat in use, and with a denial of any kind.
	lastUsed, lastDenied time.Time
	// logCoverage says for how long licet has read a monitored server's log.
	logCoverage logCoverage

	// The remaining fields belong to the simulation, which replays the pool's requests with other numbers of seats. It
	// looks for the fewest seats that meet the target, a limit on unserved requests.

	// allowedWait is how long a request may wait before it counts as unserved.
	allowedWait     time.Duration
	whyNotSimulated string
	// changeToMeetTarget is how many seats must be added to just meet the target. It is negative if fewer seats would
	// do.
	changeToMeetTarget int64
	// hiddenDemand says by how much each day's peak would have been higher without denials. Its keys are midnights in
	// Unix milliseconds.
	hiddenDemand map[int64]uint64
	// busyDays is set if the pool needed far more seats on a few days than on all others.
	busyDays *BusyDays
	// blockedByRules is true if the pool misses the target because of its settings.
	blockedByRules bool
	// sizeThatAvoidsBuying is set if the pool can meet the target by only raising its size, without more seats of any
	// product.
	sizeThatAvoidsBuying uint64
	// alternatives are the numbers of seats that the pool needs if an assumption is wrong.
	alternatives []alternative
	reasons      []poolReason
}

func (p *PoolUsage) displayName() string {
	if p.FromLogFile {
		return "this feature"
	}
	return "pool " + p.Pool
}

// NewPoolUsage returns an empty usage of a product.
func NewPoolUsage(product string) *PoolUsage {
	return &PoolUsage{
		PoolResult: PoolResult{BlockedBySetting: map[string]uint64{}}, Product: product,
		whyNotSimulated: "the audit trail no longer covers that period",
	}
}

// ClashesWithOtherVendor reports whether another vendor's product has the same name.
func (p *ProductUsage) ClashesWithOtherVendor(other *ProductUsage) bool {
	return p.Name == other.Name && p.VendorID != other.VendorID
}

// AddHour adds an hour. Hours must come in order of time.
func (d *DailyUsage) AddHour(hour *stats.Hour) {
	d.CoveredTime += hour.CoveredTime()
	d.staleTime += hour.StaleTime()
	hasNoData := hour.StaleTime() > 0 && hour.CoveredTime() <= 0 && hour.Peak == 0
	if hasNoData {
		// Skip hours without data, which would look like a day without demand.
		return
	}
	beginsNewDay := len(d.days) == 0 || hour.From.Sub(d.days[len(d.days)-1].From) >= calc.Day
	if beginsNewDay {
		d.days = append(d.days, stats.Point{From: hour.From.Truncate(calc.Day)})
	}
	last := &d.days[len(d.days)-1]
	last.Peak = max(last.Peak, hour.Peak)
	last.Size = hour.Size
}

// AddPool adds the peaks and sizes of a pool.
func (d *DailyUsage) AddPool(pool DailyUsage) {
	d.CoveredTime = max(d.CoveredTime, pool.CoveredTime)
	d.staleTime = max(d.staleTime, pool.staleTime)
	for _, point := range pool.days {
		i, found := slices.BinarySearchFunc(d.days, point.From, comparePoint)
		if !found {
			d.days = slices.Insert(d.days, i, stats.Point{From: point.From})
		}
		d.days[i].Peak += point.Peak
		d.days[i].Size += point.Size
	}
}

// AddHour adds an hour of the pool's statistics. Hours must come in order of time.
func (p *PoolUsage) AddHour(hour *stats.Hour) {
	p.DailyUsage.AddHour(hour)
	p.statisticsFrom = cmp.Or(p.statisticsFrom, hour.From)
	p.Pool = hour.Pool
	p.Site = hour.Site
	p.Contract = hour.Contract
	p.Size = hour.Size
	p.Deleted = hour.Deleted
	p.Peak = max(p.Peak, hour.Peak)
	p.ShortageDenials += hour.ShortageDenials + hour.Queued
	p.Denials += hour.Denials
	p.Monitored = hour.Origin != stats.OriginLicet
	p.FullHours += float64(hour.FullMs) / float64(calc.HourMs)
	if p.Monitored {
		p.logCoverage.addHour(hour)
	}
	if hour.Peak > 0 {
		p.lastUsed = hour.From
	}
	if hour.Denials > 0 {
		p.lastDenied = hour.From
	}
	if hour.ShortageDenials+hour.Queued > 0 {
		p.shortageHours = append(p.shortageHours, hour.From)
	}
	p.CountFullDay(hour)
}

// CountFullDay counts an hour's day if the pool was full in that hour.
func (p *PoolUsage) CountFullDay(hour *stats.Hour) {
	if !hour.WasFull() {
		return
	}
	date := hour.From.Truncate(calc.Day)
	if i, known := slices.BinarySearchFunc(p.fullDates, date, time.Time.Compare); !known {
		p.fullDates = slices.Insert(p.fullDates, i, date)
		p.FullDays++
	}
}

// shortageDays counts the days on which somebody got no seat at once.
func (p *PoolUsage) shortageDays() int { return countDays(p.shortageHours) }

// countDays counts the distinct days of UTC among some times.
func countDays(times []time.Time) int {
	days := map[time.Time]bool{}
	for _, at := range times {
		days[at.UTC().Truncate(calc.Day)] = true
	}
	return len(days)
}

// dayIndex returns the index in d.days of a moment's day. If that day is missing, it takes the next one, or the last.
func (d *DailyUsage) dayIndex(at time.Time) int {
	i, _ := slices.BinarySearchFunc(d.days, at.Truncate(calc.Day), comparePoint)
	return min(i, len(d.days)-1)
}

func comparePoint(p stats.Point, date time.Time) int { return p.From.Compare(date) }

// nthHighestPeak returns the nth highest daily peak, which is the usage that was reached on at least n days.
func nthHighestPeak(days []stats.Point, n int) uint64 {
	// Start with n zeros, so that the result is 0 if there are fewer than n days.
	peaks := make([]uint64, n, n+len(days))
	for _, point := range days {
		peaks = append(peaks, point.Peak)
	}
	slices.Sort(peaks)
	return peaks[len(peaks)-n]
}
