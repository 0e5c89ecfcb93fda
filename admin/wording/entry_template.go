package wording

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/humanize"
)

// entryTemplate is the sentence that describes one kind of audit entry. An entry records a request
// and its result. The first template whose kind and condition match is used.
//
// For example, the verb "renamed/rename" and the object "the vendor {name} to {to}" give "renamed the vendor acme to
// apex".
type entryTemplate struct {
	kind string
	// condition limits the template to some entries of its kind. It is empty, or has one of these forms:
	//   - "force": the entry has a value in this field. Fields are named as in object, so "a|b" means either.
	//   - "what=backup": the field has exactly this value.
	//   - "changes": the entry has changed some fields of its object.
	condition string
	// verb is "past/infinitive". A rejected request uses the infinitive: "tried to create".
	verb string
	// object is the rest of the sentence, in the syntax of [ui.ExpandTemplate].
	//   - {a|result.b} is field a of the request, or else field b of the result.
	//   - {pool:a} formats field a as a pool. Other prefixes work likewise.
	//   - A [clause] is omitted if one of its placeholders is empty.
	object string
	// omitChanges is true if listing the entry's changes would only repeat the sentence.
	omitChanges bool
}

// Fragments that several templates share.
const (
	thePool       = "{pool:pool.name|result.pool.pool.name}"
	theInstance   = "{instance:serial|result.serial|result.instance.serial|result.account.serial}"
	byScim        = ", at the SCIM address of {scim_area}"
	theAccount    = "user {person:name|result.account.name} on " + theInstance
	theContract   = "{contract:contract|result.contract}"
	theGroup      = "{group:group|result.group}[ of customer {customer}]"
	memberChanges = "[, adding {result.added|add}][, removing {result.removed|remove}]"
	theRole       = "[ {role}]" + theScope
	theScope      = "[ for {scope.only}][ at site {scope.site}][ for customer {scope.customer}]"

	// These two are conditions for the command "expire", which runs the scheduled tasks. nonSeatExpiryPaths matches if
	// the command did more than end leases, offers and tickets. noteworthyExpiryPaths matches if it ended those, too.
	nonSeatExpiryPaths = "result.contracts|result.pools|result.renewed|result.lines|result.dormant|" +
		"result.activated|result.moved|result.blocked"
	noteworthyExpiryPaths = nonSeatExpiryPaths + "|result.leases|result.offers|result.tickets"
)

