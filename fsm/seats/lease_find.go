package seats

import (
	"bytes"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// FindLease finds a lease that is in force. Otherwise it says whether the lease has ended, or never existed.
func (t *Tables) FindLease(id uint64) (*Lease, *fsmpb.Refusal) {
	l, ok := t.LeaseTable.Get(id)
	wasIssued := id != 0 && id <= t.Counters.LastLease
	switch {
	case ok && !l.Lingering && !t.LeaseHasEnded(l):
		return l, nil
	case !ok && t.isForgotten(id):
		// The lease was lost when the cluster was restored or recovered.
		return nil, refusals.New(refusals.LeaseEnded, "lease", id, "cause", "forgotten")
	case ok || wasIssued:
		return nil, refusals.New(refusals.LeaseEnded, "lease", id)
	}
	return nil, refusals.New(refusals.LeaseNotFound, "lease", id)
}

// LeaseHasEnded reports whether a lease has ended, even if no Expire command has removed it yet. An
// ended lease never revives (rule K2).
func (t *Tables) LeaseHasEnded(l *Lease) bool {
	// The lease clock stands still while the cluster has no leader. A borrow works offline, so it uses the wall clock.
	now := t.Now.LeaseMs()
	if l.Borrow {
		now = t.Now.WallMs
	}
	p := t.PoolByID(l.PoolID)
	// A withdrawn lease was ended early, and keeps its seats only until that end is confirmed.
	return now >= l.keptUntilMs() || l.Withdrawn() || t.PoolHasEnded(p)
}

// leaseOfHolder finds a lease that is in force, and checks that it is the caller's (rule K6). holder is the hash of the
// secret handle that the caller has sent. No handle fits an external lease, which another license server granted.
func (t *Tables) leaseOfHolder(id uint64, holder []byte) (*Lease, *fsmpb.Refusal) {
	if err := checkHandleHash(holder); err != nil {
		return nil, refusals.BadInput(err)
	}
	l, refusal := t.FindLease(id)
	switch {
	case refusal == nil && (l.IsExternal() || !bytes.Equal(l.HandleHash[:], holder)):
		return nil, refusals.New(refusals.NotHolder, "lease", id)
	case refusal.GetCode() == string(refusals.LeaseEnded) && !t.isForgotten(id):
		return nil, t.WhyEnded(id, holder)
	}
	return l, refusal
}
