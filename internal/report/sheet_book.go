package report

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// dayReader reads the events of a report's period pool by pool, from one kind of page. It uses the stored day
// records, and builds the missing ones from the audit entries.
type dayReader struct {
	*reportRun
	kind    int
	start   time.Time
	records []*Record
	// clusterCreated is the time of audit entry 1, if the audit trail still has it.
	clusterCreated time.Time
	// productPattern is the question's product with spaces around it, as a page lists its products.
	productPattern []byte
	buffer         []byte
}

// withDayReader calls read with a reader for one kind of page. Requests are read from a day before the report starts,
// because with a different number of seats, different people would hold them at the start.
func (r *reportRun) withDayReader(kind int, read func(*dayReader) error) error {
	oldest := &reportRun{source: r.source, question: Question{Span: Span{To: r.question.To}}}
	if err := cmp.Or(r.seek(r.question.From), oldest.seek(time.Time{})); err != nil {
		return err
	}
	reader := &dayReader{reportRun: r, kind: kind, start: r.From, productPattern: []byte(" " + r.question.Product + " ")}
	if oldest.startAfter == 0 {
		reader.clusterCreated = oldest.From
	}
	if kind == requestsPage {
		reader.start = later(r.From.Truncate(day).Add(-day), oldest.From)
	}
	defer func() {
		for _, record := range reader.records {
			record.close()
		}
	}()
	if err := reader.openRecords(); err != nil {
		return err
	}
	return read(reader)
}

func (r *dayReader) wantsPage(pool, products []byte, kind int) bool {
	if r.question.Pool != "" {
		return kind == r.kind && string(pool) == r.question.Pool
	}
	return kind == r.kind && r.source.ownPools.contains(pool) && (r.question.Product == "" || bytes.Contains(products, r.productPattern))
}

// openRecords opens the stored records of the period, and builds the records for the time before, between and after
// them.
func (r *dayReader) openRecords() error {
	next := r.start
	end := r.endTime(r.source.Now)
	groups := groupMask(r.source.ownPools)
	for _, date := range r.source.daysWithRecord() {
		if date.Before(next) || date.Add(day).After(end) {
			continue
		}
		record, err := Open(r.source.dayRecordPath(date), &r.buffer, groups, r.wantsPage)
		if err != nil {
			continue
		}
		if record.hasRemarks {
			record.close()
			continue
		}
		before, err := r.buildRecords(next, date)
		r.records = append(r.records, before...)
		r.records = append(r.records, record)
		next = date.Add(day)
		r.Until = date.Add(day)
		if cmp.Or(err, r.yield()) != nil {
			return cmp.Or(err, r.stopErr)
		}
	}
	return r.addRemainingRecords(next)
}

// addRemainingRecords adds the records for the time after the last stored one.
func (r *dayReader) addRemainingRecords(next time.Time) error {
	// The audit trail, or a day in the user's time zone, may start in the middle of a day of UTC.
	if midnight := next.Add(day - 1).Truncate(day); !r.isPastEnd(midnight) && r.canShare(next, midnight) {
		before, err := r.buildRecords(next, midnight)
		r.records = append(r.records, before...)
		next = midnight
		if err != nil {
			return err
		}
	}
	if !r.isPastEnd(r.source.Now) && r.source.Figures.addCurrentDays(r, next) {
		return r.stopErr
	}
	rest, err := r.buildRecords(next, r.question.To)
	r.records = append(r.records, rest...)
	return err
}

// buildRecords builds the records of a period from its audit entries. A zero to means up to the last entry.
func (r *dayReader) buildRecords(from, to time.Time) (list []*Record, err error) {
	if !to.IsZero() && !from.Before(to) {
		return nil, nil
	}
	// Building records accounts for at most half of the progress. Each call takes half of what is left of that.
	donePercent := r.percent + (50-min(r.percent, 50))/2
	err = r.runPart(Span{Pool: r.question.Pool, From: from, To: to}, donePercent, func(part *reportRun) error {
		if r.canShare(from, to) {
			list, err = r.source.Figures.sharedDayRecords(part)
		} else {
			list, err = part.buildDayRecords(r)
		}
		r.Until = later(r.Until, part.Until)
		return err
	})
	if isNoEntries(err) {
		// The oldest seat snapshot may be from a day before the oldest audit entry.
		return nil, nil
	}
	return list, err
}

// buildDayRecords builds the records of the run's period from the audit entries. reader is as for dayBuilder.record.
func (r *reportRun) buildDayRecords(reader *dayReader) (list []*Record, err error) {
	builder, err := r.newDayBuilder(func(record *Record) error {
		list = append(list, record)
		return nil
	})
	if err == nil {
		err = builder.readNewEntries()
	}
	if err == nil && !builder.date.IsZero() && !builder.date.Equal(r.question.To) {
		list = append(list, builder.record(r.Until, reader))
	}
	return list, err
}

// eachPool visits the pools that the report is about, or only those in which somebody got no seat at once.
func (r *dayReader) eachPool(onlyDenied bool, visit func(pool string) error) error {
	pools := map[string]bool{}
	for _, record := range r.records {
		for key, page := range record.pages {
			relevant := page.hasDenials || !onlyDenied || r.question.Pool != ""
			if relevant && !pools[key.pool] && r.wantsPage([]byte(key.pool), []byte(page.products), key.kind) {
				pools[key.pool] = true
			}
		}
	}
	for i, pool := range slices.Sorted(maps.Keys(pools)) {
		r.percent = max(r.percent, 100*i/len(pools))
		if err := visit(pool); err != nil {
			return err
		}
	}
	return nil
}

// visitEvents visits the events of a pool that the user may see.
func (r *dayReader) visitEvents(pool string, visit func(*Event)) (err error) {
	isVisible := func(p *fsmpb.Pool, at time.Time) bool { return r.source.Covers == nil || r.source.Covers(p, at) }
	pageDecoder := decoder{pool: pool}
	key := pageKey{pool, r.kind}
	site := ""
	visible := isVisible(&fsmpb.Pool{Name: pool}, r.start)
	for i := 0; i < len(r.records) && err == nil; i++ {
		if err := r.loadPage(i, key); err != nil {
			return err
		}
		err = pageDecoder.decode(r.buffer, r.records[i].date, func(event *Event) {
			if event.Kind == Defined {
				site = event.definition.Pool.Site
				visible = isVisible(event.definition.Pool, event.At)
			}
			event.Site = site
			r.poolFound = r.poolFound || visible
			// Ends are always passed on, or a lease would last for ever once its pool is no longer visible.
			if visible || event.Kind == Returned || event.Kind == Dequeued {
				visit(event)
			}
		})
		err = cmp.Or(err, r.yield())
	}
	return err
}

// loadPage reads a page of the i-th record into the buffer. If the record is damaged, it is rebuilt from the audit
// entries.
func (r *dayReader) loadPage(i int, key pageKey) (err error) {
	record := r.records[i]
	if r.buffer, err = record.readPage(key, r.buffer[:0]); err == nil {
		return nil
	}
	rebuilt, buildErr := r.buildRecords(record.date, record.date.Add(day))
	if buildErr != nil || len(rebuilt) == 0 {
		return cmp.Or(buildErr, err)
	}
	record.close()
	r.records[i] = rebuilt[0]
	r.buffer, err = rebuilt[0].readPage(key, nil)
	return err
}
