package events

import (
	"time"

	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report/internal/calc"
)

// The audit trail that a Ledger reads can have gaps, so the ledger may never see the end of a lease. This file detects
// gaps, and ends the leases that would otherwise stay active for ever.

// advanceTo moves the ledger to an audit entry's number and time, and notes any gap before the entry. A compacted entry
// stands for all numbers from FirstSeq to Seq, so those are not a gap.
func (l *Ledger) advanceTo(entry *trail.Write) {
	if entry.WallMs != l.Now.UnixMilli() {
		l.FlushPendingChange()
	}
	l.Now = calc.TimeFromMs(entry.WallMs)
	expectedSeq := l.LastSeq + 1
	switch {
	case l.FirstSeq == 0: // this is the first entry
		l.FirstSeq = entry.Seq
		l.StartTime = l.Now
		l.lastOverdueSweep = l.Now
	case entry.FirstSeq() > expectedSeq:
		l.MissingEntries += entry.FirstSeq() - expectedSeq
		l.lastGapEnd = l.Now
	case l.LastEntryOmitsChanges:
		// The changes that the previous entry omitted are a gap too.
		l.lastGapEnd = l.Now
	}
	l.LastSeq = entry.Seq
	l.LastEntryOmitsChanges = false
	l.repeatedDenials = entry.Occurrences() - 1
	if !l.lastGapEnd.IsZero() && l.Now.Sub(l.lastOverdueSweep) >= expiryGrace {
		l.endOverdueLeases()
	}
}

// expiryGrace is how long after its expiry a lease is presumed to have ended, if audit entries are missing.
const expiryGrace = time.Hour

// endOverdueLeases ends expired leases that began before the last gap, because a missing entry may have ended them. A
// lease that began after the gap stays even if it looks expired, because compaction may have dropped its renewals.
func (l *Ledger) endOverdueLeases() {
	l.lastOverdueSweep = l.Now
	for _, lease := range l.SortedLeases() {
		if lease.GrantedAt.Before(l.lastGapEnd) && l.Now.Sub(lease.ExpiresAt) > expiryGrace {
			l.endLease(lease.ID)
		}
	}
}

// resetAfterRestore ends all leases and tickets. No audit entry says who has seats in a restored backup, and the
// backup may follow older rules.
func (l *Ledger) resetAfterRestore() {
	l.dropTotals()
	for _, lease := range l.SortedLeases() {
		l.endLease(lease.ID)
	}
	for id := range l.poolByTicket {
		l.removeTicket(id)
	}
	l.MissingEntries++ // the history is incomplete, as if an entry were missing
	l.entriesListChanges = false
}
