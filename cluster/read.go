package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/batcher"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/transport"
)

// proofsUnderway limits concurrent leadership checks for reads.
const proofsUnderway = 2

// startReading opens the queue for reads.
func (n *Node) startReading() {
	o := n.core.Options
	n.readers = batcher.New(o.Queue, proofsUnderway, core.Patience, o.Queue, o.Queue, func(*waitingRead) int { return 1 }, n.prove)
}

// stopReading closes the queue, if it was opened.
func (n *Node) stopReading() {
	if n.readers != nil {
		n.readers.Close()
	}
}

// waitingReads returns how many reads wait for the leader's confirmation.
func (n *Node) waitingReads() int { return n.readers.Waiting() }

// Read says how up to date a view must be.
type Read struct {
	// Stale accepts the node's local state without asking the leader.
	Stale bool
	// MinIndex makes the read wait until the node has applied this index.
	MinIndex uint64
}

// Read returns an immutable view. For a stale read it also returns how old the data may be.
//
// A linearizable read includes every write that was acknowledged anywhere before the read began.
// The leader confirms with a majority that it still leads, and this node waits until it has applied
// the leader's commit index (ReadIndex, Raft dissertation, section 6.4). Reads that arrive during
// one such check share the next.
//
// Errors are *Error: NoLeader, NotReady, IndexTimeout, Timeout, Overloaded or ShuttingDown. Read is
// safe for concurrent use.
func (n *Node) Read(ctx context.Context, r Read) (*fsm.View, time.Duration, error) {
	ctx, cancel := n.core.Bounded(ctx)
	defer cancel()
	if err := n.guard.Unfit(); err != nil {
		return nil, 0, err
	}
	if !r.Stale {
		index, err := n.readIndex(ctx)
		if err != nil {
			return nil, 0, err
		}
		// gofail: var beforeReadWaits struct{}
		r.MinIndex = max(r.MinIndex, index)
	}
	view, err := n.core.Replica.Wait(ctx, r.MinIndex)
	if err != nil {
		return nil, 0, err
	}
	if r.Stale {
		return view, n.age(view), nil
	}
	return view, 0, nil
}

// age returns the time since the node last heard from a leader.
func (n *Node) age(v *fsm.View) time.Duration {
	if n.core.LeadsTerm.Load() != 0 {
		return 0
	}
	if heard := n.core.Raft.LastContact(); !heard.IsZero() {
		return time.Since(heard)
	}
	if v.Clock().WallMs == 0 {
		return time.Since(n.core.Started)
	}
	return max(0, n.core.Clock.Wall().Sub(v.Clock().Wall()))
}

type waitingRead struct {
	ctx  context.Context
	done chan readAnswer
}

type readAnswer struct {
	index uint64
	err   *failure.Error
}

// readIndex gets a confirmed read index from the leader. If the leader changes, it retries until
// ctx ends.
func (n *Node) readIndex(ctx context.Context) (uint64, error) {
	for {
		changed := n.core.Leader.Changed()
		r := &waitingRead{ctx: ctx, done: make(chan readAnswer, 1)}
		if !n.readers.Offer(r) {
			return 0, failure.Errorf(failure.Overloaded, "%d reads are waiting, which is the maximum.", n.core.Options.Queue)
		}
		select {
		case a := <-r.done:
			if a.err == nil {
				return a.index, nil
			}
			if a.err.Kind != failure.NotLeader {
				return 0, a.err
			}
		case <-ctx.Done():
			return 0, failure.Errorf(failure.Timeout, "The leader did not confirm itself in time.")
		case <-n.core.Stopped:
			return 0, failure.Errorf(failure.ShuttingDown, "Node %s stopped.", n.core.Options.ID)
		}
		if err := n.core.Leader.Wait(ctx, changed); err != nil {
			return 0, err
		}
	}
}

// prove is the batcher's flush function for reads. It gets one read index for the whole batch.
func (n *Node) prove(batch []*waitingRead) {
	var last time.Time
	for _, r := range batch {
		deadline, _ := r.ctx.Deadline()
		last = clock.Later(last, deadline)
	}
	ctx, cancel := context.WithDeadline(n.core.Leader.Context(), last)
	defer cancel()
	began := time.Now()
	index, err := n.confirmedIndex(ctx)
	n.core.Metrics.ReadIndex.Observe(time.Since(began).Seconds())
	for _, r := range batch {
		r.done <- readAnswer{index, err}
	}
}

func (n *Node) confirmedIndex(ctx context.Context) (uint64, *failure.Error) {
	if n.core.LeadsTerm.Load() != 0 {
		return n.leaderIndex(ctx, "", 0)
	}
	address := n.core.Leader.Address()
	if address == "" || address == n.core.Options.Advertise {
		return 0, failure.Errorf(failure.NotLeader, "No leader is known.")
	}
	client, err := n.core.Peers.At(address)
	if err != nil {
		return 0, failure.Errorf(failure.NotLeader, "The leader can't be reached: %v.", err)
	}
	reply, err := client.ReadIndex(ctx, &clusterpb.ReadIndexRequest{Term: n.core.Raft.CurrentTerm(), Admission: n.core.Identity.Admission()})
	if err != nil {
		// Reads are always safe to retry.
		return 0, failure.Errorf(failure.NotLeader, "The leader did not answer: %s.", status.Convert(err).Message())
	}
	return reply.Index, failure.FromProto(reply.Fault)
}

// leaderIndex returns this leader's commit index from just before it confirmed its leadership. That
// index covers every acknowledged write: those of this term were committed before they were
// acknowledged, and earlier ones before the term was opened (see lead). asking and at are the id
// and term of the node that wants the read, if any.
func (n *Node) leaderIndex(ctx context.Context, asking string, at uint64) (uint64, *failure.Error) {
	term := n.core.LeadsTerm.Load()
	index := n.committed()
	// gofail: var beforeProof struct{}
	if err := n.confirmLeadership(ctx, term, asking, at); err != nil {
		return 0, err
	}
	// gofail: var afterProof struct{}

	// The confirmed term must be the opened one. A node that lost leadership and was re-elected may
	// not have applied the writes in between.
	if term == 0 || n.core.Raft.CurrentTerm() != term || n.core.LeadsTerm.Load() != term {
		return 0, failure.Errorf(failure.NotLeader, "This node does not lead.")
	}
	return index, nil
}

// committed returns the index of the last committed entry with commands. The leader's applied index
// is not enough: another node may already have applied the entry and served reads from it, and a
// later read must not see less. Raft's own entries are skipped, because the state never reaches
// their index.
func (n *Node) committed() uint64 {
	applied := n.core.View().Index()
	for index := n.core.Raft.CommitIndex(); index > applied; index-- {
		var entry raft.Log
		if err := n.core.Logs.GetLog(index, &entry); err == nil && entry.Type == raft.LogCommand {
			return index
		}
	}
	return applied
}

// serveReadIndex answers another node's call.
func (n *Node) serveReadIndex(ctx context.Context, request *clusterpb.ReadIndexRequest) (*clusterpb.ReadIndexReply, error) {
	asking, _ := transport.PeerNode(ctx)
	if n.core.AdmissionOf(asking) != request.Admission {
		asking = "" // the caller is not the current voter with this id
	}
	index, err := n.leaderIndex(ctx, asking, request.Term)
	return &clusterpb.ReadIndexReply{Index: index, Fault: err.Proto()}, nil
}
