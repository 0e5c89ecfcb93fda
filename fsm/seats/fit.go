package seats

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// Decision is a claim with its placement, or with the obstacles to one.
type Decision struct {
	*Claim
	placement
	obstacles     []obstacle
	shortage      *Shortage          // set if the condition "seats" has failed for lack of free ones
	wouldOvertake bool               // an earlier ticket waits for the seats, and not only for room in a limit
	fullCounter   pools.LimitCounter // the one that lacks room for the claim, if a limit is the obstacle
	ownSeatsFree  *Tables            // caches withoutOwnSeats
}

// placement says which seats a claim gets. It is empty for a claim that joins a holding or has an offer.
type placement struct {
	seats    pools.SeatCount
	endsMs   int64             // when a borrow of the seats would end
	moves    []move            // they must be made first, to free the seats
	heldBack pools.ResourceSet // the shared resources that it must leave to earlier tickets
}

type obstacle struct {
	*condition
	refusal *fsmpb.Refusal
}

type condition struct {
	name       string
	check      func(*Decision) *fsmpb.Refusal
	waivedFor  purpose
	blocksRest bool // the later conditions can't be checked after this one has failed
}

// conditions lists what a request must pass, in the order of rule K1. The first obstacle is the denial.
var conditions = []condition{
	{name: "pool", check: (*Decision).checkPool, blocksRest: true},
	{name: "contract", check: (*Decision).checkContract, waivedFor: forLostBorrow},
	{name: "valid_until", check: (*Decision).checkPoolExpiry},
	{name: "active", check: (*Decision).checkActive, waivedFor: forWaiting | forLostBorrow},
	{name: "product", check: (*Decision).checkProduct, blocksRest: true},
	{name: "release", check: (*Decision).checkRelease, waivedFor: forAnybody | forLostBorrow | forConversion},
	{name: "restriction", check: (*Decision).checkRestriction, waivedFor: forAnybody | forLostBorrow},
	{name: "model", check: (*Decision).checkModel, waivedFor: forAnybody, blocksRest: true},
	{name: "ttl", check: (*Decision).checkTTL},
	{name: "head_start", check: (*Decision).checkPriority, waivedFor: forOffer | forResuming},
	{name: "borrow", check: (*Decision).checkBorrow, waivedFor: forLostBorrow},
	{name: "replaces", check: (*Decision).checkReplacement},
	{name: "project", check: (*Decision).checkProject, blocksRest: true},
	{name: "count", check: (*Decision).checkCount, waivedFor: forOffer | forResuming | forStandby},
	{name: "client_limit", check: (*Decision).checkLeaseLimits, waivedFor: forWaiting | forLostBorrow},
	{name: "limit", check: (*Decision).checkLimits, waivedFor: forAnybody | forLostBorrow},
	{name: "seats", check: (*Decision).chooseSeats, waivedFor: takesNoSeats},
	{name: "queue", check: (*Decision).yieldToQueue, waivedFor: takesNoSeats | forLostBorrow},
}

// fit checks a claim's conditions. The last two of them choose its placement.
func (c *Claim) fit() *Decision {
	d := &Decision{Claim: c}
	for i := range conditions {
		x := &conditions[i]
		if c.purpose.is(x.waivedFor) {
			continue
		}
		refusal := x.check(d)
		if refusal == nil {
			continue
		}
		d.obstacles = append(d.obstacles, obstacle{x, refusal})
		if x.blocksRest || !c.explains {
			break
		}
	}
	return d
}

// Refusal returns the first obstacle, or nil if the request gets its seats.
func (d *Decision) Refusal() *fsmpb.Refusal {
	if len(d.obstacles) == 0 {
		return nil
	}
	return d.obstacles[0].refusal
}

// LacksSeats reports whether a request was denied only for lack of seats, so that it may queue (rule Q1).
func LacksSeats(refusal *fsmpb.Refusal) bool {
	return refusals.Code(refusal.GetCode()).Is(refusals.Queues)
}

func (d *Decision) mayWait() bool {
	return LacksSeats(d.Refusal()) && d.Ask.Queue && d.Ask.BorrowDays == 0
}

func (d *Decision) counts() *Tables {
	if d.ownSeatsFree == nil {
		d.ownSeatsFree = d.withoutOwnSeats()
	}
	return d.ownSeatsFree
}

