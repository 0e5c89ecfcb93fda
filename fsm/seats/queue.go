package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// Waiting tickets are grouped into lanes: those of a lane have the same pool, product and reservation, so only a
// lane's first ticket (its head) can be next. A queueScan visits the heads in order to find the ticket that gets the
// next offer, and notes what the skipped tickets keep from later requests.
//
// A claimant is a request or ticket that wants seats. A turn is a ticket's place in the queue.

// holdback records which later requests the earlier tickets of a pool hold back (rule Q1).
type holdback struct {
	of *Pool
	// poolFull is true if a ticket waits because the pool is full. That holds back every later request.
	poolFull bool
	// lanes lists the products and reservations that the earlier tickets wait for. They hold back only requests
	// for the same seats.
	lanes []productLane
	// reservations is true if a ticket waits for a seat that several reservations compete for.
	reservations bool
	// named lists the lanes of tickets that wait for a named resource, and also need room in the pool.
	named  []string
	limits limitQueue
}

// productLane names a product and one of its reservations. reservation is empty for unreserved seats.
type productLane struct{ product, reservation string }

// holdsBack reports whether a claimant must wait behind earlier tickets. freeReserved is the number of free seats
// in its reservation. If those are enough, only tickets in the same lane hold it back.
func (b *holdback) holdsBack(who Claimant, freeReserved uint64) bool {
	if who.lane != "" && who.count <= freeReserved {
		return b.reservations || slices.Contains(b.lanes, productLane{who.product, who.lane})
	}
	sameProduct := func(lane productLane) bool { return lane.product == who.product }
	return b.poolFull || slices.ContainsFunc(b.lanes, sameProduct)
}

// add records a claimant that got no seats.
func (b *holdback) add(who Claimant, poolFull bool) {
	b.poolFull = b.poolFull || poolFull
	b.lanes = append(b.lanes, productLane{who.product, who.lane})
}

// freeInReservation returns the number of free seats in a claimant's reservation.
func (t *Tables) freeInReservation(p *Pool, who Claimant) uint64 {
	if who.lane == "" {
		return 0
	}
	reserved := reservationNamed(p.Product(who.product), who.lane).GetSeats()
	used := t.UseOf(p).ofProduct(who.product).reservedInUse.Get(who.lane)
	return contracts.Excess(reserved, used)
}

// appendHeads appends to list the first waiting ticket of each lane of a pool, and those that may overtake it.
func (t *Tables) appendHeads(p *Pool, list []head, b *holdback) []head {
	// left counts the waiting tickets that may be in lanes not yet seen. A product with one
	// vendor's contract and no reservations has only one lane, so the loop can often stop early.
	left := t.UseOf(p).Waiting
	from := waiter{pool: p.ID}
	for left > 0 {
		first := b.limits.nextWaiter(t.waiters, from)
		if first.pool != p.ID {
			return list
		}
		list = append(list, head{first, b})
		if p.PassFor > 0 {
			list = t.appendPassers(list, head{first, b})
		}
		x := p.Product(first.product)
		if x != nil && len(x.Reservations)+len(p.MoreContracts) == 0 && !contracts.IsOwn(p.Contract) {
			left -= t.UseOf(p).ofProduct(first.product).Waiting
		}
		from = waiter{pool: p.ID, product: first.product, lane: first.lane, kind: first.kind, turn: lastTurn}
	}
	return list
}

// head is the first ticket of a lane, with the holdback of its pool.
type head struct {
	waiter
	holdback *holdback
}

// queueScan walks the queues of pools that compete for a contract's seats. It visits the head of
// each lane, in the order of their turns.
type queueScan struct {
	t         *Tables
	heads     []head
	holdbacks []*holdback
	// contracts lists the contracts whose queues are in the scan.
	contracts []string
	// claims holds the seats that skipped tickets still need from contracts. Earlier rules use shortages instead.
	claims    contractClaims
	shortages []scarceProduct
	// due is true if a ticket is about to get seats.
	due bool
}

