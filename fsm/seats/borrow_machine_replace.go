package seats

import (
	"cmp"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// A borrow is a lease for offline use, with a signed token as its evidence. If a user borrows again on the same
// machine, the new borrow replaces the old one instead of taking a second seat, even if the token was lost (rules K11,
// K13). Request.replacedLeases then begins with the old borrow.

// planBorrowReplacement makes a request to borrow replace the borrow that its machine already has in the pool. If there
// is none, the request may move the user's borrow from another machine.
func (r *Request) planBorrowReplacement() *fsmpb.Refusal {
	if r.Ask.BorrowDays == 0 || r.skipBorrowSearch {
		return nil
	}
	l := r.ownBorrow()
	if l == nil {
		return r.planBorrowMove()
	}
	r.foundOwnBorrow = true
	// The old token may still be in use, so the new borrow needs at least as many seats. Change a copy of the
	// request, because the original may yet be tried in other pools.
	r.Ask = store.Clone(r.Ask)
	r.Ask.Count = max(r.Ask.Count, l.Count())
	return r.planReplacement(l)
}

// ownBorrow returns the borrow that the request's machine already has in the pool, or nil. Each kind of borrow has its
// own key in the index (see indexBorrow), so ownBorrow tries them all.
func (r *Request) ownBorrow() *Lease {
	ask := r.Ask
	locked := r.borrowOn(lockedKey(machineOf(ask), ask.Fingerprint))
	portable := r.borrowOn(portableKey(ask.Client, ask.Fingerprint))
	withdrawnWithoutFingerprint := r.borrowOn(portableKey(ask.Client, ""))
	return cmp.Or(locked, portable, withdrawnWithoutFingerprint, r.borrowSharedByLogins())
}

// extendsBorrow reports whether the request extends its machine's borrow, whether licet has found that borrow
// (foundOwnBorrow) or the request has named it. Such a request gets at least the time that is left, whereas other
// replacements are denied if they ask for less.
func (r *Request) extendsBorrow() bool {
	replacesBorrow := len(r.replacedLeases) > 0 && r.replacedLeases[0].Borrow
	replacesOnSameMachine := r.Ask.Fingerprint != "" && replacesBorrow && !r.movesBorrow
	return r.foundOwnBorrow || replacesOnSameMachine
}

// endText returns the end of a borrow in RFC 3339 format.
func (l *Lease) endText() string { return time.UnixMilli(l.EndsMs).UTC().Format(time.RFC3339) }