func (c *Claim) checkPool() (refusal *fsmpb.Refusal) {
	if c.pool == nil {
		_, refusal = c.tables.FindPool(c.Ask.Pool)
	}
	return refusal
}

func (c *Claim) checkContract() *fsmpb.Refusal {
	if t := c.tables; c.contract.HasEnded(t.Now) || t.Now.WallMs < c.contract.StartMs() {
		afterPool := func(p contracts.Period) bool {
			return c.pool.ValidUntilMs != 0 && p.FromMs >= c.pool.ValidUntilMs
		}
		timeline := contracts.SeatTimeline(c.Ask.Product, t.ContractsOfPool(c.pool)...)
		return t.DateRefusal(c.contract, timeline.Without(afterPool))
	}
	return c.tables.CustomerRefusal(c.pool.Contract)
}

func (c *Claim) checkPoolExpiry() *fsmpb.Refusal {
	if until := c.pool.ValidUntilMs; until != 0 && (c.pool.Ended || c.tables.Now.WallMs >= until) {
		return refusals.New(refusals.PoolEnded, "pool", c.pool.Name, "end", refusals.Time(until))
	}
	return nil
}

func (c *Claim) checkActive() *fsmpb.Refusal {
	if !c.pool.Active {
		return refusals.New(refusals.PoolInactive, "pool", c.pool.Name)
	}
	if outage := c.pool.Closure(); outage != nil && c.model == signed.Counted {
		return outage.Refusal(c.pool) // a request for seats learns that last, because it can wait
	}
	return nil
}

func (c *Claim) checkProduct() *fsmpb.Refusal {
	switch {
	case c.product == nil:
		return refusals.New(refusals.ProductNotInPool, "pool", c.pool.Name, "product", c.Ask.Product)
	case c.model == "":
		return refusals.New(refusals.ProductNotGranted, "contract", c.contract.Key(), "product", c.Ask.Product)
	}
	return nil
}

func (c *Claim) checkRelease() *fsmpb.Refusal { return releaseRefusal(c.contract, c.Ask) }

// releaseRefusal denies a program that was released after a contract's updates ended (rule C7).
func releaseRefusal(c *contracts.Contract, ask *fsmpb.Checkout) *fsmpb.Refusal {
	until, limited := c.Doc.Updates[ask.Product]
	if !limited || ask.ReleasedMs < until.UnixMilli() {
		return nil
	}
	return refusals.New(refusals.ReleaseNotCovered, "contract", c.Key(), "product", ask.Product,
		"released", refusals.Time(ask.ReleasedMs), "until", until.Format(time.RFC3339))
}

// checkModel checks that the request suits the product's license model (rules T1, K4). A floating seat takes no
// project. The other models grant one token for a named project, which can't be borrowed.
func (c *Claim) checkModel() *fsmpb.Refusal {
	var code refusals.Code
	switch isProjectToken := c.model != signed.Floating; {
	case isProjectToken && c.model == signed.Counted:
		code = refusals.ProductCounted
	case isProjectToken && c.Ask.Project == "":
		code = refusals.ProjectRequired
	case !isProjectToken && c.Ask.Project != "":
		code = refusals.ProjectNotAllowed
	case isProjectToken && (c.Ask.Count > 1 || c.Ask.BorrowDays > 0):
		code = refusals.TokenIsOne
	default:
		return nil
	}
	return refusals.New(code, "product", c.product.Name, "model", string(c.model))
}

func (c *Claim) checkTTL() *fsmpb.Refusal { return c.pool.TTLRefusal(c.Ask.Ttl) }

// checkPriority denies more priority than the pool or the token allows, except in queues that a ticket has entered.
func (c *Claim) checkPriority() *fsmpb.Refusal {
	allowed := c.pool.MaxHeadStart
	if c.token != nil {
		allowed = max(allowed, c.token.MaxHeadStart)
	}
	if c.Ask.HeadStart <= allowed || c.Ticket != nil && slices.Contains(c.Ticket.PoolIDs(), c.pool.ID) {
		return nil
	}
	return refusals.New(refusals.HeadStartTooLong,
		"pool", c.pool.Name, "asked", uint64(c.Ask.HeadStart), "max", uint64(allowed))
}

