// Package writer takes commands and returns their outcomes. A follower forwards them in batches (forward.go). The
// leader puts the waiting commands into one Raft entry, which it stamps with its time (proposer.go), and adds commands
// of its own (leader_commands.go).
package writer

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/cluster/internal/batcher"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/replica"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/roundtrip"
)

// Writer is the part of a node that gets commands into the log. It is safe for concurrent use.
type Writer struct {
	core       *core.Core
	upgrade    *upgrade.Upgrade
	timekeeper *timekeeper.Timekeeper
	guard      *guard.Guard
	rights     *rights.Checker
	grace      *partitiongrace.Extender

	// The leader uses commitQueue, and a follower uses forwardQueue.
	commitQueue  *batcher.Batcher[*proposal]
	forwardQueue *batcher.Batcher[*proposal]
	// Lease renewals that may wait a little have their own queues, so that more of them share an entry. They wait
	// in the leader's ownRenewalQueue or a follower's renewalForwardQueue, and then in renewalCommitQueue.
	ownRenewalQueue, renewalForwardQueue, renewalCommitQueue *batcher.Batcher[*proposal]
	// stampMu is held while the leader stamps an entry and hands it to Raft.
	stampMu core.ChanMutex
	// dryRunTerms maps a kind of command to the last term in which its dry run succeeded.
	dryRunTerms sync.Map
	attempts    attempts
}

// New returns a Writer. It takes commands between Start and Stop.
func New(
	core *core.Core,
	upgrade *upgrade.Upgrade,
	timekeeper *timekeeper.Timekeeper,
	guard *guard.Guard,
	rights *rights.Checker,
	grace *partitiongrace.Extender,
) *Writer {
	return &Writer{core: core, upgrade: upgrade, timekeeper: timekeeper, guard: guard, rights: rights, grace: grace}
}

const (
	// maxEntriesInFlight is how many of the leader's batches are in Raft at a time on a fast network.
	// The next batch fills up meanwhile.
	maxEntriesInFlight = 1
	// maxForwardsInFlight is how many forwarded batches a follower has in flight to the leader. The leader commits
	// one entry at a time, so a second batch would mostly wait, and both would be half the size.
	maxForwardsInFlight = 1
)

// Start opens the queues for writes.
func (w *Writer) Start() {
	o := w.core.Options
	size := (*proposal).size
	far := w.core.Links.AnyLong
	w.commitQueue = batcher.New(
		o.QueueLimit, maxEntriesInFlight, far, o.BatchCommands, o.BatchBytes, size, w.proposeBatch)
	w.forwardQueue = batcher.New(
		o.QueueLimit, maxForwardsInFlight, far, o.BatchCommands, o.BatchBytes, size, w.forwardBatch)

	maxRenewals := min(o.BatchCommands, maxRenewalsPerBatch, o.QueueLimit)
	lingering := func(linger func() time.Duration, flush func([]*proposal)) *batcher.Batcher[*proposal] {
		return batcher.NewLingering(o.QueueLimit, linger, maxRenewals, o.BatchBytes, size, flush)
	}
	w.renewalCommitQueue = lingering(func() time.Duration { return renewalDelayAtLeader }, w.proposeRenewals)
	w.ownRenewalQueue = lingering(untilRenewalPeriodEnds, func(batch []*proposal) { rejectIf(batch, w.enqueue) })
	w.renewalForwardQueue = lingering(untilRenewalPeriodEnds, w.forwardBatch)
}

// Stop closes the queues, if they were opened.
func (w *Writer) Stop() {
	queues := []*batcher.Batcher[*proposal]{
		w.ownRenewalQueue, w.renewalForwardQueue, w.renewalCommitQueue, w.forwardQueue, w.commitQueue,
	}
	for _, b := range queues {
		if b != nil {
			b.Close()
		}
	}
}

// WaitingProposals returns how many writes wait for an entry on the leader.
func (w *Writer) WaitingProposals() int { return w.commitQueue.QueueLength() }

// WaitingForwards returns how many writes wait to be sent to the leader.
func (w *Writer) WaitingForwards() int { return w.forwardQueue.QueueLength() }

