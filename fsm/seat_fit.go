package fsm

import (
	"cmp"
	"slices"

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
	// behind is what earlier tickets could use, and the claimant must leave to them.
	behind claims
	// own is the lingering lease that makes way for the claimant, or nil.
	own *Lease
	// unlimited is true if the question is only what is free, whatever the limits say.
	unlimited bool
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
	// cost is what a seat would have taken, if it takes units.
	cost uint64
	// dear is set if a contract has the seats, but they would take so many units that a limit forbids it.
	dear uint64
	// rivals counts the earlier tickets of other pools that hold seats back. behind is true if any ticket does.
	rivals uint64
	behind bool
	// seat is set if the claimant can't do without this own seat.
	seat *fsmpb.OwnSeat
}

// claimantOf returns the claimant for a request or ticket in a pool. Its count is the least that the seats
// can take.
func (t *tables) claimantOf(p *Pool, ask *fsmpb.Checkout, lane string) claimant {
	who := claimant{product: ask.Product, count: ask.Count, lane: lane, ask: ask}
	if p.Stock != nil {
		who.count *= max(t.leadContract(p, ask).Doc.Terms[ask.Product].Cost, 1)
	}
	if t.costsMayDiffer(p) {
		if all := t.usable(p, who, nil); len(all) > 0 {
			who.count = ask.Count * max(slices.MinFunc(all, func(a, b source) int { return cmp.Compare(a.cost, b.cost) }).cost, 1)
		}
	}
	return who
}

func (t *tables) costsMayDiffer(p *Pool) bool {
	return len(p.MoreContracts) > 0 && p.Stock.GetUnits() != "" && t.follows(allCostsAreWeighed)
}

// usable is like sourcesFor, but leaves out the groups that could never serve a claimant, if another could.
func (t *tables) usable(p *Pool, who claimant, list sources) sources {
	all := t.sourcesFor(p, who.ask, list)
	if len(all) < 2 || !t.follows(allCostsAreWeighed) || p.product(who.product) == nil {
		return all
	}
	var some sources
	for g := range all.groups {
		if g.weight(who.ask) <= min(p.mostFor(who), g.most()) {
			some = append(some, g...)
		}
	}
	if some == nil {
		return all
	}
	return some
}

// fit looks for free seats for a claimant. Of contracts that differ in what a seat costs, it takes those that
// have the lowest rank, or else reports the lack of the first.
func (t *tables) fit(p *Pool, who claimant) (got seats, first *lack) {
	all, least := t.usable(p, who, make(sources, 0, 1)), who.count
	rivals, behind := who.behind.narrow(t, p, who, all)
	var best sources
	var dear uint64
	for g := range all.groups {
		who.count = g.weight(who.ask)
		free, short := t.fitPool(p, who)
		if short == nil {
			short = t.shortOf(p, g, who)
		}
		switch weighs := t.follows(allCostsAreWeighed); {
		case short != nil:
			short.cost, first = g[0].cost, cmp.Or(first, short)
		case weighs && who.count > least && !who.unlimited && t.asker(p, who.ask).lacksRoom(who.product, who.count):
			dear = who.count
		case weighs && who.count > least && t.belowLowWater(p, who):
		case best == nil, weighs && t.ranksBefore(g, best, who.ask):
			best, got = g, free
		}
	}
	if best != nil {
		got.charge = t.chargeFor(p, best, who.ask)
		return got, nil
	}
	first = cmp.Or(first, &lack{code: QuantityReached, shared: true})
	first.dear, first.rivals, first.behind = dear, rivals, behind
	return seats{}, first
}

// ranksBefore orders the groups that could serve a request, by the tier that they need. A borrow can't outlast the
// contract that it begins with, so the bought seats that last longest come before the others.
func (t *tables) ranksBefore(a, b sources, ask *fsmpb.Checkout) bool {
	x, y := t.reachMs(a, ask), t.reachMs(b, ask)
	return x > y || x == y && a.lasting(x).tierFor(a.weight(ask)) < b.lasting(y).tierFor(b.weight(ask))
}

