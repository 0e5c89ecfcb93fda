package report

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
)

// maxNotes is how many gaps and restored backups a report lists individually.
const maxNotes = 5

// reading is the way of the rows into a report.
type reading struct {
	Answer
	source Source
	q      Question
	ledger *Ledger
	saves  []audit.Save
	// covered says of each pool whether the reader may see it at present.
	covered map[string]bool
	// scoped is true if the reader may not see all pools.
	scoped bool
	// units is the question's product, if that grants units. q has no product then.
	units string
	// unitPools has the pools that count units, according to the state or the rows.
	unitPools map[string]*fsmpb.Stock
	sights    *sights
	// open is the save from which the ledger continues when it reaches the save's row, or nil.
	open *audit.Save
	// after is the row after which the reading begins.
	after   uint64
	percent int
	// remarks become the first notes. unknown are the gaps among them.
	remarks []remark
	unknown gaps
	// found is true if the report's pool existed. folded is the time of the last row after folded ones.
	found   bool
	folded  time.Time
	stopped error
}

func moment(at time.Time) string { return at.UTC().Format(time.RFC3339) }

func timeOf(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// end is where the report ends if the rows go up to a time.
func (r *reading) end(now time.Time) time.Time {
	if r.over(now) {
		return r.q.To
	}
	return now.UTC()
}

func (r *reading) over(at time.Time) bool {
	return !r.q.To.IsZero() && !at.Before(r.q.To)
}

func (r *reading) yield() error {
	if r.stopped == nil {
		r.stopped = r.source.Yield(r.percent)
	}
	return r.stopped
}

func (r *reading) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// remarkf adds a remark. Its text is stored, so change the wording in storedWords instead.
func (r *reading) remarkf(from, to time.Time, format string, args ...any) {
	r.remark(remark{From: from, To: to, Text: fmt.Sprintf(format, args...)})
}

// gap has the report leave a time out.
func (r *reading) gap(from, to time.Time, format string, args ...any) {
	r.remark(remark{From: from, To: to, Text: fmt.Sprintf(format, args...), Gap: true})
}

func (r *reading) remark(x remark) {
	if slices.ContainsFunc(r.remarks, func(y remark) bool { return x.Text == y.Text }) {
		return
	}
	r.remarks = append(r.remarks, x)
	if x.Gap {
		r.unknown = append(r.unknown, [2]time.Time{x.From, x.To})
	}
}

// noteRemarks puts the remarks about the report's time before its other notes.
func (r *reading) noteRemarks() {
	var notes []string
	for _, x := range r.remarks {
		if x.overlaps(r.From.Truncate(r.q.Step()), time.Time{}) {
			notes = append(notes, r.wording(x))
		}
	}
	notes = slices.Compact(notes)
	r.Notes = append(notes, r.Notes...)
	if len(notes) > maxNotes {
		r.Notes = slices.Replace(r.Notes, maxNotes, len(notes),
			"the audit trail has more gaps, restored backups or clock corrections than are listed here")
	}
}

// lacksRows reports whether an error says that the trail has no rows for the time in question.
func lacksRows(err error) bool {
	fault, ok := errors.AsType[*Fault](err)
	return ok && fault.Code == NoRows
}

func (r *reading) listSaves() {
	r.saves = audit.Saves(r.source.Path)
	for i, x := range r.saves {
		r.saves[i] = x.Dated(r.source.Setbacks)
	}
}

// saveFrom is the first save at or after a row that is not too late for the report; nil if there is none.
func (r *reading) saveFrom(row uint64) *audit.Save {
	i := slices.IndexFunc(r.saves, func(x audit.Save) bool { return x.Row >= row })
	if i < 0 || r.over(timeOf(r.saves[i].WallMs)) || r.source.Last != 0 && r.saves[i].Row > r.source.Last {
		return nil
	}
	return &r.saves[i]
}

func (s Source) firstRow() (*trail.Write, error) {
	if s.Figures == nil {
		return new(audit.Beginning).Row(s.Path)
	}
	return s.Figures.beginning.Row(s.Path)
}

// begin chooses the last save before a time. If the trail does not reach that far back, the report begins later.
func (r *reading) begin(needed time.Time) error {
	first, err := r.source.firstRow()
	if err == nil && r.source.Last == 0 {
		r.source.Setbacks, err = audit.Setbacks(r.source.Path)
	}
	switch {
	case err != nil:
		return err
	case first == nil:
		return faultf(NoRows, "the audit trail is empty")
	}
	first = audit.Dated(first, r.source.Setbacks)
	if r.over(timeOf(first.WallMs)) {
		return faultf(NoRows, "the audit trail has no entries for this period; it begins at %s",
			moment(timeOf(first.WallMs)))
	}
	r.From = later(r.q.From, timeOf(first.WallMs))
	r.after = first.FirstSeq() - 1
	r.listSaves()
	if r.after > 0 {
		r.beginLate(first, needed)
	}
	for i, x := range r.saves {
		if x.Row >= r.after && x.Row <= r.source.Last && timeOf(x.WallMs).Before(needed) {
			r.open = &r.saves[i]
		}
	}
	if r.open != nil {
		r.after = r.open.Row
	}
	return nil
}

// beginLate is for a trail whose first rows are gone.
func (r *reading) beginLate(first *trail.Write, needed time.Time) {
	r.open = r.saveFrom(r.after)
	if r.open == nil {
		r.remarkf(time.Time{}, timeOf(latest),
			"the trail begins with row %d, at %s; seats that were taken before are not counted, "+
				"so more may have been in use",
			first.Seq, moment(timeOf(first.WallMs)))
	} else if at := timeOf(r.open.WallMs); at.After(needed) {
		r.From = later(r.q.From, at)
		r.q.From = r.From
		r.remarkf(time.Time{}, at, "the report knows nothing before %s: older history was deleted, or this node never had it", moment(at))
	}
}

// read calls take for the events of all pools, whether the reader may see them or not. A later call
// continues with the new rows.
func (r *reading) read(take func(*Event)) error {
	if r.ledger == nil {
		r.ledger = NewLedger(take)
	}
	r.after = max(r.after, r.ledger.Last)
	now := r.source.Now
	fault := r.catchUp(r.after)
	err := audit.Walk(r.source.Path, r.after, func(w *trail.Write, _ *audit.Hash) bool {
		if fault != nil || r.source.Last != 0 && w.Seq > r.source.Last {
			return false
		}
		w = audit.Dated(w, r.source.Setbacks)
		if w.Fold != nil {
			r.folded = timeOf(w.WallMs)
		}
		now = later(now, timeOf(w.WallMs))
		if r.over(timeOf(w.WallMs)) {
			return false
		}
		fault = r.take(w)
		return fault == nil
	})
	r.notePools(r.ledger)
	r.Until = r.end(later(now, r.ledger.End))
	r.found = r.found || r.ledger.pools[r.q.Pool] != nil
	return cmp.Or(fault, err)
}

// saveNeeded returns the row from which a save is needed to know who has seats, or 0 if w is enough.
func (r *reading) saveNeeded(w *trail.Write) uint64 {
	switch last := r.ledger.Last; {
	case w.Kind == kindRestore:
		return w.Seq
	case r.ledger.incomplete:
		return last
	case last != 0 && w.FirstSeq() > last+1:
		return w.FirstSeq() - 1
	}
	return 0
}

func (r *reading) take(w *trail.Write) error {
	switch last := r.ledger.Last; {
	case last != 0 && w.FirstSeq() > last+1:
		r.interrupt(w.FirstSeq()-1, timeOf(w.WallMs), fmt.Sprintf("%d rows are missing", w.FirstSeq()-last-1),
			". Another node may have them")
	case r.ledger.incomplete:
		r.interrupt(last, r.ledger.End, fmt.Sprintf("row %d changed more seats than it lists, so seats are unknown", last), "")
	}
	if err := cmp.Or(r.catchUp(w.Seq-1), r.ledger.Take(w)); err != nil {
		return err
	}
	now := r.ledger.End
	if w.Kind == kindRestore {
		r.open = r.saveFrom(w.Seq)
		until, uncounted := r.uncounted(now)
		r.remarkf(now, until, "a backup was restored at %s%s", moment(now), uncounted)
	}
	if back := w.ClockSetback(); back != nil && !now.Before(r.From) {
		r.remarkf(now, now,
			"the cluster's time was set back from %s to %s; "+
				"what happened at a later time before that counts for that moment",
			moment(timeOf(back.FromMs)), moment(timeOf(back.ToMs)))
	}
	r.Rows++
	if r.source.Last > r.after {
		r.percent = int(min(100, 100*(w.Seq-r.after)/(r.source.Last-r.after)))
	}
	return cmp.Or(r.catchUp(w.Seq), r.yield())
}

// interrupt leaves out the time up to the first save at or after a row, or up to next if there is none.
func (r *reading) interrupt(row uint64, next time.Time, why, advice string) {
	r.open = r.saveFrom(row)
	if r.open != nil {
		next = timeOf(r.open.WallMs)
	}
	from := r.ledger.End
	until, uncounted := r.uncounted(next)
	r.remark(remark{
		From: from, To: next, Gap: true, Lasts: until,
		Text: fmt.Sprintf("%s from %s to %s; the report leaves that time out%s%s", why, moment(from), moment(next), uncounted, advice),
	})
}

// uncounted says for how long a break at a time matters, and what the numbers lack without a save.
func (r *reading) uncounted(at time.Time) (until time.Time, text string) {
	if r.open != nil {
		return later(at, timeOf(r.open.WallMs)), ""
	}
	return timeOf(latest), ", and seats that were out then may not be counted"
}

// catchUp has the ledger take the save that waits for a row.
func (r *reading) catchUp(row uint64) error {
	if r.open == nil || r.open.Row > row {
		return nil
	}
	save := *r.open
	r.open = nil
	return r.ledger.Open(save, r.yield)
}
