package events

import (
	"maps"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// A Ledger reads the audit trail, tracks the seats in use, and emits events for reports. This file tracks its pools. A
// ticket is a queued request, and a holding counts the seats that one lease, offer or project occupies.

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

// definePool applies a pool's new definition, and emits a PoolDefined event.
func (l *Ledger) definePool(record *fsmpb.PoolRecord, deleted bool) {
	l.FlushPendingChange()
	pool := l.findOrAddPool(record.Pool.Name)
	// Usage is counted differently if the pool's site changes, or if the data from its monitored server (Watch) becomes
	// stale or fresh. So free the seats in use under the old definition, and take them again under the new one.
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
	l.markOfferDue(pool) // the new definition may free seats for the queue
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
		case record.Pool == nil: // there is no definition to apply
		case record.Id != 0: // the record is complete
			l.definePool(record, false)
		default:
			// A record without an ID has only the fields that follow the contracts.
			next := proto.CloneOf(l.findOrAddPool(record.Pool.Name).PoolRecord)
			next.Stock = record.Stock
			next.Pool.Size = record.Pool.Size
			next.Pool.ValidUntilMs = record.Pool.ValidUntilMs
			next.Pool.Contract = record.Pool.Contract
			next.Pool.MoreContracts = record.Pool.MoreContracts
			// Add the products that the pool lacks so far.
			for _, product := range record.Pool.Products {
				if (&seats.Pool{Pool: next.Pool}).Product(product.Name) == nil {
					next.Pool.Products = append(next.Pool.Products, product)
				}
			}
			l.definePool(next, false)
		}
	}
}
