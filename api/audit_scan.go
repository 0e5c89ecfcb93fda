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
	// maxScannedEntries limits how many entries one request examines, so that a filter without matches still
	// returns quickly.
	maxScannedEntries = 20_000
	// maxSkippedEntries limits how many heartbeat entries a request skips in addition. Only the newest entries
	// include heartbeats.
	maxSkippedEntries = 1_000_000
	// scanBatchSize is the number of entries read at a time. It equals one block of the index.
	scanBatchSize = auditindex.BlockEntries
	// maxPageBytes limits the size of a page, because one entry can list thousands of seats.
	maxPageBytes = 4 << 20
)

// auditScan collects the entries for one page of the audit trail.
type auditScan struct {
	filter  auditFilter
	subject subjectFilter
	limit   int
	// collector is set if the scan builds a person's history instead of a page. It then receives the entries.
	collector *eventCollector
	// includeResults adds each entry's result to the page.
	includeResults bool
	// floor is the number of the entry at which a backward scan stops, without examining it.
	floor uint64
	// userEntries lists one user's recent entries, so that a backward scan can skip all others. It may be empty.
	userEntries auditindex.UserEntries
	// includeRaw means that the page also includes each entry in its raw, chained form.
	includeRaw bool
	// bytes is the size of the entries collected so far.
	bytes int
	// read returns up to limit entries that follow the entry with the number after.
	read   func(after uint64, limit int) ([]*trail.Write, error)
	search *auditindex.Search
	// yield pauses the scan, so that it doesn't slow down other requests.
	yield func() error
	view  *fsm.View
	// oldest and last are the numbers of the first and last entry in the view.
	oldest, last uint64

	entries []*trail.Write
	// missing lists the gaps: the ranges of entries that this node doesn't have.
	missing []apiv1.AuditRange
	// scanned counts the entries examined.
	scanned uint64
	// begin and end are the first and last entry that the scan has covered so far. The range starts empty. A forward
	// scan raises end, and a backward scan lowers begin.
	begin, end uint64
	// skipped counts the skipped heartbeat entries.
	skipped uint64
}

// beginScan gives a scan this node's entries. The caller closes scan.search.
func (s *service) beginScan(c *call, v *fsm.View, scan *auditScan, yield func() error) {
	scan.oldest = v.OldestWrite()
	scan.last, _, _ = v.Chain()
	scan.view = v
	scan.search = s.Node.TrailIndex().Search(scan.indexTerms()...)
	scan.yield = yield
	scan.read = func(after uint64, limit int) ([]*trail.Write, error) {
		entries, err := s.Node.Trail(c.ctx, v, after, limit)
		return entries, cmp.Or(err, yield())
	}
}

// scanForward scans from the given entry towards the newest.
func (s *auditScan) scanForward(after uint64) error {
	s.begin, s.end = after+1, after
	for s.end < s.last && s.shouldContinue() {
		part := s.partAround(s.end + 1)
		if part.CanSkip {
			s.end = part.To
			continue
		}
		if err := s.scanPartForward(part); err != nil {
			return err
		}
	}
	return nil
}

// scanPartForward examines the next entries of a part, and moves s.end past them and past any gaps.
func (s *auditScan) scanPartForward(part auditindex.Part) error {
	entries, err := s.readPart(part, s.end+1, part.To)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Seq > s.end && !s.isFull() {
			s.recordGap(s.end+1, entry.FirstSeq()-1)
			s.end = entry.Seq
			s.examineEntry(entry)
		}
	}
	switch {
	case s.isFull():
		// The next page continues after s.end.
	case isCompactedBlock(part):
		// The whole part was read, so any rest of it is missing.
		s.skipGapUpTo(part.To)
	case len(entries) == 0:
		// This node has no later entries at all.
		s.skipGapUpTo(s.last)
	}
	return nil
}

// skipGapUpTo moves a forward scan to an entry, and records the entries on the way as missing.
func (s *auditScan) skipGapUpTo(seq uint64) {
	s.recordGap(s.end+1, seq)
	s.end = seq
}

// isCompactedBlock reports whether a part is a block of a compacted file. Such a part has its own reader, and is read
// in one call. Other parts are read in batches, with auditScan.read.
func isCompactedBlock(part auditindex.Part) bool { return part.ReadEntries != nil }

