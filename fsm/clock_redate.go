package fsm

import (
	"cmp"
	"slices"
)

// redateRows moves all future dates back to the present. Otherwise a delivery or the next erasure
// would wait until the wrong date comes.
func (s *State) redateRows() {
	redate(s, s.instances, s.setDormancy, func(x *Instance) []*int64 {
		return []*int64{&x.CreatedMs, &x.ActivatedMs, &x.promisedMs, &x.firstLoginMs}
	})
	redate(s, s.pools, s.setPool, func(x *Pool) []*int64 { return []*int64{&x.CreatedMs} })
	redate(s, s.holdings, nil, func(x *Holding) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.tickets, nil, func(x *Ticket) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.leases, nil, func(x *Lease) []*int64 {
		if x.Borrow {
			return nil
		}
		return []*int64{&x.SinceMs, &x.HeardMs}
	})
	// An account keeps its creation date, because its directory id contains it.
	redate(s, s.accounts, func(x *Account) {
		x.LoginMs -= x.LoginMs % dayMs
		s.setAccount(x)
	}, func(x *Account) []*int64 { return []*int64{&x.ChangedMs, &x.ActivatedMs, &x.LoginMs} })
	redate(s, s.requests, nil, func(x *LicenseRequest) []*int64 { return []*int64{&x.OpenedMs, &x.ClosedMs} })
	redate(s, s.responsibles, nil, func(x *Responsible) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.episodes, nil, func(x *Episode) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.notices, nil, func(x *Notice) []*int64 { return []*int64{&x.WallMs, &x.SinceMs} })
	redate(s, s.webhooks, nil, func(x *Webhook) []*int64 { return []*int64{&x.ChangedMs, &x.EndedMs} })
	redate(s, s.deliveries, nil, func(x *Delivery) []*int64 { return []*int64{&x.SinceMs, &x.NextMs, &x.DoneMs} })
	for _, tokens := range []table[uint64, *Token]{s.tokens, s.revoked} {
		redate(s, tokens, nil, func(x *Token) []*int64 { return []*int64{&x.CreatedMs, &x.UsedMs, &x.RevokedMs} })
	}
	now := s.clock.WallMs
	for _, i := range s.instances.rows.Values() {
		// Cancel unfinished blocking of dormant accounts, because the wrong time selected them.
		if i.idleByMs != 0 {
			i = edit(i)
			i.idleByMs = 0
			s.setDormancy(i)
		}
	}
	// An end that was announced too early is announced again.
	deleteRows(&s.digest, s.sentNotices, func(x *SentNotice) bool { return x.SentMs > now && x.EndMs != 0 })
	redate(s, s.sentNotices, nil, func(x *SentNotice) []*int64 { return []*int64{&x.SentMs} })
	s.dropStagings(func(_ string, sum staging) bool { return sum.lastMs > now })
	s.dropRestoration()
	m := edit(s.meta)
	m.MeteredMs, m.DetailedMs = min(m.MeteredMs, now), min(m.DetailedMs, now)
	if m.Erasure.GetWallMs() > now {
		m.Erasure = clone(m.Erasure)
		m.Erasure.WallMs = now
	}
	if m.Setback.GetWallMs() > now {
		m.Setback = clone(m.Setback)
		m.Setback.WallMs = now
	}
	s.setMeta(m)
}

// redate moves the future dates in one table back to the present. put, if not nil, stores a row and
// updates its indexes.
func redate[K cmp.Ordered, T any, R interface {
	*T
	row
}](s *State, t table[K, R], put func(R), dates func(R) []*int64) {
	now := s.clock.WallMs
	keys, rows := t.rows.Keys(), t.rows.Values()
	for i, old := range rows {
		if !slices.ContainsFunc(dates(old), func(ms *int64) bool { return *ms > now }) {
			continue
		}
		next := R(edit((*T)(old)))
		for _, ms := range dates(next) {
			*ms = min(*ms, now)
		}
		if put != nil {
			put(next)
		} else {
			t.set(&s.digest, keys[i], next)
		}
	}
}

// foldUsage merges the usage of future hours into the current hour.
func (s *State) foldUsage() {
	hour := s.hour()
	for _, x := range s.usage.rows.Values() {
		if x.Hour <= hour {
			continue
		}
		s.deleteUsage(x)
		sum := &Usage{Pool: x.Pool, Product: x.Product, Hour: hour, Open: x.Open}
		if old, ok := s.usage.get(sum.key()); ok {
			sum = edit(old)
			s.deleteUsage(old)
		}
		sum.HighWater, sum.Denials = max(sum.HighWater, x.HighWater), sum.Denials.plus(x.Denials)
		s.usage.set(&s.digest, sum.key(), sum)
		s.indexUsage(comes, sum)
	}
	s.counters.usageFrom = min(s.counters.usageFrom, hour)
	for _, u := range s.uses.Values() {
		s.cacheHighWater(u.pool, "", 0, 0)
		for _, x := range u.products {
			s.cacheHighWater(u.pool, x.product, 0, 0)
		}
	}
}

// foldMeters merges the peaks of future months into the current month, and returns those months.
func (s *State) foldMeters() (months []int64) {
	month := MonthOf(s.clock.Wall())
	for _, x := range s.meters.rows.Values() {
		if x.Month == month && x.countedMs > s.clock.WallMs {
			s.meters.set(&s.digest, x.key(), s.uncount(x))
		}
		if x.Month <= month {
			continue
		}
		months = append(months, x.Month)
		s.meters.delete(&s.digest, x.key())
		sum := &Meter{Contract: x.Contract, Product: x.Product, Area: x.Area, Month: month, Open: x.Open}
		if old, ok := s.meters.get(sum.key()); ok {
			sum = edit(old)
		}
		sum.Peak, sum.Overdraft = max(sum.Peak, x.Peak), max(sum.Overdraft, x.Overdraft)
		// The time of a future month never passed, so its seat hours are dropped.
		s.countUntil(sum, x.Open, s.clock.WallMs)
		s.meters.set(&s.digest, sum.key(), sum)
	}
	for _, key := range s.draws.Keys() {
		d, _ := s.draws.Get(key)
		d = edit(d)
		d.monthEnds, d.peak = 0, 0
		s.draws.Set(key, d)
	}
	slices.Sort(months)
	return slices.Compact(months)
}