// entryTemplates has a sentence for every kind of command. seatEventTemplates describes the entries about seats.
var entryTemplates = []entryTemplate{
	{kind: "initialise", verb: "created/create", object: "the cluster"},
	{kind: "adopt_rules", verb: "finalised/finalise", object: "the upgrade"},
	{kind: "recount", verb: "rebuilt/rebuild", object: "the counters from the stored data"},
	{kind: "put_settings", verb: "changed/change", object: "the settings"},
	{
		kind:   "set_clock",
		verb:   "corrected/correct",
		object: "the cluster's clock[ from {time:from_ms}][ to {time:to_ms}]",
	},
	{
		kind: "note_setback", verb: "detected/detect",
		object: "that the cluster had been rolled back to an older copy of its data",
	},
	{kind: "restore_backup", verb: "restored/restore", object: "a backup"},
	{kind: "stage_restoration", verb: "uploaded/upload", object: "part of a backup"},
	{kind: "complete_restoration", verb: "restored/restore", object: "a backup"},
	{kind: "declare_dark", verb: "marked/mark", object: "site {site} as down[; seats freed: {result.seats}]"},
	{
		kind: "expire", condition: noteworthyExpiryPaths, verb: "ran/run",
		object: "scheduled tasks[; contracts expired: {result.contracts}]" +
			"[; pools expired: {result.pools}][; renewals that took effect: {result.renewed}]" +
			"[; contracts whose extra seats started or expired: {result.lines}]" +
			"[; instances where dormant users were blocked: {count:result.dormant}]" +
			"[; instances where waiting users got licenses: {count:result.activated}]" +
			"[; access ended for {result.blocked.user}]" +
			"[; seats moved to another contract: {result.moved}][; leases expired: {count:result.leases}]" +
			"[; offers expired: {count:result.offers}][; tickets expired: {count:result.tickets}]",
	},
	{kind: "expire", verb: "checked/check", object: "for scheduled tasks"},

	{kind: "admit_vendor", verb: "added/add", object: "the vendor {name|result.name}"},
	{kind: "rename_vendor", verb: "renamed/rename", object: "the vendor {name} to {to}"},
	{kind: "remove_vendor", verb: "removed/remove", object: "the vendor {name}"},
	{
		kind: "change_customer", condition: "result.event_ignored", verb: "sent/send",
		object: "an outdated suspension or resumption for the customer {customer}, which was ignored",
	},
	// The numbers are those of fsmpb.CustomerState.
	{kind: "change_customer", condition: "state=2", verb: "suspended/suspend", object: "the customer {customer}"},
	{kind: "change_customer", condition: "state=1", verb: "resumed/resume", object: "the customer {customer}"},
	{kind: "change_customer", condition: "state=3", verb: "removed/remove", object: "the customer {customer}"},
	{kind: "change_customer", condition: "merge", verb: "merged/merge", object: "{merge} into the customer {customer}"},
	{kind: "change_customer", verb: "changed/change", object: "the customer {customer}[, now called {name}]"},
	{
		kind:   "change_vendor_keys",
		verb:   "changed/change",
		object: "a vendor's keys[, adding {result.added.name}][, revoking {result.revoked.name}]",
	},
	{kind: "put_contract", condition: "changes", verb: "loaded/load", object: "a new revision of {contract:id}"},
	{kind: "put_contract", verb: "loaded/load", object: "{contract:id}[, revision {revision}]"},
	{kind: "set_responsible", verb: "changed/change", object: "the contact address of " + theContract},
	{
		kind: "put_share", condition: "remove", verb: "removed/remove",
		object: "the quota of site {share.site} in {contract:share.contract}",
	},
	{
		kind: "put_share", verb: "set/set",
		object: "the quota[ of site {share.site|result.site}] in {contract:share.contract|result.contract}",
	},
	{
		kind: "open_license_request",
		verb: "asked/ask",
		object: "the vendor of " + theContract +
			" for more[: {seats} seats][ of {product}][ in {area}][, moved from {from}]",
	},
	{
		kind: "close_license_request", condition: "withdrawn",
		verb: "withdrew/withdraw", object: "request {id} to the vendor[, with the note “{note}”]",
	},
	{
		kind: "close_license_request", verb: "rejected/reject",
		object: "request {id|result.id} to the vendor[, with the note “{note}”]",
	},

	{
		kind:      "create_instance",
		condition: "result.instance",
		verb:      "created/create",
		object:    theInstance + " of {contract:result.instance.contract}[, with users: {result.instance.allocation}]",
	},
	{kind: "create_instance", verb: "created/create", object: "an instance[ {name}] of " + theContract},
	{kind: "resize_instance", verb: "changed/change", object: theInstance},
	{kind: "remove_instance", verb: "removed/remove", object: theInstance + "[ ({result.instance.name})]"},
	{kind: "replace_license_key", verb: "replaced/replace", object: "the license key of " + theInstance},
	{
		kind: "activate_instance", verb: "activated/activate",
		object: theInstance + "[ from {sender}][, which reported users: {active}]",
	},
	{kind: "add_reported", verb: "counted/count", object: "one more user in {area} on " + theInstance},
	{kind: "forget_report", verb: "discarded/discard", object: "the user counts that " + theInstance + " had reported"},

	{kind: "create_account", verb: "created/create", object: theAccount + "[, in {area}]"},
	{kind: "block_account", condition: "scim_area", verb: "deactivated/deactivate", object: theAccount + byScim},
	{kind: "unblock_account", condition: "scim_area", verb: "enabled/enable", object: theAccount + byScim},
	{kind: "delete_account", condition: "scim_area", verb: "deleted/delete", object: theAccount + byScim},
	{kind: "block_account", verb: "blocked/block", object: theAccount},
	{kind: "unblock_account", verb: "unblocked/unblock", object: theAccount},
	{kind: "move_account", verb: "moved/move", object: theAccount},
	{
		kind: "transfer_accounts", verb: "moved/move",
		object: "users from " + theInstance + "[ to instance {to}: {users}]",
	},
	{kind: "rename_account", verb: "renamed/rename", object: theAccount + " to {person:new_name}", omitChanges: true},
	{kind: "delete_account", verb: "deleted/delete", object: theAccount},
	{kind: "put_profile", verb: "updated/update", object: "the names and addresses of " + theAccount},
	{kind: "note_login", verb: "recorded/record", object: "a login by " + theAccount},
	{kind: "use", verb: "spent/spend", object: "uses of a counted product"},
	{kind: "settle_uses", verb: "settled/settle", object: "reserved uses"},
	{kind: "sign_out", verb: "ended/end", object: "a session of the console"},
	{
		kind: "import_accounts", verb: "imported/import",
		object: "users into " + theInstance + "[; active: {result.active}][; blocked: {result.blocked}]",
	},
	{
		kind: "sync_accounts", verb: "synchronised/synchronise",
		object: theInstance + " with a directory[; active: {result.active}][; no longer listed: {result.missing}]",
	},
	{kind: "stage_accounts", verb: "uploaded/upload", object: "part of a user list for " + theInstance},
	{kind: "drop_staged", verb: "discarded/discard", object: "a user list for " + theInstance},
	{
		kind: "block_dormant", verb: "blocked/block",
		object: "the users on " + theInstance + " who hadn't logged in for {days:days}[: {result.names}]",
	},
	{
		kind:   "exempt_account",
		verb:   "changed/change",
		object: "whether " + theAccount + " is exempt from being blocked as dormant",
	},
	{kind: "put_dormancy_rule", verb: "changed/change", object: theInstance},
	{
		kind:      "block_person",
		condition: "lift",
		verb:      "unblocked/unblock",
		object:    "{person:user}[ at customer {customer}]",
	},
	{
		kind: "block_person", condition: "starts_ms", verb: "scheduled/schedule",
		object: "a block of {person:user}[ at customer {customer}] from {time:starts_ms}",
	},
	{
		kind: "block_person", verb: "blocked/block",
		object: "{person:user} in all pools and instances[ of customer {customer}][; leases revoked: {result.leases}]" +
			"[; tokens revoked: {count:result.tokens}][; reservations ended in: {result.unreserved}]",
	},
	{
		kind: "rename_person", verb: "renamed/rename",
		object: "{person:user} to {person:new_name}[ at customer {customer}][; pools: {result.pools}]" +
			"[; groups: {result.groups}][; tokens: {count:result.tokens}]",
	},
	{kind: "forget_person", verb: "erased/erase", object: "a person's data"},

	{
		kind:      "put_pool",
		condition: "create",
		verb:      "created/create",
		object:    thePool + "[ of size {pool.size}] from {contract:pool.contract}",
	},
	{kind: "put_pool", condition: "changes", verb: "changed/change", object: thePool},
	{kind: "put_pool", verb: "saved/save", object: thePool},
	{kind: "configure", verb: "applied/apply", object: "configuration files"},
	{kind: "put_pools", verb: "changed/change", object: "the settings of pools"},
	{kind: "activate_pool", condition: "active", verb: "activated/activate", object: "{pool:pool}", omitChanges: true},
	{kind: "activate_pool", verb: "deactivated/deactivate", object: "{pool:pool}", omitChanges: true},
	{
		kind: "plan_maintenance", condition: "cancel", verb: "cancelled/cancel",
		object: "maintenance window {cancel} of {pool:pool}", omitChanges: true,
	},
	{
		kind: "plan_maintenance", verb: "planned/plan", omitChanges: true,
		object: "maintenance of [seat {seat} in ][the seats with {window.where} in ]{pool:pool}" +
			"[ from {time:window.from_ms}] until {time:window.until_ms}[, with the note “{window.reason}”]",
	},
	{
		kind: "report_fault", verb: "reported/report", omitChanges: true,
		object: "seat {seat} of {pool:pool} as broken[, with the note “{reason}”]",
	},
	{kind: "delete_pool", verb: "deleted/delete", object: "{pool:pool}"},
	{kind: "move_seats", verb: "moved/move", object: "seats[ of {product}][ ({moves})]"},
	{kind: "observe", verb: "reported/report", object: "the status of a monitored license server[, {result.server}]"},
	{kind: "change_group", condition: "delete", verb: "deleted/delete", object: theGroup, omitChanges: true},
	{kind: "change_group", condition: "changes", verb: "changed/change", object: theGroup},
	{kind: "change_group", verb: "changed/change", object: theGroup + memberChanges},

	{
		kind: "checkout", verb: "requested/request",
		object: "a seat[ of {product|result.lease.product}] for {person:user|result.lease.user}[ on {client}]",
	},
	{kind: "renew", verb: "renewed/renew", object: "{seat:lease}"},
	{kind: "check_in", verb: "checked/check", object: "in {seat:lease}"},
	{kind: "confirm_borrow", verb: "presented/present", object: "a borrowed seat"},
	{kind: "return_borrow", verb: "returned/return", object: "a borrowed seat"},
	{
		kind:      "revoke",
		condition: "force",
		verb:      "revoked/revoke",
		object:    "{seat:lease} by force[, with the note “{reason}”]",
	},
	{kind: "revoke", verb: "revoked/revoke", object: "{seat:lease}[, with the note “{reason}”]"},
	{kind: "convert_project", verb: "converted/convert", object: "project {project} in {pool:pool} to {product}"},
	{kind: "keep_ticket", verb: "kept/keep", object: "a place in a queue"},
	{kind: "claim_offer", verb: "claimed/claim", object: "an offered seat"},
	{kind: "leave_queue", verb: "left/leave", object: "a queue"},
	{kind: "revoke_ticket", verb: "removed/remove", object: "ticket {ticket} from the queue"},
	{kind: "move_to_front", verb: "moved/move", object: "ticket {ticket} to the front of the queue"},
	{kind: "bulk", verb: "sent/send", object: "a batch of seat requests"},

	{kind: "create_token", condition: "person", verb: "assigned/assign", object: "{person:person} the role" + theRole},
	{
		kind: "create_token", verb: "created/create",
		object: "a token[ {name}][ with the role {role}]" + theScope +
			"[, for pools {scope.pools}][, for {scope.user}][, and revoked token {replaces}]",
	},
	{
		kind: "revoke_token", condition: "person",
		verb: "removed/remove", object: "the role" + theRole + " from {person:person}",
	},
	{kind: "revoke_token", verb: "revoked/revoke", object: "token {name|token}"},
	{kind: "limit_token", verb: "changed/change", object: "token {result.name|token}"},
	{kind: "keep_standby", verb: "released/release", object: "standby seats"},
	{kind: "report_outage", verb: "recorded/record", object: "the requests during a network outage"},
	{kind: "note_token_uses", verb: "recorded/record", object: "which tokens were used"},
	{kind: "add_signing_key", verb: "added/add", object: "a new signing key to the cluster"},
	{kind: "retire_signing_key", verb: "retired/retire", object: "the signing key {key}"},
	{kind: "export_signing_key", verb: "exported/export", object: "the signing key"},

	{kind: "note_access", condition: "what=backup", verb: "took/take", object: "a backup[ on node {of}]"},
	{kind: "note_access", condition: "what=account_export", verb: "downloaded/download", object: "the users of {of}"},
	{kind: "note_access", condition: "what=audit_export", verb: "downloaded/download", object: "the audit trail"},
	{kind: "note_access", condition: "what=audit_names", verb: "read/read", object: "names in the audit trail"},
	{kind: "note_access", condition: "what=license_key", verb: "read/read", object: "the license key of {of}"},
	{kind: "note_access", condition: "what=report_names", verb: "read/read", object: "the {of} report with names"},
	{kind: "note_access", condition: "what=person", verb: "downloaded/download", object: "a person's data"},
	{
		kind:      "note_access",
		condition: "what=customer_export",
		verb:      "downloaded/download",
		object:    "the data of customer {of}",
	},
	{kind: "note_access", condition: "what=join_token", verb: "created/create", object: "a join command for node {of}"},
	{kind: "note_access", verb: "read/read", object: "confidential data"},

	{kind: "put_webhook", verb: "saved/save", object: "the webhook {name}"},
	{kind: "delete_webhook", verb: "removed/remove", object: "the webhook {name}"},
	{kind: "test_notice", verb: "sent/send", object: "a test notification[ to {address}][ to the webhook {webhook}]"},
	{kind: "resend_delivery", verb: "resent/resend", object: "notification {delivery}"},
	{kind: "post_notices", verb: "queued/queue", object: "notifications"},
	{kind: "note_delivery", condition: "delivered", verb: "delivered/deliver", object: "notification {delivery}"},
	{kind: "note_delivery", verb: "failed/fail", object: "to deliver notification {delivery}[: {reason}]"},
}

