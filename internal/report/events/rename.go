package events

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
)

// applyRename passes a person's running leases and access rules on to their new name (rule R9). renamed may be nil.
func (l *Ledger) applyRename(renamed *fsmpb.PersonRenamed) {
	if renamed == nil || l.NameNow == nil {
		return
	}
	l.emit(&Event{Kind: PersonRenamed, At: l.Now, Renamed: renamed})

	for _, lease := range l.Leases {
		l.changePayer(lease, l.payerNow(lease, lease.ownHolding.payers[0]))
	}

	// The audit entry lists the changed pools, but not their new definitions.
	justBefore := l.Now.Add(-time.Millisecond)
	for _, name := range renamed.Pools {
		if pool := l.Pools[name]; pool != nil {
			nameNow := func(user string) string { return l.NameNow(pool.PoolRecord, user, justBefore) }
			l.definePool(WithUsers(pool.PoolRecord, nameNow), pool.Deleted)
		}
	}
}

// payerNow gives a lease's payer their present name. The lease itself keeps the name under which it was granted.
func (l *Ledger) payerNow(lease *Lease, payer Payer) Payer {
	if l.NameNow != nil {
		payer.User = l.NameNow(l.findOrAddPool(lease.Pool).PoolRecord, plain.Lower(lease.User), lease.GrantedAt)
	}
	return payer
}

func (l *Ledger) changePayer(lease *Lease, payer Payer) {
	if payer == lease.ownHolding.payers[0] {
		return
	}
	former := *lease
	l.reassign(&lease.ownHolding, payer)

	if lease.sharesSeats() {
		l.countSharer(lease, 1) // first, because shared seats end with their last lease
		l.countSharer(&former, -1)
	}
}

func (l *Ledger) reassign(held *holding, payer Payer) {
	seats := held.seats
	l.setSeats(held, 0)
	held.payers = []Payer{payer}
	l.setSeats(held, seats)
}

// WithUsers returns a pool's definition with the names that rename returns, and doesn't change record. It also sorts
// the lists of users again, in which an erasure has left its placeholders where the names were (rule R4).
func WithUsers(record *fsmpb.PoolRecord, rename func(user string) string) *fsmpb.PoolRecord {
	needsWork := func(user string) bool { return base.IsErased(user) || rename(user) != user }
	if !slices.ContainsFunc((&pools.Pool{Pool: record.Pool}).People(), needsWork) {
		return record
	}

	record = proto.CloneOf(record)
	// The error is about the limits of new definitions, which don't apply to history.
	_ = pools.EditUsers(record.Pool, func(_ pools.UserList, users []string) []string {
		for i, user := range users {
			users[i] = rename(user)
		}
		return groups.NormaliseList(users)
	})
	return record
}
