package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
)

// sheetBuilder turns the ledger's events into a sheet for each day.
type sheetBuilder struct {
	*reading
	// day is the one that is open; it is zero before the reading's time. after is a row before its first.
	day   time.Time
	after uint64
	// row is one at or before that of the last event.
	row   uint64
	pools map[string]*poolDay
	full  func(*sheet) error
	err   error
}

// poolDay has a pool's events of the open day, and what the next day must begin with.
type poolDay struct {
	defined         *Event
	leases, tickets map[uint64]*Event
	accounts        map[account]*balance
	written         [pageKinds][]byte
	// products are the products that occur in the events. denied is true if a request got no seat at once.
	products map[string]bool
	denied   bool
}

// account has its groups in one string, so that it can be the key of a map.
type account struct{ product, user, costCentre, groups string }

const groupSeparator = "\n"

// balance is an account's seats in use, and its seat time up to a moment.
type balance struct {
	seats, ms int64
	at        time.Time
}

// newSheetBuilder begins at the reading's time. It passes each day that ends to full.
func (r *reading) newSheetBuilder(full func(*sheet) error) (*sheetBuilder, error) {
	err := r.begin(r.q.From)
	return &sheetBuilder{reading: r, row: r.after, pools: map[string]*poolDay{}, full: full}, err
}

// follow processes the rows that it has not seen yet.
func (sb *sheetBuilder) follow() error {
	err := sb.read(sb.take)
	if err == nil {
		sb.advance(sb.Until)
	}
	return cmp.Or(err, sb.err)
}

func (sb *sheetBuilder) take(e *Event) {
	if e.Pool == "" || cmp.Or(sb.q.Pool, e.Pool) != e.Pool || !sb.source.own.has([]byte(e.Pool)) {
		return
	}
	sb.advance(sb.ledger.End)
	sb.row = max(sb.ledger.Last, 1) - 1
	p := sb.pools[e.Pool]
	if p == nil {
		p = &poolDay{
			leases:   map[uint64]*Event{},
			tickets:  map[uint64]*Event{},
			accounts: map[account]*balance{},
			products: map[string]bool{},
		}
		sb.pools[e.Pool] = p
	}
	switch e.Kind {
	case Taken:
		sb.book(p, e)
		return
	case Defined:
		// The pool may have a new owner, so the seat time so far is written before the new definition.
		p.written[seatTime] = sb.seatTime(p, e.At)
		p.defined = e
		p.clearAccounts()
	case Granted:
		p.leases[e.Lease] = e
	case Returned:
		delete(p.leases, e.Lease)
	case Queued, Moved:
		e = e.asQueued()
		p.tickets[e.Ticket] = e
	case Dequeued:
		delete(p.tickets, e.Ticket)
	default:
	}
	if !sb.day.IsZero() {
		p.write(sb.day, e)
	}
}

func (p *poolDay) write(date time.Time, e *Event) {
	p.written[requests] = appendEvent(p.written[requests], date, e)
	p.products[e.Product] = true
	p.denied = p.denied || e.Code != ""
	if e.Kind == Defined {
		p.written[seatTime] = appendEvent(p.written[seatTime], date, e)
		p.products[e.definition.Stock.GetUnits()] = true
		for _, x := range e.definition.Pool.Products {
			p.products[x.Name] = true
		}
	}
}

func (sb *sheetBuilder) book(p *poolDay, e *Event) {
	groups := e.Groups
	if len(groups) > 1 {
		groups = slices.Compact(slices.Sorted(slices.Values(groups)))
	}
	key := account{e.Product, e.User, e.CostCentre, strings.Join(groups, groupSeparator)}
	if p.accounts[key] == nil {
		p.accounts[key] = new(balance)
	}
	sb.count(p.accounts[key], e.At)
	p.accounts[key].seats += e.Seats
	p.accounts[key].ms += int64(e.earlierMs) //nolint:gosec // G115: it is far below 2^63
}

