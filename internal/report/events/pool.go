package events

import (
	"maps"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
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

// definePool applies a pool's new definition, and emits a PoolDefined event.
func (l *Ledger) definePool(record *fsmpb.PoolRecord, deleted bool) {
	l.FlushPendingChange()
	pool := l.findOrAddPool(record.Pool.Name)
	// Usage is counted differently if the pool's site changes, or if the data from its monitored server (Watch) becomes
	// stale or fresh. So free the seats in use under the old definition, and take them again under the new one.
	moved := map[*holding]int64{}
	if pool.Pool.Site != record.Pool.Site || pool.Watch.GetStale() != record.Watch.GetStale() {
		for _, held := range l.holdings(pool) {
			moved[held] = held.seats
			l.setSeats(held, 0)
		}
	}
	pool.PoolRecord = record
	pool.Deleted = deleted || record.Deleting || record.Watch.GetIgnored()
	l.markOfferDue(pool) // the new definition may free seats for the queue
	l.emit(&Event{
		Kind:        PoolDefined,
		At:          l.Now,
		Pool:        record.Pool.Name,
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

// applyMonitoredPools applies either the new pools (wantNew) or the changed pools in an observation of a monitored
// server. The ledger applies new pools before the observation's seats, which need them. It applies changed pools after
// the seats, so that a pool isn't marked as up to date while it still has outdated holders.
func (l *Ledger) applyMonitoredPools(outcome *fsmpb.Outcome, wantNew bool) {
	for _, record := range outcome.Watched {
		isNew := record.Id != 0 // the record of a changed pool has no ID
		if record.Pool == nil || isNew != wantNew {
			continue
		}
		if isNew {
			l.definePool(record, false)
		} else {
			// Only the size and the monitoring state change.
			pool := l.findOrAddPool(record.Pool.Name)
			next := proto.CloneOf(pool.PoolRecord)
			next.Pool.Size = record.Pool.Size
			next.Watch = record.Watch
			l.definePool(next, pool.Deleted)
		}
	}
}

// beginExternalLease adds a lease that a monitored server, or an isolated node, has granted.
func (l *Ledger) beginExternalLease(change *fsmpb.SeatChange) {
	atMonitoredServer := change.Event == fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN
	status := &fsmpb.LeaseStatus{EndsMs: calc.EndOfTimeMs, Lease: &fsmpb.LeaseRecord{
		Id:         change.Lease,
		Pool:       change.Pool,
		Product:    change.Product,
		User:       change.User,
		Client:     change.Client,
		Count:      uint64(max(change.Seats, 0)),
		SinceMs:    change.SinceMs,
		Outside:    atMonitoredServer,
		CostCentre: change.CostCentre,
	}}
	if !atMonitoredServer {
		// An isolated node granted one of the seats that are set aside for a partition. The change doesn't say when
		// that lease ends.
		status.EndsMs = l.Now.UnixMilli()
		status.Lease.Count = 1
	}
	checkout := &fsmpb.Checkout{
		Pool:    change.Pool,
		Product: change.Product,
		User:    change.User,
		Client:  change.Client,
		Count:   status.Lease.Count,
	}
	l.beginLease(status, change.Seats, checkout, 0)
}

// endTimeOf returns when a lease ended. A monitored server's log may give an earlier time than the audit entry.
func (l *Ledger) endTimeOf(lease *Lease, change *fsmpb.SeatChange) time.Time {
	if lease != nil && lease.AtMonitoredServer && change.Cause == fsmpb.SeatCause_SEAT_CAUSE_RETURNED {
		return l.clampTime(change.HeardMs)
	}
	return l.Now
}

// KindBySeatEvent has the kind of event for each request in a monitored server's log.
var KindBySeatEvent = map[fsmpb.SeatEvent]Kind{
	fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN:     Denied,
	fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:   Denied,
	fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN:   ServerQueued,
	fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN: ServerDequeued,
}

// emitExternalRequest emits a denial or a change of the queue that happened at a monitored server or an isolated
// node.
func (l *Ledger) emitExternalRequest(change *fsmpb.SeatChange) {
	kind := KindBySeatEvent[change.Event]
	checkout := &fsmpb.Checkout{
		Pool:    change.Pool,
		Product: change.Product,
		User:    change.User,
		Client:  change.Client,
		Count:   change.Asked,
		Queue:   kind != Denied,
	}
	l.emitRequest(kind, checkout, &Event{At: l.clampTime(change.SinceMs), Reason: refusals.Code(change.Lacks)})
}
