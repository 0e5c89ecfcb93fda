package seats

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// During a network partition, a lease's home node (Anchor in the stored records) answers renewals by itself, from its
// last copy of the state (the view). Such an answer is an extension.
//
// For example, the replicated log says that a lease ends at 10:00 (its committed end), and the pool's partition grace
// period (RideOut) is one hour. The isolated node may then extend the lease until 11:00. The other nodes can't see
// extensions, so they keep the seat taken until 11:00 too.
//
// They free the seat earlier if the home node "confirms" 10:00, which is a promise to extend no lease with that
// committed end or an earlier one. Confirming a log index promises the same for the leases that were ended early, for
// example revoked, up to that index (rule S3).

// maxExtensionSeconds is the maximum length in seconds of an extension that goes beyond the lease's committed end. It
// is short because the home node can't confirm that end, or any later one, until the extension has expired.
const maxExtensionSeconds = 300

// DriftParts is a home node's allowance for clocks that run at different speeds: one part in DriftParts.
const DriftParts = 200

// ExtensionInput is the input to Extend: what the home node knows about itself and about the time.
type ExtensionInput struct {
	// Node is the home node's HomeNodeName, and ConfirmedEndMs the latest lease end that it has confirmed.
	Node           string
	ConfirmedEndMs int64
	// LeaseMs and WallMs are the latest times that the cluster's lease clock and wall clock can show now. The lease
	// clock stands still while the cluster has no leader.
	LeaseMs, WallMs int64
}

// Extend answers a renewal at an isolated home node, and changes nothing (rule S2). The outcome is one of these:
//
//   - nil, if the node may not extend the lease.
//   - A refusal, if the view shows that the holder has lost the lease, or that the TTL is not allowed.
//   - The extended lease. Only then is committedEndMs set. If the extension lasts beyond that time, the caller must
//     wait for it to expire before confirming that time, or a later log index than the view's.
func (t *Tables) Extend(cmd *fsmpb.Renew, home ExtensionInput) (o *fsmpb.Outcome, committedEndMs int64) {
	l, refusal := t.leaseOfHolder(cmd.Lease, cmd.Holder)
	if refusal != nil {
		if refusals.Code(refusal.Code) == refusals.LeaseNotFound {
			return nil, 0 // the lease may be newer than the view
		}
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	anchor := l.findHomeNode(home.Node) // the lease's record of this home node
	if anchor == nil {
		return nil, 0
	}
	p := t.PoolByID(l.PoolID)
	endIsConfirmed := anchor.EndsMs <= home.ConfirmedEndMs
	hasGracePeriod := p.RideOut != 0
	// The cluster has stopped renewing the lease because nobody uses the program, and that is still so.
	stillIdle := l.Idleness().Warned && cmd.Idle != 0
	if endIsConfirmed || !hasGracePeriod || stillIdle {
		return nil, 0
	}
	if t.CustomerRefusal(p.Contract) != nil {
		return nil, 0 // the customer is suspended or removed
	}
	ttl, refusal := renewalTTL(p, l, cmd.Ttl)
	if refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}, 0
	}
	secondsLeft := t.secondsLeftToExtend(p, l, anchor, home)
	if secondsLeft < 1 {
		return nil, 0
	}
	graceSeconds := uint32(min(secondsLeft, math.MaxUint32))
	ttl = min(ttl, graceSeconds, longestExtensionTTL(anchor, home))
	status := &fsmpb.LeaseStatus{
		// An extension isn't counted as a renewal, but the response shows at least one.
		Lease:     &fsmpb.LeaseRecord{Id: l.ID, Ttl: ttl, Renewals: max(l.Renewals, 1)},
		IdleAfter: t.idleAfter(p, l.Product),
		// Tell the client that the node is isolated (Riding), and for how long it can keep extending (RideFor).
		Anchor: &fsmpb.AnchorStatus{Node: home.Node, Riding: true, RideFor: graceSeconds},
	}
	return &fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: status}}, anchor.EndsMs
}

// secondsLeftToExtend returns for how long a home node can keep extending a lease: until the grace period is over, or
// the pool or its contracts end. The grace period is on the lease clock, and the pool's end is on the wall clock.
func (t *Tables) secondsLeftToExtend(p *Pool, l *Lease, anchor *fsmpb.Anchor, home ExtensionInput) int64 {
	// UntilMs is the end of the grace period as recorded in the lease. The pool's setting may be shorter by now.
	graceEndMs := min(anchor.UntilMs, anchor.EndsMs+int64(p.RideOut)*1000)
	poolEndMs := t.heldUntilMs(p, t.chargeOf(p, l))
	secondsLeft := secondsLessDrift(min(graceEndMs-home.LeaseMs, poolEndMs-home.WallMs))
	return secondsLeft
}

// longestExtensionTTL returns the most seconds that one extension may last: maxExtensionSeconds, or the time until the
// lease's committed end if that is longer.
func longestExtensionTTL(anchor *fsmpb.Anchor, home ExtensionInput) uint32 {
	untilCommittedEnd := secondsLessDrift(anchor.EndsMs - home.LeaseMs)
	longest := max(untilCommittedEnd, maxExtensionSeconds)
	return uint32(min(longest, base.MaxTTL))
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
	newerThanView := id > t.Counters.LastLease
	return hasHomeNode || newerThanView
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
