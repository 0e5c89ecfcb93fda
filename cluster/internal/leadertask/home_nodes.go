package leadertask

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// confirmInterval is the pause between two looks for anchors that have something to confirm.
	confirmInterval = 100 * time.Millisecond
	// confirmTimeout is how long an anchor may take to answer, and the pause after it has not.
	confirmTimeout = time.Second
)

// HomeNodes is what ConfirmWhenDue needs besides a Leader.
type HomeNodes struct {
	// LeaseMs returns the lease clock as it would be after an entry proposed now.
	LeaseMs func() int64
	// RequestConfirmation returns as much of a confirmation as its anchor gives.
	RequestConfirmation func(context.Context, *fsmpb.Confirmation) (*fsmpb.Confirmation, error)
}

// ConfirmWhenDue asks the home nodes of leases that have ended to confirm the end, and proposes an Expire
// command with each answer (rule S3). An isolated home node doesn't delay the others.
func ConfirmWhenDue(ctx context.Context, leader Leader, homeNodes HomeNodes) {
	var inProgress sync.Map
	var running sync.WaitGroup
	defer running.Wait()
	for pace.Beat(ctx, confirmInterval) {
		// Read the time first: a restored backup may set it back, but then has no anchors.
		now := homeNodes.LeaseMs()
		view := leader.View()
		for _, node := range view.DueAnchors(now) {
			if _, busy := inProgress.LoadOrStore(node, true); busy {
				continue
			}
			running.Go(func() {
				defer inProgress.Delete(node)
				if !confirmEndedLeases(ctx, leader, homeNodes, &fsmpb.Confirmation{Node: node, EndedMs: now, Index: view.Index()}) {
					pace.Sleep(ctx, confirmTimeout/2)
				}
			})
		}
	}
}

// confirmEndedLeases reports whether the anchor's answer was worth an entry, and is committed.
func confirmEndedLeases(ctx context.Context, leader Leader, homeNodes HomeNodes, request *fsmpb.Confirmation) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	confirmed, err := homeNodes.RequestConfirmation(ctx, request)
	if err != nil {
		leader.Log.Debug("a home node has not confirmed that its leases have expired",
			"anchor", request.Node, "reason", err)
	}
	if err != nil || confirmed.GetNode() != request.Node || !leader.View().ConfirmationHasEffect(confirmed) {
		confirmed = nil
	}
	// Without a confirmation the entry only moves the clock, so that readers see which leases ride.
	if confirmed == nil && !leader.View().AnchoredLeaseExpires(request.Node, request.EndedMs) {
		return false
	}
	err = leader.Propose(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmed}}})
	return err == nil && confirmed != nil
}
