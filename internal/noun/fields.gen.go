// Code generated from api/spec by `make generate`. DO NOT EDIT.

package noun

import "github.com/licet/licet/api/apiv1"

// GroupMembersFields are the fields of [apiv1.GroupMembers].
var GroupMembersFields = Fields{
	{Name: "users", Kind: KindList, Min: 0, Max: 10000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "People", Hint: "Logins or addresses, one on each line."},
	{Name: "machines", Kind: KindList, Min: 0, Max: 10000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Machines", Hint: "Such as ws-17, lab-* or *.lab.example."},
	{Name: "networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Networks", Hint: "Such as 192.0.2.0/24."},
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
	{Name: "site", Kind: KindName, Min: 1, Max: 64, Flag: "`SITE` whose site-operators may change it; an empty SITE removes it", Label: "Site", Hint: "Optional. The people who look after this site may then change it."},
	{Name: "note", Kind: KindNote, Min: 1, Max: 500, Flag: "one line of `TEXT` for people; an empty TEXT removes it", Label: "Note"},
}

// InstanceChangeFields are the fields of [apiv1.InstanceChange].
var InstanceChangeFields = Fields{
	{Name: "allocation", Kind: KindMap, Min: 1, Max: 64, Of: &Field{Kind: KindNumber, Min: 0, Max: 1000000000}},
	{Name: "site", Kind: KindName, Min: 0, Max: 64, Flag: "`SITE` whose site-operators may change it; an empty SITE removes it", Label: "Site", Hint: "Optional. The people who look after this site may then change it."},
	{Name: "note", Kind: KindNote, Min: 0, Max: 500, Flag: "one line of `TEXT` for people; an empty TEXT removes it", Label: "Note"},
}

// RestrictionFields are the fields of [apiv1.Restriction].
var RestrictionFields = Fields{
	{Name: "include_domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed domains"},
	{Name: "exclude_domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Domains that are kept out"},
	{Name: "include_emails", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed addresses"},
	{Name: "exclude_emails", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Addresses that are kept out"},
	{Name: "include_users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed logins"},
	{Name: "exclude_users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Logins that are kept out"},
	{Name: "include_groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindName, Min: 1, Max: 254}, Label: "Allowed groups"},
	{Name: "exclude_groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindName, Min: 1, Max: 254}, Label: "Groups that are kept out"},
	{Name: "include_machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed machines", Hint: "Such as ws-17, lab-* or *.lab.example."},
	{Name: "exclude_machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Machines that are kept out"},
	{Name: "include_networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Allowed networks", Hint: "Such as 192.0.2.0/24."},
	{Name: "exclude_networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "Networks that are kept out"},
}

// ReservationFields are the fields of [apiv1.Reservation].
var ReservationFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "seats", Kind: KindNumber, Min: 1, Max: 1000000000, Required: true},
	{Name: "users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these people", Hint: "One on each line."},
	{Name: "domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these domains"},
	{Name: "groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindName, Min: 1, Max: 254}, Label: "For these groups"},
	{Name: "machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these machines"},
	{Name: "networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these networks"},
}

// SeatLimitFields are the fields of [apiv1.SeatLimit].
var SeatLimitFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "seats", Kind: KindNumber, Min: 1, Max: 1000000000, Required: true},
	{Name: "product", Kind: KindName, Min: 1, Max: 64},
	{Name: "each", Kind: KindName, Min: 1, Max: 7},
	{Name: "users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these people", Hint: "One on each line."},
	{Name: "domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these domains"},
	{Name: "groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindName, Min: 1, Max: 254}, Label: "For these groups"},
	{Name: "machines", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these machines"},
	{Name: "networks", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these networks"},
}

// PoolProductFields are the fields of [apiv1.PoolProduct].
var PoolProductFields = Fields{
	{Name: "cap", Kind: KindNumber, Min: 0, Max: 1000000000, Label: "Most seats of PRODUCT", Hint: "Empty: all seats of the pool."},
	{Name: "max_checkout_days", Kind: KindNumber, Min: 0, Max: 3650, Label: "Days for which PRODUCT may be borrowed", Hint: "Empty: nobody takes it offline."},
	{Name: "low_water", Kind: KindNumber, Min: 0, Max: 1000000000, Label: "Seats of PRODUCT that nobody may borrow", Hint: "They stay for those who are online. Empty: all can be borrowed."},
	{Name: "seat", Kind: KindName, Min: 1, Max: 64, Label: "What counts as one seat of PRODUCT", Hint: "Empty: what the contract says. Stricter: session, or person_machine."},
	{Name: "sessions", Kind: KindNumber, Min: 0, Max: 10000, Label: "Most sessions for one seat of PRODUCT", Hint: "Empty: what the contract says."},
	{Name: "idle_after", Kind: KindNumber, Min: 10, Max: 31622400, Label: "An unused PRODUCT loses its seat after", Hint: "Such as 30 minutes. Empty: as for the pool, below."},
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
}

// PoolDefinitionFields are the fields of [apiv1.PoolDefinition].
var PoolDefinitionFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true, Flag: "`NAME` of the pool, as in earlier releases: pool create then makes an inactive pool without a queue"},
	{Name: "contract", Kind: KindContract, Min: 1, Max: 64, Required: true, Flag: "`CONTRACT` that the seats are charged to"},
	{Name: "more_contracts", Kind: KindList, Min: 0, Max: 15, Of: &Field{Required: true, Kind: KindContract, Min: 1, Max: 64}},
	{Name: "size", Kind: KindNumber, Min: 1, Max: 1000000000, Required: true, Flag: "`N` seats can be in use at once", Label: "Seats", Hint: "How many can be in use at once, of all products together. Units, if the products cost those.", About: []apiv1.Code{"contract_exhausted", "quantity_reached"}},
	{Name: "shared", Kind: KindBool, Flag: "reserve no seats, but use those that the contract's other pools leave", Label: "Use only seats that other pools leave free"},
	{Name: "valid_until", Kind: KindTime, Min: 20, Max: 35, Flag: "`TIME` when the pool ends: 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day", Label: "Valid until", Hint: "Optional. The pool ends with its contract at the latest."},
	{Name: "fixed", Kind: KindBool, Flag: "only operators may change its size and end, or delete it"},
	{Name: "site", Kind: KindName, Min: 1, Max: 64, Flag: "`SITE` whose site-operators may change it; an empty SITE removes it", Label: "Site", Hint: "Optional. The people who look after this site may then change it."},
	{Name: "note", Kind: KindNote, Min: 1, Max: 500, Flag: "one line of `TEXT` for people; an empty TEXT removes it", Label: "Note"},
	{Name: "order", Kind: KindNumber, Min: 0, Max: 1000000, Flag: "requests without a pool try it in place `N`, 1 first; 0 is last", Label: "Place in the order of pools", Hint: "For programs that name no pool: 1 is tried first. Empty: last."},
	{Name: "products", Kind: KindMap, Min: 1, Max: 256, Of: &Field{Kind: KindObject, Fields: PoolProductFields}, Required: true},
	{Name: "seats", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindObject, Fields: OwnSeatFields}},
	{Name: "restriction", Kind: KindObject, Fields: RestrictionFields},
	{Name: "limits", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindObject, Fields: SeatLimitFields}},
	{Name: "trust_caller_groups", Kind: KindBool, Flag: "trust the groups that clients send; a new pool doesn't"},
	{Name: "login_domain", Kind: KindLine, Min: 1, Max: 254, Flag: "the login ann is the person ann@`DOMAIN`; an empty DOMAIN removes it"},
	{Name: "queue_limit", Kind: KindNumber, Min: 0, Max: 10000, Flag: "at most `N` requests may wait in the queue; 0 turns the queue off", Label: "Requests that may wait", Hint: "Empty: there is no queue.", Heading: "Queue"},
	{Name: "queue_limit_each", Kind: KindNumber, Min: 0, Max: 10000, Flag: "at most `N` requests of one user may wait", Label: "Requests of one person that may wait", Hint: "Empty: as many as the queue has room for."},
	{Name: "pass_for", Kind: KindNumber, Min: 0, Max: 2592000, Flag: "smaller requests may pass a ticket until it has waited for `DURATION`", Label: "Small requests may pass a big one for", Hint: "Such as 10 minutes. Empty: strictly in order."},
	{Name: "max_head_start", Kind: KindNumber, Min: 0, Max: 2592000, Flag: "an urgent request may stand in the queue as if it had come up to `DURATION` earlier", Label: "Longest head start for urgent requests", Hint: "Such as 30 minutes. Empty: only for tokens that allow one."},
	{Name: "offer_ttl", Kind: KindNumber, Min: 1, Max: 2592000, Label: "Time to take a seat that is offered", Hint: "Empty: 1 minute."},
	{Name: "ticket_ttl", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "mail_offers", Kind: KindBool, Label: "Mail people when it is their turn", Hint: "They need at least 10 minutes then."},
	{Name: "ttl_default", Kind: KindNumber, Min: 10, Max: 2592000, Label: "A crashed program's seat is free after", Hint: "Empty: 5 minutes.", Heading: "When a program closes"},
	{Name: "ttl_min", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "ttl_max", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "linger", Kind: KindNumber, Min: 0, Max: 86400, Label: "A returned seat stays with its user for", Hint: "Such as 2 minutes. Empty: it is free at once."},
	{Name: "ride_out", Kind: KindNumber, Min: 0, Max: 604800, Flag: "partition grace period: users at an isolated site keep their seats for `DURATION`; 0 turns it off", Label: "People there keep working for", Hint: "Such as 4 hours. The price: if the site loses power, its seats stay taken that long. Empty: only for a few minutes.", Heading: "When a site is cut off"},
	{Name: "idle_after", Kind: KindNumber, Min: 0, Max: 31622400, Flag: "take a seat back when nobody has used its program for `DURATION` and somebody waits; 0 never does", Label: "An unused program loses its seat after", Hint: "Such as 30 minutes. Empty: never. The holder is warned first.", Heading: "Idle seats"},
	{Name: "idle_always", Kind: KindBool, Flag: "take idle seats back even if nobody waits", Label: "Take idle seats back even if nobody waits"},
}

// SettingsChangeFields are the fields of [apiv1.SettingsChange].
var SettingsChangeFields = Fields{
	{Name: "operator_address", Kind: KindAddress, Min: 0, Max: 254, Flag: "address for notices that concern no contract, such as a lost node; empty: nobody", Label: "Address for warnings about servers"},
	{Name: "warn_percent", Kind: KindNumber, Min: 20, Max: 100, Flag: "the cluster sends a notice when this share of an area or pool is in use", Label: "First warning at this percentage of use"},
	{Name: "alarm_percent", Kind: KindNumber, Min: 20, Max: 100, Flag: "the cluster sends a second notice at this share", Label: "Second warning at this percentage of use"},
	{Name: "offline_hours", Kind: KindNumber, Min: 1, Max: 8784, Flag: "how long an application with accounts works without the cluster", Label: "Applications work offline for"},
	{Name: "usage_hours", Kind: KindNumber, Min: 1, Max: 87840, Flag: "how many hours of usage the cluster keeps", Label: "Usage is kept for"},
	{Name: "retention_days", Kind: KindNumber, Min: 1, Max: 36500, Flag: "all nodes delete history after so many days; 36500 is never", Label: "History is deleted after", Hint: "Such as 90 days, 2 years or never. What is older is deleted at once, for good."},
	{Name: "pseudonym_days", Kind: KindNumber, Min: 0, Max: 36500, Flag: "reports show pseudonyms after so many days; 0 is always, 36500 is never", Label: "Reports show pseudonyms after", Hint: "Such as 90 days or never. With 0 days they always do."},
	{Name: "missed_per_thousand", Kind: KindNumber, Min: 0, Max: 500, Flag: "verdicts advise enough seats that at most so many needs in a thousand are missed", Label: "Target: needs in a thousand that may be missed", Hint: "A need is missed if it gets no seat within ten minutes. With 0, verdicts advise seats for everybody."},
	{Name: "job_wait_minutes", Kind: KindNumber, Min: 0, Max: 10080, Flag: "verdicts advise enough seats that jobs wait at most so long on average", Label: "Target: how long jobs may wait on average"},
	{Name: "currency", Kind: KindNote, Min: 1, Max: 8, Flag: "the currency of the prices, such as EUR", Label: "Currency of the prices"},
	{Name: "usage_limit", Kind: KindNumber, Min: 1000, Max: 10000000, Flag: "the most rows of usage that the cluster keeps", Label: "Most rows of usage"},
	{Name: "request_ttl_seconds", Kind: KindNumber, Min: 60, Max: 604800, Flag: "how long the cluster remembers the outcome of a request", Label: "Requests are remembered for"},
	{Name: "request_limit", Kind: KindNumber, Min: 1000, Max: 10000000, Flag: "the most outcomes that the cluster remembers", Label: "Most requests that are remembered"},
	{Name: "request_bytes", Kind: KindNumber, Min: 1048576, Max: 17179869184, Flag: "the most bytes of outcomes that the cluster remembers", Label: "Memory for remembered requests"},
}
