package report

import (
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This file starts the run that reads audit entries for HourlyStats. The run must know which seats are in use, so it
// begins either at the cluster's first entry or at a seat snapshot, a file with all seats as of a later entry.

// startRun starts a run that continues where the stored statistics end. It leaves h.run nil if it has to wait for audit
// entries or for a snapshot.
func (h *HourlyStats) startRun(source Source) error {
	h.run = nil
	h.todayUnsaved = false
	h.setbackSeq = newestSetbackSeq(source.ClockSetbacks)
	h.lastCountedSeq.Store(0)
	if err := h.loadNewestDay(source.ClockSetbacks); err != nil {
		return err
	}
	// Begin a little earlier, so that a report of the last hour finds its changes in memory.
	storedUntil := h.today.To
	run := &reportRun{source: source}
	if err := run.seek(storedUntil.Add(-2 * time.Hour)); core.IsNoEntries(err) {
		return nil
	} else if err != nil {
		return err
	}
	hasSnapshot := run.pendingSnapshot != nil
	startsAtFirstEntry := run.startAfterSeq == 0
	if !hasSnapshot && !startsAtFirstEntry {
		// The oldest entries are gone, so only a snapshot can say which seats were in use.
		h.neededSnapshotSeq.Store(run.startAfterSeq)
		return nil
	}
	coversWholeHistory := !hasSnapshot
	h.recent = stats.NewRecentChanges(run.From, coversWholeHistory)
	if hasSnapshot {
		// Single changes are known only from just after the snapshot.
		h.recent.From = calc.TimeFromMs(run.pendingSnapshot.WallMs).Add(time.Millisecond)
	}
	if hasStoredDays := !storedUntil.IsZero(); hasStoredDays {
		// Remarks tell a report's reader about missing data. Those from seek don't apply, because the files cover the
		// time up to storedUntil. Only a gap after that time needs one.
		run.remarks = nil
		if run.From.After(storedUntil) && !startsAtFirstEntry {
			run.addGapf(storedUntil, run.From,
				"this node has no rows from %s to %s; the report leaves that time out. Another node may have them",
				calc.FormatTime(storedUntil), calc.FormatTime(run.From))
		}
	}
	h.attachRun(run, storedUntil)
	return run.loadDueSnapshot(run.startAfterSeq)
}

// attachRun makes run the source of the statistics for the time after storedUntil.
func (h *HourlyStats) attachRun(run *reportRun, storedUntil time.Time) {
	h.aggregator = &stats.Aggregator{
		Span:      core.Span{From: storedUntil},
		Levels:    stats.AllLevels,
		VisitHour: h.addHour,
		AfterHour: h.finishHour,
	}
	run.ledger = events.NewLedger(func(event *events.Event) {
		if change, ok := stats.ChangeOf(event); ok {
			h.advance(event.At)
			h.aggregator.AddChange(&change)
			h.recent.Add(&change)
		}
	})
	h.run = run
	run.ledger.OutcomeCache = h.Outcomes
	h.lastCountedSeq.Store(run.startAfterSeq)
}

// newestSetbackSeq returns the number of the audit entry at which the cluster's clock was last set back, or 0.
func newestSetbackSeq(list base.ClockSetbacks) uint64 {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1].Row
}
