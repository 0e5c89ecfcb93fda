// Code generated from api/spec by `make generate`. DO NOT EDIT.

package noun

import "github.com/licet/licet/api/apiv1"

// PriceConfigurationFields are the fields of [apiv1.PriceConfiguration].
var PriceConfigurationFields = Fields{
	{Name: "product", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "vendor", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "cents", Kind: KindNumber, Min: 0, Max: 100000000000, Required: true},
}

// GroupConfigurationFields are the fields of [apiv1.GroupConfiguration].
var GroupConfigurationFields = Fields{
	{Name: "synced", Kind: KindBool},
	{Name: "users", Kind: KindList, Min: 0, Max: 100000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}},
	{Name: "machines", Kind: KindList, Min: 0, Max: 100000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}},
	{Name: "networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}},
	{Name: "remove", Kind: KindObject, Fields: GroupMembersFields},
}

// QuotaConfigurationFields are the fields of [apiv1.QuotaConfiguration].
var QuotaConfigurationFields = Fields{
	{Name: "contract", Kind: KindContract, Min: 1, Max: 64, Required: true},
	{Name: "site", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "areas", Kind: KindMap, Min: 0, Max: 64, Of: &Field{Kind: KindNumber, Min: 0, Max: 1000000000}},
	{Name: "products", Kind: KindMap, Min: 0, Max: 64, Of: &Field{Kind: KindNumber, Min: 0, Max: 1000000000}},
}

// InstanceConfigurationFields are the fields of [apiv1.InstanceConfiguration].
var InstanceConfigurationFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "contract", Kind: KindContract, Min: 1, Max: 64, Required: true},
	{Name: "allocation", Kind: KindMap, Min: 0, Max: 64, Of: &Field{Kind: KindNumber, Min: 0, Max: 1000000000}},
	{Name: "follow", Kind: KindList, Min: 0, Max: 64, Of: &Field{Required: true, Kind: KindName, Min: 1, Max: 64}},
	{Name: "site", Kind: KindName, Min: 1, Max: 64, Flag: "`SITE` whose site operators may manage it; an empty SITE removes the site", Label: "Site", Hint: "Optional. The operators of this site can then manage it."},
	{Name: "note", Kind: KindNote, Min: 1, Max: 500, Flag: "a one-line note with this `TEXT`; an empty TEXT removes the note", Label: "Note"},
	{Name: "dormant_days", Kind: KindNumber, Min: 1, Max: 3650},
}

// TokenConfigurationFields are the fields of [apiv1.TokenConfiguration].
var TokenConfigurationFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "role", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "only", Kind: KindName, Min: 1, Max: 9},
	{Name: "person", Kind: KindLine, Min: 1, Max: 254},
	{Name: "site", Kind: KindName, Min: 1, Max: 64},
	{Name: "vendor", Kind: KindName, Min: 1, Max: 64},
	{Name: "instance", Kind: KindName, Min: 1, Max: 64},
	{Name: "contract", Kind: KindContract, Min: 1, Max: 64},
	{Name: "read_only", Kind: KindBool},
	{Name: "pools", Kind: KindList, Min: 1, Max: 64, Of: &Field{Required: true, Kind: KindNote, Min: 1, Max: 64}},
	{Name: "user", Kind: KindLine, Min: 1, Max: 254},
	{Name: "groups", Kind: KindList, Min: 1, Max: 64, Of: &Field{Required: true, Kind: KindGroup, Min: 1, Max: 64}},
	{Name: "sells_to", Kind: KindList, Min: 1, Max: 50, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}},
	{Name: "names", Kind: KindBool},
	{Name: "max_leases", Kind: KindNumber, Min: 0, Max: 1000000000},
	{Name: "max_tickets", Kind: KindNumber, Min: 0, Max: 1000000000},
	{Name: "max_head_start", Kind: KindNumber, Min: 1, Max: 2592000},
	{Name: "reports_faults", Kind: KindBool},
	{Name: "expires", Kind: KindTime, Min: 20, Max: 35},
	{Name: "id", Kind: KindNumber, Min: 1, Max: 9007199254740991},
	{Name: "recreate", Kind: KindBool},
}

// WebhookConfigurationFields are the fields of [apiv1.WebhookConfiguration].
var WebhookConfigurationFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "kinds", Kind: KindList, Min: 0, Max: 64, Of: &Field{Required: true, Kind: KindNote, Min: 1, Max: 64}},
	{Name: "url", Kind: KindNote, Min: 9, Max: 1000},
}

