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

const (
	// maxScan limits how many rows one request examines, so that a filter without matches still
	// returns quickly.
	maxScan = 20_000
	// maxSkipped limits how many heartbeat rows a request skips in addition. Only the newest rows
	// include heartbeats.
	maxSkipped = 1_000_000
	// scanRows is the number of rows read at a time. It equals one block of the index.
	scanRows = auditindex.BlockEntries
	// maxRowBytes limits the size of a page, because one row can list thousands of seats.
	maxRowBytes = 4 << 20
)

// auditScan collects the rows for one page of the audit trail.
type auditScan struct {
	filter auditFilter
	topic  topic
	limit  int
	// collector, if it is set, receives the rows instead of the page. results adds each row's result.
	collector *eventCollector
	results   bool
	// floor is the last row that a backward scan need not look at.
	floor uint64
	// sighted lets a backward scan skip the rows of other customers.
	sighted auditindex.UserEntries
	// whole means that the page also includes each row in its raw, chained form. bytes is the size
	// of the rows collected so far.
	whole  bool
	bytes  int
	read   func(after uint64, limit int) ([]*trail.Write, error)
	search *auditindex.Search
	yield  func() error
	view   *fsm.View
	// oldest and last are the numbers of the first and last row in the view.
	oldest, last uint64

	rows    []*trail.Write
	missing []apiv1.AuditRange
	// scanned counts the rows examined. begin and end are the first and last row of the range
	// covered.
	scanned    uint64
	begin, end uint64
	// skipped counts the skipped heartbeat rows.
	skipped uint64
}

// beginScan gives a scan this node's rows. The caller closes scan.search.
func (s *service) beginScan(c *call, v *fsm.View, scan *auditScan, yield func() error) {
	scan.oldest = v.OldestWrite()
	scan.last, _, _ = v.Chain()
	scan.view = v
	scan.search = s.Node.TrailIndex().Search(scan.terms()...)
	scan.yield = yield
	scan.read = func(after uint64, limit int) ([]*trail.Write, error) {
		rows, err := s.Node.Trail(c.ctx, v, after, limit)
		return rows, cmp.Or(err, yield())
	}
}

// forward scans from the given row towards the newest.
func (s *auditScan) forward(after uint64) error {
	s.begin, s.end = after+1, after
	for s.end < s.last && s.shouldContinue() {
		part := s.part(s.end + 1)
		if part.CanSkip {
			s.end = part.To
			continue
		}
		rows, err := s.rowsOf(part, s.end+1, part.To)
		if err != nil {
			return err
		}
		for _, w := range rows {
			if w.Seq > s.end && !s.full() {
				s.gap(s.end+1, w.FirstSeq()-1)
				s.end = w.Seq
				s.take(w)
			}
		}
		if len(rows) == 0 && part.ReadEntries == nil {
			part.To = s.last
		}
		if !s.full() && (len(rows) == 0 || part.ReadEntries != nil) {
			s.gap(s.end+1, part.To)
			s.end = part.To
		}
	}
	return nil
}

// backward scans from the given row towards the oldest, one block at a time. It leaves the
// collected rows in ascending order.
func (s *auditScan) backward(before uint64) error {
	s.end = min(before-1, s.last)
	s.begin = s.end + 1
	for s.begin > s.floor+1 && s.shouldContinue() {
		part := s.sighted.Part(s.begin-1, s.part)
		if part.CanSkip {
			s.begin = part.From
			continue
		}
		rows, err := s.rowsOf(part, part.From, s.begin-1)
		if err != nil {
			return err
		}
		rows = slices.DeleteFunc(rows, func(w *trail.Write) bool { return w.FirstSeq() >= s.begin })
		if len(rows) == 0 {
			part.From = s.lastBefore(part.From) + 1
		}
		for i := len(rows) - 1; i >= 0 && !s.full(); i-- {
			w := rows[i]
			s.gap(w.Seq+1, s.begin-1)
			if w.Seq < s.begin {
				s.take(w)
			}
			s.begin = w.FirstSeq()
		}
		if !s.full() {
			s.gap(part.From, s.begin-1)
			s.begin = min(s.begin, part.From)
		}
	}
	slices.Reverse(s.rows)
	slices.Reverse(s.missing)
	return nil
}

