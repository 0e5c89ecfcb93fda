package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// Propose is like ProposeFor, with the node itself as the principal.
func (n *Node) Propose(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return n.ProposeFor(ctx, n.core.Self(), c)
}

// ProposeFor sends a principal's command to the leader and returns its outcome. The leader checks
// the principal's rights. If the leader changes, ProposeFor retries with the same request id until
// ctx ends (rules E1, E2).
//
// Errors are *Error. OutcomeUnknown means that the command may have been committed, and any other
// code means that it was not. ProposeFor is safe for concurrent use.
func (n *Node) ProposeFor(ctx context.Context, p fsm.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return n.proposeFor(ctx, p, c, false)
}

func (n *Node) proposeFor(ctx context.Context, p fsm.Principal, c *fsmpb.Command, patient bool) (*fsmpb.Outcome, error) {
	body, fault := n.decodeCommand(c)
	if fault != nil {
		return nil, fault
	}
	ctx, cancel := n.core.Bounded(ctx)
	defer cancel()
	deadline, _ := ctx.Deadline()
	patient = patient && n.canWait(body, deadline)
	began := time.Now()
	var wall, steady time.Time
	if c.Anchor != "" {
		wall, steady = n.core.Clock.Now()
	}
	outcome, fault := n.attempts(ctx, p, c, patient)
	if c.Anchor != "" {
		n.rideout.Anchor.Answered(outcome, wall, steady)
	}
	if !patient {
		n.core.Metrics.Propose.Observe(time.Since(began).Seconds())
	}
	n.count(body, outcome, fault)
	if fault != nil {
		return nil, fault
	}
	return outcome, nil
}

// attempts sends the command until it gets an outcome, an error that a retry can't fix, or runs out
// of time. Only the first attempt is patient.
func (n *Node) attempts(ctx context.Context, who fsm.Principal, c *fsmpb.Command, patient bool) (*fsmpb.Outcome, *failure.Error) {
	unknown := (*failure.Error)(nil)
	for ; ; patient = false {
		changed := n.core.Leader.Changed()
		a := n.attempt(ctx, who, c, patient)
		switch {
		case a.err == nil && fsm.Code(a.outcome.Refusal.GetCode()) != fsm.Superseded:
			return a.outcome, nil
		case a.err != nil && a.err.Kind == failure.OutcomeUnknown:
			unknown = a.err
		case a.err != nil && a.err.Kind != failure.NotLeader:
			return nil, firstError(unknown, a.err)
		}
		if err := n.core.Leader.Wait(ctx, changed); err != nil {
			return nil, firstError(unknown, err)
		}
	}
}

// firstError prefers an earlier unknown outcome to a later error. The earlier attempt may have
// succeeded even though the later one did nothing.
func firstError(unknown, err *failure.Error) *failure.Error {
	if unknown != nil {
		return unknown
	}
	return err
}

// attempt sends the command once, to the current leader.
func (n *Node) attempt(ctx context.Context, who fsm.Principal, c *fsmpb.Command, patient bool) answer {
	if n.core.Stopping.Load() {
		return answer{err: failure.Errorf(failure.ShuttingDown, "Node %s is about to stop.", n.core.Options.ID)}
	}
	deadline, _ := ctx.Deadline()
	p := newProposal(who, c, deadline)
	p.span, p.patient = n.spanOf(ctx), patient
	if err := n.guard.Unfit(); err != nil {
		return answer{err: err}
	}
	if n.core.Raft.State() == raft.Leader {
		if err := n.queue(p); err != nil {
			return answer{err: err}
		}
		return n.await(ctx, p)
	}
	if address := n.core.Leader.Address(); address == "" || address == n.core.Options.Advertise {
		return answer{err: failure.Errorf(failure.NotLeader, "No leader is known.")}
	}
	if p.span != nil {
		return n.traceForward(ctx, p)
	}
	return n.sendToLeader(ctx, p)
}

// sendToLeader queues a command for the next frame to the leader, and waits for the answer.
func (n *Node) sendToLeader(ctx context.Context, p *proposal) answer {
	if p.patient && n.gatheredForwards.Offer(p) {
		return n.await(ctx, p)
	}
	// The leader would hold the whole frame back.
	p.patient = false
	if !n.forwards.Offer(p) {
		return answer{err: failure.Errorf(failure.Overloaded, "%d writes are waiting to be forwarded, which is the maximum.", n.core.Options.Queue)}
	}
	return n.await(ctx, p)
}

// checkCommand keeps commands that replicas can't read out of the log.
func (n *Node) checkCommand(c *fsmpb.Command) *failure.Error {
	_, err := n.decodeCommand(c)
	return err
}

