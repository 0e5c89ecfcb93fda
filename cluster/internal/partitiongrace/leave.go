package partitiongrace

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/transport"
)

// handOverTimeout is how long a node that has left tries each member.
const handOverTimeout = 2 * time.Second

// HandOverSeats tells the cluster that a node which has left it extends no lease any more (rule S3).
// Nobody can ask it afterwards. It does nothing on a member.
func (e *Extender) HandOverSeats(ctx context.Context) {
	if left, superseded := e.core.Identity.HasLeft(); !left || superseded {
		return
	}
	// There are several names if the node's site was renamed.
	for _, name := range e.core.View().DueAnchors(math.MaxInt64) {
		if !e.isThisNode(name) {
			continue
		}
		if err := e.sendToAnyMember(ctx, e.HomeNode.Leave(name)); err != nil {
			e.core.Log.Warn("failed to hand over the leases that have this node as their home node; "+
				"to free their seats, run `licet cluster mark-down` with this node's id", "reason", err)
		}
	}
}

func (e *Extender) sendToAnyMember(ctx context.Context, confirmation *fsmpb.Confirmation) (err error) {
	for _, m := range e.core.Members() {
		if string(m.ID) == e.core.Options.ID {
			continue
		}
		var client clusterpb.NodeClient
		if client, err = e.core.Peers.ClientAt(string(m.Address)); err != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
		_, err = client.HandOverSeats(ctx, &clusterpb.HandOverSeatsRequest{Confirmed: confirmation})
		cancel()
		if err == nil {
			break
		}
	}
	return err
}

// TakeOverSeats commits the last confirmation of the calling node. current reads the cluster's state.
func TakeOverSeats(
	ctx context.Context,
	confirmation *fsmpb.Confirmation,
	readState func() (*fsm.View, error),
	propose func(context.Context, *fsmpb.Body) error,
) error {
	caller, _ := transport.PeerNode(ctx)
	if _, node, _ := seats.SplitAnchor(confirmation.GetNode()); node != caller || !confirmation.GetLeft() {
		return fmt.Errorf("node %s can't hand over the seats of %.80q", caller, confirmation.GetNode())
	}
	for {
		v, err := readState()
		if err != nil || !v.ConfirmationHasEffect(confirmation) {
			return err
		}
		if err := propose(ctx, &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmation}}}); err != nil {
			return err
		}
	}
}
