package api

import (
	"net/http"
	"time"

	"github.com/oklog/ulid/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
)

// A list of named users (accounts) that is too long for one request is uploaded in parts, which is called staging. This
// file uploads and deletes such lists, and account_list.go applies them.

// stageAccounts handles PUT /v1/instances/{serial}/stagings/{staging}/{part}. It uploads one part of a list of
// named users that is too large for one request.
func (s *service) stageAccounts(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	name := c.PathValue("staging")
	part := uint32(c.pathNumber("part")) //nolint:gosec // G115: at most MaxParts
	const isStaged, minAccounts = true, 1
	list := readAccountList(c.form, isStaged, minAccounts)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	command := &fsmpb.StageAccounts{Serial: serial, Staging: name, Part: part, Accounts: list}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_StageAccounts{StageAccounts: command}})
	if err != nil {
		if p := problems.From(err); p.Code == apiv1.CodeStagingLimitReached && !c.dryRun {
			// The list can't be completed, so free the room that its earlier parts take.
			s.dropStagedLists(c, serial, name)
		}
		return nil, err
	}
	staged := outcome.GetStaged()
	return okResponse(apiv1.Staged{
		Staging:  staged.GetStaging(),
		Parts:    staged.GetParts(),
		Accounts: staged.GetAccounts(),
		Expires:  time.UnixMilli(staged.GetExpiresMs()).UTC(),
	}), nil
}

// dropStaged handles DELETE /v1/instances/{serial}/stagings/{staging}. It deletes a staged list that is no longer
// needed.
func (s *service) dropStaged(c *call) (*response, error) {
	serial := c.pathNumber("serial")
	name := c.PathValue("staging")
	body := &fsmpb.Body{Kind: &fsmpb.Body_DropStaged{DropStaged: &fsmpb.DropStaged{Serial: serial, Staging: name}}}
	// An import drops its list, and clients then drop it again to be safe. The state machine would reject the second
	// drop, and record that in the audit trail. So this node returns the same error and headers by itself.
	v, _, err := s.Node.Read(c.ctx, ReadConsistency{})
	if err == nil && isRedundantDrop(c, v, serial, name) {
		c.setViewHeaders(v)
		c.responseHeader.Set("Idempotency-Key", c.requestID)
		if err := c.authoriseCommand(v, body); err != nil {
			return nil, err
		}
		return nil, problems.FromRefusal(accounts.NotStagedRefusal(name))
	}
	_, err = s.runCommand(c, body)
	return &response{status: http.StatusNoContent}, err
}

// isRedundantDrop reports whether a request would drop a list that doesn't exist. A dry run and the retry of an
// earlier write don't count, because neither adds an audit entry.
func isRedundantDrop(c *call, v *fsm.View, serial uint64, name string) bool {
	initialised := v.ClusterID() != ""
	if !initialised || c.dryRun {
		return false
	}
	return len(v.StagedAccounts(serial, name)) == 0 && v.WriteForRequest(c.actor, c.requestID) == nil
}

// dropStagedLists drops the named staged lists if they exist. It ignores errors, because staged lists
// expire after an hour anyway.
func (s *service) dropStagedLists(c *call, serial uint64, lists ...string) {
	v, _, err := s.Node.Read(c.ctx, ReadConsistency{})
	if err != nil {
		return
	}
	for _, name := range lists {
		if len(v.StagedAccounts(serial, name)) == 0 {
			continue
		}
		// Each drop is a separate write, with its own request id. Its headers don't reach the response.
		dropCall := *c
		dropCall.requestID = ulid.Make().String()
		dropCall.responseHeader = &headerWriter{headers: http.Header{}}
		body := &fsmpb.Body{Kind: &fsmpb.Body_DropStaged{DropStaged: &fsmpb.DropStaged{Serial: serial, Staging: name}}}
		if _, err := s.runCommand(&dropCall, body); err != nil {
			return
		}
	}
}
