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

// After the cluster's clock has been set back (rule D5), rows may have dates that now lie in the future. This file
// moves those dates to the present, and merges the statistics of future hours and months into the current ones.

// redateRows moves all future dates back to the present. Otherwise the delivery of a notification, or the next
// erasure of personal data, would wait until the wrong date comes.
func (s *State) redateRows() {
	s.redateTables()
	s.cancelDormantBlocking()
	s.redatePersonBlocks()
	s.redateSentNotices()
	s.dropFutureDenials()
	// Discard unfinished uploads: lists of accounts with a future date, and the parts of a backup.
	s.accounts().DropStagingsWhere(func(_ string, staging accounts.StagingTotals) bool {
		return staging.LastPartMs > s.Now.WallMs
	})
	s.dropRestorationParts()
	s.redateMeta()
}

// redateTables handles the tables whose rows only need new dates. Each call of redate names a table, the function that
// stores a row (nil for a plain update), and the row's dates.
func (s *State) redateTables() {
	redate(s, s.InstanceTable, s.accounts().SetInstanceAndDormancy, func(x *accounts.Instance) []*int64 {
		return []*int64{&x.CreatedMs, &x.ActivatedMs, &x.PromisedMs, &x.FirstLoginMs}
	})
	redate(s, s.PoolTable, s.seats().SetPool, func(x *seats.Pool) []*int64 { return []*int64{&x.CreatedMs} })
	redate(s, s.HoldingTable, nil, func(x *seats.Holding) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.TicketTable, nil, func(x *seats.Ticket) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.LeaseTable, nil, func(x *seats.Lease) []*int64 {
		if x.Borrow {
			return nil // a borrow's start is part of its signed token
		}
		return []*int64{&x.SinceMs, &x.HeardMs}
	})
	// An account keeps its creation date, because its directory id contains it.
	accountDates := func(x *accounts.Account) []*int64 {
		return []*int64{&x.ChangedMs, &x.ActivatedMs, &x.LastLoginDayMs}
	}
	putAccount := func(x *accounts.Account) {
		x.LastLoginDayMs -= x.LastLoginDayMs % base.DayMs // only the day of a login is stored
		s.accounts().SetAccount(x)
	}
	redate(s, s.AccountTable, putAccount, accountDates)
	redate(s, s.RequestTable, nil, func(x *accounts.LicenseRequest) []*int64 {
		return []*int64{&x.OpenedMs, &x.ClosedMs}
	})
	redate(s, s.ContactTable, nil, func(x *notices.Contact) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.EpisodeTable, nil, func(x *accounts.Episode) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.NoticeTable, nil, func(x *notices.Notice) []*int64 { return []*int64{&x.WallMs, &x.SinceMs} })
	redate(s, s.WebhookTable, nil, func(x *notices.Webhook) []*int64 { return []*int64{&x.ChangedMs, &x.DisabledMs} })
	redate(s, s.DeliveryTable, nil, func(x *notices.Delivery) []*int64 {
		return []*int64{&x.SinceMs, &x.NextAttemptMs, &x.DoneMs}
	})
	for _, list := range []store.Table[uint64, *tokens.Token]{s.TokenTable, s.RevokedTokenTable} {
		redate(
			s,
			list,
			nil,
			func(x *tokens.Token) []*int64 { return []*int64{&x.CreatedMs, &x.LastUsedMs, &x.RevokedMs} },
		)
	}
}

// cancelDormantBlocking cancels any unfinished blocking of dormant accounts, because the wrong time selected them.
func (s *State) cancelDormantBlocking() {
	for _, i := range s.InstanceTable.Rows.Values() {
		if i.SweepCutoffMs != 0 { // set only while the blocking is under way
			i = store.Edit(i)
			i.SweepCutoffMs = 0
			s.accounts().SetInstanceAndDormancy(i)
		}
	}
}

// redatePersonBlocks moves the future start of each block on a person back to the present.
func (s *State) redatePersonBlocks() {
	now := s.Now.WallMs
	for _, b := range s.BlockTable.Rows.Values() {
		next := store.Clone(b.BlockRecord)
		next.SinceMs = min(next.SinceMs, now)
		s.accounts().SetBlock(next)
	}
}

// redateSentNotices forgets the expiry notifications (those with an EndMs) that the wrong clock has triggered, so that
// they go out again when due. It moves the dates of the other notifications to the present.
func (s *State) redateSentNotices() {
	now := s.Now.WallMs
	store.DeleteRows(&s.Checksum, s.sentNotices, func(x *sentNotice) bool { return x.SentMs > now && x.EndMs != 0 })
	redate(s, s.sentNotices, nil, func(x *sentNotice) []*int64 { return []*int64{&x.SentMs} })
}

