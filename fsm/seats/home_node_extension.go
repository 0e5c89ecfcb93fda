package seats

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// During a network partition, a lease's home node (its anchor) answers renewals by itself, from its last copy of the
// state (the view). Such an answer is an extension. Extensions stop when the pool's partition grace period (RideOut)
// is over. The committed end of a lease is the end that the replicated log has recorded.
//
// A home node "confirms" a time to promise the cluster that it no longer extends the leases whose committed end is at
// or before that time. Confirming a log index promises the same for the leases withdrawn up to that index (rule S3).

// maxExtension is the maximum length in seconds of an extension that goes beyond the lease's committed end. Until
// the extension has expired, its home node confirms no later end.
const maxExtension = 300

// DriftParts is a home node's allowance for clocks that run at different speeds: one part in DriftParts.
const DriftParts = 200

// Extension holds the facts that a home node needs to extend a lease.
type Extension struct {
	// Node is the home node's HomeNodeName, and EndedMs the latest lease end that it has confirmed.
	Node    string
	EndedMs int64
	// LeaseMs and WallMs are the latest times that the cluster's lease clock and wall clock can show now. The lease
	// clock stands still while the cluster has no leader.
	LeaseMs, WallMs int64
}

// Extend answers a renewal at an isolated home node, and changes nothing (rule S2). It returns nil if the node may
// not extend the lease, and a refusal only if the view shows that the holder has lost the lease or the TTL is not
// allowed. endsMs is the lease's committed end. If the extension goes beyond it, the node must not confirm that
// end, or a later index than the view's, before the extension has expired.
func (t *Tables) Extend(cmd *fsmpb.Renew, home Extension) (o *fsmpb.Outcome, endsMs int64) {
	l, refusal := t.leaseOfHolder(cmd.Lease, cmd.Holder)
	if refusal != nil {
		if refusals.Code(refusal.Code) == refusals.LeaseNotFound {
			return nil, 0 // the lease may be newer than the view
		}
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	anchor := l.findHomeNode(home.Node)
	p := t.PoolByID(l.PoolID)
	stillIdle := l.Idleness().Warned && cmd.Idle != 0
	isHomeNode := anchor != nil
	endIsConfirmed := isHomeNode && anchor.EndsMs <= home.EndedMs
	if !isHomeNode || endIsConfirmed || p.RideOut == 0 || stillIdle {
		return nil, 0
	}
	if t.CustomerRefusal(p.Contract) != nil {
		return nil, 0
	}
	ttl, refusal := renewalTTL(p, l, cmd.Ttl)
	if refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	// Extensions stop at the end of the grace period, which is on the lease clock, or at the end of the pool or its
	// contracts, which is on the wall clock.
	graceEndMs := min(anchor.UntilMs, anchor.EndsMs+int64(p.RideOut)*1000)
	poolEndMs := t.heldUntilMs(p, t.chargeOf(p, l))
	secondsLeft := secondsLessDrift(min(graceEndMs-home.LeaseMs, poolEndMs-home.WallMs))
	if secondsLeft < 1 {
		return nil, 0
	}
	graceSeconds := uint32(min(secondsLeft, math.MaxUint32))
	// maxExtension doesn't shorten a lease whose committed end is further away.
	committedSeconds := secondsLessDrift(anchor.EndsMs - home.LeaseMs)
	longestTTL := uint32(min(max(committedSeconds, maxExtension), base.MaxTTL))
	ttl = min(ttl, graceSeconds, longestTTL)
	status := &fsmpb.LeaseStatus{
		Lease:     &fsmpb.LeaseRecord{Id: l.ID, Ttl: ttl, Renewals: max(l.Renewals, 1)},
		IdleAfter: t.idleAfter(p, l.Product),
		Anchor:    &fsmpb.AnchorStatus{Node: home.Node, Riding: true, RideFor: graceSeconds},
	}
	return &fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: status}}, anchor.EndsMs
}

// secondsLessDrift converts a duration to whole seconds, after taking off the allowance for clock drift.
func secondsLessDrift(ms int64) int64 {
	return ms * DriftParts / (DriftParts + 1) / 1000
}

// MayExtendInPartition reports whether a home node might extend a lease during a partition. It also returns true for a
// lease that the view doesn't know yet.
func (t *Tables) MayExtendInPartition(id uint64) bool {
	l, ok := t.LeaseTable.Get(id)
	hasHomeNode := ok && l.HomeNodes != nil
	return hasHomeNode || id > t.Counters.LastLease
}

// LeaseOutlasts reports whether an extension no longer matters, because its lease has since been renewed until the
// extension's end on the lease clock, or is gone.
func (t *Tables) LeaseOutlasts(id uint64, extensionEndMs int64) bool {
	l, ok := t.LeaseTable.Get(id)
	if !ok {
		return id <= t.Counters.LastLease // a higher id is not gone, but newer than the view
	}
	return l.EndsMs >= extensionEndMs
}
