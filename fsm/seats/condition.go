package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
)

// This file lists the conditions that a checkout must pass, and checks them in order. Most checks are in
// condition_terms.go, condition_seats.go and condition_limits.go.
//
// If Ann asks for a seat in a full pool and queues, her request is checked in three phases. A condition's scope says in
// which of them it applies:
//
//	scope          at the checkout  while she waits  when she claims her seat  example
//	PhaseCheckout  yes              no               no                        a seat is free
//	phaseClaim     yes              no               yes                       the pool is active
//	phaseQueue     yes              yes              yes                       the contract is in force

// Request holds a checkout (Ask) while the conditions for granting it are checked (rule K1). Each check fills in fields
// for the later ones. A request that lacks only seats can wait in the queue as a ticket. When seats become free, the
// ticket gets an offer, which the user claims to get the lease.
type Request struct {
	// TicketID is the ticket whose offer the request claims, or for which it is checked again. It is 0 for a new
	// request.
	TicketID uint64
	Tables   *Tables
	Ask      *fsmpb.Checkout
	// resolvePool and resolveProduct look these up. If the pool has several contracts, contract is the best match.
	pool     *Pool
	contract *contracts.Contract
	product  *fsmpb.PoolProduct
	model    signed.Model
	// A holding is a seat that several leases share. holdingRef names the request's holding, if any. joinedHolding is
	// the open one that the request joins, or nil if it needs seats.
	holdingRef    holdingRef
	joinedHolding *Holding
	// reservation is the reservation that the request may use, or "".
	reservation string
	// reusedLease is the user's lingering lease (checked in, but still kept for them), or else the first lease that the
	// request replaces. Its seats count as free for this request.
	reusedLease *Lease
	// replacedLeases holds the leases that end when the new one begins (rule K9).
	replacedLeases []*Lease
	// replacedInOtherPool is the first replaced lease if that is in another pool. Its seats count as free in its
	// contracts.
	replacedInOtherPool *Lease
	// The fields from here to endsMs are only for borrows, which are leases for offline use.
	//
	// foundOwnBorrow is true if the request continues a borrow that licet has found on the same machine (rule K11).
	// skipBorrowSearch turns the search for such a borrow off.
	foundOwnBorrow, skipBorrowSearch bool
	// movesBorrow is true if the replaced borrow is on another machine, and so counts as returned (rule K13).
	movesBorrow bool
	// forgottenBorrowID is the id of a borrow that a restore has lost and that the request records again, or 0 (rule
	// K15).
	forgottenBorrowID uint64
	// restoredLogins are the other users who may use that borrow on its machine, if they are still known.
	restoredLogins []string
	// endsMs is when a borrow would end.
	endsMs int64
	// regainsMonitoredSeats is for a pool that mirrors another license server. It is true if that server still counts
	// the seats of reusedLease for this job, which then gets them even if none are free (rule O4).
	regainsMonitoredSeats bool
	// seats holds the seats that chooseSeats has found for the request.
	seats SeatCount
	// unitsPerSeat is the price of a seat in units, for the text of a denial. If it is 0, the price in r.contract
	// applies.
	unitsPerSeat uint64
	// ignoreLimits is true to ignore the pool's limits for users and groups.
	ignoreLimits bool
	// expiredTicket is the user's expired ticket, which the new ticket replaces. Only revision 0 of the
	// rules sets it.
	expiredTicket *Ticket
	phase         phase
	// apiToken is the caller's API token, or nil if it has no limits.
	apiToken *tokens.Token
}

// condition is one check that a checkout must pass.
type condition struct {
	name  string
	check func(*Request) *fsmpb.Refusal
	// blocksRest is true if the later conditions can't be checked after this one fails.
	blocksRest bool
	// scope selects the phases that check the condition, as in the table above.
	scope phase
}

// phase is the occasion on which a request's conditions are checked. As a scope, it includes the phases with lower
// values.
type phase int

const (
	// PhaseCheckout is the checkout itself. Only this phase checks whether seats are available.
	PhaseCheckout phase = iota
	// phaseClaim is the moment when an offer becomes a lease.
	phaseClaim
	// phaseQueue is the whole time that a ticket spends in the queue.
	phaseQueue
)

