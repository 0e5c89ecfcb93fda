package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// redateRows moves all future dates back to the present. Otherwise a delivery or the next erasure
// would wait until the wrong date comes.
func (s *State) redateRows() {
	redate(s, s.InstanceTable, s.accounts().SetInstanceAndDormancy, func(x *accounts.Instance) []*int64 {
		return []*int64{&x.CreatedMs, &x.ActivatedMs, &x.PromisedMs, &x.FirstLoginMs}
	})
	redate(s, s.PoolTable, s.seats().SetPool, func(x *seats.Pool) []*int64 { return []*int64{&x.CreatedMs} })
	redate(s, s.HoldingTable, nil, func(x *seats.Holding) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.TicketTable, nil, func(x *seats.Ticket) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.LeaseTable, nil, func(x *seats.Lease) []*int64 {
		if x.Borrow {
			return nil
		}
		return []*int64{&x.SinceMs, &x.HeardMs}
	})
	// An account keeps its creation date, because its directory id contains it.
	redate(s, s.AccountTable, func(x *accounts.Account) {
		x.LoginMs -= x.LoginMs % base.DayMs
		s.accounts().SetAccount(x)
	}, func(x *accounts.Account) []*int64 { return []*int64{&x.ChangedMs, &x.ActivatedMs, &x.LoginMs} })
	redate(s, s.RequestTable, nil, func(x *accounts.LicenseRequest) []*int64 {
		return []*int64{&x.OpenedMs, &x.ClosedMs}
	})
	redate(s, s.ResponsibleTable, nil, func(x *notices.Responsible) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.EpisodeTable, nil, func(x *accounts.Episode) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.NoticeTable, nil, func(x *notices.Notice) []*int64 { return []*int64{&x.WallMs, &x.SinceMs} })
	redate(s, s.WebhookTable, nil, func(x *notices.Webhook) []*int64 { return []*int64{&x.ChangedMs, &x.EndedMs} })
	redate(s, s.DeliveryTable, nil, func(x *notices.Delivery) []*int64 {
		return []*int64{&x.SinceMs, &x.NextMs, &x.DoneMs}
	})
	for _, list := range []store.Table[uint64, *tokens.Token]{s.TokenTable, s.RevokedTokenTable} {
		redate(s, list, nil, func(x *tokens.Token) []*int64 { return []*int64{&x.CreatedMs, &x.UsedMs, &x.RevokedMs} })
	}
	now := s.Now.WallMs
	for _, i := range s.InstanceTable.Rows.Values() {
		// Cancel unfinished blocking of dormant accounts, because the wrong time selected them.
		if i.IdleByMs != 0 {
			i = store.Edit(i)
			i.IdleByMs = 0
			s.accounts().SetInstanceAndDormancy(i)
		}
	}
	for _, b := range s.BlockTable.Rows.Values() {
		next := store.Clone(b.BlockRecord)
		next.SinceMs = min(next.SinceMs, now)
		s.accounts().SetBlock(next)
	}
	// An end that was announced too early is announced again.
	store.DeleteRows(&s.Checksum, s.sentNotices, func(x *sentNotice) bool { return x.SentMs > now && x.EndMs != 0 })
	redate(s, s.sentNotices, nil, func(x *sentNotice) []*int64 { return []*int64{&x.SentMs} })
	s.seats().DropDenials(func(d *seats.Denial) bool { return max(d.LastMs, d.ServedMs) > now })
	store.DeleteRows(&s.Checksum, s.ShortageTable, func(x *seats.ProductShortage) bool {
		return max(x.LastMs, x.NotifiedMs) > now
	})
	s.accounts().DropStagings(func(_ string, sum accounts.Staging) bool { return sum.LastMs > now })
	s.dropRestoration()
	s.redateMeta()
}