// AddChangeTable lists the old and the new value of each changed field.
func (e *Entry) AddChangeTable(page *ui.Page) {
	if len(e.row.Changes) == 0 {
		return
	}
	table := page.AddTable("Changes", "", "Field", "Before", "After")
	for _, change := range e.row.Changes {
		edit := e.describeChange(change).edit()
		table.AddRow(edit.Label, edit.Before, edit.After)
	}
	noteOmitted(page, e.row.ChangesOmitted)
}

// AddSeatTable lists the seats that the entry affected.
func (e *Entry) AddSeatTable(page *ui.Page) {
	if len(e.row.Seats) == 0 || e.row.Outcome != "ok" {
		return
	}
	table := page.AddTable("Affected seats", "", "What", "Cost centre", "")
	for _, seat := range e.row.Seats {
		var actions []ui.Link
		if lease := humanize.FormatUint(seat.Lease); seat.Lease != 0 {
			target := "/audit" + ui.QueryString("lease", lease)
			actions = []ui.Link{{Text: "Lease history", URL: target, Subject: "lease " + lease}}
		}
		table.AddRow(e.describeSeat(seat).Cell(), seat.CostCentre, actions)
	}
	table.FixedOrder = true
	noteOmitted(page, e.row.SeatsOmitted)
}

