package seats

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Limits for requests that name no pool (rule K8).
const (
	MaxChoices = 256       // the number of pools that licet tries
	MaxOrder   = 1_000_000 // the highest value of a pool's order setting
)

// checkoutInAnyPool decides a checkout as if it had named the chosen pool, and records that request for reports.
func (s *State) checkoutInAnyPool(o *fsmpb.Outcome, original *fsmpb.Checkout) {
	o.Refusal = s.earlierChoiceRefusal(original.Choice)
	if o.Refusal != nil {
		return
	}
	ask, tried, refusal := s.choosePool(original, s.Actor)
	if refusal != nil {
		o.Refusal = refusal
		s.recordLongRequest(original, false)
		// The recorded request has no pool to show whose it is.
		customer := original.Choice.Customer
		if owners := lists.SortedSet(lists.Map(original.Choice.Pools, s.CustomerOfPool)); len(owners) == 1 {
			customer = cmp.Or(customer, owners[0])
		}
		if o.Ask != nil && customer != "" && s.HasRule(rules.CustomersAreApart) {
			o.Ask.Choice = &fsmpb.Choice{Customer: customer}
		}
		s.noteDenial(nil, original, refusal, s.Now.WallMs)
		return
	}
	s.checkout(o, ask, true)
	s.recordRequest(ask)
	if o.Refusal != nil && len(tried) > 1 {
		addFacts(o.Refusal, "pools", uint64(len(tried)))
	}
	if status := o.GetTicket(); status != nil {
		ticket, _ := s.TicketTable.Get(status.Ticket.Id)
		o.Result = s.ticketResult(s.waitInAllPools(ticket, original.Choice))
	}
}

// choosePool returns a request with the best pool in place of its choice, and all pools that it tried (rule K8).
func (s *State) choosePool(original *fsmpb.Checkout, actor string) (*fsmpb.Checkout, []*Pool, *fsmpb.Refusal) {
	pools := s.candidatePools(original.Choice, original)
	if len(pools) == 0 {
		refusal := refusals.New(refusals.NoPool, "product", original.Product)
		if c := original.Choice; c.Vendor != nil {
			addFacts(refusal, "vendor", s.VendorName(*c.Vendor))
		} else if len(c.VendorKeys) > 0 {
			addFacts(refusal, "vendor_keys", strings.Join(c.VendorKeys, ", "))
		}
		return nil, nil, refusal
	}
	ask := store.Clone(original)
	ask.Choice = nil
	best := poolRating{merit: unrated}
	token := s.TokenWithLimits(actor)
	var vendors []string   // the vendors of the pools that the person can use
	var customers []string // the hosted customers to whom the person may belong, even if their license has ended
	for _, p := range pools {
		ask.Pool = p.Name
		d := s.decideCheckout(Request{Ask: ask, token: token, chosen: true})
		owner := s.hostedOwner(p)
		if owner != "" && len(pools) > 1 && d.checkRestriction().GetCode() != string(refusals.UserBarred) {
			lists.AddOnce(&customers, owner)
		}
		rating := d.rating()
		if rating.isBetterThan(best) {
			best = rating
		}
		if rating.merit > personExcluded {
			lists.AddOnce(&vendors, s.VendorName(contracts.VendorOf(p.Contract)))
		}
	}
	if len(vendors) > 1 {
		names := strings.Join(lists.SortedSet(vendors), ", ")
		return nil, nil, refusals.New(refusals.ProductAmbiguous, "product", ask.Product, "vendors", names)
	}
	ownPoolServes := best.merit >= hasFreeSeats && s.hostedOwner(best.pool) == ""
	if n := uint64(len(customers)); n > 1 && !ownPoolServes {
		return nil, nil, refusals.New(refusals.ProductAmbiguous, "product", ask.Product, "customers", n)
	}
	ask.Pool = best.pool.Name
	return ask, pools, nil
}