func (n *Node) decodeCommand(c *fsmpb.Command) (*fsmpb.Body, *failure.Error) {
	if len(c.GetBody()) > fsm.MaxBody {
		return nil, failure.Errorf(failure.Unsupported, "A command of %d bytes is longer than %d.", len(c.GetBody()), fsm.MaxBody)
	}
	// Unknown fields in a forwarded command would end up in the log entry, and every replica would
	// stop there.
	if unknown := c.ProtoReflect().GetUnknown(); len(unknown) > 0 {
		return nil, failure.Errorf(failure.Unsupported, "Node %s (version %s) does not understand the command: %d bytes of it are fields that it does not know.", n.core.Options.ID, n.core.Options.Version, len(unknown))
	}
	body, err := fsm.DecodeBody(c.GetBody())
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "Node %s (version %s) does not understand the command: %v.", n.core.Options.ID, n.core.Options.Version, err)
	}
	// A restore can carry rows that replicas can't read. Only Restore may propose one, because it
	// has read the backup on the leader.
	if body.GetStageRestoration() != nil || body.GetCompleteRestoration() != nil {
		return nil, failure.Errorf(failure.Unsupported, "A backup is restored by the leader alone, and not by a command of others.")
	}
	return body, nil
}

// forward is the batcher's flush function on a follower. It sends one batch to the leader as a
// frame, which is a single Forward call.
func (n *Node) forward(batch []*proposal) {
	if batch = n.begin(batch, n.core.Metrics.Frame); len(batch) == 0 {
		return
	}
	request := &clusterpb.ForwardRequest{Commands: make([]*clusterpb.Forwarded, len(batch))}
	var last time.Time
	for i, p := range batch {
		request.Commands[i] = &clusterpb.Forwarded{
			Command: p.command, TimeoutMs: time.Until(p.deadline).Milliseconds(), Traceparent: p.sent(len(batch)), Principal: rights.PrincipalProto(p.principal),
			MayWait: p.patient,
		}
		last = clock.Later(last, p.deadline)
	}
	// Cancel the call if the leader changes. The commands then go to the new leader with the same
	// request ids (rule E1).
	ctx, cancel := context.WithDeadline(n.core.Leader.Context(), last)
	defer cancel()
	reply, err := n.sendForward(ctx, request)
	if err != nil {
		failAll(batch, err)
		return
	}
	for i, p := range batch {
		r := reply.Results[i]
		p.done <- answer{outcome: r.Outcome, err: failure.FromProto(r.Fault)}
	}
}

func (n *Node) sendForward(ctx context.Context, request *clusterpb.ForwardRequest) (*clusterpb.ForwardReply, *failure.Error) {
	address := n.core.Leader.Address()
	if address == "" {
		return nil, failure.Errorf(failure.NotLeader, "No leader is known.")
	}
	client, err := n.core.Peers.At(address)
	if err != nil {
		return nil, failure.Errorf(failure.NotLeader, "The leader can't be reached: %v.", err)
	}
	began := time.Now()
	// gofail: var beforeForward struct{}
	reply, err := client.Forward(ctx, request)
	// gofail: var afterForward struct{}
	if !request.Commands[0].MayWait {
		n.core.Metrics.Forward.Observe(time.Since(began).Seconds())
	}
	if err != nil {
		return nil, failure.Errorf(failure.OutcomeUnknown, "The leader did not answer: %s.", status.Convert(err).Message())
	}
	if len(reply.Results) != len(request.Commands) {
		return nil, failure.Errorf(failure.OutcomeUnknown, "The leader answered %d of %d commands.", len(reply.Results), len(request.Commands))
	}
	return reply, nil
}

// serveForward answers another node's call. It adds another node's commands to this leader's
// batches, and never forwards them again.
func (n *Node) serveForward(ctx context.Context, request *clusterpb.ForwardRequest) (*clusterpb.ForwardReply, error) {
	if len(request.Commands) > n.core.Options.Queue {
		return nil, status.Errorf(codes.InvalidArgument, "%d commands in one frame exceed the limit of %d", len(request.Commands), n.core.Options.Queue)
	}
	// gofail: var forwardReceived struct{}
	now := time.Now()
	proposals := make([]*proposal, len(request.Commands))
	for i, f := range request.Commands {
		p := received(n, f, now)
		proposals[i] = p
		if err := n.accept(p); err != nil {
			p.done <- answer{err: err}
		}
	}
	reply := &clusterpb.ForwardReply{Results: make([]*clusterpb.ForwardResult, len(proposals))}
	for i, p := range proposals {
		a := n.await(ctx, p)
		reply.Results[i] = &clusterpb.ForwardResult{Outcome: a.outcome, Fault: a.err.Proto()}
	}
	// gofail: var beforeForwardReply struct{}
	return reply, nil
}

// received converts a forwarded command to a proposal.
func received(n *Node, f *clusterpb.Forwarded, now time.Time) *proposal {
	p := newProposal(rights.SentBy(f.GetCommand().GetActor(), f.GetPrincipal()), f.GetCommand(), now.Add(time.Duration(f.GetTimeoutMs())*time.Millisecond))
	p.span, p.patient = n.spanFrom(f.GetTraceparent()), f.GetMayWait()
	return p
}

// accept validates and queues a command from another node.
func (n *Node) accept(p *proposal) *failure.Error {
	if p.command == nil {
		return failure.Errorf(failure.Unsupported, "The frame has an empty command.")
	}
	body, err := n.decodeCommand(p.command)
	if err != nil {
		return err
	}
	p.patient = p.patient && n.canWait(body, p.deadline)
	return n.queue(p)
}