func noteOmitted(page *ui.Page, changes uint64) {
	if changes > 0 {
		page.AddNote("warn", nil, "%s didn't fit into this audit entry.", humanize.Plural(changes, "more change"))
	}
}

// AddRequestTable lists the request's fields that have a label. The others are hashes, keys and the like.
func (e *Entry) AddRequestTable(page *ui.Page) {
	table := page.AddTable("Request details", "The audit trail has no further details.")
	request := decodeObject(e.row.Subject)
	if settings, ok := request["settings"]; ok {
		e.addRequestField(table, "", settings)
	} else {
		e.addRequestField(table, "", request)
	}
}

// addRequestField adds the rows for a decoded JSON value, whose path is such as "pool.products.cad.cap".
func (e *Entry) addRequestField(table *ui.Section, path string, value any) {
	if object, ok := value.(map[string]any); ok {
		for _, name := range ui.SortedKeys(object) {
			e.addRequestField(table, humanize.JoinNonEmpty(".", path, name), object[name])
		}
		return
	}
	// Each named object in a list, such as a product, gets its own rows, and the list then gets none.
	// A list of quantities (objects with "n") stays in one row.
	itemsHaveRows := false
	items, _ := value.([]any)
	for _, item := range items {
		if object, ok := item.(map[string]any); ok && object["name"] != nil && object["n"] == nil {
			e.addRequestField(table, path+"."+formatJSON(object["name"]), object)
			itemsHaveRows = true
		}
	}
	if value == nil || itemsHaveRows {
		return
	}
	path = strings.TrimSuffix(path, "_ms")
	label, field := describeField(strings.TrimPrefix(path, "pool."))
	// A nested object's name is already part of the labels of its other fields.
	isNestedName := field == "name" && strings.Count(path, ".") >= 2
	if fieldLabel(field) != "" && !isNestedName {
		table.AddFact(strings.TrimSuffix(ui.Sentence(label), "."), e.formatValue(field, formatJSON(value)))
	}
}

