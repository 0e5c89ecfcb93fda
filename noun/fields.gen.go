// Code generated from api/spec by `make generate`. DO NOT EDIT.

package noun

import "github.com/licet/licet/api/apiv1"

// InstanceCreationFields are the fields of [apiv1.InstanceCreation].
var InstanceCreationFields = Fields{
	{Name: "contract", Kind: KindName, Min: 1, Max: 64, Required: true},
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
}

// ReservationFields are the fields of [apiv1.Reservation].
var ReservationFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true},
	{Name: "seats", Kind: KindNumber, Min: 1, Max: 1000000000, Required: true},
	{Name: "users", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these people", Hint: "One on each line."},
	{Name: "domains", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindLine, Min: 1, Max: 254}, Label: "For these domains"},
	{Name: "groups", Kind: KindList, Min: 0, Max: 1000, Of: &Field{Required: true, Kind: KindName, Min: 1, Max: 254}, Label: "For these groups"},
}

// PoolProductFields are the fields of [apiv1.PoolProduct].
var PoolProductFields = Fields{
	{Name: "cap", Kind: KindNumber, Min: 0, Max: 1000000000, Label: "Most seats of PRODUCT", Hint: "Empty: all seats of the pool."},
	{Name: "max_checkout_days", Kind: KindNumber, Min: 0, Max: 3650, Label: "Days for which PRODUCT may be borrowed", Hint: "Empty: nobody takes it offline."},
	{Name: "low_water", Kind: KindNumber, Min: 0, Max: 1000000000},
	{Name: "restriction", Kind: KindObject, Fields: RestrictionFields},
	{Name: "reservations", Kind: KindList, Min: 0, Max: 64, Of: &Field{Required: true, Kind: KindObject, Fields: ReservationFields}},
}

// PoolDefinitionFields are the fields of [apiv1.PoolDefinition].
var PoolDefinitionFields = Fields{
	{Name: "name", Kind: KindName, Min: 1, Max: 64, Required: true, Flag: "`NAME` of the pool"},
	{Name: "contract", Kind: KindName, Min: 1, Max: 64, Required: true, Flag: "`CONTRACT` of the pool"},
	{Name: "size", Kind: KindNumber, Min: 1, Max: 1000000000, Required: true, Flag: "`N` seats at a time", Label: "Seats", Hint: "How many can be in use at once, of all products together.", About: []apiv1.Code{"contract_exhausted", "quantity_reached"}},
	{Name: "shared", Kind: KindBool, Flag: "reserve no seats, but use those that the contract's other pools leave", Label: "Use only seats that other pools leave free"},
	{Name: "valid_until", Kind: KindTime, Min: 20, Max: 35, Flag: "`TIME` when the pool ends: 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day", Label: "Valid until", Hint: "Optional. The pool ends with its contract at the latest."},
	{Name: "site", Kind: KindName, Min: 1, Max: 64, Flag: "`SITE` whose site-operators may change it; an empty SITE removes it", Label: "Site", Hint: "Optional. The people who look after this site may then change it."},
	{Name: "note", Kind: KindNote, Min: 1, Max: 500, Flag: "one line of `TEXT` for people; an empty TEXT removes it", Label: "Note"},
	{Name: "products", Kind: KindMap, Min: 1, Max: 256, Of: &Field{Kind: KindObject, Fields: PoolProductFields}, Required: true},
	{Name: "restriction", Kind: KindObject, Fields: RestrictionFields},
	{Name: "queue_limit", Kind: KindNumber, Min: 0, Max: 10000, Flag: "at most `N` may wait in the queue", Label: "People who may wait", Hint: "Empty: there is no queue.", Heading: "Queue"},
	{Name: "queue_limit_each", Kind: KindNumber, Min: 0, Max: 10000, Flag: "at most `N` requests of one user may wait"},
	{Name: "offer_ttl", Kind: KindNumber, Min: 1, Max: 2592000, Label: "Seconds to take a seat that is offered", Hint: "Empty: 60."},
	{Name: "ticket_ttl", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "mail_offers", Kind: KindBool, Label: "Mail people when it is their turn", Hint: "They need at least 600 seconds then."},
	{Name: "ttl_default", Kind: KindNumber, Min: 10, Max: 2592000, Label: "Seconds until a crashed program's seat is free", Hint: "Empty: 300.", Heading: "When a program closes"},
	{Name: "ttl_min", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "ttl_max", Kind: KindNumber, Min: 10, Max: 2592000},
	{Name: "linger", Kind: KindNumber, Min: 0, Max: 86400, Label: "Seconds for which a returned seat stays with its user"},
}

// SettingsChangeFields are the fields of [apiv1.SettingsChange].
var SettingsChangeFields = Fields{
	{Name: "operator_address", Kind: KindAddress, Min: 0, Max: 254, Flag: "address for notices that concern no contract, such as a lost node; empty: nobody", Label: "Address for warnings about servers"},
	{Name: "warn_percent", Kind: KindNumber, Min: 20, Max: 100, Flag: "the cluster sends a notice when this share of an area or pool is in use", Label: "First warning at this percentage of use"},
	{Name: "alarm_percent", Kind: KindNumber, Min: 20, Max: 100, Flag: "the cluster sends a second notice at this share", Label: "Second warning at this percentage of use"},
	{Name: "offline_hours", Kind: KindNumber, Min: 1, Max: 8784, Flag: "how long an application with accounts works without the cluster", Label: "Hours for which applications work offline"},
	{Name: "usage_hours", Kind: KindNumber, Min: 1, Max: 87840, Flag: "how many hours of usage the cluster keeps", Label: "Hours for which usage is kept"},
	{Name: "retention_days", Kind: KindNumber, Min: 1, Max: 36500, Flag: "all nodes delete history after so many days; 36500 is never", Label: "Days after which history is deleted", Hint: "36500 is never. What is older is deleted at once, for good."},
	{Name: "pseudonym_days", Kind: KindNumber, Min: 0, Max: 36500, Flag: "reports show pseudonyms after so many days; 0 is always, 36500 is never", Label: "Days after which reports show pseudonyms", Hint: "Empty or 0 is always; 36500 is never."},
	{Name: "usage_limit", Kind: KindNumber, Min: 1000, Max: 10000000, Flag: "the most rows of usage that the cluster keeps", Label: "Most rows of usage"},
	{Name: "request_ttl_seconds", Kind: KindNumber, Min: 60, Max: 604800, Flag: "how long the cluster remembers the outcome of a request", Label: "Seconds for which requests are remembered"},
	{Name: "request_limit", Kind: KindNumber, Min: 1000, Max: 10000000, Flag: "the most outcomes that the cluster remembers", Label: "Most requests that are remembered"},
	{Name: "request_bytes", Kind: KindNumber, Min: 1048576, Max: 17179869184, Flag: "the most bytes of outcomes that the cluster remembers", Label: "Most bytes of remembered requests"},
}
