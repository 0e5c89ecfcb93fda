package leases

import (
	"cmp"
	"iter"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// A borrow is locked to the machine whose fingerprint came with the request, unless it is portable and no contract
// demands a lock (rule K12). A user may have lost its token, or the whole machine. The next borrow then replaces the
// lost one, so that nobody is locked out by their own borrow (rules K11, K13). Tables.borrowers lists each borrow once
// for each kind of search:
//
//	user      machine key  finds
//	ann       AnyMachine   all of Ann's borrows
//	ann       HostKey      her borrows on a host of that name, whatever its fingerprint
//	ann       LockedKey    her borrows that are locked to one machine
//	ann       PortableKey  her borrows without a lock for one client name
//	AnyLogin  LockedKey    everybody's borrows that are locked to one machine
//	AnyLogin  HostKey      everybody's locked borrows on a host of that name
//
// If a contract counts machines, all logins of a machine share its borrow. Bob's request then extends Ann's borrow, and
// the new lease lists her among its other logins. Her token keeps working.

// AnyMachine and AnyLogin widen a search for borrows.
const AnyMachine, AnyLogin = "", ""

// LockedKey includes the host name, because the containers of one image may share a fingerprint.
func LockedKey(machine, fingerprint string) string {
	return "locked " + plain.ShortHostName(machine) + " " + fingerprint
}

// PortableKey has the client's whole name, because one machine may borrow for many others.
func PortableKey(client, fingerprint string) string {
	return "named " + plain.Lower(client) + " " + fingerprint
}

// HostKey is the machine key that has only a host's name.
func HostKey(machine string) string { return "host " + plain.ShortHostName(machine) }

func borrowerKey(pool uint64, user, product, machine string, id uint64) PoolKey {
	return PoolKey{pool, pools.LoginHash(user) ^ store.Hash64(product+" "+machine), id}
}

// HostName returns the canonical name of a lease's machine (rule N1).
func (l *Lease) HostName() string { return cmp.Or(l.DetailsOrNone().Machine, plain.Lower(l.Client)) }

// MachineKey returns a borrow's LockedKey or PortableKey, or "" if it has no fingerprint.
func (l *Lease) MachineKey() string {
	switch {
	case l.DetailsOrNone().Fingerprint == "":
		return ""
	case l.Details.Locked:
		return LockedKey(l.HostName(), l.Details.Fingerprint)
	}
	return PortableKey(l.Client, l.Details.Fingerprint)
}

func (s *State) indexBorrow(d store.Direction, l *Lease) {
	s.UpdateIndex(&s.borrows, d, borrowKey(l.PoolID, l.EndsMs, l.ID))
	indexUnder := func(user, machine string) {
		s.UpdateIndex(&s.borrowers, d, borrowerKey(l.PoolID, user, l.Product, machine, l.ID))
	}
	for _, user := range l.Logins() {
		indexUnder(user, AnyMachine)
		indexUnder(user, HostKey(l.HostName()))
	}
	machine := l.MachineKey()
	if machine != "" {
		indexUnder(l.User, machine)
	} else if l.Withdrawn() {
		// Without a fingerprint, another request from the same user and client normally asks for a second seat. But a
		// withdrawn borrow has ended for its holder and only keeps its seats, so such a request may replace it.
		indexUnder(l.User, PortableKey(l.Client, ""))
	}
	if l.LockedFingerprint() != "" {
		indexUnder(AnyLogin, machine)
		indexUnder(AnyLogin, HostKey(l.HostName()))
	}
}

// FindBorrows yields the running borrows of a product under a user and a machine key, as in the table above.
func (t *Tables) FindBorrows(p *pools.Pool, product, user, machine string) iter.Seq[*Lease] {
	isUser := func(name string) bool { return user == AnyLogin || t.PersonIn(p, name) == t.PersonIn(p, user) }

	// A key's group is a hash, which other borrows may share. So check the product and the user again.
	return lists.Where(t.leasesInGroup(t.borrowers, borrowerKey(p.ID, user, product, machine, 0)), func(l *Lease) bool {
		return t.IsLiveBorrow(l) && l.Product == product && slices.ContainsFunc(l.Logins(), isUser)
	})
}

// LockedFingerprint returns the fingerprint to which a borrow is locked, or "".
func (l *Lease) LockedFingerprint() string {
	if !l.DetailsOrNone().Locked {
		return ""
	}
	return l.Details.Fingerprint
}

// BorrowLock returns the content of a borrow's machine lock, or nil. The caller adds the hash of the borrow's token.
func (t *Tables) BorrowLock(l *fsmpb.LeaseRecord) *signed.Lock {
	if !l.GetLocked() {
		return nil
	}
	// One program may run on each borrowed seat, unless the contract lets the sessions of a person or host share it.
	lock := &signed.Lock{Fingerprint: l.Fingerprint, Sessions: 1}
	if p, refusal := t.FindPool(l.Pool); refusal == nil {
		if seatSharing := t.SharingOf(p, l.Product); seatSharing.Kind != signed.SeatSession {
			lock.Sessions = seatSharing.SessionsPerSeat
		}
	}
	if stored, ok := t.leaseTable.Get(l.Id); ok {
		lock.Final = t.ReturnPolicyOf(stored) == contracts.ReturnsNever
	}
	return lock
}

// LoginsShare reports whether the locked borrows of a product serve all logins of their machines.
func (t *Tables) LoginsShare(pool, product string) bool {
	p := t.PoolDefinition(pool)
	return p != nil && t.HasRule(rules.LoginsShareBorrows) && t.SharingOf(p, product).Kind == signed.SeatMachine
}

// OtherLogins returns the other users who have a token for a borrow. The caller must not change the list.
func (l *Lease) OtherLogins() []string { return l.DetailsOrNone().OtherLogins }

// Logins returns a new list of all users of a borrow, the earliest first.
func (l *Lease) Logins() []string { return append(slices.Clone(l.OtherLogins()), l.User) }

// WithoutLogin returns a copy of a borrow that lacks one of its other logins.
func (l *Lease) WithoutLogin(name string) *Lease {
	next := store.Edit(l)
	isName := func(x string) bool { return x == name }
	next.EditDetails(func(x *LeaseDetails) { x.OtherLogins = slices.DeleteFunc(slices.Clone(x.OtherLogins), isName) })
	return next
}

// IsLiveBorrow reports whether a lease is a borrow whose token has not expired (rule K10).
func (t *Tables) IsLiveBorrow(l *Lease) bool {
	if !l.Borrow || t.Now.WallMs >= l.EndsMs {
		return false
	}
	return t.HasRule(rules.BorrowsCountUntilTheyEnd) || !t.LeaseHasEnded(l)
}

// MeterSeats changes the meter of each contract that counts a lease's seats.
func (s *State) MeterSeats(l *Lease, held pools.SeatCount, update func(row *usage.Meter, seats uint64)) {
	for _, part := range s.PoolByID(l.PoolID).CountedIn(held.Charge, held.Count) {
		s.usage().EditMeter(part.Name, l.Product,
			func(row *usage.Meter) { update(row, pools.SeatsIn(held.Charge, part.N)) })
	}
}

func borrowKey(pool uint64, endsMs int64, id uint64) PoolKey {
	return PoolKey{pool, uint64(endsMs), id} //nolint:gosec // G115: it is after 1970
}

// BorrowsAfter yields a pool's borrows that end after a wall time, in that order.
func (t *Tables) BorrowsAfter(p *pools.Pool, ms int64) iter.Seq[*Lease] {
	return RowsIn(t.leaseTable, t.borrows, borrowKey(p.ID, ms+1, 0))
}

// HideBorrow leaves a borrow out of BorrowsAfter, in a shallow copy of the tables.
func (s *State) HideBorrow(l *Lease) {
	s.borrows = store.Without(s.borrows, borrowKey(l.PoolID, l.EndsMs, l.ID))
}

// A token must not bring back a borrow that was returned or revoked, so the state keeps an ending for each of those.
// Extending a borrow replaces its lease with one that has a higher id. If Ann's lease 7 was extended as lease 9, the
// ending of 9 must apply to the token of 7 too. So an ending can be found in two ways:
//
//	EndingTable    by lease id, which matches only the token of 9
//	endedBorrows   by borrower, a hash of pool, product, user and machine, which also matches the token of 7
//
// If several users (logins) of a machine share one borrow, the hash has AnyLogin in place of the user. A forgotten
// borrow is returned without its fingerprint, so its hash has only the machine's name (machineKeyInToken).

// EndIsRecorded reports whether a borrow, or an extension of it, was ended early.
func (t *Tables) EndIsRecorded(l *Lease) bool {
	_, hasOwnEnding := t.EndingTable.Get(l.ID)
	endedFor := func(user, machine string) bool {
		borrower := hashBorrower(l.Pool, l.Product, user, machine)
		first, ok := store.FirstFrom(t.endedBorrows, PoolKey{Group: borrower, ID: l.ID}) // a search from 7 finds 9
		return ok && first.Group == borrower
	}
	endedOn := func(machine string) bool { return endedFor(l.User, machine) || endedFor(AnyLogin, machine) }
	return hasOwnEnding || endedOn(l.MachineKey()) || l.MachineKey() != "" && endedOn(l.machineKeyInToken())
}

// hashBorrower hashes what an extension doesn't change. It takes the pool's name, since a restore may lose the pool.
func hashBorrower(pool, product, user, machine string) uint64 {
	return pools.LoginHash(user) ^ store.Hash64(pool+" "+product+" "+machine)
}

// BorrowerHash returns the hash under which a lease's end is recorded, or 0 if its machine is unknown.
func (l *Lease) BorrowerHash() uint64 {
	machine, user := l.MachineKey(), l.User
	if machine == "" {
		return 0
	}
	if len(l.OtherLogins()) > 0 {
		user = AnyLogin // a token may name any of them
	}
	return hashBorrower(l.Pool, l.Product, user, machine)
}

// UnknownFingerprint stands for that of a token without its lock.
const UnknownFingerprint = "unknown"

// machineKeyInToken is MachineKey for a borrow with a fingerprint, as its token shows it without the lock.
func (l *Lease) machineKeyInToken() string {
	if l.Details.Locked {
		return LockedKey(plain.Lower(l.Client), UnknownFingerprint)
	}
	return PortableKey(l.Client, UnknownFingerprint)
}

// BorrowExtendedBy returns the stored borrow that a lost one has extended, or nil. A token has no fingerprint, so if
// several machines of its name qualify, they all keep their seats.
func (t *Tables) BorrowExtendedBy(lost *Lease) *Lease {
	p := t.PoolDefinition(lost.Pool)
	if p == nil || lost.MachineKey() == "" {
		return nil
	}
	found := lists.UpTo(2, lists.Where(t.BorrowsAfter(p, t.Now.WallMs), func(l *Lease) bool {
		sameUser := lost.User == AnyLogin || t.PersonIn(p, l.User) == t.PersonIn(p, lost.User)
		// An extension never ends sooner. Tokens have whole seconds.
		return l.ID < lost.ID && l.EndsMs/1000 <= lost.EndsMs/1000 && l.Product == lost.Product && sameUser &&
			l.MachineKey() != "" && l.machineKeyInToken() == lost.MachineKey()
	}))
	if len(found) != 1 {
		return nil
	}
	return found[0]
}
