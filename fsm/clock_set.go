package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/usage"
)

// redateRows moves all future dates back to the present. Otherwise the delivery of a notification, or the next
// erasure of personal data, would wait until the wrong date comes.
func (s *State) redateRows() {
	now := s.Now.WallMs
	s.redateTables()
	for _, i := range s.InstanceTable.Values() {
		if i.SweepCutoffMs != 0 { // stop blocking dormant accounts, because the wrong time selected them
			i = store.Edit(i)
			i.SweepCutoffMs = 0
			s.accounts().SetInstanceAndDormancy(i)
		}
	}
	for _, b := range s.BlockTable.Values() {
		next := store.Clone(b.BlockRecord)
		next.SinceMs = min(next.SinceMs, now)
		if next.StartsMs > now { // a block that only the wrong time has started is scheduled again
			next.SinceMs = 0
		}
		s.accounts().SetBlock(next)
	}

	// Forget the expiry notifications that the wrong clock has triggered, so that they go out again when due.
	s.DeleteRows(&s.sentNotices, func(x *sentNotice) bool { return x.SentMs > now && x.EndMs != 0 })
	redate(s, s.sentNotices, nil, func(x *sentNotice) []*int64 { return []*int64{&x.SentMs} })
	s.usage().DropDenials(func(d *usage.Denial) bool { return max(d.LastMs, d.ServedMs) > now })
	s.DeleteRows(&s.ShortageTable, func(x *usage.ProductShortage) bool {
		return max(x.LastMs, x.NotifiedMs) > now
	})
	// Discard unfinished uploads: lists of accounts with a future date, and the parts of a backup.
	s.accounts().DropStagingsWhere(func(_ string, x accounts.StagingTotals) bool { return x.LastPartMs > now })
	s.dropRestorationParts()
	s.redateMeta()
}

// redateTables handles the tables whose rows only need new dates.
func (s *State) redateTables() {
	redate(s, s.InstanceTable, s.accounts().SetInstanceAndDormancy, func(x *accounts.Instance) []*int64 {
		return []*int64{&x.CreatedMs, &x.ActivatedMs, &x.PromisedMs, &x.FirstLoginMs}
	})
	redate(s, s.PoolTable(), s.seats().SetPool, func(x *pools.Pool) []*int64 { return []*int64{&x.CreatedMs} })
	putHolding := func(x *leases.Holding) { s.seats().PutHolding(s.HoldingTable().Row(x.RowKey()), x) }
	putTicket := func(x *queue.Ticket) { s.seats().PutTicket(s.TicketTable().Row(x.ID), x) }
	putLease := func(x *leases.Lease) { s.seats().PutLease(s.LeaseTable().Row(x.ID), x) }
	redate(s, s.HoldingTable(), putHolding, func(x *leases.Holding) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.TicketTable(), putTicket, func(x *queue.Ticket) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.LeaseTable(), putLease, func(x *leases.Lease) []*int64 {
		if x.Borrow {
			return nil // a borrow's start is part of its signed token
		}
		return []*int64{&x.SinceMs, &x.HeardMs}
	})
	putAccount := func(x *accounts.Account) {
		x.LastLoginDayMs -= x.LastLoginDayMs % base.DayMs // only the day of a login is stored
		s.accounts().SetAccount(x)
	}
	// An account keeps its creation date, because its directory id contains it.
	redate(s, s.AccountTable, putAccount, func(x *accounts.Account) []*int64 {
		return []*int64{&x.ChangedMs, &x.ActivatedMs, &x.LastLoginDayMs, &x.RemovedMs}
	})
	redate(s, s.RequestTable, nil, func(x *accounts.LicenseRequest) []*int64 {
		return []*int64{&x.OpenedMs, &x.ClosedMs}
	})
	redate(s, s.ContactTable, nil, func(x *notices.Contact) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.EpisodeTable, nil, func(x *accounts.Episode) []*int64 { return []*int64{&x.SinceMs} })
	redate(s, s.NoticeTable, nil, func(x *notices.Notice) []*int64 { return []*int64{&x.WallMs, &x.SinceMs} })
	redate(s, s.WebhookTable, nil, func(x *notices.Webhook) []*int64 { return []*int64{&x.ChangedMs, &x.DisabledMs} })
	redate(s, s.DeliveryTable, s.notices().SetDelivery, func(x *notices.Delivery) []*int64 {
		return []*int64{&x.SinceMs, &x.NextAttemptMs, &x.DoneMs}
	})
	tokenDates := func(x *tokens.Token) []*int64 { return []*int64{&x.CreatedMs, &x.LastUsedMs, &x.RevokedMs} }
	redate(s, s.TokenTable, nil, tokenDates)
	redate(s, s.RevokedTokenTable, nil, tokenDates)
}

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

