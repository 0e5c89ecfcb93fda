package seats

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A borrow is a lease for offline use, with a signed token as its evidence. It is either locked to the fingerprint of
// one machine, or portable. This file finds the borrows of a user or a machine.
//
// A user may have lost a borrow's token, or the whole machine. The next borrow then replaces the lost one,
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

// A borrow is a lease for offline use, which a program proves with a signed token. A locked borrow is tied to one
// machine. If a contract counts machines, all logins (users) of a machine share its borrow (rule K11).
//
// For example, ann has borrowed a seat, and bob asks for one on the same machine. His request "extends" the borrow: a
// new lease with the user bob replaces the old one, and lists ann among its other logins. Her token keeps working, so
// the new lease never ends before that token does.

// anyLogin stands for all users of a machine in the index of borrowers.
const anyLogin = ""

// maxOtherLogins is how many logins a borrow remembers beside its user. Further logins can use the borrow, but can't
// move it to another machine.
const maxOtherLogins = 16

// LoginsShare reports whether the locked borrows of a product serve all logins of their machines.
func (t *Tables) LoginsShare(pool, product string) bool {
	p := t.PoolDefinition(pool)
	return p != nil && t.HasRule(rules.LoginsShareBorrows) && t.sharingOf(p, product).kind == signed.SeatMachine
}

// borrowSharedByLogins returns the borrow that the request's machine has for all its logins, or nil.
func (r *Request) borrowSharedByLogins() *Lease {
	if r.Ask.Fingerprint == "" || !r.Tables.LoginsShare(r.pool.Name, r.Ask.Product) {
		return nil
	}
	machine := lockedKey(machineOf(r.Ask), r.Ask.Fingerprint)
	isOnMachine := func(l *Lease) bool { return l.machineKey() == machine }
	return lists.First(lists.Where(r.borrowsOf(anyLogin, machine), isOnMachine))
}

// OtherLogins returns the other users who have a token for a borrow. The caller must not change the list.
func (l *Lease) OtherLogins() []string {
	if l.Details == nil {
		return nil
	}
	return l.Details.otherLogins
}

// logins returns a new list of all users of a borrow, the earliest first.
func (l *Lease) logins() []string { return append(slices.Clone(l.OtherLogins()), l.User) }

// inheritedLogins returns the other logins for the borrow that this request creates. They are the users of the borrow
// that the request extends, apart from the requester.
func (r *Request) inheritedLogins() (others []string) {
	if r.restoredLogins != nil {
		// The request brings back a borrow after a restore, with the logins that it had before (rule K15).
		return r.restoredLogins
	}
	t := r.Tables
	if len(r.replacedLeases) == 0 || r.movesBorrow {
		return nil // the borrow is new, or comes from another machine
	}
	extended := r.replacedLeases[0]
	isLocked := extended.lockedFingerprint() != ""
	if !isLocked || !t.LoginsShare(r.pool.Name, r.Ask.Product) {
		return nil
	}
	// One person can appear under a login name and under an e-mail address.
	isRequester := func(name string) bool { return t.personIn(r.pool, name) == t.personIn(r.pool, r.Ask.User) }
	for _, name := range extended.logins() {
		if len(others) < maxOtherLogins && !isRequester(name) {
			others = append(others, name)
		}
	}
	return others
}

// DropLogin takes a name off the other logins of a stored borrow.
func (s *State) DropLogin(lease uint64, name string) {
	l, _ := s.LeaseTable.Get(lease)
	next := store.Edit(l)
	next.Details = store.Edit(l.Details)
	isName := func(x string) bool { return x == name }
	next.Details.otherLogins = slices.DeleteFunc(slices.Clone(l.OtherLogins()), isName)
	s.ReplaceLease(l, next)
}

// A borrow is a lease for offline use on one machine. A user whose machine is lost or broken moves the borrow to
// another machine in one step (rule K13). The move is part of a checkout, which is Request.Ask.

// planBorrowMove makes the request replace the user's borrow on another machine, if it asks for a move.
func (r *Request) planBorrowMove() *fsmpb.Refusal {
	if !r.Ask.Move {
		return nil
	}
	l := r.oldestBorrowOnSourceHost()
	if l == nil && r.Ask.MoveFrom != "" {
		return refusals.New(refusals.BorrowNotMovable, "field", "move_from", "product", r.Ask.Product)
	}
	if l == nil {
		return nil // there is nothing to move, so the request is an ordinary borrow
	}
	if refusal := r.borrowMoveRefusal(l); refusal != nil {
		return refusal
	}
	r.movesBorrow = true
	return r.planReplacement(l)
}

