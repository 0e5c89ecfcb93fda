package logreport

import (
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/recommend"
)

// logPlayer replays the log of another license server, such as FlexNet, for one feature (a licensed product). It
// converts the log's entries into the events of a licet pool, so that licet's own reports can analyse them. The log has
// no lease ids, so the player tracks who has seats, to match check-ins with checkouts.
type logPlayer struct {
	*loggedFeature
	// size is the number of seats in the pool that stands for the feature.
	size uint64
	// visit receives each event. If it is nil, the player builds no events.
	visit func(*events.Event)
	// visitEntry, if set, is called after an entry's events, with the seats in use.
	visitEntry func(e serverlog.Entry, used uint64)

	// held has the current checkouts of each holder. A holder is a user on a host, given as an index into log.Holders.
	held map[uint32]loggedHolding
	// groups has the sessions that share their seats, such as all sessions of one user if the license allows that.
	groups map[serverlog.Holder]sessionGroup
	used   uint64
	// lastLease is the id that was made up for the latest checkout.
	lastLease uint64
	// unmatched counts the check-ins for which the log has no checkout.
	unmatched int
	// stuck is the most checkouts that had lasted for stuckAfter when the daemon restarted or the log ended.
	stuck uint64
	// messages is the cache of checkoutFor.
	messages map[checkoutKey]*fsmpb.Checkout
	// event is reused, because there can be millions.
	event events.Event
}

// stuckAfter is how long a checkout that never ends must have lasted to suggest that its check-in is missing.
const stuckAfter = 14 * calc.Day

// loggedHolding is what one user has on one host.
type loggedHolding struct {
	// checkouts has the oldest first.
	checkouts []heldSeats
	// since[0] is the time since which the holder has always had at least one checkout, since[1] at least two, and so
	// on. The log doesn't say which checkout a check-in ends, so countStuck uses these times.
	since []int64
}

type heldSeats struct{ lease, seats uint64 }

type checkoutKey struct {
	holder uint32
	seats  uint64
	queue  bool
}

var noLeaseDetails = new(fsmpb.LeaseRecord)

// play visits the events up to a time. The log covers some periods of the daemon, the process that serves the feature.
// In the gaps between them the usage is unknown, so all seats are released and the pool is marked as stale.
func (p *logPlayer) play(until time.Time) {
	p.held = map[uint32]loggedHolding{}
	p.messages = map[checkoutKey]*fsmpb.Checkout{}
	p.groups = map[serverlog.Holder]sessionGroup{}
	pending := p.entriesWithRestarts()
	for i, period := range p.daemon.periods {
		if period.From > until.Unix() {
			return
		}
		p.emitDefinition(period.From, poolUpToDate)
		end := min(period.Until, until.Unix())
		for len(pending) > 0 && p.log.Entries[pending[0]].At <= end {
			p.playEntry(p.log.Entries[pending[0]])
			pending = pending[1:]
		}
		p.countStuck(end)
		gapFollows := i+1 < len(p.daemon.periods) && period.Until < until.Unix()
		if gapFollows {
			p.releaseAll(period.Until)
			p.emitDefinition(period.Until, poolStale)
		}
	}
}

// entriesWithRestarts returns the sorted indexes in log.Entries of the feature's entries and of its daemon's starts.
func (p *logPlayer) entriesWithRestarts() []uint32 {
	if len(p.entries) == 0 || len(p.daemon.starts) == 0 {
		return p.entries
	}
	indexes := slices.Concat(p.entries, p.daemon.starts)
	slices.Sort(indexes)
	return indexes
}

func (p *logPlayer) emit(at int64, event events.Event) {
	if p.visit == nil {
		return
	}
	p.event = event
	p.event.At = time.Unix(at, 0).UTC()
	p.event.Pool = p.Feature
	p.event.Product = p.Feature
	if event.Checkout != nil {
		p.event.User = event.Checkout.User
		p.event.Client = event.Checkout.Client
	}
	p.visit(&p.event)
}

// The values for the argument stale of emitDefinition.
const (
	poolUpToDate = false
	poolStale    = true
)

// emitDefinition emits the event that defines the feature as a monitored pool.
func (p *logPlayer) emitDefinition(at int64, stale bool) {
	watch := &fsmpb.Watch{Reserved: p.reserved, Logged: true, Stale: stale}
	p.emit(at, events.Event{
		Kind:       events.Defined,
		Definition: recommend.ServerPool(p.Feature, p.Feature, p.size, watch),
	})
}

// checkoutFor returns the checkout for an event. Equal checkouts share one message, to save memory.
func (p *logPlayer) checkoutFor(holder uint32, seats uint64, queue bool) *fsmpb.Checkout {
	if p.visit == nil {
		return nil
	}
	key := checkoutKey{holder, seats, queue}
	if p.messages[key] == nil {
		who := p.log.Holders[holder]
		p.messages[key] = &fsmpb.Checkout{
			Product: p.Feature,
			User:    events.LowerUser(who.User),
			Client:  who.Host,
			Count:   seats,
			Queue:   queue,
		}
	}
	return p.messages[key]
}

