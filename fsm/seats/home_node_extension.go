package seats

import (
	"math"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// This file keeps a program running while a network partition isolates its site. Beforehand, the program has asked the
// node that receives its requests to be a home node of its lease. A home node that can't commit a renewal answers it
// alone, from its last copy of the state (the view). Such an answer is an extension.
//
// A program can switch nodes, so a lease can have several home nodes, each with a record of type Anchor. For example,
// in a pool with a partition grace period (RideOut) of one hour:
//
//	anchor.EndsMs   10:00  the committed end: the lease's end after the last committed request through this node
//	anchor.UntilMs  11:00  the end of the grace period, until which this node may extend the lease
//	Lease.EndsMs    10:00  the lease's end in the cluster; renewals through other nodes move it too
//
// The other nodes can't see extensions, so they keep the seat taken until 11:00, even if the program has crashed. To
// free the seat sooner, a home node that can reach the cluster "confirms" 10:00. It thereby promises that leases with a
// committed end up to 10:00 have no running extension, and will get none (rule S3).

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
//   - The extended lease. Only then is committedEndMs set.
//
// In the example, a renewal at 10:20 extends the lease until 10:25 at most. That is beyond the committed end, so the
// caller must not confirm 10:00 before the extension has expired. The cluster may also have revoked the lease
// meanwhile. A node confirms revocations by their log index, so for just as long it must confirm no index beyond the
// view's.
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
		// An extension isn't counted as a renewal. The client compares the counts of successive responses, and takes 0
		// for "no count yet", so show at least 1.
		Lease:     &fsmpb.LeaseRecord{Id: l.ID, Ttl: ttl, Renewals: max(l.Renewals, 1)},
		IdleAfter: t.idleAfter(p, l.Product),
		// Tell the client that the node is isolated (Riding), and for how long it can keep extending (RideFor).
		Anchor: &fsmpb.AnchorStatus{Node: home.Node, Riding: true, RideFor: graceSeconds},
	}
	return &fsmpb.Outcome{Result: &fsmpb.Outcome_Lease{Lease: status}}, anchor.EndsMs
}

// secondsLeftToExtend returns for how long a home node can keep extending a lease: in the example, just under 40
// minutes at 10:20. It is less if the pool ends sooner, or a contract that supplies the lease's seats (chargeOf). The
// grace period is on the lease clock, and the pool's end is on the wall clock.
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
