package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Before rules.RestoresKeepLeases, a restore kept the backup's leases, and forgot the later ones except for borrows.
// The receiver s is the backup's state, and present is the state that it replaces.

// CatchUpWith brings a backup of this same cluster up to date. It ends the leases and tickets that have ended since the
// backup was taken, and adds the later borrows. Otherwise a restore would undo revocations, and programs that have
// long since exited would occupy the seats of those that are running now.
func (s *State) CatchUpWith(present *Tables) {
	if !s.HasRule(rules.HoldersLearnOfRestores) {
		return
	}
	for _, ending := range present.EndingTable.Values() {
		if ending.LicenseEnded {
			continue // the restore may bring the license back, so this ending may no longer apply
		}
		record := store.Clone(ending.EndingRecord)
		// Each state has its own lease clock, and the ending must not lie in the future of this one.
		record.EndedMs = min(record.EndedMs, s.Now.LeaseMs())
		s.leases().AddEnding(record)
	}
	for _, l := range s.LeaseTable().Values() {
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

func (s *State) updateRestoredLease(id uint64, present *Tables) {
	l, ok := s.LeaseTable().Get(id)
	if !ok || l.IsExternal() {
		return
	}
	current, stillExists := present.LeaseTable().Get(id)
	_, hasEnding := s.EndingTable.Get(id)
	switch {
	case !hasEnding && (present.IsForgotten(id) || !present.hasLivePool(l.PoolID)):
		// Nobody ended the lease itself: it was lost in an earlier restore, or together with its pool. Keep it,
		// because its program may still be running.
	case !stillExists, current.Lingering && !l.Lingering:
		s.EndLease(l, leases.CauseReturned, leases.ByHolder)
	case current.Withdrawn() && !l.Withdrawn():
		s.EndLease(l, fsmpb.SeatCause(current.HomeNodes.Cause), leases.ByOthers)
	case current.Renewals > l.Renewals:
		// Each state has its own lease clock, so carry over the remaining time instead of the end.
		next := store.Edit(l)
		next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+current.EndsMs-present.Now.LeaseMs())
		s.PutLease(l, next)
	}
}

// dropOutdatedTickets drops the backup's tickets that have left the queue since. It also drops those in a pool with
// forgotten leases, because they would be offered the seats of running programs.
func (s *State) dropOutdatedTickets(present *Tables) {
	poolsWithForgotten := map[uint64]bool{}
	for _, l := range present.LeaseTable().Values() {
		if _, known := s.LeaseTable().Get(l.ID); !known && !l.Borrow { // keepLaterBorrows restores the borrows
			poolsWithForgotten[l.PoolID] = true
		}
	}
	for _, ticket := range s.TicketTable().Values() {
		_, waits := present.TicketTable().Get(ticket.ID)
		// A ticket that has disappeared together with its pool didn't leave the queue, so it is restored.
		if poolsWithForgotten[ticket.PoolID] || !waits && present.hasLivePool(ticket.PoolID) {
			s.DropTicket(s.PoolByID(ticket.PoolID), ticket, leases.CauseReturned)
		}
	}
}

func (s *State) updateRestoredBorrow(l *leases.Lease, present *Tables) {
	if _, stillExists := present.LeaseTable().Get(l.ID); stillExists {
		return
	}
	// The borrow may be missing from the present state because it was extended. Normally keepLaterBorrows then
	// replaces it with the extension, which it matches by machine. A borrow whose machine is unknown can't be
	// matched, so it must end here, or its seats would count twice.
	mayCountTwice := l.MachineKey() == "" && !present.IsForgotten(l.ID) && present.hasLivePool(l.PoolID)
	if mayCountTwice || s.EndIsRecorded(l) {
		// Any other cause would count as an early return, which the present usage statistics already include.
		s.EndLease(l, leases.CauseReplaced, leases.ByHolder)
	}
}

// keepLaterBorrows adds the borrows that were granted after a backup to the backup's state s, as if their machines had
// presented the tokens. Otherwise each restore would let the same seats be borrowed once more.
func (s *State) keepLaterBorrows(present *Tables) {
	for _, l := range present.LeaseTable().Values() {
		if !l.Borrow || present.LeaseHasEnded(l) {
			continue
		}
		record := l.Record(new(fsmpb.LeaseRecord))
		token := leases.BorrowToken("", &fsmpb.LeaseStatus{Lease: record, EndsMs: l.EndsMs})
		ask := s.checkoutForToken(token, &fsmpb.Checkout{
			Machine: record.SpelledClient, Holder: record.Holder, Groups: record.Groups, CostCentre: record.CostCentre,
			Fingerprint: record.Fingerprint, Replaces: &fsmpb.Replaced{SeatNumbers: record.SeatNumbers},
		})
		ask.Portable = ask.Portable && !record.Locked
		l.CopyOriginTo(ask)
		if d := s.decideLostBorrow(Request{Ask: ask}, token, record.OtherLogins); d != nil {
			s.grant(d)
		}
	}
}
