package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
)

// fit is the one answer to "are there seats for this?". Checkouts, the queue, free seats and explain all ask
// it. A pool with one contract is the case of one source.

// claimant holds the parts of a new request or ticket that matter for counting seats.
type claimant struct {
	product string
	// count is in units if the product takes some.
	count uint64
	// lane is the reservation that the claimant may use, or "".
	lane string
	ask  *fsmpb.Checkout
}

// lack says which limit left a claimant without seats.
type lack struct {
	code        Code
	used, limit uint64
	// whole is true if the limit is the pool's size.
	whole bool
	// shared is true if the limit is the part of the contract that is left for shared pools.
	shared bool
	// line is the product of the contract that is short. It is empty if that is the claimant's own.
	line string
}

// claimantOf returns the claimant for a request or ticket in a pool.
func (t *tables) claimantOf(p *Pool, ask *fsmpb.Checkout, lane string) claimant {
	who := claimant{product: ask.Product, count: ask.Count, lane: lane, ask: ask}
	if p.Stock != nil {
		who.count *= max(t.leadContract(p, ask).Doc.Terms[ask.Product].Cost, 1)
	}
	return who
}

// fit looks for free seats for a claimant. If contracts differ in what a seat costs, it tries each cost, and
// reports the lack of the first.
func (t *tables) fit(p *Pool, who claimant) (got seats, first *lack) {
	for g := range t.sourcesFor(p, who.ask, make(sources, 0, 1)).groups {
		who.count = g.weight(who.ask)
		got, short := t.fitPool(p, who)
		if short == nil {
			short = t.shortOf(p, g, who)
		}
		if short == nil {
			got.charge = t.chargeFor(p, g, who)
			return got, nil
		}
		first = cmp.Or(first, short)
	}
	return seats{}, cmp.Or(first, &lack{code: QuantityReached, shared: true})
}

// chargeFor says which of some sources bear a claimant's seats. It is nil in a pool without a stock.
func (t *tables) chargeFor(p *Pool, g sources, who claimant) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	ask := who.ask
	until := t.clock.WallMs + cmp.Or(int64(ask.BorrowDays)*dayMs, int64(cmp.Or(ask.Ttl, p.TtlDefault))*1000)
	return g.charge(g.shareUntil(who.count, until), ask.ReleasedMs)
}

// fitPool is the part of fit that looks at the pool's own limits. Seats that are reserved for others count
// as used (rule P7).
func (t *tables) fitPool(p *Pool, who claimant) (seats, *lack) {
	x, total := p.product(who.product), t.use(p)
	u, own := total.of(who.product), uint64(0)
	if r := reservationNamed(x, who.lane); r != nil {
		own = r.Seats - min(r.Seats, u.out.Get(r.Name))
	}
	got := seats{count: who.count}
	if got.reserved = min(own, who.count); got.reserved > 0 {
		got.reservation = who.lane
	}
	most := p.Size
	if x.Cap != 0 {
		most = min(most, x.Cap)
	}
	switch {
	case total.used+who.count > p.Size:
		return got, &lack{code: PoolFull, used: total.used, limit: p.Size, whole: true}
	case u.used+who.count > most:
		return got, &lack{code: CapReached, used: u.used, limit: most}
	case total.used+who.count+total.unused-own > p.Size:
		return got, &lack{code: SeatsReserved, used: total.used + total.unused - own, limit: p.Size, whole: true}
	case u.used+who.count+u.unused-own > most:
		return got, &lack{code: SeatsReserved, used: u.used + u.unused - own, limit: most}
	}
	return got, nil
}

// shortOf returns the lack if a claimant needs more than the sources have.
func (t *tables) shortOf(p *Pool, g sources, who claimant) *lack {
	line := cmp.Or(g[0].units, who.product)
	need, free := who.count+t.aboutToMove(p, line), g.free(overdraftSeats)
	if need <= free {
		return nil
	}
	short := &lack{code: QuantityReached, used: beyond(g.most()+need-who.count, free), limit: g.most()}
	if need > g.sum(func(x source) uint64 { return x.uncapped }) {
		// All products of the pool take the same units.
		short.line, short.whole = line, line != who.product
		short.shared = need > g.sum(func(x source) uint64 { return x.left })
	}
	if p.Stock == nil {
		// With one contract, its own figures say more.
		d := t.draw(p.Contract, line)
		if short.used, short.limit = d.used, t.quantity(p.Contract, line); short.shared {
			short.used, short.limit = d.shared, beyond(short.limit, d.promised)
		}
	}
	return short
}

// maxSeats returns the most seats that a claimant could ever get. A ticket for more would wait for ever.
func (t *tables) maxSeats(p *Pool, who claimant) (n uint64) {
	most := p.mostFor(who)
	for g := range t.sourcesFor(p, who.ask, make(sources, 0, 1)).groups {
		n = max(n, min(most, g.most())/max(g[0].cost, 1))
	}
	return n
}

// mostFor returns the most that a pool's own limits leave a claimant.
func (p *Pool) mostFor(who claimant) uint64 {
	x, most := p.product(who.product), p.Size
	for _, other := range p.Products {
		most = beyond(most, reservedSeats(other, x, who.lane))
	}
	if x.Cap != 0 {
		most = min(most, beyond(x.Cap, reservedSeats(x, x, who.lane)))
	}
	return most
}

// reservedSeats returns how many seats of a product are reserved. If that product is x, it leaves
// out the given lane.
func reservedSeats(of, x *fsmpb.PoolProduct, lane string) (n uint64) {
	for _, r := range of.Reservations {
		if of != x || r.Name != lane {
			n += r.Seats
		}
	}
	return n
}
