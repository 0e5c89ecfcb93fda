package writer

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
)

// Propose is like ProposeFor, with the node itself as the principal.
func (w *Writer) Propose(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return w.ProposeFor(ctx, w.core.OwnPrincipal(), c)
}

// ProposeFor sends a principal's command to the leader and returns its outcome. The leader checks the principal's
// rights. If the leader changes, ProposeFor retries with the same request id until ctx ends (rules E1, E2).
//
// Errors are *Error. OutcomeUnknown means that the command may have been committed, and any other
// code means that it was not.
func (w *Writer) ProposeFor(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return w.propose(ctx, p, c, false)
}

// ProposePatiently is like ProposeFor, but a renewal may wait up to a second to share its entry with
// others. Any other command goes at once, and so does a renewal whose time is short.
func (w *Writer) ProposePatiently(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return w.propose(ctx, p, c, true)
}

func (w *Writer) propose(
	ctx context.Context, p roles.Principal, c *fsmpb.Command, mayWait bool,
) (*fsmpb.Outcome, error) {
	body, fault := w.decodeCommand(c)
	if fault != nil {
		return nil, fault
	}
	ctx, cancel := w.core.WithRequestTimeout(ctx)
	defer cancel()
	deadline, _ := ctx.Deadline()
	mayWait = mayWait && w.isDelayableRenewal(body, deadline)
	began := time.Now()
	// A lease's home node extends the lease during a network partition. For that, it must know when it sent the
	// command, on both the wall clock and the steady (monotonic) clock.
	isHomeNode := c.Anchor != "" // Anchor names the home node
	var sentWall, sentSteady time.Time
	if isHomeNode {
		sentWall, sentSteady = w.core.Clock.Now()
	}
	outcome, fault := w.sendWithRetries(ctx, p, c, body, mayWait)
	if fault != nil && fault.Kind == failure.Unsupported {
		// An older leader can only say that it can't read the command. The gate names the nodes to upgrade.
		fault = cmp.Or(w.upgrade.Gate().Check(body), fault)
	}
	if isHomeNode {
		w.grace.HomeNode.RecordOutcome(outcome, sentWall, sentSteady)
	}
	if !mayWait { // a deliberate delay would distort the latency metric
		w.core.Metrics.Propose.Observe(time.Since(began).Seconds())
	}
	w.recordMetrics(c, body, outcome, fault)
	if fault != nil {
		return nil, fault
	}
	return outcome, nil
}

// sendWithRetries sends the command until it gets an outcome, an error that a retry can't fix, or runs out of time.
// Only the first attempt may wait for other renewals.
func (w *Writer) sendWithRetries(
	ctx context.Context, principal roles.Principal, c *fsmpb.Command, body *fsmpb.Body, mayWait bool,
) (*fsmpb.Outcome, *failure.Error) {
	// An unknown outcome takes precedence over a later error, because the earlier attempt may have succeeded.
	var unknownOutcome *failure.Error
	for {
		leaderChanged := w.core.Leader.NextChange() // taken before sending, so that no change is missed
		result := w.sendOnce(ctx, principal, c, body, mayWait)
		mayWait = false
		switch {
		case result.err == nil:
			// A superseded command had no effect, because the term changed before it reached the log.
			if refusals.Code(result.outcome.Refusal.GetCode()) != refusals.Superseded {
				return result.outcome, nil
			}
		case result.err.Kind == failure.OutcomeUnknown:
			unknownOutcome = result.err
		case result.err.Kind == failure.NotLeader:
			// The command had no effect, so retry it.
		default:
			return nil, cmp.Or(unknownOutcome, result.err)
		}
		if err := w.core.Leader.WaitBeforeRetry(ctx, leaderChanged); err != nil {
			return nil, cmp.Or(unknownOutcome, err)
		}
	}
}

func (w *Writer) sendOnce(
	ctx context.Context, principal roles.Principal, c *fsmpb.Command, body *fsmpb.Body, mayWait bool,
) answer {
	if w.core.Stopping.Load() {
		return answer{err: failure.Errorf(failure.ShuttingDown, "Node %s is shutting down.", w.core.Options.ID)}
	}
	deadline, _ := ctx.Deadline()
	p := newProposal(principal, c, deadline)
	p.body = body
	p.span = w.spanOf(ctx)
	p.mayWait = mayWait
	if err := w.guard.CheckCanServe(); err != nil {
		return answer{err: err}
	}
	address := w.core.Leader.Address()
	knowsOtherLeader := address != "" && address != w.core.Options.Advertise
	if err := w.core.CheckNotTooSlow(); err != nil && !knowsOtherLeader { // forwarding needs no disk
		return answer{err: err}
	}
	if w.core.Raft.State() == raft.Leader {
		p.logEnd = w.core.Raft.LastIndex()
		if p.mayWait && w.ownRenewalQueue.TryEnqueue(p) {
			return w.awaitAnswer(ctx, p)
		}
		if err := w.enqueue(p); err != nil {
			return answer{err: err}
		}
		return w.awaitAnswer(ctx, p)
	}
	if !knowsOtherLeader || w.grace.IsolatedFor() > 0 {
		return answer{err: failure.Errorf(failure.NotLeader, "No leader is known.")}
	}
	if p.span != nil {
		return w.sendToLeaderTraced(ctx, p)
	}
	return w.sendToLeader(ctx, p)
}

