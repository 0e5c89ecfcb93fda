package seats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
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
		s.usage().NoteDenial(nil, original, refusal, s.Now.WallMs)
		return
	}
	s.checkout(o, ask, true)
	s.recordRequest(ask)
	if o.Refusal != nil && len(tried) > 1 {
		refusals.AddFacts(o.Refusal, "pools", uint64(len(tried)))
	}
	if status := o.GetTicket(); status != nil {
		ticket := s.TicketTable().Row(status.Ticket.Id)
		o.Result = s.TicketResult(s.waitInAllPools(ticket, original.Choice))
	}
}

// choosePool returns a request with the best pool in place of its choice, and all pools that it tried (rule K8).
func (s *State) choosePool(original *fsmpb.Checkout, actor string) (*fsmpb.Checkout, []*pools.Pool, *fsmpb.Refusal) {
	poolList := s.CandidatePools(original.Choice, original)
	if len(poolList) == 0 {
		refusal := refusals.New(refusals.NoPool, "product", original.Product)
		if c := original.Choice; c.Vendor != nil {
			refusals.AddFacts(refusal, "vendor", s.VendorName(*c.Vendor))
		} else if len(c.VendorKeys) > 0 {
			refusals.AddFacts(refusal, "vendor_keys", strings.Join(c.VendorKeys, ", "))
		}
		return nil, nil, refusal
	}
	ask := store.Clone(original)
	ask.Choice = nil
	best := poolRating{merit: unrated}
	token := s.tokens.TokenWithLimits(actor)
	var vendors []string   // the vendors of the pools that the person can use
	var customers []string // the hosted customers to whom the person may belong, even if their license has ended
	for _, p := range poolList {
		ask.Pool = p.Name
		d := s.decideCheckout(Request{Ask: ask, token: token, chosen: true})
		owner := s.hostedOwner(p)
		if owner != "" && len(poolList) > 1 && d.checkRestriction().GetCode() != string(refusals.UserBarred) {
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
	return ask, poolList, nil
}

// hostedOwner returns the hosted customer whose pool licet must not choose in place of another customer's, or "".
func (t *Tables) hostedOwner(p *pools.Pool) string {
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
	pool       *pools.Pool
	merit      merit
	edition    int   // set only to compare requests in the same pool
	tieBreaker int64 // a granted borrow's end, or the maximum that a denial names
}

func (a poolRating) isBetterThan(b poolRating) bool {
	return cmp.Or(cmp.Compare(a.merit, b.merit), cmp.Compare(a.edition, b.edition),
		cmp.Compare(a.tieBreaker, b.tieBreaker)) > 0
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

// inviteArrivedTickets invites each ticket that has just entered the queue of its holding's pool (rule H3).
func (s *State) inviteArrivedTickets() {
	for len(s.arrivedTickets) > 0 {
		k := s.arrivedTickets[0]
		s.arrivedTickets = s.arrivedTickets[1:]
		if ticket := s.TicketTable().Row(k.ID); ticket.IsWaiting() && ticket.IsQueuedIn(k.Pool) {
			p := s.PoolByID(k.Pool)
			s.updateInvitations(p, holdingMark{ask: ticket.AskIn(p)})
		}
	}
}

// switchToOpenHolding turns an offer into an invitation if its holding has opened in another pool
// meanwhile, so that a project or person doesn't take a second seat. It returns the ticket and its current pool.
func (s *State) switchToOpenHolding(ticket *queue.Ticket, from *pools.Pool) (*queue.Ticket, *pools.Pool) {
	joinsHolding := func(p *pools.Pool) bool {
		d := s.decideOffer(p, ticket)
		return d.Refusal() == nil && d.joins != nil
	}
	if s.HoldingTable().Len() == 0 || joinsHolding(from) {
		return ticket, from
	}
	list := s.CandidatePools(ticket.Choice.Scope, ticket.Ask)
	i := slices.IndexFunc(list, joinsHolding)
	if i < 0 {
		return ticket, from
	}
	return s.makeOffer(list[i], s.withdrawOffer(from, ticket), placement{}), list[i]
}

// waitInAllPools lets a new ticket wait in all pools of a choice. The ticket keeps to the vendor and any hosted
// customer of its first pool, even if another later has a product of the same name.
func (s *State) waitInAllPools(ticket *queue.Ticket, c *fsmpb.Choice) *queue.Ticket {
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
func (t *Tables) queuesFor(ticket *queue.Ticket, scope *fsmpb.Choice) (pools []uint64, nextStartMs int64) {
	// Check a copy without an offer, because ticketRefusal doesn't check the number of seats for an offer.
	ticket = store.Edit(ticket)
	ticket.Offered = false
	for _, p := range t.CandidatePools(scope, ticket.Ask) {
		switch refusal := t.ticketRefusal(p, ticket); {
		case refusal == nil:
			pools = append(pools, p.ID)
		case refusal.Code == string(refusals.ContractPending):
			startMs := t.LeadContract(p, ticket.Ask).StartMs()
			nextStartMs = min(cmp.Or(nextStartMs, startMs), startMs)
		}
	}
	return pools, nextStartMs
}

// UpdateTicketQueues puts a waiting ticket that named no pool into the queues that could serve it now.
func (s *State) UpdateTicketQueues(t *queue.Ticket) {
	pools, nextStartMs := s.queuesFor(t, t.Choice.Scope)
	s.requeue(t, t.Choice.Scope, pools, nextStartMs)
}

// requeue makes a ticket wait in exactly the given pools. It keeps its home pool if that is among them, and moves
// to the first one otherwise. If pools is empty, the ticket stays where it is until its pools reject it.
func (s *State) requeue(old *queue.Ticket, scope *fsmpb.Choice, pools []uint64, nextStartMs int64) *queue.Ticket {
	if len(pools) == 0 {
		pools = old.PoolIDs()
	}
	next := store.Edit(old)
	oldHome := s.PoolByID(old.PoolID)
	newHome := oldHome
	if !slices.Contains(pools, oldHome.ID) {
		newHome = s.PoolByID(pools[0])
		next.PoolID = newHome.ID
		next.Ask = old.AskIn(newHome)
	}
	others := slices.DeleteFunc(slices.Sorted(slices.Values(pools)), func(id uint64) bool { return id == newHome.ID })
	next.Choice = &queue.Choice{Scope: scope, OtherPoolIDs: others, NextContractStartMs: nextStartMs}
	s.markEnteredQueues(old, pools)
	s.PutTicket(old, next)
	if newHome != oldHome {
		if o := s.Recorder.Outcome; o.GetTicket() != nil && s.HasRule(rules.QueuesAreServedLast) {
			// If the ticket began in this command, its abbreviated change must still name the old pool.
			o.SeatChanges = SeatChanges(o)
		}
		s.recordTicket(leases.TicketMoved, leases.NoCause, next, 0)
	}
	return next
}

// markEnteredQueues marks the pools in which a ticket is about to wait too, in the order in which they are preferred.
func (s *State) markEnteredQueues(ticket *queue.Ticket, pools []uint64) {
	oldQueues := ticket.PoolIDs()
	for _, id := range pools {
		if !slices.Contains(oldQueues, id) {
			s.arrivedTickets = append(s.arrivedTickets, leases.PoolKey{Pool: id, ID: ticket.ID})
			p := s.PoolByID(id)
			s.markQueue(p, ticket.Ask.Product)
			if s.UseOf(p).Waiting == 0 {
				s.queue().StartTimingQueue(p)
			}
		}
	}
}

func (s *State) markLeftQueues(ticket *queue.Ticket, pools []uint64) {
	for _, id := range pools {
		s.markQueue(s.PoolByID(id), ticket.Ask.Product) // the ticket may have held others back there
		s.recheckEndingPool(s.PoolByID(id), false)
	}
}

// rejectTicket takes a ticket out of a pool that can't serve it, and reports whether that ended it. A
// ticket whose request named no pool keeps its place in the others, unless it has let an offer expire.
func (s *State) rejectTicket(p *pools.Pool, ticket *queue.Ticket, cause fsmpb.SeatCause) (ended bool) {
	missedOffer := ticket.Offered && s.TicketExpired(ticket)
	if ticket.Choice != nil && !missedOffer {
		list, nextStartMs := s.queuesFor(ticket, ticket.Choice.Scope)
		list = slices.DeleteFunc(list, func(id uint64) bool { return id == p.ID })
		if len(list) > 0 {
			if ticket.Offered {
				ticket = s.withdrawOffer(p, ticket)
			}
			s.requeue(ticket, ticket.Choice.Scope, list, nextStartMs)
			return false
		}
	}
	s.removeTicket(ticket, cause)
	return true
}

// WidenQueues adds the tickets that named no pool to each pool of a contract that can now serve them, without offers.
// It skips the pools whose ids are in done, and adds the others.
func (s *State) WidenQueues(contract string, done map[uint64]bool) {
	if !s.AnyTicketHasChoice() {
		return
	}
	for _, p := range s.ContractPools(contract) {
		if !done[p.ID] {
			done[p.ID] = true
			s.widenQueue(p)
		}
	}
}

func (s *State) widenQueue(p *pools.Pool) {
	for _, product := range p.Products {
		for _, ticket := range s.TicketsWithChoice(contracts.VendorOf(p.Contract), product.Name) {
			if ticket.Offered || ticket.IsQueuedIn(p.ID) || !s.ChoiceIncludes(ticket.Choice.Scope, p) {
				continue
			}
			code := refusals.Code(s.ticketRefusal(p, ticket).GetCode())
			if code == "" || code == refusals.ContractPending {
				s.UpdateTicketQueues(ticket)
			}
		}
	}
}
