package wording

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/humanize"
)

// maxSentences is how many seats or changes the list shows for one entry.
const maxSentences = 3

// Comma-separated kinds of audit entries, in the form that the API's filter takes.
const (
	// InternalKinds are the entries that licet writes for its own bookkeeping.
	InternalKinds = "note_token_uses,note_login,post_notices,note_delivery,stage_accounts,drop_staged,stage_restoration"
	// SeatKinds are the routine requests of programs for seats.
	SeatKinds = "checkout,check_in,return_borrow,confirm_borrow,claim_offer,leave_queue,bulk,expire,renew,keep_ticket"
)

// Entry turns one entry of the audit trail into sentences and tables.
type Entry struct {
	*Narrator
	// row is the entry as the API returns it.
	row apiv1.AuditRow
	// values has the fields of the request, and those of the result below "result".
	values map[string]any
}

// NewEntry prepares an audit entry for display.
func (n *Narrator) NewEntry(row apiv1.AuditRow) *Entry { return &Entry{n, row, decodeValues(row)} }

// Summary describes the entry in a few sentences.
func (e *Entry) Summary() (out ui.Phrase) {
	if !e.isOnlyAboutSeats() {
		out = e.describeAction(maxSentences)
	}
	seats := e.row.Seats[:min(len(e.row.Seats), maxSentences)]
	for _, seat := range seats {
		if out != nil {
			out = out.Append(" ")
		}
		out = append(out, e.describeSeat(seat)...)
	}
	notShown := e.row.Seats[len(seats):]
	if more := uint64(len(notShown)) + e.row.SeatsOmitted; more > 0 {
		out = out.Append(" And " + humanize.FormatUint(more) + " more.")
	}
	return out
}

// IsRoutine reports whether an entry is only bookkeeping: a run of the scheduled tasks ("expire") that did nothing
// noteworthy, or the record that somebody read entries of the audit trail.
func IsRoutine(row apiv1.AuditRow) bool {
	mayBeRoutine := row.Kind == "expire" || row.Kind == "note_access"
	if !mayBeRoutine || len(row.Seats) > 0 {
		return false
	}
	entry := Entry{values: decodeValues(row)}
	if row.Kind == "expire" {
		return entry.firstValue(noteworthyExpiryPaths) == nil
	}
	return entry.firstText("what") == trail.AccessRows
}

// Actor is who sent the command: a person, the name of a token, or licet itself.
func (e *Entry) Actor() ui.Phrase {
	if e.row.ActorName != "" && strings.HasPrefix(e.row.Actor, "oidc-") {
		return ui.Phrase{e.PersonLink(e.row.ActorName)}
	}
	return ui.PlainPhrase(cmp.Or(e.row.ActorName, e.row.Actor, "licet"))
}

// describeSeat describes what the entry did to one seat.
func (e *Entry) describeSeat(seat apiv1.AuditSeat) ui.Phrase {
	event := apiv1.PersonEvent{Seat: seat, Times: e.row.Repeats + 1, Note: e.firstText("reason")}
	if e.row.Outcome != "ok" {
		event.Detail = e.row.Detail
		event.Facts = e.row.Facts
	}
	// Name the actor only if somebody intervened, for example by revoking the lease.
	var actor ui.Phrase
	if e.row.Actor != "" && !isSeatKind(e.row.Kind) {
		actor = e.Actor()
	}
	const withName = true
	return e.DescribeSeatEvent(event, actor, withName)
}

// isOnlyAboutSeats reports whether the entry's seat events describe it completely.
func (e *Entry) isOnlyAboutSeats() bool {
	kind := e.row.Kind
	if len(e.row.Seats) == 0 {
		return false
	}
	if kind == "expire" && e.firstValue(nonSeatExpiryPaths) != nil {
		return false // something other than seats has expired too, such as a contract
	}
	return kind == "revoke" || isSeatKind(kind)
}

// isSeatKind reports whether a kind of entry is one of SeatKinds.
func isSeatKind(kind string) bool { return slices.Contains(strings.Split(SeatKinds, ","), kind) }
