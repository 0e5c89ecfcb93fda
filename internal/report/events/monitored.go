package events

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file handles what happened outside the cluster and was recorded afterwards: at another license server that licet
// monitors, or at a node that a network partition had isolated. The protobuf messages say "watch" for "monitor".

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
			const notDeleted = false
			l.definePool(record, notDeleted)
		} else {
			l.updateMonitoredPool(record)
		}
	}
}

// updateMonitoredPool changes a pool's size and monitoring state, and keeps the rest of its definition.
func (l *Ledger) updateMonitoredPool(change *fsmpb.PoolRecord) {
	pool := l.findOrAddPool(change.Pool.Name)
	next := proto.CloneOf(pool.PoolRecord)
	next.Pool.Size = change.Pool.Size
	next.Watch = change.Watch
	l.definePool(next, pool.Deleted)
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
	const noTicket = 0
	l.beginLease(status, change.Seats, checkout, noTicket)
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