// sendToLeader queues a command for the next batch to the leader, and waits for the answer. Renewals that may wait
// have a separate queue.
func (w *Writer) sendToLeader(ctx context.Context, p *proposal) answer {
	if p.mayWait && w.renewalForwardQueue.TryEnqueue(p) {
		return w.awaitAnswer(ctx, p)
	}
	// The ordinary queue also takes the renewals that didn't fit into theirs. They must not wait any more: the leader
	// replies to a batch as a whole, so they would delay the urgent commands in it.
	p.mayWait = false
	if !w.forwardQueue.TryEnqueue(p) {
		return answer{err: failure.Errorf(failure.Overloaded,
			"%d writes are waiting to be forwarded, which is the maximum.", w.core.Options.QueueLimit)}
	}
	return w.awaitAnswer(ctx, p)
}

// decodeCommand returns a command's body, or an error if the command must not enter the log.
func (w *Writer) decodeCommand(c *fsmpb.Command) (*fsmpb.Body, *failure.Error) {
	if len(c.GetBody()) > fsm.MaxLargeBody {
		return nil, failure.Errorf(failure.Unsupported, "The command is %d bytes long, and the limit is %d.",
			len(c.GetBody()), fsm.MaxLargeBody)
	}
	// Unknown fields in a forwarded command would end up in the log entry, and every replica would stop there.
	if unknown := c.ProtoReflect().GetUnknown(); len(unknown) > 0 {
		return nil, failure.Errorf(failure.Unsupported,
			"Node %s (version %s) does not understand the command: it contains %d bytes of unknown fields.",
			w.core.Options.ID, w.core.Options.Version, len(unknown))
	}
	body, err := fsm.DecodeBody(c.GetBody())
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "Node %s (version %s) does not understand the command: %v.",
			w.core.Options.ID, w.core.Options.Version, err)
	}
	// A backup may contain data that the nodes can't read. So only Restore may propose these commands, after it has
	// checked the backup on the leader.
	if body.GetStageRestoration() != nil || body.GetCompleteRestoration() != nil {
		return nil, failure.Errorf(failure.Unsupported,
			"Only the leader can restore a backup; a restore can't be forwarded as a command.")
	}
	return body, nil
}

// forwardBatch sends one batch from a follower to the leader, in a single call. The reply answers the commands that
// AnswerForwarded hasn't.
func (w *Writer) forwardBatch(batch []*proposal) {
	batch = w.startBatch(batch, w.core.Metrics.ForwardedCommands)
	if len(batch) == 0 {
		return
	}
	request := &clusterpb.ForwardRequest{Commands: make([]*clusterpb.Forwarded, len(batch))}
	var latestDeadline time.Time
	for i, p := range batch {
		request.Commands[i] = &clusterpb.Forwarded{
			Command:     p.command,
			TimeoutMs:   time.Until(p.deadline).Milliseconds(),
			Traceparent: p.traceSent(len(batch)),
			Principal:   rights.PrincipalProto(p.principal),
			MayWait:     p.mayWait,
		}
		latestDeadline = clock.Later(latestDeadline, p.deadline)
	}
	// Cancel the call if the leader changes. The commands then go to the new leader with the same ids (rule E1).
	ctx, cancel := context.WithDeadline(w.core.Leader.ContextUntilChange(), latestDeadline)
	defer cancel()
	request.FirstAttempt = w.attempts.begin(batch)
	reply, err := w.callForwardRPC(ctx, request)
	if err != nil {
		w.attempts.answerBatch(request.FirstAttempt, len(batch), func(int) answer { return answer{err: err} })
		return
	}
	w.attempts.answerBatch(request.FirstAttempt, len(batch), func(i int) answer {
		return answer{outcome: reply.Results[i].Outcome, err: failure.FromProto(reply.Results[i].Fault)}
	})
	var latest *fsmpb.Outcome
	for _, r := range reply.Results {
		// A repeated outcome may come from a backup, and name an entry of another log.
		if r.Outcome.GetIndex() > latest.GetIndex() && !r.Outcome.Repeated {
			latest = r.Outcome
		}
	}
	w.core.Transport.NoteCommitted(latest.GetTerm(), latest.GetIndex())
}

