// Code generated from api/spec by `make generate`. DO NOT EDIT.

package pools

// poolFields are the plain settings of a pool, in the order in which they are checked.
var poolFields = []poolField{
	{name: "linger", least: 0, most: 86400, since: 0},
	{name: "ride_out", least: 0, most: 604800, since: 4},
	{name: "queue_limit", least: 0, most: 10000, since: 0},
	{name: "queue_limit_each", least: 0, most: 10000, since: 0},
	{name: "order", least: 0, most: 1000000, since: 4},
	{name: "pass_for", least: 0, most: 2592000, since: 4},
	{name: "max_head_start", least: 0, most: 2592000, since: 5},
	{name: "offer_ttl", least: 1, most: 2592000, since: 0},
	{name: "ticket_ttl", least: 10, most: 2592000, since: 0},
	{name: "shared", least: 0, most: 1, since: 0},
	{name: "mail_offers", least: 0, most: 1, since: 0},
	{name: "idle_always", least: 0, most: 1, since: 4},
}
