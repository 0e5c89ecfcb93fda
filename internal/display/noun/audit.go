package noun

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// Comma-separated kinds of audit entries, in the form that the API's filter takes.
const (
	// InternalKinds are the entries that licet writes for its own bookkeeping.
	InternalKinds = "note_token_uses,note_login,post_notices,note_delivery,stage_accounts,drop_staged,stage_restoration"
	// SeatKinds are the routine requests of programs for seats.
	SeatKinds = "checkout,check_in,return_borrow,confirm_borrow,claim_offer,leave_queue,bulk,expire,renew,keep_ticket"
	// RoutineKinds are the entries that a search for changes leaves out.
	RoutineKinds = InternalKinds + "," + SeatKinds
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
	"lease_ended restored":    "ended by a restore",
	"lease_began restored":    "brought back by a restore",
	"ticket_ended restored":   "removed from the queue by a restore",
	"cost_changed":            "moved to a contract with a different cost",
	"borrow_shared":           "began to share a borrowed seat",
	"borrow_unshared":         "went on without the borrowed seat",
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

// SummariseEntry summarises the changes and the seat events of an audit entry on one line.
func SummariseEntry(entry apiv1.AuditRow, formatTime func(time.Time) string) string {
	const maxParts = 3
	var parts []string
	for _, c := range entry.Changes[:min(len(entry.Changes), maxParts)] {
		parts = append(parts, SummariseChange(c))
	}
	for _, s := range entry.Seats[:min(len(entry.Seats), maxParts-len(parts))] {
		product := humanize.JoinNonEmpty(" in ", s.Product, s.Pool)
		event := humanize.JoinNonEmpty(" ", LeaseOrTicket(s), SeatEvent(s, formatTime))
		parts = append(parts, fmt.Sprintf("%s, %s: %s", s.User, product, event))
	}
	unlisted := uint64(len(entry.Changes) + len(entry.Seats) - len(parts)) //nolint:gosec // G115: never negative
	if omitted := unlisted + entry.SeatsOmitted + entry.ChangesOmitted; omitted > 0 {
		parts = append(parts, "and "+humanize.FormatUint(omitted)+" more")
	}
	return humanize.JoinNonEmpty("; ", strings.Join(parts, "; "), RepeatedDenials(entry))
}

// SummariseChange is DescribeChange with abbreviated lists.
func SummariseChange(c apiv1.AuditChange) string {
	brief := func(value string) string { return humanize.AbbreviateList(strings.Split(value, ", ")) }
	c.Before, c.After = brief(c.Before), brief(c.After)
	return DescribeChange(c)
}

// DescribeChange returns a text such as "size: 5 → 8" or "users: added ann, and removed bob".
func DescribeChange(c apiv1.AuditChange) string {
	switch {
	case !c.List:
		return fmt.Sprintf("%s: %s → %s", c.Field, cmp.Or(c.Before, "none"), cmp.Or(c.After, "none"))
	case c.Before == "":
		return c.Field + ": added " + cmp.Or(c.After, "nothing")
	case c.After == "":
		return c.Field + ": removed " + c.Before
	}
	return c.Field + ": added " + c.After + ", and removed " + c.Before
}

// ChangeText is DescribeChange with values that people see with their units.
func ChangeText(c apiv1.AuditChange) any {
	if c.List {
		return DescribeChange(c)
	}
	value := func(text string) any { return FieldValue(c.Field, cmp.Or(text, "none")) }
	return Text{"%s: %s → %s", []any{c.Field, value(c.Before), value(c.After)}, DescribeChange(c)}
}

// ChangedObject returns the name or the number of the object whose fields an audit entry has changed, or "".
func ChangedObject(entry apiv1.AuditRow) string {
	var subject map[string]any
	if len(entry.Changes) == 0 || json.Unmarshal(entry.Subject, &subject) != nil {
		return ""
	}
	for _, definition := range []string{"pool", "share"} {
		if inner, ok := subject[definition].(map[string]any); ok {
			subject = inner
		}
	}
	for _, field := range []string{"name", "group", "pool", "serial", "token", "site", "id"} {
		if name, ok := subject[field].(string); ok {
			return map[string]string{"serial": "instance ", "token": "token "}[field] + name
		}
	}
	return ""
}

// DescribeRestore says what a restore deletes, adds and changes, in the words of describe. It abbreviates nothing,
// because any entry can be the one that gives somebody access (rule B6).
func DescribeRestore(r apiv1.Restored, describe func(apiv1.AuditChange) string) (lines []string) {
	changes := *cmp.Or(r.Changes, new([]apiv1.AuditChange))
	listObjects := func(verb string, nameOf func(apiv1.AuditChange) string) {
		var kinds []string
		names := map[string][]string{}
		for _, c := range changes {
			if kind := objectsOfList(c.Field); kind != "" && nameOf(c) != "" {
				if names[kind] == nil {
					kinds = append(kinds, kind)
				}
				names[kind] = append(names[kind], nameOf(c))
			}
		}
		for _, kind := range kinds {
			lines = append(lines, "The restore "+verb+" these "+kind+": "+strings.Join(names[kind], ", ")+".")
		}
	}
	listObjects("deletes", func(c apiv1.AuditChange) string { return c.Before })
	listObjects("adds", func(c apiv1.AuditChange) string { return c.After })

	for _, c := range changes {
		if objectsOfList(c.Field) == "" {
			lines = append(lines, "The restore changes "+describe(c)+".")
		}
	}
	if r.ChangesOmitted > 0 {
		omitted := humanize.Plural(r.ChangesOmitted, "further change")
		lines = append(lines, "This list has no room for "+omitted+", which may delete objects or give access.")
	}
	return lines
}

// objectsOfList says in words which objects a field of a restore's changes lists, or returns "" for any other field.
func objectsOfList(field string) string {
	if instance, ok := strings.CutSuffix(field, ".named_users"); ok {
		return "named users of instance " + strings.TrimPrefix(instance, "instances.")
	}
	if slices.Contains([]string{"pools", "instances", "groups", "quotas", "webhooks"}, field) {
		return field
	}
	return ""
}

// RepeatedDenials says how many earlier denials were compacted into an audit entry; it is empty for none.
func RepeatedDenials(entry apiv1.AuditRow) string {
	if entry.Repeats == 0 {
		return ""
	}
	return "also denied " + humanize.Plural(entry.Repeats, "time") + " before"
}

// AuditCoverage says how many days of history will fit into a node's audit trail. If they are too few, next says
// what to do.
func AuditCoverage(node string, coverage *apiv1.HistoryReach) (summary, next string) {
	const tenYearsInDays = 3653
	days := humanize.Plural(coverage.ReachDays, "day")
	switch {
	case coverage.ReachDays == 0:
		days = "less than a day"
	case coverage.ReachDays > max(tenYearsInDays, coverage.WantedDays):
		days = "more than ten years"
	}
	summary = fmt.Sprintf("at the current rate, the audit trail on %s will cover %s", node, days)
	if coverage.ReachDays >= coverage.WantedDays {
		return summary, ""
	}
	next = "Raise audit.total_bytes and restart the node, or set retention_days to what you need."
	target := humanize.Plural(coverage.WantedDays, "day")
	return fmt.Sprintf("%s, which is less than the target of %s", summary, target), next
}

// OtherCopiesNote says which copies of an erased name licet can't reach.
const OtherCopiesNote = "Exports, copies of the audit trail, and your configuration files with their history in git " +
	"may still contain the name. `licet diff` names the lines to remove."

// ScheduledBackupsNote says where an erased name remains, besides the backups that the cluster lists. The current
// settings can't rule these out, because a node may have had different settings earlier.
const ScheduledBackupsNote = "Scheduled backups still contain the name, on each node and in the directory that " +
	"the node copies them to. They are deleted after five weeks, as long as the node keeps writing new ones. " +
	"Copies made by a node's copy command remain until you delete them."

// HostedBackupsNote explains the remaining backups to a hosted customer's administrator, who has no access to
// the nodes.
const HostedBackupsNote = "The license servers erase the name from their disks automatically. " +
	"Backups and exports still contain it until the operator of this cluster deletes them. So may your pool files."

// SameNameWarning warns an operator that several hosted customers have a user with the name to be erased.
func SameNameWarning(customers []string) string {
	return fmt.Sprintf("This erases the name for %d hosted customers, "+
		"and it may belong to a different person at each: %s.",
		len(customers), strings.Join(customers, ", "))
}

// KeptHostNote says where the host of an erased person is still listed.
func KeptHostNote(x apiv1.KeptMachine) string {
	return fmt.Sprintf("Their host %s stays in %s %s, because it may affect who gets a seat. "+
		"Remove it there if you no longer need it. The audit trail keeps it in the history of that %[2]s.",
		x.Machine, x.Kind, x.Name)
}

type block = apiv1.Block

// BlockColumns are the columns of a blocked user.
var BlockColumns = Table[block]{
	{Name: "user", Title: "User", Value: func(x block) any { return x.Name }},
	{Name: "since", Title: "Since", Value: func(x block) any { return x.Since }},
	{Name: "customer", Title: "Customer", Value: func(x block) any { return x.Customer }},
	{Name: "by", Title: "Blocked by", Value: func(x block) any {
		if x.ByOperator {
			return "operator"
		}
		return "customer"
	}},
	{Name: "state", In: IfUsed, Title: "State", Value: func(x block) any {
		if x.Scheduled {
			return "scheduled"
		}
		return ""
	}},
}

// RenameEffects is BlockEffects for a rename.
func RenameEffects(x apiv1.PersonRenamed, report func(verb, object string)) {
	for _, part := range []struct {
		kind  string
		names []string
	}{{"the rules of pool", x.Pools}, {"group", x.Groups}, {"token", x.Tokens}, {"instance", x.Instances}} {
		if len(part.names) > 0 {
			report("rename", x.Name+" to "+x.NewName+" in "+part.kind+" "+strings.Join(part.names, ", "))
		}
	}
	if x.Blocked {
		report("extend", "the block of "+x.Name+" to "+x.NewName)
	}
	if x.Tickets > 0 {
		report("remove", humanize.Plural(x.Tickets, "queued request")+" that the rules no longer allow")
	}
}

// BlockEffects calls report for each effect of blocking a user, such as ("remove", "2 queued requests").
// The verb is separate, so that the caller can choose its tense.
func BlockEffects(change apiv1.BlockChange, formatTime func(time.Time) string, report func(verb, object string)) {
	whom := humanize.JoinNonEmpty(" of customer ", change.Name+" in all pools and instances", change.Customer)
	reportIf := func(applies bool, verb, object string) {
		if applies {
			report(verb, object)
		}
	}
	others := "whoever works as " + strings.Join(change.OtherNames, ", ")
	users := "their named-user license on " + strings.Join(change.Instances, ", ")
	users = humanize.JoinNonEmpty(", as ", users, strings.Join(change.NamedUsers, ", "))
	tokens := humanize.Plural(len(change.Tokens), "token") + ": " + strings.Join(change.Tokens, ", ")

	if change.Starts != nil {
		report("schedule", "a block of "+whom+" from "+formatTime(*change.Starts))
		reportIf(len(change.OtherNames) > 0, "schedule", "the same for "+others)
		reportIf(len(change.Instances) > 0, "schedule", "the end of "+users)
		reportIf(len(change.Tokens) > 0, "schedule", "the revocation of "+tokens)
		if change.FormerStart != nil && !change.FormerStart.Equal(*change.Starts) {
			report("replace", "the previous date, "+formatTime(*change.FormerStart))
		}
		return
	}

	report("block", whom)
	reportIf(len(change.OtherNames) > 0, "block", others+" too")
	leases := humanize.Plural(change.Leases, "lease")
	reportIf(change.Leases > 0, "revoke", leases+"; a running program stops at its next renewal")
	reportIf(change.Tickets > 0, "remove", humanize.Plural(change.Tickets, "queued request"))
	reportIf(len(change.Instances) > 0, "block", users)
	reportIf(len(change.Tokens) > 0, "revoke", tokens)
	reportIf(len(change.Pools) > 0, "remove", "them from the reservations of pool "+strings.Join(change.Pools, ", "))
}
