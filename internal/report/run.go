package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// reportRun is one report while it is being made: the question, the position in the audit trail, and the answer so
// far.
type reportRun struct {
	Answer
	source   Source
	question Question
	// ledger tracks the pools, leases and queued requests while the audit entries are read.
	ledger *events.Ledger
	// snapshots lists the seat snapshots beside the audit trail. A snapshot has all pools, leases and tickets as of
	// one audit entry, so that reading can start there.
	snapshots []audit.SeatSnapshot
	// visiblePools says for each pool whether the user may see it under its current definition.
	visiblePools      map[string]bool
	seesOnlySomePools bool
	// unitsProduct is the product that the user asked about, if it grants units. question.Product is empty in that
	// case.
	unitsProduct string
	// unitPools has the pools that count units, according to the state, the audit entries or the statistics.
	unitPools map[string]*fsmpb.Stock
	monitored *monitoredSummary
	// pendingSnapshot is the snapshot that the ledger loads when it reaches the snapshot's audit entry, or nil.
	pendingSnapshot *audit.SeatSnapshot
	startAfterSeq   uint64
	percentDone     int
	// remarks describe flaws in the history, such as a restored backup, and become the answer's first notes. gaps are
	// the periods that the report leaves out because of such flaws.
	remarks []core.Remark
	gaps    core.Gaps
	// poolFound is true if the question's pool existed. lastCompactedAt is the time of the last audit entry that
	// follows compacted entries.
	poolFound       bool
	lastCompactedAt time.Time
	// stopErr is the first error that source.OnProgress returned.
	stopErr error
}

// endTime returns where the report ends, if the history reaches up to now.
func (r *reportRun) endTime(now time.Time) time.Time {
	if r.isPastEnd(now) {
		return r.question.To
	}
	return now.UTC()
}

// isPastEnd reports whether a time is at or after the end of the question's period.
func (r *reportRun) isPastEnd(at time.Time) bool {
	return !r.question.To.IsZero() && !at.Before(r.question.To)
}

// reportProgress reports the progress, and lets other work run. Once it has returned an error, it keeps returning that
// error.
func (r *reportRun) reportProgress() error {
	if r.stopErr == nil {
		r.stopErr = r.source.OnProgress(r.percentDone)
	}
	return r.stopErr
}

func (r *reportRun) notef(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// addRemarkf adds a remark about a period. The files of statistics store remarks and recognise them by their text, so
// callers must never change their format strings. To reword a remark for users, edit remarkWording.
func (r *reportRun) addRemarkf(from, to time.Time, format string, args ...any) {
	r.addRemark(core.Remark{From: from, To: to, Text: fmt.Sprintf(format, args...)})
}

// addGapf adds a remark that makes the report leave out a period.
func (r *reportRun) addGapf(from, to time.Time, format string, args ...any) {
	r.addRemark(core.Remark{From: from, To: to, Text: fmt.Sprintf(format, args...), IsGap: true})
}

// addRemark adds a remark, unless the report already has one with the same text.
func (r *reportRun) addRemark(added core.Remark) {
	if slices.ContainsFunc(r.remarks, func(known core.Remark) bool { return added.Text == known.Text }) {
		return
	}
	r.remarks = append(r.remarks, added)
	if added.IsGap {
		r.gaps = append(r.gaps, [2]time.Time{added.From, added.To})
	}
}

// noteRemarks puts the remarks about the report's time before its other notes. One sentence replaces all
// remarks beyond core.MaxNotes.
func (r *reportRun) noteRemarks() {
	var notes []string
	var noEnd time.Time
	for _, remark := range r.remarks {
		if remark.Overlaps(r.From.Truncate(r.question.Step()), noEnd) {
			notes = append(notes, r.remarkText(remark))
		}
	}
	notes = slices.Compact(notes)
	r.Notes = append(notes, r.Notes...)
	if len(notes) > core.MaxNotes {
		r.Notes = slices.Replace(r.Notes, core.MaxNotes, len(notes),
			"the audit trail has more gaps, restored backups or clock corrections than are listed here")
	}
}

// runSubreport calls read with a separate reportRun for one span, and adds that run's notes to this report. Meanwhile,
// the progress moves from its current value to donePercent.
func (r *reportRun) runSubreport(span core.Span, donePercent int, read func(*reportRun) error) error {
	part := &reportRun{
		source:       r.source,
		question:     r.question,
		visiblePools: map[string]bool{},
		unitPools:    r.unitPools,
		monitored:    r.monitored,
	}
	startPercent := r.percentDone
	part.question.Span = span
	part.source.OnProgress = func(percent int) error {
		r.percentDone = max(r.percentDone, startPercent+(donePercent-startPercent)*percent/100)
		return r.reportProgress()
	}
	err := read(part)
	for _, remark := range part.remarks {
		if remark.Overlaps(span.From, span.To) {
			r.addRemark(remark)
		}
	}
	r.Notes = append(r.Notes, part.Notes...)
	r.Rows += part.Rows
	r.percentDone = max(r.percentDone, donePercent)
	return err
}
