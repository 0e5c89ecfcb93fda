package usage

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Usage is the use of one product or a whole pool during one hour. It is immutable. Hours without a change have no row;
// their use equals Open in the next row. The table's size is limited, so new rows evict old ones, and UsageFrom tells
// readers where the complete statistics begin.
type Usage struct {
	Pool string
	// Product is empty in a row for the whole pool. Such rows track use only if the pool has several products.
	Product string
	Hour    int64 // hours since 1970-01-01 UTC
	// HighWater is the peak number of seats in use. Open is the number in use before the hour's first change.
	HighWater, Open uint64
	Denials         base.Quantities // the denied checkouts by refusal code
	store.Hashed
}

// Message returns the row's record for snapshots and checksums. It uses the encoder's memory.
func (u *Usage) Message(e *store.Encoder) store.Message { return u.Record(&e.UsageRecord) }

// Record writes the row into a protobuf record, and returns that record.
func (u *Usage) Record(into *fsmpb.UsageRecord) *fsmpb.UsageRecord {
	*into = fsmpb.UsageRecord{
		Pool: u.Pool, Product: u.Product, Hour: u.Hour,
		HighWater: u.HighWater, Open: u.Open, Denials: u.Denials.Proto(),
	}
	return into
}

// UsageFromProto is the inverse of Usage.Record.
func UsageFromProto(p *fsmpb.UsageRecord) *Usage {
	return &Usage{
		Pool: p.Pool, Product: p.Product, Hour: p.Hour,
		HighWater: p.HighWater, Open: p.Open, Denials: base.QuantitiesFromProto(p.Denials),
	}
}

// Key returns the row's key in UsageTable.
func (u *Usage) Key() string { return UsageKey(u.Pool, u.Product, u.Hour) }

// keyCapacity is the size of a buffer that is large enough for most keys of usage rows and meters.
const keyCapacity = 96

// UsageKey returns the key of a usage row. Keys sort by pool, product and hour.
func UsageKey(pool, product string, hour int64) string {
	b := make([]byte, 0, keyCapacity)
	b = append(append(b, pool...), 0)
	b = append(append(b, product...), 0)
	return string(binary.BigEndian.AppendUint64(b, uint64(hour))) //nolint:gosec // G115: an hour is not negative
}

// usageAge orders usage rows by hour, so that the oldest can be evicted first.
type usageAge struct {
	hour int64
	key  string
}

func (a usageAge) less(b usageAge) bool { return a.hour < b.hour || a.hour == b.hour && a.key < b.key }

// CurrentHour returns the number of hours since 1970-01-01 UTC.
func (t *Tables) CurrentHour() int64 { return t.Now.WallMs / base.HourMs }

// UpdateHourlyUsage updates this hour's high-water mark. before is the number of seats in use before the change.
func (s *State) UpdateHourlyUsage(p *pools.Pool, product string, before uint64) {
	counts := s.UseOf(p).CountsOf(product)
	if counts.CachedHour == s.CurrentHour() && counts.InUse() <= counts.CachedHighWater {
		return
	}
	key := UsageKey(p.Name, product, s.CurrentHour())
	row, exists := s.UsageTable.Get(key)
	if exists && counts.InUse() <= row.HighWater {
		// Cache the mark only once it has stopped rising. A mark that has just risen is likely to rise again.
		s.pools().CacheHighWater(p, product, row.Hour, row.HighWater)
		return
	}
	if !exists {
		row = s.newUsage(p, product, before)
	}
	row = store.Edit(row)
	row.HighWater = max(row.HighWater, counts.InUse())
	s.SetRow(&s.UsageTable, key, row)
}

// newUsage makes room for this hour's row, and indexes it. The caller stores it in UsageTable.
func (s *State) newUsage(p *pools.Pool, product string, used uint64) *Usage {
	if customer := s.contracts().QuotaCustomer(p.Contract); customer != "" {
		s.evictCustomerUsage(customer)
	}
	lastExpired := s.CurrentHour() - int64(s.Meta.Settings.UsageHours) //nolint:gosec // G115: the setting is bounded
	for range base.ForgetAtOnce {
		oldest, ok := s.usageAge.Keys.Min()
		if !ok || oldest.hour > lastExpired && !s.usageIsFull() {
			break
		}
		row := s.UsageTable.Row(oldest.key)
		s.evictUsageRow(row)
		if s.Meta.Rules >= rules.Revision3 {
			s.Counters.UsageFromHour = max(s.Counters.UsageFromHour, oldest.hour+1)
		}
	}
	row := &Usage{Pool: p.Name, Product: product, Hour: s.CurrentHour(), HighWater: used, Open: used}
	s.IndexUsage(store.Add, row)
	return row
}

// IndexUsage adds a usage row to the indexes, or removes it.
func (s *State) IndexUsage(d store.Direction, row *Usage) {
	s.UpdateIndex(&s.usageAge, d, usageAge{row.Hour, row.Key()})
	s.UpdateCount(&s.usageRows, d, row.Pool, 1)
}