// playEntry emits the events of one entry. Sessions that share seats count as one holder, so applySharing first works
// out who that holder is, and how many seats the entry really takes or frees.
func (p *logPlayer) playEntry(entry serverlog.Entry) {
	if entry.Kind == serverlog.Started {
		// The daemon has restarted, which ends all checkouts.
		p.countStuck(entry.At)
		p.releaseAll(entry.At)
		return
	}
	switch entry.Kind {
	case serverlog.Out, serverlog.Added:
		holder, seats := p.applySharing(entry)
		p.checkOut(entry.At, holder, seats)
	case serverlog.In:
		holder, seats := p.applySharing(entry)
		p.checkIn(entry.At, holder, seats)
	default:
		// The request got no seat: it was denied, or it joined or left the queue.
		seatEvent, code := monitoring.LoggedRequest(entry.Kind.Name())
		kind := events.LoggedKinds[seatEvent]
		queued := kind != events.Denied
		p.emit(entry.At, events.Event{
			Kind:     kind,
			Code:     code,
			Checkout: p.checkoutFor(entry.Holder, uint64(entry.Seats), queued),
		})
	}
	if p.visitEntry != nil {
		p.visitEntry(entry, p.used)
	}
}

func (p *logPlayer) checkOut(at int64, holder uint32, seats uint64) {
	if seats == 0 {
		return
	}
	p.lastLease++
	p.used += seats
	holding := p.held[holder]
	holding.checkouts = append(holding.checkouts, heldSeats{p.lastLease, seats})
	holding.since = append(holding.since, at)
	p.held[holder] = holding
	p.emit(at, events.Event{Kind: events.UsageChanged, Seats: signedSeatCount(seats)})
	const notQueued = false
	p.emit(at, events.Event{
		Kind:        events.Granted,
		Lease:       p.lastLease,
		Checkout:    p.checkoutFor(holder, seats, notQueued),
		LeaseRecord: noLeaseDetails,
	})
}

// checkIn frees at most as many seats as the holder has. It prefers a checkout of that size, and else the oldest.
func (p *logPlayer) checkIn(at int64, holder uint32, seats uint64) {
	holding := p.held[holder]
	moveSameSizeToFront(holding.checkouts, seats)
	var released uint64
	for released < seats && len(holding.checkouts) > 0 {
		first := holding.checkouts[0]
		holding.checkouts = holding.checkouts[1:]
		p.release(at, first)
		released += first.seats
	}
	holding.since = holding.since[:len(holding.checkouts)]
	if len(holding.checkouts) == 0 {
		delete(p.held, holder)
	} else {
		p.held[holder] = holding
	}
	switch {
	case released < seats:
		p.unmatched++
	case released > seats:
		// Only a part of the last checkout was checked in. The rest continues as a new checkout.
		p.checkOut(at, holder, released-seats)
	}
}

// moveSameSizeToFront moves the oldest checkout with exactly this many seats to the front, and keeps the order of the
// others. It searches only the start of a long list.
func moveSameSizeToFront(checkouts []heldSeats, seats uint64) {
	const searchLimit = 64
	sameSize := func(c heldSeats) bool { return c.seats == seats }
	if i := slices.IndexFunc(checkouts[:min(len(checkouts), searchLimit)], sameSize); i > 0 {
		found := checkouts[i]
		copy(checkouts[1:], checkouts[:i])
		checkouts[0] = found
	}
}

// signedSeatCount converts a number of seats for an event. The mask rules out an overflow.
func signedSeatCount(seats uint64) int64 { return int64(seats & math.MaxUint32) }

func (p *logPlayer) release(at int64, checkout heldSeats) {
	p.used -= checkout.seats
	p.emit(at, events.Event{Kind: events.UsageChanged, Seats: -signedSeatCount(checkout.seats)})
	p.emit(at, events.Event{Kind: events.Returned, Lease: checkout.lease})
}

func (p *logPlayer) releaseAll(at int64) {
	for _, held := range p.held {
		for _, checkout := range held.checkouts {
			p.release(at, checkout)
		}
	}
	clear(p.held)
	clear(p.groups)
}

// countStuck counts the checkouts that have lasted longer than stuckAfter, and keeps the highest count in p.stuck.
func (p *logPlayer) countStuck(at int64) {
	if at < p.year.From.Unix() {
		return // only the year on which the recommendation is based matters
	}
	var stuck uint64
	for _, held := range p.held {
		for _, since := range held.since {
			stuck += calc.OneIf(at-since > int64(stuckAfter/time.Second))
		}
	}
	p.stuck = max(p.stuck, stuck)
}
