package fsm_test

import (
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/usage"
)

// naiveChange is one change in the use of a pool's product, or one denial. An empty product stands
// for the whole pool.
type naiveChange struct {
	pool, product string
	hour          int64
	before, after uint64
	denial        string
}

// holding describes the seats of a lease, a project token or an offer.
type holding struct {
	product, lane     string
	seats             uint64
	offered, borrowed bool
}

func (n *naive) holdings(pool string) (list []holding) {
	p := n.pool(pool)
	laneOf := func(ask *fsmpb.Checkout) string { return n.asker(p, ask).lane(p.product(ask.Product)) }
	for _, l := range n.leases {
		if l.Pool == pool && l.Project == "" && l.Seat == "" {
			list = append(list, holding{l.Product, laneOf(askOfLease(l)), l.Count, false, l.Borrow})
		}
	}
	for _, x := range n.projects {
		// T1, H1: a project has one token, and sessions share their count.
		if x.Pool == pool {
			list = append(list, holding{product: x.Product, lane: x.Reservation, seats: max(x.Count, 1)})
		}
	}
	for _, t := range n.tickets {
		// Q2: an offer holds its seats.
		if t.Ask.Pool == pool && t.Offered && !t.Joins {
			list = append(list, holding{t.Ask.Product, laneOf(t.Ask), t.Ask.Count, true, false})
		}
	}
	return list
}

// used returns the seats in use of a pool's product, or of the whole pool.
func (n *naive) used(pool, product string) (sum uint64) {
	for _, h := range n.holdings(pool) {
		if product == "" || h.product == product {
			sum += h.seats
		}
	}
	return sum
}

func (n *naive) offered(pool, product string) (sum uint64) {
	for _, h := range n.holdings(pool) {
		if h.offered && (product == "" || h.product == product) {
			sum += h.seats
		}
	}
	return sum
}

func (n *naive) borrowed(pool, product string) (sum uint64) {
	for _, h := range n.holdings(pool) {
		if h.borrowed && h.product == product {
			sum += h.seats
		}
	}
	return sum
}

// most returns the most seats of a product that a pool can lend (P1, P2).
func most(p *naivePool, x *fsmpb.PoolProduct) uint64 {
	if x.Cap != 0 {
		return min(p.Size, x.Cap)
	}
	return p.Size
}

// promised returns the seats of a product that the unshared pools promise (P1).
func (n *naive) promised(contract, product string) (sum uint64) {
	for _, p := range n.pools {
		if x := p.product(product); x != nil && p.Contract == contract && p.promises() {
			sum += most(p, x)
		}
	}
	return sum
}

// drawn returns the seats of a product in use in a contract's pools, or only those beyond their promises.
func (n *naive) drawn(contract, product string, unpromised bool) (sum uint64) {
	for _, p := range n.pools {
		used := n.used(p.Name, product)
		if x := p.product(product); unpromised && p.promises() && x != nil {
			used -= min(used, most(p, x))
		}
		if p.Contract == contract {
			sum += used
		}
	}
	return sum
}

func inLane(lane, reservation string) bool { return slices.Contains(strings.Fields(lane), reservation) }

// idle returns the reserved seats of a product that stay free if some lanes take all that they can (P7). By Hall's
// theorem, that is the most by which any group of reservations exceeds the seats that could be in it.
func (n *naive) idle(p *naivePool, x *fsmpb.PoolProduct, lanes ...string) (idle uint64) {
	for group := range 1 << len(x.GetReservations()) {
		var names []string
		var free uint64
		for i, r := range x.GetReservations() {
			if group>>i&1 == 1 {
				names, free = append(names, r.Name), free+r.Seats
			}
		}
		inGroup := func(lane string) bool {
			return slices.ContainsFunc(names, func(name string) bool { return inLane(lane, name) })
		}
		if free == 0 || slices.ContainsFunc(lanes, inGroup) {
			continue
		}
		for _, h := range n.holdings(p.Name) {
			if h.product == x.Name && inGroup(h.lane) {
				free -= min(free, h.seats)
			}
		}
		idle = max(idle, free)
	}
	return idle
}

// shortage says which limit left a request without seats. whole is true if it is the pool's size.
type shortage struct {
	code        refusals.Code
	used, limit uint64
	whole       bool
	// left is true if the limit is the part of the contract that is left for shared pools.
	left bool
}

