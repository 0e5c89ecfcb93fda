// Package stats computes usage statistics, which contain no names of people.
//
// An Aggregator sums events up to Hours, for each pool, product and site. A DayWriter stores the Hours of a day in a
// file. Usage, WeekSums and Forecasts turn Hours into the results of reports.
package stats

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
)

// Level says how an Hour groups seats: by pool, product or site. Levels can be combined with a bitwise or.
type Level uint8

// The levels. The sums save a report on all pools from reading each of them.
const (
	PerPool        Level = 1 << iota // all products of a pool
	PerPoolProduct                   // one product in one pool
	PerProduct                       // one product in all pools
	PerSite                          // all pools of a site
	PerSiteProduct                   // stands in for PerSite if a report is about one product

	// WithSteps is no level. It asks a file for the Steps of the hours too, which take longer to read than the rest.
	WithSteps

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
	// Steps lets Sums find the peak of several pools. It is empty for a sum, and if the seats in use didn't change.
	Steps []byte
	// Size is the pool's size or the product's cap at the end. For several pools it is their sum.
	Size uint64
	// Kind is the pool's kind at the end, and Withheld the part of Size that is beyond its Allotments. Both are 0
	// for sums.
	Kind     PoolKind
	Withheld uint64
	// SeatMs is the time for which seats were in use, and WaitMs the time that tickets spent in the queue.
	SeatMs, WaitMs uint64
	// Denials counts the denied checkouts, and ShortageDenials those that more seats would have prevented.
	// Queued counts the checkouts that got a ticket because no seat was free.
	Denials, ShortageDenials, Queued uint64
	// Deleted means that the pool or product no longer existed at the end.
	Deleted bool
	// ExpiredMs is the time for which the pool was past its own expiry (rule P3). It is 0 for sums and monitored pools.
	ExpiredMs uint64
	// The rest is for monitored pools. StaleMs is the time without current data for any of the Label's pools. FullMs is
	// the time without a free seat, and is 0 for sums. LoggedMs is the time in which licet read all their logs.
	StaleMs, FullMs, LoggedMs uint64
	Origin                    Origin
}

// StaleTime is the time for which the usage of monitored pools is unknown.
func (h *Hour) StaleTime() time.Duration {
	return time.Duration(h.StaleMs&core.Mask48) * time.Millisecond
}

// ExpiredTime is the time for which the pool had expired, and so had no seats.
func (h *Hour) ExpiredTime() time.Duration {
	return time.Duration(h.ExpiredMs&core.Mask48) * time.Millisecond
}

// CoveredTime is the length of time that the statistics cover.
func (h *Hour) CoveredTime() time.Duration { return h.To.Sub(h.From) - h.StaleTime() }

// WasFull reports whether all seats were in use at some moment of the hour. A monitored pool is also full if a request
// didn't fit, because its requests may take several tokens each.
func (h *Hour) WasFull() bool {
	monitoredShortage := h.Origin != OriginLicet && h.ShortageDenials+h.Queued > 0
	return h.FullMs > 0 || pools.Full(h.Peak, h.Size) || monitoredShortage
}

// Origin says how licet knows about the seats in an Hour. Files store these numbers.
type Origin uint64

