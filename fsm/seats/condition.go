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
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// Request holds a checkout (Ask) while the conditions for granting it are checked (rule K1). Each check fills in fields
// for the later ones. A request that lacks only seats can wait in the queue as a ticket. When seats become free, the
// ticket gets an offer, which the user claims to get the lease.
type Request struct {
	// TicketID is the ticket whose offer the request claims, or for which it is checked again. It is 0 for a new
	// request.
	TicketID uint64
	Tables   *Tables
	Ask      *fsmpb.Checkout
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
	// foundOwnBorrow is true if the request continues a borrow that licet has found on the same machine (rule K11).
	// skipBorrowSearch turns the search for such a borrow off.
	foundOwnBorrow, skipBorrowSearch bool
	// movesBorrow is true if the replaced borrow is on another machine, and so counts as returned (rule K13).
	movesBorrow bool
	// forgottenBorrowID is the id of a borrow that a restore has lost and that the request records again, or 0 (rule
	// K15).
	forgottenBorrowID uint64
	// restoredLogins are the other logins of that borrow, if a restore still knows them.
	restoredLogins []string
	// endsMs is when a borrow would end.
	endsMs int64
	// regainsMonitoredSeats is true if a monitored server still counts the seats of reusedLease for this job. The job
	// then gets them even if none are free (rule O4).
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
	// until is the last phase, in the order of the constants below, that checks the condition. For example, phaseClaim
	// means at the checkout and at the claim of an offer, but not while a ticket waits.
	until phase
}

