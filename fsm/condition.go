package fsm

import (
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// request is a checkout on its way through the conditions of rule K1.
type request struct {
	t        *tables
	ask      *fsmpb.Checkout
	pool     *Pool
	contract *Contract
	product  *fsmpb.PoolProduct
	model    signed.Model
	// project is the open project that is connected to, nil if it needs a token.
	project *Project
	lane    string
	// own is the user's lingering lease, whose seats are as good as free.
	own   *Lease
	seats seats
	// stale is the user's ticket that is over and makes way for a new one. Only the first rules have that.
	stale *Ticket
	// at is when the conditions are checked.
	at phase
	// by is the API token of who asks, if it has limits.
	by *Token
	// ends is the latest end, milliseconds of the wall clock.
	ends int64
}

// condition is one of the conditions of a checkout.
type condition struct {
	name  string
	check func(*request) *fsmpb.Refusal
	// last is true if the conditions after it mean nothing where it fails.
	last bool
	// until is the last phase in which it must hold.
	until phase
}

// phase is when the conditions of a request are checked.
type phase int

const (
	// asking is the checkout itself. What only counts then depends on who else has seats.
	asking phase = iota
	// claiming is when an offer becomes a lease.
	claiming
	// waiting is all the time that a ticket waits.
	waiting
)

// conditions are those of rule K1, in the order in which they are checked; the first that
// fails is the denial's code.
var conditions = []condition{
	{"pool", (*request).checkPool, true, waiting},
	{"contract", (*request).checkContract, false, waiting},
	{"valid_until", (*request).checkEnd, false, waiting},
	{"active", (*request).checkActive, false, claiming},
	{"product", (*request).checkProduct, true, waiting},
	{"release", (*request).checkRelease, false, waiting},
	{"restriction", (*request).checkRestriction, false, waiting},
	{"model", (*request).checkModel, true, waiting},
	{"ttl", (*request).checkTTL, false, waiting},
	{"borrow", (*request).checkBorrow, false, waiting},
	{"project", (*request).checkProject, true, claiming},
	{"count", (*request).checkCount, false, asking},
	{"client_limit", (*request).checkClientLimit, false, claiming},
	{"seats", (*request).checkSeats, false, asking},
	{"queue", (*request).checkQueue, false, asking},
}

// queueConditions must hold, in this order, for a request that found no seats to get a ticket (rules Q1, Q5).
var queueConditions = []func(*request) *fsmpb.Refusal{
	(*request).checkQueueLimit,
	(*request).checkQueueLimitEach,
	(*request).checkClientTickets,
}

// decide checks the conditions that count in a phase, up to the first that fails.
func (r *request) decide(at phase) *fsmpb.Refusal {
	r.at = at
	for i := range conditions {
		if conditions[i].until < at {
			continue
		}
		if refusal := conditions[i].check(r); refusal != nil {
			return refusal
		}
	}
	return nil
}

// standingRefusal says why a ticket could never be served, nil if it could. The seats of an
// offer are held, however many can be had otherwise (rule Q2).
func (t *tables) standingRefusal(x *Ticket) *fsmpb.Refusal {
	r := &request{t: t, ask: x.Ask}
	if refusal := r.decide(waiting); refusal != nil || x.Offered {
		return refusal
	}
	return r.checkCount()
}

func (r *request) checkPool() *fsmpb.Refusal {
	p, refusal := r.t.pool(r.ask.Pool)
	if refusal != nil {
		return refusal
	}
	r.pool = p
	r.contract, _ = r.t.contracts.get(p.Contract)
	r.ends = p.endsMs(r.contract)
	return nil
}

func (r *request) checkContract() *fsmpb.Refusal {
	c := r.contract
	if c.ended(r.t.clock) {
		return refuse(ContractEnded, "contract", c.Doc.ID, "end", c.Ends().Format(time.RFC3339))
	}
	if r.t.clock.Wall().Before(c.Doc.Start) {
		return refuse(ContractPending, "contract", c.Doc.ID, "start", c.Doc.Start.Format(time.RFC3339))
	}
	return nil
}

func (r *request) checkEnd() *fsmpb.Refusal {
	if until := r.pool.ValidUntilMs; until != 0 && (r.pool.Ended || r.t.clock.WallMs >= until) {
		return refuse(PoolEnded, "pool", r.pool.Name, "end", time.UnixMilli(until).UTC().Format(time.RFC3339))
	}
	return nil
}

func (r *request) checkActive() *fsmpb.Refusal {
	if !r.pool.Active {
		return refuse(PoolInactive, "pool", r.pool.Name)
	}
	return nil
}

func (r *request) checkProduct() *fsmpb.Refusal {
	if r.product = r.pool.product(r.ask.Product); r.product == nil {
		return refuse(ProductNotInPool, "pool", r.pool.Name, "product", r.ask.Product)
	}
	line, ok := r.contract.Doc.Products[r.ask.Product]
	if !ok {
		return refuse(ProductNotGranted, "contract", r.contract.Doc.ID, "product", r.ask.Product)
	}
	r.model = line.Model
	r.lane = lane(r.product, r.ask.User, r.ask.Groups)
	return nil
}

// checkRelease refuses a program that was released when its updates were over (rule C7). One that does not say is older than the rule.
func (r *request) checkRelease() *fsmpb.Refusal {
	until, limited := r.contract.Doc.Updates[r.ask.Product]
	if !limited || r.ask.ReleasedMs < until.UnixMilli() {
		return nil
	}
	return refuse(ReleaseNotCovered, "contract", r.contract.Doc.ID, "product", r.ask.Product,
		"released", time.UnixMilli(r.ask.ReleasedMs).UTC().Format(time.RFC3339), "until", until.Format(time.RFC3339))
}

func (r *request) checkRestriction() *fsmpb.Refusal {
	if rule := barred(r.pool.Restriction, r.ask.User); rule != "" {
		return refuse(UserBarred, "user", r.ask.User, "of", "pool", "name", r.pool.Name, "rule", rule)
	}
	if rule := barred(r.product.Restriction, r.ask.User); rule != "" {
		return refuse(UserBarred, "user", r.ask.User, "of", "product", "name", r.product.Name, "rule", rule)
	}
	return nil
}

// checkModel holds project, count and borrow against the product's model (rules T1, K4).
func (r *request) checkModel() *fsmpb.Refusal {
	var code Code
	switch token := r.model != signed.Floating; {
	case token && r.ask.Project == "":
		code = ProjectRequired
	case !token && r.ask.Project != "":
		code = ProjectNotAllowed
	case token && (r.ask.Count > 1 || r.ask.BorrowDays > 0):
		code = TokenIsOne
	default:
		return nil
	}
	return refuse(code, "product", r.product.Name, "model", string(r.model))
}

func (r *request) checkTTL() *fsmpb.Refusal {
	if ttl := r.ask.Ttl; ttl != 0 && (ttl < r.pool.TtlMin || ttl > r.pool.TtlMax) {
		return refuse(TTLOutOfBounds, "pool", r.pool.Name, "ttl", uint64(ttl), "min", uint64(r.pool.TtlMin), "max", uint64(r.pool.TtlMax))
	}
	return nil
}

// checkBorrow holds a borrow against rule P4.
func (r *request) checkBorrow() *fsmpb.Refusal {
	days, most := r.ask.BorrowDays, r.product.MaxCheckoutDays
	if days == 0 || days <= most {
		return nil
	}
	code := BorrowTooLong
	if most == 0 {
		code = BorrowNotAllowed
	}
	return refuse(code, "pool", r.pool.Name, "product", r.product.Name, "days", uint64(days), "max", uint64(most))
}

// checkProject connects to an open project, if its token allows that (rules T2, T3, T4).
func (r *request) checkProject() *fsmpb.Refusal {
	if r.ask.Project == "" {
		return nil
	}
	open, ok := r.t.projects.get(projectKey(r.pool.Name, r.ask.Project))
	if !ok {
		return nil
	}
	facts := []any{"project", open.Project, "pool", open.Pool, "product", open.Product, "connections", open.Connections}
	switch {
	case open.Product != r.product.Name:
		return refuse(openAs[r.t.model(r.pool, open.Product)], facts...)
	case r.model == signed.Mono:
		return refuse(ProjectBusy, facts...)
	}
	r.project = open
	return nil
}

var openAs = map[signed.Model]Code{signed.Mono: ProjectOpenAsMono, signed.Team: ProjectOpenAsTeam}

// model is that of a product that a project has a token of. A contract's revision may have dropped the product.
func (t *tables) model(p *Pool, product string) signed.Model {
	c, _ := t.contracts.get(p.Contract)
	if m := c.Doc.Products[product].Model; m == signed.Mono {
		return m
	}
	return signed.Team
}

func (r *request) claimant() claimant {
	return claimant{product: r.ask.Product, count: r.ask.Count, lane: r.lane}
}

func (r *request) checkCount() *fsmpb.Refusal {
	if r.project != nil {
		return nil
	}
	if most := r.t.possible(r.pool, r.claimant()); r.ask.Count > most {
		return refuse(CountAboveLimit, "pool", r.pool.Name, "product", r.product.Name, "asked", r.ask.Count, "max", most)
	}
	return nil
}

func (r *request) checkSeats() *fsmpb.Refusal {
	if r.project != nil {
		return nil
	}
	if refusal := r.checkLowWater(); refusal != nil {
		return refusal
	}
	got, lack := r.t.fitBeside(r.pool, r.claimant(), r.lingering())
	if r.seats = got; lack == nil {
		return nil
	}
	total := r.t.use(r.pool)
	return refuse(lack.code, "pool", r.pool.Name, "product", r.product.Name, "asked", r.ask.Count,
		"used", lack.used, "limit", lack.limit, "offered", total.offered, "ahead", total.waiting)
}

// lingering finds the user's own lease that was checked in and still lingers. It makes way for a checkout, not for a claim.
func (r *request) lingering() *Lease {
	// Tokens don't linger; seats of a product that became one may.
	if r.at == asking && r.pool.Linger > 0 && r.model == signed.Floating {
		r.own = r.t.lingeringOf(r.pool.Name, r.product.Name, r.ask.User)
	}
	return r.own
}

// checkLowWater keeps the seats that may not be borrowed (rule K4).
func (r *request) checkLowWater() *fsmpb.Refusal {
	if r.ask.BorrowDays == 0 {
		return nil
	}
	most, u := r.pool.Size, r.t.use(r.pool).of(r.product.Name)
	if r.product.Cap != 0 {
		most = min(most, r.product.Cap)
	}
	if most -= min(most, r.product.LowWater); u.borrowed+r.ask.Count > most {
		return refuse(BorrowLowWater, "pool", r.pool.Name, "product", r.product.Name, "asked", r.ask.Count,
			"borrowed", u.borrowed, "limit", most, "low_water", r.product.LowWater)
	}
	return nil
}

// checkQueue lets no newcomer take what somebody queued for before (rule Q1).
func (r *request) checkQueue() *fsmpb.Refusal {
	if r.project != nil || r.own != nil && r.own.held.count >= r.ask.Count {
		return nil
	}
	ahead, held := r.t.heldBack(r.pool, r.claimant())
	if !held {
		return nil
	}
	total := r.t.use(r.pool)
	return refuse(QueueAhead, "pool", r.pool.Name, "product", r.product.Name, "asked", r.ask.Count,
		"used", total.used, "limit", r.pool.Size, "offered", total.offered, "ahead", ahead)
}

// wantOfSeats are the denials that can be queued (rule Q1).
func wantOfSeats(refusal *fsmpb.Refusal) bool {
	switch Code(refusal.GetCode()) {
	case PoolFull, CapReached, SeatsReserved, QuantityReached, QueueAhead:
		return true
	}
	return false
}

func (r *request) checkQueueLimit() *fsmpb.Refusal {
	total := r.t.use(r.pool)
	tickets := total.waiting
	if r.stale.waits() {
		tickets--
	}
	if tickets < uint64(r.pool.QueueLimit) {
		return nil
	}
	return refuse(QueueFull, "pool", r.pool.Name, "product", r.product.Name, "ahead", tickets, "limit", uint64(r.pool.QueueLimit),
		"asked", r.ask.Count, "used", total.used, "offered", total.offered)
}

func (r *request) checkQueueLimitEach() *fsmpb.Refusal {
	most := uint64(r.pool.QueueLimitEach)
	if most == 0 {
		return nil
	}
	if waits := r.t.waitsInPool(r.pool, r.ask.User, most); waits >= most {
		return refuse(UserQueueFull, "user", r.ask.User, "pool", r.pool.Name, "tickets", waits, "limit", most)
	}
	return nil
}