// checkBorrow checks the length of a borrow, and who may borrow (rules C8, P4, W1).
func (c *Claim) checkBorrow() *fsmpb.Refusal {
	days, maximum := c.Ask.BorrowDays, c.product.MaxCheckoutDays
	if days == 0 {
		return nil
	}
	if refusal := c.contract.BorrowRefusal(c.Ask); refusal != nil {
		return refusal
	}
	code := refusals.BorrowTooLong
	switch {
	case days <= maximum:
		return c.tables.RequesterOf(c.pool, c.Ask).ExclusionRefusal(c.product.BorrowRestriction, refusals.BorrowBarred,
			"user", c.Ask.User, "pool", c.pool.Name, "product", c.product.Name)
	case c.pool.Monitoring != nil:
		return refusals.New(refusals.BorrowNotAllowed,
			"pool", c.pool.Name, "product", c.product.Name, "server", c.pool.Monitoring.Server)
	case maximum == 0:
		code = refusals.BorrowNotAllowed
	}
	return refusals.New(code, "pool", c.pool.Name, "product", c.product.Name,
		"days", uint64(days), "max", uint64(maximum))
}

func (c *Claim) checkReplacement() *fsmpb.Refusal { return c.notReplaced }

func (c *Claim) checkProject() *fsmpb.Refusal {
	if c.purpose == forConversion {
		return c.conversionRefusal()
	}
	return c.projectRefusal
}

// checkCount denies a request for seats that the pool can never have, so that it doesn't wait for them.
func (c *Claim) checkCount() *fsmpb.Refusal {
	if c.Ticket != nil && c.Ticket.Offered {
		return nil // an offer already has its seats (rule Q2)
	}
	if refusal := c.pool.MatchRefusal(c.Ask); refusal != nil {
		return refusal
	}
	maximum := c.maxSeats(c.firstSources())
	if c.joins != nil || c.Ask.Count <= maximum {
		return nil
	}
	facts := []any{"pool", c.pool.Name, "product", c.product.Name, "asked", c.Ask.Count, "max", maximum}
	if maximum == 0 && c.tables.HasRule(rules.EmptyPoolsSayWhy) {
		facts = append(facts, "why", string(c.whyNeverFree()))
	}
	return c.inUnits(refusals.New(refusals.CountAboveLimit, facts...), 0)
}

// checkLeaseLimits checks that the customer and the caller's API token may have one more lease. The lease of a ticket
// counts for the token that claims the offer, even if another token queued for it.
func (c *Claim) checkLeaseLimits() *fsmpb.Refusal {
	// A hosted customer has a quota for the leases that share one seat, because the pool's size doesn't limit them.
	inSameHolding := func(l *leases.Lease) bool { return l.HoldingKey() == c.holdingRef.Key }
	atQuota := c.joins != nil && c.joins.Connections >= contracts.MaxCustomerSessions
	if atQuota && c.contract.Doc.Terms[c.Ask.Product].Sessions == 0 &&
		!slices.ContainsFunc(c.replaced, inSameHolding) &&
		c.tables.QuotasApplyTo(c.contract.Customer(), roles.Scope{}) {
		return refusals.New(refusals.CustomerLimitReached, "what", refusals.SessionsQuota,
			"asked", c.joins.Connections+1, "max", uint64(contracts.MaxCustomerSessions))
	}
	if c.token == nil {
		return nil
	}
	held := c.tables.LeasesOfToken(c.token.ID)
	isOfToken := func(l *leases.Lease) bool { return l.APIToken == c.token.ID }
	endsOne := slices.ContainsFunc(c.reusedLeases(), isOfToken) ||
		c.tables.HasRule(rules.OwnLeasesAreReused) && slices.ContainsFunc(c.replaced, isOfToken)
	return c.token.CheckLimit("leases", held, endsOne, c.token.MaxLeases)
}

// chooseSeats places a claim, without regard to the queue.
func (d *Decision) chooseSeats() *fsmpb.Refusal {
	if d.joins != nil {
		return nil
	}
	if d.regainsMonitoredSeats && d.replaced != nil && d.givesBack != nil {
		d.seats = d.givesBack.Held // the other server still counts them, even if none are free (rule O4)
		return nil
	}
	refusal := d.checkLowWater()
	if refusal == nil {
		d.shortage = d.place(nil, pools.NoLimit)
		if d.shortage == nil {
			return d.checkPlacement()
		}
		refusal = d.shortageRefusal()
	}
	if extension, ok := d.extensionAfterReduction(); ok {
		d.placement = extension
		return nil
	}
	if old := d.reusedLease(); d.tables.HasRule(rules.BorrowsContinue) && LacksSeats(refusal) && d.onlyExtends(old) {
		refusals.AddFacts(refusal, "borrowed_until", refusals.Time(old.EndsMs))
	}
	return refusal
}

