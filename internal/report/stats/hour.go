package stats

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
)

// Level says how an Hour groups seats: by pool, product or site. Levels can be combined with a bitwise or.
type Level uint8

// The levels. Peaks can't be added up afterwards, so each sum of pools is a level of its own.
const (
	// PerPool is all products of a pool.
	PerPool Level = 1 << iota
	// PerPoolProduct is one product in one pool.
	PerPoolProduct
	// PerProduct is one product in all pools.
	PerProduct
	// PerSite is all pools of a site.
	PerSite
	// PerSiteProduct stands in for PerSite if a report is about one product.
	PerSiteProduct

	// SumLevels are the levels that add up several pools.
	SumLevels = PerProduct | PerSite | PerSiteProduct
	// AllLevels combines every level.
	AllLevels = PerPool | PerPoolProduct | SumLevels
)

// All yields the single levels of a combination.
func (set Level) All(yield func(Level) bool) {
	for level := PerPool; level <= PerSiteProduct; level <<= 1 {
		if set&level != 0 && !yield(level) {
			return
		}
	}
}

// Label says which seats an Hour counts. Fields that don't apply to the level are empty.
type Label struct {
	Level                         Level
	Pool, Product, Site, Contract string
	// CreatedMs distinguishes a pool from an earlier one with the same name.
	CreatedMs int64
}

// Hour has the usage statistics of one hour of UTC. It names no person, host or project. A pool that changes its site
// or contract has two Hours for that hour.
type Hour struct {
	Label
	// From and To are the part of the hour that was counted.
	From, To time.Time
	// Peak is the most seats in use at once, including offers and lingering seats.
	Peak uint64
	// Size is the pool's size or the product's cap at the end. For several pools it is their sum.
	Size uint64
	// SeatMs is the time for which seats were in use, and WaitMs the time that tickets spent in the
	// queue.
	SeatMs, WaitMs uint64
	// Denials counts the denied checkouts, and ShortageDenials those that more seats would have prevented.
	// Queued counts the checkouts that got a ticket because no seat was free.
	Denials, ShortageDenials, Queued uint64
	// Deleted means that the pool or product no longer existed at the end.
	Deleted bool
	// The rest is for monitored pools, which mirror another license server. StaleMs is the time without current data
	// for any of the Label's pools. FullMs is the time without a free seat, and is 0 for sums. LoggedMs is the time
	// in which licet read the logs of all their servers.
	StaleMs, FullMs, LoggedMs uint64
	Origin                    Origin
}

// StaleTime is the time for which the usage of monitored pools is unknown.
func (h *Hour) StaleTime() time.Duration {
	// The mask changes no real value. It only makes the conversion to a signed number safe.
	return time.Duration(h.StaleMs&calc.Mask48) * time.Millisecond
}

// CoveredTime is the length of time that the statistics cover.
func (h *Hour) CoveredTime() time.Duration { return h.To.Sub(h.From) - h.StaleTime() }

// SeatHours is SeatMs in hours.
func (h *Hour) SeatHours() float64 { return float64(h.SeatMs) / float64(calc.HourMs) }

// WasFull reports whether all seats were in use at some moment of the hour. A monitored pool is also full if a request
// didn't fit, because its requests may take several tokens each.
func (h *Hour) WasFull() bool {
	monitoredShortage := h.Origin != OriginLicet && h.ShortageDenials+h.Queued > 0
	return h.FullMs > 0 || seats.Full(h.Peak, h.Size) || monitoredShortage
}

// Origin says how licet knows about the seats in an Hour. Files store these numbers.
type Origin uint64

const (
	// OriginLicet means that licet itself granted all the seats.
	OriginLicet Origin = iota
	// OriginMonitored means that some of the seats are a monitored server's.
	OriginMonitored
	// OriginStale means that a monitored server's data was out of date for a while.
	OriginStale
)

func originOf(record *fsmpb.PoolRecord) Origin {
	switch {
	case record.GetWatch() == nil:
		return OriginLicet
	case record.Watch.Stale:
		return OriginStale
	}
	return OriginMonitored
}

// OnlyPolled reports whether the hour has a monitored pool whose server's log was not read at any time in the hour. A
// shorter break does no harm, because licet reads the missed lines afterwards.
func (h *Hour) OnlyPolled() bool {
	return h.Origin != OriginLicet && h.LoggedMs == 0 && h.CoveredTime() > 0
}
