package writer

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
)

// This file has the caller's side of a write on the leader: the checks before a command (a proposal) is queued for the
// Raft log, and the wait for its outcome. A principal is the authenticated caller.

// enqueue hands a command to one of the leader's batchers. It never forwards.
func (w *Writer) enqueue(p *proposal) *failure.Error {
	if p.mayWait && w.core.IsServingLeader() {
		if accepted := w.renewalCommitQueue.TryEnqueue(p); accepted {
			return nil // proposeRenewals makes the checks of checkMayCommit later
		}
		// The queue for renewals is full, so treat this one like any other command.
	}
	if fault := w.checkMayCommit(p); fault != nil {
		return fault
	}
	if !w.commitQueue.TryEnqueue(p) {
		return failure.Errorf(
			failure.Overloaded,
			"%d writes are waiting, which is the maximum.",
			w.core.Options.QueueLimit,
		)
	}
	return nil
}

// checkMayCommit checks that this node can commit a command, and that its principal has the right.
func (w *Writer) checkMayCommit(p *proposal) *failure.Error {
	if fault := w.core.Clock.Fault(); fault != nil && w.core.Raft.State() == raft.Leader {
		return fault
	}
	if !w.core.IsServingLeader() || w.core.Stopping.Load() {
		return failure.Errorf(failure.NotLeader, "Node %s is not the leader.", w.core.Options.ID)
	}
	return w.Authorise(p.principal, p.command, p.body)
}

// Authorise checks on the leader that a principal may run a command. A follower passes on a command about an object
// that it doesn't know, because it may be lagging. The leader has the last word, and allows only what its state grants.
// body is the command's decoded body.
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

// awaitAnswer waits for a proposal's answer. It returns OutcomeUnknown if ctx ends or the node stops
// first.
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
