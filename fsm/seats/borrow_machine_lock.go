package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// A borrow is a lease for offline use, with a signed token as its evidence. It is locked to the machine whose
// fingerprint came with the request (rule K12). A request can ask for a portable borrow instead, which is locked only
// if a contract demands it.
//
// To extend a borrow, or to move it to another machine, a request replaces it with a new one. Request.replacedLeases
// then begins with the old borrow. A request normally identifies the old borrow by its secret handle.

// checkLocking validates the fields of a request that lock a borrow, or move it from another machine.
func checkLocking(ask *fsmpb.Checkout) error {
	return cmp.Or(
		plain.CheckOptional(signed.CheckFingerprint, "fingerprint", ask.Fingerprint),
		plain.CheckOptional(plain.CheckLine, "move_from", ask.MoveFrom),
		plain.ErrorIf(ask.Fingerprint != "" && ask.BorrowDays == 0, "fingerprint: it is only allowed when borrowing"),
		plain.ErrorIf(ask.Fingerprint == "" && (ask.Move || ask.Portable), "fingerprint: move and portable require it"))
}

// lockedFingerprint returns the fingerprint to which a borrow is locked, or "".
func (l *Lease) lockedFingerprint() string {
	if l.Details == nil || !l.Details.locked {
		return ""
	}
	return l.Details.fingerprint
}

// isLockedToOtherMachine reports whether a borrow is locked to a different machine from the one that sent the request.
// A copied handle must not move a borrow.
func (r *Request) isLockedToOtherMachine(l *Lease) bool {
	lockedTo := l.lockedFingerprint()
	return lockedTo != "" && r.Ask.Fingerprint != "" && r.Ask.Fingerprint != lockedTo && !r.movesBorrow
}

// leaseLock returns the fingerprint that the request's lease stores, and whether the lease is locked to it. A
// borrow stays locked when it is replaced, even by a program that doesn't support locks.
func (r *Request) leaseLock() (fingerprint string, locked bool) {
	if len(r.replacedLeases) > 0 && !r.movesBorrow && r.replacedLeases[0].lockedFingerprint() != "" {
		return r.replacedLeases[0].lockedFingerprint(), true
	}
	if r.Ask.Fingerprint == "" {
		return "", false
	}
	if !r.Ask.Portable {
		return r.Ask.Fingerprint, true
	}
	demandsLock := func(c *contracts.Contract) bool { return c.RequiresMachineLock(r.Ask.Product) }
	return r.Ask.Fingerprint, slices.ContainsFunc(r.Tables.contractsOfCharge(r.pool, r.seats.Charge), demandsLock)
}

// BorrowLock returns the content of the document that locks a borrow to its machine, or nil if the borrow is not
// locked. The caller adds the hash of the borrow's token.
func (t *Tables) BorrowLock(l *fsmpb.LeaseRecord) *signed.Lock {
	if !l.GetLocked() {
		return nil
	}
	// One program may run on each borrowed seat, unless the contract lets the sessions of a person or host share it.
	lock := &signed.Lock{Fingerprint: l.Fingerprint, Sessions: 1}
	if p, refusal := t.findPool(l.Pool); refusal == nil {
		if seatSharing := t.sharingOf(p, l.Product); seatSharing.kind != signed.SeatSession {
			lock.Sessions = seatSharing.sessionsPerSeat
		}
	}
	if stored, ok := t.LeaseTable.Get(l.Id); ok {
		// A final borrow can't be checked in early.
		lock.Final = t.returnPolicyOf(stored) == contracts.ReturnsNever
	}
	return lock
}
