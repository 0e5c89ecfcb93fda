package seats

import (
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A borrow (a lease for offline use) has a signed token, with which its machine can bring back a lease that a restore
// has lost, or "forgotten". That must not work for a borrow that was returned or revoked, so the state keeps a record
// of each early end: an ending (rule K15).
//
// Extending a borrow replaces its lease with one that has a higher id. If Ann's lease 7 was extended as lease 9, the
// ending of 9 must apply to the token of 7 too. So an ending can be found in two ways:
//
//	EndingTable    by lease id, which matches only the token of 9
//	endedBorrows   by borrower, a hash of pool, product, user and machine, which also matches the token of 7
//
// If several users (logins) of a machine share one borrow, the hash has anyLogin in place of the user.

// endIsRecorded reports whether the state has an ending for a borrow, or for a later one that has extended it.
func (t *Tables) endIsRecorded(l *Lease) bool {
	_, hasOwnEnding := t.EndingTable.Get(l.ID)
	endedForUser := t.borrowerHasEndingSince(l, l.User)
	endedForAllLogins := t.borrowerHasEndingSince(l, anyLogin)
	return hasOwnEnding || endedForUser || endedForAllLogins
}

// tokenHasEnding is endIsRecorded for a token whose lease is not stored.
func (r *Request) tokenHasEnding(token *signed.Borrow) bool {
	ask := r.Ask
	presented := &Lease{
		ID: token.Lease, Pool: ask.Pool, Product: ask.Product, User: ask.User, Client: ask.Client,
		Details: &LeaseDetails{machine: ask.Machine, fingerprint: ask.Fingerprint, locked: token.Lock != nil},
	}
	return r.Tables.endIsRecorded(presented)
}

// borrowerHasEndingSince reports whether an ending is indexed under a user for the borrow l, or for a later borrow with
// the same pool, product and machine.
func (t *Tables) borrowerHasEndingSince(l *Lease, user string) bool {
	borrower := hashBorrower(l.Pool, l.Product, user, l.machineKey())
	// The index reuses the type PoolKey, without a pool, to sort by borrower and then by lease id. FirstFrom returns
	// the first key at or after its argument, so a search from 7 finds 9.
	first, ok := t.endedBorrows.FirstFrom(PoolKey{group: borrower, ID: l.ID})
	return ok && first.group == borrower
}

// hashBorrower hashes the fields that stay the same when a borrow is extended. An ending is indexed by this hash, and
// so also applies to the machine's earlier tokens. The hash uses the pool's name, because a restore may lose the pool.
func hashBorrower(pool, product, user, machine string) uint64 {
	return loginHash(user) ^ store.Hash64(pool+" "+product+" "+machine)
}

// borrowerHash returns the hash under which a lease's end is recorded, or 0 if its machine is unknown.
func (l *Lease) borrowerHash() uint64 {
	switch machine := l.machineKey(); {
	case machine == "":
		return 0
	case len(l.OtherLogins()) > 0:
		// The borrow has several logins, so its ending must match whichever one a token names.
		return hashBorrower(l.Pool, l.Product, anyLogin, machine)
	default:
		return hashBorrower(l.Pool, l.Product, l.User, machine)
	}
}

// returnForgotten records the return of a forgotten borrow. The return frees no seat, so it doesn't count towards the
// contract's limit on early returns.
func (s *State) returnForgotten(token *signed.Borrow) (fsmpb.Result, *fsmpb.Refusal) {
	if s.Now.WallMs >= token.Expiry.UnixMilli() {
		return alreadyEndedResult(token.Lease), nil
	}
	r := &Request{Tables: s.Tables, Ask: s.checkoutForToken(token, nil)}
	// resolvePool returns a refusal, so nil means that it has found the pool and set r.contract. If the pool is lost
	// too, there is no contract to forbid the return.
	if r.resolvePool() == nil && r.contract.ReturnPolicy(token.Product) == contracts.ReturnsNever {
		return nil, refusals.New(refusals.BorrowNotReturnable, "lease", token.Lease,
			"until", token.Expiry.Format(time.RFC3339), "contract", r.contract.Key(), "product", token.Product)
	}
	// This lease names no machine, so its ending is found only by id, and doesn't cover the machine's earlier tokens.
	s.rememberEnding(&Lease{ID: token.Lease, Pool: token.Pool, Borrow: true}, CauseReturned, "")
	return &fsmpb.Outcome_LeaseEnded{LeaseEnded: &fsmpb.LeaseEnded{Lease: token.Lease}}, nil
}
