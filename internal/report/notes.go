package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/stats"
)

func (r *reportRun) notef(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.Notes, note) {
		r.Notes = append(r.Notes, note)
	}
}

// addRemarkf adds a remark about a period. The files of statistics store remarks and recognise them by their text, so
// callers must never change their format strings. To reword a remark for users, edit remarkWording.
func (r *reportRun) addRemarkf(from, to time.Time, format string, args ...any) {
	r.addRemark(core.Remark{From: from, To: to, Text: fmt.Sprintf(format, args...)})
}

func (r *reportRun) addGapf(from, to time.Time, format string, args ...any) {
	r.addRemark(core.Remark{From: from, To: to, Text: fmt.Sprintf(format, args...), IsGap: true})
}

func (r *reportRun) addRemarks(list []core.Remark, from, to time.Time) {
	for _, remark := range list {
		if remark.Overlaps(from, to) {
			r.addRemark(remark)
		}
	}
}

func (r *reportRun) addRemark(added core.Remark) {
	if slices.ContainsFunc(r.remarks, func(known core.Remark) bool { return added.Text == known.Text }) {
		return
	}
	r.remarks = append(r.remarks, added)
	if added.IsGap {
		r.gaps = append(r.gaps, [2]time.Time{added.From, added.To})
	}
}

// noteRemarks puts the remarks about the report's time before its other notes.
func (r *reportRun) noteRemarks() {
	var notes []string
	from, _ := stats.StepAround(r.From.In(r.question.Calendar()), r.question.Step())
	for _, remark := range r.remarks {
		if remark.Overlaps(from, time.Time{}) {
			notes = append(notes, r.remarkText(remark))
		}
	}
	notes = slices.Compact(notes)
	if len(notes) > core.MaxNotes {
		notes = append(notes[:core.MaxNotes],
			"the audit trail has more gaps, restored backups or clock corrections than are listed here")
	}
	r.Notes = append(notes, r.Notes...)
}

// hideFromCustomer is for details that may reveal the node's files or other pools.
func (r *reportRun) hideFromCustomer(text string) string {
	if r.askedByCustomer() {
		return ""
	}
	return text
}

// remarkWording translates the stored texts of remarks into today's terms. The files of statistics contain these texts,
// and a remark is recognised by its text, so the stored wording must stay as the releases wrote it.
var remarkWording = strings.NewReplacer(
	"the trail begins with row ", "the audit trail begins with entry ",
	"seats that were taken before are", "seats that were checked out earlier are",
	"the report knows nothing before", "the report has no data before",
	"this node has no rows", "this node has no audit entries",
	"this node has no figures", "this node has no statistics",
	" rows are missing", " audit entries are missing",
	"row ", "audit entry ",
	"so seats are unknown", "so usage is unknown",
	"leaves that time out", "leaves that period out",
	"seats that were out then", "seats that were in use then",
	"what happened at a later time before that counts for that moment",
	"earlier events with a later timestamp count as having happened at that moment",
)

// remarkText returns the text to show for a remark. The stored text counts the audit entries of all customers, so a
// hosted customer gets only its times.
func (r *reportRun) remarkText(note core.Remark) string {
	switch {
	case !r.askedByCustomer():
		return remarkWording.Replace(note.Text)
	case note.IsGap:
		return fmt.Sprintf("history is missing from %s to %s; the report leaves that period out",
			humanize.FormatTime(note.From), humanize.FormatTime(note.To))
	case note.From.IsZero():
		return "the report has no data before " + humanize.FormatTime(r.From) +
			", and may miss seats that were checked out earlier"
	}
	return "history has a break at " + humanize.FormatTime(note.From) +
		", such as a restored backup, so later statistics may be inexact"
}

// monitoredSummary collects what a report can't know of monitored pools, for its notes (rules O7, O8). All parts of a
// report share one, which may be nil.
type monitoredSummary struct {
	// worstOrigin is the least reliable source of any hour so far.
	worstOrigin stats.Origin
	// lackedLog is true if licet had only a server's status for some time, and not its log.
	lackedLog          bool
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
		m.staleTo = core.Later(m.staleTo, hour.To)
	}
}

func (r *reportRun) noteMonitored() {
	lastUpdates := r.monitoredServers()
	hasMonitoredPools := len(lastUpdates) > 0
	for _, pool := range r.source.pools {
		if r.source.State == nil && pool.Watch != nil {
			hasMonitoredPools = true
		}
	}
	if hasMonitoredPools && r.monitored.worstOrigin == stats.OriginLicet { // the report has read none of their hours
		// The hourly statistics say when a pool was stale. The report is valid without them, so a failure is a note.
		// visitHours itself adds each hour to the summary.
		scan := r.partFor(r.question.Span)
		scan.question.From = r.From
		scan.monitored = r.monitored
		if err := scan.visitHours(stats.PerPoolProduct, func(*stats.Hour) {}); err != nil {
			r.notef("licet could not tell whether a monitored pool was stale in this period%s",
				r.hideFromCustomer(": "+err.Error()))
		}
	}
	for _, server := range slices.Sorted(maps.Keys(lastUpdates)) {
		r.notef("the pools of server %s are monitored, and were last updated at %s",
			server, humanize.FormatTime(lastUpdates[server]))
	}
	if r.monitored.lackedLog {
		r.notef("without its log (`licet observe --log`), licet can't see a monitored server's denials, " +
			"or seats that are checked out and in again between two observations")
	}
	if r.monitored.worstOrigin == stats.OriginStale {
		r.notef("a monitored pool was stale at times between %s and %s; its usage then is unknown, and is left out",
			humanize.FormatTime(r.monitored.staleFrom), humanize.FormatTime(r.monitored.staleTo))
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
		if selected && r.source.maySee(pool.Pool, at) {
			lastUpdates[pool.Monitoring.Server] = core.Later(lastUpdates[pool.Monitoring.Server], at)
		}
	}
	return lastUpdates
}

// countsUnits reports whether the report counts a pool's units where a seat costs some.
func (r *reportRun) countsUnits() bool {
	return r.question.Kind != "denials" && !r.question.ListsLeases()
}

// InUnits is part of each note that says that a report counts units.
const InUnits = "units, not seats"

func (r *reportRun) noteUnits() {
	if !r.countsUnits() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(r.unitPools)) {
		costs := base.QuantitiesFromProto(r.unitPools[name].Costs)
		lacksAskedProduct := r.question.Product != "" && costs.Get(r.question.Product) == 0
		if !r.answerIncludesPool(name) || lacksAskedProduct {
			continue
		}
		const note = "the numbers for %s are " + InUnits + " (units per seat: %s)"
		var perProduct []string
		for _, cost := range costs {
			if r.question.Kind != "usage" || r.question.SplitBy != stats.ByProduct {
				perProduct = append(perProduct, fmt.Sprint(cost.Name, " ", cost.N))
			} else if r.question.Matches(name, cost.Name) {
				r.notef(note, cost.Name, fmt.Sprint(cost.N))
			}
		}
		if perProduct != nil {
			r.notef(note, "pool "+name, strings.Join(perProduct, ", "))
		}
	}
}

// answerIncludesPool reports whether the answer is about a pool, so that a note may name the pool.
func (r *reportRun) answerIncludesPool(name string) bool {
	if r.question.Pool != "" {
		return r.question.Pool == name
	}
	userSeesAllPools := r.source.MaySeePool == nil
	return userSeesAllPools || slices.ContainsFunc(r.Points, func(p stats.Point) bool { return p.Pool == name })
}
