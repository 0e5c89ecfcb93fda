// Package seats is the part of the state machine that decides who gets a seat. The data is in the packages groups,
// pools, usage, leases and queue, which answer queries and define their terms. Rule numbers such as K1 refer to
// docs/internals/rules.md. It is not a stable API.
//
// # Deciding a request
//
// [Tables.Decide] is the one answer to whether a [Request] gets seats:
//
//  1. Resolve (claim.go) looks up what the request refers to, and gives a [Claim], which doesn't change.
//  2. Fit (fit.go) checks the claim's conditions. It changes nothing, and gives a placement or the obstacles.
//  3. Commit (checkout.go) turns the placement into a lease, or into an offer for a ticket.
//
// A checkout reports the first obstacle, and an explanation all of them. The choice of a pool compares decisions, and
// the count of free seats is the largest request that fits. A command only marks the queues that it affects, and
// [State.FinishCommand] serves them, with the search for seats that a checkout uses (fit_seats.go).
// TestLifeOfASeat takes the whole path.
//
// A source is what one contract can give a request. Sources with the same cost form a group.
//
// # Rows and rules
//
// Rows are immutable, so a change stores an edited copy: with [State.PutLease], [State.PutHolding], [State.PutTicket]
// or [State.ReplacePool]. They keep all that is derived from the row (put.go). [State.EndLease] ends a lease.
//
// Old logs must replay unchanged, so HasRule guards each decision that has changed. Read it as true. Behaviour that
// only old logs need is in the files named _earlier.go. Calls that begin with Wake do nothing under today's rules.
//
// # Files
//
// A name stands for all files that begin with it.
//
//	checkout, claim, fit, choice  deciding a request, and choosing its pool
//	explain                       why a request is denied, or a ticket waits
//	source, charge, move, terms   what contracts can give, what they have given, and the vendor's terms
//	lease, expiry, block          granting and ending leases
//	linger, idle, replacement     keeping a seat after check-in, reclaiming it, and replacing a lease
//	holding, project              seats that several leases share
//	ticket, queue, settle         queueing a request, what tickets hold back, and making offers
//	borrow                        seats for offline use
//	home_node, standby            working through a network partition
//	restore, risk                 leases across a restore, and seats that an operator frees early
//	pool, customer, group         changing pools and groups, and a pool's free seats
//	limit, reservation            limits and reserved seats in a decision
//	resource, monitored           choosing shared resources, and pools that monitor another license server
//	change                        what the audit trail learns about seats
package seats
