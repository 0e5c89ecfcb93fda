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
	"github.com/licet/licet/internal/report/internal/calc"
)

// A day record stores one day's events, so that reports needn't read the audit entries again. For each pool, it has
// two pages of encoded events: one with the requests, and one with the time for which each account used seats.

// dayBuilder reads audit entries, and sorts their events into one dayrecord.Record for each day.
type dayBuilder struct {
	*reportRun
	// date is the day that is being built. Reading may start before the run's period, to learn which leases and tickets
	// exist when the period begins. Until then, date is zero.
	date time.Time
	// dayStartsAfter is the number of an audit entry after which a reader finds all of that day's events.
	dayStartsAfter uint64
	// lastSeq is the number of the audit entry before that of the latest event. It is the next day's dayStartsAfter.
	lastSeq uint64
	pools   map[string]*poolDay
	onDay   func(*dayrecord.Record) error
	err     error
}

// poolDay has a pool's encoded events of the current day, and the state with which the next day must start.
type poolDay struct {
	definition      *events.Event
	leases, tickets map[uint64]*events.Event
	accounts        map[account]*balance
	pages           [dayrecord.PageKinds][]byte
	// products are the products that occur in the events. hasDenials is true if a request got no seat at once.
	products   map[string]bool
	hasDenials bool
}

// account says who is charged for seat time. Its groups are joined into one string, so that it can be a map key.
type account struct{ product, user, costCentre, groups string }

const groupSeparator = "\n"

// balance is an account's seats in use, and its seat time up to a moment.
type balance struct {
	seats, seatMs int64
	countedUntil  time.Time
}

// newDayBuilder returns a builder that starts where the report does. It calls onDay with each finished day.
func (r *reportRun) newDayBuilder(onDay func(*dayrecord.Record) error) (*dayBuilder, error) {
	err := r.seek(r.question.From)
	return &dayBuilder{reportRun: r, lastSeq: r.startAfter, pools: map[string]*poolDay{}, onDay: onDay}, err
}

// readNewEntries processes the audit entries that it has not seen yet.
func (b *dayBuilder) readNewEntries() error {
	err := b.readEvents(b.addEvent)
	if err == nil {
		b.advance(b.Until)
	}
	return cmp.Or(err, b.err)
}

// addEvent updates the state of an event's pool, and adds the event to the current day.
func (b *dayBuilder) addEvent(event *events.Event) {
	otherPool := b.question.Pool != "" && b.question.Pool != event.Pool
	if event.Pool == "" || otherPool || !b.source.ownPools.Contains([]byte(event.Pool)) {
		return
	}
	// ledger.End and ledger.Last are the time and the number of the audit entry that was read last.
	b.advance(b.ledger.End)
	b.lastSeq = max(b.ledger.Last, 1) - 1 // the entry before it, or 0
	pool := b.findOrAddPool(event.Pool)
	switch event.Kind {
	case events.UsageChanged:
		b.addUsage(pool, event)
		return
	case events.Defined:
		// The pool may have a new owner, so the seat time so far is written before the new definition.
		pool.pages[dayrecord.SeatTimePage] = b.encodeSeatTime(pool, event.At)
		pool.definition = event
		pool.clearAccounts()
	case events.Granted:
		pool.leases[event.Lease] = event
	case events.Returned:
		delete(pool.leases, event.Lease)
	case events.Queued, events.Moved:
		event = event.AsQueued() // a ticket that has moved here counts as queued in this pool
		pool.tickets[event.Ticket] = event
	case events.Dequeued:
		delete(pool.tickets, event.Ticket)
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
			leases:   map[uint64]*events.Event{},
			tickets:  map[uint64]*events.Event{},
			accounts: map[account]*balance{},
			products: map[string]bool{},
		}
		b.pools[name] = pool
	}
	return pool
}

// appendToPages adds an event to the page of requests. A definition goes into both pages.
func (p *poolDay) appendToPages(date time.Time, event *events.Event) {
	p.pages[dayrecord.RequestsPage] = dayrecord.AppendEvent(p.pages[dayrecord.RequestsPage], date, event)
	p.products[event.Product] = true
	p.hasDenials = p.hasDenials || event.Code != "" // Code says why a request got no seat
	if event.Kind == events.Defined {
		p.pages[dayrecord.SeatTimePage] = dayrecord.AppendEvent(p.pages[dayrecord.SeatTimePage], date, event)
		p.products[event.Definition.Stock.GetUnits()] = true // the product that grants the pool's units, if any
		for _, product := range event.Definition.Pool.Products {
			p.products[product.Name] = true
		}
	}
}

// addUsage applies a change of usage to its account.
func (b *dayBuilder) addUsage(pool *poolDay, event *events.Event) {
	groups := event.Groups
	if len(groups) > 1 {
		groups = slices.Compact(slices.Sorted(slices.Values(groups)))
	}
	key := account{event.Product, event.User, event.CostCentre, strings.Join(groups, groupSeparator)}
	if pool.accounts[key] == nil {
		pool.accounts[key] = new(balance)
	}
	b.accumulate(pool.accounts[key], event.At)
	pool.accounts[key].seats += event.Seats
	pool.accounts[key].seatMs += int64(event.EarlierSeatMs) //nolint:gosec // G115: it is far below 2^63
}