// SpreadsheetRows describes the whole entry, as rows for a spreadsheet.
func (e *Entry) SpreadsheetRows(zone *time.Location) (lines [][]string) {
	add := func(text ui.Phrase, seat apiv1.AuditSeat, refused bool) {
		lines = append(lines, []string{
			e.row.Time.In(zone).Format(time.DateTime), e.Actor().String(), text.String(), seat.User,
			seat.Pool, seat.Product, humanize.YesNo(refused), humanize.FormatUint(e.row.Seq),
		})
	}
	if !e.isOnlyAboutSeats() {
		action := e.describeAction(len(e.row.Changes)) // with all of its changes
		pool := e.firstText("pool.name|result.pool.pool.name")
		add(action, apiv1.AuditSeat{Pool: pool}, e.row.Outcome != "ok")
	}
	for _, seat := range e.row.Seats {
		add(e.describeSeat(seat), seat, seat.Event == "refused")
	}
	return lines
}

// decodeValues returns the fields of an entry's request (its Subject), with those of its result below "result".
func decodeValues(row apiv1.AuditRow) map[string]any {
	values := decodeObject(row.Subject)
	values["result"] = decodeObject(row.Result)
	return values
}

func decodeObject(text json.RawMessage) map[string]any {
	object := map[string]any{}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&object) // an entry may have no subject or result
	return object
}