// hostedOwner returns the hosted customer whose pool licet must not choose in place of another customer's, or "".
func (t *Tables) hostedOwner(p *Pool) string {
	if !t.HostsCustomers() || !t.HasRule(rules.ChoicesStayWithOneCustomer) {
		return ""
	}
	return t.CompanyOf(t.CustomerOf(p.Contract))
}

func checkPoolOrChoice(ask *fsmpb.Checkout) error {
	c := ask.Choice
	switch {
	case c == nil:
		return signed.CheckName("pool", ask.Pool)
	case ask.Pool != "":
		return errors.New("pool: a request can't both name a pool and ask licet to choose one")
	case len(c.VendorKeys) > base.MaxVendorKeys:
		return fmt.Errorf("vendor_keys: %d exceed the limit of %d", len(c.VendorKeys), base.MaxVendorKeys)
	}
	scope := roles.ScopeFromProto(&fsmpb.TokenScope{Pools: c.Pools, Site: c.Site, Customer: c.Customer})
	errs := []error{scope.CheckTexts(), plain.CheckOptional(signed.CheckName, "vendor", c.GetVendor())}
	for _, id := range c.VendorKeys {
		errs = append(errs, signed.CheckKeyID("vendor_keys", id))
	}
	return errors.Join(errs...)
}

// ChoiceOf returns the choice of all pools in a principal's scope.
func ChoiceOf(p roles.Principal) *fsmpb.Choice {
	return &fsmpb.Choice{Pools: p.Scope.Pools, Site: p.Scope.Site, Customer: p.Scope.Customer}
}

// PoolAnswer holds the conditions of a checkout in one pool.
type PoolAnswer struct {
	Pool       string
	Conditions []Condition
	Chosen     bool // the pool would serve the request, or give it its denial
}

// ExplainPoolChoice returns each candidate pool's answer to a checkout. It changes the state, so call it on a copy.
func (s *State) ExplainPoolChoice(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]PoolAnswer, *fsmpb.Refusal) {
	original, err := s.receiveForExplaining(cmd, nowMs)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	ask, tried, refusal := s.choosePool(original, actor)
	if refusal != nil {
		return nil, refusal
	}
	chosen := ask.Pool
	list := make([]PoolAnswer, len(tried))
	for i, p := range tried {
		ask.Pool = p.Name
		list[i] = PoolAnswer{Pool: p.Name, Conditions: s.explain(ask, actor, true), Chosen: p.Name == chosen}
	}
	return list, nil
}

func (t *Tables) candidatePools(c *fsmpb.Choice, ask *fsmpb.Checkout) (list []*Pool) {
	switch {
	case len(c.Pools) > 0 && !roles.HasWildcard(c.Pools):
		list = lists.Map(c.Pools, t.PoolDefinition)
	case c.Customer != "":
		list = t.CustomerPools(c.Customer)
	default:
		list = t.poolsIn(t.byProduct, ask.Product)
	}
	unsuitable := func(p *Pool) bool { return p == nil || p.Product(ask.Product) == nil || !t.choiceIncludes(c, p) }
	list = slices.DeleteFunc(list, unsuitable)
	if (ask.Proof || len(c.VendorKeys) > 0) && slices.ContainsFunc(list, t.hasBoundContract) {
		// Only a bound contract can prove that a seat is genuine. The program would reject any other seat, and fail.
		list = slices.DeleteFunc(list, func(p *Pool) bool { return !t.hasBoundContract(p) })
	}
	notMonitored := func(p *Pool) bool { return p.Monitoring == nil }
	if t.HasRule(rules.ObservationsSayMore) && slices.ContainsFunc(list, notMonitored) {
		// Starting to monitor a server must not redirect anybody, unless the operator gives its pool an order.
		list = slices.DeleteFunc(list, func(p *Pool) bool { return p.Monitoring != nil && p.Order == 0 })
	}
	slices.SortFunc(list, t.comparePools)
	return list[:min(len(list), MaxChoices)]
}

