package noun

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// hasCompanyAccount reports whether an audit entry names somebody who signed in with OpenID Connect.
func hasCompanyAccount(entry apiv1.AuditRow) bool {
	return entry.ActorName != "" && strings.HasPrefix(entry.Actor, "oidc-")
}

// Actor returns who caused an audit entry: a person's name if they signed in with a company account, and
// otherwise the caller's id.
func Actor(entry apiv1.AuditRow) string {
	if hasCompanyAccount(entry) {
		return entry.ActorName
	}
	return entry.Actor
}

// ActorToken returns the name of the API token that caused an audit entry, or "".
func ActorToken(entry apiv1.AuditRow) string {
	if hasCompanyAccount(entry) {
		return ""
	}
	return entry.ActorName
}

// seatEvents say in words what happened to a seat, by event or by event and cause.
var seatEvents = map[string]string{
	"lease_began":             "checked out",
	"lease_seen":              "seen on the monitored server",
	"denial_seen":             "denied by the monitored server",
	"outage_denial":           "denied at an isolated site",
	"queueing_seen":           "queued at the monitored server",
	"dequeueing_seen":         "left the monitored server's queue",
	"lease_withdrawn":         "revoked, but held until its program has stopped",
	"lease_lingers":           "checked in, and kept for its user",
	"lease_ended returned":    "checked in",
	"lease_ended revoked":     "revoked",
	"lease_ended idle":        "released because it was idle",
	"lease_ended ran_out":     "expired",
	"lease_ended lingered":    "released after lingering",
	"lease_ended pool_ended":  "ended with its pool",
	"lease_ended replaced":    "replaced",
	"cost_changed":            "moved to a contract with a different cost",
	"ticket_began":            "queued",
	"offer_made":              "offered",
	"offer_withdrawn":         "offer withdrawn",
	"ticket_moved":            "moved to this pool",
	"ticket_ended returned":   "left the queue",
	"ticket_ended ran_out":    "expired",
	"ticket_ended claimed":    "claimed",
	"ticket_ended pool_ended": "ended with its pool",
	"ticket_ended impossible": "removed from the queue, because the pool can't serve it",
	"refused":                 "denied",
}

// SeatEvent says what happened to a seat, such as "expired, last seen 2026-06-01T12:00:00Z".
func SeatEvent(entry apiv1.AuditSeat, formatTime func(time.Time) string) string {
	text := cmp.Or(seatEvents[entry.Event+" "+entry.Cause], seatEvents[entry.Event], humanize.CodeToWords(entry.Event))
	switch {
	case entry.Event == "refused":
		return text + " (" + humanize.CodeToWords(entry.Cause) + ")"
	case entry.Event == "standby_granted" && entry.Since != nil:
		return "checked out as a standby seat at " + formatTime(*entry.Since)
	case entry.Event == "project_converted" && entry.Seats < 0:
		return "project token released"
	case entry.Event == "project_converted":
		return "project token taken"
	case entry.LastHeard != nil && entry.Cause != "returned" && entry.Cause != "replaced":
		return text + ", last seen " + formatTime(*entry.LastHeard)
	}
	return text
}

// LeaseOrTicket names the lease or ticket of a seat; it is empty if there is neither.
func LeaseOrTicket(entry apiv1.AuditSeat) string {
	switch {
	case entry.Lease != 0:
		return "lease " + humanize.FormatUint(entry.Lease)
	case entry.Ticket != 0:
		return "ticket " + humanize.FormatUint(entry.Ticket)
	}
	return ""
}

// describeChange says how a field changed, such as "size: 5 → 8".
func describeChange(entry apiv1.AuditChange) string {
	return fmt.Sprintf("%s: %s → %s", entry.Field, cmp.Or(entry.Before, "none"), cmp.Or(entry.After, "none"))
}

// maxSummaryParts is how many changes and seat events a summary lists.
const maxSummaryParts = 3

// SummariseEntry summarises the changes and the seat events of an audit entry on one line.
func SummariseEntry(entry apiv1.AuditRow, formatTime func(time.Time) string) string {
	var parts []string
	for _, c := range entry.Changes[:min(len(entry.Changes), maxSummaryParts)] {
		parts = append(parts, describeChange(c))
	}
	for _, s := range entry.Seats[:min(len(entry.Seats), maxSummaryParts-len(parts))] {
		product := humanize.JoinNonEmpty(" in ", s.Product, s.Pool)
		event := humanize.JoinNonEmpty(" ", LeaseOrTicket(s), SeatEvent(s, formatTime))
		parts = append(parts, fmt.Sprintf("%s, %s: %s", s.User, product, event))
	}
	unlisted := uint64(len(entry.Changes) + len(entry.Seats) - len(parts)) //nolint:gosec // G115: never negative
	if omitted := unlisted + entry.SeatsOmitted; omitted > 0 {
		parts = append(parts, "and "+humanize.FormatUint(omitted)+" more")
	}
	return humanize.JoinNonEmpty("; ", strings.Join(parts, "; "), RepeatedDenials(entry))
}

// RepeatedDenials says how many earlier denials were compacted into an audit entry; it is empty for none.
func RepeatedDenials(entry apiv1.AuditRow) string {
	if entry.Repeats == 0 {
		return ""
	}
	return "also denied " + humanize.Plural(entry.Repeats, "time") + " before"
}
