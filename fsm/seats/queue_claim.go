package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This part keeps later requests from taking the seats that a ticket (a queued request) waits for (rule Q1). Otherwise
// a stream of small requests could keep a large one waiting for ever.
//
// Suppose that the pools east and west both use contract A, which has 3 free seats. One of them is promised to (set
// aside for) west. A ticket in east needs 3 seats, but can get only 2, so it waits and has a claim on A. A claim has no
// amount, but lowers what A can give later requests. What one contract can give one pool is a source:
//
//	                     east    west    (before -> after the claim)
//	unusedPromise        0       1       promised to the pool, and not in use
//	free[boughtTier]     2 -> 0  3 -> 1  free, of what the customer has bought
//	free[overdraftTier]  2 -> 0  3 -> 1  the same, plus any overdraft that the vendor allows beyond the purchase
//
// The caller goes through the tickets in order. withClaimsOf adds the claims of each ticket that must wait, and
// deductFrom applies them to whoever comes later. In both, the Claimant is the ticket or request being examined.
//
// A line is one product of a contract. A seat may cost units of another line (unitLine), such as 5 credits. All amounts
// are then in credits, except for ask.Count, which is always the number of seats requested.

// contractClaim is a waiting ticket's claim on one product of one contract.
type contractClaim struct {
	ticketID, pool uint64
	reservation    string
	// line is the claimed product of the contract: the requested one, or the one whose units pay for it.
	contract, line string
	// promised is true if the claim covers even the seats that are promised to other pools, such as west's 1 seat. That
	// happens only if the contract can't supply the seats that it has promised to the ticket's own pool, or if
	// the claim is on a product's seats, and the pools were promised only its units.
	promised bool
}

// covers reports whether a request for a product would take from src what the ticket has claimed.
func (c contractClaim) covers(src source, product string) bool {
	return src.Key() == c.contract && (c.line == src.unitLine || c.line == product)
}

// leavesFor returns how much of a source a later request in pool p may still take. A request in the ticket's own pool
// gets nothing. A request in another pool normally keeps the unused seats that are promised to p.
func (c contractClaim) leavesFor(p *Pool, src source) uint64 {
	if c.pool == p.ID || c.promised {
		return 0
	}
	return src.unusedPromise
}

// contractClaims holds claims in the order of the queue.
type contractClaims []contractClaim

// withClaimsOf returns the list with the claims of a ticket that lacks seats: one claim for each contract that it could
// use.
func (list contractClaims) withClaimsOf(t *Tables, p *Pool, claimant Claimant, ticketID uint64) contractClaims {
	// beforeClaims and afterClaims are the ticket's sources, in the same order, before and after deducting the claims
	// of the tickets ahead of it. afterClaims shows what the ticket is short of. beforeClaims shows whether a contract
	// can keep its promise, which doesn't depend on the queue.
	beforeClaims := t.usableSources(p, claimant, nil)
	afterClaims := slices.Clone(beforeClaims)
	// Don't deduct list itself, which may have this ticket's claims from another pool (see withoutClaimsOf).
	claimant.earlierClaims.deductFrom(t, p, claimant, afterClaims)
	// A group is a run of sources whose seats can be combined for one request.
	groupStart := 0
	for group := range afterClaims.groups {
		needed := group.amountNeeded(claimant.ask) // in seats or units
		line := group.lineToClaim(claimant.product, needed)
		groupBeforeClaims := beforeClaims[groupStart : groupStart+len(group)]
		for _, src := range groupBeforeClaims {
			// A contract that has shrunk may have fewer seats free than it has promised to the ticket's pool.
			owedToPool := min(src.unusedPromise, needed)
			promiseBroken := src.free[overdraftTier] < owedToPool
			claim := contractClaim{
				ticketID: ticketID, pool: p.ID, reservation: claimant.reservation, contract: src.Key(), line: line,
				promised: promiseBroken,
			}
			list = append(list, claim)
			if t.needsLastSeats(src, claimant.ask) {
				claim.line = claimant.product
				claim.promised = true
				list = append(list, claim)
			}
		}
		groupStart += len(group)
	}
	return list
}

