package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/members"
)

const stopTimeout = 10 * time.Second

// Failed returns a channel that receives the node's first fatal error. The owner should then call
// Stop and exit.
func (n *Node) Failed() <-chan error { return n.core.FatalError }

// HandOver transfers leadership if this node leads and there is another voter. The node keeps
// running and forwards its requests. HandOver returns within half of stopTimeout, and is safe for
// concurrent use.
func (n *Node) HandOver() { n.handOver(context.Background()) }

// Stop stops the node. A leader first hands over leadership, and a node that has left the cluster hands over its
// leases. Stop returns within stopTimeout, or sooner if ctx ends.
func (n *Node) Stop(ctx context.Context) error {
	if ctx.Err() == nil {
		// Releasing the standby seats means waiting for the cluster, so do it only if the caller has time.
		n.standby.Close()
	}
	alreadyStopping := n.core.Stopping.Swap(true)
	if alreadyStopping {
		<-n.core.Stopped
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	n.handOver(ctx)
	n.grace.HandOverSeats(ctx)

	// Raft and gossip would log an error for each connection that the stop closes.
	n.raftLog.SetLevel(hclog.Off)
	n.gossipLog.SetLevel(hclog.Off)
	done := make(chan error, 1)
	go func() { done <- n.close() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("node %s did not stop in time: %w", n.core.Options.ID, ctx.Err())
	}
}

// handOver transfers leadership before a stop. It waits at most half of stopTimeout, because Raft
// never answers if its disk hangs.
func (n *Node) handOver(ctx context.Context) {
	hasOtherVoters := slices.ContainsFunc(n.core.Members(), func(m raft.Server) bool {
		return m.Suffrage == raft.Voter && string(m.ID) != n.core.Options.ID
	})
	if n.core.Raft.State() != raft.Leader || !hasOtherVoters || n.core.HasFailed.Load() || ctx.Err() != nil {
		return
	}
	done := make(chan *Error, 1)
	go func() {
		handover := members.Handover{Actor: members.NodeActor(n.core.Options.ID), Reason: "it is shutting down"}
		const anyVoter = ""
		done <- n.members.TransferAsLeader(anyVoter, handover)
	}()
	timer := time.NewTimer(stopTimeout / 2)
	defer timer.Stop()
	reason := context.DeadlineExceeded
	select {
	case err := <-done:
		if err == nil {
			return
		}
		reason = err
	case <-timer.C:
	case <-ctx.Done():
	}
	n.core.Log.Warn("stopping without transferring leadership", "reason", reason)
}

// close releases everything that open and run acquired, in reverse order. After a failed start, some parts are nil.
func (n *Node) close() error {
	n.core.Cancel()
	var errs []error
	if n.rpc != nil {
		n.rpc.Stop()
	}
	defer n.writer.Stop()
	defer n.reader.Stop()
	if n.core.Raft != nil {
		errs = append(errs, n.core.Raft.Shutdown().Error())
		n.core.Replica.Stop()
	}
	if n.archive.Trail != nil {
		// Raft has stopped, so no more audit entries will arrive.
		errs = append(errs, n.archive.Trail.Close())
	}
	if n.core.Transport.NetworkTransport != nil {
		errs = append(errs, n.core.Transport.Close())
	}
	errs = append(errs, n.core.Options.Port.Close())
	n.running.Wait()
	if n.core.Gossip != nil {
		errs = append(errs, n.core.Gossip.Stop())
	}
	if n.core.Peers != nil {
		errs = append(errs, n.core.Peers.Close())
	}
	errs = append(errs, n.core.Store.Close())
	if n.core.Identity != nil {
		errs = append(errs, n.core.Identity.Close())
	}
	return errors.Join(errs...)
}
