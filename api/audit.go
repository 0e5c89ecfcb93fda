package api

import (
	"cmp"
	"encoding/hex"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
	"github.com/licet/licet/internal/input/names"
)

// This part serves the audit trail, whose entries the JSON calls rows.

func (s *service) listAudit(c *call) (any, error) {
	after := c.query.AfterID()
	before := c.query.Number("before", 1, request.MaxID, request.MaxID)
	from := c.query.Time("from", time.Time{})
	forward := c.query.Values.Has("after") || !from.IsZero()
	if forward && c.query.Values.Has("before") {
		c.query.Reject("before", "before: it can't be combined with after or from")
	}
	scan := &auditScan{
		pageSize:       c.query.PageSize(),
		includeRaw:     c.query.Bool("row"),
		filter:         readAuditFilter(c.query),
		includeResults: c.query.Bool("results"),
		subject: subjectFilter{
			pool:            c.query.Name("pool"),
			user:            names.Key(c.query.Text("user", request.CheckPerson)),
			lease:           c.query.ID("lease"),
			withoutRenewals: c.query.OneOf("renewals", "true", "false") == "false",
		},
	}
	if kinds := c.query.Text("without", request.CheckWords); kinds != "" {
		scan.filter.excludedKinds = strings.Split(kinds, ",")
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	lastSeq, chainHash, _ := v.Chain()
	s.beginScan(c, v, scan, s.Node.Pacer().Job(c.ctx))
	defer scan.indexSearch.Close()
	if !from.IsZero() {
		// Translate the start time into the number of the last entry before that time.
		earlier, err := auditdir.LastEntryBefore(from.UnixMilli(), lastSeq, v.ClockSetbacks(), scan.readEntries)
		if err != nil {
			return nil, err
		}
		if earlier != nil {
			after = max(after, earlier.Seq)
		}
	}
	if scan.includeRaw { // an export is always recorded
		s.recordAccess(c, trail.AccessTrail, "")
	} else {
		s.recordTrailAccess(c)
	}
	if forward {
		err = scan.scanForward(after)
	} else {
		err = scan.scanBackward(before)
	}
	if err != nil {
		return nil, err
	}
	return scan.buildResponse(hex.EncodeToString(chainHash[:]))
}

func (s *service) getAuditRow(c *call, v *fsm.View) (any, error) {
	seq := c.pathNumber("seq")
	lastSeq := newestAuditSeq(v)
	if seq > lastSeq {
		return nil, problems.Newf(apiv1.CodeAuditRowNotFound,
			"There is no audit entry %d; the newest is %d.", seq, lastSeq).WithFact("last", entryFact(lastSeq))
	}
	entries, err := s.Node.Trail(c.ctx, v, seq-1, 1)
	if err != nil {
		return nil, err
	}
	// After compaction, one entry stands for all entries from its FirstSeq to its Seq.
	if len(entries) > 0 && entries[0].Seq != seq && entries[0].FirstSeq() <= seq {
		return nil, problems.Newf(apiv1.CodeAuditRowNotFound,
			"Node %s has compacted audit entry %d, because it was a renewal, a ticket keep-alive or a repeated denial.",
			s.Node.ID(), seq).
			WithNext("Look for the checkout, or for the first and the last of the denials. Those entries are kept.")
	}
	if len(entries) == 0 || entries[0].Seq != seq {
		return nil, problems.Newf(apiv1.CodeAuditRowNotFound,
			"Node %s no longer has audit entry %d. The replicated state starts at entry %d, "+
				"and this node's audit files don't have the one that you requested.", s.Node.ID(), seq, v.OldestWrite())
	}
	s.recordTrailAccess(c)
	return convert.AuditEntry(entries[0], v)
}

func newestAuditSeq(v *fsm.View) uint64 {
	last, _, _ := v.Chain()
	return last
}

func entryFact(seq uint64) apiv1.Fact {
	return apiv1.Number(int64(seq)) //nolint:gosec // G115: the audit trail never comes near 2^63 entries
}

// auditFilter selects audit entries. An empty field matches every entry.
type auditFilter struct {
	actor, kind, outcome, requestID string
	excludedKinds                   []string
}

func (f *auditFilter) matches(entry *trail.Write) bool {
	switch {
	case f.actor != "" && !isSentBy(entry, f.actor),
		f.requestID != "" && entry.RequestID() != f.requestID,
		f.kind != "" && entry.KindName() != f.kind,
		slices.Contains(f.excludedKinds, entry.KindName()):
		return false
	case f.outcome == "":
		return true
	}
	outcome, err := entry.DecodeOutcome()
	if err != nil {
		return false
	}
	refusal := outcome.GetRefusal()
	if f.outcome == "refused" && refusal != nil {
		return true // "refused" matches every error code
	}
	return convert.OutcomeName(refusal.GetCode()) == f.outcome
}

// isSentBy reports whether actor sent an entry. actor may also be the name in an OpenID Connect sign-in.
func isSentBy(entry *trail.Write, actor string) bool {
	if entry.Actor() == actor {
		return true
	}
	if !strings.HasPrefix(entry.Actor(), "oidc-") {
		return false
	}
	outcome, err := entry.DecodeOutcome()
	return err == nil && names.Key(outcome.ActorName) == names.Key(actor)
}

func readAuditFilter(q *request.Query) auditFilter {
	return auditFilter{
		actor:     q.Text("actor", request.CheckPerson),
		kind:      q.Text("kind", request.CheckWord),
		outcome:   q.Text("outcome", request.CheckWord),
		requestID: q.Text("request_id", request.CheckRequestID),
	}
}

// subjectFilter selects audit entries by the pool, user or lease that they affect. An empty field matches every entry.
type subjectFilter struct {
	pool, user      string
	lease           uint64
	withoutRenewals bool
	view            *fsm.View
}

func (f subjectFilter) matches(entry *trail.Write) bool {
	if f.withoutRenewals && fold.IsHeartbeat(entry) {
		return false
	}
	if f.pool == "" && f.user == "" && f.lease == 0 {
		return true
	}
	list, err := subject.References(entry)
	return err == nil && slices.ContainsFunc(list, f.matchesReference)
}

func (f subjectFilter) matchesReference(ref subject.Reference) bool {
	return (f.pool == "" || ref.Pool == f.pool) &&
		(f.user == "" || f.view.IsPersonIn(ref.Pool, names.Key(ref.User), f.user)) &&
		(f.lease == 0 || ref.Lease == f.lease)
}

// dropOtherSeats removes the seats that don't match the filter from an entry of the response, because one expiry can
// end a thousand leases. If no seat matches, another part of the entry has matched the filter, and all seats stay.
func (f subjectFilter) dropOtherSeats(row *apiv1.AuditRow) {
	matches := func(x apiv1.AuditSeat) bool {
		return f.matchesReference(subject.Reference{Pool: x.Pool, User: x.User, Lease: x.Lease})
	}
	if slices.ContainsFunc(row.Seats, matches) {
		row.Seats = slices.DeleteFunc(row.Seats, func(x apiv1.AuditSeat) bool { return !matches(x) })
	}
}

// putOwnChangesFirst makes the summary of an entry about many pools begin with the pool that the filter names.
func (f subjectFilter) putOwnChangesFirst(row *apiv1.AuditRow) {
	var own, others []apiv1.AuditChange
	for _, x := range row.Changes {
		addsOrRemoves := x.Field == fsm.PoolList && cmp.Or(x.Before, x.After) == f.pool
		if addsOrRemoves || strings.HasPrefix(x.Field, fsm.PoolList+"."+f.pool+".") {
			own = append(own, x)
		} else {
			others = append(others, x)
		}
	}
	row.Changes = slices.Concat(own, others)
}

// This part collects one page of a search. Heartbeats are the entries for renewals and ticket keep-alives.

const (
	// maxExaminedEntries makes a request return quickly, even if its filter has no matches.
	maxExaminedEntries = 20_000
	// maxSkippedHeartbeats applies in addition. Only the newest entries include heartbeats.
	maxSkippedHeartbeats = 1_000_000
	// scanBatchSize is the number of entries read at a time. It equals one block of the index.
	scanBatchSize = auditindex.BlockEntries
	// maxPageBytes limits the size of a page, because one entry can list thousands of seats.
	maxPageBytes = 4 << 20
)

type auditScan struct {
	filter   auditFilter
	subject  subjectFilter
	pageSize int
	// collector is set if the scan builds a person's history instead of a page. It then receives the entries.
	collector      *eventCollector
	includeResults bool
	// stopSeq is the number of the entry at which a backward scan stops, without examining it.
	stopSeq uint64
	// userEntries lists one user's recent entries, so that a backward scan can skip all others. It may be empty.
	userEntries auditindex.UserEntries
	includeRaw  bool // each entry also appears in its raw, chained form
	pageBytes   int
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
	gaps                   []apiv1.AuditRange
	examinedCount          uint64
	coveredFrom, coveredTo uint64
	skippedHeartbeats      uint64
}

// beginScan gives a scan this node's entries. The caller closes scan.indexSearch.
func (s *service) beginScan(c *call, v *fsm.View, scan *auditScan, yield func() error) {
	scan.oldestStateSeq = v.OldestWrite()
	scan.newestSeq = newestAuditSeq(v)
	scan.view = v
	if scan.subject.user != "" { // an empty filter must stay the zero value
		scan.subject.view = v
	}
	// "refused" stands for every error code and is not in the index, so it becomes an empty term, like an unset filter.
	filter := &scan.filter
	outcome := strings.TrimPrefix(filter.outcome, "refused")
	terms := []string{filter.requestID, filter.kind, filter.actor, outcome, scan.subject.pool}
	if scan.subject.lease != 0 {
		terms = append(terms, auditfile.LeaseTerm(scan.subject.lease))
	}
	scan.indexSearch = s.Node.TrailIndex().Search(terms...)
	scan.indexSearch.RequireAny(searchTerms(v, scan.subject.user))
	if slices.Contains(filter.excludedKinds, "checkout") {
		// Most blocks of a busy cluster have only requests for seats, so a search for changes can skip them.
		isExcluded := func(kind string) bool { return slices.Contains(filter.excludedKinds, kind) }
		scan.indexSearch.RequireAny(slices.DeleteFunc(trail.KindNames(), isExcluded))
	}
	scan.yield = yield
	scan.readEntries = func(after uint64, limit int) ([]*trail.Write, error) {
		entries, err := s.Node.Trail(c.ctx, v, after, limit)
		return entries, cmp.Or(err, yield())
	}
}

// searchTerms returns the names under which the audit trail may have a user.
func searchTerms(v *fsm.View, user string) []string {
	if user == "" {
		return nil
	}
	if person.IsAddress(user) {
		return []string{user, person.Login(user)}
	}
	domains := append(v.PoolDomains(), v.DomainIn(""), "")
	return convert.List(domains, func(d person.Domain) string { return d.Address(user) })
}

func (s *auditScan) shouldContinue() bool {
	return s.examinedCount < maxExaminedEntries && s.skippedHeartbeats < maxSkippedHeartbeats && !s.isFull()
}

// examineEntry collects an entry if it is wanted, and counts it towards the limits of the scan.
func (s *auditScan) examineEntry(entry *trail.Write) {
	switch {
	case s.collector == nil && s.filter.matches(entry) && s.subject.matches(entry):
		s.entries = append(s.entries, entry)
		s.pageBytes += len(entry.Body()) + len(entry.Outcome())
	case fold.IsHeartbeat(entry):
		s.skippedHeartbeats++
		return
	case s.collector != nil:
		s.collector.examineEntry(entry)
	}
	s.examinedCount++
}

func (s *auditScan) isFull() bool {
	if s.collector != nil {
		return s.collector.isFull()
	}
	return len(s.entries) >= s.pageSize || s.pageBytes >= maxPageBytes
}

func (s *auditScan) buildResponse(chain string) (any, error) {
	page := apiv1.AuditList{
		Rows:          make([]apiv1.AuditRow, 0, len(s.entries)),
		Last:          s.newestSeq,
		Chain:         chain,
		Oldest:        s.oldestStateSeq,
		Missing:       s.gaps,
		Searched:      s.examinedCount,
		ClockSetbacks: convert.ClockSetbacks(s.view.ClockSetbacks()),
	}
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
		s.subject.putOwnChangesFirst(&row)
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
	return page, nil
}

// This part moves an auditScan through the entries, which are numbered consecutively from 1. The scan has dealt with
// those from coveredFrom to coveredTo. The next is coveredTo+1 going forward, and coveredFrom-1 going backward.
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

func (s *auditScan) scanForward(after uint64) error {
	s.coveredFrom, s.coveredTo = after+1, after
	for s.coveredTo < s.newestSeq && s.shouldContinue() {
		part := s.partAround(s.coveredTo + 1)
		if part.CanSkip {
			s.coveredTo = part.To
		} else if err := s.scanPartForward(part); err != nil {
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
		} else if err := s.scanPartBackward(part); err != nil {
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
	switch {
	case !isCompactedBlock(part) || part.To < s.oldestStateSeq:
		// Nothing overlaps.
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
	return entries, cmp.Or(err, s.yield())
}

// lastStoredSeqBefore returns the number of the last entry that this node has before the given one. It lets a scan jump
// over a gap, which may be millions of entries long.
func (s *auditScan) lastStoredSeqBefore(seq uint64) uint64 {
	// Search by number alone, at any time. Times then need no corrections for clock changes, hence the nil.
	entry, err := auditdir.LastEntryBefore(math.MaxInt64, seq-1, nil, s.readEntries)
	switch {
	case err != nil:
		return seq - 1 // the next read will report the error
	case entry != nil:
		return entry.Seq
	}
	return 0
}

// recordGap records a range of missing entries. In a backward scan, it may extend the previous range.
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