// needsLastSeats reports whether a contract limits the seats of a product that is priced in units, and has no more left
// than a ticket asks for. The ticket then claims them even while it waits for units, or it might never have both.
func (t *Tables) needsLastSeats(src source, ask *fsmpb.Checkout) bool {
	if src.unitLine == "" || src.capacity == 0 || !t.HasRule(rules.ClaimsCoverLimitedSeats) {
		return false
	}
	line, _ := src.ProductLine(ask.Product)
	used := t.UseOfLine(src.Key(), ask.Product).Used
	return line.Quantity > 0 && used+ask.Count >= line.Quantity+line.Overdraft
}

// lineToClaim returns what a ticket for a product is short of, which is normally that product. If the product is paid
// for in units and too few are free, the ticket claims the units instead, so that no other product can take them.
func (g sources) lineToClaim(product string, needed uint64) string {
	freeUnits := func(src source) uint64 { return src.freeInLine } // ignores the limit on the product's seats
	if units := g[0].unitLine; units != "" && needed > lists.Sum(g, freeUnits) {
		return units
	}
	return product
}

// withoutClaimsOf leaves out a ticket's own claims, which are the last in the list. A ticket that named no pool can
// wait in several, and its claim in one must not block it in another.
func (list contractClaims) withoutClaimsOf(ticket *Ticket) contractClaims {
	for len(list) > 0 && list[len(list)-1].ticketID == ticket.ID {
		list = list[:len(list)-1]
	}
	return list
}

// deductFrom lowers available, the sources of a later request in pool p, to what the claims leave of them.
//
// The results only serve to explain a denial. heldBack is true if a claim leaves too little of a source for the
// request, and aheadInOtherPools counts the tickets of other pools that have such a claim. In the example:
//
//	request          aheadInOtherPools  heldBack
//	1 seat in west   0                  false
//	2 seats in west  1                  true
//	1 seat in east   0                  true
func (list contractClaims) deductFrom(
	t *Tables, p *Pool, claimant Claimant, available sources,
) (aheadInOtherPools uint64, heldBack bool) {
	if len(list) == 0 {
		return 0, false
	}
	// A request that fits into its reservation needn't wait for its pool's tickets that can't use that reservation.
	fitsReservation := claimant.reservation != "" && claimant.count <= t.freeInReservation(p, claimant)
	var lastCounted contractClaim
	boughtSeatWithheld := false
	for _, claim := range list {
		i := slices.IndexFunc(available, func(src source) bool { return claim.covers(src, claimant.product) })
		protectedByReservation := fitsReservation && claim.pool == p.ID && claim.reservation != claimant.reservation
		if i < 0 || protectedByReservation {
			continue
		}
		src := &available[i]
		leftForRequest := claim.leavesFor(p, *src)
		seatCost := max(src.cost, 1) // cost is 0 unless the product is priced in units
		if src.free[boughtTier] >= leftForRequest+seatCost {
			boughtSeatWithheld = true // the claim takes at least one free seat that is not overdraft
		}
		src.limitTo(leftForRequest, claim.line)
		if leftForRequest >= claimant.ask.Count*seatCost {
			continue // the claim leaves enough for the request
		}
		heldBack = true
		// A ticket has a claim for each contract, and they are adjacent in the list.
		alreadyCounted := claim.pool == lastCounted.pool && claim.ticketID == lastCounted.ticketID
		if claim.pool != p.ID && !alreadyCounted {
			aheadInOtherPools++
			lastCounted = claim
		}
	}
	// If the pool also has a contract B with only overdraft left, the request could now take that, although bought
	// seats of A are free. Make it wait instead.
	if boughtSeatWithheld && heldBack {
		available.dropOverdraft()
	}
	return aheadInOtherPools, heldBack
}

// dropOverdraft reduces the sources to what was bought or is promised. A request waits rather than take overdraft
// while bought seats are kept for a ticket (rule U1).
func (g sources) dropOverdraft() {
	for i, src := range g {
		boughtOrPromised := max(src.free[boughtTier], src.unusedPromise)
		g[i].free[overdraftTier] = min(src.free[overdraftTier], boughtOrPromised)
	}
}

