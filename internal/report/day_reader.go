package report

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
)

// Reading audit entries is slow, so reports read day records, which store one day's events. For each pool, a record has
// two kinds of page: one with the requests, and one with the time for which seats were used.
//
// A reportRun is a report in the making, and its question has the user's parameters. For example:
//
//	r.question.From  10 May 14:00  the start that the user asked for
//	wholeTrail.From   1 May 09:00  where the audit trail begins
//	r.From           10 May 14:00  the report's start, the later of the two
//	readFrom          9 May 00:00  where reading begins for requests; for the other pages, it is r.From

// dayReader reads the events of a report's period pool by pool, from one kind of page. It uses the stored day
// records, and builds the missing ones from the audit entries.
type dayReader struct {
	*reportRun
	pageKind int
	// readFrom is when reading begins, which may be before the report's period.
	readFrom time.Time
	records  []*dayrecord.Record
	// clusterCreated is the time of audit entry 1, if the audit trail still has it.
	clusterCreated time.Time
	// productPattern is the question's product with spaces around it, as a page lists its products.
	productPattern []byte
	buffer         []byte
}

// withDayReader calls read with a reader for one kind of page. Requests are read from a day before the report starts,
// because with a different number of seats, different people would hold them at the start.
func (r *reportRun) withDayReader(kind int, read func(*dayReader) error) error {
	// seek sets a run's From, and startAfterSeq, the number of the audit entry after which it starts reading.
	// wholeTrail asks for no start, so its seek finds where the audit trail begins.
	wholeTrail := &reportRun{source: r.source, question: Question{Span: core.Span{To: r.question.To}}}
	if err := cmp.Or(r.seek(r.question.From), wholeTrail.seek(time.Time{})); err != nil {
		return err
	}
	reader := &dayReader{
		reportRun:      r,
		pageKind:       kind,
		readFrom:       r.From,
		productPattern: []byte(" " + r.question.Product + " "),
	}
	hasFirstEntry := wholeTrail.startAfterSeq == 0
	if hasFirstEntry {
		reader.clusterCreated = wholeTrail.From
	}
	if kind == dayrecord.RequestsPage {
		reader.readFrom = calc.Later(r.From.Truncate(calc.Day).Add(-calc.Day), wholeTrail.From)
	}
	defer func() {
		for _, record := range reader.records {
			record.Close()
		}
	}()
	if err := reader.openRecords(); err != nil {
		return err
	}
	return read(reader)
}

// wantsPage reports whether the report needs a page, given the page's entry in a record's index.
func (r *dayReader) wantsPage(pool, products []byte, kind int) bool {
	switch {
	case kind != r.pageKind:
		return false
	case r.question.Pool != "":
		return string(pool) == r.question.Pool
	case !r.source.customerPools.Contains(pool): // a hosted customer's report reads only their own pools
		return false
	}
	return r.question.Product == "" || bytes.Contains(products, r.productPattern)
}

// eachPool visits the pools that the report is about. With onlyDenied, it skips those in which everybody got a seat at
// once, unless the question names the pool.
func (r *dayReader) eachPool(onlyDenied bool, visit func(pool string) error) error {
	pools := map[string]bool{}
	for _, record := range r.records {
		for key, page := range record.Pages {
			relevant := page.HasDenials || !onlyDenied || r.question.Pool != ""
			if relevant && !pools[key.Pool] && r.wantsPage([]byte(key.Pool), []byte(page.Products), key.Kind) {
				pools[key.Pool] = true
			}
		}
	}
	for i, pool := range slices.Sorted(maps.Keys(pools)) {
		r.percentDone = max(r.percentDone, 100*i/len(pools))
		if err := visit(pool); err != nil {
			return err
		}
	}
	return nil
}

// visitEvents visits a pool's events from the times at which the user may see the pool. That depends on the pool's
// definition, such as its site, so each new definition can change it.
func (r *dayReader) visitEvents(pool string, visit func(*events.Event)) error {
	isVisible := func(p *fsmpb.Pool, at time.Time) bool {
		return r.source.MaySeePool == nil || r.source.MaySeePool(p, at)
	}
	pageDecoder := dayrecord.Decoder{Pool: pool}
	key := dayrecord.PageKey{Pool: pool, Kind: r.pageKind}
	site := ""
	visible := isVisible(&fsmpb.Pool{Name: pool}, r.readFrom)
	for i := range r.records {
		if err := r.loadPage(i, key); err != nil {
			return err
		}
		decodeErr := pageDecoder.Decode(r.buffer, r.records[i].Date, func(event *events.Event) {
			if event.Kind == events.PoolDefined {
				site = event.Definition.Pool.Site
				visible = isVisible(event.Definition.Pool, event.At)
			}
			event.Site = site
			// To this user, a pool exists only if it was visible at some time.
			r.poolFound = r.poolFound || visible
			// Always pass on the end of a lease or ticket, which would otherwise seem to last for ever.
			if visible || event.Kind == events.Released || event.Kind == events.Dequeued {
				visit(event)
			}
		})
		if err := cmp.Or(decodeErr, r.reportProgress()); err != nil {
			return err
		}
	}
	return nil
}

// loadPage reads a page of the i-th record into the buffer. If the record is damaged, it is rebuilt from the audit
// entries.
func (r *dayReader) loadPage(i int, key dayrecord.PageKey) (err error) {
	record := r.records[i]
	if r.buffer, err = record.ReadPage(key, r.buffer[:0]); err == nil {
		return nil
	}
	rebuilt, buildErr := r.buildRecords(record.Date, record.Date.Add(calc.Day))
	if buildErr != nil || len(rebuilt) == 0 {
		return cmp.Or(buildErr, err)
	}
	record.Close()
	r.records[i] = rebuilt[0]
	r.buffer, err = rebuilt[0].ReadPage(key, nil)
	return err
}

// readDemand collects the requests of a pool.
func (r *dayReader) readDemand(pool, product string, onlyDenied bool) (*replay.Demand, error) {
	demand := &replay.Demand{
		Span:        core.Span{Pool: pool, Product: product, From: r.From, To: r.question.To},
		AllowedWait: r.question.AllowedWait,
		PauseOrStop: r.reportProgress,
		StartMs:     r.readFrom.UnixMilli(),
		OnlyDenied:  onlyDenied,
		Gaps:        r.gaps,
	}
	return demand, r.visitEvents(pool, demand.Add)
}
