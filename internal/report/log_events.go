package report

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/internal/monitor/serverlog"
)

// logPlayer keeps track of who has a feature's seats, and passes its entries on as events.
type logPlayer struct {
	*loggedFeature
	size uint64
	// visit is nil if only the entries are wanted.
	visit func(*Event)
	// visitEntry, if set, is called after an entry's events, with the seats in use.
	visitEntry func(e serverlog.Entry, used uint64)

	held      map[uint32]loggedHolding
	groups    map[serverlog.Holder]sessionGroup
	used      uint64
	lastLease uint64
	unmatched int
	// stuck is the most checkouts that had lasted for stuckAfter when the daemon restarted or the log ended.
	stuck uint64
	asks  map[askKey]*fsmpb.Checkout
	// event is reused, because there can be millions.
	event Event
}

// stuckAfter is how long a checkout that never ends must have lasted to suggest that its check-in is missing.
const stuckAfter = 14 * day

// loggedHolding is what one user has on one host.
type loggedHolding struct {
	// checkouts has the oldest first.
	checkouts []heldSeats
	// since[i] is since when there have always been more than i checkouts.
	since []int64
}

type heldSeats struct{ lease, seats uint64 }

type askKey struct {
	holder uint32
	seats  uint64
	queue  bool
}

var noLeaseDetails = new(fsmpb.LeaseRecord)

// play visits the events up to a time. The feature is stale during the gaps in its daemon's log.
func (p *logPlayer) play(until time.Time) {
	p.held = map[uint32]loggedHolding{}
	p.asks = map[askKey]*fsmpb.Checkout{}
	p.groups = map[serverlog.Holder]sessionGroup{}
	indexes := p.entries
	if len(indexes) > 0 && len(p.daemon.starts) > 0 {
		indexes = slices.Concat(indexes, p.daemon.starts)
		slices.Sort(indexes)
	}
	for i, period := range p.daemon.periods {
		if period.From > until.Unix() {
			return
		}
		p.define(period.From, false)
		for len(indexes) > 0 && p.log.Entries[indexes[0]].At <= min(period.Until, until.Unix()) {
			p.take(p.log.Entries[indexes[0]])
			indexes = indexes[1:]
		}
		p.countStuck(min(period.Until, until.Unix()))
		if i+1 < len(p.daemon.periods) && period.Until < until.Unix() {
			p.freeAll(period.Until)
			p.define(period.Until, true)
		}
	}
}

func (p *logPlayer) emit(at int64, e Event) {
	if p.visit == nil {
		return
	}
	p.event = e
	p.event.At = time.Unix(at, 0).UTC()
	p.event.Pool = p.Feature
	p.event.Product = p.Feature
	if e.ask != nil {
		p.event.User = e.ask.User
		p.event.Client = e.ask.Client
	}
	p.visit(&p.event)
}

func (p *logPlayer) define(at int64, stale bool) {
	watch := &fsmpb.Watch{Reserved: p.reserved, Logged: true, Stale: stale}
	p.emit(at, Event{Kind: Defined, definition: serverPool(p.Feature, p.Feature, p.size, watch)})
}

func (p *logPlayer) askOf(holder uint32, seats uint64, queue bool) *fsmpb.Checkout {
	if p.visit == nil {
		return nil
	}
	key := askKey{holder, seats, queue}
	if p.asks[key] == nil {
		who := p.log.Holders[holder]
		p.asks[key] = &fsmpb.Checkout{Product: p.Feature, User: lower(who.User), Client: who.Host, Count: seats, Queue: queue}
	}
	return p.asks[key]
}

func (p *logPlayer) take(e serverlog.Entry) {
	if e.Kind == serverlog.Started {
		p.countStuck(e.At)
		p.freeAll(e.At)
		return
	}
	switch count := uint64(e.Seats); e.Kind {
	case serverlog.Out, serverlog.Added:
		holder, seats := p.share(e)
		p.checkOut(e.At, holder, seats)
	case serverlog.In:
		holder, seats := p.share(e)
		p.checkIn(e.At, holder, seats)
	default:
		seen, code := monitoring.LoggedRequest(e.Kind.Name())
		kind := loggedKinds[seen]
		p.emit(e.At, Event{Kind: kind, Code: code, ask: p.askOf(e.Holder, count, kind != Denied)})
	}
	if p.visitEntry != nil {
		p.visitEntry(e, p.used)
	}
}

func (p *logPlayer) checkOut(at int64, holder uint32, seats uint64) {
	if seats == 0 {
		return
	}
	p.lastLease++
	p.used += seats
	h := p.held[holder]
	p.held[holder] = loggedHolding{append(h.checkouts, heldSeats{p.lastLease, seats}), append(h.since, at)}
	p.emit(at, Event{Kind: Taken, Seats: int64(seats & math.MaxUint32)})
	p.emit(at, Event{Kind: Granted, Lease: p.lastLease, ask: p.askOf(holder, seats, false), lease: noLeaseDetails})
}

// checkIn frees at most as many seats as the holder has. It prefers a checkout of that size, and else the oldest.
func (p *logPlayer) checkIn(at int64, holder uint32, seats uint64) {
	const searchLimit = 64
	held := p.held[holder].checkouts
	since := p.held[holder].since
	sameSize := func(x heldSeats) bool { return x.seats == seats }
	if i := slices.IndexFunc(held[:min(len(held), searchLimit)], sameSize); i > 0 {
		found := held[i]
		copy(held[1:], held[:i])
		held[0] = found
	}
	var kept uint64
	for ; seats > 0 && len(held) > 0; held = held[1:] {
		p.free(at, held[0])
		kept = less(held[0].seats, seats)
		seats = less(seats, held[0].seats)
	}
	p.held[holder] = loggedHolding{held, since[:len(held)]}
	if len(held) == 0 {
		delete(p.held, holder)
	}
	if seats > 0 {
		p.unmatched++
	}
	// If only a part of a checkout was returned, the rest continues as a new one.
	p.checkOut(at, holder, kept)
}

func (p *logPlayer) free(at int64, x heldSeats) {
	p.used -= x.seats
	p.emit(at, Event{Kind: Taken, Seats: -int64(x.seats & math.MaxUint32)})
	p.emit(at, Event{Kind: Returned, Lease: x.lease})
}

func (p *logPlayer) freeAll(at int64) {
	for _, held := range p.held {
		for _, x := range held.checkouts {
			p.free(at, x)
		}
	}
	clear(p.held)
	clear(p.groups)
}

func (p *logPlayer) countStuck(at int64) {
	if at < p.year.From.Unix() {
		return
	}
	var stuck uint64
	for _, held := range p.held {
		for _, since := range held.since {
			stuck += one(at-since > int64(stuckAfter/time.Second))
		}
	}
	p.stuck = max(p.stuck, stuck)
}