// borrowMoveRefusal returns why the caller can't move a borrow, or nil. A move counts as an early return of the old
// borrow, so the contract must allow one.
func (r *Request) borrowMoveRefusal(l *Lease) *fsmpb.Refusal {
	if refusal := r.Tables.returnRefusal(l); refusal != nil {
		refusal.Code = string(refusals.BorrowNotMovable)
		return refusal
	}
	// With a shared API token, Bob could claim to be Ann and take her borrow away. A contract that sets a number of
	// moves expressly allows them, and that number bounds the harm. Nothing bounds it if early returns are unlimited
	// (ReturnsFree), so the caller then needs the right to revoke the old borrow (rule K13).
	if !r.Ask.MayRevoke && r.Tables.returnPolicyOf(l) == contracts.ReturnsFree {
		return refusals.New(refusals.BorrowNotMovable, "lease", l.ID, "until", l.endText(), "user", r.Ask.User)
	}
	return nil
}

// oldestBorrowOnSourceHost returns the user's oldest borrow on the host MoveFrom, or on any host if MoveFrom is empty.
// It prefers an exact match. Otherwise, pc1 and pc1.acme.example match each other, but two different domains don't.
func (r *Request) oldestBorrowOnSourceHost() *Lease {
	from := plain.Lower(r.Ask.MoveFrom)
	if from == "" {
		return r.borrowOn(anyMachine)
	}
	var similar *Lease
	for l := range r.borrowsOf(r.Ask.User, hostKey(from)) {
		host := strings.TrimSuffix(l.hostName(), ".") // a fully qualified name may end with a dot
		if host == from {
			return l
		}
		oneLacksDomain := ShortHostName(host) == from || host == ShortHostName(from)
		if oneLacksDomain && similar == nil {
			similar = l
		}
	}
	return similar
}

// hostKey returns the key under which the index of borrowers lists a machine. It ignores the domain, so pc1 and
// pc1.acme.example have the same key.
func hostKey(machine string) string { return "host " + ShortHostName(machine) }

// mentionOwnBorrow helps Ann if she is denied a seat on her new laptop while her old one still has a borrow. It adds
// that borrow to the denial, and says whether she could move it.
func (r *Request) mentionOwnBorrow(refusal *fsmpb.Refusal) {
	// BorrowLowWater means that the remaining seats are kept for online use.
	scarce := LacksSeats(refusal) || refusals.Code(refusal.Code) == refusals.BorrowLowWater
	// The hint is meant for a borrow on another machine. A fingerprint tells machines apart, and a request to borrow
	// has already put its own machine's borrow, if there is one, into replacedLeases.
	identifiesMachine := r.Ask.Fingerprint != ""
	if !scarce || !identifiesMachine || r.replacedLeases != nil {
		return
	}
	if l := r.borrowOn(anyMachine); l != nil {
		facts := []any{"own_lease", l.ID, "own_until", l.endText()}
		if r.borrowMoveRefusal(l) == nil {
			facts = append(facts, "movable", l.ID)
		}
		// refusals.New serves only to convert the names and values into facts.
		refusal.Facts = append(refusal.Facts, refusals.New("", facts...).Facts...)
	}
}

// maxListedMachines is how many of a user's machines a response names.
const maxListedMachines = 10

// MovableBorrows returns up to maxListedMachines borrows that a checkout could move, from all pools that it may use.
func (t *Tables) MovableBorrows(ask *fsmpb.Checkout, mayRevoke bool) (movable []*Lease) {
	pools := []string{ask.Pool}
	if ask.Choice != nil { // the checkout lets the cluster choose the pool
		pools = t.CandidatePoolNames(ask)
	}
	r := &Request{Tables: t, Ask: store.Clone(ask)}
	r.Ask.MayRevoke = mayRevoke
	for _, pool := range pools {
		r.Ask.Pool = pool
		if r.resolvePool() != nil {
			continue
		}
		for _, l := range lists.UpTo(maxListedMachines, r.borrowsOf(plain.Lower(ask.User), anyMachine)) {
			if len(movable) < maxListedMachines && r.borrowMoveRefusal(l) == nil {
				movable = append(movable, l)
			}
		}
	}
	return movable
}
