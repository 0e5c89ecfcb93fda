package console

// deed is the sentence for a kind of audit row. The first one whose condition holds is used.
type deed struct {
	kind, when string
	// verb has the past and the infinitive, as a row may be a refusal. what is a template for compose.
	verb, what string
	// tellsAll: the row's changes would only repeat the sentence.
	tellsAll bool
}

// Fragments that several templates share.
const (
	thePool     = "{pool:pool.name|result.pool.pool.name}"
	theInstance = "{instance:serial|result.serial|result.instance.serial|result.account.serial}"
	byScim      = ", at the SCIM address of {scim_area}"
	theAccount  = "user {person:name|result.account.name} on " + theInstance
	theContract = "{contract:contract|result.contract}"
	theGroup    = "{group:group|result.group}[ of customer {customer}]"
	members     = "[, adding {result.added|add}][, removing {result.removed|remove}]"
	theRole     = "[ {role}][ for {scope.only}][ at site {scope.site}][ for customer {scope.customer}]"

	// expiryBeyondSeats are the results of an expiry that are not about single seats.
	expiryBeyondSeats = "result.contracts|result.pools|result.renewed|result.lines|result.dormant|" +
		"result.activated|result.moved"
	noteworthyExpiry = expiryBeyondSeats + "|result.leases|result.offers|result.tickets"
)

