package report

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
)

const (
	// maxSilence is the longest time without rows that gets figures. A clock that jumps years ahead
	// must not fill the directory with empty days.
	maxSilence = 35 * day
	// MaxDays is how many days have figures: five years, and room for one such jump.
	MaxDays = 5*365 + 2 + int(maxSilence/day)
	// maxLag is how many rows a report adds to the figures itself, rather than do without them.
	maxLag = 20_000
)

// Figures follows a node's trail and keeps its hourly figures in one file for each day. Everything
// in memory can be rebuilt from the files and the rows. Safe for concurrent use.
type Figures struct {
	// Outcomes may be set before the first update.
	Outcomes *audit.Outcomes

	trail string
	// row is the last row that was counted. needed is the row for which a save is missing.
	row, needed atomic.Uint64
	sheets      atomic.Pointer[latestSheets]
	levels      *lru.Cache[levelOf, *storedDay]
	// runs counts those in levels.
	runs  atomic.Int64
	parts atomic.Pointer[lru.Cache[partOfDay, *keptPart]]

	beginning audit.Beginning

	mu sync.Mutex
	// rows is nil before the first update and after an error.
	rows    *reading
	tally   *tally
	recent  *recentChanges
	today   *dayWriter
	unsaved bool
	setback uint64
}

// NewFigures returns the figures of a trail's directory.
func NewFigures(trail string) *Figures {
	f := &Figures{trail: trail}
	// It fails only for sizes below one.
	f.levels, _ = lru.NewWithEvict(keptLevels, func(_ levelOf, d *storedDay) { f.runs.Add(-int64(len(d.runs))) })
	f.Release()
	return f
}

// NeedsSave returns a row if the figures can't go on until the seats are saved at or after it.
func (f *Figures) NeedsSave() uint64 { return f.needed.Load() }

// Update counts the rows up to last, and stores the hours that are complete. The setbacks must
// include those up to that row. v is as for audit.Follow.
func (f *Figures) Update(v *fsm.View, last uint64, setbacks base.ClockSetbacks, yield func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if last <= f.row.Load() {
		return nil
	}
	source := Source{Path: f.trail, Last: last, Setbacks: setbacks, Yield: func(int) error { return yield() }}
	var err error
	if f.rows == nil || f.setback != newestSetback(setbacks) {
		err = f.start(source)
	}
	if err == nil && f.rows != nil {
		err = f.follow(source, v)
	}
	if err != nil {
		f.rows = nil
		f.row.Store(0)
		return fmt.Errorf("hourly statistics: %w", err)
	}
	return nil
}

func newestSetback(list base.ClockSetbacks) uint64 {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1].Row
}

// start continues where the files end. It leaves f.rows nil if it has to wait for rows or a save.
func (f *Figures) start(source Source) error {
	f.rows = nil
	f.unsaved = false
	f.setback = newestSetback(source.Setbacks)
	f.row.Store(0)
	if err := f.load(source.Setbacks); err != nil {
		return err
	}
	// Begin a little earlier, so that a report of the last hour finds its changes in memory.
	resume := f.today.To
	r := &reading{source: source}
	if err := r.begin(resume.Add(-2 * time.Hour)); lacksRows(err) {
		return nil
	} else if err != nil {
		return err
	}
	if r.open == nil && r.after > 0 {
		f.needed.Store(r.after)
		return nil
	}
	f.recent = &recentChanges{pools: map[string][]numbered{}, from: r.From, whole: r.open == nil}
	if r.open != nil {
		f.recent.from = timeOf(r.open.WallMs).Add(time.Millisecond)
	}
	if !resume.IsZero() {
		r.remarks = nil
		if r.From.After(resume) && r.after > 0 {
			r.gap(resume, r.From,
				"this node has no rows from %s to %s; the report leaves that time out. Another node may have them",
				moment(resume), moment(r.From))
		}
	}
	f.tally = &tally{Span: Span{From: resume}, levels: allLevels, visit: f.add, closed: f.closed}
	r.ledger = NewLedger(func(e *Event) {
		if c, counts := changeOf(e); counts {
			f.advance(e.At)
			f.tally.take(&c)
			f.recent.add(&c)
		}
	})
	f.rows = r
	r.ledger.outcomes = f.Outcomes
	f.row.Store(r.after)
	return r.catchUp(r.after)
}

