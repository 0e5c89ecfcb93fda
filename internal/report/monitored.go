package report

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// A monitored pool mirrors a feature of another license server, and reports count it like any other pool. This file
// notes what licet can't know about such a pool: its usage while its data is stale, and, without the server's log,
// the denials and short checkouts (rules O7, O8).

// monitoredSummary collects what a report has seen of monitored pools, for its notes. All parts of a report share
// one, which may be nil.
type monitoredSummary struct {
	// worstOrigin is the least reliable source of any hour so far. From best to worst, the sources are licet itself, a
	// monitored server, and a monitored server whose data was stale.
	worstOrigin      stats.Origin
	seenInAuditTrail bool
	// lackedLog is true if licet had only a server's status for some time, and not its log.
	lackedLog bool
	// staleFrom and staleTo span the hours in which a pool was stale.
	staleFrom, staleTo time.Time
}

func (m *monitoredSummary) add(hour *stats.Hour) {
	if m == nil {
		return
	}
	m.worstOrigin = max(m.worstOrigin, hour.Origin)
	m.lackedLog = m.lackedLog || hour.OnlyPolled()
	if hour.Origin == stats.OriginStale {
		if m.staleFrom.IsZero() || hour.From.Before(m.staleFrom) {
			m.staleFrom = hour.From
		}
		m.staleTo = calc.Later(m.staleTo, hour.To)
	}
}

// noteMonitored adds notes on which of the report's pools are monitored, and on what licet therefore doesn't know.
func (r *reportRun) noteMonitored() {
	lastUpdates := r.monitoredServers()
	hasMonitoredPools := len(lastUpdates) > 0 || r.monitored.seenInAuditTrail
	hasReadTheirHours := r.monitored.worstOrigin != stats.OriginLicet
	if hasMonitoredPools && !hasReadTheirHours {
		r.scanMonitoredHours()
	}
	for _, server := range slices.Sorted(maps.Keys(lastUpdates)) {
		r.notef("the pools of server %s are monitored, and were last updated at %s",
			server, calc.FormatTime(lastUpdates[server]))
	}
	if r.monitored.lackedLog {
		r.notef("without its log (`licet observe --log`), licet can't see a monitored server's denials, " +
			"or seats that are checked out and in again between two observations")
	}
	if r.monitored.worstOrigin == stats.OriginStale {
		r.notef("a monitored pool was stale at times between %s and %s; its usage then is unknown, and is left out",
			calc.FormatTime(r.monitored.staleFrom), calc.FormatTime(r.monitored.staleTo))
	}
}

// scanMonitoredHours reads the hourly statistics, which say when a pool was stale. The report is valid without them, so
// a failure only adds a note.
func (r *reportRun) scanMonitoredHours() {
	// A separate run leaves the report's period and progress unchanged. visitHours itself adds each hour to the shared
	// summary, so the visitor has nothing to do.
	scan := &reportRun{source: r.source, question: r.question, percentDone: r.percentDone, monitored: r.monitored}
	if err := scan.visitHours(r.From, stats.PerPoolProduct, func(*stats.Hour) {}); err != nil {
		r.notef("licet could not tell whether a monitored pool was stale in this period%s",
			r.hideFromCustomer(": "+err.Error()))
	}
}

// monitoredServers returns when each monitored server in the report was last updated. Only a running node knows.
func (r *reportRun) monitoredServers() map[string]time.Time {
	lastUpdates := map[string]time.Time{}
	if r.source.State == nil {
		return lastUpdates
	}
	for pool, at := range r.source.State.MonitoredPools {
		selected := r.question.Matches(pool.Name, pool.Products[0].Name) && !pool.Monitoring.Ignored
		if selected && (r.source.MaySeePool == nil || r.source.MaySeePool(pool.Pool, at)) {
			lastUpdates[pool.Monitoring.Server] = calc.Later(lastUpdates[pool.Monitoring.Server], at)
		}
	}
	return lastUpdates
}
