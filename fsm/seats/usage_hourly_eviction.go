package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// UsageTable has a row for each hour in which the use of a pool's product changed. The table's size is limited, so each
// new row first evicts old ones: those of a customer who has reached their quota, and then the oldest of the cluster.
//
// A missing row normally means that nothing changed in that hour. So evictions record how far they have got, and
// UsageFrom tells readers where the complete statistics begin.

// evictOldestUsage evicts the oldest usage rows while they exceed the age or count limit, and leaves room
// for one more.
func (s *State) evictOldestUsage() {
	limits := s.Meta.Settings
	lastExpired := s.CurrentHour() - int64(limits.UsageHours) //nolint:gosec // G115: the setting is bounded
	// ForgetAtOnce limits the work of one command.
	for range base.ForgetAtOnce {
		oldest, ok := s.usageAge.Keys.Min()
		mayStay := oldest.hour > lastExpired && !s.usageIsFull()
		if !ok || mayStay {
			return
		}
		row, _ := s.UsageTable.Get(oldest.key)
		s.evictUsageRow(row)
		if s.Meta.Rules >= rules.Revision3 {
			s.Counters.UsageFromHour = max(s.Counters.UsageFromHour, oldest.hour+1)
		}
	}
}

// usageIsFull reports whether the usage table has as many rows as the settings allow.
func (t *Tables) usageIsFull() bool {
	return uint64(t.UsageTable.Len()) >= t.Meta.Settings.UsageLimit //nolint:gosec // G115: a length is not negative
}

// evictUsageRow deletes a row, and any cached copy of its high-water mark.
func (s *State) evictUsageRow(row *Usage) {
	s.DeleteUsage(row)
	if p, ok := s.PoolTable.Get(row.Pool); ok && row.Hour == s.CurrentHour() {
		s.CacheHighWater(p, row.Product, 0, 0) // hour 0 is never the current one, so this clears the cache
	}
}

// evictCustomerUsage evicts the oldest row of the customer's pool with the most rows, if the customer has used up
// their quota of rows (rule M6).
func (s *State) evictCustomerUsage(customer string) {
	names := store.NamesOwnedBy(s.formerPoolsOf, customer) // deleted pools may still have rows
	for _, p := range s.CustomerPools(customer) {
		names = append(names, p.Name)
	}
	var totalRows, largestRows uint64
	var largestPool string
	for _, name := range names {
		n, _ := s.usageRows.Get(name)
		totalRows += n
		if n > largestRows {
			largestRows = n
			largestPool = name
		}
	}
	quota := s.Meta.Settings.UsageLimit / contracts.CustomerUsageDivisor
	if totalRows < quota {
		return
	}
	byHour := func(a, b *Usage) int { return cmp.Compare(a.Hour, b.Hour) }
	oldest := slices.MinFunc(s.oldestUsagePerProduct(largestPool), byHour)
	s.evictUsageRow(oldest)
	s.setEvictionMarker(largestPool, oldest.Hour)
}

// evictionMarkersPool is the pseudo-pool under which UsageTable stores eviction markers. A marker is a row that counts
// no seats. Its Product names a real pool, and its Hour is the last one that evictCustomerUsage has evicted from that
// pool. UsageFrom needs this hour to tell a missing row from an hour without changes. Markers expire like other rows.
const evictionMarkersPool = ""

func (s *State) setEvictionMarker(pool string, hour int64) {
	s.DeleteUsage(s.evictionMarker(pool)...)
	marker := &Usage{Pool: evictionMarkersPool, Product: pool, Hour: hour}
	s.UsageTable.Set(&s.Checksum, marker.Key(), marker)
	s.IndexUsage(store.Add, marker)
}

// evictionMarker returns a list with the row that setEvictionMarker has stored for a pool, or an empty list.
func (t *Tables) evictionMarker(pool string) []*Usage {
	const firstHour, endHour, maxRows = 0, math.MaxInt64, 1
	return t.Usage(evictionMarkersPool, pool, firstHour, endHour, maxRows)
}

// deletePoolUsage deletes all rows of a deleted pool, once its name is free again. Otherwise a customer
// could fill the table, and evict everybody else's rows, by creating and deleting pools (rule M6).
func (s *State) deletePoolUsage(pool string) {
	s.DeleteUsage(s.evictionMarker(pool)...)
	for _, first := range s.oldestUsagePerProduct(pool) {
		s.DeleteUsage(s.Usage(pool, first.Product, 0, math.MaxInt64, math.MaxInt)...)
	}
}

// UsageFrom returns the first hour from which a pool's usage rows are complete. Before it, a missing row
// may have been evicted.
func (t *Tables) UsageFrom(pool string) int64 {
	from := t.Counters.UsageFromHour
	// Before rules.Revision3, evictions didn't set the counter. If the table is full, assume that there were some.
	if oldest, ok := t.usageAge.Keys.Min(); ok && from == 0 && t.usageIsFull() {
		from = oldest.hour + 1
	}
	for _, marker := range t.evictionMarker(pool) {
		from = max(from, marker.Hour+1)
	}
	return from
}