// proposal is a command in flight, with the channel on which its caller waits.
type proposal struct {
	command *fsmpb.Command
	body    *fsmpb.Body
	// principal is the caller. The leader checks its rights.
	principal roles.Principal
	deadline  time.Time
	// mayWait is set for a renewal that waits for others. Latency metrics leave it out.
	mayWait  bool
	queuedAt time.Time
	// logEnd is the leader's last entry when the command reached it, or when a renewal's wait ended.
	logEnd uint64
	// span is the caller's span or the forwarding span. It is nil if the command is not traced.
	span trace.Span
	// done is buffered, so that sending doesn't block if the caller has gone.
	done chan answer
}

type answer struct {
	outcome *fsmpb.Outcome
	err     *failure.Error
}

func newProposal(p roles.Principal, c *fsmpb.Command, deadline time.Time) *proposal {
	return &proposal{principal: p, command: c, deadline: deadline, queuedAt: time.Now(), done: make(chan answer, 1)}
}

func (p *proposal) size() int {
	const encodingOverhead = 16
	return len(p.command.Body) + len(p.command.Actor) + len(p.command.RequestId) + encodingOverhead
}

func failAll(batch []*proposal, err *failure.Error) {
	for _, p := range batch {
		p.done <- answer{err: err}
	}
}

// rejectIf answers the proposals for which check returns an error, and returns the others.
func rejectIf(batch []*proposal, check func(*proposal) *failure.Error) []*proposal {
	kept := batch[:0]
	for _, p := range batch {
		if fault := check(p); fault != nil {
			p.done <- answer{err: fault}
		} else {
			kept = append(kept, p)
		}
	}
	return kept
}

// proposeBatch commits one batch as one Raft entry, and sends each caller its outcome.
func (w *Writer) proposeBatch(batch []*proposal) {
	defer w.core.Meter.Batching.Begin().End()
	w.traceWait(batch)
	batch = w.startBatch(batch, w.core.Metrics.EntryCommands)
	gate, view := w.upgrade.Gate(), w.core.View()
	batch = rejectIf(batch, func(p *proposal) *failure.Error { return w.upgrade.Admit(gate, view, p.body) })
	batch = w.commitClockCommands(batch)
	if len(batch) == 0 {
		return
	}
	commands := make([]*fsmpb.Command, len(batch))
	for i, p := range batch {
		commands[i] = p.command
	}
	if slices.ContainsFunc(batch, func(p *proposal) bool { return fsm.MayChangeRights(p.body) }) {
		end := w.rights.BeginChange()
		defer end()
	}
	traced := w.traceEntry(batch)
	applied, err := w.Commit(w.core.LeaderTerm.Load(), commands, traced)
	traced.end(err)
	if err != nil {
		failAll(batch, err)
		return
	}
	for i, p := range batch {
		p.done <- answer{outcome: applied.Outcomes[i]}
	}
}

// commitClockCommands commits and answers each SetClock command of a batch, because it needs an entry of its own. It
// returns the other proposals.
func (w *Writer) commitClockCommands(batch []*proposal) []*proposal {
	others := batch[:0]
	for _, p := range batch {
		if setsClock(p.command) {
			p.done <- w.setClock(w.core.LeaderTerm.Load(), p.command)
		} else {
			others = append(others, p)
		}
	}
	clear(batch[len(others):])
	return others
}

// startBatch drops the expired proposals from a batch, and records the batch's size and waiting times.
func (w *Writer) startBatch(batch []*proposal, sizeMetric interface{ Observe(float64) }) []*proposal {
	now := time.Now()
	batch = rejectIf(batch, func(p *proposal) *failure.Error {
		if p.deadline.Before(now) {
			return failure.Errorf(failure.Timeout,
				"The request timed out while waiting in the write queue; nothing was done.")
		}
		return nil
	})
	if len(batch) == 0 {
		return nil
	}
	for _, p := range batch {
		if !p.mayWait {
			w.core.Metrics.QueueWait.Observe(now.Sub(p.queuedAt).Seconds())
		}
	}
	sizeMetric.Observe(float64(len(batch)))
	return batch
}

