package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
)

// Request is a question to Decide. With only Ask, it is an ordinary checkout in a named pool.
type Request struct {
	Ask                *fsmpb.Checkout
	Ticket             *queue.Ticket // set if the request is already in the queue
	purpose            purpose
	token              *tokens.Token // the caller's API token, or nil if that has no limits
	explains           bool          // asks for all obstacles instead of the first
	chosen             bool          // licet has chosen the pool, because the request named none
	wantsFurtherBorrow bool          // leaves the borrow alone that the machine already has
	mustMove           *leases.Lease // the borrow to move, in place of the one that Ask implies
	lostBorrow         *lostBorrow   // for forLostBorrow
	sharedScan         *queueScan    // has the tickets that could hold the request back, or is nil
	converts           *leases.Lease // the project's connection, for forConversion
}

// purpose says why a request is decided. The table conditions says what each purpose waives.
type purpose uint8

const forCheckout purpose = 0

const (
	// forOffer is for seats that are already set aside: an offer, or a standby seat.
	forOffer    purpose = 1 << iota
	forWaiting          // asks whether the pool could ever serve a ticket
	forResuming         // starts a program on an existing lease, at an isolated node (rule S7)
	// forCounting and forStandby ask on behalf of anybody: for the count of free seats, and for a standby seat.
	forCounting
	forStandby
	// forLostBorrow counts a borrow again that a restore has lost. Its machine is using the seats anyway (rule K15).
	forLostBorrow
	forConversion // exchanges a project's token for one of the other model (rule T5)

	forAnybody   = forCounting | forStandby
	takesNoSeats = forOffer | forWaiting | forResuming // they don't look for free seats
)

func (p purpose) is(oneOf purpose) bool { return p&oneOf != 0 }

// Claim is a request with everything that it refers to. Its sources hold only while the tables don't change.
type Claim struct {
	Request
	tables *Tables
	// pool is nil if there is no such pool, and model is empty if the pool or its contract lacks the product. The
	// other fields are then empty too.
	pool        *pools.Pool
	product     *fsmpb.PoolProduct
	model       signed.Model
	contract    *contracts.Contract // the pool's lead contract for the request
	reservation string              // the set of those that the request may use
	weight      uint64              // the least that the request would take of the pool
	// holdingRef names the request's holding, if it shares seats. joins is that holding if it is open and has room.
	holdingRef leases.HoldingRef
	joins      *leases.Holding
	givesBack  *leases.Lease // the lingering or replaced lease whose seats the request takes over, or nil
	// moreLingering has further lingering leases that the request takes over, because givesBack has too few seats.
	moreLingering []*leases.Lease
	replacement
	projectRefusal *fsmpb.Refusal // why the request can't join its open project
	// knownSources has the claim's first sources once they were needed, and all of them if knowsAllSources is set.
	knownSources    sources
	knowsAllSources bool
}

// Decide is the one answer to whether a request gets seats, and which. It changes nothing. [State.grant] commits it.
func (t *Tables) Decide(r Request) *Decision {
	d := t.resolve(r).fit()
	if d.Refusal() != nil && r.Ask.Move && r.mustMove == nil && r.purpose == forCheckout {
		if move := d.grantableMove(); move != nil {
			return move
		}
	}
	if d.foundOwnBorrow && r.purpose == forCheckout && d.Refusal().GetCode() == string(refusals.LeaseNotReplaced) {
		// It was licet's idea to continue the machine's borrow (rule K11), so the request may still get another.
		r.wantsFurtherBorrow = true
		return t.resolve(r).fit()
	}
	return d
}

// resolve looks up what a request refers to. It denies nothing, because fit reports all obstacles in their order.
func (t *Tables) resolve(r Request) *Claim {
	c := t.resolvePool(r)
	if c.pool == nil {
		return c
	}
	c.product = c.pool.Product(r.Ask.Product)
	line, granted := c.contract.Doc.Products[r.Ask.Product]
	if c.product == nil || !granted {
		return c
	}
	c.model = line.Model
	if !r.purpose.is(forAnybody) {
		c.reservation = t.ReservationFor(c.pool, c.product, r.Ask)
	}
	switch r.purpose {
	case forCheckout:
		c.notReplaced = c.findReplacedLeases()
		c.projectRefusal = c.findHolding()
		c.findLingeringLease()
	case forOffer:
		c.projectRefusal = c.findHolding()
	case forLostBorrow:
		c.notReplaced = c.findReplacedBorrow()
	case forConversion:
		c.givesBack = r.converts
	default:
	}
	c.weigh()
	return c
}

// resolvePool is the first part of resolve, and is enough for looking up the requester's borrows.
func (t *Tables) resolvePool(r Request) *Claim {
	c := &Claim{Request: r, tables: t}
	c.pool, _ = t.FindPool(r.Ask.Pool)
	if c.pool != nil {
		c.contract = t.LeadContract(c.pool, r.Ask)
	}
	return c
}

// claimInQueue is resolve for a waiting ticket, whose conditions were checked at its start and at each pool change.
func (t *Tables) claimInQueue(p *pools.Pool, ask *fsmpb.Checkout, reservation string) *Claim {
	c := &Claim{
		Request: Request{Ask: ask, purpose: forWaiting}, tables: t, pool: p, product: p.Product(ask.Product),
		contract: t.LeadContract(p, ask), reservation: reservation,
	}
	c.weigh()
	return c
}