// CandidatePoolNames returns the names of the pools that licet would try for a checkout without a pool.
func (t *Tables) CandidatePoolNames(ask *fsmpb.Checkout) []string {
	return namesOfPools(t.candidatePools(ask.Choice, ask))
}

func (t *Tables) choiceIncludes(c *fsmpb.Choice, p *Pool) bool {
	vendor := contracts.VendorOf(p.Contract)
	ofVendor := func(id string) bool {
		owner, known := t.VendorOfKey(id)
		return known && owner == vendor
	}
	return !p.Deleting &&
		(len(c.Pools) == 0 || t.coversPool(c.Pools, p.Pool)) &&
		(c.Site == "" || c.Site == p.Site) &&
		(c.Customer == "" || c.Customer == t.ContractNamed(p.Contract).Customer()) &&
		(c.Vendor == nil || *c.Vendor == vendor) &&
		(len(c.VendorKeys) == 0 || slices.ContainsFunc(c.VendorKeys, ofVendor))
}

// hasBoundContract reports whether a pool has a contract that is signed for this cluster (rule C6).
func (t *Tables) hasBoundContract(p *Pool) bool {
	return slices.ContainsFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool { return c.Binding != "" })
}

func (t *Tables) comparePools(a, b *Pool) int {
	order := func(p *Pool) uint32 { return cmp.Or(p.Order, MaxOrder+1) }
	purchased := func(c *contracts.Contract) bool { return !t.yieldsToPurchases(c) }
	isTrial := func(p *Pool) bool { return t.Trials.Len() > 0 && !slices.ContainsFunc(t.ContractsOfPool(p), purchased) }
	return cmp.Or(
		cmp.Compare(order(a), order(b)),
		compareFlags(isTrial(a), isTrial(b)),
		compareFlags(a.Shared, b.Shared),
		strings.Compare(a.Name, b.Name))
}

