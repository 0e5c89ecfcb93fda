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

// auditFilter selects audit rows. An empty field matches every row.
type auditFilter struct {
	actor, kind, outcome, requestID string
	// without lists the kinds to leave out.
	without []string
}

func (f *auditFilter) fits(w *trail.Write) bool {
	switch {
	case f.actor != "" && !sentBy(w, f.actor),
		f.requestID != "" && w.RequestID() != f.requestID,
		f.kind != "" && w.KindName() != f.kind:
		return false
	}
	if slices.Contains(f.without, w.KindName()) {
		return false
	}
	if f.outcome == "" {
		return true
	}
	o, err := w.DecodeOutcome()
	if err != nil {
		return false
	}
	refused := o.GetRefusal()
	return convert.OutcomeName(refused.GetCode()) == f.outcome || f.outcome == "refused" && refused != nil
}

// sentBy reports whether actor sent a row. For a caller who signed in with OpenID Connect, actor may
// also be their name.
func sentBy(w *trail.Write, actor string) bool {
	if w.Actor() == actor || !strings.HasPrefix(w.Actor(), "oidc-") {
		return w.Actor() == actor
	}
	o, err := w.DecodeOutcome()
	return err == nil && names.Key(o.ActorName) == names.Key(actor)
}

// readAuditFilter reads the filter from the query parameters.
func readAuditFilter(q *request.Query) auditFilter {
	return auditFilter{
		actor: q.Text("actor", request.Normalised(plain.CheckLine)), kind: q.Text("kind", request.CheckWord),
		outcome: q.Text("outcome", request.CheckWord), requestID: q.Text("request_id", request.CheckRequestID),
	}
}

// topic selects audit rows by the pool, user or lease that they affect. An empty field matches
// every row.
type topic struct {
	pool, user      string
	lease           uint64
	withoutRenewals bool
}

func (t topic) fits(w *trail.Write) bool {
	if t.withoutRenewals && fold.IsHeartbeat(w) {
		return false
	}
	if t.pool == "" && t.user == "" && t.lease == 0 {
		return true
	}
	list, err := subject.References(w)
	return err == nil && slices.ContainsFunc(list, t.takes)
}

func (t topic) takes(m subject.Reference) bool {
	return (t.pool == "" || m.Pool == t.pool) &&
		(t.user == "" || names.Key(m.User) == t.user) &&
		(t.lease == 0 || m.Lease == t.lease)
}

// narrow drops the seats that a search didn't ask for: one expiry can end a thousand. If none fits,
// the row was found by something else, and keeps them all.
func (t topic) narrow(row *apiv1.AuditRow) {
	fits := func(x apiv1.AuditSeat) bool {
		return t.takes(subject.Reference{Pool: x.Pool, User: x.User, Lease: x.Lease})
	}
	if slices.ContainsFunc(row.Seats, fits) {
		row.Seats = slices.DeleteFunc(row.Seats, func(x apiv1.AuditSeat) bool { return !fits(x) })
	}
}
