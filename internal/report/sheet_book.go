package report

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// book has one kind of pages for a report's time: from the stored sheets, and from the rows where there are none.
type book struct {
	*reading
	kind   int
	start  time.Time
	sheets []*sheet
	// product is the question's, as a page lists it.
	product []byte
	buffer  []byte
}

// withBook opens the report's book. That of requests begins a day earlier: with other numbers of seats, other
// people would have had them when the report begins.
func (r *reading) withBook(kind int, read func(*book) error) error {
	oldest := &reading{source: r.source, q: Question{Span: Span{To: r.q.To}}}
	if err := cmp.Or(r.begin(r.q.From), oldest.begin(time.Time{})); err != nil {
		return err
	}
	b := &book{reading: r, kind: kind, start: r.From, product: []byte(" " + r.q.Product + " ")}
	if kind == requests {
		b.start = later(r.From.Truncate(day).Add(-day), oldest.From)
	}
	defer func() {
		for _, x := range b.sheets {
			x.close()
		}
	}()
	if err := b.collect(); err != nil {
		return err
	}
	return read(b)
}

func (b *book) wants(pool, products []byte, kind int) bool {
	if b.q.Pool != "" {
		return kind == b.kind && string(pool) == b.q.Pool
	}
	return kind == b.kind && (b.q.Product == "" || bytes.Contains(products, b.product))
}

func (b *book) collect() error {
	next, end := b.start, b.end(b.source.Now)
	for _, date := range b.source.sheetDays() {
		if date.Before(next) || date.Add(day).After(end) {
			continue
		}
		x, err := openSheet(b.source.sheetPath(date), &b.buffer, b.wants)
		if err != nil {
			continue
		}
		if x.unusual {
			x.close()
			continue
		}
		before, err := b.replay(next, date)
		if b.sheets, next, b.Until = append(append(b.sheets, before...), x), date.Add(day), date.Add(day); cmp.Or(err, b.yield()) != nil {
			return cmp.Or(err, b.stopped)
		}
	}
	if !b.over(b.source.Now) && b.source.Figures.addLatest(b, next) {
		return b.stopped
	}
	rest, err := b.replay(next, b.q.To)
	b.sheets = append(b.sheets, rest...)
	return err
}

// replay makes the sheets of a span from its rows. Without an end, it reads them all.
func (b *book) replay(from, to time.Time) (list []*sheet, err error) {
	if !to.IsZero() && !from.Before(to) {
		return nil, nil
	}
	err = b.part(Span{Pool: b.q.Pool, From: from, To: to}, b.percent+(50-min(b.percent, 50))/2, func(part *reading) error {
		k, err := part.newTimekeeper(func(x *sheet) error {
			list = append(list, x)
			return nil
		})
		if err == nil {
			err = k.follow()
		}
		if b.Until = later(b.Until, part.Until); err == nil && !k.day.IsZero() && !k.day.Equal(to) {
			list = append(list, k.sheet(part.Until, b))
		}
		return err
	})
	if lacksRows(err) {
		// The oldest save may be from a day before the oldest row.
		return nil, nil
	}
	return list, err
}

// eachPool visits the pools that the report is about, or only those in which somebody got no seat at once.
func (b *book) eachPool(onlyDenied bool, visit func(pool string) error) error {
	pools := map[string]bool{}
	for _, x := range b.sheets {
		for of, p := range x.pages {
			if !pools[of.pool] && (p.denied || !onlyDenied || b.q.Pool != "") && b.wants([]byte(of.pool), []byte(p.products), of.kind) {
				pools[of.pool] = true
			}
		}
	}
	for i, pool := range slices.Sorted(maps.Keys(pools)) {
		b.percent = max(b.percent, 100*i/len(pools))
		if err := visit(pool); err != nil {
			return err
		}
	}
	return nil
}

// events visits those of a pool that the reader may see.
func (b *book) events(pool string, visit func(*Event)) (err error) {
	sees := func(p *fsmpb.Pool, at time.Time) bool { return b.source.Covers == nil || b.source.Covers(p, at) }
	reader, of, site, seen := eventReader{pool: pool}, pageOf{pool, b.kind}, "", sees(&fsmpb.Pool{Name: pool}, b.start)
	for i := 0; i < len(b.sheets) && err == nil; i++ {
		if err := b.unpack(i, of); err != nil {
			return err
		}
		err = cmp.Or(reader.read(b.buffer, b.sheets[i].day, func(e *Event) {
			if e.Kind == Defined {
				site, seen = e.definition.Pool.Site, sees(e.definition.Pool, e.At)
			}
			// What ends after the pool has moved away must not stay for ever.
			if e.Site, b.found = site, b.found || seen; seen || e.Kind == Returned || e.Kind == Dequeued {
				visit(e)
			}
		}), b.yield())
	}
	return err
}

// unpack reads a page into the buffer. The rows stand in for a sheet that is damaged.
func (b *book) unpack(i int, of pageOf) (err error) {
	x := b.sheets[i]
	if b.buffer, err = x.unpack(of, b.buffer[:0]); err == nil {
		return nil
	}
	again, failed := b.replay(x.day, x.day.Add(day))
	if failed != nil || len(again) == 0 {
		return cmp.Or(failed, err)
	}
	x.close()
	b.sheets[i] = again[0]
	b.buffer, err = again[0].unpack(of, nil)
	return err
}

// latestSheets goes on from where the last report stopped, so that a node reads today's rows only once.
type latestSheets struct {
	sync.Mutex
	from     time.Time
	setbacks int
	keeper   *timekeeper
	closed   []*sheet
}

// Release frees what reports have left in memory for the next one. Today's sheet has names.
func (f *Figures) Release() {
	f.sheets.Store(nil)
	f.levels.Purge()
}

// addLatest adds the sheets from a recent midnight on to a book, and reports whether it could. f may be nil.
func (f *Figures) addLatest(b *book, from time.Time) bool {
	if f == nil || !from.Equal(from.Truncate(day)) || from.After(b.source.Now) || b.source.Now.Sub(from) > 2*day {
		return false
	}
	x := f.sheets.Load()
	if x == nil || !x.from.Equal(from) || x.setbacks != len(b.source.Setbacks) {
		x = &latestSheets{from: from, setbacks: len(b.source.Setbacks)}
		f.sheets.Store(x)
	}
	if !x.TryLock() {
		return false // the other report may be waiting for its reader
	}
	defer x.Unlock()
	if !x.follow(Source{Path: b.source.Path, Last: b.source.Last, Now: b.source.Now, Setbacks: b.source.Setbacks, Yield: func(int) error { return b.yield() }}) {
		x.keeper, x.closed = nil, nil
		return false
	}
	k := x.keeper
	b.sheets, b.Until, b.Rows = append(append(b.sheets, x.closed...), k.sheet(k.Until, b)), k.Until, b.Rows+k.Rows
	k.Rows, k.source = 0, Source{}
	return true
}

// follow reports false after an error or a remark. The report then reads the rows itself, and tells of it.
func (x *latestSheets) follow(s Source) bool {
	var err error
	if x.keeper == nil {
		x.keeper, err = (&reading{source: s, q: Question{Span: Span{From: x.from}}}).newTimekeeper(func(day *sheet) error {
			x.closed = append(x.closed, day)
			return nil
		})
	}
	x.keeper.source = s
	return err == nil && x.keeper.follow() == nil && len(x.keeper.remarks) == 0
}
