package report

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// origin says how licet knows about the seats in an Hour. Files store these numbers.
type origin uint64

const (
	// originLicet means that licet itself granted all the seats.
	originLicet origin = iota
	// originMonitored means that some of the seats are a monitored server's.
	originMonitored
	// originStale means that a monitored server's data was out of date for a while.
	originStale
)

func originOf(record *fsmpb.PoolRecord) origin {
	switch {
	case record.GetWatch() == nil:
		return originLicet
	case record.Watch.Stale:
		return originStale
	}
	return originMonitored
}

// This file handles what happened outside the cluster and was recorded afterwards: at another license server that
// licet monitors, or at a node that a network partition had isolated.

// applyMonitoredPools applies either the pools that an observation of a monitored server has created, or those that
// it has changed. The caller applies the changed pools after the seats, so that a pool that was stale doesn't briefly
// count its former holders.
func (l *Ledger) applyMonitoredPools(outcome *fsmpb.Outcome, created bool) {
	for _, record := range outcome.Watched {
		switch {
		case record.Pool == nil || created != (record.Id != 0):
		case created:
			l.definePool(record, false)
		default:
			next := proto.CloneOf(l.pool(record.Pool.Name).PoolRecord)
			next.Pool.Size = record.Pool.Size
			next.Watch = record.Watch
			l.definePool(next, l.pool(record.Pool.Name).deleted)
		}
	}
}

// beginExternalLease adds a lease that a monitored server, or an isolated node, has granted.
func (l *Ledger) beginExternalLease(change *fsmpb.SeatChange) {
	status := &fsmpb.LeaseStatus{EndsMs: endOfTimeMs, Lease: &fsmpb.LeaseRecord{
		Id: change.Lease, Pool: change.Pool, Product: change.Product, User: change.User, Client: change.Client, Count: uint64(max(change.Seats, 0)),
		SinceMs: change.SinceMs, Outside: change.Event == fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN, CostCentre: change.CostCentre,
	}}
	if !status.Lease.Outside {
		status.EndsMs = l.End.UnixMilli()
		status.Lease.Count = 1
	}
	checkout := &fsmpb.Checkout{Pool: change.Pool, Product: change.Product, User: change.User, Client: change.Client, Count: status.Lease.Count}
	l.beginLease(status, change.Seats, checkout, 0)
}

// endTimeOf returns when a lease ended. A monitored server's log may give an earlier time than the audit entry.
func (l *Ledger) endTimeOf(lease *Lease, change *fsmpb.SeatChange) time.Time {
	if lease != nil && lease.external && change.Cause == fsmpb.SeatCause_SEAT_CAUSE_RETURNED {
		return l.clampTime(change.HeardMs)
	}
	return l.End
}

// loggedKinds has the kind of event for each request in a monitored server's log.
var loggedKinds = map[fsmpb.SeatEvent]Kind{
	fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN:     Denied,
	fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:   Denied,
	fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN:   serverQueued,
	fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN: serverDequeued,
}

// emitExternalRequest emits a denial or a change of the queue that happened at a monitored server or an isolated
// node.
func (l *Ledger) emitExternalRequest(change *fsmpb.SeatChange) {
	kind := loggedKinds[change.Event]
	checkout := &fsmpb.Checkout{
		Pool: change.Pool, Product: change.Product, User: change.User, Client: change.Client, Count: change.Asked, Queue: kind != Denied,
	}
	l.emitRequest(kind, checkout, &Event{At: l.clampTime(change.SinceMs), Code: refusals.Code(change.Lacks)})
}

// A monitored pool mirrors a feature of another license server, and reports count it like any other pool. This file
// notes what licet can't know about such a pool: its usage while its data is stale, and, without the server's log,
// the denials and short checkouts (rules O7, O8).

// monitoredSummary collects what a report has seen of monitored pools, for its notes. All parts of a report share
// one, which may be nil.
type monitoredSummary struct {
	worstOrigin origin
	// inEntries is true if the audit entries have mentioned a monitored pool.
	inEntries bool
	// polled is true if licet had only a server's status for some time, and not its log.
	polled bool
	// staleFrom and staleTo span the hours in which a pool was stale.
	staleFrom, staleTo time.Time
}

func (m *monitoredSummary) add(hour *Hour) {
	if m == nil {
		return
	}
	m.worstOrigin = max(m.worstOrigin, hour.origin)
	m.polled = m.polled || hour.onlyPolled()
	if hour.origin == originStale {
		if m.staleFrom.IsZero() || hour.From.Before(m.staleFrom) {
			m.staleFrom = hour.From
		}
		m.staleTo = later(m.staleTo, hour.To)
	}
}

// onlyPolled reports whether the hour has a monitored pool whose log was not read. Its events arrive later if the log is
// missed for a moment, so a part of an hour doesn't count.
func (h *Hour) onlyPolled() bool {
	return h.origin != originLicet && h.loggedMs == 0 && h.coveredTime() > 0
}

// noteMonitored adds notes on which of the report's pools are monitored, and on what licet therefore doesn't know.
func (r *reportRun) noteMonitored() {
	lastUpdates := r.monitoredServers()
	if r.monitored.worstOrigin == originLicet && (len(lastUpdates) > 0 || r.monitored.inEntries) {
		// The report has not read any hourly statistics, which say when a pool was stale. It is valid without them.
		scan := &reportRun{source: r.source, question: r.question, percent: r.percent, monitored: r.monitored}
		if err := scan.visitHours(r.From, PerPoolProduct, func(*Hour) {}); err != nil {
			r.notef("licet could not tell whether a monitored pool was stale in this period%s", r.unlessCustomer(": "+err.Error()))
		}
	}
	for _, server := range slices.Sorted(maps.Keys(lastUpdates)) {
		r.notef("the pools of server %s are monitored, and were last updated at %s", server, formatTime(lastUpdates[server]))
	}
	if r.monitored.polled {
		r.notef("without its log (`licet observe --log`), licet can't see a monitored server's denials, " +
			"or seats that are checked out and in again between two observations")
	}
	if r.monitored.worstOrigin == originStale {
		r.notef("a monitored pool was stale at times between %s and %s; its usage then is unknown, and is left out",
			formatTime(r.monitored.staleFrom), formatTime(r.monitored.staleTo))
	}
}

// monitoredServers returns when each monitored server in the report was last updated. Only a running node knows.
func (r *reportRun) monitoredServers() map[string]time.Time {
	lastUpdates := map[string]time.Time{}
	if r.source.State == nil {
		return lastUpdates
	}
	for pool, at := range r.source.State.Watched {
		selected := r.question.matches(pool.Name, pool.Products[0].Name) && !pool.Watch.Ignored
		if selected && (r.source.Covers == nil || r.source.Covers(pool.Pool, at)) {
			lastUpdates[pool.Watch.Server] = later(lastUpdates[pool.Watch.Server], at)
		}
	}
	return lastUpdates
}
