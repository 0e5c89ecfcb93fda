package api

import (
	"context"
	"strconv"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// This file gives handlers a view, which is a read-only copy of the replicated state at one index of the Raft log.

// readView returns the state at the requested consistency, and sets the headers that describe it. It
// fails if a query parameter is malformed or the object is outside the caller's scope.
func (s *service) readView(c *call) (*fsm.View, error) {
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	ctx := c.ctx
	deadline, _ := ctx.Deadline()
	timeAllowed := deadline.Sub(c.exchange.startTime)
	if timeAllowed > s.RequestTimeout {
		// A stream may run for long, but its first read gets only the normal timeout.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.RequestTimeout)
		defer cancel()
	}
	v, age, err := s.Node.Read(ctx, c.consistency)
	if err != nil {
		return nil, err
	}
	c.setViewHeaders(v)
	if c.consistency.Stale {
		c.responseHeader.Set("Licet-Age-Ms", strconv.FormatInt(max(0, age.Milliseconds()), 10))
	}
	if v.ClusterID() == "" {
		return nil, problems.NotInitialised()
	}
	return v.ForCustomer(c.customer), c.checkScope(v)
}

// setViewHeaders puts the view's index and term into the response headers.
func (c *call) setViewHeaders(v *fsm.View) {
	c.responseHeader.Set("Licet-Index", strconv.FormatUint(v.Index(), 10))
	c.responseHeader.Set("Licet-Term", strconv.FormatUint(v.Term(), 10))
}

// localView returns a view without contacting the leader. Use it for data that never changes, such
// as the cluster id.
func (s *service) localView(c *call) (*fsm.View, error) {
	v, _, err := s.Node.Read(c.ctx, ReadConsistency{Stale: true})
	if err != nil {
		return nil, err
	}
	if v.ClusterID() == "" {
		return nil, problems.NotInitialised()
	}
	return v, nil
}

// viewAt returns this node's own state, once the node has applied the log up to index.
func (s *service) viewAt(ctx context.Context, index uint64) (*fsm.View, error) {
	v, _, err := s.Node.Read(ctx, ReadConsistency{Stale: true, MinIndex: index})
	return v, err
}

// viewAfter returns a view that includes the outcome. If that fails, it returns the node's current
// view, because a committed write must not look like a failure.
func (s *service) viewAfter(c *call, outcome *fsmpb.Outcome) *fsm.View {
	if v, err := s.viewAt(c.ctx, outcome.Index); err == nil {
		return v
	}
	return s.Node.View()
}

// readConsistency reads consistency and min_index, which all read routes accept.
func readConsistency(q *request.Query) ReadConsistency {
	const linearizable, stale = string(apiv1.ConsistencyLinearizable), string(apiv1.ConsistencyStale)
	return ReadConsistency{
		Stale:    q.OneOf("consistency", linearizable, stale) == stale,
		MinIndex: q.Number("min_index", 0, request.MaxID, 0),
	}
}
