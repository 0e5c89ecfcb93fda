package events

import (
	"maps"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// poolState is a pool's latest definition, with its seats in use and its queue.
type poolState struct {
	*fsmpb.PoolRecord
	Deleted       bool
	used          int64
	usedByProduct map[string]int64
	// tickets are in the order of the queue.
	tickets []*ticket
	// waiting counts the tickets without an offer, by product.
	waiting map[string]int
	// totals has the seats of all leases and projects by product, if the ledger keeps only totals.
	totals map[string]*holding
}

// definePool applies a pool's new definition. If its site changes, or a monitored pool becomes stale or fresh, the
// seats in use are freed under the old definition and taken again under the new one.
func (l *Ledger) definePool(record *fsmpb.PoolRecord, deleted bool) {
	l.Flush()
	pool := l.pool(record.Pool.Name)
	// A holding counts the seats that one lease, offer or project occupies.
	moved := map[*holding]int64{}
	if pool.Pool.Site != record.Pool.Site || pool.Watch.GetStale() != record.Watch.GetStale() {
		for held := range l.holdings(record.Pool.Name) {
			moved[held] = held.seats
		}
	}
	for held := range moved {
		l.setSeats(held, 0)
	}
	pool.PoolRecord = record
	pool.Deleted = deleted || record.Deleting || record.Watch.GetIgnored()
	l.markOfferDue(pool)
	l.emit(&Event{
		Kind:       Defined,
		At:         l.End,
		Pool:       record.Pool.Name,
		Site:       record.Pool.Site,
		Definition: record,
		Deleted:    pool.Deleted,
	})
	for held, seats := range moved {
		l.setSeats(held, seats)
	}
}

// ForgetDeletedPools frees the memory of the deleted pools that have no seats in use and no tickets.
func (l *Ledger) ForgetDeletedPools() {
	maps.DeleteFunc(l.Pools, func(_ string, pool *poolState) bool {
		return pool.Deleted && pool.used == 0 && len(pool.tickets) == 0
	})
}

// pool finds a pool, or adds one that no audit entry has mentioned yet.
func (l *Ledger) pool(name string) *poolState {
	pool := l.Pools[name]
	if pool == nil {
		pool = &poolState{
			PoolRecord:    &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}},
			usedByProduct: map[string]int64{},
			waiting:       map[string]int{},
			totals:        map[string]*holding{},
		}
		l.Pools[name] = pool
	}
	return pool
}

// applyFollowedPools applies the pools that a command has created or changed because they follow their contracts
// (rules M11, P11).
func (l *Ledger) applyFollowedPools(outcome *fsmpb.Outcome) {
	for _, record := range outcome.Followed {
		switch {
		case record.Pool == nil:
		case record.Id != 0:
			l.definePool(record, false)
		default:
			// A record without an ID has only the fields that follow the contracts.
			next := proto.CloneOf(l.pool(record.Pool.Name).PoolRecord)
			next.Stock = record.Stock
			next.Pool.Size = record.Pool.Size
			next.Pool.ValidUntilMs = record.Pool.ValidUntilMs
			next.Pool.Contract = record.Pool.Contract
			next.Pool.MoreContracts = record.Pool.MoreContracts
			for _, product := range record.Pool.Products {
				if (&seats.Pool{Pool: next.Pool}).Product(product.Name) == nil {
					next.Pool.Products = append(next.Pool.Products, product)
				}
			}
			l.definePool(next, false)
		}
	}
}