// scanQueues starts a scan of the queues of some pools. It includes the other pools of their contracts only
// where they compete for a product, so unrelated queues are not read.
func (t *Tables) scanQueues(pools ...*Pool) *queueScan {
	q := &queueScan{t: t}
	for _, p := range pools {
		var products []string
		for _, x := range p.Products {
			if t.poolsCompete(p, x.Name) {
				products = append(products, x.Name)
			}
		}
		q.add(p)
		if len(products) == 0 {
			continue
		}
		q.addContracts(p.Contracts(), func(other *Pool) bool {
			return t.Follows(rules.QueuesAreServedLast) || p.Stock != nil || other.Stock != nil ||
				slices.ContainsFunc(products, func(x string) bool { return t.UseOf(other).ofProduct(x).Waiting > 0 })
		})
	}
	q.sort()
	return q
}

// addContracts includes the pools of some contracts that pass the filter. A pool with several contracts brings
// in the queues of those, too.
func (q *queueScan) addContracts(contracts []string, include func(*Pool) bool) {
	for _, key := range contracts {
		if slices.Contains(q.contracts, key) {
			continue
		}
		q.contracts = append(q.contracts, key)
		for _, p := range q.t.queuesOf(key) {
			if include(p) {
				q.add(p)
				q.addContracts(p.Contracts(), include)
			}
		}
	}
}

// queuesOf returns the pools of a contract in which tickets wait.
func (t *Tables) queuesOf(contract string) []*Pool { return t.poolsIn(t.queues, contract) }

// add includes a pool's queue in the scan, if the pool is active and has not ended.
func (q *queueScan) add(p *Pool) {
	if at, found := q.find(p.ID); !found && p.Active && !q.t.PoolHasEnded(p) {
		b := &holdback{of: p, limits: limitQueue{t: q.t, p: p}}
		q.holdbacks = slices.Insert(q.holdbacks, at, b)
		q.heads = q.t.appendHeads(p, q.heads, b)
	}
}

// sort orders the heads by their turns. If one ticket is a head in several pools, the order of the pools decides.
func (q *queueScan) sort() {
	slices.SortFunc(q.heads, func(a, b head) int {
		if a.id == b.id {
			return q.t.comparePools(a.holdback.of, b.holdback.of)
		}
		return a.compare(b.turn)
	})
}

// find returns the position of a pool in q.holdbacks, which is sorted by pool id, and whether the pool is there.
func (q *queueScan) find(pool uint64) (int, bool) {
	return slices.BinarySearchFunc(q.holdbacks, pool,
		func(b *holdback, id uint64) int { return cmp.Compare(b.of.ID, id) })
}

// holdbackOf returns the holdback of a pool, which is empty if the pool is not in the scan.
func (q *queueScan) holdbackOf(p *Pool) *holdback {
	if i, found := q.find(p.ID); found {
		return q.holdbacks[i]
	}
	return new(holdback)
}

// next returns the first ticket that can get seats now, with those seats and their pool, or nil. It records what
// the skipped tickets hold back.
func (q *queueScan) next() (*Ticket, SeatCount, *Pool) {
	for _, head := range q.heads {
		b := head.holdback
		if b.of.Product(head.product) == nil {
			continue // Before rules.OfYears, a ticket can outlive its product.
		}
		ticket, _ := q.t.TicketTable.Get(head.id)
		who := q.t.ClaimantOf(b.of, ticket.Ask, head.lane)
		passable := q.t.MayBePassed(b.of, ticket)
		if short := q.t.awaitedSeat(b.of, who); short != nil {
			// The ticket can use no other resource, so it holds none back. It may still need room in the pool for
			// the one that it awaits.
			if short.Code == refusals.SeatInUse && !passable && q.t.needsRoom(b.of, who) {
				b.named = append(b.named, who.lane)
			}
			continue
		}
		if q.holdsBack(b.of, who) {
			if !passable {
				b.add(who, false)
			}
			continue
		}
		who.behind = q.claims.without(ticket)
		got, lack := q.t.FitSeats(b.of, who)
		if lack == nil && !q.t.ticketExpired(ticket) {
			return ticket, got, b.of
		}
		if !passable {
			q.skip(head, who, lack)
		}
	}
	return nil, SeatCount{}, nil
}

