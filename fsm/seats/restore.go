package seats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A restore of the cluster's own backup brings back earlier pools, but doesn't stop any program. So the restored state
// keeps the present leases and tickets, much as if an operator had changed each pool back (rule K14). It also keeps the
// present lease clock, on which isolated home nodes go on extending those leases.

// restore moves the seats in use into a restored backup, which is the embedded State.
type restore struct {
	*State
	present *State   // a private copy of the state that the restore replaces
	backup  *Tables  // the backup as it was written
	lost    []uint64 // the leases whose holders must check out again
}

// KeepSeatsOf gives the restored s the leases and tickets of present, which it changes. backup is s as it was written.
func (s *State) KeepSeatsOf(present *State, backup *Tables) {
	r := &restore{State: s, present: present, backup: backup}
	r.repeatNewerEndings()
	r.copyEndings()
	r.queue().KeepCancellationsOf(present.QueueTables())
	revived := r.clearBackup()
	r.switchLeaseClock(revived)
	r.keepResources()

	before := s.Fork().Tables
	r.copyLeases()
	lastLostTicket := r.copyTickets()
	r.recordUsage(before)
	for _, p := range s.PoolTable().Values() {
		r.settlePool(p)
	}
	r.dropOverdrawn(revived)
	for _, p := range s.PoolTable().Values() {
		s.DropImpossibleTickets(p, new(fsmpb.PoolChanged))
		s.MarkPoolChanged(p)
	}
	r.noteLosses(lastLostTicket, len(revived) > 0)
}

// restoredPool returns the pool that takes over a present pool's seats, or nil. A recreated pool counts, by its name.
func (r *restore) restoredPool(presentID uint64) *pools.Pool {
	old := r.present.PoolByID(presentID)
	p, exists := r.PoolTable().Get(old.Name)
	if !exists || p.Deleting && !old.Deleting || slices.Contains(r.ContractsOfPool(old), nil) {
		return nil
	}
	sameKind := contracts.VendorOf(p.Contract) == contracts.VendorOf(old.Contract)
	if contracts.IsResourceContract(p.Contract) || contracts.IsResourceContract(old.Contract) {
		sameKind = p.Contract == old.Contract && (p.Monitoring == nil) == (old.Monitoring == nil)
	}
	if !sameKind || r.CustomerOf(p.Contract) != r.present.CustomerOf(old.Contract) {
		return nil
	}
	return p
}

// repeatNewerEndings ends the present leases whose end only the backup has seen, which is possible after a recovery.
func (r *restore) repeatNewerEndings() {
	for _, l := range r.present.LeaseTable().Values() {
		if l.ID > r.backup.Counters.LastLease || r.present.LastHeardMs(l) >= r.backup.Now.WallMs {
			continue
		}
		inBackup, stored := r.backup.LeaseTable().Get(l.ID)
		gone := !stored && !r.backup.IsForgotten(l.ID)
		revoked := stored && inBackup.Withdrawn() && inBackup.HomeNodes.Cause != int32(leases.CausePoolEnded)
		switch {
		case l.HomeNodes != nil:
		case gone:
			r.present.EndLease(l, leases.CauseReplaced, leases.ByHolder)
		case revoked:
			r.present.EndLease(l, leases.CauseRevoked, leases.ByOthers)
		}
	}
}

// copyEndings keeps the reasons why leases have ended, except for the end of a license, which the restore may undo.
func (r *restore) copyEndings() {
	// If the backup is newer, its endings must not lie in the future.
	if shiftMs := r.present.Now.LeaseMs() - r.Now.LeaseMs(); shiftMs < 0 {
		for _, x := range r.EndingTable.Values() {
			record := store.Clone(x.EndingRecord)
			record.EndedMs += shiftMs
			r.leases().DropEnding(record.Lease)
			r.leases().SetEnding(record)
		}
	}
	for _, x := range r.present.EndingTable.Values() {
		if l, stored := r.present.LeaseTable().Get(x.Lease); !x.LicenseEnded || stored && !r.regainsPool(l) {
			r.leases().AddEnding(x.EndingRecord)
		}
	}
}

// regainsPool reports whether a present lease was withdrawn only because its pool has ended, which the restore undoes.
func (r *restore) regainsPool(l *leases.Lease) bool {
	if !l.Withdrawn() || l.HomeNodes.Cause != int32(leases.CausePoolEnded) || r.present.hasLivePool(l.PoolID) {
		return false
	}
	x, hasEnding := r.present.EndingTable.Get(l.ID)
	p := r.restoredPool(l.PoolID)
	return p != nil && !r.PoolHasEnded(p) && (!hasEnding || x.LicenseEnded)
}