// dropFutureDenials deletes the denials and the shortages of seats that have a future date.
func (s *State) dropFutureDenials() {
	now := s.Now.WallMs
	s.seats().DropDenials(func(d *seats.Denial) bool { return max(d.LastMs, d.ServedMs) > now })
	store.DeleteRows(&s.Checksum, s.ShortageTable, func(x *seats.ProductShortage) bool {
		return max(x.LastMs, x.NotifiedMs) > now
	})
}

// redateMeta moves the future dates in the meta row back to the present.
func (s *State) redateMeta() {
	now := s.Now.WallMs
	m := store.Edit(s.Meta)
	m.PeaksRecordedSinceMs = min(m.PeaksRecordedSinceMs, now)
	m.SeatHoursRecordedSinceMs = min(m.SeatHoursRecordedSinceMs, now)
	if m.Erasure.GetWallMs() > now {
		m.Erasure = store.Clone(m.Erasure)
		m.Erasure.WallMs = now
	}
	if m.DataRollback.GetWallMs() > now {
		m.DataRollback = store.Clone(m.DataRollback)
		m.DataRollback.WallMs = now
	}
	s.base().SetMeta(m)
}

// redate moves the future dates in one table back to the present. dates returns pointers to a row's
// dates. put, if not nil, stores a row and updates its indexes. K is the table's key, and R is a pointer to its row
// type T.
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

// mergeFutureUsage merges the usage of future hours into the current hour.
func (s *State) mergeFutureUsage() {
	hour := s.seats().CurrentHour()
	for _, usage := range s.UsageTable.Rows.Values() {
		if usage.Hour <= hour {
			continue
		}
		s.seats().DeleteUsage(usage)
		merged := &seats.Usage{Pool: usage.Pool, Product: usage.Product, Hour: hour, Open: usage.Open}
		if old, ok := s.UsageTable.Get(merged.Key()); ok {
			merged = store.Edit(old)
			s.seats().DeleteUsage(old)
		}
		merged.HighWater = max(merged.HighWater, usage.HighWater)
		merged.Denials = merged.Denials.Plus(usage.Denials)
		s.UsageTable.Set(&s.Checksum, merged.Key(), merged)
		s.IndexUsage(store.Add, merged)
	}
	s.Counters.UsageFromHour = min(s.Counters.UsageFromHour, hour)
	s.clearCachedHighWater()
}

// clearCachedHighWater clears the cached hourly peak of each pool as a whole, and of each of its products.
func (s *State) clearCachedHighWater() {
	const wholePool, noHour, noPeak = "", 0, 0
	for _, poolUse := range s.PoolUses.Values() {
		s.CacheHighWater(poolUse.Pool, wholePool, noHour, noPeak)
		for _, usage := range poolUse.Products {
			s.CacheHighWater(poolUse.Pool, usage.Product, noHour, noPeak)
		}
	}
}

// mergeFutureMeters merges the peaks of future months into the current month, and returns the future months. A
// meter records one month's usage of a contract's product or area, for billing.
func (s *State) mergeFutureMeters() (months []int64) {
	month := base.MonthOf(s.Now.Wall())
	for _, meter := range s.MeterTable.Rows.Values() {
		switch {
		case meter.Month > month:
			months = append(months, meter.Month)
			s.mergeMeterIntoMonth(meter, month)
		case meter.Month == month && meter.CountedMs > s.Now.WallMs:
			// The month is right, but the meter has counted seat hours beyond the present.
			s.MeterTable.Set(&s.Checksum, meter.Key(), s.seats().RewindMeter(meter))
		}
	}
	s.clearCachedMonthlyPeaks()
	slices.Sort(months)
	return slices.Compact(months)
}

// mergeMeterIntoMonth deletes the meter of a future month, and carries its peaks over to the current month's meter.
func (s *State) mergeMeterIntoMonth(future *seats.Meter, month int64) {
	s.MeterTable.Delete(&s.Checksum, future.Key())
	merged := &seats.Meter{
		Contract: future.Contract,
		Product:  future.Product,
		Area:     future.Area,
		Month:    month,
		Open:     future.Open,
	}
	if old, ok := s.MeterTable.Get(merged.Key()); ok {
		merged = store.Edit(old)
	}
	merged.Peak = max(merged.Peak, future.Peak)
	merged.Overdraft = max(merged.Overdraft, future.Overdraft)
	// The time of a future month never passed, so its seat hours are dropped. Instead, count up to the present the
	// seats that were in use when that month began (Open).
	s.CountSeatTime(merged, future.Open, s.Now.WallMs)
	s.MeterTable.Set(&s.Checksum, merged.Key(), merged)
}

// clearCachedMonthlyPeaks clears the monthly peak that is cached with the seat counts (Draws) of each contract.
func (s *State) clearCachedMonthlyPeaks() {
	for _, key := range s.Draws.Keys() {
		draw, _ := s.Draws.Get(key)
		draw = store.Edit(draw)
		draw.CachedMonthEndMs = 0
		draw.CachedPeak = 0
		s.Draws.Set(key, draw)
	}
}