// redateMeta moves the future dates in the meta row back to the present.
func (s *State) redateMeta() {
	now := s.Now.WallMs
	m := store.Edit(s.Meta)
	m.MeteredMs = min(m.MeteredMs, now)
	m.DetailedMs = min(m.DetailedMs, now)
	if m.Erasure.GetWallMs() > now {
		m.Erasure = store.Clone(m.Erasure)
		m.Erasure.WallMs = now
	}
	if m.Setback.GetWallMs() > now {
		m.Setback = store.Clone(m.Setback)
		m.Setback.WallMs = now
	}
	s.base().SetMeta(m)
}

// redate moves the future dates in one table back to the present. dates returns pointers to a row's
// dates. put, if not nil, stores a row and updates its indexes.
func redate[K cmp.Ordered, T any, R interface {
	*T
	store.Row
}](s *State, t store.Table[K, R], put func(R), dates func(R) []*int64) {
	now := s.Now.WallMs
	keys := t.Rows.Keys()
	rows := t.Rows.Values()
	for i, old := range rows {
		if !slices.ContainsFunc(dates(old), func(ms *int64) bool { return *ms > now }) {
			continue
		}
		next := R(store.Edit((*T)(old)))
		for _, ms := range dates(next) {
			*ms = min(*ms, now)
		}
		if put != nil {
			put(next)
		} else {
			t.Set(&s.Checksum, keys[i], next)
		}
	}
}

// foldUsage merges the usage of future hours into the current hour.
func (s *State) foldUsage() {
	hour := s.seats().CurrentHour()
	for _, x := range s.UsageTable.Rows.Values() {
		if x.Hour <= hour {
			continue
		}
		s.seats().DeleteUsage(x)
		sum := &seats.Usage{Pool: x.Pool, Product: x.Product, Hour: hour, Open: x.Open}
		if old, ok := s.UsageTable.Get(sum.Key()); ok {
			sum = store.Edit(old)
			s.seats().DeleteUsage(old)
		}
		sum.HighWater = max(sum.HighWater, x.HighWater)
		sum.Denials = sum.Denials.Plus(x.Denials)
		s.UsageTable.Set(&s.Checksum, sum.Key(), sum)
		s.IndexUsage(store.Add, sum)
	}
	s.Counters.UsageFrom = min(s.Counters.UsageFrom, hour)
	for _, u := range s.PoolUses.Values() {
		s.CacheHighWater(u.Pool, "", 0, 0)
		for _, x := range u.Products {
			s.CacheHighWater(u.Pool, x.Product, 0, 0)
		}
	}
}

// foldMeters merges the peaks of future months into the current month, and returns those months.
func (s *State) foldMeters() (months []int64) {
	month := base.MonthOf(s.Now.Wall())
	for _, x := range s.MeterTable.Rows.Values() {
		if x.Month == month && x.CountedMs > s.Now.WallMs {
			s.MeterTable.Set(&s.Checksum, x.Key(), s.seats().RewindMeter(x))
		}
		if x.Month <= month {
			continue
		}
		months = append(months, x.Month)
		s.MeterTable.Delete(&s.Checksum, x.Key())
		sum := &seats.Meter{Contract: x.Contract, Product: x.Product, Area: x.Area, Month: month, Open: x.Open}
		if old, ok := s.MeterTable.Get(sum.Key()); ok {
			sum = store.Edit(old)
		}
		sum.Peak = max(sum.Peak, x.Peak)
		sum.Overdraft = max(sum.Overdraft, x.Overdraft)
		// The time of a future month never passed, so its seat hours are dropped.
		s.CountSeatTime(sum, x.Open, s.Now.WallMs)
		s.MeterTable.Set(&s.Checksum, sum.Key(), sum)
	}
	for _, key := range s.Draws.Keys() {
		d, _ := s.Draws.Get(key)
		d = store.Edit(d)
		d.MonthEnds = 0
		d.Peak = 0
		s.Draws.Set(key, d)
	}
	slices.Sort(months)
	return slices.Compact(months)
}
