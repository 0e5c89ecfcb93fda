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

// handOverTimeout limits the call to each member.
const handOverTimeout = 2 * time.Second

// HandOverSeats runs when a node stops after leaving its cluster, and does nothing on a member. The leader frees a
// lease's seat only after its home node confirms that it no longer extends the lease (rule S3). Nobody can ask this
// node later, so it confirms all its leases now.
func (e *Extender) HandOverSeats(ctx context.Context) {
	// A superseded node has not left in the ordinary way: it gave way to a recovered or older cluster.
	if left, superseded := e.core.Identity.HasLeft(); !left || superseded {
		return
	}
	// With the maximum time, DueHomeNodes lists the names of all home nodes. A name includes the site, so
	// this node has several if its site was renamed.
	for _, name := range e.core.View().DueHomeNodes(math.MaxInt64) {
		if !e.isThisNode(name) {
			continue
		}
		confirmation := e.HomeNode.Leave(name)
		if err := e.sendToAnyMember(ctx, confirmation); err != nil {
			e.core.Log.Warn("failed to hand over the leases that have this node as their home node; "+
				"to free their seats, run `licet cluster mark-down` with this node's id", "reason", err)
		}
	}
}

// sendToAnyMember tries the other members in turn until one accepts the confirmation. If none does, it returns the
// last error.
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

// TakeOverSeats is the receiving side of HandOverSeats. It commits the caller's final confirmation, repeatedly if
// one command doesn't cover all the leases.
func TakeOverSeats(
	ctx context.Context,
	confirmation *fsmpb.Confirmation,
	readState func() (*fsm.View, error),
	propose func(context.Context, *fsmpb.Body) error,
) error {
	caller, _ := transport.CallerNodeID(ctx)
	if _, node, _ := seats.SplitHomeNodeName(confirmation.GetNode()); node != caller || !confirmation.GetLeft() {
		return fmt.Errorf("node %s can't hand over the seats of %.80q", caller, confirmation.GetNode())
	}
	for {
		v, err := readState()
		if err != nil {
			return err
		}
		if !v.ConfirmationHasEffect(confirmation) {
			return nil // all leases are handed over
		}
		expire := &fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{Confirmed: confirmation}}}
		if err := propose(ctx, expire); err != nil {
			return err
		}
	}
}
