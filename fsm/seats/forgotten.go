package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A restore or a recovery takes the cluster back to an earlier state, which lacks the leases that were granted later.
// These leases are called forgotten, and Meta.LostLeases has the ranges of their ids. Nobody has ended them, so their
// holders are told to check out again (rule K14).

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
	if excess := len(ranges) - maxForgottenRanges; excess > 0 {
		ranges = ranges[excess:]
	}
	// The standby leases may exceed the limit. They go to the front, so that the next restore drops them first.
	standbyRanges := s.forgetStandby()
	ranges = append(standbyRanges, ranges...)
	m := store.Edit(s.Meta)
	m.LostLeases = &fsmpb.Forgotten{Leases: ranges, LastTicket: s.Counters.LastTicket, WallMs: nowMs}
	s.BaseState(s.Current).SetMeta(m)
}

// forgetStandby ends all standby leases, and returns a range of one id for each. A node holds such leases to grant them
// during a network partition, so each may by now have a user whom the state doesn't know.
func (s *State) forgetStandby() (ranges []*fsmpb.LeaseRange) {
	for _, l := range slices.Collect(s.standbyLeases()) {
		s.EndLease(l, CauseReturned, ByHolder)
		ranges = append(ranges, &fsmpb.LeaseRange{After: l.ID - 1, Last: l.ID})
	}
	if len(ranges) > 0 {
		s.ServeQueues()
	}
	return ranges
}

// supersededLease returns a restored lease that must in fact have ended, or nil. It is for a request that replaces a
// forgotten lease on shared resources, such as test rigs.
//
// For example, the backup says that lease 5 has rig 1, but the requester had rig 1 under the forgotten lease 9. Lease 5
// then counts as ended, unless it is a borrow or its holder has renewed it since the restore.
func (r *Request) supersededLease() *Lease {
	t := r.Tables
	replaced := r.Ask.Replaces
	if !t.isForgotten(replaced.Lease) || r.Ask.BorrowDays > 0 {
		return nil
	}
	restoredAtMs := t.Meta.LostLeases.WallMs
	for _, number := range replaced.SeatNumbers {
		id, _ := t.holderOfResource(r.pool.ID, number)
		l, taken := t.LeaseTable.Get(id)
		if taken && id < replaced.Lease && !l.Borrow && t.lastHeardMs(l) < restoredAtMs {
			return l
		}
	}
	return nil
}

// This part updates the leases and queued requests (tickets) of a backup that is being restored. The receiver s is the
// backup's state, and present is the state that it replaces.
//
// Leases that were granted after the backup are lost ("forgotten"), except for borrows, which are for offline use. An
// ending is a record of why a lease has ended, for example because it was revoked.

// CatchUpWith brings a backup of this same cluster up to date. It ends the leases and tickets that have ended since the
// backup was taken, and adds the later borrows. Otherwise a restore would undo revocations, and programs that have
// long since exited would occupy the seats of those that are running now.
func (s *State) CatchUpWith(present *Tables) {
	if !s.HasRule(rules.HoldersLearnOfRestores) {
		return
	}
	for _, ending := range present.EndingTable.Rows.Values() {
		if ending.LicenseEnded {
			continue // the restore may bring the license back, so this ending may no longer apply
		}
		record := store.Clone(ending.EndingRecord)
		// Each state has its own lease clock, and the ending must not lie in the future of this one.
		record.EndedMs = min(record.EndedMs, s.Now.LeaseMs())
		s.addEnding(record)
	}
	for _, l := range s.LeaseTable.Rows.Values() {
		if l.Borrow {
			s.updateRestoredBorrow(l, present)
		} else {
			s.updateRestoredLease(l.ID, present)
		}
	}
	s.dropOutdatedTickets(present)
	s.keepLaterBorrows(present)
	s.ServeQueues()
}

// updateRestoredLease ends a lease of the backup if it has ended since, and extends it if it was renewed since.
func (s *State) updateRestoredLease(id uint64, present *Tables) {
	l, ok := s.LeaseTable.Get(id)
	if !ok || l.IsExternal() {
		return
	}
	current, stillExists := present.LeaseTable.Get(id)
	_, hasEnding := s.EndingTable.Get(id)
	switch {
	case !hasEnding && (present.isForgotten(id) || !present.hasLivePool(l.PoolID)):
		// Nobody ended the lease itself: it was lost in an earlier restore, or together with its pool. Keep it,
		// because its program may still be running.
	case !stillExists, current.Lingering && !l.Lingering:
		// Since the backup, the lease has ended, or it was checked in and now only lingers.
		s.EndLease(l, CauseReturned, ByHolder)
	case current.Withdrawn() && !l.Withdrawn():
		// The lease was taken from its holder since the backup, but keeps its seats until the nodes or the program that
		// may still use it confirm the end.
		s.EndLease(l, fsmpb.SeatCause(current.HomeNodes.Cause), ByOthers)
	case current.Renewals > l.Renewals:
		// Each state has its own lease clock, so carry over the remaining time instead of the end.
		remainingMs := current.EndsMs - present.Now.LeaseMs()
		next := store.Edit(l)
		next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+remainingMs)
		s.ReplaceLease(l, next)
	}
}

// hasLivePool reports whether a pool exists and has not ended.
func (t *Tables) hasLivePool(id uint64) bool {
	u, ok := t.PoolUses.Get(id)
	return ok && !t.PoolHasEnded(u.Pool)
}

// dropOutdatedTickets drops the backup's tickets that have left the queue since. It also drops those in a pool with
// forgotten leases, because they would be offered the seats of running programs.
func (s *State) dropOutdatedTickets(present *Tables) {
	poolsWithForgotten := map[uint64]bool{}
	for _, l := range present.LeaseTable.Rows.Values() {
		if _, known := s.LeaseTable.Get(l.ID); !known && !l.Borrow { // keepLaterBorrows restores the borrows
			poolsWithForgotten[l.PoolID] = true
		}
	}
	for _, ticket := range s.TicketTable.Rows.Values() {
		_, waits := present.TicketTable.Get(ticket.ID)
		// A ticket that has disappeared together with its pool didn't leave the queue, so it is restored.
		leftQueue := !waits && present.hasLivePool(ticket.PoolID)
		if poolsWithForgotten[ticket.PoolID] || leftQueue {
			s.DropTicket(s.PoolByID(ticket.PoolID), ticket, CauseReturned)
		}
	}
}