// reachMs returns until when a borrow can last on a group's bought seats. It is 0 if those are too few, and for other
// requests.
func (t *tables) reachMs(g sources, ask *fsmpb.Checkout) (ms int64) {
	if ask.BorrowDays == 0 || !t.follows(borrowsGetLastingSeats) {
		return 0
	}
	for _, x := range g {
		until := min(x.lastsMs(), t.clock.WallMs+int64(ask.BorrowDays)*dayMs)
		if until > ms && g.lasting(until).free(boughtSeats) >= g.weight(ask) {
			ms = until
		}
	}
	return ms
}

// chargeFor says which contracts of a group bear the seats of a request. It is nil in a pool without a stock.
func (t *tables) chargeFor(p *Pool, g sources, ask *fsmpb.Checkout) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	until := t.clock.WallMs + cmp.Or(int64(ask.BorrowDays)*dayMs, int64(cmp.Or(ask.Ttl, p.TtlDefault))*1000)
	charge := g.charge(g.shareUntil(g.weight(ask), cmp.Or(t.reachMs(g, ask), until)))
	if !t.follows(seatsMoveAsRequests) {
		charge.ReleasedMs = ask.ReleasedMs
	}
	return charge
}

// belowLowWater reports whether a claimant would borrow seats that must stay (rule K4).
func (t *tables) belowLowWater(p *Pool, who claimant) bool {
	return who.ask.BorrowDays > 0 && t.use(p).of(who.product).borrowed+who.count > p.lendable(who.product)
}

// lendable returns how much of a product can be borrowed.
func (p *Pool) lendable(product string) uint64 {
	x := p.product(product)
	return beyond(min(p.Size, cmp.Or(x.Cap, p.Size)), x.LowWater)
}

// fitPool is the part of fit that looks at the pool's own limits. Seats that are reserved for others count
// as used (rule P7).
func (t *tables) fitPool(p *Pool, who claimant) (seats, *lack) {
	x, total := p.product(who.product), t.use(p)
	u, own := total.of(who.product), t.ownUnused(p, who)
	got := seats{count: who.count}
	if got.reserved = min(own, who.count); got.reserved > 0 {
		got.reservation = who.lane
	}
	size := p.Size
	if len(p.Seats) > 0 || who.ask.GetSeat() != "" {
		if short := t.awaitedSeat(p, who); short != nil {
			return got, short
		}
		size = t.sizeInService(p)
	}
	most := size
	if x.Cap != 0 {
		most = min(most, x.Cap)
	}
	switch {
	case t.stale(p):
		return got, &lack{code: PoolStale, whole: true}
	case total.used+who.count > size:
		return got, &lack{code: PoolFull, used: total.used, limit: size, whole: true}
	case u.used+who.count > most:
		return got, &lack{code: CapReached, used: u.used, limit: most}
	case who.count <= own && t.follows(reservationsGiveWay):
		// If other reservations counted here, a pool with too few seats for them all would serve none.
	case total.used+who.count+total.unused-own > size:
		return got, &lack{code: SeatsReserved, used: total.used + total.unused - own, limit: size, whole: true}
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
	if need > addUp(g, func(x source) uint64 { return x.uncapped }) {
		// All products of the pool take the same units.
		short.line, short.whole = line, line != who.product
		short.shared = need > addUp(g, func(x source) uint64 { return x.left })
	}
	if p.Stock == nil {
		// With one contract, its own figures say more.
		d := t.draw(p.Contract, line)
		if short.used, short.limit = d.used, t.quantity(p.Contract, line); short.shared {
			short.used, short.limit = t.unpromised(d), beyond(short.limit, d.promised)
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
	x, most := p.product(who.product), beyond(p.Size, p.Watch.GetReserved())
	for _, other := range p.Products {
		most = beyond(most, reservedSeats(other, x, who.lane))
	}
	if x.Cap != 0 {
		most = min(most, beyond(x.Cap, reservedSeats(x, x, who.lane)+p.Watch.GetReserved()))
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