// phase is the occasion on which a request's conditions are checked. The phases are not in order of time, but from the
// most checks to the fewest.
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
	{name: "pool", check: (*Request).resolvePool, until: phaseQueue, blocksRest: true},
	{name: "contract", check: (*Request).checkContract, until: phaseQueue},
	{name: "valid_until", check: (*Request).checkPoolExpiry, until: phaseQueue},
	{name: "active", check: (*Request).checkActive, until: phaseClaim},
	{name: "product", check: (*Request).resolveProduct, until: phaseQueue, blocksRest: true},
	{name: "release", check: (*Request).checkRelease, until: phaseQueue},
	{name: "restriction", check: (*Request).checkRestriction, until: phaseQueue},
	{name: "model", check: (*Request).checkModel, until: phaseQueue, blocksRest: true},
	{name: "ttl", check: (*Request).checkTTL, until: phaseQueue},
	{name: "head_start", check: (*Request).checkPriority, until: PhaseCheckout},
	{name: "borrow", check: (*Request).checkBorrow, until: phaseQueue},
	{name: "replaces", check: (*Request).findReplacedLeases, until: PhaseCheckout},
	{name: "project", check: (*Request).checkHolding, until: phaseClaim, blocksRest: true},
	{name: "count", check: (*Request).checkCount, until: PhaseCheckout},
	{name: "client_limit", check: (*Request).checkLeaseLimits, until: phaseClaim},
	{name: "limit", check: (*Request).checkLimits, until: phaseQueue},
	{name: "seats", check: (*Request).chooseSeats, until: PhaseCheckout},
	{name: "queue", check: (*Request).yieldToQueue, until: PhaseCheckout},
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
		if conditions[i].until < at {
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

// checkModel checks that the project, count and borrow suit the product's model (rules T1, K4).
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

// claimant returns the parts of the request that matter for counting seats.
func (r *Request) claimant() Claimant {
	claimant := r.Tables.ClaimantOf(r.pool, r.Ask, r.reservation)
	claimant.ignoreLimits = r.ignoreLimits
	return claimant
}

// checkCount refuses a request for seats that the pool can never have.
func (r *Request) checkCount() *fsmpb.Refusal {
	if r.Ask.Seat != "" && r.pool.findResource(r.Ask.Seat) == nil {
		return refusals.New(refusals.SeatNotFound, "pool", r.pool.Name, "seat", r.Ask.Seat)
	}
	if r.joinedHolding != nil {
		return nil
	}
	if maximum := r.Tables.maxSeats(r.pool, r.claimant()); r.Ask.Count > maximum {
		facts := []any{"pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count, "max", maximum}
		if maximum == 0 && r.Tables.Follows(rules.EmptyPoolsSayWhy) {
			facts = append(facts, "why", string(r.Tables.whyNeverFree(r.pool, r.product.Name)))
		}
		return refusals.New(refusals.CountAboveLimit, facts...)
	}
	return nil
}

// chooseSeats looks for free seats, and stores them in r.seats. A request that joins a holding needs none.
func (r *Request) chooseSeats() *fsmpb.Refusal {
	if r.joinedHolding != nil {
		return nil
	}
	if r.regainsMonitoredSeats && r.reusedLease != nil {
		r.seats = r.reusedLease.Held
		return nil
	}
	refusal := r.chooseFreeSeats()
	if refusal == nil || refusal.Code == string(refusals.LeaseNotReplaced) {
		return refusal // seats are not what the request lacks
	}
	// Even without free seats, a borrow may be extended if the shortage comes from a reduced contract (rule C4).
	if extended := r.extendAfterReduction(); extended {
		return nil
	}
	return refusal
}

func (r *Request) chooseFreeSeats() *fsmpb.Refusal {
	if refusal := r.checkLowWater(); refusal != nil {
		return refusal
	}
	r.adoptLingeringLease()
	shortage := r.findSeats(nil)
	if shortage == nil {
		return r.coverReplacedBorrow()
	}
	return r.shortageRefusal(shortage)
}

// shortageRefusal turns a shortage into a denial.
func (r *Request) shortageRefusal(shortage *Shortage) *fsmpb.Refusal {
	if shortage.awaitedResource != nil {
		return shortage.resourceRefusal(r.pool)
	}
	if shortage.Code == refusals.PoolStale {
		seen := time.UnixMilli(r.Tables.LastObservation(r.pool).GetSeenMs()).UTC().Format(time.RFC3339)
		return refusals.New(refusals.PoolStale, "pool", r.pool.Name, "server", r.pool.Monitoring.Server, "seen", seen)
	}
	r.unitsPerSeat = shortage.unitsPerSeat
	total := r.Tables.UseOf(r.pool)
	facts := []any{
		"pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count,
		"used", shortage.used, "limit", shortage.limit, "offered", total.Offered, "ahead", total.Waiting,
	}
	if shortage.Code == refusals.QuantityReached && r.Tables.Follows(rules.SeatsMoveAsRequests) {
		if only := r.Tables.describeGrantingContracts(r.pool, r.Ask); only != "" {
			facts = append(facts, "only", only) // the contracts that could grant the request, if not all could
		}
	}
	if out := r.pool.Size - r.Tables.sizeInService(r.pool); out > 0 {
		facts = append(facts, "out_of_service", out)
	}
	return refusals.New(shortage.Code, facts...)
}

// findSeats stores free seats in r.seats, or returns why there are none. It skips the seats that earlier tickets
// claim.
func (r *Request) findSeats(earlierClaims contractClaims) (shortage *Shortage) {
	claimant := r.claimant()
	claimant.earlierClaims = earlierClaims
	claimant.reusedLease = r.reusedLease
	r.countReusedSeats(store.Remove)
	defer r.countReusedSeats(store.Add)
	r.seats, shortage = r.Tables.FitSeats(r.pool, claimant)
	if shortage == nil && r.Ask.BorrowDays > 0 {
		r.endsMs = r.borrowEndsMs()
	}
	return shortage
}

// countReusedSeats lets a check see the pool as if the leases that the request takes over had already ended. With
// store.Remove, it takes them out of all counts. The caller must put them back with store.Add after the check.
func (r *Request) countReusedSeats(d store.Direction) {
	own := cmp.Or(r.reusedLease, r.replacedInOtherPool)
	if own == nil {
		return
	}
	delta := r.Tables.occupantOf(own).useDelta()
	if d == store.Remove {
		delta = delta.negative()
	}
	r.Tables.addUse(r.Tables.PoolByID(own.PoolID), own.Product, delta)
	r.Tables.tallyLease(d, own) // the counts for the limits on users and groups
	if own.Borrow {
		r.Tables.indexBorrow(d, own)
	}
	for _, l := range r.replacedLeases {
		if l != own {
			r.Tables.tallyLease(d, l)
		}
	}
}

// adoptLingeringLease sets r.reusedLease to the user's lingering lease, if there is one, and returns r.reusedLease. A
// checkout can reuse the seats of that lease, but the claim of an offer can't.
func (r *Request) adoptLingeringLease() *Lease {
	// Only floating seats linger. If the product's model has changed since, a leftover lease must not be reused.
	if r.phase != PhaseCheckout || r.model != signed.Floating || r.replacedLeases != nil {
		return r.reusedLease
	}
	if r.joinedHolding != nil {
		r.reusedLease = r.Tables.lingeringInHolding(r.holdingRef.key)
	} else if r.pool.Linger > 0 {
		r.reusedLease = r.Tables.lingeringLeaseFor(r.pool, r.Ask)
		if r.reusedLease != nil && r.isKeptForInvitedTickets(r.reusedLease) {
			r.reusedLease = nil
		}
	}
	return r.reusedLease
}

// isKeptForInvitedTickets reports whether a request that has joined no holding must leave a lingering lease alone.
// That is so if the lease is in a holding that suits the request. The request can then have been kept out for only
// one reason: the holding's free room, including this lease's, is promised to waiting tickets.
func (r *Request) isKeptForInvitedTickets(lingering *Lease) bool {
	key := r.holdingRef.key
	if key == "" || lingering.HoldingKey() != key {
		return false
	}
	return !r.Tables.Follows(rules.SessionsFitTheirSeats) ||
		r.Tables.mayJoinHolding(r.pool, r.Tables.Holding(key), r.Ask)
}

// checkLowWater refuses a borrow that would leave fewer seats than the low-water mark (rule K4).
func (r *Request) checkLowWater() *fsmpb.Refusal {
	if r.replacedLeases != nil {
		r.countReusedSeats(store.Remove)
		defer r.countReusedSeats(store.Add)
	}
	if r.Ask.BorrowDays == 0 || !r.Tables.belowLowWater(r.pool, r.claimant()) {
		return nil
	}
	return refusals.New(refusals.BorrowLowWater, "pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count,
		"borrowed", r.Tables.UseOf(r.pool).ofProduct(r.product.Name).borrowed,
		"limit", r.pool.borrowLimit(r.product.Name), "low_water", r.product.LowWater)
}

// yieldToQueue denies a request whose seats an earlier ticket is waiting for, unless it can find others (rule Q1).
func (r *Request) yieldToQueue() *fsmpb.Refusal {
	if r.joinedHolding != nil || r.reusesOwnSeats() || r.onlyChangesPool() {
		return nil // the request takes no seats that a ticket could get
	}
	if ahead, mustWait := r.yieldToTickets(r.scanTicketsAhead()); mustWait {
		return r.queueAheadRefusal(ahead)
	}
	// Earlier tickets also keep their room in the pool's limits for users and groups.
	limits := limitQueue{tables: r.Tables, pool: r.pool}
	if limits.blocks(r.Ask, r.turn()) {
		return r.queueAheadRefusal(r.Tables.UseOf(r.pool).Waiting)
	}
	if r.Tables.Follows(rules.BorrowsCountUntilTheyEnd) {
		// To leave the tickets their seats, yieldToTickets may have moved r.seats to other contracts, so check again.
		return r.coverReplacedBorrow()
	}
	return nil
}

func (r *Request) queueAheadRefusal(ahead uint64) *fsmpb.Refusal {
	total := r.Tables.UseOf(r.pool)
	return refusals.New(refusals.QueueAhead, "pool", r.pool.Name, "product", r.product.Name, "asked", r.Ask.Count,
		"used", total.Used, "limit", r.pool.Size, "offered", total.Offered, "ahead", ahead)
}

// LacksSeats reports whether a request was denied only for lack of seats, so that it may queue
// (rule Q1).
func LacksSeats(refusal *fsmpb.Refusal) bool {
	return refusals.Code(refusal.GetCode()).Is(refusals.Queues)
}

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

// checkSessionQuota limits how many of a hosted customer's leases share one holding, unless the contract has its own
// limit. A request that replaces a lease in the same holding adds none, and passes.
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

// checkLeaseLimits checks the lease limits of the customer and the API token. A claimed offer counts for the
// token that claims it, even if another token queued for it.
func (r *Request) checkLeaseLimits() *fsmpb.Refusal {
	if refusal := r.checkSessionQuota(); refusal != nil {
		return refusal
	}
	if r.apiToken == nil {
		return nil
	}
	held, _ := r.Tables.TokenLeases.Get(r.apiToken.ID)
	own := r.adoptLingeringLease()
	reusesLease := own != nil && own.apiToken == r.apiToken.ID
	return r.apiToken.CheckLimit("leases", held, reusesLease, r.apiToken.MaxLeases)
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
