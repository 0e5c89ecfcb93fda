package seats

import (
	"encoding/binary"
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// This file records the hourly usage statistics of pools. usage_hourly_eviction.go limits their size.

// Usage is the use of one product or a whole pool during one hour. Hours without a change have no
// row; their use equals Open in the next row. It is immutable.
type Usage struct {
	Pool string
	// Product is empty in a row for the whole pool. Such rows track use only if the pool has
	// several products.
	Product string
	// Hour is the number of hours since 1970-01-01 UTC.
	Hour int64
	// HighWater is the peak number of seats in use. Open is the number in use before the hour's
	// first change.
	HighWater, Open uint64
	// Denials counts the denied checkouts by refusal code.
	Denials base.Quantities
	store.Hashed
}

// Message returns the row's record for snapshots and checksums. It uses the encoder's memory.
func (u *Usage) Message(e *store.Encoder) (store.RecordKind, store.Message) {
	return store.KindUsage, u.Record(&e.UsageRecord)
}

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

func (a usageAge) less(b usageAge) bool {
	if a.hour != b.hour {
		return a.hour < b.hour
	}
	return a.key < b.key
}

// CurrentHour returns the number of hours since 1970-01-01 UTC.
func (s *State) CurrentHour() int64 { return s.Now.WallMs / base.HourMs }

// updateHourlyUsage updates this hour's high-water mark. before is the number of seats in use before the
// change.
func (s *State) updateHourlyUsage(p *Pool, product string, before uint64) {
	counts := s.UseOf(p).countsOf(product)
	withinCachedMark := counts.cachedHour == s.CurrentHour() && counts.InUse() <= counts.cachedHighWater
	if withinCachedMark {
		return
	}
	key := UsageKey(p.Name, product, s.CurrentHour())
	row, exists := s.UsageTable.Get(key)
	if exists && counts.InUse() <= row.HighWater {
		// Cache the mark only once it has stopped rising. A mark that has just risen is likely to rise again.
		s.CacheHighWater(p, product, row.Hour, row.HighWater)
		return
	}
	if !exists {
		row = s.newUsage(p, product, before)
	}
	row = store.Edit(row)
	row.HighWater = max(row.HighWater, counts.InUse())
	s.UsageTable.Set(&s.Checksum, key, row)
}

// CacheHighWater copies the hour's high-water mark into the seat counts, to save the next change a
// lookup.
func (t *Tables) CacheHighWater(p *Pool, product string, hour int64, highWater uint64) {
	if product == "" {
		u := store.Edit(t.UseOf(p))
		u.cachedHour = hour
		u.cachedHighWater = highWater
		t.PoolUses.Set(p.ID, u)
		return
	}
	poolUse, productUse := t.UseOf(p).edit(product)
	productUse.cachedHour = hour
	productUse.cachedHighWater = highWater
	t.setUse(poolUse, productUse)
}

// newUsage returns a new row for this hour, starting with the given number of seats in use. The
// caller stores it in UsageTable. newUsage evicts old rows to make room, and adds the new row to the indexes.
func (s *State) newUsage(p *Pool, product string, used uint64) *Usage {
	if customer := s.contracts().QuotaCustomer(p.Contract); customer != "" {
		s.evictCustomerUsage(customer)
	}
	s.evictOldestUsage()
	row := &Usage{Pool: p.Name, Product: product, Hour: s.CurrentHour(), HighWater: used, Open: used}
	s.IndexUsage(store.Add, row)
	return row
}

// IndexUsage adds a usage row to the indexes, or removes it.
func (t *Tables) IndexUsage(d store.Direction, row *Usage) {
	store.UpdateIndex(&t.usageAge, d, usageAge{row.Hour, row.Key()})
	store.UpdateCount(t.usageRows, d, row.Pool, 1)
}

// DeleteUsage deletes usage rows from the table and its indexes.
func (s *State) DeleteUsage(rows ...*Usage) {
	for _, row := range rows {
		s.UsageTable.Delete(&s.Checksum, row.Key())
		s.IndexUsage(store.Remove, row)
	}
}

// countDenial counts a denied checkout in this hour's row. An unknown product counts for the whole pool.
func (s *State) countDenial(p *Pool, product string, code string) {
	if p.Product(product) == nil {
		product = ""
	}
	key := UsageKey(p.Name, product, s.CurrentHour())
	row, ok := s.UsageTable.Get(key)
	if !ok {
		row = s.newUsage(p, product, s.UseOf(p).countsOf(product).InUse())
	}
	row = store.Edit(row)
	row.Denials = row.Denials.Plus(base.Quantities{{Name: code, N: 1}})
	s.UsageTable.Set(&s.Checksum, key, row)
}

// Usage returns up to limit rows of a pool's product for the hours in [from, to). An empty product
// selects the whole pool.
func (t *Tables) Usage(pool, product string, from, to int64, limit int) []*Usage {
	if from < 0 {
		return nil
	}
	inRange := func(row *Usage) bool { return row.Pool == pool && row.Product == product && row.Hour < to }
	return lists.UpTo(limit, store.RowsWhile(t.UsageTable, UsageKey(pool, product, from), inRange))
}

// ProductsWithUsage returns the products that have usage rows in a pool. The empty name stands for
// the whole pool.
func (t *Tables) ProductsWithUsage(pool string) []string {
	return lists.Map(t.oldestUsagePerProduct(pool), func(row *Usage) string { return row.Product })
}

// oldestUsagePerProduct returns the oldest row of each product of a pool.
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
