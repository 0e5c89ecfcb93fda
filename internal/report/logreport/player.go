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
	poolSize uint64
	// visitEvent receives each event. If it is nil, the player builds no events.
	visitEvent func(*events.Event)
	// visitEntry, if set, is called after an entry's events, with the seats in use.
	visitEntry func(e serverlog.Entry, used uint64)

	// holdings has the current checkouts of each holder. A holder is a user on a host, given as an index into
	// log.Holders.
	holdings map[uint32]loggedHolding
	// sessionGroups has the sessions that share their seats, such as all sessions of one user if the license allows
	// that.
	sessionGroups     map[serverlog.Holder]sessionGroup
	seatsInUse        uint64
	lastLeaseID       uint64
	unmatchedCheckIns int
	// maxStuckCheckouts is the most checkouts that had lasted for stuckAfter when the daemon restarted or the log
	// ended.
	maxStuckCheckouts uint64
	checkoutCache     map[checkoutKey]*fsmpb.Checkout
	// reusedEvent saves millions of allocations.
	reusedEvent events.Event
}

// stuckAfter is how long a checkout that never ends must have lasted to suggest that its check-in is missing.
const stuckAfter = 14 * calc.Day

// loggedHolding is what one user has on one host.
type loggedHolding struct {
	// checkouts has the oldest first.
	checkouts []heldSeats
	// since[0] is the time since which the holder has always had at least one checkout, since[1] at least two, and so
	// on. The log doesn't say which checkout a check-in ends, so updateMaxStuck uses these times.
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
	p.holdings = map[uint32]loggedHolding{}
	p.checkoutCache = map[checkoutKey]*fsmpb.Checkout{}
	p.sessionGroups = map[serverlog.Holder]sessionGroup{}
	pending := p.entriesWithRestarts()
	for i, period := range p.daemon.loggedPeriods {
		if period.From > until.Unix() {
			return
		}
		p.emitDefinition(period.From, poolUpToDate)
		end := min(period.Until, until.Unix())
		for len(pending) > 0 && p.log.Entries[pending[0]].At <= end {
			p.playEntry(p.log.Entries[pending[0]])
			pending = pending[1:]
		}
		p.updateMaxStuck(end)
		gapFollows := i+1 < len(p.daemon.loggedPeriods) && period.Until < until.Unix()
		if gapFollows {
			p.releaseAll(period.Until)
			p.emitDefinition(period.Until, poolStale)
		}
	}
}

// entriesWithRestarts returns the sorted indexes in log.Entries of the feature's entries and of its daemon's starts.
func (p *logPlayer) entriesWithRestarts() []uint32 {
	if len(p.entryIndexes) == 0 || len(p.daemon.startIndexes) == 0 {
		return p.entryIndexes
	}
	indexes := slices.Concat(p.entryIndexes, p.daemon.startIndexes)
	slices.Sort(indexes)
	return indexes
}

func (p *logPlayer) emit(at int64, event events.Event) {
	if p.visitEvent == nil {
		return
	}
	p.reusedEvent = event
	p.reusedEvent.At = time.Unix(at, 0).UTC()
	p.reusedEvent.Pool = p.Feature
	p.reusedEvent.Product = p.Feature
	if event.Checkout != nil {
		p.reusedEvent.User = event.Checkout.User
		p.reusedEvent.Host = event.Checkout.Client
	}
	p.visitEvent(&p.reusedEvent)
}

// The values for the argument stale of emitDefinition.
const (
	poolUpToDate = false
	poolStale    = true
)

// emitDefinition emits the event that defines the feature as a monitored pool.
func (p *logPlayer) emitDefinition(at int64, stale bool) {
	watch := &fsmpb.Watch{Reserved: p.idleReservedSeats, Logged: true, Stale: stale}
	p.emit(at, events.Event{
		Kind:       events.PoolDefined,
		Definition: recommend.MonitoredPoolDefinition(p.Feature, p.Feature, p.poolSize, watch),
	})
}

