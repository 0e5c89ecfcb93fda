package api

import (
	"strconv"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file implements conditional changes: a read returns the object's revision as its ETag, and a write can
// require it with If-Match.

// applyIfMatch makes a command depend on the revision in If-Match (rule E4). Older nodes can't read that
// field. So until the upgrade is finalised, this node compares the revisions itself, which misses only
// a concurrent change.
func (s *service) applyIfMatch(c *call, command *fsmpb.Command, body *fsmpb.Body) error {
	// PutPool has its own field for the expected revision, which every release can read.
	if c.expectedRevision == 0 || body.GetPutPool() != nil {
		return nil
	}
	v := s.Node.View()
	if !v.HasRule(rules.ReplacementsNameRevisions) {
		// This node may be behind, so get an up-to-date view.
		var err error
		if v, _, err = s.Node.Read(c.ctx, ReadConsistency{}); err != nil {
			return err
		}
	}
	if v.HasRule(rules.ReplacementsNameRevisions) {
		command.Expected = c.expectedRevision
		return nil
	}
	return c.compareRevisionLocally(v, body)
}

// compareRevisionLocally returns an error if the object that a command changes doesn't have the revision in If-Match.
func (c *call) compareRevisionLocally(v *fsm.View, body *fsmpb.Body) error {
	refusal := v.OutdatedRefusal(body, c.expectedRevision)
	if refusal == nil {
		return nil
	}
	// A retry finds the revision changed by its own first attempt. Let the retry through, so that it gets the
	// outcome of that attempt (rule E1).
	isRetry := v.WriteForRequest(c.actor, c.requestID) != nil
	if isRetry {
		return nil
	}
	// Only a caller who may send the command gets to know about the object's revision.
	if err := c.authoriseCommand(v, body); err != nil {
		return err
	}
	c.setViewHeaders(v)
	return problems.FromRefusal(refusal)
}

// responseWithETag answers a read, with the revision as its entity tag.
func (c *call) responseWithETag(revision uint64, body any) *response {
	c.responseHeader.Set("Etag", etag(revision))
	return okResponse(body)
}

// etag formats a revision as an entity tag.
func etag(revision uint64) string { return `"` + strconv.FormatUint(revision, 10) + `"` }
