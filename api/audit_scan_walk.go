package api

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditindex"
)

// This file moves an auditScan through the numbered entries of the audit trail, to fill one page of search results. The
// scan has dealt with the entries from coveredFrom to coveredTo. Ranges include both ends, so the next entry is
// coveredTo+1 going forward, and coveredFrom-1 going backward.
//
// Recent entries are in the replicated state, and older ones in this node's files, which may have gaps. The node
// compacts its files by dropping routine entries such as renewals. Those leave no gap, because the next entry stands
// for them: if 7 and 8 were dropped, the entry with Seq 9 has the FirstSeq 7. If the stored entry before that one is 4,
// then 5..6 is a gap, which the page reports.
//
// The scan advances by one part at a time. A part is a range of entries, which the scan skips if the index shows that
// none of them matches. Either kind of part fits into one read of scanBatchSize (1000) entries:
//
//	kind             extent                            read with
//	compacted block  up to 256 stored entries          part.ReadEntries, from that block alone
//	ordinary part    1..1000, 1001..2000, and so on    s.readEntries, from the state or any file

// scanForward scans from the given entry towards the newest.
func (s *auditScan) scanForward(after uint64) error {
	s.coveredFrom, s.coveredTo = after+1, after
	for s.coveredTo < s.newestSeq && s.shouldContinue() {
		part := s.partAround(s.coveredTo + 1)
		if part.CanSkip {
			s.coveredTo = part.To
			continue
		}
		if err := s.scanPartForward(part); err != nil {
			return err
		}
	}
	return nil
}

// scanPartForward examines the next entries of a part, and moves s.coveredTo past them and past any gaps.
func (s *auditScan) scanPartForward(part auditindex.Part) error {
	entries, err := s.readPart(part, s.coveredTo+1, part.To)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Seq > s.coveredTo && !s.isFull() {
			s.recordGap(s.coveredTo+1, entry.FirstSeq()-1)
			s.coveredTo = entry.Seq
			s.examineEntry(entry)
		}
	}
	switch {
	case s.isFull():
		// The next page continues after s.coveredTo.
	case isCompactedBlock(part):
		// The whole part was read, so any rest of it is missing.
		s.skipGapUpTo(part.To)
	case len(entries) == 0:
		// s.readEntries reads past gaps and past the part's end, so this node has no later entries at all.
		s.skipGapUpTo(s.newestSeq)
	}
	return nil
}

// skipGapUpTo moves a forward scan to an entry, and records the entries on the way as missing.
func (s *auditScan) skipGapUpTo(seq uint64) {
	s.recordGap(s.coveredTo+1, seq)
	s.coveredTo = seq
}

// isCompactedBlock reports whether a part is a block of a compacted file, rather than an ordinary part.
func isCompactedBlock(part auditindex.Part) bool { return part.ReadEntries != nil }

// scanBackward scans from the given entry towards the oldest, and stops short of the entry s.stopSeq. It leaves the
// collected entries in ascending order.
func (s *auditScan) scanBackward(before uint64) error {
	s.coveredTo = min(before-1, s.newestSeq)
	s.coveredFrom = s.coveredTo + 1
	for s.coveredFrom > s.stopSeq+1 && s.shouldContinue() {
		// A scan for a person's history may have the numbers of their recent entries, in userEntries. The part is then
		// narrowed to their next entry, or skips to it. In other scans, this is just s.partAround(s.coveredFrom-1).
		part := s.userEntries.Part(s.coveredFrom-1, s.partAround)
		if part.CanSkip {
			s.coveredFrom = part.From
			continue
		}
		if err := s.scanPartBackward(part); err != nil {
			return err
		}
	}
	slices.Reverse(s.entries)
	slices.Reverse(s.gaps)
	return nil
}

// scanPartBackward examines a part's entries before s.coveredFrom, the newest first, and moves s.coveredFrom back past
// them and past any gaps.
func (s *auditScan) scanPartBackward(part auditindex.Part) error {
	entries, err := s.readPart(part, part.From, s.coveredFrom-1)
	if err != nil {
		return err
	}
	// readPart may also return entries that the scan has already covered.
	entries = slices.DeleteFunc(entries, func(entry *trail.Write) bool { return entry.FirstSeq() >= s.coveredFrom })
	if len(entries) == 0 {
		// The part lies in a gap, so extend it back to where the gap begins.
		part.From = s.lastStoredSeqBefore(part.From) + 1
	}
	for i := len(entries) - 1; i >= 0 && !s.isFull(); i-- {
		entry := entries[i]
		s.recordGap(entry.Seq+1, s.coveredFrom-1)
		// If entry 9 stands for the dropped entries 7 and 8, a scan that has already covered 9 reads it again on
		// reaching 8. Don't examine it twice.
		if entry.Seq < s.coveredFrom {
			s.examineEntry(entry)
		}
		s.coveredFrom = entry.FirstSeq()
	}
	if !s.isFull() {
		s.recordGap(part.From, s.coveredFrom-1)
		s.coveredFrom = min(s.coveredFrom, part.From)
	}
	return nil
}

// partAround returns the part that contains an entry. Where a compacted block overlaps with the state, the state wins,
// because it still has the dropped entries. The block is then replaced with ordinary parts, which are never skipped.
//
// For example, a block covers 700..2300, and the state begins at 1500. The parts are 700..1499, 1500..2000, 2001..3000.
func (s *auditScan) partAround(seq uint64) auditindex.Part {
	part := s.indexSearch.Part(seq)
	overlapsState := isCompactedBlock(part) && part.To >= s.oldestStateSeq
	switch {
	case !overlapsState:
		// Use the part as it is.
	case seq < s.oldestStateSeq:
		// 700..1499 in the example.
		part = auditindex.Part{From: part.From, To: s.oldestStateSeq - 1}
	default:
		// 1500..2000 or 2001..3000: the thousand that contains seq, as far as the state has it.
		partStart := (seq-1)/scanBatchSize*scanBatchSize + 1
		part = auditindex.Part{From: max(partStart, s.oldestStateSeq), To: partStart + scanBatchSize - 1}
	}
	part.To = min(part.To, s.newestSeq)
	return part
}

// readPart returns the entries of a part that cover the range from..to. It may return more.
func (s *auditScan) readPart(part auditindex.Part, from, to uint64) ([]*trail.Write, error) {
	if !isCompactedBlock(part) {
		return s.readEntries(from-1, int(min(to-from+1, scanBatchSize)))
	}
	entries, err := part.ReadEntries(from, to)
	return entries, cmp.Or(err, s.yield()) // yield pauses the scan to let other requests run
}

// lastStoredSeqBefore returns the number of the last entry that this node has before the given one. It lets a scan jump
// over a gap, which may be millions of entries long.
func (s *auditScan) lastStoredSeqBefore(seq uint64) uint64 {
	// Search by number alone. Times then need no corrections for clock changes, hence the nil.
	const anyTime = math.MaxInt64
	entry, err := auditdir.LastEntryBefore(anyTime, seq-1, nil, s.readEntries)
	switch {
	case err != nil:
		return seq - 1 // the next read will report the error
	case entry != nil:
		return entry.Seq
	}
	return 0
}

// recordGap records a range of missing entries, unless it is empty. It merges the range with the previous
// one if it ends just before that one, as happens in a backward scan.
func (s *auditScan) recordGap(from, to uint64) {
	if from > to {
		return
	}
	if n := len(s.gaps); n > 0 && s.gaps[n-1].From == to+1 {
		s.gaps[n-1].From = from
		return
	}
	s.gaps = append(s.gaps, apiv1.AuditRange{From: from, To: to})
}
