package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit"
)

// hourReader puts the hours of a report together. It takes whole hours from the stored figures,
// and counts the rest from the recent changes or from the rows.
type hourReader struct {
	*reading
	// wanted are the report's levels. They are made of the levels in stored.
	wanted, stored Level
	basis          [perSiteProduct + 1]Level
	visit          func(*Hour)
	relabelled     Hour
	recent         *recentChanges
	// at is how far the hours have been visited.
	at time.Time
	// rowsFrom is the time from which the rows show who had seats, and whole is true if no row has been
	// removed. Both are set by looked.
	rowsFrom      time.Time
	whole, looked bool
	// mixed is true once the report has a note about errMixed.
	mixed bool
}

// hours visits the figures from a time to the report's end, except those that touch a gap. Each
// series comes in order of time. The Hour is valid only during the call.
func (r *reading) hours(from time.Time, levels Level, visit func(*Hour)) error {
	h := &hourReader{reading: r, wanted: levels, visit: visit, at: from}
	h.recent = r.source.Figures.recentOf(r.source, r.q.Pool)
	for l := range levels.each {
		h.basis[l] = basis(l, r.q.Span)
		h.stored |= h.basis[l]
	}
	days := h.days()
	for i, date := range days {
		r.percent = 100 * i / len(days)
		if err := cmp.Or(h.day(date), r.yield()); err != nil {
			return err
		}
	}
	if r.over(h.at) {
		r.Until = h.at
		return nil
	}
	return h.count(r.q.To)
}

// basis is the stored level that has a level's figures for one pool or product.
func basis(l Level, of Span) Level {
	switch {
	case l == PerPool && of.Product != "", l == PerProduct && of.Pool != "":
		return PerPoolProduct
	case l == PerSite && of.Pool != "":
		return basis(PerPool, of)
	case l == PerSite && of.Product != "":
		return perSiteProduct
	}
	return l
}

// days are the stored days that the report can use.
func (h *hourReader) days() (list []time.Time) {
	if h.recent.has(h.at) && !h.recent.whole {
		return nil
	}
	for _, date := range storedDays(h.source.Path) {
		if date.Add(day).After(h.at) && !h.over(date) {
			list = append(list, date)
		}
	}
	return list
}

func (h *hourReader) day(date time.Time) error {
	// Without a node, rows come first, because they can be verified.
	if h.source.Last == 0 && h.rowsTell(date) {
		return nil
	}
	d, err := h.readDay(date)
	if errors.Is(err, errMixed) {
		if !h.rowsTell(date) && !h.mixed {
			h.mixed = true
			h.note("the report leaves out days whose audit entries were deleted%s; run it for each pool separately",
				h.forHost(" and whose totals include pools that you may not see"))
		}
		return nil
	}
	if err != nil {
		if !h.rowsTell(date) {
			h.note("the statistics of %s can't be read%s", date.Format(time.DateOnly), h.forHost(": "+err.Error()))
		}
		return nil
	}
	from, to := h.usable(d)
	if !from.Before(to) {
		return nil
	}
	if err := h.bridge(from); err != nil {
		return err
	}
	h.begins(from)
	h.remember(d.Remarks, from, to)
	d.visit(from, to, h.pass)
	h.at = to
	return nil
}

// usable is the part of a day that the report takes from its file. An hour that the report cuts is
// counted again, if that is still possible.
func (h *hourReader) usable(d *storedDay) (from, to time.Time) {
	widened := "the audit entries of %s were deleted, so the report counts that whole hour"
	canCut := h.canCount
	if h.source.own != nil && h.source.State.HostsSeveralCustomers() {
		// The rows are those of all customers.
		widened = "the report counts the whole hour of %s"
		canCut = h.recent.has
	}
	from = d.From
	to = d.To
	if h.at.After(from) && h.at.Before(to) {
		from = nextHour(h.at)
		if from.After(h.at) && !canCut(h.at) {
			from = later(d.From, h.at.Truncate(time.Hour))
			h.note(widened, moment(h.at))
		}
	}
	if end := h.q.To; !end.IsZero() && end.Before(to) && end.After(from) {
		to = end.Truncate(time.Hour)
		if to.Before(end) && !canCut(to) {
			to = nextHour(end)
			h.note(widened, moment(end))
		}
	}
	if !h.at.Before(d.To) || h.over(from) {
		return to, to
	}
	return from, to
}

// bridge goes on to the next stored hour.
func (h *hourReader) bridge(to time.Time) error {
	switch {
	case !h.at.Before(to):
	case h.canCount(to.Add(-time.Millisecond)):
		return h.count(to)
	case !h.From.IsZero():
		h.lacks(to)
	}
	return nil
}

func (h *hourReader) lacks(to time.Time) {
	h.gap(h.at, to.Add(-time.Millisecond),
		"this node has no figures from %s to %s; the report leaves that time out. Another node may have them",
		moment(h.at), moment(to))
}

func (h *hourReader) canCount(from time.Time) bool { return h.recent.has(from) || h.rowsTell(from) }

// rowsTell reports whether the rows show who had seats at a time.
func (h *hourReader) rowsTell(at time.Time) bool {
	if !h.looked {
		h.looked = true
		first, _ := h.source.firstRow() // whoever goes on to read the rows reports the error
		h.whole = first != nil && first.FirstSeq() == 1
		if first != nil && !h.whole {
			for _, x := range audit.Saves(h.source.Path) {
				if x.Row+1 >= first.FirstSeq() && h.rowsFrom.IsZero() {
					h.rowsFrom = timeOf(x.Dated(h.source.Setbacks).WallMs)
				}
			}
		}
	}
	return h.whole || !h.rowsFrom.IsZero() && !at.Before(h.rowsFrom)
}

