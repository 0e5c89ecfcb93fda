package fsm_test

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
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
	product, reservation string
	seats, reserved      uint64
	offered, borrowed    bool
}

func (n *naive) holdings(pool string) (list []holding) {
	for _, l := range n.leases {
		if l.Pool == pool && l.Project == "" && l.Seat == "" {
			list = append(list, holding{l.Product, l.Reservation, l.Count, l.Reserved, false, l.Borrow})
		}
	}
	for _, x := range n.projects {
		// T1, H1: a project has one token, and sessions share their count.
		if x.Pool == pool {
			list = append(list, holding{product: x.Product, reservation: x.Reservation, seats: max(x.Count, 1), reserved: x.Reserved})
		}
	}
	for _, t := range n.tickets {
		// Q2: an offer holds its seats.
		if t.Ask.Pool == pool && t.Offered && !t.Joins {
			list = append(list, holding{t.Ask.Product, t.Reservation, t.Ask.Count, t.Reserved, true, false})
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
		if x := p.product(product); x != nil && p.Contract == contract && !p.Shared {
			sum += most(p, x)
		}
	}
	return sum
}

// drawn returns the seats of a product in use in a contract's pools, or only those beyond their promises.
func (n *naive) drawn(contract, product string, unpromised bool) (sum uint64) {
	for _, p := range n.pools {
		used := n.used(p.Name, product)
		if x := p.product(product); unpromised && !p.Shared && x != nil {
			used -= min(used, most(p, x))
		}
		if p.Contract == contract {
			sum += used
		}
	}
	return sum
}

// idle returns the number of free seats in a reservation (P7).
func (n *naive) idle(p *naivePool, product string, r *fsmpb.Reservation) uint64 {
	out := uint64(0)
	for _, h := range n.holdings(p.Name) {
		if h.product == product && h.reservation == r.Name {
			out += h.reserved
		}
	}
	return r.Seats - min(r.Seats, out)
}

// kept returns the free seats of x that are reserved for other lanes (P7).
func (n *naive) kept(p *naivePool, x *fsmpb.PoolProduct, product, lane string) (sum uint64) {
	for _, r := range x.Reservations {
		if x.Name != product || r.Name != lane {
			sum += n.idle(p, x.Name, r)
		}
	}
	return sum
}

// shortage says which limit left a request without seats. whole is true if it is the pool's size.
type shortage struct {
	code        refusals.Code
	used, limit uint64
	whole       bool
	// left is true if the limit is the part of the contract that is left for shared pools.
	left bool
}

// room looks for free seats, and returns how many come from the lane's reservation (P1, P2, P7).
func (n *naive) room(p *naivePool, product string, count uint64, lane string) (reserved uint64, short *shortage) {
	x, c := p.product(product), n.contract(p.Contract)
	reserved = min(count, n.own(p, x, lane))
	all, of := n.used(p.Name, ""), n.used(p.Name, product)
	kept := uint64(0)
	for _, other := range p.Products {
		kept += n.kept(p, other, product, lane)
	}
	keptHere := n.kept(p, x, product, lane)
	if reserved == count {
		kept, keptHere = 0, 0 // P7: a reservation doesn't wait for the others
	}
	line := c.line(product)
	bears := line.Quantity + line.Overdraft
	left := bears - min(bears, n.promised(p.Contract, product))
	drawn, shared := n.drawn(p.Contract, product, false), n.drawn(p.Contract, product, true)
	switch {
	case all+count > p.Size:
		return reserved, &shortage{refusals.PoolFull, all, p.Size, true, false}
	case of+count > most(p, x):
		return reserved, &shortage{refusals.CapReached, of, most(p, x), false, false}
	case all+count+kept > p.Size:
		return reserved, &shortage{refusals.SeatsReserved, all + kept, p.Size, true, false}
	case of+count+keptHere > most(p, x):
		return reserved, &shortage{refusals.SeatsReserved, of + keptHere, most(p, x), false, false}
	case p.Shared && shared+count > left:
		return reserved, &shortage{refusals.QuantityReached, shared, left, false, true}
	case drawn+count > bears:
		return reserved, &shortage{refusals.QuantityReached, drawn, bears, false, false}
	}
	return reserved, nil
}

// own returns the number of free seats in a lane's reservation.
func (n *naive) own(p *naivePool, x *fsmpb.PoolProduct, lane string) uint64 {
	for _, r := range x.GetReservations() {
		if r.Name == lane {
			return n.idle(p, x.Name, r)
		}
	}
	return 0
}

// ever returns the most seats that a request could get if none were in use.
func (n *naive) ever(p *naivePool, product, lane string) uint64 {
	x, line := p.product(product), n.contract(p.Contract).line(product)
	size, ceiling := p.Size, most(p, x)
	for _, other := range p.Products {
		for _, r := range other.Reservations {
			if other.Name == product && r.Name == lane {
				continue
			}
			size -= min(size, r.Seats)
			if other.Name == product {
				ceiling -= min(ceiling, r.Seats)
			}
		}
	}
	bears := line.Quantity + line.Overdraft
	if p.Shared {
		bears -= min(bears, n.promised(p.Contract, product))
	}
	return min(size, ceiling, bears)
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
		key := seats.UsageKey(m.pool, m.product, m.hour)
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