// firstValue returns the first non-empty value among alternative paths, such as "pool.name|result.pool".
func (e *Entry) firstValue(paths string) any {
	for path := range strings.SplitSeq(paths, "|") {
		var value any = e.values
		for step := range strings.SplitSeq(path, ".") {
			if list, ok := value.([]any); ok && len(list) == 1 {
				value = list[0]
			}
			inner, _ := value.(map[string]any)
			value = inner[step]
		}
		if value != nil && value != "" && value != any(false) {
			return value
		}
	}
	return nil
}

func (e *Entry) firstText(paths string) string { return formatJSON(e.firstValue(paths)) }

// formatJSON formats a decoded JSON value. A list of quantities reads "5 in primary, 2 in extranet".
func formatJSON(value any) string {
	switch x := value.(type) {
	case nil:
		return ""
	case []any:
		return humanize.AbbreviateList(ui.Map(x, formatJSON))
	case map[string]any:
		return formatJSONObject(x)
	}
	return fmt.Sprint(value)
}

// formatJSONObject formats a move of seats, a quantity, or the members of a group. It tells them apart by their fields.
func formatJSONObject(object map[string]any) string {
	field := func(name string) string { return formatJSON(object[name]) }
	_, hasSeats := object["seats"]
	switch {
	case hasSeats && object["to"] != nil: // "3 from pool a to pool b", or "3 unused to pool b"
		source := "unused"
		if object["from"] != nil {
			source = "from pool " + field("from")
		}
		return humanize.JoinNonEmpty(" ", field("seats"), source, "to pool "+field("to"))
	case object["name"] != nil: // "5 in primary"
		return cmp.Or(field("n"), "0") + " in " + field("name")
	}
	return humanize.JoinNonEmpty(", ", field("users"), field("machines"), field("networks"))
}
