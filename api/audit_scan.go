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

// This file searches the audit trail for one page of entries. Recent entries are in the replicated state, and older
// ones in this node's files, which may have gaps. Heartbeats are the entries of renewals and ticket keep-alives.
// Entries have consecutive sequence numbers, and the code calls them trail.Write. A scan moves through the trail in
// parts. A part is a range of entries, which the scan can skip if the index shows that none of them matches. After
// compaction, one entry stands for all entries from its FirstSeq to its Seq.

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
	// collector, if it is set, receives the entries instead of the page. includeResults adds each entry's result.
	collector      *eventCollector
	includeResults bool
	// floor is the number of the entry at which a backward scan stops, without examining it.
	floor uint64
	// userEntries lets a backward scan skip the entries of other customers.
	userEntries auditindex.UserEntries
	// includeRaw means that the page also includes each entry in its raw, chained form. bytes is the size
	// of the entries collected so far.
	includeRaw bool
	bytes      int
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
	// scanned counts the entries examined. begin and end are the first and last entry of the range
	// covered.
	scanned    uint64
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
	// A block of a compacted file has its own reader, and is read in one call. Other parts are read in batches.
	hasOwnReader := part.ReadEntries != nil
	if len(entries) == 0 && !hasOwnReader {
		part.To = s.last // this node has no later entries
	}
	partFinished := len(entries) == 0 || hasOwnReader
	if partFinished && !s.isFull() {
		s.recordGap(s.end+1, part.To)
		s.end = part.To
	}
	return nil
}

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
		// A compacted entry can begin before s.begin but end after it. It belongs to the range that contains its Seq.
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
	switch {
	case part.ReadEntries == nil || part.To < s.oldest:
		// The part doesn't read any entries from the files that the state also has.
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
	if part.ReadEntries == nil {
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

// examineEntry collects an entry if it matches, and counts it towards the limits of the scan.
func (s *auditScan) examineEntry(entry *trail.Write) {
	switch {
	case s.collector != nil && !fold.IsHeartbeat(entry):
		s.collector.examineEntry(entry)
	case s.collector == nil && s.filter.matches(entry) && s.subject.matches(entry):
		s.entries = append(s.entries, entry)
		s.bytes += len(entry.Body()) + len(entry.Outcome())
	case fold.IsHeartbeat(entry):
		s.skipped++
		return
	}
	s.scanned++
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
		toAPI = convert.Event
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
