package duty

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// anchorTick is the pause between two looks for anchors that have something to confirm.
	anchorTick = 100 * time.Millisecond
	// anchorTimeout is how long an anchor may take to answer, and the pause after it has not.
	anchorTimeout = time.Second
)

// Anchors is what ConfirmWhenDue needs besides a Leader.
type Anchors struct {
	// LeaseMs returns the lease clock as it would be after an entry proposed now.
	LeaseMs func() int64
	// Ask returns as much of a confirmation as its anchor gives.
	Ask func(context.Context, *fsmpb.Confirmation) (*fsmpb.Confirmation, error)
}

// ConfirmWhenDue asks the home nodes of leases that have ended to confirm the end, and proposes an Expire
// command with each answer (rule S3). An isolated home node doesn't delay the others.
func ConfirmWhenDue(ctx context.Context, leader Leader, anchors Anchors) {
	var asking sync.Map
	var running sync.WaitGroup
	defer running.Wait()
	for pace.Beat(ctx, anchorTick) {
		// Read the time first: a restored backup may set it back, but then has no anchors.
		now := anchors.LeaseMs()
		view := leader.View()
		for _, node := range view.DueAnchors(now) {
			if _, busy := asking.LoadOrStore(node, true); busy {
				continue
			}
			running.Go(func() {
				defer asking.Delete(node)
				if !confirm(ctx, leader, anchors, &fsmpb.Confirmation{Node: node, EndedMs: now, Index: view.Index()}) {
					pace.Sleep(ctx, anchorTimeout/2)
				}
			})
		}
	}
}

// confirm reports whether the anchor's answer was worth an entry, and is committed.
func confirm(ctx context.Context, leader Leader, anchors Anchors, asked *fsmpb.Confirmation) bool {
	ctx, cancel := context.WithTimeout(ctx, anchorTimeout)
	defer cancel()
	confirmed, err := anchors.Ask(ctx, asked)
	if err != nil {
		leader.Log.Debug("a home node has not confirmed that its leases have expired",
			"anchor", asked.Node, "reason", err)
	}
	if err != nil || confirmed.GetNode() != asked.Node || !leader.View().ConfirmationHasEffect(confirmed) {
		confirmed = nil
	}
	// Without a confirmation the entry only moves the clock, so that readers see which leases ride.
	if confirmed == nil && !leader.View().AnchoredLeaseExpires(asked.Node, asked.EndedMs) {
		return false
	}
	err = leader.Propose(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmed}}})
	return err == nil && confirmed != nil
}