// The origins.
const (
	OriginLicet     Origin = iota // licet itself granted all the seats
	OriginMonitored               // some of the seats are a monitored server's
	OriginStale                   // a monitored server's data was out of date for a while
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

const (
	// RecentPeriod is how far back a node remembers single changes.
	RecentPeriod = 25 * time.Hour
	// maxRecentChanges bounds the remembered changes, of 80 bytes each.
	maxRecentChanges = 400_000
)

// RecentChanges remembers each pool's latest changes, so that a report on the last hours needs to read neither audit
// entries nor the seats of other pools. The changes that a copy shares are never modified, so it stays valid.
type RecentChanges struct {
	changesByPool map[string][]numberedChange
	// From is the time since which every single change is known.
	From, LastEntryAt time.Time
	// CoversAllHistory is true if nothing happened before From.
	CoversAllHistory bool
	Remarks          []core.Remark
	// lastNumber is the number of the newest change. uncollapsedCount is how many changes are still stored singly.
	lastNumber, uncollapsedCount int
	// copiedUpTo is the newest change that a copy may share.
	copiedUpTo int
}

// numberedChange is a change with its position among the changes of all pools.
type numberedChange struct {
	Change
	number int
}

// NewRecentChanges starts remembering changes at a time. complete says that nothing happened earlier.
func NewRecentChanges(from time.Time, complete bool) *RecentChanges {
	return &RecentChanges{changesByPool: map[string][]numberedChange{}, From: from, CoversAllHistory: complete}
}

// HasPool reports whether anything is known about a pool.
func (r *RecentChanges) HasPool(name string) bool { return len(r.changesByPool[name]) > 0 }

// Add remembers a change. If there are then more than maxRecentChanges, it collapses all of them to bound the memory.
func (r *RecentChanges) Add(c *Change) {
	list := r.changesByPool[c.pool]
	if n := len(list); n > 0 && list[n-1].number == r.lastNumber && r.lastNumber > r.copiedUpTo {
		// Checkouts that follow each other in the same millisecond count like one for all their seats.
		last := &list[n-1].Change
		if last.isCheckoutLike(c) && c.isCheckoutLike(last) {
			last.seatDelta += c.seatDelta
			return
		}
	}

	r.lastNumber++
	if len(list) == cap(list) {
		list = slices.Grow(list, len(list)) // append's small steps would copy a busy pool's list several times as often
	}
	r.changesByPool[c.pool] = append(list, numberedChange{*c, r.lastNumber})
	r.uncollapsedCount++
	if r.uncollapsedCount > maxRecentChanges {
		newest := core.Later(r.LastEntryAt, core.TimeFromMs(c.atMs))
		r.CollapseBefore(newest.Add(time.Millisecond))
	}
}

// isCheckoutLike reports whether c only takes seats, of the same product and at the same time as other.
func (c *Change) isCheckoutLike(other *Change) bool {
	taken := Change{pool: other.pool, product: other.product, atMs: other.atMs, seatDelta: c.seatDelta}
	return c.seatDelta > 0 && *c == taken
}

// CollapseBefore replaces the changes before a time with their sums, to save memory.
func (r *RecentChanges) CollapseBefore(before time.Time) {
	if !before.After(r.From) {
		return
	}
	r.From = before
	r.CoversAllHistory = false
	r.uncollapsedCount = 0
	for pool, list := range r.changesByPool {
		firstKept := slices.IndexFunc(list, func(c numberedChange) bool { return c.atMs >= before.UnixMilli() })
		if firstKept < 0 {
			firstKept = len(list)
		}
		r.uncollapsedCount += len(list) - firstKept
		r.changesByPool[pool] = slices.Concat(collapse(list[:firstKept]), list[firstKept:])
		if len(r.changesByPool[pool]) == 0 {
			delete(r.changesByPool, pool)
		}
	}
}

// collapse reduces a pool's changes to its last definition and one sum for each product that is in use or has a
// queue. The results have the number 0, so they sort before all other changes.
func collapse(list []numberedChange) (collapsed []numberedChange) {
	products := map[string]numberedChange{}
	for _, c := range list {
		if c.definition != nil {
			collapsed = []numberedChange{{Change: c.Change}}
			continue
		}
		previous := products[c.product]
		products[c.product] = numberedChange{Change: Change{
			pool:        c.pool,
			product:     c.product,
			atMs:        c.atMs,
			seatDelta:   previous.seatDelta + c.seatDelta,
			ticketDelta: previous.ticketDelta + c.ticketDelta,
		}}
	}
	for _, product := range slices.Sorted(maps.Keys(products)) {
		if change := products[product]; change.seatDelta != 0 || change.ticketDelta != 0 {
			collapsed = append(collapsed, change)
		}
	}
	// Forget a deleted pool that has nothing in use.
	if len(collapsed) == 1 && collapsed[0].poolDeleted {
		return nil
	}
	return collapsed
}

// CopyFor returns a copy with one pool. If pool is empty, the copy has all of a customer's pools.
func (r *RecentChanges) CopyFor(pool string, customerPools core.CustomerPools) *RecentChanges {
	r.copiedUpTo = r.lastNumber
	clone := *r
	clone.changesByPool = map[string][]numberedChange{pool: r.changesByPool[pool]}
	if pool == "" {
		clone.changesByPool = maps.Collect(core.OnlyPools(customerPools, r.changesByPool))
	}
	return &clone
}

// Covers reports whether every change since a time is known. r may be nil.
func (r *RecentChanges) Covers(from time.Time) bool {
	return r != nil && (r.CoversAllHistory || !from.Before(r.From))
}

// Feed applies the changes to an Aggregator, in their original order.
func (r *RecentChanges) Feed(aggregator *Aggregator) {
	var deferred []*numberedChange
	for _, list := range r.changesByPool {
		for i := range list {
			// The order across pools matters only for the peaks of sums, which are counted from aggregator.From on.
			// Earlier changes can be applied at once, unless they would overtake a deferred change of their own pool.
			change := &list[i]
			followsDeferred := len(deferred) > 0 && deferred[len(deferred)-1].pool == change.pool
			if change.atMs < aggregator.From.UnixMilli() && !followsDeferred {
				aggregator.AddChange(&change.Change)
			} else {
				deferred = append(deferred, change)
			}
		}
	}
	slices.SortFunc(deferred, func(a, b *numberedChange) int { return cmp.Compare(a.number, b.number) })
	for _, change := range deferred {
		aggregator.AddChange(&change.Change)
	}
}
