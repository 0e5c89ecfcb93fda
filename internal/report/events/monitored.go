package events

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/report/internal/calc"
)

// This file handles what happened outside the cluster and was recorded afterwards: at another license server that
// licet monitors, or at a node that a network partition had isolated.

// applyMonitoredPools applies either the pools that an observation of a monitored server has created, or those that
// it has changed. The caller applies the changed pools after the seats, so that a pool that was stale doesn't briefly
// count its former holders.
func (l *Ledger) applyMonitoredPools(outcome *fsmpb.Outcome, created bool) {
	for _, record := range outcome.Watched {
		isNew := record.Id != 0 // the record of a changed pool has no ID
		if record.Pool == nil || isNew != created {
			continue
		}
		switch {
		case created:
			l.definePool(record, false)
		default:
			next := proto.CloneOf(l.pool(record.Pool.Name).PoolRecord)
			next.Pool.Size = record.Pool.Size
			next.Watch = record.Watch
			l.definePool(next, l.pool(record.Pool.Name).Deleted)
		}
	}
}

// beginExternalLease adds a lease that a monitored server, or an isolated node, has granted.
func (l *Ledger) beginExternalLease(change *fsmpb.SeatChange) {
	status := &fsmpb.LeaseStatus{EndsMs: calc.EndOfTimeMs, Lease: &fsmpb.LeaseRecord{
		Id:         change.Lease,
		Pool:       change.Pool,
		Product:    change.Product,
		User:       change.User,
		Client:     change.Client,
		Count:      uint64(max(change.Seats, 0)),
		SinceMs:    change.SinceMs,
		Outside:    change.Event == fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN,
		CostCentre: change.CostCentre,
	}}
	if !status.Lease.Outside {
		// An isolated node granted the lease. Outside is set only for a monitored server's leases.
		status.EndsMs = l.End.UnixMilli()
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
	if lease != nil && lease.External && change.Cause == fsmpb.SeatCause_SEAT_CAUSE_RETURNED {
		return l.clampTime(change.HeardMs)
	}
	return l.End
}

// LoggedKinds has the kind of event for each request in a monitored server's log.
var LoggedKinds = map[fsmpb.SeatEvent]Kind{
	fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN:     Denied,
	fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:   Denied,
	fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN:   ServerQueued,
	fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN: ServerDequeued,
}

// emitExternalRequest emits a denial or a change of the queue that happened at a monitored server or an isolated
// node.
func (l *Ledger) emitExternalRequest(change *fsmpb.SeatChange) {
	kind := LoggedKinds[change.Event]
	checkout := &fsmpb.Checkout{
		Pool:    change.Pool,
		Product: change.Product,
		User:    change.User,
		Client:  change.Client,
		Count:   change.Asked,
		Queue:   kind != Denied,
	}
	l.emitRequest(kind, checkout, &Event{At: l.clampTime(change.SinceMs), Code: refusals.Code(change.Lacks)})
}
