// Package roles defines who may do what. It has no data, and it doesn't authenticate anybody.
//
// A [Principal] is an authenticated caller, who has a [Role] and a [Scope]. The role is a named set of rights,
// and each route and each kind of command requires one [Right]. The scope narrows the role, for example to one
// site, one customer, some pools or one task.
//
// Authorisation takes two steps. [Principal.DenialReason] checks whether the caller has the right at all. Package fsm
// then checks whether the pool, instance or contract in question is within the scope, because that takes the
// state's data.
//
// [CheckRole] validates a role and a scope before they are given to a token, and [Principal.Actor] is the name
// under which the audit trail records a caller.
//
// Start with role.go, which lists the roles and their rights.
package roles