// scanBackward scans from the given entry towards the oldest, one block at a time. It leaves the
// collected entries in ascending order.
func (s *auditScan) scanBackward(before uint64) error {
	s.end = min(before-1, s.last)
	s.begin = s.end + 1
	for s.begin > s.floor+1 && s.shouldContinue() {
		part := s.userEntries.Part(s.begin-1, s.partAround)
		if part.CanSkip {
			s.begin = part.From
			continue
		}
		if err := s.scanPartBackward(part); err != nil {
			return err
		}
	}
	slices.Reverse(s.entries)
	slices.Reverse(s.missing)
	return nil
}

// scanPartBackward examines a part's entries before s.begin, the newest first, and moves s.begin back past them and
// past any gaps.
func (s *auditScan) scanPartBackward(part auditindex.Part) error {
	entries, err := s.readPart(part, part.From, s.begin-1)
	if err != nil {
		return err
	}
	// readPart may also return entries that the scan has already covered.
	entries = slices.DeleteFunc(entries, func(entry *trail.Write) bool { return entry.FirstSeq() >= s.begin })
	if len(entries) == 0 {
		// The part lies in a gap, so extend it back to where the gap begins.
		part.From = s.lastBefore(part.From) + 1
	}
	for i := len(entries) - 1; i >= 0 && !s.isFull(); i-- {
		entry := entries[i]
		s.recordGap(entry.Seq+1, s.begin-1)
		// The entry may be here only because it stands for dropped entries before s.begin. Examine it only if the
		// entry itself comes before s.begin, so that it doesn't appear twice.
		if entry.Seq < s.begin {
			s.examineEntry(entry)
		}
		s.begin = entry.FirstSeq()
	}
	if !s.isFull() {
		s.recordGap(part.From, s.begin-1)
		s.begin = min(s.begin, part.From)
	}
	return nil
}

func (s *auditScan) shouldContinue() bool {
	return s.scanned < maxScannedEntries && s.skipped < maxSkippedEntries && !s.isFull()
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
	part := s.search.Part(seq)
	overlapsState := isCompactedBlock(part) && part.To >= s.oldest
	switch {
	case !overlapsState:
		// Use the part as it is.
	case seq < s.oldest:
		// End the part where the state's entries begin.
		part = auditindex.Part{From: part.From, To: s.oldest - 1}
	default:
		// Read the block that contains seq from the state. Entry numbers start at 1.
		blockStart := (seq-1)/scanBatchSize*scanBatchSize + 1
		part = auditindex.Part{From: max(blockStart, s.oldest), To: blockStart + scanBatchSize - 1}
	}
	part.To = min(part.To, s.last)
	return part
}

// readPart returns the entries of a part that cover the range from..to. It may return more.
func (s *auditScan) readPart(part auditindex.Part, from, to uint64) ([]*trail.Write, error) {
	if !isCompactedBlock(part) {
		return s.read(from-1, int(min(to-from+1, scanBatchSize)))
	}
	entries, err := part.ReadEntries(from, to)
	return entries, cmp.Or(err, s.yield())
}

// lastBefore returns the number of the last entry that this node has before the given one. It lets a
// scan jump over a gap, which may be millions of entries long.
func (s *auditScan) lastBefore(seq uint64) uint64 {
	const anyTime = math.MaxInt64
	entry, err := auditdir.LastBefore(anyTime, seq-1, nil, s.read)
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
		s.skipped++
	} else {
		s.scanned++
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
	s.bytes += len(entry.Body()) + len(entry.Outcome())
	return true
}

func (s *auditScan) isFull() bool {
	if s.collector != nil {
		return s.collector.isFull()
	}
	return len(s.entries) >= s.limit || s.bytes >= maxPageBytes
}

// recordGap records a range of missing entries, unless it is empty. It merges the range with the previous
// one if it ends just before that one, as happens in a backward scan.
func (s *auditScan) recordGap(from, to uint64) {
	if from > to {
		return
	}
	if n := len(s.missing); n > 0 && s.missing[n-1].From == to+1 {
		s.missing[n-1].From = from
		return
	}
	s.missing = append(s.missing, apiv1.AuditRange{From: from, To: to})
}

// buildResponse converts the collected entries to a page. chain is the hash of the trail up to its newest entry.
func (s *auditScan) buildResponse(chain string) (*response, error) {
	page := apiv1.AuditList{
		Rows:     make([]apiv1.AuditRow, 0, len(s.entries)),
		Last:     s.last,
		Chain:    chain,
		Oldest:   s.oldest,
		Missing:  s.missing,
		Searched: s.scanned,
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
	if s.end < s.last {
		page.Next = s.end
	}
	if s.begin > 1 {
		page.Previous = s.begin
	}
	return okResponse(page), nil
}