// accumulate adds an account's seat time up to a moment, leaving out the gaps in the history.
func (b *dayBuilder) accumulate(total *balance, until time.Time) {
	from := calc.Later(total.countedUntil, b.From)
	total.countedUntil = calc.Later(total.countedUntil, until)
	if total.seats <= 0 || !until.After(from) {
		return
	}
	ms := until.UnixMilli() - from.UnixMilli()
	for _, gap := range b.gaps {
		gapStart, gapEnd := gap[0], gap[1]
		overlapStart := max(gapStart.UnixMilli(), from.UnixMilli())
		overlapEnd := min(gapEnd.UnixMilli(), until.UnixMilli())
		ms -= max(0, overlapEnd-overlapStart)
	}
	total.seatMs += total.seats * max(ms, 0)
}

// encodeSeatTime returns a pool's seat time page, with the time that its accounts have used up to a moment.
func (b *dayBuilder) encodeSeatTime(pool *poolDay, until time.Time) []byte {
	encoded := slices.Clone(pool.pages[dayrecord.SeatTimePage])
	for key, total := range pool.accounts {
		b.accumulate(total, until)
		if total.seatMs > 0 {
			checkout := &fsmpb.Checkout{
				Product:    key.product,
				User:       key.user,
				CostCentre: key.costCentre,
				Groups:     strings.Split(key.groups, groupSeparator),
			}
			encoded = dayrecord.AppendEvent(encoded, b.date, &events.Event{
				Kind:     events.SeatTimeUsed,
				At:       b.date,
				Seats:    total.seatMs, // this kind of event counts seat-milliseconds
				Checkout: checkout,
			})
			pool.products[key.product] = true
		}
	}
	return encoded
}

// clearAccounts resets the seat time of all accounts, and drops those without seats.
func (p *poolDay) clearAccounts() {
	for key, total := range p.accounts {
		total.seatMs = 0
		if total.seats == 0 {
			delete(p.accounts, key)
		}
	}
}

// advance opens the first day once the report's period has begun, and passes each day that has ended by now to onDay.
func (b *dayBuilder) advance(now time.Time) {
	if !b.periodHasBegun() && !now.Before(b.From) {
		b.openDay(b.From)
	}
	if !b.periodHasBegun() {
		return
	}
	for end := b.date.Add(calc.Day); !now.Before(end) && b.err == nil; end = end.Add(calc.Day) {
		dayErr := b.onDay(b.record(end, nil))
		// Let the report pause or stop after each day, because years can lie between two audit entries.
		yieldErr := b.yield()
		b.err = cmp.Or(dayErr, yieldErr)
		b.openDay(end)
	}
}

// openDay starts a day with the current pools, leases and tickets, so that each day's record can be read alone.
func (b *dayBuilder) openDay(at time.Time) {
	b.date = at.Truncate(calc.Day)
	b.dayStartsAfter = b.lastSeq
	for name, pool := range b.pools {
		pool.clearAccounts()
		pool.pages = [dayrecord.PageKinds][]byte{}
		pool.products = map[string]bool{}
		pool.hasDenials = false
		if pool.definition != nil && !pool.definition.Deleted {
			pool.appendToPages(b.date, &events.Event{
				Kind:       events.Defined,
				At:         at,
				Definition: pool.definition.Definition,
			})
		} else if len(pool.leases)+len(pool.tickets)+len(pool.accounts) == 0 {
			delete(b.pools, name) // the pool doesn't exist, and nothing of it is left to carry over
		}
		for _, active := range []map[uint64]*events.Event{pool.leases, pool.tickets} {
			for _, id := range slices.Sorted(maps.Keys(active)) {
				pool.appendToPages(b.date, active[id])
			}
		}
	}
}

// record returns the current day up to a moment. The record has the pages that reader wants, or all pages if reader
// is nil.
func (b *dayBuilder) record(until time.Time, reader *dayReader) *dayrecord.Record {
	record := &dayrecord.Record{
		Date:        b.date,
		StartsAfter: b.dayStartsAfter,
		Pages:       map[dayrecord.PageKey]dayrecord.Page{},
	}
	record.HasRemarks = slices.ContainsFunc(b.remarks, func(r core.Remark) bool { return r.Overlaps(b.date, until) })
	var customerPools core.CustomerPools // nil means all pools
	if reader != nil {
		customerPools = reader.source.ownPools
	}
	for name, pool := range core.OnlyPools(customerPools, b.pools) {
		if reader != nil && reader.question.Product != "" && !pool.products[reader.question.Product] {
			continue
		}
		pages := [dayrecord.PageKinds][]byte{
			dayrecord.RequestsPage: pool.pages[dayrecord.RequestsPage],
			dayrecord.SeatTimePage: b.encodeSeatTime(pool, until),
		}
		for kind, encoded := range pages {
			products := " " + strings.Join(slices.Sorted(maps.Keys(pool.products)), " ") + " "
			record.Pages[dayrecord.PageKey{Pool: name, Kind: kind}] = dayrecord.Page{
				Products:   products,
				HasDenials: pool.hasDenials,
				Compressed: dayrecord.Compress(encoded),
			}
		}
	}
	return record
}
