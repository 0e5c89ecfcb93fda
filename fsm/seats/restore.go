package seats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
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
	r.copyCancellations()
	revived := r.clearBackup()
	r.switchLeaseClock(revived)

	before := s.fork().Tables
	r.copyLeases()
	lastLostTicket := r.copyTickets()
	r.recordUsage(before)
	for _, p := range s.PoolTable.Rows.Values() {
		r.settlePool(p)
	}
	r.dropOverdrawn(revived)
	for _, p := range s.PoolTable.Rows.Values() {
		s.DropImpossibleTickets(p, new(fsmpb.PoolChanged))
		s.MarkPoolChanged(p)
	}
	r.noteLosses(lastLostTicket, len(revived) > 0)
}

// restoredPool returns the pool that takes over a present pool's seats, or nil. A recreated pool counts, by its name.
func (r *restore) restoredPool(presentID uint64) *Pool {
	old := r.present.PoolByID(presentID)
	p, exists := r.PoolTable.Get(old.Name)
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
	for _, l := range r.present.LeaseTable.Rows.Values() {
		if l.ID > r.backup.Counters.LastLease || r.present.lastHeardMs(l) >= r.backup.Now.WallMs {
			continue
		}
		inBackup, stored := r.backup.LeaseTable.Get(l.ID)
		gone := !stored && !r.backup.isForgotten(l.ID)
		revoked := stored && inBackup.Withdrawn() && inBackup.HomeNodes.Cause != int32(CausePoolEnded)
		switch {
		case l.HomeNodes != nil:
		case gone:
			r.present.EndLease(l, CauseReplaced, ByHolder)
		case revoked:
			r.present.EndLease(l, CauseRevoked, ByOthers)
		}
	}
}

// copyEndings keeps the reasons why leases have ended, except for the end of a license, which the restore may undo.
func (r *restore) copyEndings() {
	// If the backup is newer, its endings must not lie in the future.
	if shiftMs := r.present.Now.LeaseMs() - r.Now.LeaseMs(); shiftMs < 0 {
		for _, x := range r.EndingTable.Rows.Values() {
			record := store.Clone(x.EndingRecord)
			record.EndedMs += shiftMs
			r.dropEnding(record.Lease)
			r.SetEnding(record)
		}
	}
	for _, x := range r.present.EndingTable.Rows.Values() {
		if l, stored := r.present.LeaseTable.Get(x.Lease); !x.LicenseEnded || stored && !r.regainsPool(l) {
			r.addEnding(x.EndingRecord)
		}
	}
}

// regainsPool reports whether a present lease was withdrawn only because its pool has ended, which the restore undoes.
func (r *restore) regainsPool(l *Lease) bool {
	if !l.Withdrawn() || l.HomeNodes.Cause != int32(CausePoolEnded) || r.present.hasLivePool(l.PoolID) {
		return false
	}
	x, hasEnding := r.present.EndingTable.Get(l.ID)
	p := r.restoredPool(l.PoolID)
	return p != nil && !r.PoolHasEnded(p) && (!hasEnding || x.LicenseEnded)
}

// clearBackup removes the backup's tickets and leases. It leaves, and returns, the leases that nobody has ended: the
// present state has lost them in an earlier restore or recovery, or together with their pool.
func (r *restore) clearBackup() (revived []uint64) {
	for _, ticket := range r.TicketTable.Rows.Values() {
		r.removeTicket(r.PoolByID(ticket.PoolID), ticket, CauseReturned)
	}
	store.DeleteRows(&r.Checksum, r.PaceTable, func(*queuePace) bool { return true })
	borrowers := map[uint64]bool{}
	for _, l := range r.present.LeaseTable.Rows.Scan {
		if l.Borrow && l.borrowerHash() != 0 {
			borrowers[l.borrowerHash()] = true
		}
	}
	for _, id := range r.LeaseTable.Rows.Keys() {
		switch l, stored := r.LeaseTable.Get(id); {
		case !stored:
		case r.isOutdated(l):
			r.EndLease(l, CauseReplaced, ByHolder)
		case l.Standby() != nil || l.Borrow && borrowers[l.borrowerHash()] || r.collides(l):
			r.lose(l)
		default:
			revived = append(revived, id)
		}
	}
	return revived
}