// deeds has a sentence for every kind of command. seatEvents describes the entries about seats.
var deeds = []deed{
	{kind: "initialise", verb: "created/create", what: "the cluster"},
	{kind: "adopt_rules", verb: "finalised/finalise", what: "the upgrade"},
	{kind: "recount", verb: "corrected/correct", what: "counters that a node had found to be wrong"},
	{kind: "put_settings", verb: "changed/change", what: "the settings"},
	{kind: "set_clock", verb: "corrected/correct", what: "the cluster's clock[ from {time:from_ms}][ to {time:to_ms}]"},
	{
		kind: "note_setback", verb: "detected/detect",
		what: "that the cluster had been rolled back to an older copy of its data",
	},
	{kind: "restore_backup", verb: "restored/restore", what: "a backup"},
	{kind: "stage_restoration", verb: "uploaded/upload", what: "part of a backup"},
	{kind: "complete_restoration", verb: "restored/restore", what: "a backup"},
	{kind: "declare_dark", verb: "marked/mark", what: "site {site} as down[; seats freed: {result.seats}]"},
	{
		kind: "expire", when: noteworthyExpiry, verb: "ran/run",
		what: "scheduled tasks[; contracts expired: {result.contracts}]" +
			"[; pools expired: {result.pools}][; renewals that took effect: {result.renewed}]" +
			"[; contracts whose extra seats started or expired: {result.lines}]" +
			"[; instances where dormant users were blocked: {count:result.dormant}]" +
			"[; instances where waiting users got licenses: {count:result.activated}]" +
			"[; seats moved to another contract: {result.moved}][; leases expired: {count:result.leases}]" +
			"[; offers expired: {count:result.offers}][; tickets expired: {count:result.tickets}]",
	},
	{kind: "expire", verb: "checked/check", what: "for scheduled tasks"},

	{kind: "admit_vendor", verb: "added/add", what: "the vendor {name|result.name}"},
	{kind: "rename_vendor", verb: "renamed/rename", what: "the vendor {name} to {to}"},
	{kind: "remove_vendor", verb: "removed/remove", what: "the vendor {name}"},
	{
		kind: "change_customer", when: "result.event_ignored", verb: "sent/send",
		what: "an outdated suspension or resumption for the customer {customer}, which was ignored",
	},
	// The numbers are those of fsmpb.CustomerState.
	{kind: "change_customer", when: "state=2", verb: "suspended/suspend", what: "the customer {customer}"},
	{kind: "change_customer", when: "state=1", verb: "resumed/resume", what: "the customer {customer}"},
	{kind: "change_customer", when: "state=3", verb: "removed/remove", what: "the customer {customer}"},
	{kind: "change_customer", verb: "changed/change", what: "the customer {customer}[, now called {name}]"},
	{
		kind: "change_vendor_keys",
		verb: "changed/change",
		what: "a vendor's keys[, adding {result.added.name}][, revoking {result.revoked.name}]",
	},
	{kind: "put_contract", when: "changes", verb: "loaded/load", what: "a new revision of {contract:id}"},
	{kind: "put_contract", verb: "loaded/load", what: "{contract:id}[, revision {revision}]"},
	{kind: "set_responsible", verb: "changed/change", what: "the contact address of " + theContract},
	{
		kind: "put_share", when: "remove", verb: "removed/remove",
		what: "the quota of site {share.site} in {contract:share.contract}",
	},
	{
		kind: "put_share", verb: "set/set",
		what: "the quota[ of site {share.site|result.site}] in {contract:share.contract|result.contract}",
	},
	{
		kind: "open_license_request",
		verb: "asked/ask",
		what: "the vendor of " + theContract +
			" for more[: {seats} seats][ of {product}][ in {area}][, moved from {from}]",
	},
	{
		kind: "close_license_request", when: "withdrawn",
		verb: "withdrew/withdraw", what: "request {id} to the vendor[, with the note “{note}”]",
	},
	{
		kind: "close_license_request", verb: "rejected/reject",
		what: "request {id|result.id} to the vendor[, with the note “{note}”]",
	},

	{
		kind: "create_instance",
		when: "result.instance",
		verb: "created/create",
		what: theInstance + " of {contract:result.instance.contract}[, with users: {result.instance.allocation}]",
	},
	{kind: "create_instance", verb: "created/create", what: "an instance[ {name}] of " + theContract},
	{kind: "resize_instance", verb: "changed/change", what: theInstance},
	{kind: "remove_instance", verb: "removed/remove", what: theInstance + "[ ({result.instance.name})]"},
	{kind: "replace_license_key", verb: "replaced/replace", what: "the license key of " + theInstance},
	{
		kind: "activate_instance", verb: "activated/activate",
		what: theInstance + "[ from {sender}][, which reported users: {active}]",
	},
	{kind: "add_reported", verb: "counted/count", what: "one more user in {area} on " + theInstance},
	{kind: "forget_report", verb: "discarded/discard", what: "the user counts that " + theInstance + " had reported"},

	{kind: "create_account", verb: "created/create", what: theAccount + "[, in {area}]"},
	{kind: "block_account", when: "scim_area", verb: "deactivated/deactivate", what: theAccount + byScim},
	{kind: "unblock_account", when: "scim_area", verb: "enabled/enable", what: theAccount + byScim},
	{kind: "delete_account", when: "scim_area", verb: "deleted/delete", what: theAccount + byScim},
	{kind: "block_account", verb: "blocked/block", what: theAccount},
	{kind: "unblock_account", verb: "unblocked/unblock", what: theAccount},
	{kind: "move_account", verb: "moved/move", what: theAccount},
	{kind: "rename_account", verb: "renamed/rename", what: theAccount + " to {person:new_name}", tellsAll: true},
	{kind: "delete_account", verb: "deleted/delete", what: theAccount},
	{kind: "put_profile", verb: "updated/update", what: "the names and addresses of " + theAccount},
	{kind: "note_login", verb: "recorded/record", what: "a login by " + theAccount},
	{
		kind: "import_accounts", verb: "imported/import",
		what: "users into " + theInstance + "[; active: {result.active}][; blocked: {result.blocked}]",
	},
	{
		kind: "sync_accounts", verb: "synchronised/synchronise",
		what: theInstance + " with a directory[; active: {result.active}][; no longer listed: {result.missing}]",
	},
	{kind: "stage_accounts", verb: "uploaded/upload", what: "part of a user list for " + theInstance},
	{kind: "drop_staged", verb: "discarded/discard", what: "a user list for " + theInstance},
	{
		kind: "block_dormant", verb: "blocked/block",
		what: "the users on " + theInstance + " who hadn't logged in for {days:days}[: {result.names}]",
	},
	{kind: "exempt_account", verb: "changed/change", what: "whether " + theAccount + " is exempt from being blocked as dormant"},
	{kind: "put_dormancy_rule", verb: "changed/change", what: theInstance},
	{kind: "block_person", when: "lift", verb: "unblocked/unblock", what: "{person:user}[ at customer {customer}]"},
	{
		kind: "block_person", verb: "blocked/block",
		what: "{person:user} in all pools and instances[ of customer {customer}][; leases revoked: {result.leases}]" +
			"[; tokens revoked: {count:result.tokens}][; reservations ended in: {result.unreserved}]",
	},
	{kind: "forget_person", verb: "erased/erase", what: "a person's data"},

	{kind: "put_pool", when: "create", verb: "created/create", what: thePool + "[ of size {pool.size}] from {contract:pool.contract}"},
	{kind: "put_pool", when: "changes", verb: "changed/change", what: thePool},
	{kind: "put_pool", verb: "saved/save", what: thePool},
	{kind: "put_pools", verb: "applied/apply", what: "pool definitions"},
	{kind: "activate_pool", when: "active", verb: "activated/activate", what: "{pool:pool}", tellsAll: true},
	{kind: "activate_pool", verb: "deactivated/deactivate", what: "{pool:pool}", tellsAll: true},
	{kind: "delete_pool", verb: "deleted/delete", what: "{pool:pool}"},
	{kind: "move_seats", verb: "moved/move", what: "seats[ of {product}][ ({moves})]"},
	{kind: "observe", verb: "reported/report", what: "the status of a monitored license server[, {result.server}]"},
	{kind: "change_group", when: "delete", verb: "deleted/delete", what: theGroup},
	{kind: "change_group", verb: "changed/change", what: theGroup + members},

	{
		kind: "checkout", verb: "requested/request",
		what: "a seat[ of {product|result.lease.product}] for {person:user|result.lease.user}[ on {client}]",
	},
	{kind: "renew", verb: "renewed/renew", what: "{seat:lease}"},
	{kind: "check_in", verb: "checked/check", what: "in {seat:lease}"},
	{kind: "confirm_borrow", verb: "presented/present", what: "a borrowed seat"},
	{kind: "return_borrow", verb: "returned/return", what: "a borrowed seat"},
	{kind: "revoke", when: "force", verb: "revoked/revoke", what: "{seat:lease} by force[, with the note “{reason}”]"},
	{kind: "revoke", verb: "revoked/revoke", what: "{seat:lease}[, with the note “{reason}”]"},
	{kind: "convert_project", verb: "converted/convert", what: "project {project} in {pool:pool} to {product}"},
	{kind: "keep_ticket", verb: "kept/keep", what: "a place in a queue"},
	{kind: "claim_offer", verb: "claimed/claim", what: "an offered seat"},
	{kind: "leave_queue", verb: "left/leave", what: "a queue"},
	{kind: "bulk", verb: "sent/send", what: "a batch of seat requests"},

	{kind: "create_token", when: "person", verb: "assigned/assign", what: "{person:person} the role" + theRole},
	{
		kind: "create_token", verb: "created/create",
		what: "a token[ {name}] with the role" + theRole + "[, for pools {scope.pools}][, for {scope.user}]",
	},
	{
		kind: "revoke_token", when: "person",
		verb: "removed/remove", what: "the role" + theRole + " from {person:person}",
	},
	{kind: "revoke_token", verb: "revoked/revoke", what: "token {name|token}"},
	{kind: "limit_token", verb: "changed/change", what: "token {result.name|token}"},
	{kind: "keep_standby", verb: "released/release", what: "standby seats"},
	{kind: "report_outage", verb: "recorded/record", what: "the requests during a network outage"},
	{kind: "note_token_uses", verb: "recorded/record", what: "which tokens were used"},
	{kind: "add_signing_key", verb: "added/add", what: "a new signing key to the cluster"},
	{kind: "retire_signing_key", verb: "retired/retire", what: "the signing key {key}"},
	{kind: "export_signing_key", verb: "exported/export", what: "the signing key"},

	{kind: "note_access", when: "what=backup", verb: "took/take", what: "a backup[ on node {of}]"},
	{kind: "note_access", when: "what=account_export", verb: "downloaded/download", what: "the users of {of}"},
	{kind: "note_access", when: "what=audit_export", verb: "downloaded/download", what: "the audit trail"},
	{kind: "note_access", when: "what=audit_names", verb: "read/read", what: "names in the audit trail"},
	{kind: "note_access", when: "what=license_key", verb: "read/read", what: "the license key of {of}"},
	{kind: "note_access", when: "what=report_names", verb: "read/read", what: "the {of} report with names"},
	{kind: "note_access", when: "what=person", verb: "downloaded/download", what: "a person's data"},
	{kind: "note_access", when: "what=customer_export", verb: "downloaded/download", what: "the data of customer {of}"},
	{kind: "note_access", when: "what=join_token", verb: "created/create", what: "a join command for node {of}"},
	{kind: "note_access", verb: "read/read", what: "confidential data"},

	{kind: "put_webhook", verb: "saved/save", what: "the webhook {name}"},
	{kind: "delete_webhook", verb: "removed/remove", what: "the webhook {name}"},
	{kind: "test_notice", verb: "sent/send", what: "a test notification[ to {address}][ to the webhook {webhook}]"},
	{kind: "resend_delivery", verb: "resent/resend", what: "notification {delivery}"},
	{kind: "post_notices", verb: "queued/queue", what: "notifications"},
	{kind: "note_delivery", when: "delivered", verb: "delivered/deliver", what: "notification {delivery}"},
	{kind: "note_delivery", verb: "failed/fail", what: "to deliver notification {delivery}[: {reason}]"},
}
