package report

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// recentTime is how far back a node remembers single changes.
	recentTime = 25 * time.Hour
	// maxRecent bounds the remembered changes, of 80 bytes each.
	maxRecent = 400_000
)

// recentChanges remembers each pool's latest changes, so that a report on the last hours needs to read neither audit
// entries nor the seats of other pools. Its lists are only appended to or replaced, so a copy of one stays valid.
type recentChanges struct {
	pools map[string][]numberedChange
	// from is the time since which every single change is known, and end is the time of the last audit entry.
	// complete is true if nothing happened earlier.
	from, end time.Time
	complete  bool
	remarks   []remark
	// lastNumber is the number of the newest change. count is how many changes have not been collapsed yet.
	lastNumber, count int
}

// numberedChange is a Change with its position among the changes of all pools.
type numberedChange struct {
	change
	number int
}

// newRecentChanges starts remembering changes at a time. complete says that nothing happened earlier.
func newRecentChanges(from time.Time, complete bool) *recentChanges {
	return &recentChanges{pools: map[string][]numberedChange{}, from: from, complete: complete}
}

// hasPool reports whether anything is known about a pool.
func (r *recentChanges) hasPool(name string) bool { return len(r.pools[name]) > 0 }

// add remembers a change.
func (r *recentChanges) add(c *change) {
	r.lastNumber++
	r.pools[c.pool] = append(r.pools[c.pool], numberedChange{*c, r.lastNumber})
	r.count++
	if r.count > maxRecent {
		r.trim(later(r.end, timeFromMs(c.atMs)).Add(time.Millisecond))
	}
}

// trim collapses the changes before a time into the state at that time.
func (r *recentChanges) trim(before time.Time) {
	if !before.After(r.from) {
		return
	}
	r.from = before
	r.complete = false
	r.count = 0
	for pool, list := range r.pools {
		old := slices.IndexFunc(list, func(c numberedChange) bool { return c.atMs >= before.UnixMilli() })
		if old < 0 {
			old = len(list)
		}
		r.count += len(list) - old
		r.pools[pool] = slices.Concat(collapse(list[:old]), list[old:])
		if len(r.pools[pool]) == 0 {
			delete(r.pools, pool)
		}
	}
}

// collapse reduces a pool's changes to its definition and to what is in use of each product.
func collapse(list []numberedChange) (sum []numberedChange) {
	products := map[string]numberedChange{}
	for _, c := range list {
		if c.definition != nil {
			sum = []numberedChange{{change: c.change}}
			continue
		}
		previous := products[c.product]
		products[c.product] = numberedChange{change: change{
			pool:    c.pool,
			product: c.product,
			atMs:    c.atMs,
			seats:   previous.seats + c.seats,
			tickets: previous.tickets + c.tickets,
		}}
	}
	for _, product := range slices.Sorted(maps.Keys(products)) {
		if change := products[product]; change.seats != 0 || change.tickets != 0 {
			sum = append(sum, change)
		}
	}
	if len(sum) == 1 && sum[0].deleted {
		return nil
	}
	return sum
}

// copyFor returns a copy with one pool, or with all of own if pool is empty.
func (r *recentChanges) copyFor(pool string, own customerPools) *recentChanges {
	clone := *r
	clone.pools = map[string][]numberedChange{pool: r.pools[pool]}
	if pool == "" {
		clone.pools = maps.Collect(onlyPools(own, r.pools))
	}
	return &clone
}

// covers reports whether every change since a time is known. r may be nil.
func (r *recentChanges) covers(from time.Time) bool {
	return r != nil && (r.complete || !from.Before(r.from))
}

// feed applies the changes to an Aggregator, in their original order.
func (r *recentChanges) feed(aggregator *Aggregator) {
	var deferred []*numberedChange
	for _, list := range r.pools {
		for i := range list {
			// The order across pools matters only for the peaks of sums, and so only after From.
			change := &list[i]
			followsDeferred := len(deferred) > 0 && deferred[len(deferred)-1].pool == change.pool
			if change.atMs < aggregator.From.UnixMilli() && !followsDeferred {
				aggregator.addChange(&change.change)
			} else {
				deferred = append(deferred, change)
			}
		}
	}
	slices.SortFunc(deferred, func(a, b *numberedChange) int { return cmp.Compare(a.number, b.number) })
	for _, change := range deferred {
		aggregator.addChange(&change.change)
	}
}
