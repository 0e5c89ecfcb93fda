package problems

import (
	"context"
	"errors"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// This file turns the errors of the cluster node, such as a missing leader or a timeout, into problems.

// NodeError is an error of the cluster node that is shown to API clients. Its text says what happened, with
// numbers, and contains no secrets.
type NodeError interface {
	error
	// Code returns one of the problem codes in the OpenAPI document.
	Code() string
	// Next tells the client what to do about the error.
	Next() string
	// RetryAfter returns how long to wait before a retry. 0 leaves it to the caller.
	RetryAfter() time.Duration
}

// AsUnknownOutcome turns the timeout or cancellation of a write into an outcome_unknown problem
// (rule E2). It returns other errors unchanged.
func AsUnknownOutcome(err error, next string) error {
	var nodeErr NodeError
	if errors.As(err, &nodeErr) {
		return err
	}
	if !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled) {
		return err
	}
	p := Newf(apiv1.CodeOutcomeUnknown, "The request timed out before its outcome was known.")
	p.Next = next
	p.Cause = err
	return p
}

// NotInitialised returns the problem for a request that arrives before the cluster has been created.
func NotInitialised() *Problem {
	return Newf(apiv1.CodeNotInitialised, "The cluster, or this node's copy of its state, is not initialised yet.")
}

// IsUnreachable reports whether an error means that the leader did not answer.
func IsUnreachable(err error) bool {
	code := From(err).Code
	return code == apiv1.CodeNoLeader || code == apiv1.CodeOutcomeUnknown || code == apiv1.CodeTimeout
}

// IsIsolated reports whether a request was not sent to any leader, because the node knows that it is isolated.
func IsIsolated(err error) bool {
	_, duration := isolationOf(err)
	return duration > 0 && From(err).Code == apiv1.CodeNoLeader
}

// withIsolation adds facts to the error of an isolated node, so that clients can tell a network
// partition from a leader election.
func withIsolation(p *Problem, err error) *Problem {
	if site, duration := isolationOf(err); duration > 0 {
		return p.WithFact("site", apiv1.Text(site)).WithFact("alone_seconds", apiv1.Number(int64(duration/time.Second)))
	}
	return p
}

// isolationOf returns for how long the node has been isolated, or 0 if the error has another reason.
func isolationOf(err error) (site string, duration time.Duration) {
	var isolated interface {
		Alone() (site string, duration time.Duration)
	}
	if errors.As(err, &isolated) {
		return isolated.Alone()
	}
	return "", 0
}
