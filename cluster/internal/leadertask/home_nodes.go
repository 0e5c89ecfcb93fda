package leadertask

import (
	"context"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// confirmInterval is how often the leader looks for ended leases that need a confirmation.
	confirmInterval = 100 * time.Millisecond
	// confirmTimeout is how long a home node may take to reply. After a failure, the leader waits half as long.
	confirmTimeout = time.Second
)

// HomeNodes holds the callbacks that ConfirmWhenDue needs besides the leader.
type HomeNodes struct {
	// LeaseClockMs returns the lease clock (the cluster's clock for lease expiry) as it would be after an entry
	// proposed now.
	LeaseClockMs func() int64
	// RequestConfirmation asks a home node to confirm that its leases have ended. It may confirm less than
	// requested.
	RequestConfirmation func(context.Context, *fsmpb.Confirmation) (*fsmpb.Confirmation, error)
}

// ConfirmWhenDue asks the home nodes of leases that have ended to confirm the end, and proposes an Expire command
// with each answer (rule S3). A lease's home node may have extended it during a network partition, so the seat
// stays taken until then. An isolated home node doesn't delay the others.
func ConfirmWhenDue(ctx context.Context, leader Leader, homeNodes HomeNodes) {
	var inProgress sync.Map
	var running sync.WaitGroup
	defer running.Wait()
	for pace.SleepUntilBeat(ctx, confirmInterval) {
		// Read the time before the view. If a restore sets the clock back in between, the view holds the restored
		// leases, which have no home nodes, so the outdated time is not used.
		now := homeNodes.LeaseClockMs()
		view := leader.View()
		for _, node := range view.DueHomeNodes(now) {
			if _, busy := inProgress.LoadOrStore(node, true); busy {
				continue
			}
			running.Go(func() {
				defer inProgress.Delete(node)
				request := &fsmpb.Confirmation{Node: node, EndedMs: now, Index: view.Index()}
				committed := confirmEndedLeases(ctx, leader, homeNodes, request)
				if !committed {
					pace.Sleep(ctx, confirmTimeout/2)
				}
			})
		}
	}
}

// confirmEndedLeases asks one home node, and reports whether a confirmation with any effect was committed.
func confirmEndedLeases(ctx context.Context, leader Leader, homeNodes HomeNodes, request *fsmpb.Confirmation) bool {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	confirmed, err := homeNodes.RequestConfirmation(ctx, request)
	if err != nil {
		leader.Log.Debug("a home node has not confirmed that its leases have expired",
			"anchor", request.Node, "reason", err)
	}
	usable := err == nil && confirmed.GetNode() == request.Node && leader.View().ConfirmationHasEffect(confirmed)
	if !usable {
		confirmed = nil
	}
	// An Expire command without a confirmation only advances the lease clock. That is still worthwhile if one of the
	// node's leases passes its end as a result, because readers then see that it is in the partition grace period.
	if confirmed == nil && !leader.View().HomeNodeLeaseExpires(request.Node, request.EndedMs) {
		return false
	}
	err = leader.Propose(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmed}}})
	return err == nil && confirmed != nil
}
