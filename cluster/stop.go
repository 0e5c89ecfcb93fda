package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/raftstore"
)

// stopTimeout limits how long a graceful stop may take.
const stopTimeout = 10 * time.Second

// fail reports a fatal error through Failed. Only the first one is kept.
func (n *Node) fail(err error) {
	n.broken.Store(true)
	select {
	case n.failed <- err:
		n.log.Error("the node can't go on", "reason", err)
	default:
	}
}

// failToWrite stops the node because it can't write a file of its data directory.
func (n *Node) failToWrite(err error) {
	n.fail(fmt.Errorf("a file of the node can't be written: %w; %s", err, raftstore.Remedy(err)))
}

// Failed returns a channel that receives the node's first fatal error. The owner should then call
// Stop and exit.
func (n *Node) Failed() <-chan error { return n.failed }

// HandOver transfers leadership if this node leads and there is another voter. The node keeps
// running and forwards its requests. HandOver returns within half of stopTimeout, and is safe for
// concurrent use.
func (n *Node) HandOver() { n.handOver(context.Background()) }

// Stop stops the node. A leader hands over leadership first. Stop returns within stopTimeout, or
// sooner if ctx ends.
func (n *Node) Stop(ctx context.Context) error {
	if n.stopping.Swap(true) {
		<-n.stopped
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	n.handOver(ctx)
	for _, log := range n.libraries {
		// Raft and gossip would log an error for each connection that the stop closes.
		log.SetLevel(hclog.Off)
	}
	done := make(chan error, 1)
	go func() { done <- n.close() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("node %s did not stop in time: %w", n.options.ID, ctx.Err())
	}
}

// handOver transfers leadership before a stop. It waits at most half of stopTimeout, because Raft
// never answers if its disk hangs.
func (n *Node) handOver(ctx context.Context) {
	others := slices.ContainsFunc(n.members(), func(m raft.Server) bool {
		return m.Suffrage == raft.Voter && string(m.ID) != n.options.ID
	})
	if n.raft.State() != raft.Leader || !others || n.broken.Load() || ctx.Err() != nil {
		return
	}
	done := make(chan *failure.Error, 1)
	go func() { done <- n.transferHere("", handover{nodeItself(n.options.ID), "it stops"}) }()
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
	n.log.Warn("stopping without having handed leadership over", "reason", reason)
}

// close releases everything that open and run acquired, in reverse order.
func (n *Node) close() error {
	n.cancel()
	var errs []error
	if n.rpc != nil {
		n.rpc.Stop()
	}
	defer n.stopWriting()
	defer n.stopReading()
	if n.raft != nil {
		errs = append(errs, n.raft.Shutdown().Error())
		n.replica.Stop()
	}
	if n.keeper != nil {
		// Raft has stopped, so no more rows will arrive.
		errs = append(errs, n.keeper.Close())
	}
	if n.transport.NetworkTransport != nil {
		errs = append(errs, n.transport.Close())
	}
	errs = append(errs, n.options.Port.Close())
	n.running.Wait()
	if n.gossip != nil {
		errs = append(errs, n.gossip.Stop())
	}
	if n.peers != nil {
		errs = append(errs, n.peers.Close())
	}
	errs = append(errs, n.store.Close())
	if n.identity != nil {
		errs = append(errs, n.identity.Close())
	}
	return errors.Join(errs...)
}