// load reads the newest day. It first removes hours that a setback has made wrong.
func (f *Figures) load(setbacks base.ClockSetbacks) error {
	f.today = new(dayWriter)
	// Remove the temporary files of a crash. It does no harm if they can't be listed.
	unfinished, _ := filepath.Glob(filepath.Join(f.trail, figuresDirectory, ".*"))
	for _, path := range unfinished {
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	for _, date := range slices.Backward(storedDays(f.trail)) {
		d, err := f.readDay(f.trail, date, allLevels, nil, func(*Label) bool { return true })
		if err != nil {
			continue // the day is counted again if its rows are still there
		}
		end := timeOf(setbacks.CorrectedMs(d.Setback, d.To.UnixMilli())).Truncate(time.Hour)
		if !end.After(d.From) {
			if err := os.Remove(dayPath(f.trail, date)); err != nil {
				return err
			}
			continue
		}
		d.visit(d.From, end, f.today.add)
		f.today.dayHeader = d.dayHeader
		f.today.To = end
		f.unsaved = !end.Equal(d.To)
		break
	}
	return f.save()
}

// follow processes the new rows. It stops before a row that needs a save which doesn't exist yet.
func (f *Figures) follow(source Source, v *fsm.View) error {
	r := f.rows
	listed := false
	r.source = source
	var fault error
	err := audit.Follow(f.trail, v, f.row.Load(), func(w *trail.Write) bool {
		if w.Seq > source.Last {
			return false
		}
		if row := r.saveNeeded(w); row > 0 {
			if !listed {
				r.listSaves()
			}
			listed = true
			if r.saveFrom(row) == nil {
				f.needed.Store(row)
				return false
			}
		}
		w = audit.Dated(w, source.Setbacks)
		fault = r.take(w)
		if fault == nil {
			f.advance(timeOf(w.WallMs))
			f.row.Store(w.Seq)
		}
		fault = cmp.Or(fault, f.tally.err)
		return fault == nil && w.Seq < source.Last
	})
	if err := cmp.Or(fault, err); err != nil {
		return err
	}
	r.ledger.flush()
	if v != nil && !r.ledger.summed && v.Follows(rules.ChangesAddUp) {
		if last, _, _ := v.Chain(); r.ledger.Last == last && r.ledger.changesListed {
			r.ledger.sumUp(v)
		}
	}
	return f.save()
}

func (f *Figures) advance(to time.Time) {
	f.tally.skipSilence(to, maxSilence)
	f.tally.advance(to.UnixMilli())
	f.recent.end = later(f.recent.end, to)
}

// add puts an hour into its day.
func (f *Figures) add(h *Hour) {
	f.turnTo(h.From.Truncate(time.Hour))
	f.today.add(h)
}

// turnTo begins a new day if the hour is not in the current one.
func (f *Figures) turnTo(hour time.Time) {
	if !hour.Truncate(day).Equal(f.today.From.Truncate(day)) {
		f.tally.err = cmp.Or(f.tally.err, f.save())
		f.today = &dayWriter{dayHeader: dayHeader{From: later(hour, f.rows.From)}}
	}
}

func (f *Figures) closed(end time.Time) error {
	f.turnTo(end.Add(-time.Hour))
	f.today.To = end
	f.unsaved = true
	for _, x := range f.rows.remarks {
		sameText := func(other remark) bool { return x.Text == other.Text }
		if x.overlaps(f.today.From, end) && !slices.ContainsFunc(f.today.Remarks, sameText) {
			f.today.Remarks = append(f.today.Remarks, x)
		}
	}
	before := end.Add(-recentTime)
	f.recent.trim(before)
	f.rows.remarks = slices.DeleteFunc(f.rows.remarks, func(x remark) bool { return x.To.Before(before) })
	f.rows.unknown = nil
	maps.DeleteFunc(f.rows.ledger.pools, func(_ string, p *poolState) bool { return p.deleted && p.used == 0 && len(p.tickets) == 0 })
	return cmp.Or(f.tally.err, f.rows.source.Yield(0))
}

// save writes the current day if it has changed, and deletes the days beyond MaxDays.
func (f *Figures) save() error {
	if !f.unsaved {
		return nil
	}
	f.today.Setback = f.setback
	f.unsaved = false
	err := f.today.write(f.trail)
	days := storedDays(f.trail)
	for _, date := range days[:max(0, len(days)-MaxDays)] {
		err = errors.Join(err, os.Remove(dayPath(f.trail, date)))
	}
	return err
}

// recentOf returns the latest changes of a pool, or of all, up to the source's last row at least.
// It returns nil if the figures are not that far. f may be nil.
func (f *Figures) recentOf(s Source, pool string) *recentChanges {
	if f == nil || s.Last > f.row.Load()+maxLag {
		return nil
	}
	if f.Update(s.wholeState(), s.Last, s.Setbacks, func() error { return nil }) != nil {
		return nil // the node's upkeep logs the error
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.rows == nil || f.row.Load() < s.Last {
		return nil
	}
	recent := f.recent.of(pool, s.own)
	recent.remarks = slices.Clone(f.rows.remarks)
	return recent
}