// skip records what a ticket that gets no seats holds back. short is nil for an expired ticket, which blocks its
// pool until Expire removes it. Its seats then go to the tickets behind it.
func (q *queueScan) skip(x head, who Claimant, short *Shortage) {
	b := x.holdback
	servedLast := q.t.Follows(rules.QueuesAreServedLast)
	if q.t.isOverbooked(b.of) && who.count <= q.t.freeInReservation(b.of, who) {
		b.reservations = true
	}
	if short == nil || short.Code != refusals.QuantityReached {
		b.add(who, short == nil || short.wholePool)
		return
	}
	if !servedLast || len(b.of.MoreContracts) == 0 {
		b.add(who, short.wholePool)
	}
	if servedLast {
		q.claims = q.claims.plus(q.t, b.of, who, x.id)
	} else {
		q.shortages = append(q.shortages, scarceProduct{x.pool, cmp.Or(short.line, x.product), short.shared})
	}
}

// holdsBack reports whether a claimant in pool p must wait behind the tickets that the scan has skipped, whichever
// contract its seats would be charged to.
func (q *queueScan) holdsBack(p *Pool, who Claimant) bool {
	b := q.holdbackOf(p)
	return b.holdsBack(who, q.t.freeInReservation(p, who)) || q.t.takesRoomOf(b.named, p, who) ||
		q.countRivals(p, who) > 0
}

// queueAhead returns a scan that has passed the tickets before a request, or nil if there are none.
func (r *Request) queueAhead() *queueScan {
	t := r.Tables
	p := r.pool
	if t.UseOf(p).Waiting == 0 && !t.poolsCompete(p, r.Ask.Product) {
		return nil
	}
	q := t.scanQueues(p)
	if r.TicketID != 0 || r.Ask.HeadStart > 0 {
		own := r.turn()
		q.heads = slices.DeleteFunc(q.heads, func(x head) bool { return x.compare(own) >= 0 })
	}
	if len(q.heads) == 0 {
		return nil
	}
	// If a contract has just begun, its seats are due to the tickets that wait.
	first, _, in := q.next()
	if first != nil {
		awaitsNewContract := in.ID == p.ID && t.stockIsDue(p)
		q.due = r.TicketID != 0 || awaitsNewContract
	}
	return q
}

// heldBack returns how many tickets are ahead of a request, and whether it must wait behind them (rule Q1). If it
// need not wait, r.seats is then made up of seats that those tickets can't use.
func (r *Request) heldBack(q *queueScan) (ahead uint64, held bool) {
	if q == nil {
		return 0, false
	}
	who := r.claimant()
	ahead = r.Tables.UseOf(r.pool).Waiting + q.countRivals(r.pool, who)
	held = q.due || q.holdsBack(r.pool, who)
	if len(q.claims) == 0 {
		return ahead, held
	}
	// A request that is only being explained gets here even if it found no seats.
	foundSeats := r.seats.Count > 0
	if short := r.findSeats(q.claims); short != nil {
		return ahead + short.rivals, held || foundSeats || short.behind
	}
	return ahead, held
}

// makeOffer keeps seats of a pool for a waiting ticket, which leaves all other queues. An offer without seats is an
// invitation.
func (s *State) makeOffer(p *Pool, t *Ticket, got SeatCount) *Ticket {
	if t.choice != nil {
		t = s.requeue(t, t.choice.among, []uint64{p.ID}, 0)
	}
	next := store.Edit(t)
	next.Offered = true
	next.Held = got
	next.Number = p.findSeat(t.Ask.Seat).GetNumber()
	next.EndsMs = s.Now.LeaseMs() + int64(p.OfferTtl)*1000
	s.setTicket(p, t, next)
	if !next.IsInvited() {
		s.updatePace(p)
	}
	s.OfferWaits = append(s.OfferWaits, max(0, s.Now.WallMs-t.SinceMs))
	return next
}
