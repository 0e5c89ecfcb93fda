package seats

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A restore of the cluster's own backup brings back earlier pools, but doesn't stop any program. So the restored state
// keeps the present leases and tickets, much as if an operator had changed each pool back (rule K14). It also keeps the
// present lease clock, on which isolated home nodes go on extending those leases.

// restore moves the seats in use into a restored backup, which is the embedded State.
type restore struct {
	*State
	// present is a private copy of the state that the restore replaces.
	present *State
	// backup is the backup as it was written.
	backup *Tables
	// lost lists the leases whose holders must check out again.
	lost []uint64
}

// KeepSeatsOf replaces the leases and tickets of s, a restored backup, with those of present, which it also changes.
// backup is s before the restore began.
func (s *State) KeepSeatsOf(present *State, backup *Tables) {
	r := &restore{State: s, present: present, backup: backup}
	r.repeatNewerEndings()
	r.copyEndings()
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

// repeatNewerEndings ends the present leases whose end only the backup has seen. After a recovery, a backup can be
// newer than the present state.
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

// collides reports whether the present state uses the shared seat or one of the resources of a lease of the backup.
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

// lose removes a lease of the restored state, and lets its holder check out again.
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
		if p == nil || renumbers(old, p, l.ResourceNumbers()) {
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

// renumbers reports whether the pool p has one of the given resources of old under another number.
func renumbers(old, p *Pool, numbers []uint32) bool {
	return slices.ContainsFunc(numbers, func(n uint32) bool {
		same := p.lookup.resources[old.resourceNumbered(n).GetName()]
		return same != nil && same.Number != n
	})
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
		for _, counts := range r.UseOf(p).Products {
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

// settlePool brings the copied leases and offers into line with a restored pool.
func (r *restore) settlePool(p *Pool) {
	r.RecountLimits(p) // the sessions were loaded before their holdings
	if p.Stock == nil && len(r.UseOf(p).chargedByLine) > 0 || r.usesEndedContract(p) {
		p = r.Restock(p)
	}
	r.leaveForeignContracts(p)
	if old, exists := r.present.PoolTable.Get(p.Name); exists && p.Monitoring != nil && old.Monitoring != nil {
		// The leases refer to the status lines of the present observation. The pool stays stale until the next one.
		if last, observed := r.present.SightingTable.Get(old.ID); observed {
			record := store.Clone(last.SightingRecord)
			record.Pool, record.UntilMs, record.Cursor = p.ID, 0, nil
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

// dropOverdrawn removes the revived leases whose seats have since been granted again. A borrow stays, because its
// token works anyway.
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
