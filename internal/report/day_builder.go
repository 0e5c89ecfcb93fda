package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
)

// A day record stores one day's events, so that reports needn't read the audit entries again. It has two pages of
// encoded events for each pool. If Ann holds 2 seats from Monday 22:00 to Tuesday 1:00, they contain:
//
//	         RequestsPage                      SeatTimePage
//	Monday   her grant                         Ann: 4 seat-hours
//	Tuesday  her grant again, and her release  Ann: 2 seat-hours

// dayBuilder sorts the events of audit entries into one dayrecord.Record for each day.
type dayBuilder struct {
	*reportRun
	// date is the day that is being built. Reading may start before the run's period, to learn which leases and tickets
	// exist when the period begins. Until then, date is zero.
	date time.Time
	// dayStartsAfterSeq is the number of an audit entry from before the day. If a later entry erases a person, the
	// day's record must be searched for their name. Too low a number is safe.
	dayStartsAfterSeq uint64
	// seqBeforeLastEvent is such a number for the next day: 99 if the latest event came from entry 100.
	seqBeforeLastEvent uint64
	pools              map[string]*poolDay
	consumersByLogin   map[string]map[poolConsumer]bool
	groups             groupDirectory
	// laterGroups has the groups of the seat snapshot at the entry laterGroupsSeq.
	laterGroups    map[groupKey]*fsmpb.Members
	laterGroupsSeq uint64
	// finishedDays collects the days that have ended, unless onDayFinished is set to receive them.
	finishedDays  []*dayrecord.Record
	onDayFinished func(*dayrecord.Record) error
	err           error
}

// poolDay has a pool's encoded events of the current day, and the state with which the next day must start.
type poolDay struct {
	// definition has only a name, and counts as deleted, until an audit entry defines the pool.
	definition      *events.Event
	leases, tickets map[uint64]*events.Event
	consumers       map[consumer]*consumption
	meters          map[account]*meter
	reservable      map[string]map[uint64]int64 // the shares in use, by product and mask of reservations
	pages           [dayrecord.PageKindCount][]byte
	products        map[string]bool
	hasDenials      bool
}

// readNewEntries processes the audit entries that it has not seen yet. The first call starts where the run does.
func (b *dayBuilder) readNewEntries() error {
	if b.pools == nil {
		if err := b.seek(b.question.From); err != nil {
			return err
		}
		b.seqBeforeLastEvent = b.startAfterSeq
		b.pools = map[string]*poolDay{}
		b.consumersByLogin = map[string]map[poolConsumer]bool{}
		b.groups = newGroupDirectory()
		b.ledger = events.NewLedger(b.addEvent)
		b.ledger.NameNow = func(pool *fsmpb.PoolRecord, user string, since time.Time) string {
			return b.source.renamed(pool, user, since, b.ledger.LastSeq)
		}
	}
	if err := b.loadRenames(); err != nil {
		return err
	}

	err := b.readEvents(b.addEvent)
	if err == nil {
		b.advance(b.Until)
	}
	return cmp.Or(err, b.err)
}

func (b *dayBuilder) addEvent(event *events.Event) {
	switch event.Kind {
	case events.GroupChanged:
		b.advance(b.ledger.Now)
		b.changeGroup(event.Group, event.At)
	case events.PersonRenamed:
		b.advance(b.ledger.Now)
		b.renamePerson(event.Renamed, event.At)
	default:
		b.addPoolEvent(event)
	}
}

func (b *dayBuilder) addPoolEvent(event *events.Event) {
	otherPool := b.question.Pool != "" && b.question.Pool != event.Pool
	if event.Pool == "" || otherPool || !b.source.customerPools.Contains([]byte(event.Pool)) {
		return
	}
	b.advance(b.ledger.Now)
	b.seqBeforeLastEvent = core.SubOrZero(b.ledger.LastSeq, 1)
	pool := b.findOrAddPool(event.Pool)
	switch event.Kind {
	case events.UsageChanged:
		b.addUsage(pool, event)
		return
	case events.PoolDefined:
		// The pool may now belong to somebody else, so write the seat time so far under the old definition.
		pool.pages[dayrecord.SeatTimePage] = b.encodeSeatTime(pool, event.At)
		event.Definition = events.WithUsers(event.Definition, func(user string) string { return user })
		pool.definition = event
		b.restartMeters(pool, event.At)
	case events.Granted:
		pool.leases[event.LeaseID] = event
	case events.Released:
		delete(pool.leases, event.LeaseID)
	case events.Queued, events.TicketMoved:
		event = event.AsQueued() // a ticket that has moved here counts as queued in this pool
		pool.tickets[event.TicketID] = event
	case events.Dequeued:
		delete(pool.tickets, event.TicketID)
	default:
	}
	if b.periodHasBegun() {
		pool.appendToPages(b.date, event)
	}
}