// count works out the hours up to a time, or up to the end if to is zero.
func (h *hourReader) count(to time.Time) (err error) {
	part := &reading{source: h.source, q: h.q, percent: h.percent, unitPools: h.unitPools}
	part.q.From = h.at
	part.q.To = to
	t := &tally{Span: part.q.Span, levels: h.stored, covers: h.source.Covers, closed: func(time.Time) error { return h.yield() }}
	if h.recent.has(h.at) && !part.over(h.recent.from) {
		h.begins(later(h.at, h.recent.from))
		h.remember(h.recent.remarks, h.at, to)
		t.visit = h.pass
		h.recent.replay(t)
		h.Until = part.end(later(h.source.Now, h.recent.end))
		h.found = h.found || len(h.recent.pools[h.q.Pool]) > 0
	} else if err = h.countRows(part, t); lacksRows(err) && (!h.From.IsZero() || !to.Equal(h.q.To)) {
		h.Until = h.at
		return nil
	}
	if err == nil {
		err = t.finish(h.Until)
	}
	h.at = h.Until
	return err
}

func (h *hourReader) countRows(part *reading, t *tally) error {
	if err := part.begin(h.at); err != nil {
		return err
	}
	if !h.From.IsZero() {
		// The figures cover the time before, so the rows needn't.
		part.remarks = nil
		if part.From.After(h.at) {
			h.lacks(part.From)
		}
	}
	h.begins(part.From)
	t.visit = func(x *Hour) {
		if !part.unknown.touch(x.From, x.To) {
			h.pass(x)
		}
	}
	part.source.Yield = func(percent int) error {
		h.percent = max(h.percent, percent)
		return cmp.Or(h.yield(), t.err)
	}
	err := part.read(t.event)
	h.remember(part.remarks, h.at.Truncate(h.q.Step()), time.Time{})
	h.Rows += part.Rows
	h.Until = part.Until
	h.found = h.found || part.found
	return err
}

// begins notes the first time that the report covers.
func (h *hourReader) begins(at time.Time) {
	if h.From.IsZero() {
		h.From = at
	}
}

// remember takes over the remarks about a time.
func (h *hourReader) remember(list []remark, from, to time.Time) {
	for _, x := range list {
		if x.overlaps(from, to) {
			h.remark(x)
		}
	}
}

// errMixed means that a stored sum includes pools that the reader may see and others.
var errMixed = errors.New("the sum includes other pools")

// readDay reads the runs that belong in the report. A reader with a scope gets a sum only if it may
// see all pools in it.
func (h *hourReader) readDay(date time.Time) (*storedDay, error) {
	levels := h.stored
	covers := h.source.Covers
	own := h.source.own
	if covers != nil && levels&sums != 0 {
		levels = levels | PerPool | PerPoolProduct
		own = nil
	}
	scope := sumScope{covers, map[Label]bool{}, map[Label]bool{}}
	d, err := h.source.Figures.readDay(h.source.Path, date, levels, own, func(l *Label) bool {
		if h.q.Pool != "" && l.Pool != h.q.Pool {
			return false
		}
		visible := scope.sees(l)
		h.found = h.found || visible
		return visible && l.Level&h.stored != 0 && (h.q.Product == "" || l.Product == h.q.Product)
	})
	if err != nil || covers == nil {
		return d, err
	}
	d.runs = slices.DeleteFunc(d.runs, func(r run) bool { return r.Level&sums != 0 && !scope.own[r.Label] })
	if slices.ContainsFunc(d.runs, func(r run) bool { return scope.foreign[r.Label] }) {
		return nil, errMixed
	}
	return d, nil
}

// sumScope notes which sums include pools that a reader may see, and which include others.
type sumScope struct {
	covers       func(*fsmpb.Pool, time.Time) bool
	own, foreign map[Label]bool
}

func (s sumScope) sees(l *Label) bool {
	if s.covers == nil || l.Level&sums != 0 {
		return true
	}
	p := &fsmpb.Pool{Name: l.Pool, Site: l.Site, Contract: l.Contract}
	visible := s.covers(p, timeOf(l.createdMs))
	for _, sum := range labels(&fsmpb.PoolRecord{Pool: p}, l.Product)[1:] {
		s.own[sum] = s.own[sum] || visible
		s.foreign[sum] = s.foreign[sum] || !visible
	}
	return visible
}

// pass hands an hour to the report, once for each level that is made of it.
func (h *hourReader) pass(x *Hour) {
	if h.unknown.touch(x.From, x.To) {
		return
	}
	h.sights.meet(x)
	for l := range h.wanted.each {
		switch {
		case h.basis[l] != x.Level:
		case l == x.Level:
			h.visit(x)
		default:
			h.relabelled = *x
			h.relabelled.Level = l
			switch l {
			case PerSite:
				h.relabelled.Label = Label{Level: l, Site: x.Site, Product: x.Product}
			case PerProduct:
				h.relabelled.Label = Label{Level: l, Product: x.Product}
			}
			h.visit(&h.relabelled)
		}
	}
}
