package api

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/audit/fold"
)

// This file collects one page of a search of the audit trail, and audit_scan_walk.go moves the search through the
// trail. The entries (trail.Write) are numbered consecutively from 1. Recent ones are in the replicated state, and
// older ones in this node's files, which may have gaps. Heartbeats are the entries for renewals and ticket keep-alives.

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
