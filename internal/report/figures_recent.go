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

// recentChanges remembers each pool's latest changes, so that a report of the last hours reads
// neither rows nor the seats of other pools. Its lists are only appended to or replaced, so a copy
// of one stays valid.
type recentChanges struct {
	pools map[string][]numbered
	// from is the time from which the changes are complete, and end is the time of the last row.
	// whole means that nothing happened before from.
	from, end time.Time
	whole     bool
	remarks   []remark
	// last numbers the changes. kept is how many of them are not summed up yet.
	last, kept int
}

type numbered struct {
	change
	number int
}

func (r *recentChanges) add(c *change) {
	r.last++
	r.pools[c.pool] = append(r.pools[c.pool], numbered{*c, r.last})
	r.kept++
	if r.kept > maxRecent {
		r.trim(later(r.end, timeOf(c.ms)).Add(time.Millisecond))
	}
}

// trim sums up the changes before a time.
func (r *recentChanges) trim(before time.Time) {
	if !before.After(r.from) {
		return
	}
	r.from = before
	r.whole = false
	r.kept = 0
	for pool, list := range r.pools {
		n := slices.IndexFunc(list, func(c numbered) bool { return c.ms >= before.UnixMilli() })
		if n < 0 {
			n = len(list)
		}
		r.kept += len(list) - n
		r.pools[pool] = slices.Concat(sumUp(list[:n]), list[n:])
		if len(r.pools[pool]) == 0 {
			delete(r.pools, pool)
		}
	}
}

// sumUp reduces a pool's changes to its definition and to what is in use of each product.
func sumUp(list []numbered) (sum []numbered) {
	products := map[string]numbered{}
	for _, c := range list {
		if c.definition != nil {
			sum = []numbered{{change: c.change}}
			continue
		}
		was := products[c.product]
		products[c.product] = numbered{change: change{
			pool:    c.pool,
			product: c.product,
			ms:      c.ms,
			seats:   was.seats + c.seats,
			tickets: was.tickets + c.tickets,
		}}
	}
	for _, product := range slices.Sorted(maps.Keys(products)) {
		if c := products[product]; c.seats != 0 || c.tickets != 0 {
			sum = append(sum, c)
		}
	}
	if len(sum) == 1 && sum[0].deleted {
		return nil
	}
	return sum
}

// of returns a copy with one pool, or with all the reader's if pool is empty.
func (r *recentChanges) of(pool string, own ownPools) *recentChanges {
	c := *r
	c.pools = map[string][]numbered{pool: r.pools[pool]}
	if pool == "" {
		c.pools = maps.Collect(among(own, r.pools))
	}
	return &c
}

// has reports whether the changes are complete from a time on. r may be nil.
func (r *recentChanges) has(from time.Time) bool {
	return r != nil && (r.whole || !from.Before(r.from))
}

// replay gives the changes to a tally, in their order.
func (r *recentChanges) replay(t *tally) {
	var all []*numbered
	for _, list := range r.pools {
		for i := range list {
			// The order across pools matters only for the peaks of sums, and so only after From.
			c := &list[i]
			followsDeferred := len(all) > 0 && all[len(all)-1].pool == c.pool
			if c.ms < t.From.UnixMilli() && !followsDeferred {
				t.take(&c.change)
			} else {
				all = append(all, c)
			}
		}
	}
	slices.SortFunc(all, func(a, b *numbered) int { return cmp.Compare(a.number, b.number) })
	for _, c := range all {
		t.take(&c.change)
	}
}