func (b *dayBuilder) periodHasBegun() bool { return !b.date.IsZero() }

func (b *dayBuilder) findOrAddPool(name string) *poolDay {
	pool := b.pools[name]
	if pool == nil {
		pool = &poolDay{
			definition: &events.Event{PoolDeleted: true, Definition: &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: name}}},
			leases:     map[uint64]*events.Event{},
			tickets:    map[uint64]*events.Event{},
			consumers:  map[consumer]*consumption{},
			products:   map[string]bool{},
		}
		b.pools[name] = pool
	}
	return pool
}

func (p *poolDay) appendToPages(date time.Time, event *events.Event) {
	p.pages[dayrecord.RequestsPage] = dayrecord.AppendEvent(p.pages[dayrecord.RequestsPage], date, event)
	p.products[event.Product] = true
	p.hasDenials = p.hasDenials || event.Reason != "" && event.Kind != events.PoolDefined
	if event.Kind == events.PoolDefined {
		p.pages[dayrecord.SeatTimePage] = dayrecord.AppendEvent(p.pages[dayrecord.SeatTimePage], date, event)
		// A pool of units is also found under the product that grants them, such as "credits".
		p.products[event.Definition.Stock.GetUnits()] = true
		for _, product := range event.Definition.Pool.Products {
			p.products[product.Name] = true
		}
	}
}

// advance opens the first day once the report's period has begun, and finishes each day that has ended by now.
func (b *dayBuilder) advance(now time.Time) {
	if !b.periodHasBegun() && !now.Before(b.From) {
		b.openDay(b.From)
	}
	if !b.periodHasBegun() {
		return
	}
	for end := b.date.Add(core.Day); !now.Before(end) && b.err == nil; end = end.Add(core.Day) {
		if record := b.buildRecord(end, nil); b.onDayFinished != nil {
			b.err = b.onDayFinished(record)
		} else {
			b.finishedDays = append(b.finishedDays, record)
		}
		// Let the report pause or stop after each day, because years can lie between two audit entries.
		b.err = cmp.Or(b.err, b.reportProgress())
		b.openDay(end)
	}
}

// openDay starts a day with the current pools, leases and tickets, so that each day's record can be read alone.
func (b *dayBuilder) openDay(at time.Time) {
	b.date = at.Truncate(core.Day)
	b.dayStartsAfterSeq = b.seqBeforeLastEvent
	for name, pool := range b.pools {
		b.restartMeters(pool, at)
		pool.pages = [dayrecord.PageKindCount][]byte{}
		pool.products = map[string]bool{}
		pool.hasDenials = false
		if !pool.definition.PoolDeleted {
			pool.appendToPages(b.date, &events.Event{
				Kind:       events.PoolDefined,
				At:         at,
				Definition: pool.definition.Definition,
			})
		} else if len(pool.leases)+len(pool.tickets)+len(pool.consumers) == 0 {
			delete(b.pools, name) // the pool doesn't exist, and nothing of it is left to carry over
		}
		for _, active := range []map[uint64]*events.Event{pool.leases, pool.tickets} {
			for _, id := range slices.Sorted(maps.Keys(active)) {
				pool.appendToPages(b.date, active[id])
			}
		}
	}
}

// buildRecord returns the current day up to a moment, with the pages that reader wants, or all if reader is nil.
func (b *dayBuilder) buildRecord(until time.Time, reader *dayReader) *dayrecord.Record {
	record := &dayrecord.Record{
		Date:           b.date,
		StartsAfterSeq: b.dayStartsAfterSeq,
		HasRemarks:     slices.ContainsFunc(b.remarks, func(r core.Remark) bool { return r.Overlaps(b.date, until) }),
		Pages:          map[dayrecord.PageKey]dayrecord.Page{},
	}
	var customerPools core.CustomerPools // nil means all pools
	if reader != nil {
		customerPools = reader.source.customerPools
	}
	for name, pool := range core.OnlyPools(customerPools, b.pools) {
		products := " " + strings.Join(slices.Sorted(maps.Keys(pool.products)), " ") + " "
		for kind, encoded := range pool.pages {
			if reader != nil && !reader.wantsPage([]byte(name), []byte(products), kind) {
				continue
			}
			if kind == dayrecord.SeatTimePage {
				encoded = b.encodeSeatTime(pool, until)
			}
			record.Pages[dayrecord.PageKey{Pool: name, Kind: kind}] = dayrecord.Page{
				Products:   products,
				HasDenials: pool.hasDenials,
				Compressed: dayrecord.Compress(encoded),
			}
		}
	}
	return record
}
