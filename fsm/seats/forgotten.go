package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// A restore or a recovery loses the leases that were granted after the state that it continues from. Nobody has
// ended them, so their holders are told to check out again (rule K14).
//
// Such leases are called forgotten. During a restore, the receiver is the backup's state, and the parameter present is
// the state that it replaces.

// maxForgottenRanges is how many restores and recoveries the state tells apart.
const maxForgottenRanges = 64

// isForgotten reports whether a restore or a recovery has lost a lease, and the state knows of no end to it.
func (t *Tables) isForgotten(lease uint64) bool {
	if _, ended := t.EndingTable.Get(lease); ended {
		return false
	}
	covers := func(r *fsmpb.LeaseRange) bool { return r.After < lease && lease <= r.Last }
	return slices.ContainsFunc(t.Meta.Forgotten.GetLeases(), covers)
}

// NoteForgotten records that the state lacks the leases after lastKnown, up to the last id issued by nowMs. It
// also forgets the standby leases.
func (s *State) NoteForgotten(lastKnown uint64, nowMs int64) {
	if !s.Follows(rules.HoldersLearnOfRestores) {
		return
	}
	ranges := slices.Clone(s.Meta.Forgotten.GetLeases())
	if lastKnown < s.Counters.LastLease {
		ranges = append(ranges, &fsmpb.LeaseRange{After: lastKnown, Last: s.Counters.LastLease})
	}
	ranges = ranges[max(len(ranges)-maxForgottenRanges, 0):]
	// The list is trimmed from the front. Put the standby leases there, so that the next restore drops them first.
	ranges = append(s.forgetStandby(), ranges...)
	m := store.Edit(s.Meta)
	m.Forgotten = &fsmpb.Forgotten{Leases: ranges, LastTicket: s.Counters.LastTicket, WallMs: nowMs}
	s.BaseState(s.Current).SetMeta(m)
}

// forgetStandby ends all standby leases and returns their ids. Each of them may have been granted since, to a user
// whom the state doesn't know.
func (s *State) forgetStandby() (ranges []*fsmpb.LeaseRange) {
	for _, l := range slices.Collect(s.standbyLeases()) {
		s.EndLease(l, CauseReturned)
		ranges = append(ranges, &fsmpb.LeaseRange{After: l.ID - 1, Last: l.ID})
	}
	if len(ranges) > 0 {
		s.ServeQueues()
	}
	return ranges
}

// supersededLease returns a lease that holds a shared resource only because a restore lost its end, or nil. A lease
// must have ended if the requester had the same resource under a later lease, and nobody has renewed the earlier one
// since the restore.
func (r *Request) supersededLease() *Lease {
	t := r.Tables
	named := r.Ask.Replaces
	if !t.isForgotten(named.Lease) || r.Ask.BorrowDays > 0 {
		return nil
	}
	for _, n := range named.SeatNumbers {
		id, _ := t.holderOfSeat(r.pool.ID, n)
		l, taken := t.LeaseTable.Get(id)
		if taken && id < named.Lease && !l.Borrow && t.lastHeard(l) < t.Meta.Forgotten.WallMs {
			return l
		}
	}
	return nil
}

// CatchUpWith ends the leases and tickets of the cluster's own backup that have ended since the backup was taken, and
// adds the later borrows. Otherwise a restore would undo revocations, and last night's jobs would have the seats of
// today's programs.
func (s *State) CatchUpWith(present *Tables) {
	if !s.Follows(rules.HoldersLearnOfRestores) {
		return
	}
	for _, x := range present.EndingTable.Rows.Values() {
		// The restore may bring a license back.
		if !x.LicenseEnded {
			r := store.Clone(x.EndingRecord)
			r.EndedMs = min(r.EndedMs, s.Now.LeaseMs())
			s.addEnding(r)
		}
	}
	for _, l := range s.LeaseTable.Rows.Values() {
		if l.Borrow {
			s.updateRestoredBorrow(l, present)
		} else {
			s.updateRestoredLease(l.ID, present)
		}
	}
	s.dropOvertakenTickets(present)
	s.keepLaterBorrows(present)
	s.ServeQueues()
}

// updateRestoredLease ends a lease of the backup if it has ended since, and otherwise keeps the time that its holder
// was last promised.
func (s *State) updateRestoredLease(id uint64, present *Tables) {
	l, ok := s.LeaseTable.Get(id)
	if !ok || l.IsExternal() {
		return
	}
	current, stored := present.LeaseTable.Get(id)
	_, recorded := s.EndingTable.Get(id)
	switch {
	case !recorded && (present.isForgotten(id) || !present.hasLivePool(l.PoolID)):
		// Its program may still be running, and the restore is what saves it.
	case !stored, current.Lingering && !l.Lingering:
		// The lease has ended or was checked in since the backup.
		s.EndLease(l, CauseReturned)
	case current.Withdrawn() && !l.Withdrawn():
		cause := fsmpb.SeatCause(current.Anchorage.Cause)
		withdrawn := s.withdrawLease(l, cause)
		if !withdrawn {
			s.EndLease(l, cause)
		}
	case current.Renewals > l.Renewals:
		next := store.Edit(l)
		next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+current.EndsMs-present.Now.LeaseMs())
		s.ReplaceLease(l, next)
	}
}

// hasLivePool reports whether a pool exists and has not ended.
func (t *Tables) hasLivePool(id uint64) bool {
	u, ok := t.PoolUses.Get(id)
	return ok && !t.PoolHasEnded(u.Pool)
}

// dropOvertakenTickets drops the backup's tickets that have left the queue since. It also drops those in a pool with
// forgotten leases, because they would be offered the seats of running programs.
func (s *State) dropOvertakenTickets(present *Tables) {
	hasForgotten := map[uint64]bool{}
	for _, l := range present.LeaseTable.Rows.Values() {
		if _, known := s.LeaseTable.Get(l.ID); !known && !l.Borrow {
			hasForgotten[l.PoolID] = true
		}
	}
	for _, ticket := range s.TicketTable.Rows.Values() {
		_, waits := present.TicketTable.Get(ticket.ID)
		if hasForgotten[ticket.PoolID] || !waits && present.hasLivePool(ticket.PoolID) {
			s.DropTicket(s.PoolByID(ticket.PoolID), ticket, CauseReturned)
		}
	}
}
