package recommend

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

// DailyUsage has the peak and the size of a pool or product for each day.
type DailyUsage struct {
	days []stats.Point
	// latestSize is 0 if it is unknown. For a product, it counts the seats of shared pools once.
	latestSize uint64
	// CoveredTime is the total time with statistics.
	CoveredTime time.Duration
	// staleTime is the total time without current data from a monitored server.
	staleTime time.Duration
}

// ProductKey distinguishes the products of different vendors (rule V2). It has the vendor's ID.
type ProductKey struct{ Name, VendorID string }

// ProductUsage is the input of a recommendation: the usage of a product in all its pools, and what the company owns
// of it.
type ProductUsage struct {
	ProductKey
	// SeatOrUnit is the word for what is counted: "seat" or "unit".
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
	// NamedSeats is how many seats named users need, however rarely they work. No alternative is lower.
	NamedSeats uint64
	// DeletedPoolsPeak is the peak of the product's deleted pools, whose users may move to this pool.
	DeletedPoolsPeak uint64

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
	logCoverage          logCoverage

	allowedWait     time.Duration
	whyNotSimulated string
	// isPartialReplay is true if the statistics go further back than the replayed requests.
	isPartialReplay bool
	idleSeats       uint64
	// changeToMeetTarget is the smallest change of seats that meets the target.
	changeToMeetTarget int64
	hiddenDemand       map[int64]uint64
	busyDays           *BusyDays
	settingCosts       []settingCost
	// sizeThatAvoidsBuying is set by tryLargerPool.
	sizeThatAvoidsBuying uint64
	alternatives         []alternative
	reasons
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

// AddHour adds an hour. Hours must come in order of time.
func (d *DailyUsage) AddHour(hour *stats.Hour) {
	d.latestSize = hour.Size
	d.CoveredTime += hour.CoveredTime()
	d.staleTime += hour.StaleTime()
	if hour.StaleTime() > 0 && hour.CoveredTime() <= 0 && hour.Peak == 0 {
		return // hours without data would look like a day without demand
	}
	if len(d.days) == 0 || hour.From.Sub(d.days[len(d.days)-1].From) >= core.Day {
		d.days = append(d.days, stats.Point{From: hour.From.Truncate(core.Day)})
	}
	last := &d.days[len(d.days)-1]
	last.Peak = max(last.Peak, hour.Peak)
	last.Size = hour.Size
}

// HighestPeak returns the most that was in use at once.
func (d *DailyUsage) HighestPeak() uint64 { return nthHighestPeak(d.days, 1) }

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
	p.FullHours += float64(hour.FullMs) / float64(core.HourMs)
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
	date := hour.From.Truncate(core.Day)
	if i, known := slices.BinarySearchFunc(p.fullDates, date, time.Time.Compare); !known {
		p.fullDates = slices.Insert(p.fullDates, i, date)
		p.FullDays++
	}
}

func (p *PoolUsage) shortageDays() int { return countDays(p.shortageHours) }

// countDays counts the distinct days of UTC.
func countDays(times []time.Time) int {
	days := map[time.Time]bool{}
	for _, at := range times {
		days[at.UTC().Truncate(core.Day)] = true
	}
	return len(days)
}

// dayIndex returns the index in d.days of a moment's day. If that day is missing, it takes the next one, or the last.
func (d *DailyUsage) dayIndex(at time.Time) int {
	i, _ := slices.BinarySearchFunc(d.days, at.Truncate(core.Day), func(p stats.Point, date time.Time) int {
		return p.From.Compare(date)
	})
	return min(i, len(d.days)-1)
}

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

// Demand that has changed by these factors, in either direction, lowers the certainty to medium and to low.
const moderateChangeFactor, largeChangeFactor = 1.1, 1.5

func (b *builder) explainTrend() {
	trend, days := b.measureDemandTrend()
	if !trend.IsSignificant() {
		return
	}
	certainty := HighCertainty
	switch lower, higher := min(trend.StartPeak, trend.EndPeak), max(trend.StartPeak, trend.EndPeak); {
	case higher >= largeChangeFactor*lower:
		certainty = LowCertainty
	case higher >= moderateChangeFactor*lower:
		certainty = MediumCertainty
	}
	when := "in the last " + humanize.Plural(trend.WeeksPerPeak, "week") + " than at first"
	if trend.GrowthPerWeek < 0 {
		b.AddReasonf(certainty, "Demand is falling: its daily peak was %.0f %% lower %s. "+
			"If that lasts, you will need fewer seats.", -trend.GrowthPercent(), when)
		return
	}
	b.AddReasonf(certainty, "Demand is growing: its daily peak was %.0f %% higher %s.", trend.GrowthPercent(), when)
	// Extrapolating needs a longer history than detecting a trend does.
	if days < 2*stats.MinTrendDays {
		return
	}
	weeksAhead := min(52, stats.HorizonFactor*days/core.DaysPerWeek)
	// Where requests can wait, the seats cover only a part of the peak.
	coveredShare := min(1, float64(b.SeatsNeeded())/trend.EndPeak)
	extraSeats := uint64(math.Ceil(coveredShare * trend.GrowthPerWeek * float64(weeksAhead)))
	b.AddReasonf(certainty,
		"At that rate you will need about %s in %d weeks, which the recommendation doesn't include.",
		humanize.Plural(extraSeats, "more "+b.SeatOrUnit), weeksAhead)
	if b.SeatsToDrop > 0 && extraSeats >= b.SeatsToDrop && !b.PoolUsages[0].SizeUnknown {
		b.AddReasonf(MediumCertainty, "So drop %ss only if you can buy them back.", b.SeatOrUnit)
	}
}

// measureDemandTrend returns the trend of all pools together, over the whole days for which every pool's demand is
// known. If a pool has lately denied all requests, it leaves out that time, and adds a reason that says so.
func (b *builder) measureDemandTrend() (sum stats.Trend, days int) {
	var pools [][]stats.Point
	days = b.Days
	for _, pool := range b.PoolUsages {
		from := pool.statisticsFrom
		until := b.until
		if pool.deniesAllLately() {
			until = pool.lastUsed
			b.AddReasonf(MediumCertainty, "All requests for %s after %s were denied.",
				pool.displayName(), until.Format(time.DateOnly))
		}
		if pool.wasSimulated() && pool.ShortageDenials > 0 {
			// The demand of denied users is known only for the simulated period.
			from = core.Later(from, pool.Simulation.From)
		}
		unknown := func(p stats.Point) bool { return p.From.Before(from) || p.From.Add(core.Day).After(until) }
		known := slices.DeleteFunc(pool.dailyDemand(), unknown)
		pools = append(pools, known)
		days = min(days, len(known))
	}
	if days >= stats.MinTrendDays {
		for _, known := range pools {
			sum = sum.Plus(stats.TrendOf(known[len(known)-days:]))
		}
	}
	return sum, days
}

// deniesAllLately reports whether the pool has stopped granting seats, as it does after an expiry.
func (p *PoolUsage) deniesAllLately() bool {
	return p.Peak > 0 && p.lastDenied.Sub(p.lastUsed) > core.Week
}