// clearBackup removes the backup's tickets and leases. It leaves, and returns, the leases that nobody has ended: the
// present state has lost them in an earlier restore or recovery, or together with their pool.
func (r *restore) clearBackup() (revived []uint64) {
	for _, ticket := range r.TicketTable().Values() {
		r.removeTicket(ticket, leases.CauseReturned)
	}
	for _, p := range r.PoolTable().Values() {
		r.queue().ForgetPool(p.ID)
	}
	borrowers := map[uint64]bool{}
	for _, l := range r.present.LeaseTable().Scan {
		if l.Borrow && l.BorrowerHash() != 0 {
			borrowers[l.BorrowerHash()] = true
		}
	}
	for _, id := range r.LeaseTable().Rows.Keys() {
		switch l, stored := r.LeaseTable().Get(id); {
		case !stored:
		case r.isOutdated(l):
			r.EndLease(l, leases.CauseReplaced, leases.ByHolder)
		case l.Standby() != nil || l.Borrow && borrowers[l.BorrowerHash()] || r.collides(l):
			r.lose(l)
		default:
			revived = append(revived, id)
		}
	}
	return revived
}

// isOutdated reports whether the present state has a later version of a lease of the backup, or has seen it end.
func (r *restore) isOutdated(l *leases.Lease) bool {
	_, inPresent := r.present.LeaseTable().Get(l.ID)
	unseen := l.ID > r.present.Counters.LastLease || r.present.IsForgotten(l.ID) || !r.present.hasLivePool(l.PoolID)
	_, hasEnding := r.EndingTable.Get(l.ID)
	return inPresent || !unseen || hasEnding && !l.Withdrawn() || l.Borrow && r.EndIsRecorded(l)
}

func (r *restore) collides(l *leases.Lease) bool {
	old, exists := r.present.PoolTable().Get(l.Pool)
	if !exists {
		return false
	}
	isTaken := func(n uint32) bool {
		_, taken := r.present.HolderOfResource(old.ID, n)
		return taken
	}
	sharesSeat := l.HoldingKey() != "" && r.present.Holding(l.HoldingKey()) != nil
	return l.IsExternal() || sharesSeat || slices.ContainsFunc(l.ResourceNumbers(), isTaken)
}

func (r *restore) lose(l *leases.Lease) {
	r.EndLease(l, leases.CauseReplaced, leases.ByHolder)
	r.noteLost(l)
}

func (r *restore) noteLost(l *leases.Lease) {
	if !l.IsExternal() && !l.Lingering && !l.Withdrawn() {
		r.lost = append(r.lost, l.ID)
	}
}

// switchLeaseClock continues the present lease clock. The backup's remaining leases keep their remaining time.
func (r *restore) switchLeaseClock(revived []uint64) {
	shiftMs := r.present.Now.LeaseMs() - r.Now.LeaseMs()
	r.Now.PauseMs -= shiftMs
	for _, id := range revived {
		if l, ok := r.LeaseTable().Get(id); ok && !l.Borrow && !l.IsExternal() {
			next := store.Edit(l)
			next.EndsMs += shiftMs
			r.PutLease(l, next)
		}
	}
}

// copyLeases loads the present leases and holdings from their records. That can't fail, because their pools exist.
func (r *restore) copyLeases() {
	targets := map[uint64]*pools.Pool{}
	for _, old := range r.present.PoolTable().Scan {
		targets[old.ID] = r.restoredPool(old.ID)
	}
	for _, l := range r.present.LeaseTable().Scan {
		old, p := r.present.PoolByID(l.PoolID), targets[l.PoolID]
		renumbered := func(n uint32) bool {
			same := p.FindResource(old.ResourceNumbered(n).GetName())
			return same != nil && same.Number != n
		}
		if p == nil || slices.ContainsFunc(l.ResourceNumbers(), renumbered) {
			r.noteLost(l)
			continue
		}
		record := l.Record(new(fsmpb.LeaseRecord))
		record.Charge = chargeIn(p, old, l.Held)
		if r.regainsPool(l) {
			record.Anchorage = nil
			if anchors := store.Clone(l.HomeNodes).Anchors; len(anchors) > 0 {
				record.Anchorage = &fsmpb.Anchorage{Anchors: anchors} // without the withdrawal
			}
		}
		_ = r.LoadLease(record)
	}
	for _, holding := range r.present.HoldingTable().Scan {
		if old := r.present.PoolDefinition(holding.Pool); targets[old.ID] != nil {
			record := holding.Proto()
			record.Charge = chargeIn(targets[old.ID], old, holding.Held)
			_ = r.loadHolding(record)
		}
	}
}

