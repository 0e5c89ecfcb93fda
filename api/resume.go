package api

import (
	"net/http"
	"strings"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// This file serves checkouts while a network partition isolates this node, with an earlier lease or a standby
// seat.

const resumeHeader = "Licet-Resume"

// resumption names the lease with which a caller wants to start a program if the node is isolated (rule S7). It comes
// in a header, which earlier releases ignore, and which doesn't make a retry another request (rule E1).
//
// The field `replaces` can't serve for this: its lease may have been checked in on the other side of the partition.
type resumption struct {
	lease  uint64
	handle string
}

// readResumption returns nil if the request has no such header.
func readResumption(h http.Header) (*resumption, error) {
	values := h[resumeHeader]
	if len(values) == 0 {
		return nil, nil
	}
	id, handle, _ := strings.Cut(values[0], ".")
	lease, err := request.ParseUint(id, 1, request.MaxID)
	if err != nil || len(values) > 1 || !handlePattern().MatchString(handle) {
		const why = ": it must be the id of one lease, a full stop, and the lease's handle"
		return nil, request.MalformedField(resumeHeader, resumeHeader+why)
	}
	return &resumption{lease, handle}, nil
}

// checkoutWhileIsolated serves a checkout that has failed because the node is isolated. It returns cause if the
// checkout has failed for another reason, or the node has no lease for it.
func (s *service) checkoutWhileIsolated(
	c *call, checkout *fsmpb.Checkout, cause error,
) (_ *fsmpb.Outcome, handle string, _ error) {
	if !c.acceptsExtension || c.dryRun || !problems.IsIsolated(cause) {
		return nil, "", cause
	}
	// A node that isn't ready reports that in place of a missing right, so the cause says nothing about the scope.
	if c.authoriseCommand(s.Node.View(), &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}}) != nil {
		return nil, "", cause
	}
	if c.resumes == nil {
		return s.grantStandby(c, checkout, cause)
	}
	if !s.Node.MayResume(c.resumes.lease) {
		return nil, "", cause
	}
	start := s.localStart(c, checkout)
	start.Lease = c.resumes.lease
	start.Holder = hashHandle(c.resumes.handle)
	outcome, err := c.localOutcome(s.Node.View().StartLocally(start), cause)
	return outcome, c.resumes.handle, err
}

// localStart prepares a start at this node. The caller adds the lease.
func (s *service) localStart(c *call, checkout *fsmpb.Checkout) seats.LocalStart {
	origin := new(fsmpb.Command)
	s.addOrigin(c, origin, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	return seats.LocalStart{Ask: checkout, Origin: origin, Extend: s.Node.Extend}
}
