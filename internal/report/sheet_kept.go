package report

import (
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

const (
	// keptParts is how many parts of days a node keeps the sheets of.
	keptParts = 16
	// A customer's report waits for today's sheet so many times for so long, and yields in between.
	sheetWaits, sheetWait = 300, 100 * time.Millisecond
)

// Release frees what reports have cached in memory for the next one, because sheets contain people's names.
func (f *Figures) Release() {
	parts, _ := lru.New[partOfDay, *keptPart](keptParts) // it fails only for sizes below one
	// A report that is still running adds to the old cache, so erased names don't come back.
	f.parts.Store(parts)
	f.sheets.Store(nil)
	f.levels.Purge()
}

// partOfDay is a past time that no stored sheet serves: the trail's first day, one with a gap, or one that a time zone
// cuts. Many customers ask for the same ones.
type partOfDay struct {
	fromMs, toMs int64
	setbacks     int
}

type keptPart struct {
	sheets  []*sheet
	remarks []remark
	until   time.Time
}

// shares reports whether the sheets of a time are made once for all customers.
func (b *book) shares(from, to time.Time) bool {
	s := b.source
	if s.own == nil || s.Figures == nil {
		return false
	}
	return from.Before(to) && to.Sub(from) <= 2*day && to.Before(s.State.Clock().Wall())
}

// replayOnce returns the sheets of a part's time, with the pages of all pools.
func (f *Figures) replayOnce(part *reading) ([]*sheet, error) {
	kept := f.parts.Load()
	key := partOfDay{part.q.From.UnixMilli(), part.q.To.UnixMilli(), len(part.source.Setbacks)}
	x, known := kept.Get(key)
	if !known {
		span := Span{From: part.q.From, To: part.q.To}
		all := &reading{source: part.source.forAll(part.yield), q: Question{Span: span}}
		list, err := all.makeSheets(nil)
		if err != nil {
			return nil, err
		}
		x = &keptPart{list, all.remarks, all.Until}
		kept.Add(key, x)
	}
	part.remarks = x.remarks
	part.Until = x.until
	return x.sheets, nil
}

// forAll returns the source without anything that depends on its reader.
func (s Source) forAll(yield func() error) Source {
	return Source{
		Path:     s.Path,
		Last:     s.Last,
		Now:      s.Now,
		Setbacks: s.Setbacks,
		Figures:  s.Figures,
		Yield:    func(int) error { return yield() },
	}
}

// latestSheets goes on from where the last report stopped, so that a node reads today's rows only once.
type latestSheets struct {
	from     time.Time
	setbacks int
	// turn is the lock of the other fields.
	turn    chan struct{}
	builder *sheetBuilder
	closed  []*sheet
	failed  bool
}

func newLatestSheets(from time.Time, s Source) *latestSheets {
	return &latestSheets{from: from, setbacks: len(s.Setbacks), turn: make(chan struct{}, 1)}
}

// lock gives up after so many waits, because the other report may be waiting for its reader.
func (x *latestSheets) lock(waits int, yield func() error) bool {
	for ; waits > 0 && yield() == nil; waits-- {
		select {
		case x.turn <- struct{}{}:
			return true
		case <-time.After(sheetWait):
		}
	}
	select {
	case x.turn <- struct{}{}:
		return true
	default:
		return false
	}
}

func (x *latestSheets) unlock() { <-x.turn }

// KeepToday takes new rows into today's sheet. Otherwise each customer would first read what all
// have done since the last report. s is as for KeepSheets.
func (f *Figures) KeepToday(s Source) {
	f.sheets.CompareAndSwap(nil, newLatestSheets(s.Now.UTC().Truncate(day), s))
	x := f.sheets.Load()
	if x == nil || x.setbacks != len(s.Setbacks) || s.Now.Sub(x.from) > 2*day || !x.lock(0, nil) {
		return
	}
	defer x.unlock()
	// After a failure, the next report tries again and reports the error.
	if !x.failed && (x.builder == nil || x.builder.ledger.Last < s.Last) && x.follow(s) {
		x.builder.Rows = 0
	}
}

// Prepare unpacks the figures and makes the sheets that all customers share, so that the first of them needn't. It
// makes the reports of a customer who has no pool. s is as for KeepSheets.
func (f *Figures) Prepare(s Source, v *fsm.View) {
	const noSuchCustomer = "\x00"
	s.Figures = f
	s.State = v.Of(noSuchCustomer)
	s.Covers = func(*fsmpb.Pool, time.Time) bool { return false }
	questions := []Question{
		{Kind: "usage", Per: string(ByPool)},
		{Kind: "usage", Per: string(ByProduct)},
		{Kind: "denials"},
	}
	for _, q := range questions {
		q.From = YearBefore(s.Now)
		_, _ = s.Answer(q) // a customer's report will return the same error
	}
}

// addLatest adds the sheets since a recent midnight to a book, or for a customer the sheets since a recent
// creation of the cluster. It reports whether it could. f may be nil.
func (f *Figures) addLatest(b *book, from time.Time) bool {
	usual := from.Equal(from.Truncate(day))
	waits := 0
	if f != nil && b.source.own != nil {
		usual = usual || from.Equal(b.founded)
		waits = sheetWaits
	}
	if f == nil || !usual || from.After(b.source.Now) || b.source.Now.Sub(from) > 2*day {
		return false
	}
	x := f.latestFrom(from, b.source)
	if !x.lock(waits, b.yield) {
		return false
	}
	defer x.unlock()
	if !x.follow(b.source.forAll(b.yield)) {
		return false
	}
	k := x.builder
	b.sheets = append(b.sheets, x.closed...)
	b.sheets = append(b.sheets, k.sheet(k.Until, b))
	b.Until = k.Until
	b.Rows += k.Rows
	k.Rows = 0
	k.source = Source{}
	return true
}

func (f *Figures) latestFrom(from time.Time, s Source) *latestSheets {
	x := f.sheets.Load()
	if x == nil || !x.from.Equal(from) || x.setbacks != len(s.Setbacks) {
		x = newLatestSheets(from, s)
		f.sheets.Store(x)
	}
	return x
}

// follow returns false after an error or a remark. The report then reads the rows itself, and reports the
// problem.
func (x *latestSheets) follow(s Source) bool {
	var err error
	if x.builder == nil {
		r := &reading{source: s, q: Question{Span: Span{From: x.from}}}
		x.builder, err = r.newSheetBuilder(func(day *sheet) error {
			x.closed = append(x.closed, day)
			return nil
		})
	} else if s.Last <= x.builder.ledger.Last+maxLag {
		// A reader who leaves now must not make the next one read the whole day.
		s.Yield = func(int) error { return nil }
	}
	x.builder.source = s
	x.failed = err != nil || x.builder.follow() != nil || len(x.builder.remarks) > 0
	if x.failed {
		x.builder = nil
		x.closed = nil
	}
	return !x.failed
}