// conditions lists the conditions of rule K1 in the order of checking. The first failure gives the
// denial its code.
var conditions = []condition{
	{name: "pool", check: (*Request).resolvePool, scope: phaseQueue, blocksRest: true},
	{name: "contract", check: (*Request).checkContract, scope: phaseQueue},
	{name: "valid_until", check: (*Request).checkPoolExpiry, scope: phaseQueue},
	{name: "active", check: (*Request).checkActive, scope: phaseClaim},
	{name: "product", check: (*Request).resolveProduct, scope: phaseQueue, blocksRest: true},
	{name: "release", check: (*Request).checkRelease, scope: phaseQueue},
	{name: "restriction", check: (*Request).checkRestriction, scope: phaseQueue},
	{name: "model", check: (*Request).checkModel, scope: phaseQueue, blocksRest: true},
	{name: "ttl", check: (*Request).checkTTL, scope: phaseQueue},
	{name: "head_start", check: (*Request).checkPriority, scope: PhaseCheckout},
	{name: "borrow", check: (*Request).checkBorrow, scope: phaseQueue},
	{name: "replaces", check: (*Request).findReplacedLeases, scope: PhaseCheckout},
	{name: "project", check: (*Request).checkHolding, scope: phaseClaim, blocksRest: true},
	{name: "count", check: (*Request).checkCount, scope: PhaseCheckout},
	{name: "client_limit", check: (*Request).checkLeaseLimits, scope: phaseClaim},
	{name: "limit", check: (*Request).checkLimits, scope: phaseQueue},
	{name: "seats", check: (*Request).chooseSeats, scope: PhaseCheckout},
	{name: "queue", check: (*Request).yieldToQueue, scope: PhaseCheckout},
}

// queueConditions lists the checks that a request must pass, in order, to get a ticket (rules Q1,
// Q5).
var queueConditions = []func(*Request) *fsmpb.Refusal{
	(*Request).checkQueueLimit,
	(*Request).checkQueueLimitPerUser,
	(*Request).checkTokenTickets,
	(*Request).checkCustomerTickets,
}

// Decide checks the conditions of a phase and returns the first failure.
func (r *Request) Decide(at phase) *fsmpb.Refusal {
	r.phase = at
	originalAsk := r.Ask // a check may replace r.Ask
	for i := range conditions {
		if conditions[i].scope < at {
			continue
		}
		refusal := conditions[i].check(r)
		if refusal == nil {
			continue
		}
		if r.foundOwnBorrow && refusal.Code == string(refusals.LeaseNotReplaced) {
			// licet tried on its own to continue the machine's existing borrow, and can't. Start again as a new borrow.
			*r = Request{Tables: r.Tables, Ask: originalAsk, apiToken: r.apiToken, skipBorrowSearch: true}
			return r.Decide(at)
		}
		return r.restateInUnits(refusal)
	}
	return nil
}

// queueRefusal returns why a request can't get a ticket, or nil.
func (r *Request) queueRefusal() *fsmpb.Refusal { return r.firstRefusal(queueConditions...) }

func (r *Request) firstRefusal(checks ...func(*Request) *fsmpb.Refusal) *fsmpb.Refusal {
	for _, check := range checks {
		if refusal := check(r); refusal != nil {
			return refusal
		}
	}
	return nil
}

// resolveOpenPool checks the conditions that don't depend on who asks.
func (r *Request) resolveOpenPool() *fsmpb.Refusal {
	return r.firstRefusal(
		(*Request).resolvePool,
		(*Request).checkContract,
		(*Request).checkPoolExpiry,
		(*Request).checkActive,
		(*Request).resolveProduct)
}

// ticketRefusal returns why a pool could never serve a ticket, or nil if it could. It skips the
// count check for an offer, which already holds its seats (rule Q2).
func (t *Tables) ticketRefusal(p *Pool, ticket *Ticket) *fsmpb.Refusal {
	r := &Request{Tables: t, Ask: ticket.AskIn(p)}
	if refusal := cmp.Or(r.Decide(phaseQueue), t.priorityRefusal(p, ticket)); refusal != nil || ticket.Offered {
		return refusal
	}
	return r.checkCount()
}
