package fsm

import (
	"encoding/binary"
	"math"

	"github.com/licet/licet/fsm/fsmpb"
)

const hourMs = 3_600_000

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
	Denials Quantities
	hashed
}

func (u *Usage) message(e *encoder) (recordKind, message) { return 44, u.record(&e.usage) }

// Proto converts the row for a snapshot.
func (u *Usage) Proto() *fsmpb.UsageRecord { return u.record(new(fsmpb.UsageRecord)) }

func (u *Usage) record(into *fsmpb.UsageRecord) *fsmpb.UsageRecord {
	*into = fsmpb.UsageRecord{Pool: u.Pool, Product: u.Product, Hour: u.Hour, HighWater: u.HighWater, Open: u.Open, Denials: u.Denials.proto()}
	return into
}

func usageFromProto(p *fsmpb.UsageRecord) *Usage {
	return &Usage{Pool: p.Pool, Product: p.Product, Hour: p.Hour, HighWater: p.HighWater, Open: p.Open, Denials: QuantitiesFromProto(p.Denials)}
}

func (u *Usage) key() string { return usageKey(u.Pool, u.Product, u.Hour) }

func usageKey(pool, product string, hour int64) string {
	b := make([]byte, 0, 96)
	b = append(append(b, pool...), 0)
	b = append(append(b, product...), 0)
	return string(binary.BigEndian.AppendUint64(b, uint64(hour))) //nolint:gosec // G115: a duration or a time after 1970, which is not negative
}

// usageAge orders usage rows by hour, so that the oldest can be dropped first.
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

func (s *State) hour() int64 { return s.clock.WallMs / hourMs }

// noteUse updates this hour's high-water mark. before is the number of seats in use before the
// change.
func (s *State) noteUse(p *Pool, product string, before uint64) {
	u := s.use(p).part(product)
	if u.hour == s.hour() && u.used <= u.highWater {
		return
	}
	key := usageKey(p.Name, product, s.hour())
	row, ok := s.usage.get(key)
	if !ok {
		row = s.newUsage(p.Name, product, before)
	}
	if !ok || u.used > row.HighWater {
		row = edit(row)
		row.HighWater = max(row.HighWater, u.used)
		s.usage.set(&s.digest, key, row)
	}
	s.cacheHighWater(p, product, row.Hour, row.HighWater)
}

// cacheHighWater copies the hour's high-water mark into the seat counts, to save the next change a
// lookup.
func (t *tables) cacheHighWater(p *Pool, product string, hour int64, highWater uint64) {
	if product == "" {
		u := edit(t.use(p))
		u.hour, u.highWater = hour, highWater
		t.uses.Set(p.ID, u)
		return
	}
	u, own := t.use(p).edit(product)
	own.hour, own.highWater = hour, highWater
	t.setUse(u, own)
}

// newUsage returns a new row for this hour, starting with the given number of seats in use. The
// caller stores it.
func (s *State) newUsage(pool, product string, used uint64) *Usage {
	s.forgetUsage()
	row := &Usage{Pool: pool, Product: product, Hour: s.hour(), HighWater: used, Open: used}
	s.usageAge.keys.Set(usageAge{row.Hour, row.key()})
	return row
}

func (s *State) noteDenial(p *Pool, product string, code string) {
	if p.product(product) == nil {
		product = ""
	}
	key := usageKey(p.Name, product, s.hour())
	row, ok := s.usage.get(key)
	if !ok {
		row = s.newUsage(p.Name, product, s.use(p).part(product).used)
	}
	row = edit(row)
	row.Denials = row.Denials.plus(Quantities{{code, 1}})
	s.usage.set(&s.digest, key, row)
}

// forgetUsage drops the oldest usage rows while they exceed the age or count limit, and leaves room
// for one more.
func (s *State) forgetUsage() {
	limits := s.meta.Settings
	for range forgetAtOnce {
		oldest, ok := s.usageAge.keys.Min()
		if !ok || oldest.hour > s.hour()-int64(limits.UsageHours) && uint64(s.usage.len()) < limits.UsageLimit { //nolint:gosec // G115: it was held to its bounds when it was read
			return
		}
		s.forgetHour(oldest)
	}
}

func (s *State) forgetHour(oldest usageAge) {
	row, _ := s.usage.get(oldest.key)
	s.usage.delete(&s.digest, oldest.key)
	s.usageAge.keys.Delete(oldest)
	if s.meta.Rules >= RulesOfPrivacy {
		s.counters.usageFrom = max(s.counters.usageFrom, oldest.hour+1)
	}
	if p, ok := s.pools.get(row.Pool); ok && row.Hour == s.hour() {
		s.cacheHighWater(p, row.Product, 0, 0)
	}
}

// dropUsage deletes the rows of a pool whose name is free again. Otherwise a customer could push out everybody's hours
// by making and deleting pools (rule M6).
func (s *State) dropUsage(pool string) {
	var rows []usageAge
	s.usage.rows.Ascend(usageKey(pool, "", 0), func(key string, row *Usage) bool {
		if row.Pool == pool {
			rows = append(rows, usageAge{row.Hour, key})
		}
		return row.Pool == pool
	})
	for _, x := range rows {
		s.usage.delete(&s.digest, x.key)
		s.usageAge.keys.Delete(x)
	}
}

// Usage returns up to limit rows of a pool's product for the hours in [from, to). An empty product
// selects the whole pool.
func (v *View) Usage(pool, product string, from, to int64, limit int) []*Usage {
	var rows []*Usage
	if limit <= 0 || from < 0 {
		return nil
	}
	end := usageKey(pool, product, to)
	v.usage.rows.Ascend(usageKey(pool, product, from), func(key string, row *Usage) bool {
		if key >= end {
			return false
		}
		rows = append(rows, row)
		return len(rows) < limit
	})
	return rows
}

// ProductsWithUsage returns the products that have usage rows in a pool. The empty name stands for
// the whole pool.
func (v *View) ProductsWithUsage(pool string) (products []string) {
	for from := usageKey(pool, "", 0); ; {
		var next *Usage
		v.usage.rows.Ascend(from, func(_ string, row *Usage) bool {
			next = row
			return false
		})
		if next == nil || next.Pool != pool {
			return products
		}
		products, from = append(products, next.Product), usageKey(pool, next.Product, math.MaxInt64)
	}
}

// UsageFrom returns the first hour from which the usage rows are complete. Before it, a missing row
// may have been dropped.
func (v *View) UsageFrom() int64 {
	// Older rules don't record dropped rows, but a full table implies them.
	if oldest, ok := v.usageAge.keys.Min(); ok && v.counters.usageFrom == 0 && uint64(v.usage.len()) >= v.meta.Settings.UsageLimit { //nolint:gosec // G115: a length is not negative
		return oldest.hour + 1
	}
	return v.counters.usageFrom
}