// compareFlags orders false before true.
func compareFlags(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// yieldsToPurchases reports whether a contract's seats are used only while no purchased seat is free (rule U3).
func (t *Tables) yieldsToPurchases(c *contracts.Contract) bool {
	return c.Doc.TrialDays > 0 && t.HasRule(rules.PurchasesTakeOver)
}

// merit ranks what a pool would answer, from worst to best. licet takes the first pool with the highest merit.
type merit int

const (
	unrated  merit = iota
	poolGone       // this merit and the next mark the pools that the person can't use at all
	personExcluded
	poolNotOpenYet
	needsOtherRequest // a denial that another request would avoid, such as one for fewer seats
	tryLater          // a temporary denial for which the request can't queue
	queueIsFull
	mayQueue
	hasFreeSeats
	// deniedByOpenProject is a denial by the pool in which the request's project is already open. It outranks free
	// seats, because a second project token from another pool would get around the denial (rules T2 and T4).
	deniedByOpenProject
	needsNoNewSeat // the request joins a shared seat, or gets its lingering seat back
)

type poolRating struct {
	pool       *Pool
	merit      merit
	tieBreaker int64 // a granted borrow's end, or the maximum that a denial names
}

func (a poolRating) isBetterThan(b poolRating) bool {
	return cmp.Or(cmp.Compare(a.merit, b.merit), cmp.Compare(a.tieBreaker, b.tieBreaker)) > 0
}

func (d *Decision) meritOfGrant() merit {
	if d.joins != nil || d.reusedLease() != nil {
		return needsNoNewSeat
	}
	return hasFreeSeats
}

func (d *Decision) rating() poolRating {
	rating := poolRating{pool: d.pool}
	refusal := d.Refusal()
	switch code := refusals.Code(refusal.GetCode()); {
	case refusal == nil:
		rating.merit = d.meritOfGrant()
		if d.tables.HasRule(rules.BorrowsGetLastingSeats) {
			rating.tieBreaker = d.endsMs
		}
	case code.Is(refusals.HeldByProject):
		rating.merit = deniedByOpenProject
	case d.mayWait() && d.pool.QueueLimit > 0:
		rating.merit = mayQueue
		if d.queueRefusal(nil) != nil {
			rating.merit = queueIsFull
		}
	case code.Is(refusals.NotNow):
		rating.merit = tryLater
	case code.Is(refusals.NotAnyMore):
		rating.merit = poolGone
		if refusals.Fact(refusal, "start") != nil {
			rating.tieBreaker = 1 // the pool has a later period
		}
	case code.Is(refusals.NotForYou):
		rating.merit = personExcluded
	case code.Is(refusals.NotYet), refusals.Fact(refusal, "field").GetText() == "move_from":
		rating.merit = poolNotOpenYet // a move should be answered by the pool that has the borrow
		if d.checkProduct() != nil || d.checkRestriction() != nil {
			rating.merit = personExcluded
		}
	default:
		rating.merit = needsOtherRequest
		rating.tieBreaker = refusals.Fact(refusal, "max").GetNumber()
	}
	return rating
}

// A ticket whose request named no pool waits in the queue of every pool that could serve it, with the same turn in
// each, until one of them offers it seats (rule Q7). It is stored once, under its home pool. The other pools count and
// index it as they do their own tickets.

// ticketChoice says where else a ticket waits. It is immutable.
type ticketChoice struct {
	scope               *fsmpb.Choice // the pools that the caller may use, of one vendor
	otherPoolIDs        []uint64      // ascending, without its home pool; empty once the ticket has an offer
	nextContractStartMs int64         // when the start of a contract lets one more pool serve the ticket, or 0
}

// PoolIDs returns the ids of the pools in which a ticket waits, its home pool first.
func (t *Ticket) PoolIDs() []uint64 {
	if t.choice == nil {
		return []uint64{t.PoolID}
	}
	return append([]uint64{t.PoolID}, t.choice.otherPoolIDs...)
}

// isQueuedIn reports whether a pool is among a ticket's PoolIDs. The ticket must have a choice.
func (t *Ticket) isQueuedIn(pool uint64) bool {
	_, found := slices.BinarySearch(t.choice.otherPoolIDs, pool)
	return found || t.PoolID == pool
}

// AskIn returns a ticket's request as it would be in one of its pools.
func (t *Ticket) AskIn(p *Pool) *fsmpb.Checkout {
	if t.PoolID == p.ID {
		return t.Ask
	}
	ask := store.Clone(t.Ask)
	ask.Pool = p.Name
	return ask
}

func (t *Tables) indexChoice(d store.Direction, ticket *Ticket) {
	c := ticket.choice
	if c == nil {
		return
	}
	owner := store.NameKey(c.scope.GetVendor(), ticket.Ask.Product)
	store.UpdateIndex(&t.choosers, d, store.OwnedID{Owner: owner, ID: ticket.ID})
	if ms := c.nextContractStartMs; ms != 0 {
		store.UpdateIndex(&t.Deadlines, d, base.Deadline{Ms: ms, Kind: base.TicketWakes, ID: ticket.ID})
	}
	t.ExtraQueueEntries += int(d) * len(c.otherPoolIDs)
	for _, id := range c.otherPoolIDs {
		p := t.PoolByID(id)
		t.indexTicketInPool(d, id, ticket)
		t.indexWaiting(d, p, ticket)
		t.addUse(p, ticket.Ask.Product, useDelta{waiting: int64(d)})
	}
}

// inviteArrivedTickets invites each ticket that has just entered the queue of its holding's pool (rule H3).
func (s *State) inviteArrivedTickets() {
	for len(s.arrivedTickets) > 0 {
		k := s.arrivedTickets[0]
		s.arrivedTickets = s.arrivedTickets[1:]
		if ticket, _ := s.TicketTable.Get(k.ID); ticket.IsWaiting() && ticket.isQueuedIn(k.Pool) {
			p := s.PoolByID(k.Pool)
			s.updateInvitations(p, holdingMark{ask: ticket.AskIn(p)})
		}
	}
}

// switchToOpenHolding turns an offer into an invitation if its holding has opened in another pool
// meanwhile, so that a project or person doesn't take a second seat. It returns the ticket and its current pool.
func (s *State) switchToOpenHolding(ticket *Ticket, from *Pool) (*Ticket, *Pool) {
	joinsHolding := func(p *Pool) bool {
		d := s.decideOffer(p, ticket)
		return d.Refusal() == nil && d.joins != nil
	}
	if s.HoldingTable.Len() == 0 || joinsHolding(from) {
		return ticket, from
	}
	pools := s.candidatePools(ticket.choice.scope, ticket.Ask)
	i := slices.IndexFunc(pools, joinsHolding)
	if i < 0 {
		return ticket, from
	}
	return s.makeOffer(pools[i], s.withdrawOffer(from, ticket), placement{}), pools[i]
}

// waitInAllPools lets a new ticket wait in all pools of a choice. The ticket keeps to the vendor and any hosted
// customer of its first pool, even if another later has a product of the same name.
func (s *State) waitInAllPools(ticket *Ticket, c *fsmpb.Choice) *Ticket {
	first := s.PoolByID(ticket.PoolID)
	vendor := contracts.VendorOf(first.Contract)
	scope := &fsmpb.Choice{
		Pools: c.Pools, Site: c.Site, Customer: cmp.Or(c.Customer, s.hostedOwner(first)), Vendor: &vendor,
	}
	for _, id := range c.VendorKeys {
		// One of the vendor's keys is enough to remember that the program needs a proof.
		if owner, known := s.VendorOfKey(id); known && owner == vendor {
			scope.VendorKeys = []string{id}
		}
	}
	pools, nextStartMs := s.queuesFor(ticket, scope)
	return s.requeue(ticket, scope, pools, nextStartMs)
}

// queuesFor returns the pools that could serve a ticket, active or not, in the order in which a checkout tries them. It
// leaves out pools whose contract has not started. nextStartMs is the earliest of those starts, or 0 if there is none.
func (t *Tables) queuesFor(ticket *Ticket, scope *fsmpb.Choice) (pools []uint64, nextStartMs int64) {
	// Check a copy without an offer, because ticketRefusal doesn't check the number of seats for an offer.
	ticket = store.Edit(ticket)
	ticket.Offered = false
	for _, p := range t.candidatePools(scope, ticket.Ask) {
		switch refusal := t.ticketRefusal(p, ticket); {
		case refusal == nil:
			pools = append(pools, p.ID)
		case refusal.Code == string(refusals.ContractPending):
			startMs := t.leadContract(p, ticket.Ask).StartMs()
			nextStartMs = min(cmp.Or(nextStartMs, startMs), startMs)
		}
	}
	return pools, nextStartMs
}

// UpdateTicketQueues puts a waiting ticket that named no pool into the queues that could serve it now.
func (s *State) UpdateTicketQueues(t *Ticket) {
	pools, nextStartMs := s.queuesFor(t, t.choice.scope)
	s.requeue(t, t.choice.scope, pools, nextStartMs)
}

// requeue makes a ticket wait in exactly the given pools. It keeps its home pool if that is among them, and moves
// to the first one otherwise. If pools is empty, the ticket stays where it is until its pools reject it.
func (s *State) requeue(old *Ticket, scope *fsmpb.Choice, pools []uint64, nextStartMs int64) *Ticket {
	if len(pools) == 0 {
		pools = old.PoolIDs()
	}
	oldQueues := old.PoolIDs()
	next := store.Edit(old)
	oldHome := s.PoolByID(old.PoolID)
	newHome := oldHome
	if !slices.Contains(pools, oldHome.ID) {
		newHome = s.PoolByID(pools[0])
		next.PoolID = newHome.ID
		next.Ask = old.AskIn(newHome)
	}
	others := slices.DeleteFunc(slices.Sorted(slices.Values(pools)), func(id uint64) bool { return id == newHome.ID })
	next.choice = &ticketChoice{scope: scope, otherPoolIDs: others, nextContractStartMs: nextStartMs}
	for _, id := range pools {
		if !slices.Contains(oldQueues, id) {
			s.arrivedTickets = append(s.arrivedTickets, PoolKey{Pool: id, ID: old.ID})
			p := s.PoolByID(id)
			s.markQueue(p, old.Ask.Product)
			if s.UseOf(p).Waiting == 0 {
				s.startTimingQueue(p)
			}
		}
	}
	if slices.Equal(oldQueues, next.PoolIDs()) {
		s.indexChoice(store.Remove, old)
		s.TicketTable.Set(&s.Checksum, next.ID, next)
		s.indexChoice(store.Add, next)
		return next
	}

	s.markTicket(old)
	s.markTicket(next)
	s.reindexTicket(oldHome, old, nil)
	s.addUse(oldHome, old.Ask.Product, useDelta{waiting: -1})
	s.TicketTable.Set(&s.Checksum, next.ID, next)
	s.reindexTicket(newHome, nil, next)
	s.addUse(newHome, next.Ask.Product, useDelta{waiting: 1})
	s.markLeftQueues(old, slices.DeleteFunc(oldQueues, next.isQueuedIn))
	if newHome != oldHome {
		if o := s.Recorder.Outcome; o.GetTicket() != nil && s.HasRule(rules.QueuesAreServedLast) {
			// If the ticket began in this command, its abbreviated change must still name the old pool.
			o.SeatChanges = SeatChanges(o)
		}
		s.recordTicket(TicketMoved, NoCause, next, 0)
	}
	return next
}

func (s *State) markLeftQueues(ticket *Ticket, pools []uint64) {
	for _, id := range pools {
		s.markQueue(s.PoolByID(id), ticket.Ask.Product) // the ticket may have held others back there
		s.recheckEndingPool(s.PoolByID(id))
	}
}

// rejectTicket takes a ticket out of a pool that can't serve it, and reports whether that ended it. A
// ticket whose request named no pool keeps its place in the others, unless it has let an offer expire.
func (s *State) rejectTicket(p *Pool, ticket *Ticket, cause fsmpb.SeatCause) (ended bool) {
	missedOffer := ticket.Offered && s.ticketExpired(ticket)
	if ticket.choice != nil && !missedOffer {
		pools, nextStartMs := s.queuesFor(ticket, ticket.choice.scope)
		pools = slices.DeleteFunc(pools, func(id uint64) bool { return id == p.ID })
		if len(pools) > 0 {
			if ticket.Offered {
				ticket = s.withdrawOffer(p, ticket)
			}
			s.requeue(ticket, ticket.choice.scope, pools, nextStartMs)
			return false
		}
	}
	s.removeTicket(p, ticket, cause)
	return true
}

// WidenQueues adds the tickets that named no pool to each pool of a contract that can now serve them, without offers.
// It skips the pools whose ids are in done, and adds the others.
func (s *State) WidenQueues(contract string, done map[uint64]bool) {
	if s.choosers.Keys.Len() == 0 {
		return
	}
	for _, p := range s.ContractPools(contract) {
		if !done[p.ID] {
			done[p.ID] = true
			s.widenQueue(p)
		}
	}
}

func (s *State) widenQueue(p *Pool) {
	for _, product := range p.Products {
		owner := store.NameKey(contracts.VendorOf(p.Contract), product.Name)
		for _, ticket := range store.RowsOwned(s.TicketTable, s.choosers, []string{owner}, 0, math.MaxInt) {
			if ticket.Offered || ticket.isQueuedIn(p.ID) || !s.choiceIncludes(ticket.choice.scope, p) {
				continue
			}
			code := refusals.Code(s.ticketRefusal(p, ticket).GetCode())
			if code == "" || code == refusals.ContractPending {
				s.UpdateTicketQueues(ticket)
			}
		}
	}
}
