package fsm

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// A borrow is locked to the machine whose fingerprint came with the request (rule K12).

func checkLocking(ask *fsmpb.Checkout) error {
	return cmp.Or(
		ifGiven(signed.CheckFingerprint, "fingerprint", ask.Fingerprint),
		faultIf(ask.Fingerprint != "" && ask.BorrowDays == 0, "fingerprint: it is only allowed when borrowing"),
		faultIf(ask.Fingerprint == "" && (ask.Move || ask.Portable), "fingerprint: move and portable require it"))
}

// lockedTo returns the fingerprint to which a borrow is locked, or "".
func (l *Lease) lockedTo() string {
	if l.payer == nil || !l.payer.locked {
		return ""
	}
	return l.payer.fingerprint
}

// isLockedOut reports whether the request comes from another machine than the one to which a borrow is locked. A
// copied handle must not move a borrow.
func (r *request) isLockedOut(l *Lease) bool {
	return l.lockedTo() != "" && r.ask.Fingerprint != "" && r.ask.Fingerprint != l.lockedTo() && !r.moves
}

func (c *Contract) demandsLock(product string) bool {
	terms := c.Doc.Terms[product].Borrow
	return terms != nil && terms.Moves != nil
}

// lock returns the fingerprint that the request's lease keeps, and whether the lease is locked to it. A borrow stays
// locked when it is replaced, also by a program that knows no locks.
func (r *request) lock() (fingerprint string, locked bool) {
	if len(r.replaced) > 0 && !r.moves && r.replaced[0].lockedTo() != "" {
		return r.replaced[0].lockedTo(), true
	}
	if r.ask.Fingerprint == "" {
		return "", false
	}
	demands := func(c *Contract) bool { return c.demandsLock(r.ask.Product) }
	return r.ask.Fingerprint, !r.ask.Portable || slices.ContainsFunc(r.t.contractsOf(r.pool, r.seats.charge), demands)
}

// Lock returns the lock of a borrow without the hash of its token, or nil if the borrow is not locked.
func (v *View) Lock(l *fsmpb.LeaseRecord) *signed.Lock {
	if !l.GetLocked() {
		return nil
	}
	lock := &signed.Lock{Fingerprint: l.Fingerprint, Sessions: 1}
	if p, refusal := v.pool(l.Pool); refusal == nil {
		if x := v.sharingOf(p, l.Product); x.kind != signed.SeatSession {
			lock.Sessions = x.sessions
		}
	}
	if now, ok := v.leases.get(l.Id); ok {
		lock.Final = v.returnsOf(now) == returnsNever
	}
	return lock
}
