package queue

import (
	"iter"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// IsCrowded reports whether a ticket may be holding back all products of a pool, because it lacks room in the pool as a
// whole, or has expired.
func (t *Tables) IsCrowded(p *pools.Pool) bool {
	use := t.UseOf(p)
	if use.Waiting == 0 {
		return false
	}
	next, _ := t.NextEnd()
	return use.Used+use.FreeReserved+t.largestTicket(p) > t.SizeInService(p) || next.Ms <= t.Now.LeaseMs()
}

// standsAlone reports whether a scan for a product would have only the pool's own tickets for that product.
func (t *Tables) standsAlone(p *pools.Pool, product string) bool {
	return t.CountsSeats(p) && !t.IsCrowded(p) && len(t.RivalsFor(p, product)) == 0
}

// HasNothingToOffer reports whether a scan for a product would find no tickets, or only some that wait for its cap. The
// latter is the usual state of a long queue, and only a check-in ends it.
func (t *Tables) HasNothingToOffer(u *pools.PoolUse, product string) bool {
	x, counts := u.Pool.Product(product), u.OfProduct(product)
	return x != nil && (counts.Waiting == 0 || counts.Used >= u.Pool.CapOf(x)) && t.lingerWaits.Keys.Len() == 0 &&
		t.standsAlone(u.Pool, product)
}

// largestTicket returns the most seats that a waiting ticket of a pool asks for.
func (t *Tables) largestTicket(p *pools.Pool) uint64 {
	return contracts.Excess(store.LastKeyUpTo(t.ticketSizes, ticketSizeKey(p, signed.MaxQuantity)), ticketSizeKey(p, 0))
}

func ticketSizeKey(p *pools.Pool, seats uint64) uint64 { return p.ID*(signed.MaxQuantity+1) + seats }

// WaitingProducts returns the products for which tickets wait in a pool, sorted.
func (t *Tables) WaitingProducts(p *pools.Pool) (list []string) {
	key, _ := store.FirstFrom(t.lanes, LaneKey{Pool: p.ID})
	for key.Pool == p.ID {
		list = append(list, key.Product)
		key, _ = store.FirstFrom(t.lanes, LaneKey{Pool: p.ID, Product: key.Product + "\x00"})
	}
	return list
}

// FirstOfEachLane yields the first ticket of each lane of a product.
func (t *Tables) FirstOfEachLane(p *pools.Pool, product string) iter.Seq[LaneKey] {
	return func(yield func(LaneKey) bool) {
		first, _ := store.FirstFrom(t.lanes, LaneKey{Pool: p.ID, Product: product})
		for first.Pool == p.ID && first.Product == product && yield(first) {
			first, _ = store.FirstFrom(t.lanes, first.at(LastTurn))
		}
	}
}