// isOutdated reports whether the present state has a later version of a lease of the backup, or has seen it end.
func (r *restore) isOutdated(l *Lease) bool {
	_, inPresent := r.present.LeaseTable.Get(l.ID)
	unseen := l.ID > r.present.Counters.LastLease || r.present.isForgotten(l.ID) || !r.present.hasLivePool(l.PoolID)
	_, hasEnding := r.EndingTable.Get(l.ID)
	return inPresent || !unseen || hasEnding && !l.Withdrawn() || l.Borrow && r.endIsRecorded(l)
}

func (r *restore) collides(l *Lease) bool {
	old, exists := r.present.PoolTable.Get(l.Pool)
	if !exists {
		return false
	}
	isTaken := func(n uint32) bool {
		_, taken := r.present.holderOfResource(old.ID, n)
		return taken
	}
	sharesSeat := l.HoldingKey() != "" && r.present.Holding(l.HoldingKey()) != nil
	return l.IsExternal() || sharesSeat || slices.ContainsFunc(l.ResourceNumbers(), isTaken)
}

func (r *restore) lose(l *Lease) {
	r.EndLease(l, CauseReplaced, ByHolder)
	r.noteLost(l)
}

func (r *restore) noteLost(l *Lease) {
	if !l.IsExternal() && !l.Lingering && !l.Withdrawn() {
		r.lost = append(r.lost, l.ID)
	}
}

// switchLeaseClock continues the present lease clock. The backup's remaining leases keep their remaining time.
func (r *restore) switchLeaseClock(revived []uint64) {
	shiftMs := r.present.Now.LeaseMs() - r.Now.LeaseMs()
	r.Now.PauseMs -= shiftMs
	for _, id := range revived {
		if l, ok := r.LeaseTable.Get(id); ok && !l.Borrow && !l.IsExternal() {
			next := store.Edit(l)
			next.EndsMs += shiftMs
			r.ReplaceLease(l, next)
		}
	}
}