// chargeIn returns the charge with which seats of the pool old count against the same contracts in p.
func chargeIn(p, old *pools.Pool, held pools.SeatCount) *fsmpb.Charge {
	if held.Charge == nil && held.Count > 0 && p.Contract != old.Contract {
		return &fsmpb.Charge{Contracts: old.ChargedTo(nil, held.Count)}
	}
	return held.Charge
}

// copyTickets copies the present tickets, and returns the highest id that it had to leave out.
func (r *restore) copyTickets() (lastLost uint64) {
	for _, ticket := range r.present.TicketTable().Scan {
		old, p := r.present.PoolByID(ticket.PoolID), r.restoredPool(ticket.PoolID)
		if p == nil {
			lastLost = ticket.ID
			continue
		}
		record := ticket.Proto()
		record.Charge = chargeIn(p, old, ticket.Held)
		record.OtherPools = slices.DeleteFunc(slices.Clone(record.OtherPools), func(id uint64) bool {
			other := r.restoredPool(id)
			return other == nil || other.ID != id
		})
		_ = r.LoadTicket(record)
	}
	for _, old := range r.present.PoolTable().Values() {
		if p := r.restoredPool(old.ID); p != nil {
			r.queue().CopyPool(r.present.QueueTables(), old.ID, p.ID)
		}
	}
	return lastLost
}

// recordUsage records the copied seats in the statistics, which loading a record leaves alone.
func (r *restore) recordUsage(before *Tables) {
	for _, p := range r.PoolTable().Values() {
		for _, counts := range r.UseOf(p).Products() {
			if was := before.UseOf(p).OfProduct(counts.Product).InUse(); counts.InUse() != was {
				r.usage().UpdateHourlyUsage(p, counts.Product, was)
			}
		}
		if was := before.UseOf(p).InUse(); len(p.Products) > 1 && r.UseOf(p).InUse() != was {
			r.usage().UpdateHourlyUsage(p, "", was)
		}
	}
	r.usage().MeterSwitchToBackup(before.usage)
}

func (r *restore) settlePool(p *pools.Pool) {
	if old := r.present.PoolDefinition(p.Name); old != nil && p.Lookup.Reserved+old.Lookup.Reserved > 0 {
		r.rematchReservations(p)
	}
	if p.Stock == nil && r.UseOf(p).HasCharges() || r.UsesEndedContract(p) {
		p = r.Restock(p)
	}
	r.leaveForeignContracts(p)
	if old, exists := r.present.PoolTable().Get(p.Name); exists && p.Monitoring != nil && old.Monitoring != nil {
		// The leases refer to the status lines of the present observation. The pool stays stale until the next one.
		if last, observed := r.present.ObservationTable.Get(old.ID); observed {
			record := store.Clone(last.SightingRecord)
			record.Pool, record.UntilMs, record.Cursor, record.Status = p.ID, 0, nil, nil
			r.pools().SetObservation(p, record)
		}
	}
	if !p.Active || p.Monitoring != nil {
		r.withdrawOffers(p, new(fsmpb.PoolChanged))
	}
	r.UpdateEndingPools(p)
}

// leaveForeignContracts moves the seats of contracts that the restored pool doesn't draw on, as a change of the pool
// would (rule P1). Leases that find no room are lost.
func (r *restore) leaveForeignContracts(p *pools.Pool) {
	foreign := func(c *contracts.Contract) bool { return !p.DrawsOn(c.Key()) }
	for r.UseOf(p).CheckCharges() != nil {
		stuck := map[uint64]bool{}
		for _, occ := range r.occupants(p, foreign) {
			if occ.offer != nil {
				r.withdrawOffer(p, occ.offer)
			} else if !r.tryMoveOccupant(p, occ, foreign, overdraftTier) {
				for _, l := range r.leasesOf(occ) {
					stuck[l.ID] = true
				}
			}
		}
		if len(stuck) == 0 {
			return
		}
		for _, id := range slices.Sorted(maps.Keys(stuck)) {
			if l, ok := r.LeaseTable().Get(id); ok {
				r.lose(l)
			}
		}
	}
}

// dropOverdrawn removes the revived leases whose seats were granted again, except borrows, whose tokens work anyway.
func (r *restore) dropOverdrawn(revived []uint64) {
	for _, id := range revived {
		l, ok := r.LeaseTable().Get(id)
		if !ok || l.Borrow || r.PoolByID(l.PoolID).Monitoring != nil {
			continue
		}
		charge := r.SeatsOfLease(l).Charge
		line := cmp.Or(charge.GetUnits(), l.Product)
		overdrawn := func(c *contracts.Contract) bool {
			return r.UseOfLine(c.Key(), line).Used > r.ContractQuantity(c.Key(), line) ||
				r.exceedsOwnQuantity(c.Key(), l.Product)
		}
		if slices.ContainsFunc(r.ContractsOfCharge(r.PoolByID(l.PoolID), charge), overdrawn) {
			r.lose(l)
		}
	}
}