// callForwardRPC makes the gRPC call to the leader. A reply has one result for each command, in the same order.
func (w *Writer) callForwardRPC(
	ctx context.Context, request *clusterpb.ForwardRequest,
) (*clusterpb.ForwardReply, *failure.Error) {
	address := w.core.Leader.Address()
	if address == "" {
		return nil, failure.Errorf(failure.NotLeader, "No leader is known.")
	}
	client, err := w.core.Peers.ClientAt(address)
	if err != nil {
		return nil, failure.Errorf(failure.NotLeader, "The leader can't be reached: %v.", err)
	}
	began := time.Now()
	var receiver peer.Peer
	// gofail: var beforeForward struct{}
	reply, err := client.Forward(ctx, request, grpc.Peer(&receiver))
	// gofail: var afterForward struct{}
	if !request.Commands[0].MayWait { // all commands of a batch have the same value
		w.core.Metrics.Forward.Observe(time.Since(began).Seconds())
	}
	// gRPC names the receiver of every call for which it has opened a stream. Without one, nothing was sent.
	if err != nil && receiver.Addr == nil {
		return nil, failure.Errorf(failure.NotLeader, "The leader can't be reached: %v.", err)
	}
	if err != nil {
		return nil, failure.Errorf(failure.OutcomeUnknown, "The leader did not respond: %s.",
			status.Convert(err).Message())
	}
	if len(reply.Results) != len(request.Commands) {
		return nil, failure.Errorf(failure.OutcomeUnknown, "The leader returned results for only %d of %d commands.",
			len(reply.Results), len(request.Commands))
	}
	return reply, nil
}

// ServeForward adds a follower's commands to this leader's batches, and never forwards them again.
func (w *Writer) ServeForward(ctx context.Context, request *clusterpb.ForwardRequest) (*clusterpb.ForwardReply, error) {
	if len(request.Commands) > w.core.Options.QueueLimit {
		return nil, status.Errorf(codes.InvalidArgument, "%d commands in one forwarded batch exceed the limit of %d",
			len(request.Commands), w.core.Options.QueueLimit)
	}
	// gofail: var forwardReceived struct{}
	now, logEnd := time.Now(), w.core.Raft.LastIndex()
	logsAttempts := w.core.View().HasRule(rules.FollowersConfirmWrites)
	proposals := make([]*proposal, len(request.Commands))
	for i, f := range request.Commands {
		p := proposalFromForwarded(w, f, now)
		proposals[i], p.logEnd = p, logEnd
		if logsAttempts && p.command != nil {
			p.command.Attempt = request.FirstAttempt + uint64(i)
		}
		if err := w.acceptForwarded(p); err != nil {
			p.done <- answer{err: err}
		}
	}
	reply := &clusterpb.ForwardReply{Results: make([]*clusterpb.ForwardResult, len(proposals))}
	for i, p := range proposals {
		a := w.awaitAnswer(ctx, p)
		reply.Results[i] = &clusterpb.ForwardResult{Outcome: a.outcome, Fault: a.err.Proto()}
	}
	// gofail: var beforeForwardReply struct{}
	return reply, nil
}

func proposalFromForwarded(w *Writer, f *clusterpb.Forwarded, now time.Time) *proposal {
	principal := rights.PrincipalFromProto(f.GetPrincipal())
	deadline := now.Add(time.Duration(f.GetTimeoutMs()) * time.Millisecond)
	p := newProposal(principal, f.GetCommand(), deadline)
	p.span = w.spanFromTraceparent(f.GetTraceparent())
	p.mayWait = f.GetMayWait()
	return p
}

// acceptForwarded validates and queues a command from another node.
func (w *Writer) acceptForwarded(p *proposal) *failure.Error {
	if p.command == nil {
		return failure.Errorf(failure.Unsupported, "The forwarded batch contains an empty command.")
	}
	body, err := w.decodeCommand(p.command)
	if err != nil {
		return err
	}
	p.body = body
	// The renewal has already done most of its waiting, so its request needs less time.
	p.mayWait = p.mayWait && w.isDelayableRenewal(body, p.deadline.Add(renewalPeriod))
	return w.enqueue(p)
}

// ProposeBody proposes a command on the node's own behalf. Errors are *Error.
func (w *Writer) ProposeBody(ctx context.Context, body *fsmpb.Body) error {
	c, err := fsm.NewCommand("", "", body)
	if err == nil {
		_, err = w.Propose(ctx, c)
	}
	return err
}
