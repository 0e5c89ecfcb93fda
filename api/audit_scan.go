package api

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
)

// This file searches the audit trail for one page of entries (trail.Write), which are numbered consecutively from 1.
//
// Recent entries are in the replicated state, and older ones in this node's files, which may have gaps. The node
// compacts its files by dropping entries such as heartbeats, which record renewals and ticket keep-alives. The next
// entry then stands for the dropped ones: if 7 and 8 were dropped, the entry with Seq 9 has the FirstSeq 7.
//
// A scan moves through the trail in parts. A part is a range of entries, which the scan can skip if the index shows
// that none of them matches.

const (
	// maxExaminedEntries limits how many entries one request examines, so that a filter without matches still
	// returns quickly.
	maxExaminedEntries = 20_000
	// maxSkippedHeartbeats limits how many heartbeat entries a request skips in addition. Only the newest entries
	// include heartbeats.
	maxSkippedHeartbeats = 1_000_000
	// scanBatchSize is the number of entries read at a time. It equals one block of the index.
	scanBatchSize = auditindex.BlockEntries
	// maxPageBytes limits the size of a page, because one entry can list thousands of seats.
	maxPageBytes = 4 << 20
)

// auditScan collects the entries for one page of the audit trail.
type auditScan struct {
	filter   auditFilter
	subject  subjectFilter
	pageSize int
	// collector is set if the scan builds a person's history instead of a page. It then receives the entries.
	collector *eventCollector
	// includeResults adds each entry's result to the page.
	includeResults bool
	// stopSeq is the number of the entry at which a backward scan stops, without examining it.
	stopSeq uint64
	// userEntries lists one user's recent entries, so that a backward scan can skip all others. It may be empty.
	userEntries auditindex.UserEntries
	// includeRaw means that the page also includes each entry in its raw, chained form.
	includeRaw bool
	pageBytes  int
	// readEntries returns up to limit entries that follow the entry with the number after.
	readEntries func(after uint64, limit int) ([]*trail.Write, error)
	indexSearch *auditindex.Search
	// yield pauses the scan, so that it doesn't slow down other requests.
	yield func() error
	view  *fsm.View
	// The replicated state has the entries from oldestStateSeq to newestSeq.
	oldestStateSeq, newestSeq uint64

	entries []*trail.Write
	// gaps are the ranges of entries that this node doesn't have.
	gaps          []apiv1.AuditRange
	examinedCount uint64
	// The covered range of entries includes both ends, and starts empty. A forward scan raises coveredTo, and a
	// backward scan lowers coveredFrom.
	coveredFrom, coveredTo uint64
	skippedHeartbeats      uint64
}

// beginScan gives a scan this node's entries. The caller closes scan.indexSearch.
func (s *service) beginScan(c *call, v *fsm.View, scan *auditScan, yield func() error) {
	scan.oldestStateSeq = v.OldestWrite()
	scan.newestSeq = newestAuditSeq(v)
	scan.view = v
	scan.indexSearch = s.Node.TrailIndex().Search(scan.indexTerms()...)
	scan.yield = yield
	scan.readEntries = func(after uint64, limit int) ([]*trail.Write, error) {
		entries, err := s.Node.Trail(c.ctx, v, after, limit)
		return entries, cmp.Or(err, yield())
	}
}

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
		// This node has no later entries at all.
		s.skipGapUpTo(s.newestSeq)
	}
	return nil
}

// skipGapUpTo moves a forward scan to an entry, and records the entries on the way as missing.
func (s *auditScan) skipGapUpTo(seq uint64) {
	s.recordGap(s.coveredTo+1, seq)
	s.coveredTo = seq
}

// isCompactedBlock reports whether a part is a block of a compacted file. Such a part has its own reader, and is read
// in one call. Other parts are read in batches, with auditScan.readEntries.
func isCompactedBlock(part auditindex.Part) bool { return part.ReadEntries != nil }