// place looks for free seats that no earlier ticket has earmarked, and that weigh at most MaxWeight.
func (d *Decision) place(earmarks earmarks, maxWeight uint64) (shortage *Shortage) {
	t := d.counts()
	// An explanation names a limit once, and then says whether there would be seats without it.
	overLimit := slices.ContainsFunc(d.obstacles, func(x obstacle) bool { return x.name == "limit" })
	if !overLimit && !d.purpose.is(forAnybody|forLostBorrow) {
		maxWeight = min(maxWeight, t.roomInLimits(d.Claim))
	}
	d.placement, shortage = t.findSeats(d.Claim, earmarks, maxWeight)
	if shortage == nil && d.Ask.BorrowDays > 0 {
		d.placeBorrow(t)
	}
	return shortage
}

func (d *Decision) checkPlacement() *fsmpb.Refusal {
	if d.lostBorrow != nil {
		// The token works until it expires, so an earlier end would free seats that are still in use.
		if d.endsMs < d.lostBorrow.endsMs {
			return notReplacedRefusal(d.lostBorrow.id, "its contract has no room until it ends")
		}
		d.endsMs = d.lostBorrow.endsMs
	}
	if refusal := d.coverReplacedBorrow(); refusal != nil || d.sharers == nil {
		return refusal
	}
	if !d.tables.chargeAllowsSessions(d.pool, d.seats, holdingOccupant(d.sharers)) {
		return notReplacedRefusal(d.givesBack.ID, "the borrowed seat would not cover the other programs that share it")
	}
	return nil
}

// checkLowWater denies a borrow that would take seats which the pool keeps for online use (rule K4).
func (d *Decision) checkLowWater() *fsmpb.Refusal {
	if d.Ask.BorrowDays == 0 || d.purpose == forLostBorrow || !d.counts().belowLowWater(d.Claim, d.weight) {
		return nil
	}
	product := d.product.Name
	return d.inUnits(refusals.New(refusals.BorrowLowWater, "pool", d.pool.Name, "product", product,
		"asked", d.Ask.Count, "borrowed", d.counts().UseOf(d.pool).OfProduct(product).Borrowed,
		"limit", d.pool.BorrowLimit(product), "low_water", d.product.LowWater), 0)
}

func (d *Decision) shortageRefusal() *fsmpb.Refusal {
	t, p, shortage := d.tables, d.pool, d.shortage
	switch resource := shortage.awaitedResource; {
	case shortage.Code == refusals.SeatOutOfService:
		return shortage.outage.Refusal(p)
	case resource != nil:
		return refusals.New(shortage.Code, "pool", p.Name, "seat", pools.ResourceTitle(resource))
	case shortage.Code == refusals.SeatInUse:
		return d.selectionInUseRefusal()
	case shortage.Code == refusals.PoolStale:
		return refusals.New(refusals.PoolStale,
			"pool", p.Name, "server", p.Monitoring.Server, "seen", refusals.Time(t.LastObservation(p).GetSeenMs()))
	}
	total := t.UseOf(p)
	facts := []any{
		"pool", p.Name, "product", d.product.Name, "asked", d.Ask.Count,
		"used", shortage.used, "limit", shortage.limit, "offered", total.Offered, "ahead", total.Waiting,
	}
	if shortage.Code == refusals.QuantityReached && len(p.MoreContracts) > 0 && t.HasRule(rules.SeatsMoveAsRequests) {
		requirement := t.RequirementOf(d.contract, d.Ask)
		isUnsuitable := func(key string) bool { return !t.Meets(t.ContractNamed(key), requirement) }
		suitable := slices.DeleteFunc(p.Contracts(), isUnsuitable)
		if len(suitable) > 0 && len(suitable) < 1+len(p.MoreContracts) { // some of the pool's contracts, but not all
			facts = append(facts, "only", strings.Join(suitable, " and "))
		}
	}
	if out := p.Size - t.SizeInService(p); out > 0 {
		facts = append(facts, "out_of_service", out)
	}
	return d.inUnits(d.withLingering(refusals.New(shortage.Code, facts...), shortage.wholePool), shortage.unitsPerSeat)
}

