package seats

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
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

// A user may have lost a borrow's token, or the whole machine. The next borrow then takes its place without a handle,
// so that nobody is locked out by their own borrow (rules K11, K13). The index Tables.Borrowers finds the old borrow
// by a user and a machine key. It lists each borrow several times, once for each kind of search:
//
//	user      machine key  finds
//	ann       anyMachine   all of Ann's borrows
//	ann       hostKey      her borrows on a host of that name, whatever its fingerprint
//	ann       lockedKey    her borrows that are locked to one machine
//	ann       portableKey  her borrows without a lock for one client name
//	anyLogin  lockedKey    everybody's borrows that are locked to one machine

// anyMachine stands for all machines of a user in the index of borrowers.
const anyMachine = ""

// lockedKey identifies the machine of a locked borrow. It includes the host name, because the containers of one
// image may share a fingerprint.
func lockedKey(machine, fingerprint string) string {
	return "locked " + ShortHostName(machine) + " " + fingerprint
}

// portableKey identifies the machine of a borrow without a lock. It uses the client's whole name, because one machine
// may borrow for many others.
func portableKey(client, fingerprint string) string {
	return "named " + plain.Lower(client) + " " + fingerprint
}

// borrowerKey returns a borrow's key in the index of borrowers, which groups by user, product and machine.
func borrowerKey(pool uint64, user, product, machine string, id uint64) PoolKey {
	combinedHash := loginHash(user) ^ store.Hash64(product+" "+machine)
	return PoolKey{Pool: pool, group: combinedHash, ID: id}
}

// hostName returns the canonical name of a lease's machine (rule N1).
func (l *Lease) hostName() string {
	if l.Details == nil || l.Details.machine == "" {
		return plain.Lower(l.Client)
	}
	return l.Details.machine
}

// machineKey identifies the machine of a borrow. It is "" for a borrow without a fingerprint.
func (l *Lease) machineKey() string {
	switch {
	case l.Details == nil || l.Details.fingerprint == "":
		return ""
	case l.Details.locked:
		return lockedKey(l.hostName(), l.Details.fingerprint)
	}
	return portableKey(l.Client, l.Details.fingerprint)
}

// indexBorrow adds a borrow to the indexes, or removes it. The index of borrowers has a key for each way in which a
// request can look for the borrow.
func (t *Tables) indexBorrow(d store.Direction, l *Lease) {
	store.UpdateIndex(&t.borrows, d, borrowKey(l.PoolID, l.EndsMs, l.ID))
	indexUnder := func(user, machine string) {
		store.UpdateIndex(&t.Borrowers, d, borrowerKey(l.PoolID, user, l.Product, machine, l.ID))
	}
	for _, user := range l.logins() {
		indexUnder(user, anyMachine)
		indexUnder(user, hostKey(l.hostName()))
	}
	machine := l.machineKey()
	if machine != "" {
		indexUnder(l.User, machine)
	} else if l.Withdrawn() {
		// Without a fingerprint, another request from the same user and client normally asks for a second seat. But a
		// withdrawn borrow has ended for its holder and only keeps its seats, so such a request may replace it.
		indexUnder(l.User, portableKey(l.Client, ""))
	}
	if l.lockedFingerprint() != "" {
		indexUnder(anyLogin, machine)
	}
}

// borrowsOf yields a user's borrows of the request's pool and product on a machine, the oldest first.
func (r *Request) borrowsOf(user, machine string) iter.Seq[*Lease] {
	t := r.Tables
	from := borrowerKey(r.pool.ID, user, r.Ask.Product, machine, 0)
	// A key's group is a hash, which other borrows may share. So the product and the user are checked again below.
	grouped := store.RowsBy(t.LeaseTable, t.Borrowers, from, func(k PoolKey) (uint64, bool) {
		return k.ID, k.Pool == from.Pool && k.group == from.group
	})
	isUser := func(name string) bool {
		return user == anyLogin || t.personIn(r.pool, name) == t.personIn(r.pool, user)
	}
	return lists.Where(grouped, func(l *Lease) bool {
		return t.isLiveBorrow(l) && l.Product == r.Ask.Product && slices.ContainsFunc(l.logins(), isUser)
	})
}

// borrowOn returns the oldest borrow of the request's user on a machine, or nil.
func (r *Request) borrowOn(machine string) *Lease {
	return lists.First(r.borrowsOf(r.Ask.User, machine))
}

// ownBorrow returns the borrow that the request's machine already has in the pool, or nil.
func (r *Request) ownBorrow() *Lease {
	ask := r.Ask
	locked := r.borrowOn(lockedKey(machineOf(ask), ask.Fingerprint))
	portable := r.borrowOn(portableKey(ask.Client, ask.Fingerprint))
	withdrawnWithoutFingerprint := r.borrowOn(portableKey(ask.Client, ""))
	return cmp.Or(locked, portable, withdrawnWithoutFingerprint, r.borrowSharedByLogins())
}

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
