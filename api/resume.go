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
// seat. Standby seats are set aside for a node in advance. Only a caller that accepts lease extensions from an
// isolated node (acceptsExtension) can be served in this way.

const resumeHeader = "Licet-Resume"

// resumption names an earlier lease that the caller wants to use again if the node is isolated (rule S7). It is
// sent in a header for two reasons: earlier releases ignore the header, and a retry that adds it still counts as
// the same request (rule E1). The checkout's field `replaces` can't be used instead, because that lease may have
// been checked in on the other side of the partition.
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
	// Check the caller's rights again. The first attempt may have hidden a missing right, because a node that
	// isn't ready reports its own state instead.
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

// localStart builds the request with which this node decides a checkout by itself, without the leader. To resume a
// lease, set Lease and Holder in the result.
func (s *service) localStart(c *call, checkout *fsmpb.Checkout) seats.LocalStart {
	origin := new(fsmpb.Command)
	s.addOrigin(c, origin, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: checkout}})
	return seats.LocalStart{Ask: checkout, Origin: origin, Extend: s.Node.Extend}
}
