package report

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// book has one kind of pages for a report's time: from the stored sheets, and from the rows where there are none.
type book struct {
	*reading
	kind   int
	start  time.Time
	sheets []*sheet
	// founded is the time of row 1, if the trail still has it.
	founded time.Time
	// product is the question's, as a page lists it.
	product []byte
	buffer  []byte
}

// withBook opens the report's book. A book of requests begins a day earlier, because with a different
// number of seats, different people would hold them when the report begins.
func (r *reading) withBook(kind int, read func(*book) error) error {
	oldest := &reading{source: r.source, q: Question{Span: Span{To: r.q.To}}}
	if err := cmp.Or(r.begin(r.q.From), oldest.begin(time.Time{})); err != nil {
		return err
	}
	b := &book{reading: r, kind: kind, start: r.From, product: []byte(" " + r.q.Product + " ")}
	if oldest.after == 0 {
		b.founded = oldest.From
	}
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
	return kind == b.kind && b.source.own.has(pool) && (b.q.Product == "" || bytes.Contains(products, b.product))
}

func (b *book) collect() error {
	next := b.start
	end := b.end(b.source.Now)
	groups := groupsOf(b.source.own)
	for _, date := range b.source.sheetDays() {
		if date.Before(next) || date.Add(day).After(end) {
			continue
		}
		x, err := openSheet(b.source.sheetPath(date), &b.buffer, groups, b.wants)
		if err != nil {
			continue
		}
		if x.unusual {
			x.close()
			continue
		}
		before, err := b.replay(next, date)
		b.sheets = append(b.sheets, before...)
		b.sheets = append(b.sheets, x)
		next = date.Add(day)
		b.Until = date.Add(day)
		if cmp.Or(err, b.yield()) != nil {
			return cmp.Or(err, b.stopped)
		}
	}
	return b.collectRest(next)
}

// collectRest adds what follows the stored sheets.
func (b *book) collectRest(next time.Time) error {
	// The trail, or a day in the reader's time zone, may begin before today's sheet does.
	if midnight := next.Add(day - 1).Truncate(day); !b.over(midnight) && b.shares(next, midnight) {
		before, err := b.replay(next, midnight)
		b.sheets = append(b.sheets, before...)
		next = midnight
		if err != nil {
			return err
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
	// Building records accounts for at most half of the progress. Each call takes half of what is left of that.
	donePercent := b.percent + (50-min(b.percent, 50))/2
	err = b.part(Span{Pool: b.q.Pool, From: from, To: to}, donePercent, func(part *reading) error {
		if b.shares(from, to) {
			list, err = b.source.Figures.replayOnce(part)
		} else {
			list, err = part.makeSheets(b)
		}
		b.Until = later(b.Until, part.Until)
		return err
	})
	if lacksRows(err) {
		// The oldest save may be from a day before the oldest row.
		return nil, nil
	}
	return list, err
}

// makeSheets reads the rows of the reading's time. b is as for sheetBuilder.sheet.
func (r *reading) makeSheets(b *book) (list []*sheet, err error) {
	k, err := r.newSheetBuilder(func(x *sheet) error {
		list = append(list, x)
		return nil
	})
	if err == nil {
		err = k.follow()
	}
	if err == nil && !k.day.IsZero() && !k.day.Equal(r.q.To) {
		list = append(list, k.sheet(r.Until, b))
	}
	return list, err
}

// eachPool visits the pools that the report is about, or only those in which somebody got no seat at once.
func (b *book) eachPool(onlyDenied bool, visit func(pool string) error) error {
	pools := map[string]bool{}
	for _, x := range b.sheets {
		for of, p := range x.pages {
			relevant := p.denied || !onlyDenied || b.q.Pool != ""
			if relevant && !pools[of.pool] && b.wants([]byte(of.pool), []byte(p.products), of.kind) {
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
	reader := eventReader{pool: pool}
	of := pageOf{pool, b.kind}
	site := ""
	seen := sees(&fsmpb.Pool{Name: pool}, b.start)
	for i := 0; i < len(b.sheets) && err == nil; i++ {
		if err := b.unpack(i, of); err != nil {
			return err
		}
		err = reader.read(b.buffer, b.sheets[i].day, func(e *Event) {
			if e.Kind == Defined {
				site = e.definition.Pool.Site
				seen = sees(e.definition.Pool, e.At)
			}
			e.Site = site
			b.found = b.found || seen
			// Ends are always passed on, or a lease would last for ever once its pool is no longer visible.
			if seen || e.Kind == Returned || e.Kind == Dequeued {
				visit(e)
			}
		})
		err = cmp.Or(err, b.yield())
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