// count adds an account's seat time up to a moment, without the times of which rows are missing.
func (sb *sheetBuilder) count(x *balance, until time.Time) {
	from := later(x.at, sb.From)
	x.at = later(x.at, until)
	if x.seats <= 0 || !until.After(from) {
		return
	}
	ms := until.UnixMilli() - from.UnixMilli()
	for _, gap := range sb.unknown {
		overlapStart := max(gap[0].UnixMilli(), from.UnixMilli())
		overlapEnd := min(gap[1].UnixMilli(), until.UnixMilli())
		ms -= max(0, overlapEnd-overlapStart)
	}
	x.ms += x.seats * max(ms, 0)
}

// seatTime returns a pool's page of that kind, with the time of its accounts up to a moment.
func (sb *sheetBuilder) seatTime(p *poolDay, until time.Time) []byte {
	page := slices.Clone(p.written[seatTime])
	for key, x := range p.accounts {
		sb.count(x, until)
		if x.ms > 0 {
			ask := &fsmpb.Checkout{
				Product:    key.product,
				User:       key.user,
				CostCentre: key.costCentre,
				Groups:     strings.Split(key.groups, groupSeparator),
			}
			page = appendEvent(page, sb.day, &Event{Kind: used, At: sb.day, Seats: x.ms, ask: ask})
			p.products[key.product] = true
		}
	}
	return page
}

func (p *poolDay) clearAccounts() {
	for key, x := range p.accounts {
		x.ms = 0
		if x.seats == 0 {
			delete(p.accounts, key)
		}
	}
}

// advance closes the days that end by a moment.
func (sb *sheetBuilder) advance(now time.Time) {
	if sb.day.IsZero() && !now.Before(sb.From) {
		sb.open(sb.From)
	}
	for end := sb.day.Add(day); !sb.day.IsZero() && !now.Before(end) && sb.err == nil; end = end.Add(day) {
		// Years can lie between two rows.
		sb.err = cmp.Or(sb.full(sb.sheet(end, nil)), sb.yield())
		sb.open(end)
	}
}

// open begins a day with the pools, leases and tickets that there are, so that each sheet can be read alone.
func (sb *sheetBuilder) open(at time.Time) {
	sb.day = at.Truncate(day)
	sb.after = sb.row
	for name, p := range sb.pools {
		p.clearAccounts()
		p.written = [pageKinds][]byte{}
		p.products = map[string]bool{}
		p.denied = false
		if p.defined != nil && !p.defined.deleted {
			p.write(sb.day, &Event{Kind: Defined, At: at, definition: p.defined.definition})
		} else if len(p.leases)+len(p.tickets)+len(p.accounts) == 0 {
			delete(sb.pools, name)
		}
		for _, out := range []map[uint64]*Event{p.leases, p.tickets} {
			for _, id := range slices.Sorted(maps.Keys(out)) {
				p.write(sb.day, out[id])
			}
		}
	}
}

// sheet returns the open day up to a moment. It has the pages that a book wants, or all if that is nil.
func (sb *sheetBuilder) sheet(until time.Time, b *book) *sheet {
	x := &sheet{day: sb.day, after: sb.after, pages: map[pageOf]page{}}
	x.unusual = slices.ContainsFunc(sb.remarks, func(r remark) bool { return r.overlaps(sb.day, until) })
	var own ownPools
	if b != nil {
		own = b.source.own
	}
	for name, p := range among(own, sb.pools) {
		if b != nil && b.q.Product != "" && !p.products[b.q.Product] {
			continue
		}
		pages := [pageKinds][]byte{requests: p.written[requests], seatTime: sb.seatTime(p, until)}
		for kind, events := range pages {
			products := " " + strings.Join(slices.Sorted(maps.Keys(p.products)), " ") + " "
			x.pages[pageOf{name, kind}] = page{products: products, denied: p.denied, packed: pack(events)}
		}
	}
	return x
}
