package report

import (
	"slices"
	"time"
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
	// perSiteProduct stands in for PerSite if a report is about one product.
	perSiteProduct

	// sumLevels are the levels that add up several pools.
	sumLevels = PerProduct | PerSite | perSiteProduct
	// allLevels combines every level.
	allLevels = PerPool | PerPoolProduct | sumLevels
)

// all yields the single levels of a combination.
func (set Level) all(yield func(Level) bool) {
	for level := PerPool; level <= perSiteProduct; level <<= 1 {
		if set&level != 0 && !yield(level) {
			return
		}
	}
}

// Label says which seats an Hour counts. Fields that don't apply to the level are empty.
type Label struct {
	Level                         Level
	Pool, Product, Site, Contract string
	// createdMs distinguishes a pool from an earlier one with the same name.
	createdMs int64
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
	// Denials counts the denied checkouts, and Scarce the denials that more seats would have prevented.
	// Queued counts the checkouts that got a ticket because no seat was free.
	Denials, Scarce, Queued uint64
	// Gone means that the pool or product no longer existed at the end.
	Gone bool
	// The rest is for monitored pools, which mirror another license server. staleMs is the time without current data
	// for any of the Label's pools. fullMs is the time without a free seat, and is 0 for sums. loggedMs is the time
	// in which licet read the logs of all their servers.
	staleMs, fullMs, loggedMs uint64
	origin                    origin
}

// staleTime is the time for which the usage of monitored pools is unknown.
func (h *Hour) staleTime() time.Duration {
	return time.Duration(h.staleMs&mask48) * time.Millisecond
}

// coveredTime is the length of time that the statistics cover.
func (h *Hour) coveredTime() time.Duration { return h.To.Sub(h.From) - h.staleTime() }

// hourMs is an hour in milliseconds.
const hourMs = int64(time.Hour / time.Millisecond)

// SeatHours is SeatMs in hours.
func (h *Hour) SeatHours() float64 { return float64(h.SeatMs) / float64(hourMs) }

// ceilHour rounds a time up to a whole hour.
func ceilHour(at time.Time) time.Time { return at.Add(time.Hour - 1).Truncate(time.Hour) }

// gaps are the periods for which audit entries are missing, each as its start and its end.
type gaps [][2]time.Time

// overlap reports whether any gap overlaps a period.
func (g gaps) overlap(from, to time.Time) bool {
	return slices.ContainsFunc(g, func(gap [2]time.Time) bool { return to.After(gap[0]) && !from.After(gap[1]) })
}

// remark is a note about a flaw in the history, such as a gap or a restored backup. Every report that overlaps its
// period shows it. The hourly statistics store remarks as JSON.
type remark struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	Text string    `json:"text"`
	// Gap means that reports leave the time out.
	Gap bool `json:"gap,omitempty"`
	// Lasts is until when the note applies, if that is after To.
	Lasts time.Time `json:"lasts,omitzero"`
}

// overlaps reports whether the remark applies to a period. A zero to means that the period has no end.
func (r remark) overlaps(from, to time.Time) bool {
	return !later(r.To, r.Lasts).Before(from) && (to.IsZero() || r.From.Before(to))
}