// GroupMembersFields are the fields of [apiv1.GroupMembers].
var GroupMembersFields = Fields{
	{Name: "users", Kind: KindList, Min: 0, Max: 100000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Users", Hint: "Login names or e-mail addresses, one per line."},
	{Name: "machines", Kind: KindList, Min: 0, Max: 100000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Machines", Hint: "For example ws-17, lab-* or *.lab.example."},
	{Name: "networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Networks", Hint: "For example 192.0.2.0/24."},
}

// GroupEditFields are the fields of [apiv1.GroupEdit].
var GroupEditFields = Fields{
	{Name: "add", Kind: KindObject, Fields: GroupMembersFields},
	{Name: "remove", Kind: KindObject, Fields: GroupMembersFields},
}

// InstanceCreationFields are the fields of [apiv1.InstanceCreation].
var InstanceCreationFields = Fields{
	{Name: "contract", Kind: KindContract, Min: 1, Max: 64, Required: true},
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "allocation", Kind: KindMap, Min: 1, Max: 64, Of: &Field{Kind: KindNumber, Min: 0, Max: 1000000000}, Required: true},
	{Name: "site", Kind: KindName, Min: 1, Max: 64, Flag: "`SITE` whose site operators may manage it; an empty SITE removes the site", Label: "Site", Hint: "Optional. The operators of this site can then manage it."},
	{Name: "note", Kind: KindNote, Min: 1, Max: 500, Flag: "a one-line note with this `TEXT`; an empty TEXT removes the note", Label: "Note"},
}

// InstanceChangeFields are the fields of [apiv1.InstanceChange].
var InstanceChangeFields = Fields{
	{Name: "allocation", Kind: KindMap, Min: 1, Max: 64, Of: &Field{Kind: KindNumber, Min: 0, Max: 1000000000}},
	{Name: "site", Kind: KindName, Min: 0, Max: 64, Flag: "`SITE` whose site operators may manage it; an empty SITE removes the site", Label: "Site", Hint: "Optional. The operators of this site can then manage it."},
	{Name: "note", Kind: KindNote, Min: 0, Max: 500, Flag: "a one-line note with this `TEXT`; an empty TEXT removes the note", Label: "Note"},
}

// RestrictionFields are the fields of [apiv1.Restriction].
var RestrictionFields = Fields{
	{Name: "include_domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed domains"},
	{Name: "exclude_domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Excluded domains"},
	{Name: "include_emails", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed e-mail addresses"},
	{Name: "exclude_emails", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Excluded e-mail addresses"},
	{Name: "include_users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed logins"},
	{Name: "exclude_users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Excluded logins"},
	{Name: "include_groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindGroup, Min: 1, Max: 254}, Label: "Allowed groups"},
	{Name: "exclude_groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindGroup, Min: 1, Max: 254}, Label: "Excluded groups"},
	{Name: "include_machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed hosts", Hint: "For example ws-17, lab-* or *.lab.example."},
	{Name: "exclude_machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Excluded hosts"},
	{Name: "include_networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed networks", Hint: "For example 192.0.2.0/24."},
	{Name: "exclude_networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Excluded networks"},
}

// GuestsFields are the fields of [apiv1.Guests].
var GuestsFields = Fields{
	{Name: "product", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Required: true},
}

// ReservationFields are the fields of [apiv1.Reservation].
var ReservationFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "seats", Kind: KindNumber, Min: 1, Max: 1000000000, Required: true},
	{Name: "users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these users", Hint: "One per line."},
	{Name: "domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these domains"},
	{Name: "groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindGroup, Min: 1, Max: 254}, Label: "For these groups"},
	{Name: "machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these hosts"},
	{Name: "networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these networks"},
}

// SeatLimitFields are the fields of [apiv1.SeatLimit].
var SeatLimitFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "seats", Kind: KindNumber, Min: 1, Max: 1000000000},
	{Name: "uses", Kind: KindNumber, Min: 1, Max: 1000000000, Label: "Uses a month"},
	{Name: "product", Kind: KindName, Min: 1, Max: 64},
	{Name: "each", Kind: KindName, Min: 1, Max: 7},
	{Name: "users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these users", Hint: "One per line."},
	{Name: "domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these domains"},
	{Name: "groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindGroup, Min: 1, Max: 254}, Label: "For these groups"},
	{Name: "machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these hosts"},
	{Name: "networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these networks"},
}

// PoolProductFields are the fields of [apiv1.PoolProduct].
var PoolProductFields = Fields{
	{Name: "cap", Kind: KindNumber, Min: 0, Max: 1000000000, Label: "Maximum seats of PRODUCT", Hint: "Leave empty to allow all seats of the pool."},
	{Name: "max_checkout_days", Kind: KindNumber, Min: 0, Max: 3650, Label: "Maximum days to borrow PRODUCT", Hint: "Leave empty to turn borrowing off."},
	{Name: "low_water", Kind: KindNumber, Min: 0, Max: 1000000000, Label: "Seats of PRODUCT that can't be borrowed", Hint: "These seats stay available to users who are online. Leave empty to let users borrow all seats."},
	{Name: "standby", Kind: KindMap, Min: 0, Max: 64, Of: &Field{Kind: KindNumber, Min: 0, Max: 1000}, Label: "Standby seats of PRODUCT", Hint: "For example lyon=3, paris=2. Users at these sites can start that many programs during a network outage. At other times, the seats are available to everybody."},
	{Name: "seat", Kind: KindName, Min: 1, Max: 64, Label: "What counts as one seat of PRODUCT", Hint: "Leave empty to follow the contract. To count more strictly, enter session or person_machine."},
	{Name: "sessions", Kind: KindNumber, Min: 0, Max: 10000, Label: "Maximum sessions per seat of PRODUCT", Hint: "Leave empty to follow the contract."},
	{Name: "idle_after", Kind: KindNumber, Min: 10, Max: 31622400, Label: "Idle timeout for PRODUCT", Hint: "For example 30 minutes. Leave empty to use the pool's idle timeout, below."},
	{Name: "restriction", Kind: KindObject, Fields: RestrictionFields},
	{Name: "borrow_restriction", Kind: KindObject, Fields: RestrictionFields},
	{Name: "reservations", Kind: KindList, Min: 0, Max: 64, Of: &Field{Required: true, Kind: KindObject, Fields: ReservationFields}},
}

// OwnSeatFields are the fields of [apiv1.OwnSeat].
var OwnSeatFields = Fields{
	{Name: "number", Kind: KindNumber, Min: 1, Max: 10000},
	{Name: "name", Kind: KindName, Min: 1, Max: 64},
	{Name: "values", Kind: KindMap, Min: 0, Max: 32, Of: &Field{Kind: KindNote, Min: 1, Max: 500}},
	{Name: "out_of_service", Kind: KindNote, Min: 0, Max: 500},
	{Name: "id", Kind: KindNumber, Min: 1, Max: 281474976710656},
}

// PoolDefinitionFields are the fields of [apiv1.PoolDefinition].
var PoolDefinitionFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "contract", Kind: KindContract, Min: 1, Max: 64, Required: true, Flag: "`CONTRACT` that the seats are charged to"},
	{Name: "more_contracts", Kind: KindList, Min: 0, Max: 255, Of: &Field{Required: true, Kind: KindContract, Min: 1, Max: 64}},
	{Name: "size", Kind: KindNumber, Min: 1, Max: 1000000000, Required: true, Flag: "allow `N` seats to be in use at once", Label: "Seats", Hint: "How many seats can be in use at once, across all products. If the products cost units, enter units.", About: []apiv1.Code{"contract_exhausted", "quantity_reached"}},
	{Name: "shared", Kind: KindBool, Flag: "allocate no seats to this pool; use the seats that the contract's other pools leave free", Label: "Use only seats that other pools leave free"},
	{Name: "valid_until", Kind: KindTime, Min: 20, Max: 35, Flag: "`TIME` when the pool expires, such as 30d, 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day", Label: "Expiry date", Hint: "Optional. The pool expires with its contract at the latest."},
	{Name: "follow", Kind: KindBool, Flag: "keep the pool's size, contracts and products equal to what you have bought", Label: "Follow the contracts"},
	{Name: "fixed", Kind: KindBool, Flag: "allow only operators to change the pool's size and expiry, or to delete it"},
	{Name: "site", Kind: KindName, Min: 1, Max: 64, Flag: "`SITE` whose site operators may manage it; an empty SITE removes the site", Label: "Site", Hint: "Optional. The operators of this site can then manage it."},
	{Name: "note", Kind: KindNote, Min: 1, Max: 500, Flag: "a one-line note with this `TEXT`; an empty TEXT removes the note", Label: "Note"},
	{Name: "order", Kind: KindNumber, Min: 0, Max: 1000000, Flag: "position `N` in the search order for requests that name no pool; 1 is tried first, 0 last", Label: "Position in the pool search order", Hint: "For programs that don't name a pool. Position 1 is tried first. Leave empty to try this pool last."},
	{Name: "products", Kind: KindMap, Min: 1, Max: 4000, Of: &Field{Kind: KindObject, Fields: PoolProductFields}, Required: true},
	{Name: "seats", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindObject, Fields: OwnSeatFields}},
	{Name: "restriction", Kind: KindObject, Fields: RestrictionFields},
	{Name: "guests", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindObject, Fields: GuestsFields}},
	{Name: "limits", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindObject, Fields: SeatLimitFields}},
	{Name: "trust_caller_groups", Kind: KindBool, Flag: "trust the groups that clients send; a new pool ignores them by default"},
	{Name: "login_domain", Kind: KindLine, Min: 1, Max: 254, Flag: "treat the login ann as the user ann@`DOMAIN`; an empty DOMAIN removes the setting"},
	{Name: "queue_limit", Kind: KindNumber, Min: 0, Max: 10000, Flag: "at most `N` requests may wait in the queue; 0 turns the queue off", Label: "Maximum queued requests", Hint: "Leave empty to turn the queue off.", Heading: "Queue"},
	{Name: "queue_limit_each", Kind: KindNumber, Min: 0, Max: 10000, Flag: "at most `N` requests per user may wait in the queue", Label: "Maximum queued requests per user", Hint: "Leave empty for no limit per user."},
	{Name: "pass_for", Kind: KindNumber, Min: 0, Max: 2592000, Flag: "let smaller requests overtake a queued request until it has waited for `DURATION`", Label: "Time that small requests may overtake a large one", Hint: "For example 10 minutes. Leave empty to serve the queue strictly in order."},
	{Name: "max_head_start", Kind: KindNumber, Min: 0, Max: 2592000, Flag: "maximum priority: an urgent request may be queued as if it had arrived up to `DURATION` earlier", Label: "Maximum priority for urgent requests", Hint: "An urgent request is queued as if it had arrived this much earlier, for example 30 minutes. Leave empty to allow a priority only for tokens that have their own maximum."},
	{Name: "offer_ttl", Kind: KindNumber, Min: 1, Max: 2592000, Label: "Time to claim an offered seat", Hint: "Leave empty for 1 minute."},
	{Name: "ticket_ttl", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "mail_offers", Kind: KindBool, Label: "E-mail users when it is their turn", Hint: "The time to claim an offered seat must then be at least 10 minutes."},
	{Name: "ttl_default", Kind: KindNumber, Min: 10, Max: 2592000, Label: "Time until a crashed program's seat is freed", Hint: "Leave empty for 5 minutes.", Heading: "When a program closes"},
	{Name: "ttl_min", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "ttl_max", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "linger", Kind: KindNumber, Min: 0, Max: 86400, Label: "Time that a checked-in seat is kept for its user", Hint: "For example 2 minutes. Leave empty to free the seat at once."},
	{Name: "ride_out", Kind: KindNumber, Min: 0, Max: 604800, Flag: "partition grace period: users at an isolated site keep their seats for `DURATION`; 0 turns it off", Label: "Time that users at an isolated site keep working", Hint: "For example 4 hours. If the site loses power, its seats stay in use for just as long. Leave empty to allow only a few minutes.", Heading: "During a network outage"},
	{Name: "idle_after", Kind: KindNumber, Min: 0, Max: 31622400, Flag: "reclaim a seat for a queued request once its program has been idle for `DURATION`; 0 turns this off", Label: "Idle timeout", Hint: "How long a program can go unused before it loses its seat, for example 30 minutes. The user is warned first. Leave empty to never reclaim seats.", Heading: "Idle seats"},
	{Name: "idle_always", Kind: KindBool, Flag: "reclaim idle seats even if nobody is waiting", Label: "Reclaim idle seats even if nobody is waiting"},
}