// copyLeases loads the present leases and holdings from their records. That can't fail, because their pools exist.
func (r *restore) copyLeases() {
	targets := map[uint64]*Pool{}
	for _, old := range r.present.PoolTable.Rows.Scan {
		targets[old.ID] = r.restoredPool(old.ID)
	}
	for _, l := range r.present.LeaseTable.Rows.Scan {
		old, p := r.present.PoolByID(l.PoolID), targets[l.PoolID]
		renumbered := func(n uint32) bool {
			same := p.lookup.resources[old.resourceNumbered(n).GetName()]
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
	for _, holding := range r.present.HoldingTable.Rows.Scan {
		if old, _ := r.present.PoolTable.Get(holding.Pool); targets[old.ID] != nil {
			record := holding.Proto()
			record.Charge = chargeIn(targets[old.ID], old, holding.Held)
			_ = r.LoadHolding(record)
		}
	}
}

// chargeIn returns the charge with which seats of the pool old count against the same contracts in p.
func chargeIn(p, old *Pool, held SeatCount) *fsmpb.Charge {
	if held.Charge == nil && held.Count > 0 && p.Contract != old.Contract {
		return &fsmpb.Charge{Contracts: old.ChargedTo(nil, held.Count)}
	}
	return held.Charge
}

// copyTickets copies the present tickets, and returns the highest id that it had to leave out.
func (r *restore) copyTickets() (lastLost uint64) {
	for _, ticket := range r.present.TicketTable.Rows.Scan {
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
	for _, pace := range r.present.PaceTable.Rows.Scan {
		if p := r.restoredPool(pace.Pool); p != nil {
			record := store.Clone(pace.PaceRecord)
			record.Pool = p.ID
			r.setPace(record)
		}
	}
	return lastLost
}

// recordUsage records the copied seats in the statistics, which loading a record leaves alone.
func (r *restore) recordUsage(before *Tables) {
	for _, p := range r.PoolTable.Rows.Values() {
		for _, counts := range r.UseOf(p).Products() {
			if was := before.UseOf(p).ofProduct(counts.Product).InUse(); counts.InUse() != was {
				r.updateHourlyUsage(p, counts.Product, was)
			}
		}
		if was := before.UseOf(p).InUse(); len(p.Products) > 1 && r.UseOf(p).InUse() != was {
			r.updateHourlyUsage(p, "", was)
		}
	}
	r.meterSwitchToBackup(before)
}

func (r *restore) settlePool(p *Pool) {
	r.RecountLimits(p) // the sessions were loaded before their holdings
	if old := r.present.PoolDefinition(p.Name); old != nil && p.lookup.reserved+old.lookup.reserved > 0 {
		r.rematchReservations(p)
	}
	if p.Stock == nil && r.UseOf(p).hasCharges() || r.usesEndedContract(p) {
		p = r.Restock(p)
	}
	r.leaveForeignContracts(p)
	if old, exists := r.present.PoolTable.Get(p.Name); exists && p.Monitoring != nil && old.Monitoring != nil {
		// The leases refer to the status lines of the present observation. The pool stays stale until the next one.
		if last, observed := r.present.ObservationTable.Get(old.ID); observed {
			record := store.Clone(last.SightingRecord)
			record.Pool, record.UntilMs, record.Cursor, record.Status = p.ID, 0, nil, nil
			r.SetObservation(p, record)
		}
	}
	if !p.Active || p.Monitoring != nil {
		r.withdrawOffers(p, new(fsmpb.PoolChanged))
	}
	r.UpdateEndingPools(p)
}

// leaveForeignContracts moves the seats of contracts that the restored pool doesn't draw on, as a change of the pool
// would (rule P1). Leases that find no room are lost.
func (r *restore) leaveForeignContracts(p *Pool) {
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
			if l, ok := r.LeaseTable.Get(id); ok {
				r.lose(l)
			}
		}
	}
}

// dropOverdrawn removes the revived leases whose seats were granted again, except borrows, whose tokens work anyway.
func (r *restore) dropOverdrawn(revived []uint64) {
	for _, id := range revived {
		l, ok := r.LeaseTable.Get(id)
		if !ok || l.Borrow || r.PoolByID(l.PoolID).Monitoring != nil {
			continue
		}
		charge := r.occupantOf(l).held.Charge
		line := cmp.Or(charge.GetUnits(), l.Product)
		overdrawn := func(c *contracts.Contract) bool {
			return r.UseOfLine(c.Key(), line).Used > r.contractQuantity(c.Key(), line) ||
				r.exceedsOwnQuantity(c.Key(), l.Product)
		}
		if slices.ContainsFunc(r.contractsOfCharge(r.PoolByID(l.PoolID), charge), overdrawn) {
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
	r.setForgotten(next, r.lost)
}

// A recovery or a restore can lose leases. These are called forgotten, and Meta.LostLeases has the ranges of their ids.
// Nobody has ended them, so their holders are told to check out again (rule K14).

// maxForgottenRanges limits the ranges of forgotten lease ids that the state keeps. Each restore or recovery adds one.
const maxForgottenRanges = 64

// isForgotten reports whether a restore or a recovery has lost a lease, and the state knows of no end to it.
func (t *Tables) isForgotten(lease uint64) bool {
	if _, ended := t.EndingTable.Get(lease); ended {
		return false
	}
	covers := func(r *fsmpb.LeaseRange) bool { return r.After < lease && lease <= r.Last }
	return slices.ContainsFunc(t.Meta.LostLeases.GetLeases(), covers)
}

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
	for _, l := range slices.Collect(s.standbyLeases()) {
		s.EndLease(l, CauseReturned, ByHolder)
		standby = append(standby, &fsmpb.LeaseRange{After: l.ID - 1, Last: l.ID})
	}
	if len(standby) > 0 {
		s.ServeQueues()
	}
	// They may exceed the limit, and go to the front, so that the next restore drops them first.
	ranges = append(standby, ranges...)
	m := store.Edit(s.Meta)
	m.LostLeases = &fsmpb.Forgotten{Leases: ranges, LastTicket: s.Counters.LastTicket, WallMs: nowMs}
	s.BaseState(s.Current).SetMeta(m)
}

// supersededLease returns a restored lease that must in fact have ended, or nil. It is for a request that replaces a
// forgotten lease on shared resources, such as test rigs.
//
// For example, the backup says that lease 5 has rig 1, but the requester had rig 1 under the forgotten lease 9. Lease 5
// then counts as ended, unless it is a borrow or its holder has renewed it since the restore.
func (c *Claim) supersededLease() *Lease {
	t := c.tables
	replaced := c.Ask.Replaces
	if !t.isForgotten(replaced.Lease) || c.Ask.BorrowDays > 0 {
		return nil
	}
	for _, number := range replaced.SeatNumbers {
		id, _ := t.holderOfResource(c.pool.ID, number)
		l, taken := t.LeaseTable.Get(id)
		if taken && id < replaced.Lease && !l.Borrow && t.lastHeardMs(l) < t.Meta.LostLeases.WallMs {
			return l
		}
	}
	return nil
}

func (t *Tables) hasLivePool(id uint64) bool {
	u, ok := t.PoolUses.Get(id)
	return ok && !t.PoolHasEnded(u.Pool)
}

// maxForgottenLeases limits the ranges once single leases are added to them.
const maxForgottenLeases = 1000

// setForgotten stores next, with the given leases added. Beyond the limit, it joins the oldest ranges, because a
// needless new checkout does less harm than stopping a program.
func (s *State) setForgotten(next *fsmpb.Forgotten, leases []uint64) {
	all := slices.Clone(next.Leases)
	for _, id := range leases {
		all = append(all, &fsmpb.LeaseRange{After: id - 1, Last: id})
	}
	slices.SortStableFunc(all, func(a, b *fsmpb.LeaseRange) int { return cmp.Compare(a.After, b.After) })
	var joined []*fsmpb.LeaseRange
	for _, x := range all {
		if n := len(joined); n > 0 && x.After <= joined[n-1].Last {
			joined[n-1].Last = max(joined[n-1].Last, x.Last)
		} else {
			joined = append(joined, store.Clone(x))
		}
	}
	if excess := len(joined) - maxForgottenLeases; excess > 0 {
		joined[excess].After = joined[0].After
		joined = joined[excess:]
	}
	m := store.Edit(s.Meta)
	m.LostLeases = &fsmpb.Forgotten{Leases: joined, LastTicket: next.LastTicket, WallMs: next.WallMs}
	s.BaseState(s.Current).SetMeta(m)
}

// ForgetLeasesOf follows NoteForgotten, and adds the leases of the state that another cluster's backup replaces.
func (s *State) ForgetLeasesOf(present *Tables) {
	var lost []uint64
	for id, l := range present.LeaseTable.Rows.Scan {
		if same, kept := s.LeaseTable.Get(id); !l.Withdrawn() && (!kept || same.HandleHash != l.HandleHash) {
			lost = append(lost, id)
		}
	}
	s.setForgotten(s.Meta.LostLeases, lost)
}

// ForgetExtendedLeases marks the leases that only their home nodes keep alive as forgotten, because they expire as
// soon as a recovery has removed those. It follows NoteForgotten.
func (s *State) ForgetExtendedLeases() {
	var lost []uint64
	for _, k := range s.leasesByHomeNode.Keys.Items() {
		if l, _ := s.LeaseTable.Get(k.id); k.running && l.EndsMs <= s.Now.LeaseMs() {
			lost = append(lost, k.id)
		}
	}
	if len(lost) > 0 {
		s.setForgotten(s.Meta.LostLeases, lost)
	}
}
