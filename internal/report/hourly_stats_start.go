package report

import (
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// HourlyStats sums up a node's audit trail by the hour, and stores one statistics file for each day. This file resumes
// that work after a restart, an error, or a setback of the cluster's clock.
//
// A run reads the audit entries. It must know which seats are in use, so it begins either at the cluster's first entry
// or at a seat snapshot, a file with all seats as of a later entry. Suppose that the stored statistics end at 14:00
// (storedUntil). The run then begins at the last snapshot before 12:00, say at 9:30, and feeds two consumers:
//
//	h.aggregator   from 14:00   sums up the hours that are not stored yet
//	h.recent       from 9:30    keeps recent changes in memory, for reports that need more detail than hours

// startRun starts a run that continues where the stored statistics end. There are three cases:
//
//	there is a suitable snapshot             begin at the snapshot
//	there is none, but the trail is whole    begin at the cluster's first entry
//	there is none, and old entries are gone  ask for a snapshot, and leave h.run nil
//
// h.run also stays nil while the audit trail is empty.
func (h *HourlyStats) startRun(source Source) error {
	h.run = nil
	h.todayUnsaved = false
	h.setbackSeq = newestSetbackSeq(source.ClockSetbacks) // lets the caller detect a further setback
	// lastCountedSeq is the audit entry after which reading continues. It stays 0 unless a run starts.
	h.lastCountedSeq.Store(0)
	if err := h.loadNewestDay(source.ClockSetbacks); err != nil {
		return err
	}
	// loadNewestDay has put the newest stored day into h.today, so that counting continues in it.
	storedUntil := h.today.To
	run := &reportRun{source: source}
	// Go back two hours, so that h.recent amply covers a report of the last hour. seek sets:
	//
	//	run.pendingSnapshot  the snapshot of 9:30, or nil
	//	run.startAfterSeq    the last entry that is not read, because the snapshot includes it or it is gone
	//	run.From             how far back the audit trail reaches, which may be months before the snapshot
	if err := run.seek(storedUntil.Add(-2 * time.Hour)); core.IsNoEntries(err) {
		return nil
	} else if err != nil {
		return err
	}
	hasSnapshot := run.pendingSnapshot != nil
	startsAtFirstEntry := run.startAfterSeq == 0
	if !hasSnapshot && !startsAtFirstEntry {
		// The oldest entries are gone, so only a snapshot can say which seats were in use. Ask the node to take one.
		h.neededSnapshotSeq.Store(run.startAfterSeq)
		return nil
	}
	// Only the first two cases are left, so a run without a snapshot sees every change since the cluster was created.
	coversWholeHistory := !hasSnapshot
	h.recent = stats.NewRecentChanges(run.From, coversWholeHistory)
	if hasSnapshot {
		// The run sees no changes up to 9:30, so h.recent is complete only after that time, and not from run.From.
		h.recent.From = calc.TimeFromMs(run.pendingSnapshot.WallMs).Add(time.Millisecond)
	}
	if hasStoredDays := !storedUntil.IsZero(); hasStoredDays {
		// Remarks tell a report's reader about missing data. Drop those from seek, because the statistics files cover
		// the time up to storedUntil. There is a gap only if the audit trail begins later, say at 16:00, and has lost
		// entries. If it still has the cluster's first entry, nothing is missing.
		run.remarks = nil
		if run.From.After(storedUntil) && !startsAtFirstEntry {
			run.addGapf(storedUntil, run.From,
				"this node has no rows from %s to %s; the report leaves that time out. Another node may have them",
				calc.FormatTime(storedUntil), calc.FormatTime(run.From))
		}
	}
	h.attachRun(run, storedUntil)
	return run.loadDueSnapshot(run.startAfterSeq) // loads run.pendingSnapshot, if there is one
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