// Commit stamps an entry, replicates it and returns its outcomes. term is the term that this node leads, or 0 if it
// leads none. Commit returns once the entry is on disk on a quorum and applied here (rule E3), or once that can no
// longer be known (rule E2). It reports the timing to traced.
func (w *Writer) Commit(term uint64, commands []*fsmpb.Command, traced *entryTrace) (*replica.Applied, *failure.Error) {
	if term == 0 {
		return nil, failure.Errorf(failure.NotLeader, "This node is not the leader.")
	}
	defer w.core.Meter.Committing.Begin().End()
	entry := &fsmpb.Entry{Term: term, Commands: commands}
	future, fault := w.stampAndSubmit(entry)
	if fault != nil {
		return nil, fault
	}
	applied, fault := w.awaitEntry(entry, future, traced)
	if fault != nil {
		return nil, fault
	}
	if applied.View.Clock().WallMs > entry.WallMs {
		// The state can be ahead after a backup with a later time was restored. Its time would then stand still, and no
		// lease would expire, until the leader's clock caught up.
		w.stampMu.Lock()
		defer w.stampMu.Unlock()
		w.core.Clock.AdvanceTo(w.core.View().Clock().WallMs)
	}
	return applied, nil
}

// awaitEntry waits for an entry that Raft has accepted, and returns its outcomes.
func (w *Writer) awaitEntry(
	entry *fsmpb.Entry, future raft.ApplyFuture, traced *entryTrace,
) (*replica.Applied, *failure.Error) {
	began := time.Now()
	if err := w.core.AwaitFuture(future); err != nil {
		// PauseMs reports a forward jump of the clock, so that the jump doesn't count against leases. This entry may be
		// lost, so the next one must report the jump again.
		w.core.Clock.ReportJumpAgain(entry.PauseMs)
		if errors.Is(err, raft.ErrEnqueueTimeout) {
			w.core.Meter.RecordRefusal()
		}
		return nil, failure.FromRaft(err)
	}
	// gofail: var afterCommit struct{}
	w.core.Metrics.Commit.Observe(time.Since(began).Seconds())
	applied, err := replica.AppliedOf(future)
	if err != nil {
		return nil, failure.Errorf(failure.OutcomeUnknown, "This node failed while applying the log entry: %v", err)
	}
	traced.recordApplied(future.Index(), entry.Term, applied)
	// Record the waiting times here, because the state machine applies the entry on every node and after each restart.
	for _, ms := range applied.TicketWaitsMs {
		w.core.Metrics.TicketWait.Observe(float64(ms) / 1000)
	}
	return applied, nil
}

// stampAndSubmit stamps an entry and hands it to Raft. The lock keeps entries in the order of their stamps. That
// matters after a clock jump: the first entry after it reports the jump, so no earlier entry may carry the new time.
// Encoding under the lock delays little, because usually only one batch is in flight.
func (w *Writer) stampAndSubmit(entry *fsmpb.Entry) (future raft.ApplyFuture, fault *failure.Error) {
	w.stampMu.Lock()
	defer w.stampMu.Unlock()
	entry.WallMs, entry.PauseMs, fault = w.core.Clock.Stamp()
	if fault != nil {
		return nil, fault
	}
	return w.submitToRaft(entry)
}

// BlockCommits keeps entries from reaching Raft until release is called. Tests of whole nodes use it.
func (w *Writer) BlockCommits() (release func()) {
	w.stampMu.Lock()
	return w.stampMu.Unlock
}

// submitToRaft hands a stamped entry to Raft. The caller holds w.stampMu.
func (w *Writer) submitToRaft(entry *fsmpb.Entry) (raft.ApplyFuture, *failure.Error) {
	data, err := fsm.EncodeEntry(entry)
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "The entry can't be encoded: %v", err)
	}
	w.core.Metrics.EntryBytes.Observe(float64(len(data)))
	// gofail: var beforePropose struct{}
	return w.core.Raft.Apply(data, w.core.Options.RequestTimeout), nil
}

// enqueue hands a command to one of the leader's batchers. It never forwards.
func (w *Writer) enqueue(p *proposal) *failure.Error {
	// If the queue for renewals is full, a renewal is treated like any other command.
	if p.mayWait && w.core.IsServingLeader() && w.renewalCommitQueue.TryEnqueue(p) {
		return nil // proposeRenewals makes the checks of checkMayCommit later
	}
	if fault := w.checkMayCommit(p); fault != nil {
		return fault
	}
	if !w.commitQueue.TryEnqueue(p) {
		return failure.Errorf(failure.Overloaded, "%d writes are waiting, which is the maximum.",
			w.core.Options.QueueLimit)
	}
	return nil
}

