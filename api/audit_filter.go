package api

import (
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/input/names"
)

// This file selects the audit entries that a query asks for.

// auditFilter selects audit entries. An empty field matches every entry.
type auditFilter struct {
	actor, kind, outcome, requestID string
	// excludedKinds lists the kinds to leave out.
	excludedKinds []string
}

func (f *auditFilter) matches(entry *trail.Write) bool {
	switch {
	case f.actor != "" && !isSentBy(entry, f.actor),
		f.requestID != "" && entry.RequestID() != f.requestID,
		f.kind != "" && entry.KindName() != f.kind:
		return false
	}
	if slices.Contains(f.excludedKinds, entry.KindName()) {
		return false
	}
	if f.outcome == "" {
		return true
	}
	outcome, err := entry.DecodeOutcome()
	if err != nil {
		return false
	}
	refusal := outcome.GetRefusal()
	if f.outcome == "refused" && refusal != nil {
		return true // "refused" matches every error code
	}
	return convert.OutcomeName(refusal.GetCode()) == f.outcome
}

// isSentBy reports whether actor sent an entry. For a caller who signed in with OpenID Connect, actor may
// also be their name.
func isSentBy(entry *trail.Write, actor string) bool {
	if entry.Actor() == actor {
		return true
	}
	if !strings.HasPrefix(entry.Actor(), "oidc-") {
		return false
	}
	outcome, err := entry.DecodeOutcome()
	return err == nil && names.Key(outcome.ActorName) == names.Key(actor)
}

// readAuditFilter reads the filter from the query parameters.
func readAuditFilter(q *request.Query) auditFilter {
	return auditFilter{
		actor:     q.Text("actor", request.Normalised(plain.CheckLine)),
		kind:      q.Text("kind", request.CheckWord),
		outcome:   q.Text("outcome", request.CheckWord),
		requestID: q.Text("request_id", request.CheckRequestID),
	}
}

// subjectFilter selects audit entries by the pool, user or lease that they affect. An empty field matches
// every entry.
type subjectFilter struct {
	pool, user      string
	lease           uint64
	withoutRenewals bool
}

func (f subjectFilter) matches(entry *trail.Write) bool {
	if f.withoutRenewals && fold.IsHeartbeat(entry) {
		return false
	}
	if f.pool == "" && f.user == "" && f.lease == 0 {
		return true
	}
	list, err := subject.References(entry)
	return err == nil && slices.ContainsFunc(list, f.matchesReference)
}

func (f subjectFilter) matchesReference(ref subject.Reference) bool {
	return (f.pool == "" || ref.Pool == f.pool) &&
		(f.user == "" || names.Key(ref.User) == f.user) &&
		(f.lease == 0 || ref.Lease == f.lease)
}

// dropOtherSeats removes the seats that don't match the filter from an entry of the response, because one expiry
// can end a thousand leases. If no seat matches, another part of the entry has matched the filter, and all seats
// stay.
func (f subjectFilter) dropOtherSeats(row *apiv1.AuditRow) {
	matches := func(x apiv1.AuditSeat) bool {
		return f.matchesReference(subject.Reference{Pool: x.Pool, User: x.User, Lease: x.Lease})
	}
	if slices.ContainsFunc(row.Seats, matches) {
		row.Seats = slices.DeleteFunc(row.Seats, func(x apiv1.AuditSeat) bool { return !matches(x) })
	}
}
