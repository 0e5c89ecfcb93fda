package report

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
)

// A report's ledger follows the audit entries to know who has seats. It loses track at a break in the history: missing
// entries, an entry that doesn't list all its changes, or a restored backup. The report then adds a remark for its
// reader, and recovers at the next seat snapshot, a file with all seats as of one entry.
//
// Entries are numbered by their Seq; messages call them rows. After compaction, an entry also stands for the dropped
// entries just before it, beginning with its FirstSeq.

// skipBreakBefore checks whether the ledger has lost track of the seats before an entry. If so, the report leaves out
// the time until the next snapshot.
func (r *reportRun) skipBreakBefore(entry *trail.Write) {
	if missing := r.countMissingBefore(entry); missing > 0 {
		why := fmt.Sprintf("%d rows are missing", missing)
		lastMissing := entry.FirstSeq() - 1
		r.skipToSnapshot(lastMissing, calc.TimeFromMs(entry.WallMs), why, ". Another node may have them")
	} else if r.ledger.LastEntryOmitsChanges {
		const noAdvice = ""
		why := fmt.Sprintf("row %d changed more seats than it lists, so seats are unknown", r.ledger.LastSeq)
		r.skipToSnapshot(r.ledger.LastSeq, r.ledger.Now, why, noAdvice)
	}
}

// countMissingBefore returns how many audit entries are missing between the ledger's last entry and this one.
func (r *reportRun) countMissingBefore(entry *trail.Write) uint64 {
	expected := r.ledger.LastSeq + 1
	if r.ledger.LastSeq == 0 || entry.FirstSeq() <= expected {
		return 0
	}
	return entry.FirstSeq() - expected
}

// neededSnapshotSeq looks for a break in the history at an entry that is about to be applied. It returns the number of
// the earliest entry whose snapshot would repair the break, or 0 if there is no break.
func (r *reportRun) neededSnapshotSeq(entry *trail.Write) uint64 {
	switch {
	case entry.Kind == events.KindRestore:
		return entry.Seq
	case r.ledger.LastEntryOmitsChanges:
		return r.ledger.LastSeq
	case r.countMissingBefore(entry) > 0:
		return entry.FirstSeq() - 1
	}
	return 0
}

// noteRestoreOrSetback adds a remark if the entry that was just applied restored a backup or set the clock back. After
// a restore, it also selects the snapshot from which the ledger learns the restored seats.
func (r *reportRun) noteRestoreOrSetback(entry *trail.Write) {
	now := r.ledger.Now
	if entry.Kind == events.KindRestore {
		r.pendingSnapshot = r.firstSnapshotFrom(entry.Seq)
		until, caveat := r.effectOfBreak(now)
		r.addRemarkf(now, until, "a backup was restored at %s%s", calc.FormatTime(now), caveat)
	}
	if setback := entry.ClockSetback(); setback != nil && !now.Before(r.From) {
		r.addRemarkf(now, now,
			"the cluster's time was set back from %s to %s; "+
				"what happened at a later time before that counts for that moment",
			calc.FormatTime(calc.TimeFromMs(setback.FromMs)), calc.FormatTime(calc.TimeFromMs(setback.ToMs)))
	}
}

// skipToSnapshot selects the first snapshot at or after the entry seq, and marks the time until then as a gap in the
// report. If there is no such snapshot, the gap ends at defaultEnd. why begins the remark about the gap, and advice
// ends it.
func (r *reportRun) skipToSnapshot(seq uint64, defaultEnd time.Time, why, advice string) {
	gapStart := r.ledger.Now
	gapEnd := defaultEnd
	r.pendingSnapshot = r.firstSnapshotFrom(seq)
	if r.pendingSnapshot != nil {
		gapEnd = calc.TimeFromMs(r.pendingSnapshot.WallMs)
	}
	until, caveat := r.effectOfBreak(gapEnd)
	r.addRemark(core.Remark{
		From: gapStart, To: gapEnd, IsGap: true, AppliesUntil: until,
		Text: fmt.Sprintf("%s from %s to %s; the report leaves that time out%s%s",
			why, calc.FormatTime(gapStart), calc.FormatTime(gapEnd), caveat, advice),
	})
}

// effectOfBreak returns until when a break in the history affects the numbers, which is normally until the pending
// snapshot. Without a snapshot, the effect never ends, and caveat has a clause for the remark that says so.
func (r *reportRun) effectOfBreak(at time.Time) (until time.Time, caveat string) {
	if r.pendingSnapshot != nil {
		return calc.Later(at, calc.TimeFromMs(r.pendingSnapshot.WallMs)), ""
	}
	return calc.TimeFromMs(calc.EndOfTimeMs), ", and seats that were out then may not be counted"
}