// weigh finds a claim's weight. If 2 seats cost 10 credits in a contract that has 8, and 16 in one that has 20, the
// weight is 16.
func (c *Claim) weigh() {
	cost := uint64(0)
	if c.tables.CostsMayDiffer(c.pool) && len(c.sources()) > 0 {
		cost = slices.MinFunc(c.sources(), func(a, b source) int { return cmp.Compare(a.cost, b.cost) }).cost
	} else if c.pool.Stock != nil {
		cost = c.contract.Doc.Terms[c.Ask.Product].Cost
	}
	c.weight = c.Ask.Count * max(cost, 1)
}

// sources returns the claim's usable sources.
func (c *Claim) sources() sources {
	if !c.knowsAllSources {
		c.knownSources, c.knowsAllSources = c.usableSources(c.tables), true
	}
	return c.knownSources
}

// firstSources is sources for a claim that no earmark holds back. It may end with a source that settles the claim.
func (c *Claim) firstSources() sources {
	t := c.tables
	if c.knownSources != nil {
		return c.knownSources
	}
	if len(c.pool.MoreContracts) == 0 || c.Ask.BorrowDays > 0 || !t.CountsSeats(c.pool) {
		return c.sources()
	}

	_, noRoomInPool := t.fitPool(c, c.weight)
	needed, bestTier := c.weight+t.AmountAboutToMove(c.pool, c.Ask.Product), promisedTier
	if c.pool.Shared {
		bestTier = boughtTier
	}
	settled := false
	c.knownSources = t.sourcesUpTo(c.pool, c.contract, c.Ask, func(src source) bool {
		cannotBeBeaten := src.free[bestTier] >= needed && src.EndsMs() >= c.leaseEndMs()
		settled = src.cost == 0 && src.capacity >= c.weight && (cannotBeBeaten || noRoomInPool != nil)
		return settled
	})
	if !settled {
		c.knownSources, c.knowsAllSources = c.usableAmong(t, c.knownSources), true
	}
	return c.knownSources
}

func (c *Claim) leaseEndMs() int64 {
	return c.tables.Now.WallMs + int64(cmp.Or(c.Ask.Ttl, c.pool.TtlDefault))*1000
}

func (c *Claim) reusedLease() *leases.Lease {
	if c.givesBack == nil || c.givesBack.PoolID != c.pool.ID {
		return nil
	}
	return c.givesBack
}

// reusedLeases returns all leases of the claim's pool whose seats it takes over.
func (c *Claim) reusedLeases() []*leases.Lease {
	if c.reusedLease() == nil {
		return nil
	}
	return append([]*leases.Lease{c.givesBack}, c.moreLingering...)
}

func (c *Claim) turn() queue.Turn {
	if c.Ticket != nil {
		return c.Ticket.Turn()
	}
	return c.tables.TurnOfNew(c.Ask)
}

func (c *Claim) ticketID() uint64 {
	if c.Ticket == nil {
		return 0
	}
	return c.Ticket.ID
}

// withoutOwnSeats returns the tables as the claim sees them: its offer and the seats that it gives back are free.
func (c *Claim) withoutOwnSeats() *Tables {
	old := c.replacedBorrow()
	borrowStaysInUse := c.givesBack == nil && old != nil && old.PoolID == c.pool.ID
	hasOffer := c.Ticket != nil && c.Ticket.Offered && len(c.pool.Limits) > 0
	if c.givesBack == nil && !borrowStaysInUse && !hasOffer {
		return c.tables
	}
	t := c.tables.withScratchCounts()
	if hasOffer {
		t.queue().TallyOffer(store.Remove, c.Ticket)
		return t.Tables
	}
	if borrowStaysInUse {
		// The sessions that share the borrow keep its seats, which are then no longer borrowed (rule H4).
		t.pools().AddUse(c.pool, old.Product, pools.UseDelta{Borrowed: old.UseDelta().Borrowed}.Negative())
		return t.Tables
	}
	c.freeGivenBack(t)
	return t.Tables
}

// freeGivenBack subtracts the leases that the claim gives back from the scratch counts in t.
func (c *Claim) freeGivenBack(t *State) {
	free := func(l *leases.Lease) {
		t.pools().AddUse(t.PoolByID(l.PoolID), l.Product, t.occupantOf(l).useDelta().Negative())
		if l.Borrow {
			t.leases().HideBorrow(l)
		}
	}
	l := c.givesBack
	free(l)
	if c.givesUp != nil {
		free(c.givesUp)
	}
	sessions := c.replaced // they share the seat, but each has its own entry in the limits
	if c.sharers != nil && len(c.pool.Limits) > 0 {
		sessions = t.leasesOf(holdingOccupant(c.sharers))
	}
	t.queue().TallyLease(store.Remove, l)
	for _, other := range sessions {
		if other != l {
			t.queue().TallyLease(store.Remove, other)
		}
	}
	for _, other := range c.moreLingering {
		free(other)
		t.queue().TallyLease(store.Remove, other)
	}
}

// withScratchCounts returns a copy of the tables in which AddUse and the tallies can be changed for the length of a
// decision. Unlike a fork, it is cheap and doesn't write to t, which may belong to a view.
func (t *Tables) withScratchCounts() *State {
	scratch := NewState(new(*t), new(base.Current))
	scratch.pools().DetachCounts()
	scratch.queue().DetachTallies()
	return scratch
}
