package health

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const (
	// SkewWarningDivisor sets the threshold for a warning: a fifth of limits.max_clock_skew. The alert in
	// deploy/prometheus/alerts.yaml has the same one.
	SkewWarningDivisor = 5
	// defaultSkewMs is the default of limits.max_clock_skew. It applies if no node has reported its own limit.
	defaultSkewMs = 5000
)

// allowedSkewMs returns by how much the nodes' clocks may differ.
func (s *Snapshot) allowedSkewMs() int64 {
	for _, status := range s.Statuses() {
		if status.Clock != nil {
			return status.Clock.LimitMs
		}
	}
	return defaultSkewMs
}

// checkClocks reports the members whose clocks differ from that of the node that listed them.
func (p *Problems) checkClocks(s *Snapshot) {
	limit := s.allowedSkewMs()
	for _, m := range s.Members {
		if m.ClockOffsetMs == nil {
			continue
		}
		offset := *m.ClockOffsetMs
		skewMs := max(offset, -offset)
		if skewMs > limit/SkewWarningDivisor {
			p.add("Check the time service on both machines (`chronyc tracking`).",
				"%s's clock differs by %s from the clock of the queried node; the limit is %s", m.ID,
				humanize.FormatOffset(offset), humanize.FormatDuration(time.Duration(limit)*time.Millisecond))
		}
	}
}

// formatClockSpread returns the largest difference between two members' clocks.
func formatClockSpread(members []apiv1.Member) string {
	var earliest, latest int64
	for _, m := range members {
		if m.ClockOffsetMs != nil {
			earliest = min(earliest, *m.ClockOffsetMs)
			latest = max(latest, *m.ClockOffsetMs)
		}
	}
	return humanize.FormatDuration(time.Duration(latest-earliest) * time.Millisecond)
}

// checkClusterTime reports, once, that the time in the cluster's log differs from the nodes' clocks.
func (p *Problems) checkClusterTime(s *Snapshot) {
	for _, status := range s.Statuses() {
		if status.TimeAheadMs != 0 {
			detail, next := noun.ClockWarning(status.TimeAheadMs)
			p.add(next, "%s", detail)
			return
		}
	}
}

// checkTime fails if the cluster's time is wrong.
func (r *Report) checkTime(s *Snapshot) {
	var problems Problems
	problems.checkClusterTime(s)
	r.addProblems(Failed, "time", problems)
}
