package fsm

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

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
		row = s.newUsage(p, product, before)
	}
	if !ok || u.used > row.HighWater {
		row = edit(row)
		row.HighWater = max(row.HighWater, u.used)
		// A mark that has just risen is likely to rise again, so caching it would not pay.
		s.usage.set(&s.digest, key, row)
		return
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
func (s *State) newUsage(p *Pool, product string, used uint64) *Usage {
	if customer := s.sharer(p.Contract); customer != "" {
		s.forgetOwnUsage(customer)
	}
	s.forgetUsage()
	row := &Usage{Pool: p.Name, Product: product, Hour: s.hour(), HighWater: used, Open: used}
	s.indexUsage(comes, row)
	return row
}

func (t *tables) indexUsage(d direction, row *Usage) {
	updateIndex(&t.usageAge, d, usageAge{row.Hour, row.key()})
	tally(t.usageRows, d, row.Pool, 1)
}

func (s *State) deleteUsage(rows ...*Usage) {
	for _, row := range rows {
		s.usage.delete(&s.digest, row.key())
		s.indexUsage(goes, row)
	}
}

// forgetOwnUsage drops the oldest row of a customer's largest pool if she has her whole share (rule M6).
func (s *State) forgetOwnUsage(customer string) {
	names := namesIn(s.formerPoolsOf, customer)
	for _, p := range s.customerPools(customer) {
		names = append(names, p.Name)
	}
	var all, most uint64
	var largest string
	for _, name := range names {
		n, _ := s.usageRows.Get(name)
		if all += n; n > most {
			most, largest = n, name
		}
	}
	if all < s.meta.Settings.UsageLimit/customersInUsage {
		return
	}
	oldest := slices.MinFunc(s.firstUsage(largest), func(a, b *Usage) int { return cmp.Compare(a.Hour, b.Hour) })
	s.forgetHour(oldest)
	s.deleteUsage(s.lostUsage(largest)...)
	lost := &Usage{Product: largest, Hour: oldest.Hour}
	s.usage.set(&s.digest, lost.key(), lost)
	s.indexUsage(comes, lost)
}

// lostUsage returns the row, if there is one, whose hour is the last that a pool has lost to its customer's share.
// Such a row has no Pool, and the pool's name as its Product. It ages like any other.
func (t *tables) lostUsage(pool string) []*Usage { return t.Usage("", pool, 0, math.MaxInt64, 1) }

func (s *State) noteDenial(p *Pool, product string, code string) {
	if p.product(product) == nil {
		product = ""
	}
	key := usageKey(p.Name, product, s.hour())
	row, ok := s.usage.get(key)
	if !ok {
		row = s.newUsage(p, product, s.use(p).part(product).used)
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
		row, _ := s.usage.get(oldest.key)
		if s.forgetHour(row); s.meta.Rules >= RulesOfPrivacy {
			s.counters.usageFrom = max(s.counters.usageFrom, oldest.hour+1)
		}
	}
}

func (s *State) forgetHour(row *Usage) {
	s.deleteUsage(row)
	if p, ok := s.pools.get(row.Pool); ok && row.Hour == s.hour() {
		s.cacheHighWater(p, row.Product, 0, 0)
	}
}

// dropUsage deletes the rows of a pool whose name is free again. Otherwise a customer could push out everybody's hours
// by making and deleting pools (rule M6).
func (s *State) dropUsage(pool string) {
	s.deleteUsage(s.lostUsage(pool)...)
	for _, first := range s.firstUsage(pool) {
		s.deleteUsage(s.Usage(pool, first.Product, 0, math.MaxInt64, math.MaxInt)...)
	}
}

// Usage returns up to limit rows of a pool's product for the hours in [from, to). An empty product
// selects the whole pool.
func (t *tables) Usage(pool, product string, from, to int64, limit int) []*Usage {
	if from < 0 {
		return nil
	}
	return upTo(limit, rowsWhile(t.usage, usageKey(pool, product, from), func(row *Usage) bool { return row.Pool == pool && row.Product == product && row.Hour < to }))
}

// ProductsWithUsage returns the products that have usage rows in a pool. The empty name stands for
// the whole pool.
func (v *View) ProductsWithUsage(pool string) []string {
	return mapped(v.firstUsage(pool), func(row *Usage) string { return row.Product })
}

// firstUsage returns the oldest row of each product of a pool.
func (t *tables) firstUsage(pool string) (rows []*Usage) {
	for from := usageKey(pool, "", 0); ; {
		next := firstOf(rowsWhile(t.usage, from, func(row *Usage) bool { return row.Pool == pool }))
		if next == nil {
			return rows
		}
		rows, from = append(rows, next), usageKey(pool, next.Product, math.MaxInt64)
	}
}

// UsageFrom returns the first hour from which a pool's usage rows are complete. Before it, a missing row
// may have been dropped.
func (v *View) UsageFrom(pool string) int64 {
	from := v.counters.usageFrom
	// Older rules don't record dropped rows, but a full table implies them.
	if oldest, ok := v.usageAge.keys.Min(); ok && from == 0 && uint64(v.usage.len()) >= v.meta.Settings.UsageLimit { //nolint:gosec // G115: a length is not negative
		from = oldest.hour + 1
	}
	for _, lost := range v.lostUsage(pool) {
		from = max(from, lost.Hour+1)
	}
	return from
}
