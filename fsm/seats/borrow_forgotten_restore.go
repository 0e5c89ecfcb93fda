package seats

import (
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Restoring a backup doesn't affect the signed tokens with which machines use borrowed seats offline. This file
// therefore brings the backup's borrows up to date, from the state that the restore replaces (rule K15).

// updateRestoredBorrow ends a borrow of a backup if it was revoked, moved or returned after the backup was taken. s is
// the backup's state, and present is the state that the restore replaces.
func (s *State) updateRestoredBorrow(l *Lease, present *Tables) {
	if _, stillExists := present.LeaseTable.Get(l.ID); stillExists {
		return
	}
	// The borrow may be missing from the present state because it was extended. Normally keepLaterBorrows then
	// replaces it with the extension, which it matches by machine. A borrow whose machine is unknown can't be
	// matched, so it must end here, or its seats would count twice.
	machineUnknown := l.machineKey() == ""
	mayCountTwice := machineUnknown && !present.isForgotten(l.ID) && present.hasLivePool(l.PoolID)
	if mayCountTwice || s.endIsRecorded(l) {
		// Any other cause would count as an early return, which the present usage statistics already include.
		s.EndLease(l, CauseReplaced)
	}
}

// keepLaterBorrows adds the borrows that were granted after a backup to the backup's state s, as if their machines had
// presented the tokens. present is the state that the restore replaces. Without this step, each restore would let the
// same seats be borrowed once more.
func (s *State) keepLaterBorrows(present *Tables) {
	for _, l := range present.LeaseTable.Rows.Values() {
		if !l.Borrow || present.LeaseHasEnded(l) {
			continue
		}
		record := l.Record(new(fsmpb.LeaseRecord))
		token := BorrowToken("", &fsmpb.LeaseStatus{Lease: record, EndsMs: l.EndsMs})
		ask := s.checkoutForBorrowRecord(token, record)
		r := &Request{Tables: s.Tables, Ask: ask, forgottenBorrowID: l.ID, restoredLogins: record.OtherLogins}
		if r.findSeatsForForgotten(token) {
			s.grant(r)
		}
	}
}

// checkoutForBorrowRecord is like checkoutForToken, but takes the fields that the token lacks from its lease.
func (s *State) checkoutForBorrowRecord(token *signed.Borrow, record *fsmpb.LeaseRecord) *fsmpb.Checkout {
	ask := s.checkoutForToken(token, &fsmpb.Checkout{
		Machine: record.SpelledClient, Holder: record.Holder, Groups: record.Groups, CostCentre: record.CostCentre,
		Fingerprint: record.Fingerprint, Replaces: &fsmpb.Replaced{SeatNumbers: record.SeatNumbers},
	})
	ask.Portable = ask.Portable && !record.Locked
	ask.Ip = record.Ip
	ask.VouchedGroups = record.VouchedGroups
	ask.ReleasedMs = record.ReleasedMs
	ask.Proof = record.Proof
	ask.TrustedKeys = record.TrustedKeys
	return ask
}
