// Package seats is the part of the state machine that decides who gets a seat. [Tables] holds its data and answers
// queries, and [State] applies commands. Rule numbers such as K1 refer to docs/internals/rules.md.
//
// # Concepts
//
// A [Pool] grants seats of the products of one or more contracts. A checkout, often called an ask in the code, gets
// a [Lease], a denial, or a [Ticket] in the pool's queue. A ticket becomes an offer when seats are kept for it.
// Leases that share a seat, such as the sessions of one person or project, belong to a [Holding]. Each seat is charged
// to a contract, and some products take several units per seat. A pool with several contracts or with units has a
// stock: the list of how many seats or units each contract has allocated to the pool.
//
// Rows are immutable, so a change stores an edited copy. Indexes and counts ([PoolUse], [LineUse]) are derived from
// the rows. Old logs must replay unchanged, so a call of HasRule guards each decision that has changed.
//
// # One checkout, step by step
//
//  1. Request. [State.Checkout] validates the command with [normaliseCheckout], and puts it into a [Request].
//  2. Choice of pool. If the checkout names no pool, checkoutInAnyPool calls [State.choosePool], which tries the next
//     two steps in each candidate without granting anything. The checkout starts again in the best pool.
//  3. Conditions. [Request.Decide] runs the checks that the table conditions lists. The first failure is the denial.
//     The last two checks are chooseSeats, and yieldToQueue, which leaves earlier tickets the seats that they wait for.
//  4. Choice of contract. chooseSeats calls [Tables.FitSeats]. There, usableSources lists what each contract has,
//     fitPool and contractShortage check the limits of the pool and the contracts, and chargeFor picks the contracts.
//  5. Lease. If all conditions hold, grant calls createLease, and then addLease or, for a shared seat, addSession.
//     Finally, storeLease stores the row, and updates the indexes (indexLease) and the counts (changeUse).
//  6. Ticket. If only seats are lacking and the request wants to wait (mayWait), enqueue creates a ticket instead.
//     The client keeps it alive with [State.KeepTicket].
//  7. Offer and claim. When seats come free, step 10 keeps them for the ticket. [State.ClaimOffer] then checks the
//     conditions that may have changed, deletes the ticket, and calls createLease with the offered seats.
//  8. Renewal. [State.Renew] checks the handle (leaseOfHolder), and moves the end of the lease.
//  9. Check-in or expiry. [State.CheckIn] ends the lease or lets it linger. If a lease is not renewed in time, the
//     Expire command of package fsm calls [State.ExpireLeaseOrTicket]. Every end of a lease leads to [State.EndLease],
//     which frees the seats once no program can be using them.
//  10. Serving the queues. A command only marks the pools that it changes ([State.MarkPoolChanged]). Afterwards,
//     package fsm calls [State.FinishCommand], which runs [State.ServeQueues]. While queueScan.nextServable finds a
//     ticket for which FitSeats has seats, makeOffer keeps them for it. WakePool matters only under earlier rules.
//
// Along the way, the [ChangeRecorder] adds each change to the command's outcome. TestLifeOfASeat takes this path.
//
// # Files
//
// A name stands for all files that begin with it.
//
//	tables, index, count, snapshot   the data, what is derived from it, and loading it
//	checkout, condition, choice      deciding a request, and choosing its pool
//	fit, source, free                finding free seats, and charging them to contracts
//	move, terms                      moving seats between contracts, and the vendor's terms
//	lease, expiry                    leases, their expiry, and why they ended
//	linger, idle, replacement        keeping a seat after check-in, reclaiming it, and replacing a lease
//	holding, project                 seats that several leases share
//	ticket, queue, settle            tickets, their order, and making offers
//	borrow                           seats for offline use
//	home_node                        home nodes, which extend leases during a network partition
//	standby                          seats that a node holds, to grant them during a network partition
//	pool, customer, site             defining pools, what they have of their contracts, and quotas
//	who                              groups, access rules and limits
//	resource                         shared resources, such as test rigs
//	monitored                        pools that monitor another license server
//	change, usage                    what the audit trail and the reports learn about seats
package seats