// yieldToQueue denies a claim whose seats an earlier ticket waits for, unless it finds others (rules Q1, W3). If 2
// seats are free and Ann's ticket waits for 3, Bob must wait for 1 too, or Ann might never get hers.
func (d *Decision) yieldToQueue() *fsmpb.Refusal {
	t := d.tables
	waiting := t.UseOf(d.pool).Waiting
	switch {
	case d.purpose == forConversion:
		return d.conversionQueueRefusal()
	case d.joins != nil, d.reusesOwnSeats(), d.onlyChangesPool():
		return nil // the claim takes no seats that a ticket could get
	case waiting == 0 && !t.PoolsCompete(d.pool, d.Ask.Product):
		return nil
	}
	scan, offerIsDue := d.scanTicketsAhead()
	limits := t.limitsOf(d.pool)
	ahead := waiting + scan.countAheadInOtherPools(d.Claim)
	mustWait := offerIsDue || scan.holdsBack(d.Claim)
	if maxWeight := limits.MaxWeight(d.Ask, d.turn()); len(scan.earmarks) > 0 || d.seats.Count > maxWeight {
		hadSeats := d.seats.Count > 0 // only an explanation gets here without
		if shortage := d.place(scan.earmarks, maxWeight); shortage != nil {
			ahead += shortage.aheadInOtherPools
			mustWait = mustWait || hadSeats || shortage.heldBack
		}
	}
	d.heldBack = scan.scannedFor(d.Claim).heldBackFrom(d.Claim)
	switch {
	case mustWait:
		d.wouldOvertake = true
		return d.queueAheadRefusal(t.UseOf(d.pool).CountsOf(""), ahead)
	case limits.Blocks(d.Ask, d.turn()):
		d.fullCounter = limits.Tightest(d.Ask, d.turn())
		refusal := d.queueAheadRefusal(t.UseOf(d.pool).CountsOf(""), waiting)
		refusal.Hint = "an earlier request waits for the room that is left in limit " + d.fullCounter.Name
		return refusal
	case len(d.obstacles) == 0 && t.HasRule(rules.BorrowsCountUntilTheyEnd):
		return d.checkPlacement() // the seats may have changed
	}
	return nil
}

func (c *Claim) queueAheadRefusal(counts *pools.Use, ahead uint64) *fsmpb.Refusal {
	facts := []any{
		"pool", c.pool.Name, "product", c.product.Name,
		"asked", c.Ask.Count, "used", counts.Used, "limit", c.pool.Size, "offered", counts.Offered, "ahead", ahead,
	}
	if c.Ask.Where != "" {
		facts = append(facts, "where", c.Ask.Where)
	}
	return c.inUnits(refusals.New(refusals.QueueAhead, facts...), 0)
}

// inUnits adapts a denial to a product that is priced in units (rule U2). It adds the cost of a seat, and converts the
// requested amount. If cost is 0, the lead contract's applies.
func (c *Claim) inUnits(refusal *fsmpb.Refusal, cost uint64) *fsmpb.Refusal {
	cost = cmp.Or(cost, c.contract.Doc.Terms[c.Ask.Product].Cost)
	if c.pool.Stock == nil || cost == 0 || c.purpose == forConversion && !c.tables.HasRule(rules.AllDenialsCountUnits) {
		return refusal
	}
	if refusals.Code(refusal.Code).Is(refusals.CountsUnits) {
		units := int64(c.Ask.Count * cost) //nolint:gosec // G115: at most 10^18
		refusals.Fact(refusal, "asked").Value = &fsmpb.Fact_Number{Number: units}
	}
	return refusals.AddFacts(refusal, "cost", cost)
}

func (t *Tables) ticketRefusal(p *pools.Pool, ticket *queue.Ticket) *fsmpb.Refusal {
	token := t.tokens.TokenTable.Row(ticket.APIToken)
	return t.Decide(Request{Ask: ticket.AskIn(p), Ticket: ticket, purpose: forWaiting, token: token}).Refusal()
}
