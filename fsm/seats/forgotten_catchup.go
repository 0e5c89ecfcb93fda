package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file updates the leases and queued requests (tickets) of a backup that is being restored. The receiver s is the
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
		s.EndLease(l, CauseReturned)
	case current.Withdrawn() && !l.Withdrawn():
		// The lease was taken from its holder since the backup, but keeps its seats until the nodes or the program that
		// may still use it confirm the end. Do the same here. tryWithdrawLease returns false if nobody has to confirm.
		cause := fsmpb.SeatCause(current.HomeNodes.Cause)
		withdrawn := s.tryWithdrawLease(l, cause)
		if !withdrawn {
			s.EndLease(l, cause)
		}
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
