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
	Deleted             bool
	seatsInUse          int64
	seatsInUseByProduct map[string]int64
	queue               []*ticket
	// waitingByProduct counts the tickets without an offer, by product.
	waitingByProduct map[string]int
	// totalsByProduct has the seats of all leases and projects by product, if the ledger keeps only totals.
	totalsByProduct map[string]*holding
}

// definePool applies a pool's new definition. If its site changes, or a monitored pool becomes stale or fresh, the
// seats in use are freed under the old definition and taken again under the new one.
func (l *Ledger) definePool(record *fsmpb.PoolRecord, deleted bool) {
	l.FlushPendingChange()
	pool := l.findOrAddPool(record.Pool.Name)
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
		Kind:        PoolDefined,
		At:          l.Now,
		Pool:        record.Pool.Name,
		Site:        record.Pool.Site,
		Definition:  record,
		PoolDeleted: pool.Deleted,
	})
	for held, seats := range moved {
		l.setSeats(held, seats)
	}
}

// ForgetDeletedPools frees the memory of the deleted pools that have no seats in use and no tickets.
func (l *Ledger) ForgetDeletedPools() {
	maps.DeleteFunc(l.Pools, func(_ string, pool *poolState) bool {
		return pool.Deleted && pool.seatsInUse == 0 && len(pool.queue) == 0
	})
}

func (l *Ledger) findOrAddPool(name string) *poolState {
	pool := l.Pools[name]
	if pool == nil {
		pool = &poolState{
			PoolRecord:          &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}},
			seatsInUseByProduct: map[string]int64{},
			waitingByProduct:    map[string]int{},
			totalsByProduct:     map[string]*holding{},
		}
		l.Pools[name] = pool
	}
	return pool
}

// applyContractDrivenPools applies the pools that a command has created or changed because they follow their contracts
// (rules M11, P11).
func (l *Ledger) applyContractDrivenPools(outcome *fsmpb.Outcome) {
	for _, record := range outcome.Followed {
		switch {
		case record.Pool == nil:
		case record.Id != 0:
			l.definePool(record, false)
		default:
			// A record without an ID has only the fields that follow the contracts.
			next := proto.CloneOf(l.findOrAddPool(record.Pool.Name).PoolRecord)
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