// redate moves the future dates in one table back to the present. dates returns pointers to a row's dates. put, if not
// nil, stores a row and updates its indexes.
func redate[K cmp.Ordered, T any, R interface {
	*T
	store.Row
}](s *State, t store.Table[K, R], put func(R), dates func(R) []*int64) {
	now := s.Now.WallMs
	keys := t.Rows.Keys()
	for i, old := range t.Values() {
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
			s.SetRow(&t, keys[i], next)
		}
	}
}

// mergeFutureUsage merges the usage of future hours into the current hour.
func (s *State) mergeFutureUsage() {
	hour := s.CurrentHour()
	for _, row := range s.UsageTable.Values() {
		if row.Hour <= hour {
			continue
		}
		s.usage().DeleteUsage(row)
		merged := &usage.Usage{Pool: row.Pool, Product: row.Product, Hour: hour, Open: row.Open}
		if old, ok := s.UsageTable.Get(merged.Key()); ok {
			merged = store.Edit(old)
			s.usage().DeleteUsage(old)
		}
		merged.HighWater = max(merged.HighWater, row.HighWater)
		merged.Denials = merged.Denials.Plus(row.Denials)
		s.SetRow(&s.UsageTable, merged.Key(), merged)
		s.usage().IndexUsage(store.Add, merged)
	}
	s.Counters.UsageFromHour = min(s.Counters.UsageFromHour, hour)
}

// mergeFutureMeters merges the peaks of future months into the current month, and returns the future months. A
// meter records one month's usage of a contract's product or area, for billing.
func (s *State) mergeFutureMeters() (months []int64) {
	month := base.MonthOf(s.Now.Wall())
	for _, meter := range s.MeterTable.Values() {
		switch {
		case meter.Month > month:
			months = append(months, meter.Month)
			s.mergeMeterIntoMonth(meter, month)
		case meter.Month == month && meter.CountedMs > s.Now.WallMs:
			// The month is right, but the meter has counted seat hours beyond the present.
			s.SetRow(&s.MeterTable, meter.Key(), s.usage().RewindMeter(meter))
		}
	}
	return lists.SortedSet(months)
}

