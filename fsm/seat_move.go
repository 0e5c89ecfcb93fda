package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// occupant is a lease, a holding or an offer that has seats. One of the three is set.
type occupant struct {
	product string
	held    seats
	lease   *Lease
	holding *Holding
	offer   *Ticket
}

// runs reports whether an occupant goes on if another contract has room for it.
func (h occupant) runs() bool {
	return h.lease == nil || !h.lease.Borrow && !h.lease.Lingering && !h.lease.withdrawn()
}

// occupantOf returns what has the seats that a lease uses.
func (t *tables) occupantOf(l *Lease) occupant {
	if key := l.holdingKey(); key != "" {
		x := t.holding(key)
		return occupant{product: x.Product, held: x.held, holding: x}
	}
	return occupant{product: l.Product, held: l.held, lease: l}
}

// chargeOf returns the charge of the seats that a lease uses.
func (t *tables) chargeOf(p *Pool, l *Lease) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	return t.occupantOf(l).held.charge
}

// occupants returns those in a pool who have seats of certain contracts. Running programs come first,
// the oldest first. It reads all leases of the pool, so only changes of contracts may call it.
func (t *tables) occupants(p *Pool, of func(*Contract) bool) (list []occupant) {
	add := func(h occupant) {
		if h.held.count > 0 && slices.ContainsFunc(t.contractsOf(p, h.held.charge), of) {
			list = append(list, h)
		}
	}
	leases := t.poolLeases(p, math.MaxInt)
	slices.SortFunc(leases, func(a, b *Lease) int { return cmp.Compare(a.ID, b.ID) })
	seen := map[string]bool{}
	for _, lingering := range []bool{false, true} {
		for _, l := range leases {
			switch key := l.holdingKey(); {
			case l.Lingering != lingering:
			case key == "":
				add(t.occupantOf(l))
			case !seen[key]:
				seen[key] = true
				t.holdings.rows.Ascend(key, func(_ string, x *Holding) bool {
					if x.key() == key {
						add(occupant{product: x.Product, held: x.held, holding: x})
					}
					return x.key() == key
				})
			}
		}
	}
	for _, x := range t.poolTickets(p, math.MaxInt) {
		add(occupant{product: x.Ask.Product, held: x.held, offer: x})
	}
	return list
}

// setHeld stores an occupant with another charge. It does not change the seat counts.
func (s *State) setHeld(h occupant, held seats) {
	switch {
	case h.lease != nil:
		next := edit(h.lease)
		next.held = held
		s.leases.set(&s.digest, next.ID, next)
	case h.holding != nil:
		next := edit(h.holding)
		next.held = held
		s.setHolding(next)
	default:
		next := edit(h.offer)
		next.held = held
		s.tickets.set(&s.digest, next.ID, next)
	}
}

// move charges an occupant's seats of the contracts that it leaves to the pool's other contracts, up to
// the given tier (rule U1). The seats keep their cost. It reports false, and changes nothing, if the
// others have no room for them.
func (s *State) move(p *Pool, h occupant, leaves func(*Contract) bool, tier int) bool {
	old := h.held.charge
	ask := &fsmpb.Checkout{Product: h.product, ReleasedMs: old.GetReleasedMs()}
	if l := h.lease; l != nil && l.Borrow {
		ask.BorrowDays = uint32(max(1, (l.EndsMs-s.clock.WallMs+dayMs-1)/dayMs)) //nolint:gosec // G115: at most MaxCheckoutDays
	}
	var like *Contract
	var n uint64
	var stays Quantities
	for _, x := range p.borneBy(old, h.held.count) {
		if c, _ := s.contracts.get(x.Name); leaves(c) {
			like, n = c, n+x.N
		} else {
			stays = append(stays, Quantity{x.Name, x.N})
		}
	}
	var to sources
	for _, c := range s.contractsIn(p) {
		if like != nil && !leaves(c) && s.fitness(c, ask) == serves && takesOver(c, like, h.product, old.GetUnits()) {
			to = append(to, s.source(p, c, h.product, old.GetCost()))
		}
	}
	parts := to.share(n, tier)
	if like == nil || parts == nil {
		return false
	}
	held := h.held
	held.charge = &fsmpb.Charge{Contracts: stays.plus(parts).proto(), Units: old.GetUnits(), Cost: old.GetCost(), ReleasedMs: ask.ReleasedMs}
	s.take(p, h.product, h.held.freed())
	s.take(p, h.product, held.taken())
	s.setHeld(h, held)
	return true
}

// takesOver reports whether a contract can bear seats that another one granted. A revision may have
// dropped their product from that one.
func takesOver(c, from *Contract, product, units string) bool {
	_, granted := from.Doc.Products[product]
	return c.Doc.Terms[product].Uses == units && (!granted || sameSeat(c, from, product))
}