// limitTo lowers each of a source's free amounts to at most n, because a ticket has claimed the rest of a line.
func (x *source) limitTo(n uint64, line string) {
	for tier := range x.free {
		x.free[tier] = min(x.free[tier], n)
	}
	if line == x.unitLine {
		x.freeInLine = min(x.freeInLine, n) // the units themselves are claimed
	}
}

// A pool's limits cap the seats of a user, a host or a group, with a counter for each. A ticket is a queued request,
// and its turn is its place in the queue.
//
// A waiting ticket keeps room for itself in its counters, so that later requests can't overtake it for ever (rule W3).
// For example, a user with a limit of 4 seats holds 2, and has a ticket for 3. Their later request for 1 seat has to
// wait, although it would fit within the limit: 2 used + 3 kept + 1 is more than 4.
//
// Kept room doesn't add up. A request is compared with each earlier ticket separately, so behind tickets for 2, 1 and 3
// seats, it must leave room for 3. The ticket for 1 never decides anything, and is not recorded.

// limitQueue works out the room that a pool's tickets keep. It reads the tickets lazily, only as far as the latest turn
// that it has been asked about.
type limitQueue struct {
	tables      *Tables
	pool        *Pool
	firstUnread turn
	// lastKeeper is the request of the last ticket that kept room. Equal requests right behind it, such as one user's
	// batch of jobs, would keep no further room, so keepRoom skips them.
	lastKeeper *fsmpb.Checkout
	// keptByCounter has the room that tickets keep in each counter, by the counter's key. Each entry of a list has a
	// later turn and a higher count than the one before it.
	keptByCounter map[string][]keptRoom
}

// keptRoom is the number of seats that the ticket with a given turn keeps in a counter.
type keptRoom struct {
	turn  turn
	count uint64
}

// blocks reports whether a request with the given turn would take room that an earlier ticket keeps. When log entries
// from before TicketsKeepTheirRoom are replayed, tickets keep none.
func (l *limitQueue) blocks(ask *fsmpb.Checkout, askTurn turn) bool {
	if len(l.pool.Limits) == 0 || !l.tables.HasRule(rules.TicketsKeepTheirRoom) {
		return false
	}
	l.readUntil(askTurn)
	if len(l.keptByCounter) == 0 {
		return false
	}
	count := l.roomNeededBy(ask)
	for _, counter := range l.tables.RequesterOf(l.pool, ask).LimitCounters(ask.Product) {
		key := counter.Key(l.pool)
		used, _ := l.tables.Tallies.Get(key)
		for _, kept := range l.keptByCounter[key] {
			if kept.turn.compare(askTurn) < 0 && used+kept.count+count > counter.Seats {
				return true
			}
		}
	}
	return false
}

// roomNeededBy returns how much a request would add to each of its counters if it took seats of its own, instead of
// sharing a seat that is already counted (noSharedSeat).
func (l *limitQueue) roomNeededBy(ask *fsmpb.Checkout) uint64 {
	var noSharedSeat holdingRef
	return l.tables.limitWeightOfAsk(l.pool, ask, noSharedSeat)
}

// readUntil records the room that the unread tickets before a turn keep.
func (l *limitQueue) readUntil(end turn) {
	l.tables.WaitingTickets.Keys.Ascend(ticketKey{pool: l.pool.ID, turn: l.firstUnread}, func(k ticketKey) bool {
		if k.pool != l.pool.ID || k.compare(end) >= 0 {
			return false
		}
		ticket, _ := l.tables.TicketTable.Get(k.id)
		l.keepRoom(ticket)
		l.firstUnread = turn{ms: k.ms, id: k.id + 1} // just after this ticket's turn
		return true
	})
}