// noteLosses marks as forgotten the leases that neither state knows the end of, and those that the restore has lost.
func (r *restore) noteLosses(lastLostTicket uint64, revivedAny bool) {
	earlier := r.present.Meta.LostLeases
	next := &fsmpb.Forgotten{
		Leases:     slices.Clone(r.backup.Meta.LostLeases.GetLeases()),
		LastTicket: max(earlier.GetLastTicket(), lastLostTicket),
		WallMs:     earlier.GetWallMs(),
	}
	lastKnown := r.backup.Counters.LastLease
	for _, x := range earlier.GetLeases() {
		if x.Last > lastKnown {
			next.Leases = append(next.Leases, &fsmpb.LeaseRange{After: max(x.After, lastKnown), Last: x.Last})
		}
	}
	if lastTicket := r.backup.Counters.LastTicket; lastTicket > r.present.Counters.LastTicket {
		next.LastTicket = lastTicket
	}
	if revivedAny {
		next.WallMs = r.Now.WallMs
	}
	r.leases().SetForgotten(next, r.lost)
}

// maxForgottenRanges limits the ranges of forgotten lease ids that the state keeps. Each restore or recovery adds one.
const maxForgottenRanges = 64

// NoteForgotten marks the leases with ids above lastKnown as forgotten, and the standby leases too. The caller has
// already advanced Counters.LastLease past all ids that may have been issued. nowMs is the time of the restore.
func (s *State) NoteForgotten(lastKnown uint64, nowMs int64) {
	if !s.HasRule(rules.HoldersLearnOfRestores) {
		return
	}
	ranges := slices.Clone(s.Meta.LostLeases.GetLeases())
	if lastKnown < s.Counters.LastLease {
		ranges = append(ranges, &fsmpb.LeaseRange{After: lastKnown, Last: s.Counters.LastLease})
	}
	ranges = ranges[max(len(ranges)-maxForgottenRanges, 0):]
	// Each standby lease may by now have a user whom the state doesn't know.
	var standby []*fsmpb.LeaseRange
	for _, l := range slices.Collect(s.StandbyLeases()) {
		s.EndLease(l, leases.CauseReturned, leases.ByHolder)
		standby = append(standby, &fsmpb.LeaseRange{After: l.ID - 1, Last: l.ID})
	}
	if len(standby) > 0 {
		s.ServeQueues()
	}
	// They may exceed the limit, and go to the front, so that the next restore drops them first.
	ranges = append(standby, ranges...)
	m := store.Edit(s.Meta)
	m.LostLeases = &fsmpb.Forgotten{Leases: ranges, LastTicket: s.Counters.LastTicket, WallMs: nowMs}
	base.NewState(s.BaseTables(), s.Current).SetMeta(m)
}

// supersededLease returns a restored lease that must in fact have ended, or nil. It is for a request that replaces a
// forgotten lease on shared resources, such as test rigs.
//
// For example, the backup says that lease 5 has rig 1, but the requester had rig 1 under the forgotten lease 9. Lease 5
// then counts as ended, unless it is a borrow or its holder has renewed it since the restore.
func (c *Claim) supersededLease() *leases.Lease {
	t := c.tables
	replaced := c.Ask.Replaces
	if !t.IsForgotten(replaced.Lease) || c.Ask.BorrowDays > 0 {
		return nil
	}
	for _, number := range replaced.SeatNumbers {
		id, _ := t.HolderOfResource(c.pool.ID, number)
		l, taken := t.LeaseTable().Get(id)
		if taken && id < replaced.Lease && !l.Borrow && t.LastHeardMs(l) < t.Meta.LostLeases.WallMs {
			return l
		}
	}
	return nil
}

func (t *Tables) hasLivePool(id uint64) bool {
	u, ok := t.FindUse(id)
	return ok && !t.PoolHasEnded(u.Pool)
}

// ClearTokens clears the token ids of leases and tickets. In another cluster's backup, they name the wrong API tokens.
func (s *State) ClearTokens() {
	for _, l := range s.LeaseTable().Values() {
		if l.APIToken != 0 {
			next := store.Edit(l)
			next.APIToken = 0
			s.PutLease(l, next)
		}
	}
	for _, ticket := range s.TicketTable().Values() {
		if ticket.APIToken != 0 {
			next := store.Edit(ticket)
			next.APIToken = 0
			s.PutTicket(ticket, next)
		}
	}
}
