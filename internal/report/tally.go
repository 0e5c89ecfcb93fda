package report

import (
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// change is what an Event means for the figures. It has no names of people.
type change struct {
	pool, product string
	ms            int64
	// seats and tickets are the changes in seats in use and in the length of the queue.
	seats, tickets     int64
	denials, earlierMs uint64
	definition         *fsmpb.PoolRecord
	scarce, queued     bool
	deleted            bool
}

func changeOf(e *Event) (c change, counts bool) {
	c = change{pool: e.Pool, product: e.Product, ms: e.At.UnixMilli()}
	switch e.Kind {
	case Defined:
		c.definition = e.definition
		c.deleted = e.deleted
	case Taken:
		c.seats = e.Seats
		c.earlierMs = e.earlierMs
	case Queued:
		c.tickets = 1
		c.queued = scarce(e.Code)
	case queuedThere:
		c.queued = true
	case Moved:
		c.tickets = 1
	case Dequeued:
		c.tickets = -1
	case Denied:
		c.denials = 1 + e.Repeats
		c.scarce = scarce(e.Code)
	default:
		return c, false
	}
	return c, c.pool != ""
}

// tally turns changes into Hours.
type tally struct {
	// Span chooses the pool and product. Changes before its From only set up the seats in use.
	Span
	levels Level
	// covers hides pools from the reader. It may be nil.
	covers func(*fsmpb.Pool, time.Time) bool
	visit  func(*Hour)
	// closed, if set, is called after each whole hour. Its error stops the tally and is kept in err.
	closed func(end time.Time) error
	err    error

	pools    map[string]*talliedPool
	counters map[Label]*hourCounter
	// order has the counters, the oldest first.
	order []*hourCounter
	// now is the time of the last change. end is the end of the current hour, or 0 before From.
	now, end int64
}

// hourCounter counts the current hour of one Label.
type hourCounter struct {
	Hour
	seats, tickets, at int64
	// shares is how many shares feed it, and listed how many of them still exist.
	shares, listed int
	moved          bool
	// sights counts the listed shares by their sight, and logged those whose server's log is read.
	sights [lost + 1]int
	logged int
	// watch is that of the counter's pool. It means nothing in sums.
	watch *fsmpb.Watch
}

type talliedPool struct {
	// definition has only a name if no row has defined the pool.
	definition      *fsmpb.PoolRecord
	deleted, hidden bool
	// shares are by product. The share of the whole pool is under "".
	shares map[string]*share
}

// share is what a pool, or one of its products, adds to its counters.
type share struct {
	seats, tickets int64
	size           uint64
	listed, logged bool
	sight          sight
	counters       []*hourCounter
}

func (t *tally) event(e *Event) {
	if c, counts := changeOf(e); counts {
		t.take(&c)
	}
}

// ignores reports whether a change is in another pool, or after the end of the period.
func (t *tally) ignores(c *change) bool {
	return t.Pool != "" && t.Pool != c.pool || !t.To.IsZero() && c.ms >= t.To.UnixMilli()
}

func (t *tally) take(c *change) {
	if t.ignores(c) {
		return
	}
	// A ticket from a seat snapshot was queued earlier, and doesn't count again.
	queued := c.queued && (c.ms >= t.now || c.tickets == 0)
	t.advance(c.ms)
	if c.definition != nil {
		t.define(c.pool, c.definition, c.deleted, c.ms)
		return
	}
	// The trail may begin after the pool was defined. A refusal alone doesn't prove that it exists.
	if p := t.pools[c.pool]; p == nil || p.deleted && p.definition.Pool.Contract == "" && c.denials == 0 {
		t.define(c.pool, &fsmpb.PoolRecord{Pool: &fsmpb.Pool{Name: c.pool}}, c.denials > 0, c.ms)
	}
	p := t.pools[c.pool]
	t.add(p.shares[""], c, queued)
	if p.shares[c.product] == nil && c.denials == 0 {
		p.shares[c.product] = new(share)
		t.attach(p, c.product)
	}
	if s := p.shares[c.product]; s != nil && c.product != "" {
		t.add(s, c, queued)
	}
}

func (t *tally) add(s *share, c *change, queued bool) {
	s.seats += c.seats
	s.tickets += c.tickets
	for _, m := range s.counters {
		m.move(t.now, c.seats, c.tickets)
		m.SeatMs += c.earlierMs
		m.Denials += c.denials
		if c.scarce {
			m.Scarce += c.denials
		}
		if queued {
			m.Queued++
		}
	}
}

func (m *hourCounter) move(now, seats, tickets int64) {
	m.count(now)
	m.seats += seats
	m.tickets += tickets
	m.moved = true
	m.Peak = max(m.Peak, uint64(max(m.seats, 0)))
}

func (m *hourCounter) count(until int64) {
	m.SeatMs += uint64(max(m.seats*(until-m.at), 0))
	m.WaitMs += uint64(max(m.tickets*(until-m.at), 0))
	if m.sights[granted] < m.listed {
		m.countWatched(uint64(max(until-m.at, 0)))
	}
	m.at = until
}

func (m *hourCounter) countWatched(ms uint64) {
	m.sight = max(m.sight, observed)
	if m.sights[lost] > 0 && ms > 0 {
		m.sight = lost
	}
	if m.sights[lost] == m.listed {
		m.unknownMs += ms
		return
	}
	if m.logged == m.listed-m.sights[granted] {
		m.loggedMs += ms
	}
	taken := m.seats > 0 && uint64(m.seats)+m.watch.GetReserved() >= m.Size
	if m.Level&sums == 0 && (taken || m.watch.GetNoRoom()) {
		m.fullMs += ms
	}
}

// define moves a pool's seats to the counters of its new definition.
func (t *tally) define(name string, d *fsmpb.PoolRecord, deleted bool, ms int64) {
	if t.pools == nil {
		t.pools = map[string]*talliedPool{}
		t.counters = map[Label]*hourCounter{}
	}
	p := t.pools[name]
	if p == nil {
		p = &talliedPool{shares: map[string]*share{"": {}}}
		t.pools[name] = p
	}
	for _, s := range p.shares {
		t.detach(s)
	}
	p.definition = d
	p.deleted = deleted
	p.hidden = t.covers != nil && !t.covers(d.Pool, timeOf(ms))
	for _, x := range d.Pool.Products {
		if p.shares[x.Name] == nil {
			p.shares[x.Name] = new(share)
		}
	}
	for _, product := range slices.Sorted(maps.Keys(p.shares)) {
		t.attach(p, product)
	}
}

func (t *tally) attach(p *talliedPool, product string) {
	d := p.definition.Pool
	s := p.shares[product]
	isProduct := func(x *fsmpb.PoolProduct) bool { return x.Name == product }
	has := product == "" || d.Contract == "" || slices.ContainsFunc(d.Products, isProduct)
	s.size = seats.UsableSeats(d, product)
	if p.definition.Watch != nil {
		// The product's cap doesn't apply to the users of a monitored server.
		s.size = d.Size
	}
	s.listed = has && !p.deleted
	if p.hidden || t.Product != "" && t.Product != product {
		return
	}
	for _, label := range labels(p.definition, product) {
		if t.levels&label.Level == 0 {
			continue
		}
		m := t.counter(label)
		m.move(t.now, s.seats, s.tickets)
		m.shares++
		switch {
		case label.Level&sums == 0 && has:
			m.Size = s.size
		case s.listed:
			m.Size += s.size
		}
		if s.listed {
			m.watch = p.definition.Watch
			s.sight = sightOf(p.definition)
			s.logged = m.watch.GetLogged()
			m.list(s, 1)
		}
		s.counters = append(s.counters, m)
	}
}

// list adds a share to the counter's counts, or takes it out if by is -1.
func (m *hourCounter) list(s *share, by int) {
	m.listed += by
	m.sights[s.sight] += by
	if s.logged {
		m.logged += by
	}
}

func (t *tally) detach(s *share) {
	for _, m := range s.counters {
		m.move(t.now, -s.seats, -s.tickets)
		m.shares--
		if s.listed {
			m.list(s, -1)
		}
		if s.listed && m.Level&sums != 0 {
			m.Size -= s.size
		}
	}
	s.counters = nil
}

// labels are those under which a product of a pool counts, or the whole pool if product is empty.
func labels(p *fsmpb.PoolRecord, product string) []Label {
	site := p.Pool.Site
	own := Label{Level: PerPool, Pool: p.Pool.Name, Product: product, Site: site, Contract: p.Pool.Contract, createdMs: p.CreatedMs}
	if product == "" {
		return []Label{own, {Level: PerSite, Site: site}}
	}
	own.Level = PerPoolProduct
	return []Label{own, {Level: PerProduct, Product: product}, {Level: perSiteProduct, Product: product, Site: site}}
}

func (t *tally) counter(label Label) *hourCounter {
	m := t.counters[label]
	if m == nil {
		m = &hourCounter{Hour: Hour{Label: label, From: timeOf(t.now)}, at: t.now}
		t.counters[label] = m
		t.order = append(t.order, m)
	}
	return m
}

// advance closes the hours that end at or before a time.
func (t *tally) advance(ms int64) {
	if from := t.From.UnixMilli(); t.end == 0 && ms >= from {
		if t.pools == nil {
			from = ms
		}
		t.prune()
		t.open(max(from, t.now))
	}
	for t.end != 0 && t.end <= ms && t.err == nil {
		end := t.end
		t.close(end)
		if t.closed != nil {
			t.err = t.closed(timeOf(end))
		}
	}
	t.now = max(t.now, ms)
}

// skipSilence jumps to the hour of a time without reporting the hours in between, if it is more than limit ahead.
func (t *tally) skipSilence(to time.Time, limit time.Duration) {
	if t.end != 0 && to.Sub(timeOf(t.now)) > limit {
		t.advance(t.end)
		t.open(to.Truncate(time.Hour).UnixMilli())
	} else if t.end == 0 && t.pools != nil && to.Sub(t.From) > limit {
		t.From = to.Truncate(time.Hour)
	}
}

// finish closes the last hour, which may be incomplete.
func (t *tally) finish(until time.Time) error {
	t.advance(until.UnixMilli())
	if t.end != 0 && t.err == nil {
		t.close(t.now)
	}
	return t.err
}

func (t *tally) close(at int64) {
	t.now = at
	for _, m := range t.order {
		m.count(at)
		m.To = timeOf(at)
		m.Gone = m.listed == 0
		if m.moved || m.To.After(m.From) {
			t.visit(&m.Hour)
		}
	}
	t.prune()
	t.open(at)
}

// open begins to count at a time.
func (t *tally) open(at int64) {
	t.now = at
	t.end = at - at%hourMs + hourMs
	for _, m := range t.order {
		m.Hour = Hour{Label: m.Label, From: timeOf(at), Peak: uint64(max(m.seats, 0)), Size: m.Size}
		m.at = at
		m.moved = false
	}
}

// prune forgets deleted pools and products once their last seat is free.
func (t *tally) prune() {
	if !slices.ContainsFunc(t.order, func(m *hourCounter) bool { return m.listed < max(m.shares, 1) }) {
		return
	}
	for name, p := range t.pools {
		for product, s := range p.shares {
			if !s.listed && s.seats == 0 && s.tickets == 0 {
				t.detach(s)
				delete(p.shares, product)
			}
		}
		if p.shares[""] == nil {
			for _, s := range p.shares {
				t.detach(s)
			}
			delete(t.pools, name)
		}
	}
	maps.DeleteFunc(t.counters, func(_ Label, m *hourCounter) bool { return m.shares == 0 })
	t.order = slices.DeleteFunc(t.order, func(m *hourCounter) bool { return m.shares == 0 })
}