// capacity returns the most seats of a product that a pool's contract could give it.
func (n *naive) capacity(p *naivePool, product string) uint64 {
	line := n.contract(p.Contract).line(product)
	all := line.Quantity + line.Overdraft
	if p.Shared {
		return all - min(all, n.promised(p.Contract, product))
	}
	return all
}

// room says why a request finds no free seats, or returns nil (P1, P2, P7).
func (n *naive) room(p *naivePool, product string, count uint64, lane string) *shortage {
	x, c := p.product(product), n.contract(p.Contract)
	all, of := n.used(p.Name, ""), n.used(p.Name, product)
	keptHere := n.idle(p, x, lane)
	kept := keptHere
	for _, other := range p.Products {
		if other != x {
			kept += n.idle(p, other)
		}
	}
	if count <= n.own(p, x, lane) {
		kept, keptHere = 0, 0 // P7: a reservation doesn't wait for the others
	}
	line := c.line(product)
	bears := line.Quantity + line.Overdraft
	left, ceiling := n.capacity(p, product), most(p, x)
	if of+count <= left {
		ceiling = min(ceiling, left)
	}
	drawn, shared := n.drawn(p.Contract, product, false), n.drawn(p.Contract, product, true)
	switch {
	case all+count > p.Size:
		return &shortage{refusals.PoolFull, all, p.Size, true, false}
	case of+count > most(p, x):
		return &shortage{refusals.CapReached, of, most(p, x), false, false}
	case all+count+kept > p.Size:
		return &shortage{refusals.SeatsReserved, all + kept, p.Size, true, false}
	case of+count+keptHere > ceiling:
		return &shortage{refusals.SeatsReserved, of + keptHere, ceiling, false, false}
	case p.Shared && shared+count > left:
		return &shortage{refusals.QuantityReached, shared, left, false, true}
	case drawn+count > bears:
		return &shortage{refusals.QuantityReached, drawn, bears, false, false}
	}
	return nil
}

// own returns the free reserved seats that a lane can get, and that its rivals can't.
func (n *naive) own(p *naivePool, x *fsmpb.PoolProduct, lane string, rivals ...string) uint64 {
	return n.idle(p, x, rivals...) - n.idle(p, x, append(rivals, lane)...)
}

// ever returns the most seats that a request could get if none were in use.
func (n *naive) ever(p *naivePool, product, lane string) uint64 {
	room := min(most(p, p.product(product)), n.capacity(p, product))
	size, ceiling, own := p.Size, room, uint64(0)
	for _, other := range p.Products {
		for _, r := range other.Reservations {
			if other.Name == product && inLane(lane, r.Name) {
				own += r.Seats
				continue
			}
			size -= min(size, r.Seats)
			if other.Name == product {
				ceiling -= min(ceiling, r.Seats)
			}
		}
	}
	return max(min(size, ceiling), min(own, room))
}

// change calls do, and records its effect on the use of a product and its pool.
func (n *naive) change(p *naivePool, product string, do func()) {
	names := []string{product}
	if len(p.Products) > 1 {
		names = append(names, "")
	}
	var before []uint64
	for _, name := range names {
		before = append(before, n.used(p.Name, name))
	}
	do()
	for i, name := range names {
		if after := n.used(p.Name, name); after != before[i] {
			n.changes = append(n.changes, naiveChange{p.Name, name, n.wall / 3_600_000, before[i], after, ""})
		}
	}
}

func (n *naive) denied(p *naivePool, product, code string) {
	if p.product(product) == nil {
		product = ""
	}
	used := n.used(p.Name, product)
	n.changes = append(n.changes, naiveChange{p.Name, product, n.wall / 3_600_000, used, 0, code})
}

// usage builds the hourly usage rows by replaying all changes.
func (n *naive) usage() map[string]*fsmpb.UsageRecord {
	rows := map[string]*fsmpb.UsageRecord{}
	for _, m := range n.changes {
		key := usage.UsageKey(m.pool, m.product, m.hour)
		row := rows[key]
		if row == nil {
			row = &fsmpb.UsageRecord{Pool: m.pool, Product: m.product, Hour: m.hour, HighWater: m.before, Open: m.before}
			rows[key] = row
		}
		row.HighWater = max(row.HighWater, m.after)
		if m.denial != "" {
			row.Denials = base.QuantitiesFromProto(row.Denials).Plus(base.Quantities{{Name: m.denial, N: 1}}).Proto()
		}
	}
	return rows
}
