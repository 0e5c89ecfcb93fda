package seats

import (
	"iter"
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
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