// moveAhead moves the seats of a renewed lease if their contract ends before the lease would, or is
// overdrawn. A program thus changes its contract with a renewal, and gets the proof of the new one.
// It returns the lease as it is stored then.
func (s *State) moveAhead(p *Pool, l *Lease) *Lease {
	h := s.occupantOf(l)
	line := cmp.Or(h.held.charge.GetUnits(), h.product)
	leaves := func(c *Contract) bool {
		bought, _ := c.line(line)
		return c.ended(s.clock) || c.startMs() > s.clock.WallMs || c.endsMs() < l.EndsMs+s.clock.PauseMs || s.draw(c.Key(), line).used > bought.Quantity
	}
	// Renewals tell nothing of offers, so Expire makes those that the freed seats allow.
	if s.move(p, h, leaves, boughtSeats) && s.queues.keys.Len() > 0 {
		s.setDue(p, s.clock.WallMs)
	}
	l, _ = s.leases.get(l.ID)
	return l
}

// stranded reports whether a pool that goes on still has seats of a contract that has ended.
func (t *tables) stranded(p *Pool) (found bool) {
	if len(p.MoreContracts) == 0 || t.over(p) {
		return false
	}
	t.use(p).eachDrawn(func(contract, _ string, _ uint64) {
		c, _ := t.contracts.get(contract)
		found = found || c.ended(t.clock)
	})
	return found
}

// settleStock brings a pool up to date after one of its contracts has begun or ended. Seats of an ended
// contract move to the others, or end (rule U1). What exceeds expireLimit waits for the next Expire.
func (s *State) settleStock(p *Pool, done *fsmpb.Expired) {
	p = s.restock(s.setDue(p, 0))
	if s.stranded(p) {
		ended := func(c *Contract) bool { return c.ended(s.clock) }
		for _, h := range s.occupants(p, ended) {
			if done.Moved+uint64(len(done.Leases)) >= expireLimit || s.story.long() {
				s.setDue(p, s.clock.WallMs+1)
				return
			}
			s.leave(p, h, ended, done)
		}
		p = s.restock(s.setDue(p, 0))
	}
	for _, x := range append(s.sharedQueues(p), p) {
		s.dropImpossible(x, new(fsmpb.PoolChanged))
	}
	s.scheduleContracts(p)
}

// leave takes an occupant's seats off the contracts that have ended.
func (s *State) leave(p *Pool, h occupant, ended func(*Contract) bool, done *fsmpb.Expired) {
	if h.holding != nil {
		// Ending another holding of the same key may have changed this one.
		x, open := s.holdings.get(h.holding.row())
		if !open || !slices.ContainsFunc(s.contractsOf(p, x.held.charge), ended) {
			return
		}
		h.holding, h.held = x, x.held
	}
	switch {
	case h.runs() && s.move(p, h, ended, overdraftSeats):
		done.Moved++
	case h.lease != nil:
		if !s.withdrawLease(h.lease, causePoolEnded) {
			s.removeLease(p, h.lease, causePoolEnded)
			done.Leases = append(done.Leases, h.lease.ID)
		}
	case h.holding != nil:
		s.closeHolding(p, h, done)
	case s.ticketOver(h.offer):
		s.removeTicket(p, h.offer, causeRanOut)
		done.Offers = append(done.Offers, h.offer.ID)
	default:
		// The ticket waits again, in its place.
		if t := s.withdraw(p, h.offer); t.choice != nil {
			s.spread(t)
		}
	}
}

// closeHolding ends the newest sessions of a key until a holding's seats are free. Only the last
// holding of a key can close, so that one takes over these seats first.
func (s *State) closeHolding(p *Pool, h occupant, done *fsmpb.Expired) {
	key := h.holding.key()
	last := s.holding(key)
	if last != h.holding {
		s.setHeld(h, last.held)
		s.setHeld(occupant{holding: last}, h.held)
		if last.held.count != h.held.count {
			// Limits count a key's sessions with the cost of its first holding.
			s.recount(p)
		}
	}
	sessions := s.sessions(key, math.MaxInt)
	for _, l := range sessions[uint64(len(sessions))-last.Connections:] {
		s.removeLease(p, l, causePoolEnded)
		done.Leases = append(done.Leases, l.ID)
	}
}

// aboutToMove returns how much of a line is still charged to contracts of a pool that have ended. Those
// programs come before new requests.
func (t *tables) aboutToMove(p *Pool, line string) (n uint64) {
	if len(p.MoreContracts) == 0 {
		return 0
	}
	for _, c := range t.contractsIn(p) {
		if c.ended(t.clock) {
			n += t.use(p).drawnBy(c.Key(), line)
		}
	}
	return n
}