// checkoutFor returns the checkout for an event. Equal checkouts share one message, to save memory.
func (p *logPlayer) checkoutFor(holder uint32, seats uint64, queue bool) *fsmpb.Checkout {
	if p.visitEvent == nil {
		return nil
	}
	key := checkoutKey{holder, seats, queue}
	if p.checkoutCache[key] == nil {
		who := p.log.Holders[holder]
		p.checkoutCache[key] = &fsmpb.Checkout{
			Product: p.Feature,
			User:    events.LowerUser(who.User),
			Client:  who.Host,
			Count:   seats,
			Queue:   queue,
		}
	}
	return p.checkoutCache[key]
}

// playEntry emits the events of one entry. Sessions that share seats count as one holder, so applySharing first works
// out who that holder is, and how many seats the entry really takes or frees.
func (p *logPlayer) playEntry(entry serverlog.Entry) {
	if entry.Kind == serverlog.DaemonStarted {
		// The daemon has restarted, which ends all checkouts.
		p.updateMaxStuck(entry.At)
		p.releaseAll(entry.At)
		return
	}
	switch entry.Kind {
	case serverlog.Checkout, serverlog.SeatsAdded:
		holder, seats := p.applySharing(entry)
		p.checkOut(entry.At, holder, seats)
	case serverlog.CheckIn:
		holder, seats := p.applySharing(entry)
		p.checkIn(entry.At, holder, seats)
	default:
		// The request got no seat: it was denied, or it joined or left the queue.
		seatEvent, code := monitoring.LoggedRequest(entry.Kind.Name())
		kind := events.KindBySeatEvent[seatEvent]
		queued := kind != events.Denied
		p.emit(entry.At, events.Event{
			Kind:     kind,
			Reason:   code,
			Checkout: p.checkoutFor(entry.HolderIndex, uint64(entry.Seats), queued),
		})
	}
	if p.visitEntry != nil {
		p.visitEntry(entry, p.seatsInUse)
	}
}

func (p *logPlayer) checkOut(at int64, holder uint32, seats uint64) {
	if seats == 0 {
		return
	}
	p.lastLeaseID++
	p.seatsInUse += seats
	holding := p.holdings[holder]
	holding.checkouts = append(holding.checkouts, heldSeats{p.lastLeaseID, seats})
	holding.since = append(holding.since, at)
	p.holdings[holder] = holding
	p.emit(at, events.Event{Kind: events.UsageChanged, Seats: signedSeatCount(seats)})
	const notQueued = false
	p.emit(at, events.Event{
		Kind:        events.Granted,
		LeaseID:     p.lastLeaseID,
		Checkout:    p.checkoutFor(holder, seats, notQueued),
		LeaseRecord: noLeaseDetails,
	})
}

// checkIn frees at most as many seats as the holder has. It prefers a checkout of that size, and else the oldest.
func (p *logPlayer) checkIn(at int64, holder uint32, seats uint64) {
	holding := p.holdings[holder]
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
		delete(p.holdings, holder)
	} else {
		p.holdings[holder] = holding
	}
	switch {
	case released < seats:
		p.unmatchedCheckIns++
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
	p.seatsInUse -= checkout.seats
	p.emit(at, events.Event{Kind: events.UsageChanged, Seats: -signedSeatCount(checkout.seats)})
	p.emit(at, events.Event{Kind: events.Released, LeaseID: checkout.lease})
}

func (p *logPlayer) releaseAll(at int64) {
	for _, held := range p.holdings {
		for _, checkout := range held.checkouts {
			p.release(at, checkout)
		}
	}
	clear(p.holdings)
	clear(p.sessionGroups)
}

// updateMaxStuck counts the checkouts that have lasted longer than stuckAfter, and keeps the highest count.
func (p *logPlayer) updateMaxStuck(at int64) {
	if at < p.lastYear.From.Unix() {
		return // only the year on which the recommendation is based matters
	}
	var stuck uint64
	for _, held := range p.holdings {
		for _, since := range held.since {
			stuck += calc.OneIf(at-since > int64(stuckAfter/time.Second))
		}
	}
	p.maxStuckCheckouts = max(p.maxStuckCheckouts, stuck)
}
