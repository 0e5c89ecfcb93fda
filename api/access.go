package api

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
)

// This file records sensitive reads, such as backups and exports, in the audit trail.

// accessEntryTimeout is how long a read waits for its audit entry to be written.
const accessEntryTimeout = 2 * time.Second

// recordAccess writes an audit entry about a read (rule R2). If that fails, the read goes ahead anyway,
// because a backup is needed most when nothing can be written. No entry is written until the upgrade
// is finalised, so that an upgrade can still be rolled back.
func (s *service) recordAccess(c *call, kind, object string) {
	if s.Node.View().Rules() < rules.Revision3 {
		return
	}
	if err := s.proposeAccessEntry(c, kind, object); err != nil {
		s.Log.Warn("failed to record a read in the audit trail",
			"what", kind, "of", object, "actor", c.actor, "reason", err)
	}
}

// proposeAccessEntry proposes the audit entry for a read. Exports come in many pages, so an actor's
// identical reads share one entry per minute. Each backup and each search for a person gets its own
// entry.
func (s *service) proposeAccessEntry(c *call, kind, object string) error {
	// The cluster applies each request id only once, so reads with the same id share an entry.
	minute := s.Node.Wall().Unix() / 60
	requestID := fmt.Sprintf("read-%d-%.8x", minute, sha256.Sum256([]byte(kind+" "+object)))
	if kind == trail.AccessBackup || kind == trail.AccessPerson {
		requestID = c.exchange.id
	}
	note := &fsmpb.NoteAccess{What: kind, Of: object}
	command, err := fsm.NewCommand(c.actor, requestID, &fsmpb.Body{Kind: &fsmpb.Body_NoteAccess{NoteAccess: note}})
	if err != nil {
		return err
	}
	earlier := s.Node.View().WriteForRequest(c.actor, requestID)
	if earlier != nil && bytes.Equal(earlier.Body(), command.Body) {
		return nil
	}
	command.ActorName = s.actorName(c)
	if s.Node.View().HasRule(rules.CustomersAreApart) {
		command.Customer = c.principal.Scope.Customer
	}
	ctx, cancel := context.WithTimeout(c.ctx, request.ShortenToDeadline(c.ctx, accessEntryTimeout))
	defer cancel()
	outcome, err := s.Node.ProposeFor(ctx, c.principal, command)
	if err == nil && outcome.Refusal != nil {
		return problems.FromRefusal(outcome.Refusal)
	}
	return err
}

// recordTrailAccess records a read of the audit trail. Exports are always recorded. Other reads are recorded
// if reports use pseudonyms, because audit entries reveal the real names.
func (s *service) recordTrailAccess(c *call, export bool) {
	if export {
		s.recordAccess(c, trail.AccessTrail, "")
	} else if s.Node.View().Settings().PseudonymDays != base.ForEver {
		s.recordAccess(c, trail.AccessRows, "")
	}
}