// DeleteUsage deletes usage rows from the table and its indexes.
func (s *State) DeleteUsage(rows ...*Usage) {
	for _, row := range rows {
		s.DeleteRow(&s.UsageTable, row.Key())
		s.IndexUsage(store.Remove, row)
	}
}

func (s *State) countDenial(p *pools.Pool, product, code string) {
	if p.Product(product) == nil {
		product = ""
	}
	key := UsageKey(p.Name, product, s.CurrentHour())
	row, ok := s.UsageTable.Get(key)
	if !ok {
		row = s.newUsage(p, product, s.UseOf(p).CountsOf(product).InUse())
	}
	row = store.Edit(row)
	row.Denials = row.Denials.Raised(code, 1)
	s.SetRow(&s.UsageTable, key, row)
}

// Usage returns up to limit rows of a pool's product, or of the whole pool for "", for the hours in [from, to).
func (t *Tables) Usage(pool, product string, from, to int64, limit int) []*Usage {
	if from < 0 {
		return nil
	}
	inRange := func(row *Usage) bool { return row.Pool == pool && row.Product == product && row.Hour < to }
	return lists.UpTo(limit, store.RowsWhile(t.UsageTable, UsageKey(pool, product, from), inRange))
}

// LastUsedMs returns the start of the last hour in which a pool had a seat in use, or 0 if none is on record.
func (t *Tables) LastUsedMs(pool string) (ms int64) {
	for row := range store.RowsWithPrefix(t.UsageTable, store.NameKey(pool, "")) {
		if row.HighWater > 0 {
			ms = max(ms, row.Hour*base.HourMs)
		}
	}
	return ms
}

// ProductsWithUsage returns the products that have usage rows in a pool, with "" for the whole pool.
func (t *Tables) ProductsWithUsage(pool string) []string {
	return lists.Map(t.oldestUsagePerProduct(pool), func(row *Usage) string { return row.Product })
}

func (t *Tables) oldestUsagePerProduct(pool string) (rows []*Usage) {
	for from := UsageKey(pool, "", 0); ; {
		next := lists.First(store.RowsWhile(t.UsageTable, from, func(row *Usage) bool { return row.Pool == pool }))
		if next == nil {
			return rows
		}
		rows = append(rows, next)
		from = UsageKey(pool, next.Product, math.MaxInt64) // skip this product's other rows
	}
}

func (t *Tables) usageIsFull() bool {
	return uint64(t.UsageTable.Len()) >= t.Meta.Settings.UsageLimit //nolint:gosec // G115: a length is not negative
}

func (s *State) evictUsageRow(row *Usage) {
	s.DeleteUsage(row)
	if p, ok := s.PoolTable().Get(row.Pool); ok && row.Hour == s.CurrentHour() {
		s.pools().CacheHighWater(p, row.Product, 0, 0) // hour 0 is never the current one, so this clears the cache
	}
}

// evictCustomerUsage evicts the oldest row of a customer's largest pool, if they have used up their quota (rule M6).
func (s *State) evictCustomerUsage(customer string) {
	names := s.FormerPoolNames(customer) // deleted pools may still have rows
	names = append(names, pools.NamesOfPools(s.CustomerPools(customer))...)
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
	if totalRows < s.Meta.Settings.UsageLimit/contracts.CustomerUsageDivisor {
		return
	}
	byHour := func(a, b *Usage) int { return cmp.Compare(a.Hour, b.Hour) }
	oldest := slices.MinFunc(s.oldestUsagePerProduct(largestPool), byHour)
	s.evictUsageRow(oldest)
	s.DeleteUsage(s.evictionMarker(largestPool)...)
	marker := &Usage{Product: largestPool, Hour: oldest.Hour}
	s.SetRow(&s.UsageTable, marker.Key(), marker)
	s.IndexUsage(store.Add, marker)
}

// evictionMarker returns a list with a pool's marker, if it has one. A marker is a row without a Pool, which expires
// like other rows. Its Product names the pool, and its Hour is the last one that evictCustomerUsage has evicted there.
func (t *Tables) evictionMarker(pool string) []*Usage { return t.Usage("", pool, 0, math.MaxInt64, 1) }

// DeletePoolUsage deletes all rows of a deleted pool, once its name is free again. Otherwise a customer
// could fill the table, and evict everybody else's rows, by creating and deleting pools (rule M6).
func (s *State) DeletePoolUsage(pool string) {
	s.DeleteUsage(s.evictionMarker(pool)...)
	for _, first := range s.oldestUsagePerProduct(pool) {
		s.DeleteUsage(s.Usage(pool, first.Product, 0, math.MaxInt64, math.MaxInt)...)
	}
}

// UsageFrom returns the first hour from which a pool's usage rows are complete, because none has been evicted.
func (t *Tables) UsageFrom(pool string) int64 {
	from := cmp.Or(t.Counters.UsageFromHour, t.uncountedEvictionsEnd())
	for _, marker := range t.evictionMarker(pool) {
		from = max(from, marker.Hour+1)
	}
	return from
}

func (s *State) loadUsage(r *fsmpb.UsageRecord) error {
	row := UsageFromProto(r)
	s.SetRow(&s.UsageTable, row.Key(), row)
	s.IndexUsage(store.Add, row)
	return nil
}