// keepRoom records the room that a ticket keeps. It goes through the ticket's counters from the narrowest (one user)
// to the widest, and stops after the first that is full. So a user who waits because of their personal limit doesn't
// hold up the rest of their group.
func (l *limitQueue) keepRoom(ticket *Ticket) {
	t := l.tables
	p := l.pool
	if requestsCountAlike(p, ticket.Ask, l.lastKeeper) || p.Product(ticket.Ask.Product) == nil {
		return
	}
	if t.MayBePassed(p, ticket) || t.awaitedRepair(p, ticket) != nil {
		// A ticket keeps no room while others may overtake it, or while it waits for a resource that is out of service.
		return
	}
	l.lastKeeper = ticket.Ask
	count := l.roomNeededBy(ticket.Ask)
	counters := t.RequesterOf(p, ticket.Ask).LimitCounters(ticket.Ask.Product)
	slices.SortStableFunc(counters, func(a, b LimitCounter) int { return cmp.Compare(a.width(), b.width()) })
	freedByHolder := t.countersOfResourceHolder(p, ticket.Ask)
	for _, counter := range counters {
		key := counter.Key(p)
		if !slices.Contains(freedByHolder, counter) {
			l.keep(key, keptRoom{turn: ticket.turn(), count: count})
		}
		if used, _ := t.Tallies.Get(key); used+count > counter.Seats {
			return
		}
	}
}

// keep records room in a counter, unless an earlier ticket already keeps as much there.
func (l *limitQueue) keep(key string, room keptRoom) {
	list := l.keptByCounter[key]
	if len(list) > 0 && list[len(list)-1].count >= room.count {
		return
	}
	if l.keptByCounter == nil {
		l.keptByCounter = map[string][]keptRoom{}
	}
	l.keptByCounter[key] = append(list, room)
}

// width orders limits by how many requests they typically count together.
func (c LimitCounter) width() int {
	const collective = "" // one counter for everybody that the limit names
	return slices.Index([]string{EachPerson, EachMachine, EachGroup, collective}, c.Each)
}

// countersOfResourceHolder is for a request that names a particular resource, such as a test rig. It returns the
// counters of the resource's current holder. The request needs to keep no room in them, because the holder's checkin
// frees some.
func (t *Tables) countersOfResourceHolder(p *Pool, ask *fsmpb.Checkout) []LimitCounter {
	holder := t.leaseOnResource(p, ask)
	if holder == nil {
		return nil
	}
	return t.HolderOf(p, holder).LimitCounters(holder.Product)
}

// nextWaiter returns the first key at or after from in an index of waiting tickets, or the zero value. It skips the
// pool's tickets that a limit holds back.
func (l *limitQueue) nextWaiter(index store.Index[waiterKey], from waiterKey) (found waiterKey) {
	var lastSkipped *fsmpb.Checkout
	index.Keys.Ascend(from, func(w waiterKey) bool {
		limitsApply := len(l.pool.Limits) > 0 && w.pool == l.pool.ID
		if limitsApply {
			ticket, _ := l.tables.TicketTable.Get(w.id)
			// Thousands of one person's jobs can wait in a row. If the first is held back, so are the others.
			if requestsCountAlike(l.pool, ticket.Ask, lastSkipped) || l.holdsBack(ticket, w.turn) {
				lastSkipped = ticket.Ask
				return true
			}
		}
		found = w
		return false
	})
	return found
}

// holdsBack reports whether serving a ticket would exceed a limit, or take room that an earlier ticket keeps.
func (l *limitQueue) holdsBack(ticket *Ticket, ticketTurn turn) bool {
	var noSharedSeat holdingRef
	return l.tables.ticketExceedsLimit(l.pool, ticket, noSharedSeat) || l.blocks(ticket.Ask, ticketTurn)
}

// requestsCountAlike reports whether two requests compete for the same seats, and count the same in the same limits.
// b may be nil.
func requestsCountAlike(p *Pool, a, b *fsmpb.Checkout) bool {
	return b != nil && a.User == b.User && a.Client == b.Client && a.Machine == b.Machine &&
		a.Product == b.Product && a.Count == b.Count && a.Ip == b.Ip && a.Logins == b.Logins &&
		kindOfAsk(p, a) == kindOfAsk(p, b) &&
		slices.Equal(a.Groups, b.Groups) && slices.Equal(a.VouchedGroups, b.VouchedGroups)
}
