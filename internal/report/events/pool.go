package events

import (
	"maps"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
)

type poolState struct {
	*fsmpb.PoolRecord
	Deleted             bool
	seatsInUse          int64
	seatsInUseByProduct map[string]int64
	queue               []*ticket
	// waitingByProduct counts the tickets without an offer.
	waitingByProduct map[string]int
	// totalsByProduct has the seats of all leases and projects by product, if the ledger keeps only totals.
	totalsByProduct map[string]*holding
}

func (l *Ledger) definePool(record *fsmpb.PoolRecord, deleted bool) {
	l.definePoolBy(nil, record, deleted)
}

// definePoolBy is definePool with the command that has changed the pool, which may be nil.
func (l *Ledger) definePoolBy(command *fsmpb.Body, record *fsmpb.PoolRecord, deleted bool) {
	l.FlushPendingChange()
	pool := l.findOrAddPool(record.Pool.Name)
	// Usage is counted differently if the pool's site changes, or if its monitored server's data becomes stale or
	// fresh. So free the seats in use under the old definition, and take them again under the new one.
	moved := map[*holding]int64{}
	if pool.Pool.Site != record.Pool.Site || pool.Watch.GetStale() != record.Watch.GetStale() {
		for _, held := range l.holdings(pool) {
			moved[held] = held.seats
			l.setSeats(held, 0)
		}
	}
	pool.PoolRecord = record
	pool.Deleted = deleted || record.Deleting || record.Watch.GetIgnored()
	l.markOfferDue(pool)
	event := &Event{Kind: PoolDefined, At: l.Now, Pool: record.Pool.Name, Definition: record, PoolDeleted: pool.Deleted}
	if command.GetReportFault() != nil {
		event.Reason = CodeFaultReported
	}
	l.emit(event)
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

// applyContractDrivenPools applies the pools that changed because they follow their contracts (rules M11, P11).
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
			for _, product := range record.Pool.Products {
				(&pools.Pool{Pool: next.Pool}).AddProduct(product)
			}
			l.definePool(next, false)
		}
	}
}

// updateMonitoredPools applies the changed pools of a monitored server, whose records have no ID. They come after the
// server's seats, so that a pool isn't marked as up to date while it still has outdated holders.
func (l *Ledger) updateMonitoredPools(outcome *fsmpb.Outcome) {
	for _, record := range outcome.Watched {
		if record.Pool != nil && record.Id == 0 {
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
	status := &fsmpb.LeaseStatus{EndsMs: core.EndOfTimeMs, Lease: &fsmpb.LeaseRecord{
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
		// An isolated node granted a standby seat. The change doesn't say when that lease ends.
		status.EndsMs = l.Now.UnixMilli()
		status.Lease.Count = 1
	}
	l.beginLease(status, change.Seats, externalCheckout(change, status.Lease.Count), 0)
}

func externalCheckout(c *fsmpb.SeatChange, count uint64) *fsmpb.Checkout {
	return &fsmpb.Checkout{Pool: c.Pool, Product: c.Product, User: c.User, Client: c.Client, Count: count}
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
