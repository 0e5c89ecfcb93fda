package noun

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// signedIn reports whether the actor of a row has a company account and a name.
func signedIn(x apiv1.AuditRow) bool { return x.ActorName != "" && strings.HasPrefix(x.Actor, "oidc-") }

// Actor returns who sent a row's command: by name, if they signed in with a company account.
func Actor(x apiv1.AuditRow) string { return either(signedIn(x), x.ActorName, x.Actor) }

// ActorToken returns the name of the API token that sent a row's command, or "".
func ActorToken(x apiv1.AuditRow) string { return either(signedIn(x), "", x.ActorName) }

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
func SeatEvent(x apiv1.AuditSeat, when func(time.Time) string) string {
	text := cmp.Or(seatEvents[x.Event+" "+x.Cause], seatEvents[x.Event], Spoken(x.Event))
	switch {
	case x.Event == "refused":
		return text + " (" + Spoken(x.Cause) + ")"
	case x.Event == "standby_granted" && x.Since != nil:
		return "checked out as a standby seat at " + when(*x.Since)
	case x.Event == "project_converted":
		return either(x.Seats < 0, "project token released", "project token taken")
	case x.LastHeard != nil && x.Cause != "returned" && x.Cause != "replaced":
		return text + ", last seen " + when(*x.LastHeard)
	}
	return text
}

// SeatNumber names the lease or ticket of a seat; it is empty if there is neither.
func SeatNumber(x apiv1.AuditSeat) string {
	switch {
	case x.Lease != 0:
		return "lease " + Number(x.Lease)
	case x.Ticket != 0:
		return "ticket " + Number(x.Ticket)
	}
	return ""
}

// Changed says how a field changed, such as "size: 5 → 8".
func Changed(x apiv1.AuditChange) string {
	return fmt.Sprintf("%s: %s → %s", x.Field, cmp.Or(x.Before, "none"), cmp.Or(x.After, "none"))
}

// storyParts is how many changes and seats a story names.
const storyParts = 3

// Story sums up on one line what a row changed and what it did to seats.
func Story(x apiv1.AuditRow, when func(time.Time) string) string {
	var parts []string
	for _, c := range x.Changes[:min(len(x.Changes), storyParts)] {
		parts = append(parts, Changed(c))
	}
	for _, s := range x.Seats[:min(len(x.Seats), storyParts-len(parts))] {
		product := Joined(" in ", s.Product, s.Pool)
		event := Joined(" ", SeatNumber(s), SeatEvent(s, when))
		parts = append(parts, fmt.Sprintf("%s, %s: %s", s.User, product, event))
	}
	if more := uint64(len(x.Changes)+len(x.Seats)-len(parts)) + x.SeatsOmitted; more > 0 { //nolint:gosec // G115: the parts are among them
		parts = append(parts, "and "+Number(more)+" more")
	}
	return Joined("; ", strings.Join(parts, "; "), Repeated(x))
}

// Repeated says how many earlier denials were compacted into an audit entry; it is empty for none.
func Repeated(x apiv1.AuditRow) string {
	return either(x.Repeats > 0, "also denied "+Count(x.Repeats, "time")+" before", "")
}