// scanBackward scans from the given entry towards the oldest, one block at a time. It leaves the
// collected entries in ascending order.
func (s *auditScan) scanBackward(before uint64) error {
	s.coveredTo = min(before-1, s.newestSeq)
	s.coveredFrom = s.coveredTo + 1
	for s.coveredFrom > s.stopSeq+1 && s.shouldContinue() {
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

func (s *auditScan) shouldContinue() bool {
	return s.examinedCount < maxExaminedEntries && s.skippedHeartbeats < maxSkippedHeartbeats && !s.isFull()
}

// indexTerms returns the terms to look up in the index. The outcome "refused" stands for every error code and is not in
// the index, so it becomes an empty term, like a filter that is not set.
func (s *auditScan) indexTerms() []string {
	outcome := strings.TrimPrefix(s.filter.outcome, "refused")
	terms := []string{s.filter.requestID, s.filter.kind, s.filter.actor, outcome, s.subject.pool, s.subject.user}
	if s.subject.lease != 0 {
		terms = append(terms, auditfile.LeaseTerm(s.subject.lease))
	}
	return terms
}

// partAround returns the part of the trail around an entry. It prefers the state's entries, because the files may
// have compacted them.
func (s *auditScan) partAround(seq uint64) auditindex.Part {
	part := s.indexSearch.Part(seq)
	overlapsState := isCompactedBlock(part) && part.To >= s.oldestStateSeq
	switch {
	case !overlapsState:
		// Use the part as it is.
	case seq < s.oldestStateSeq:
		// End the part where the state's entries begin.
		part = auditindex.Part{From: part.From, To: s.oldestStateSeq - 1}
	default:
		// Read the block that contains seq from the state. Entry numbers start at 1.
		blockStart := (seq-1)/scanBatchSize*scanBatchSize + 1
		part = auditindex.Part{From: max(blockStart, s.oldestStateSeq), To: blockStart + scanBatchSize - 1}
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
	return entries, cmp.Or(err, s.yield())
}

// lastStoredSeqBefore returns the number of the last entry that this node has before the given one. It lets a scan jump
// over a gap, which may be millions of entries long.
func (s *auditScan) lastStoredSeqBefore(seq uint64) uint64 {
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

// examineEntry collects an entry if it is wanted, and counts it towards the limits of the scan.
func (s *auditScan) examineEntry(entry *trail.Write) {
	collected := s.collectIfWanted(entry)
	if !collected && fold.IsHeartbeat(entry) {
		s.skippedHeartbeats++
	} else {
		s.examinedCount++
	}
}

// collectIfWanted passes an entry to the collector, or else adds it to the page. The collector wants everything but
// heartbeats, and the page wants what matches the filters.
func (s *auditScan) collectIfWanted(entry *trail.Write) (collected bool) {
	if s.collector != nil {
		if fold.IsHeartbeat(entry) {
			return false
		}
		s.collector.examineEntry(entry)
		return true
	}
	if !s.filter.matches(entry) || !s.subject.matches(entry) {
		return false
	}
	s.entries = append(s.entries, entry)
	s.pageBytes += len(entry.Body()) + len(entry.Outcome())
	return true
}

func (s *auditScan) isFull() bool {
	if s.collector != nil {
		return s.collector.isFull()
	}
	return len(s.entries) >= s.pageSize || s.pageBytes >= maxPageBytes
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

// buildResponse converts the collected entries to a page. chain is the hash of the trail up to its newest entry.
func (s *auditScan) buildResponse(chain string) (*response, error) {
	page := apiv1.AuditList{
		Rows:     make([]apiv1.AuditRow, 0, len(s.entries)),
		Last:     s.newestSeq,
		Chain:    chain,
		Oldest:   s.oldestStateSeq,
		Missing:  s.gaps,
		Searched: s.examinedCount,
	}
	page.ClockSetbacks = convert.ClockSetbacks(s.view.ClockSetbacks())
	toAPI := convert.AuditEntry
	if s.includeResults || s.subject != (subjectFilter{}) {
		toAPI = convert.Event // also has the entry's result
	}
	for _, entry := range s.entries {
		row, err := toAPI(entry, s.view)
		if err := cmp.Or(err, s.yield()); err != nil {
			return nil, err
		}
		s.subject.dropOtherSeats(&row)
		if s.includeRaw {
			row.Row = new(trail.RowEncoder).Encode(entry)
		}
		page.Rows = append(page.Rows, row)
	}
	if s.coveredTo < s.newestSeq {
		page.Next = s.coveredTo
	}
	if s.coveredFrom > 1 {
		page.Previous = s.coveredFrom
	}
	return okResponse(page), nil
}
