package seats

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/tokens"
)

// This part lists the conditions that a checkout must pass, and checks them in order. The checks for
// free seats are in condition_seats.go.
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
	// sharers is the holding whose other sessions are to share the requested borrow (rule H4), or nil.
	sharers *Holding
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

// resolvePool checks that the pool exists, and sets r.pool and r.contract.
func (r *Request) resolvePool() (refusal *fsmpb.Refusal) {
	r.pool, refusal = r.Tables.findPool(r.Ask.Pool)
	if refusal == nil {
		r.contract = r.Tables.leadContract(r.pool, r.Ask)
	}
	return refusal
}

func (r *Request) checkContract() *fsmpb.Refusal {
	c := r.contract
	if c.HasEnded(r.Tables.Now) {
		return c.EndedRefusal()
	}
	if r.Tables.Now.Wall().Before(c.Doc.Start) {
		return refusals.New(refusals.ContractPending, "contract", c.Key(), "start", c.Doc.Start.Format(time.RFC3339))
	}
	return r.Tables.CustomerRefusal(r.pool.Contract)
}

func (r *Request) checkPoolExpiry() *fsmpb.Refusal {
	if until := r.pool.ValidUntilMs; until != 0 && (r.pool.Ended || r.Tables.Now.WallMs >= until) {
		end := time.UnixMilli(until).UTC().Format(time.RFC3339)
		return refusals.New(refusals.PoolEnded, "pool", r.pool.Name, "end", end)
	}
	return nil
}

func (r *Request) checkActive() *fsmpb.Refusal {
	if !r.pool.Active {
		return refusals.New(refusals.PoolInactive, "pool", r.pool.Name)
	}
	return nil
}

// resolveProduct checks that the pool and the contract have the product, and sets r.product, r.model and r.reservation.
func (r *Request) resolveProduct() *fsmpb.Refusal {
	r.product = r.pool.Product(r.Ask.Product)
	if r.product == nil {
		return refusals.New(refusals.ProductNotInPool, "pool", r.pool.Name, "product", r.Ask.Product)
	}
	line, ok := r.contract.Doc.Products[r.Ask.Product]
	if !ok {
		return refusals.New(refusals.ProductNotGranted, "contract", r.contract.Key(), "product", r.Ask.Product)
	}
	r.model = line.Model
	r.reservation = r.Tables.ReservationFor(r.pool, r.product, r.Ask)
	return nil
}

// checkRelease refuses a program that was released after the contract's updates ended (rule C7). A
// program without a release date passes.
func (r *Request) checkRelease() *fsmpb.Refusal {
	until, limited := r.contract.Doc.Updates[r.Ask.Product]
	if !limited || r.Ask.ReleasedMs < until.UnixMilli() {
		return nil
	}
	return refusals.New(refusals.ReleaseNotCovered, "contract", r.contract.Key(), "product", r.Ask.Product,
		"released", time.UnixMilli(r.Ask.ReleasedMs).UTC().Format(time.RFC3339), "until", until.Format(time.RFC3339))
}

// checkModel checks that the request suits the product's license model (rules T1, K4). A floating seat takes no
// project. The other models grant one token for a named project, which can't be borrowed.
func (r *Request) checkModel() *fsmpb.Refusal {
	var code refusals.Code
	switch isProjectToken := r.model != signed.Floating; {
	case isProjectToken && r.Ask.Project == "":
		code = refusals.ProjectRequired
	case !isProjectToken && r.Ask.Project != "":
		code = refusals.ProjectNotAllowed
	case isProjectToken && (r.Ask.Count > 1 || r.Ask.BorrowDays > 0):
		code = refusals.TokenIsOne
	default:
		return nil
	}
	return refusals.New(code, "product", r.product.Name, "model", string(r.model))
}

func (r *Request) checkTTL() *fsmpb.Refusal { return r.pool.ttlRefusal(r.Ask.Ttl) }

// ttlRefusal refuses a lease time that a pool doesn't allow. 0 leaves the choice to the pool.
func (p *Pool) ttlRefusal(ttl uint32) *fsmpb.Refusal {
	if ttl != 0 && (ttl < p.TtlMin || ttl > p.TtlMax) {
		return refusals.New(refusals.TTLOutOfBounds, "pool", p.Name,
			"ttl", uint64(ttl), "min", uint64(p.TtlMin), "max", uint64(p.TtlMax))
	}
	return nil
}

// checkBorrow checks the length of a borrow (rules C8, P4).
func (r *Request) checkBorrow() *fsmpb.Refusal {
	days, maximum := r.Ask.BorrowDays, r.product.MaxCheckoutDays
	if days == 0 {
		return nil
	}
	if refusal := r.contract.BorrowRefusal(r.Ask); refusal != nil {
		return refusal
	}
	if days <= maximum {
		return r.checkBorrower()
	}
	// The borrow is denied. The rest only chooses the reason.
	if monitoring := r.pool.Monitoring; monitoring != nil { // the seats belong to another license server
		return refusals.New(refusals.BorrowNotAllowed,
			"pool", r.pool.Name, "product", r.product.Name, "server", monitoring.Server)
	}
	code := refusals.BorrowTooLong
	if maximum == 0 {
		code = refusals.BorrowNotAllowed
	}
	return refusals.New(code, "pool", r.pool.Name, "product", r.product.Name,
		"days", uint64(days), "max", uint64(maximum))
}

// projectOpenCodes has the denial for a project that is already open with another product, by that product's model.
var projectOpenCodes = map[signed.Model]refusals.Code{
	signed.Mono: refusals.ProjectOpenAsMono,
	signed.Team: refusals.ProjectOpenAsTeam,
}

// projectModel returns the model of a project's token. It assumes Team if a contract revision has dropped
// the product.
func (t *Tables) projectModel(p *Pool, product string) signed.Model {
	if t.definingContract(p, product).Doc.Products[product].Model == signed.Mono {
		return signed.Mono
	}
	return signed.Team
}
