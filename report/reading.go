package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/trail"
)

// maxNotes is of how many gaps and restored backups a report tells one by one.
const maxNotes = 5

// reading is the way of the rows into a report.
type reading struct {
	Answer
	source Source
	q      Question
	ledger *Ledger
	use    Usage
	saves  []trail.Save
	// covered says of each pool whether the reader may see it at present.
	covered map[string]bool
	// open is the save with which the ledger goes on when it comes to its row; nil if there is none.
	open *trail.Save
	// after is the row after which the reading begins.
	after   uint64
	percent int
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
	if r.over(now, 0) {
		return r.q.To
	}
	return now.UTC()
}

func (r *reading) over(at time.Time, longer time.Duration) bool {
	return !r.q.To.IsZero() && !at.Before(r.q.To.Add(longer))
}

func (r *reading) yield() error {
	if r.stopped == nil {
		r.stopped = r.source.Yield(r.percent)
	}
	return r.stopped
}

func (r *reading) note(format string, args ...any) {
	if len(r.Notes) < maxNotes {
		r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
	} else {
		r.Notes = append(r.Notes[:maxNotes], "the trail has further gaps or restored backups")
	}
}

// saveFrom is the first save at or after a row that is not too late for the report; nil if there is none.
func (r *reading) saveFrom(row uint64) *trail.Save {
	i := slices.IndexFunc(r.saves, func(x trail.Save) bool { return x.Row >= row })
	if i < 0 || r.over(timeOf(r.saves[i].WallMs), 0) || r.source.Last != 0 && r.saves[i].Row > r.source.Last {
		return nil
	}
	return &r.saves[i]
}

// begin chooses the last save before a time. If the trail does not reach that far back, the report begins later.
func (r *reading) begin(needed time.Time) error {
	rows, err := trail.Rows(r.source.Path, 0, 1)
	switch {
	case err != nil:
		return err
	case len(rows) == 0:
		return faultf(NoRows, "the trail has no rows")
	case r.over(timeOf(rows[0].WallMs), 0):
		return faultf(NoRows, "the trail has no rows for this time; it begins at %s", moment(timeOf(rows[0].WallMs)))
	}
	first := rows[0]
	r.saves, r.From, r.after = trail.Saves(r.source.Path), later(r.q.From, timeOf(first.WallMs)), first.Seq-1
	if first.Seq > 1 {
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
func (r *reading) beginLate(first *fsm.Write, needed time.Time) {
	if r.open = r.saveFrom(r.after); r.open == nil {
		r.note("the trail begins with row %d, at %s; seats that were taken before are not counted, so more may have been in use", first.Seq, moment(timeOf(first.WallMs)))
	} else if at := timeOf(r.open.WallMs); at.After(needed) {
		r.From = later(r.q.From, at)
		r.q.From = r.From
		r.note("the report knows nothing before %s: older history was deleted, or this node never had it", moment(at))
	}
}

// run tells take what happened, up to some time after the report's end.
func (r *reading) run(longer time.Duration, take func(*Event)) error {
	r.ledger = NewLedger(r.onlyCovered(take))
	now, fault := r.source.Now, r.catchUp(r.after)
	err := trail.Walk(r.source.Path, r.after, func(w *fsm.Write, _ *trail.Hash) bool {
		if fault != nil || r.source.Last != 0 && w.Seq > r.source.Last {
			return false
		}
		if now = later(now, timeOf(w.WallMs)); r.over(timeOf(w.WallMs), longer) {
			return false
		}
		fault = r.take(w)
		return fault == nil
	})
	r.Until = r.end(later(now, r.ledger.End))
	return cmp.Or(fault, err)
}

func (r *reading) take(w *fsm.Write) error {
	if last := r.ledger.Last; last != 0 && w.Seq > last+1 {
		r.open = r.saveFrom(w.Seq - 1)
		until := timeOf(w.WallMs)
		if r.open != nil {
			until = timeOf(r.open.WallMs)
		}
		r.use.unknown = append(r.use.unknown, [2]time.Time{r.ledger.End, until})
		if !until.Before(r.From.Truncate(r.q.Step())) || r.open == nil {
			r.note("%d rows are missing from %s to %s; the report leaves that time out%s. Another node may have them", w.Seq-last-1, moment(r.ledger.End), moment(until), r.uncounted())
		}
	}
	if err := cmp.Or(r.catchUp(w.Seq-1), r.ledger.Take(w)); err != nil {
		return err
	}
	if w.Kind == kindRestore {
		r.open = r.saveFrom(w.Seq)
		r.note("a backup was restored at %s%s", moment(r.ledger.End), r.uncounted())
	}
	if r.Rows++; r.source.Last > r.after {
		r.percent = int(min(100, 100*(w.Seq-r.after)/(r.source.Last-r.after)))
	}
	return cmp.Or(r.catchUp(w.Seq), r.use.TooLong(), r.yield())
}

func (r *reading) uncounted() string {
	if r.open != nil {
		return ""
	}
	return ", and seats that were out then may not be counted"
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
