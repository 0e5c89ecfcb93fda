// Package seats is the part of the state machine that decides who gets a seat. [Tables] holds its data and answers
// queries, and [State] applies commands. Rule numbers such as K1 refer to docs/internals/rules.md.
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
// [State.EndLease] is the only way to end a lease. TestLifeOfASeat takes the whole path.
//
// # Terms
//
// These add to the manual's concepts.
//
//	ask          the checkout command of a request or a ticket
//	line         what a contract grants of one product: a bought quantity, and an overdraft on top of it
//	weight       what seats take of a pool: their number, or their cost if the product is priced in units of a line
//	promise      the part of a line that is set aside for a pool; a shared pool has none
//	stock        what each contract gives a pool that has several, or that counts units
//	charge       the record of which contracts some seats come from
//	source       what one contract can give a request; sources with the same cost form a group
//	holding      seats that several leases share, which are its sessions
//	invitation   an offer without seats, to join a holding
//	turn         a ticket's place in the queue
//	lane         the tickets of a pool that compete for the same seats
//	place        the hash under which a holding and the tickets that might join it are indexed
//	withdrawn    a lease that has ended for its holder, but keeps its seats while a program may be using them
//	lease clock  the clock by which leases and tickets expire; it stands still while the cluster has no leader
//
// # Rows and rules
//
// Rows are immutable, so a change stores an edited copy. Indexes and counts are derived from the rows.
//
// Old logs must replay unchanged, so HasRule guards each decision that has changed. Read it as true. Behaviour that
// only old logs need is in the files named _earlier.go, and so are the calls that begin with Wake.
//
// # Files
//
// A name stands for all files that begin with it.
//
//	tables, index, count             the data, what is derived from it, and loading it
//	checkout, claim, fit, choice     deciding a request, and choosing its pool
//	explain                          why a request is denied, or a ticket waits
//	source, charge, move, terms      what contracts can give, what they have given, and the vendor's terms
//	lease, expiry                    leases, and how they end
//	linger, idle, replacement        keeping a seat after check-in, reclaiming it, and replacing a lease
//	holding, project                 seats that several leases share
//	ticket, queue, settle            tickets, their order, and making offers
//	borrow                           seats for offline use
//	home_node, standby               working through a network partition
//	restore, risk                    leases across a restore, and seats that an operator frees early
//	pool, customer, site             defining pools, their access rules and free seats, and quotas
//	who, reservation, token          groups, limits and reserved seats, and the pools of API tokens
//	resource, monitored              shared resources, and pools that monitor another license server
//	change, denial, usage            what the audit trail and the reports learn about seats
package seats