// checkMayCommit checks that this node can commit a command, and that its principal has the right.
func (w *Writer) checkMayCommit(p *proposal) *failure.Error {
	if fault := w.core.Clock.Fault(); fault != nil && w.core.Raft.State() == raft.Leader {
		return fault
	}
	if !w.core.IsServingLeader() || w.core.Stopping.Load() {
		return w.core.NotLeaderError()
	}
	return w.rights.CheckAsOf(p.principal, p.logEnd, p.deadline, func() *failure.Error {
		return w.Authorise(p.principal, p.command, p.body)
	})
}

// Authorise checks on the leader that a principal may run a command. A follower passes on a command about an object
// that it doesn't know, because it may be lagging. The leader has the last word, and allows only what its state grants.
func (w *Writer) Authorise(principal roles.Principal, command *fsmpb.Command, body *fsmpb.Body) *failure.Error {
	if principal.Kind == roles.ByProcess { // the command comes from a node itself
		return nil
	}
	if command.GetActor() != principal.Actor() {
		return rights.ForbiddenError(principal, "the command names another caller")
	}
	principal, fault := w.rights.VerifiedPrincipal(principal)
	if fault != nil {
		return fault
	}
	if principal.Role == roles.Root {
		return nil
	}
	if principal.Scope.User != "" {
		principal.Users = names.Spellings(principal.Scope.User)
	}
	if verdict, reason := w.core.View().Authorise(principal, body); verdict != fsm.Granted {
		return rights.ForbiddenError(principal, reason)
	}
	return nil
}

// awaitAnswer waits for a proposal's answer. It returns OutcomeUnknown if ctx ends or the node stops first.
func (w *Writer) awaitAnswer(ctx context.Context, p *proposal) answer {
	select {
	case a := <-p.done:
		return a
	case <-ctx.Done():
		return answer{err: failure.Errorf(failure.OutcomeUnknown,
			"The request timed out before its outcome was known.")}
	case <-w.core.Stopped:
		return answer{err: failure.Errorf(failure.OutcomeUnknown, "Node %s stopped before the outcome was known.",
			w.core.Options.ID)}
	}
}

// Renewals are nearly all of a cluster's writes, and each Raft log entry costs every disk two syncs. So renewals
// that may wait are gathered for up to a second (rule K2). Every node passes its renewals on when a period of the wall
// clock ends, and the leader then waits briefly for those from far sites. A period thus costs one entry, and one call
// from each follower. Clocks that disagree cause more entries, but no longer waits.
const (
	renewalPeriod        = 800 * time.Millisecond
	renewalDelayAtLeader = 200 * time.Millisecond
	// maxRenewalsPerBatch keeps the entry small, so that a checkout behind it is not held up.
	maxRenewalsPerBatch = 256
	// A renewal waits only if its request and its lease have this much time left.
	minRequestTimeLeft = roundtrip.Commit
	minLeaseTimeLeft   = 5 * time.Second
)

func untilRenewalPeriodEnds() time.Duration {
	return renewalPeriod - time.Duration(time.Now().UnixNano())%renewalPeriod
}

// isDelayableRenewal reports whether a command is a renewal with time to spare.
func (w *Writer) isDelayableRenewal(body *fsmpb.Body, deadline time.Time) bool {
	renewal := body.GetRenew()
	if renewal == nil || time.Until(deadline) < minRequestTimeLeft {
		return false
	}
	minEndMs := w.timekeeper.LeaseNowMs() + minLeaseTimeLeft.Milliseconds()
	return w.core.View().LeaseLastsUntil(renewal.Lease, minEndMs)
}

// proposeRenewals commits the renewals that have waited at the leader. Rights are checked after the
// wait, so that a token that was revoked meanwhile renews nothing.
func (w *Writer) proposeRenewals(batch []*proposal) {
	logEnd := w.core.Raft.LastIndex()
	for _, p := range batch {
		p.logEnd = logEnd
	}
	w.proposeBatch(rejectIf(batch, w.checkMayCommit))
}