func (s *auditScan) shouldContinue() bool {
	return s.scanned < maxScan && s.skipped < maxSkipped && !s.full()
}

// terms returns the terms to look up in the index. The index doesn't hold the outcome group
// "refused".
func (s *auditScan) terms() []string {
	f := s.filter
	t := s.topic
	terms := []string{f.requestID, f.kind, f.actor, strings.TrimPrefix(f.outcome, "refused"), t.pool, t.user}
	if t.lease != 0 {
		terms = append(terms, auditfile.LeaseTerm(t.lease))
	}
	return terms
}

// part returns the part of the trail around a row. It prefers the state's rows, because the files
// may have folded them.
func (s *auditScan) part(row uint64) auditindex.Part {
	p := s.search.Part(row)
	switch {
	case p.ReadEntries == nil || p.To < s.oldest:
	case row < s.oldest:
		p = auditindex.Part{From: p.From, To: s.oldest - 1}
	default:
		from := (row-1)/scanRows*scanRows + 1
		p = auditindex.Part{From: max(from, s.oldest), To: from + scanRows - 1}
	}
	p.To = min(p.To, s.last)
	return p
}

// rowsOf returns the rows of a part that cover the range from..to. It may return more.
func (s *auditScan) rowsOf(p auditindex.Part, from, to uint64) ([]*trail.Write, error) {
	if p.ReadEntries == nil {
		return s.read(from-1, int(min(to-from+1, scanRows)))
	}
	rows, err := p.ReadEntries(from, to)
	return rows, cmp.Or(err, s.yield())
}

// lastBefore returns the number of the last row that this node has before the given one. It lets a
// scan jump over a gap, which may be millions of rows long.
func (s *auditScan) lastBefore(row uint64) uint64 {
	switch w, err := auditdir.LastBefore(math.MaxInt64, row-1, nil, s.read); {
	case err != nil:
		return row - 1 // the next read will report the error
	case w != nil:
		return w.Seq
	}
	return 0
}

func (s *auditScan) take(w *trail.Write) {
	switch {
	case s.collector != nil && !fold.IsHeartbeat(w):
		s.collector.take(w)
	case s.collector == nil && s.filter.fits(w) && s.topic.fits(w):
		s.rows = append(s.rows, w)
		s.bytes += len(w.Body()) + len(w.Outcome())
	case fold.IsHeartbeat(w):
		s.skipped++
		return
	}
	s.scanned++
}

func (s *auditScan) full() bool {
	if s.collector != nil {
		return s.collector.full()
	}
	return len(s.rows) >= s.limit || s.bytes >= maxRowBytes
}

// gap records a range of missing rows, unless it is empty. It merges the range with the previous
// one if they touch.
func (s *auditScan) gap(from, to uint64) {
	if from > to {
		return
	}
	if n := len(s.missing); n > 0 && s.missing[n-1].From == to+1 {
		s.missing[n-1].From = from
		return
	}
	s.missing = append(s.missing, apiv1.AuditRange{From: from, To: to})
}

func (s *auditScan) page(chain string) (*answer, error) {
	page := apiv1.AuditList{
		Rows:     make([]apiv1.AuditRow, 0, len(s.rows)),
		Last:     s.last,
		Chain:    chain,
		Oldest:   s.oldest,
		Missing:  s.missing,
		Searched: s.scanned,
	}
	page.ClockSetbacks = convert.ClockSetbacks(s.view.ClockSetbacks())
	show := convert.AuditEntry
	if s.results || s.topic != (topic{}) {
		show = convert.Event
	}
	for _, w := range s.rows {
		row, err := show(w, s.view)
		if err := cmp.Or(err, s.yield()); err != nil {
			return nil, err
		}
		s.topic.narrow(&row)
		if s.whole {
			row.Row = new(trail.RowEncoder).Encode(w)
		}
		page.Rows = append(page.Rows, row)
	}
	if s.end < s.last {
		page.Next = s.end
	}
	if s.begin > 1 {
		page.Previous = s.begin
	}
	return ok(page), nil
}
