package report

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/replay"
)

// dayReader reads the events of a report's period pool by pool, from one kind of page. It uses the stored day
// records, and builds the missing ones from the audit entries.
type dayReader struct {
	*reportRun
	pageKind int
	// readFrom is when reading begins, which may be before the report's period.
	readFrom time.Time
	records  []*dayrecord.Record
	// day is the date of the record whose events visitEvents is visiting.
	day time.Time
	// clusterCreated is the time of audit entry 1, if the audit trail still has it.
	clusterCreated time.Time
	// productPattern is the question's product with spaces around it, as a page lists its products.
	productPattern []byte
	buffer         []byte
	sent           sentNames
}

// withDayReader calls read with a reader for one kind of page. Requests are read from a day before the report starts,
// because with a different number of seats, different people would hold them at the start.
func (r *reportRun) withDayReader(kind int, read func(*dayReader) error) error {
	trailStart, trailIsWhole, err := r.source.trailStart(r.question.To)
	if err := cmp.Or(r.seek(r.question.From), err); err != nil {
		return err
	}
	if err := r.loadRenames(); err != nil {
		return err
	}

	reader := &dayReader{
		reportRun:      r,
		sent:           sentNames{},
		pageKind:       kind,
		readFrom:       r.From,
		productPattern: []byte(" " + r.question.Product + " "),
	}
	if trailIsWhole {
		reader.clusterCreated = trailStart
	}
	if kind == dayrecord.RequestsPage {
		reader.readFrom = core.Later(r.From.Truncate(core.Day).Add(-core.Day), trailStart)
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

func (r *dayReader) wantsPage(pool, products []byte, kind int) bool {
	switch {
	case kind != r.pageKind:
		return false
	case r.question.Pool != "":
		return string(pool) == r.question.Pool
	case !r.source.customerPools.Contains(pool):
		return false
	}
	return r.question.Product == "" || bytes.Contains(products, r.productPattern)
}

// eachPool visits the pools that the report is about. A report on denials skips those in which everybody got a
// seat at once, unless the question names the pool.
func (r *dayReader) eachPool(visit func(pool string) error) error {
	pools := map[string]bool{}
	for _, record := range r.records {
		for key, page := range record.Pages {
			relevant := page.HasDenials || !r.question.readsOnlyDenied() || r.question.Pool != ""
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
	pageDecoder := dayrecord.Decoder{Pool: pool}
	key := dayrecord.PageKey{Pool: pool, Kind: r.pageKind}
	definition := &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: pool}}
	var domain person.Domain
	resolve := func(event *events.Event) { r.sent.resolve(domain, event) }
	pageDecoder.Adapt(resolve)
	visible := r.source.maySee(definition.Pool, r.readFrom)
	for i := range r.records {
		if err := r.loadPage(i, key); err != nil {
			return err
		}
		r.day = r.records[i].Date
		decodeErr := pageDecoder.Decode(r.buffer, r.records[i].Date, func(event *events.Event) {
			if event.Kind == events.PoolDefined {
				definition = event.Definition
				visible = r.source.maySee(event.Definition.Pool, event.At)
				if next := r.source.domainOf(event.Definition); next != domain {
					domain = next
					pageDecoder.Adapt(resolve)
				}
				event.Definition.Pool.LoginDomain = string(domain) // a replay has no company
			}
			event.Site = definition.Pool.Site
			// To this user, a pool exists only if it was visible at some time.
			r.poolFound = r.poolFound || visible
			// Always pass on the end of a lease or ticket, which would otherwise seem to last for ever.
			if visible || event.Kind == events.Released || event.Kind == events.Dequeued {
				visit(r.source.withLatestNames(definition, event))
			}
		})
		if err := cmp.Or(decodeErr, r.reportProgress()); err != nil {
			return err
		}
	}
	return nil
}

// loadPage reads a page of the i-th record into the buffer. It rebuilds a damaged record from the audit entries.
func (r *dayReader) loadPage(i int, key dayrecord.PageKey) (err error) {
	record := r.records[i]
	if r.buffer, err = record.ReadPage(key, r.buffer[:0]); err == nil {
		return nil
	}
	rebuilt, buildErr := r.buildRecords(record.Date, record.Date.Add(core.Day))
	if buildErr != nil || len(rebuilt) == 0 {
		return cmp.Or(buildErr, err)
	}
	record.Close()
	r.records[i] = rebuilt[0]
	r.buffer, err = rebuilt[0].ReadPage(key, nil)
	return err
}

func (r *dayReader) readDemand(pool, product string) (*replay.Demand, error) {
	demand := &replay.Demand{
		Span:        core.Span{Pool: pool, Product: product, From: r.From, To: r.question.To},
		AllowedWait: r.question.AllowedWait,
		PauseOrStop: r.reportProgress,
		StartMs:     r.readFrom.UnixMilli(),
		OnlyDenied:  r.question.readsOnlyDenied(),
		Gaps:        r.gaps,
	}
	err := r.visitEvents(pool, demand.Add)
	if record := demand.Definition; record != nil && record.Stock.GetUnits() == "" && !demand.OnlyDenied {
		key := supplyKey{pool, record.Pool.Contract, product}
		demand.GrantedSeats = r.usableSeats(key, record.Pool.Size, r.Until.Add(-time.Millisecond))
	}
	if view := r.source.State; view != nil {
		company := view.CompanyOf(view.CustomerOf(demand.Definition.GetPool().GetContract()))
		demand.MembersOf = func(name string) *fsmpb.Members {
			if group := view.FindGroup(company, name); group != nil {
				return group.Members
			}
			return nil
		}
	}
	return demand, err
}

// openRecords opens the stored records of the period, and builds those before, between and after them.
func (r *dayReader) openRecords() error {
	coveredUntil := r.readFrom // r.records has the records up to this time
	end := r.endTime(r.source.Now)
	groups := dayrecord.GroupMask(r.source.customerPools)
	for _, date := range r.source.daysWithRecord() {
		if date.Before(coveredUntil) || date.Add(core.Day).After(end) {
			continue // the day is not entirely within the period
		}
		record, err := dayrecord.Open(r.source.dayRecordPath(date), &r.buffer, groups, r.wantsPage)
		if err != nil {
			continue // the day is built from the audit entries instead
		}
		if record.HasRemarks { // their texts are only in the audit entries
			record.Close()
			continue
		}
		// Fill the gap before this day. Append the open record even after an error, so that withDayReader closes it.
		before, err := r.buildRecords(coveredUntil, date)
		r.records = append(r.records, before...)
		r.records = append(r.records, record)
		coveredUntil = date.Add(core.Day)
		r.Until = coveredUntil
		if err := cmp.Or(err, r.reportProgress()); err != nil {
			return err
		}
	}
	// The cache of the current days starts only at midnight, so the time before that comes from the cache of past
	// periods.
	midnight := core.CeilDay(coveredUntil)
	if !r.isPastEnd(midnight) && r.canCache(coveredUntil, midnight) {
		before, err := r.buildRecords(coveredUntil, midnight)
		r.records = append(r.records, before...)
		coveredUntil = midnight
		if err != nil {
			return err
		}
	}
	if !r.isPastEnd(r.source.Now) && r.source.Stats.addCurrentDays(r, coveredUntil) {
		return r.stopErr // nil, unless the report was stopped meanwhile
	}
	rest, err := r.buildRecords(coveredUntil, r.question.To)
	r.records = append(r.records, rest...)
	return err
}

// buildRecords builds the records of a period from its audit entries. A zero to means up to the last entry.
func (r *dayReader) buildRecords(from, to time.Time) (list []*dayrecord.Record, err error) {
	if !to.IsZero() && !from.Before(to) {
		return nil, nil
	}
	// The number of calls is not known in advance, so each moves the progress halfway to buildPercent: 25 %, 37 %, ...
	const buildPercent = 50
	donePercent := r.percentDone + max(buildPercent-r.percentDone, 0)/2
	span := core.Span{Pool: r.question.Pool, From: from, To: to}
	err = r.runSubreport(span, donePercent, func(part *reportRun) error {
		if r.canCache(from, to) {
			list, err = r.source.Stats.sharedDayRecords(part)
		} else {
			list, err = part.buildDayRecords(r)
		}
		r.Until = core.Later(r.Until, part.Until)
		return err
	})
	if core.IsNoEntries(err) {
		// This is no error: a report can start at a snapshot of the seats that is older than the oldest audit entry.
		return nil, nil
	}
	return list, err
}

// buildDayRecords builds the records of the run's period from the audit entries. Unless reader is nil, the
// record of an unfinished last day has only the pages that reader wants.
func (r *reportRun) buildDayRecords(reader *dayReader) ([]*dayrecord.Record, error) {
	builder := &dayBuilder{reportRun: r}
	err := builder.readNewEntries()
	// The current day is empty if reading never reached the period, or if the period ends at its midnight.
	if err == nil && builder.periodHasBegun() && !builder.date.Equal(r.question.To) {
		return append(builder.finishedDays, builder.buildRecord(r.Until, reader)), nil
	}
	return builder.finishedDays, err
}