// SettingsChangeFields are the fields of [apiv1.SettingsChange].
var SettingsChangeFields = Fields{
	{Name: "operator_address", Kind: KindAddress, Min: 0, Max: 254, Flag: "e-mail address for notifications that aren't about a contract, such as an unreachable node; empty for none", Label: "E-mail address for cluster warnings"},
	{Name: "warn_percent", Kind: KindNumber, Min: 20, Max: 100, Flag: "send a notification when this percentage of an area or pool is in use", Label: "First warning at this usage (%)"},
	{Name: "alarm_percent", Kind: KindNumber, Min: 20, Max: 100, Flag: "send a second notification when this percentage is in use", Label: "Second warning at this usage (%)"},
	{Name: "offline_hours", Kind: KindNumber, Min: 1, Max: 8784, Flag: "how long an application with named users keeps working without reaching the cluster", Label: "Applications work offline for"},
	{Name: "usage_hours", Kind: KindNumber, Min: 1, Max: 87840, Flag: "how long the cluster keeps hourly usage statistics", Label: "Usage is kept for"},
	{Name: "retention_days", Kind: KindNumber, Min: 1, Max: 36500, Flag: "delete history on all nodes after this many days; 36500 keeps it forever", Label: "History is deleted after", Hint: "For example 90 days, 2 years or never. Older history is deleted immediately and permanently."},
	{Name: "pseudonym_days", Kind: KindNumber, Min: 0, Max: 36500, Flag: "show pseudonyms in reports after this many days; 0 means always, 36500 means never", Label: "Reports show pseudonyms after", Hint: "For example 90 days or never. With 0 days, reports always show pseudonyms."},
	{Name: "missed_per_thousand", Kind: KindNumber, Min: 0, Max: 500, Flag: "recommend enough seats that at most this many of a thousand users on a day go unserved", Label: "Target: unserved users per thousand", Hint: "A user is unserved if they get no seat within ten minutes. With 0, licet recommends enough seats for everybody."},
	{Name: "job_wait_minutes", Kind: KindNumber, Min: 0, Max: 10080, Flag: "recommend enough seats that jobs wait at most this long on average", Label: "Target: how long jobs may wait on average"},
	{Name: "currency", Kind: KindNote, Min: 1, Max: 8, Flag: "the currency of the prices, such as EUR", Label: "Currency of the prices"},
	{Name: "usage_limit", Kind: KindNumber, Min: 1000, Max: 10000000, Flag: "maximum number of hourly usage records that the cluster keeps", Label: "Maximum usage records"},
	{Name: "request_ttl_seconds", Kind: KindNumber, Min: 60, Max: 604800, Flag: "how long the cluster remembers the outcome of a request, for safe retries", Label: "Requests are remembered for"},
	{Name: "request_limit", Kind: KindNumber, Min: 1000, Max: 10000000, Flag: "maximum number of request outcomes that the cluster remembers", Label: "Maximum remembered requests"},
	{Name: "request_bytes", Kind: KindNumber, Min: 1048576, Max: 17179869184, Flag: "maximum total size of the request outcomes that the cluster remembers", Label: "Memory for remembered requests"},
	{Name: "login_domain", Kind: KindNote, Min: 0, Max: 253, Flag: "your company's e-mail domain, so that the login ann means ann@DOMAIN and nobody else; empty for none", Label: "Login domain"},
	{Name: "departments", Kind: KindNote, Min: 0, Max: 4000, Flag: "the groups that reports charge as departments, such as \"Design, Testing, dept-*\"; empty for none", Label: "Groups that are departments", Hint: "Separate the names with commas, as in Design, Testing, dept-*."},
}

// FieldWords has what the audit trail calls a field, by the field's name.
var FieldWords = map[string]string{
	"fixed":               "only operators may change the size and expiry date",
	"trust_caller_groups": "trust the groups sent by clients",
	"ticket_ttl":          "ticket timeout",
	"ttl_min":             "minimum lease time",
	"ttl_max":             "maximum lease time",
}

// fieldScales has the fields that are durations, by name.
var fieldScales = map[string]Scale{
	"pass_for":       {units: timeUnits, each: 1},
	"max_head_start": {units: timeUnits, each: 1},
	"offer_ttl":      {units: timeUnits, each: 1},
	"ticket_ttl":     {units: timeUnits, each: 1},
	"ttl_default":    {units: timeUnits, each: 1},
	"ttl_min":        {units: timeUnits, each: 1},
	"ttl_max":        {units: timeUnits, each: 1},
	"linger":         {units: timeUnits, each: 1},
	"ride_out":       {units: timeUnits, each: 1},
	"idle_after":     {units: timeUnits, each: 1},
}