// mergeMeterIntoMonth deletes the meter of a future month, and carries its peaks over to the current month's meter.
func (s *State) mergeMeterIntoMonth(future *usage.Meter, month int64) {
	s.DeleteRow(&s.MeterTable, future.Key())
	merged := &usage.Meter{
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
	s.SetRow(&s.MeterTable, merged.Key(), merged)
}

// SetClock lets an operator correct the cluster's time. Suppose that in June 2026 the leader's clock jumps to June
// 2027. Pools and contracts end too early, and a renewal for 2027 replaces the contract's revision for 2026. Fixing the
// machine's clock is not enough, because the state's wall clock follows the log's timestamps only forward. So the
// operator sends SetClock, which sets the wall clock back and undoes these changes. The command sees these times:
//
//	Stamp.LeaderMs        the timestamp of its own log entry, which is correct: June 2026
//	Stamp.PreviousWallMs  the wall clock before that entry: June 2027
//	Now.WallMs            the wall clock, which is the later of the two: June 2027
//
// Leases are not affected, because they expire by the lease clock.

// setClock sets the wall clock to the timestamp of the command's log entry (rule D5). A difference below ClockTolerance
// is not treated as a correction.
func (s *State) setClock(cmd *fsmpb.SetClock) (fsmpb.Result, *fsmpb.Refusal) {
	now := s.Now.WallMs
	result := &fsmpb.ClockSet{FromMs: now, ToMs: now}
	switch {
	case cmd.Forward && now-s.Stamp.PreviousWallMs >= base.ClockTolerance.Milliseconds():
		// The entry's timestamp has already moved the clock forward.
		result.FromMs = s.Stamp.PreviousWallMs
		result.Contracts = s.contractsChangingBetween(s.Stamp.PreviousWallMs, now, base.MaxClockContracts)
	case !cmd.Forward && s.Stamp.LeaderMs > 0 && now-s.Stamp.LeaderMs >= base.ClockTolerance.Milliseconds():
		var setback *fsmpb.ClockSetback
		result, setback = s.setClockBack(s.Stamp.LeaderMs)
		s.base().RecordClockSetback(setback)
	}
	return &fsmpb.Outcome_ClockSet{ClockSet: result}, nil
}

// contractsChangingBetween returns up to limit keys of contracts that end or start a revision in (fromMs, toMs].
func (t *tables) contractsChangingBetween(fromMs, toMs int64, limit int) []string {
	inRange := func(ms int64) bool { return fromMs < ms && ms <= toMs }
	affected := store.RowsWhere(t.ContractTable, func(c *contracts.Contract) bool {
		return inRange(c.EndsMs()) || c.Next != nil && inRange(c.Next.StartMs())
	})
	return lists.Map(lists.UpTo(limit, affected), (*contracts.Contract).Key)
}

// JumpAffectsContract reports whether a jump of the wall clock would end a contract or start its next
// revision (rule D3). The times are in Unix milliseconds.
func (v *View) JumpAffectsContract(fromMs, toMs int64) bool {
	return len(v.contractsChangingBetween(fromMs, toMs, 1)) > 0
}

// setClockBack sets the wall clock back and undoes the effects of the wrong time. It returns the command's result, and
// a record of the setback for the state to keep. It scans all tables, which is acceptable for such a rare command.
func (s *State) setClockBack(toMs int64) (*fsmpb.ClockSet, *fsmpb.ClockSetback) {
	wrongClock := s.Now
	// PauseMs falls by as much as the wall clock, so that the lease clock does not change.
	s.Now = base.Clock{WallMs: toMs, PauseMs: toMs - wrongClock.LeaseMs()}
	setback := &fsmpb.ClockSetback{FromMs: wrongClock.WallMs, ToMs: toMs, Months: s.mergeFutureMeters()}
	s.mergeFutureUsage()
	s.pools().ClearCachedPeaks()
	s.redateRows()
	s.reopenPools()
	result := &fsmpb.ClockSet{FromMs: wrongClock.WallMs, ToMs: toMs}
	for _, c := range s.ContractTable.Values() {
		reopened := s.reopenContract(c, wrongClock)
		if reopened && len(result.Contracts) < base.MaxClockContracts {
			result.Contracts = append(result.Contracts, c.Key())
		}
	}

	s.uses().Rewind()

	// Bring instances, pools and queues up to date with the restored contracts.
	s.accounts().UpdateAllGroups()
	s.seats().RestockAll() // works out again what each pool gets from its contracts
	s.seats().MarkContractsChanged(s.ContractTable.Rows.Keys()...)
	// A pool may let later requests overtake a queued one during its first seconds, which may now apply again.
	s.seats().WakePassing()
	for _, l := range s.LeaseTable().Scan {
		// Borrows that now begin in the future are only counted. They keep their dates and their seats, because their
		// signed tokens will be valid on those dates.
		if l.Borrow && l.SinceMs > toMs {
			result.Borrows++
		}
	}
	return result, setback
}

// reopenContract restores a contract to its state at the corrected time, and reports whether it is in force again. If
// the renewal for 2027 has started, the revision for 2026 comes back. Otherwise the revision stays, and only what
// depends on the time is worked out again. For example, a trial of 30 days that began in "June 2027" begins now.
func (s *State) reopenContract(old *contracts.Contract, wrongClock base.Clock) bool {
	if rewound, backlog := s.contracts().Rewind(old); rewound != nil {
		s.replaceContract(old, rewound)
		s.contracts().SetBacklog(old.Key(), backlog)
		return (old.HasEnded(wrongClock) || rewound.Document != old.Document) && !rewound.Ended
	}

	now := s.Now.WallMs
	if former := s.formerRevision(old); former != nil {
		s.undoEarlyRevision(old, former)
		return !former.Ended
	}
	trialBeganInFuture := old.TrialStartMs > max(now, old.StartMs())
	// Extra seats are granted for a part of the term. Their starts and ends have been applied up to ExtrasAppliedMs.
	extraSeatsChangedTooEarly := old.ExtrasAppliedMs > now
	endedTooEarly := old.Ended && old.EndsMs() > now
	if !trialBeganInFuture && !extraSeatsChangedTooEarly && !endedTooEarly {
		return false
	}
	corrected := store.Edit(old)
	if trialBeganInFuture {
		s.resetTrialExpiry(corrected)
		corrected.BeginTrial(max(now, corrected.StartMs()))
	}
	// replaceContract works out corrected.Ended and the extra seats for the new time.
	s.replaceContract(old, corrected)
	return old.HasEnded(wrongClock) && !corrected.Ended
}

// undoEarlyRevision puts the former revision back in place of one that started too early, in a contract whose backlog
// can't be replayed. The early revision becomes pending again.
func (s *State) undoEarlyRevision(early, former *contracts.Contract) {
	pending := early.AsSigned()
	s.resetTrialExpiry(pending)
	former.Next = cmp.Or(early.Next, pending)
	if s.HasRule(rules.RenewalsKeepTheirPlace) {
		former.Next, pending.Next = pending, early.Next
	}
	s.replaceContract(early, former)
}

// resetTrialExpiry parses the signed document again, because BeginTrial has overwritten the expiry in c.Doc with the
// end of the trial. It changes c, which must not be stored yet.
func (s *State) resetTrialExpiry(c *contracts.Contract) {
	if verified, err := s.VerifyContract(c.Document, c.Binding); err == nil && c.Period == 0 {
		c.Doc = verified.Doc
	}
}

// formerRevision returns the previous revision if c has not started at the corrected time, unless its key is revoked.
func (s *State) formerRevision(c *contracts.Contract) *contracts.Contract {
	if c.Former == nil || c.StartMs() <= s.Now.WallMs {
		return nil
	}
	former, err := s.VerifyContract(c.Former.Document, c.Former.Binding)
	if err == nil {
		former, err = former.OnlyPeriod(c.Former.Period)
	}
	if err != nil || s.SignerRevoked(former) {
		return nil
	}
	if c.Former.TrialMs != 0 {
		former.BeginTrial(c.Former.TrialMs)
	}
	return former
}

// rememberFormerRevision prepares for a later setback whenever the revision next replaces old. It sets next.Former to
// the last revision that started before next: in the example, the renewal remembers the revision for 2026.
func (s *State) rememberFormerRevision(old, next *contracts.Contract) {
	if !s.HasRule(rules.BackupsKeepTheClock) || next.Former != nil {
		return
	}
	// A setback also gets here, when it puts revision 1 back in place of 2. Revision 2 must not become Former then. But
	// a falling number doesn't prove a setback: renewal 2 may have been signed in advance, and start after revision 3
	// has added seats for this year. Such a renewal has the 3 in HighestReplaced.
	//
	//	old  next  next.HighestReplaced
	//	1    2     0    an ordinary renewal
	//	2    1     0    a setback undoes old
	//	3    2     3    a renewal that was signed in advance
	if max(next.Doc.Revision, next.HighestReplaced.Number) < old.Doc.Revision {
		return
	}
	switch {
	case old.StartMs() < next.StartMs() && next.StartMs() <= s.Now.WallMs:
		next.Former = &fsmpb.ContractRecord{
			Document: old.Document, Binding: old.Binding, TrialMs: old.TrialStartMs, Period: old.Period,
		}
	case old.StartMs() == next.StartMs():
		next.Former = old.Former // with the same start, both have the same predecessor
	}
}

// reopenPools reopens the pools that have ended only because the clock was wrong.
func (s *State) reopenPools() {
	for _, old := range s.PoolTable().Values() {
		if !old.Ended || old.ValidUntilMs <= s.Now.WallMs {
			continue
		}
		p := s.seats().SetEnded(old, false)
		// Add the waiting requests that accept any pool to this pool's queue, and then offer them its free seats.
		s.seats().WidenQueues(p.Contract, map[uint64]bool{})
		s.seats().WakePool(p)
	}
}
