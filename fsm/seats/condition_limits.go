package seats

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
)

// A checkout gets a lease if a seat is free, and may otherwise get a ticket, which is a place in the pool's queue. This
// file limits the number of both, whatever the number of seats:
//
//	limit of           tickets                 leases
//	a pool             checkQueueLimit
//	a user in a pool   checkQueueLimitPerUser
//	a hosted customer  checkCustomerTickets    checkSessionQuota
//	an API token       checkTokenTickets       checkLeaseLimits
//
// A hosted customer shares a vendor's cluster with others, and has quotas so that they can't overload it. QuotasApplyTo
// gets an empty Scope in place of the sender's, so that the answer doesn't depend on who asks.
//
// r.expiredTicket is always nil today, and serves only to replay log entries from revision 0 of the rules. There, a
// user could ask again while their expired ticket was still stored and counted as waiting. The new ticket then replaced
// it, and needed no room of its own.

func (r *Request) checkQueueLimit() *fsmpb.Refusal {
	tickets := r.Tables.UseOf(r.pool).Waiting
	if r.expiredTicket.IsWaiting() {
		tickets-- // the new ticket takes its place
	}
	if tickets < uint64(r.pool.QueueLimit) {
		return nil
	}
	return r.queueFullRefusal(tickets, uint64(r.pool.QueueLimit))
}

func (r *Request) queueFullRefusal(tickets, limit uint64, more ...any) *fsmpb.Refusal {
	total := r.Tables.UseOf(r.pool)
	return refusals.New(refusals.QueueFull, append([]any{
		"pool", r.pool.Name, "product", r.product.Name, "ahead", tickets, "limit", limit,
		"asked", r.Ask.Count, "used", total.Used, "offered", total.Offered,
	}, more...)...)
}

func (r *Request) checkQueueLimitPerUser() *fsmpb.Refusal {
	maximum := int(r.pool.QueueLimitEach)
	if maximum == 0 {
		return nil
	}
	tickets := lists.Where(r.Tables.ticketsOfUser(r.pool, r.Ask.User), r.Tables.ticketAlive)
	if len(lists.UpTo(maximum, tickets)) < maximum {
		return nil
	}
	return refusals.New(refusals.UserQueueFull,
		"user", r.Ask.User, "pool", r.pool.Name, "tickets", int64(maximum), "limit", int64(maximum))
}

// checkCustomerTickets limits the total length of a customer's queues. A ticket counts in each queue in which it
// waits. The denial is that of a full queue, so that jobs try again and reports count the request.
func (r *Request) checkCustomerTickets() *fsmpb.Refusal {
	customer := r.contract.Customer()
	wholeClusterIsBelowQuota := r.Tables.WaitingTickets.Keys.Len() < contracts.MaxCustomerTickets
	if wholeClusterIsBelowQuota || !r.Tables.QuotasApplyTo(customer, roles.Scope{}) {
		return nil
	}
	var waiting uint64
	for _, p := range r.Tables.CustomerPools(customer) {
		waiting += r.Tables.UseOf(p).Waiting
	}
	if waiting < contracts.MaxCustomerTickets {
		return nil
	}
	return r.queueFullRefusal(waiting, contracts.MaxCustomerTickets, "of", "customer")
}

// checkTokenTickets checks the ticket limit of the caller's API token.
func (r *Request) checkTokenTickets() *fsmpb.Refusal {
	if r.apiToken == nil {
		return nil
	}
	held, _ := r.Tables.tokenTickets.Get(r.apiToken.ID)
	replacesTicket := r.expiredTicket != nil && r.expiredTicket.apiToken == r.apiToken.ID
	return r.apiToken.CheckLimit("tickets", held, replacesTicket, r.apiToken.MaxTickets)
}

// checkLeaseLimits checks that the customer and the caller's API token may have one more lease. It runs for a checkout,
// and again when a ticket's turn has come and a program claims the offered seat. The lease then counts for the token
// that claims it, even if another token queued for it.
func (r *Request) checkLeaseLimits() *fsmpb.Refusal {
	if refusal := r.checkSessionQuota(); refusal != nil {
		return refusal
	}
	if r.apiToken == nil {
		return nil
	}
	held, _ := r.Tables.TokenLeases.Get(r.apiToken.ID)
	// A lease can linger after its check-in, to keep the seat for the same user. If the request takes over such a lease
	// of this token, the token gains none. adoptLingeringLease only finds the lease and notes it in r.
	reused := r.adoptLingeringLease()
	reusesLease := reused != nil && reused.apiToken == r.apiToken.ID
	return r.apiToken.CheckLimit("leases", held, reusesLease, r.apiToken.MaxLeases)
}

// checkSessionQuota limits how many of a hosted customer's leases share one seat. For example, if seats are sold per
// person, all of Ann's programs need only one, so the pool's size doesn't limit her leases. Such leases are called
// sessions. r.joinedHolding is the seat that the request would share, and Connections counts its sessions.
//
// The quota doesn't apply if the contract has its own limit, or if the request replaces one of the seat's sessions.
func (r *Request) checkSessionQuota() *fsmpb.Refusal {
	atQuota := r.joinedHolding != nil && r.joinedHolding.Connections >= contracts.MaxCustomerSessions
	if !atQuota || r.contract.Doc.Terms[r.Ask.Product].Sessions != 0 {
		return nil
	}
	inSameHolding := func(l *Lease) bool { return l.HoldingKey() == r.holdingRef.key }
	if slices.ContainsFunc(r.replacedLeases, inSameHolding) ||
		!r.Tables.QuotasApplyTo(r.contract.Customer(), roles.Scope{}) {
		return nil
	}
	return refusals.New(refusals.CustomerLimitReached, "what", refusals.SessionsQuota,
		"asked", r.joinedHolding.Connections+1, "max", uint64(contracts.MaxCustomerSessions))
}
