package logreport

import (
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/monitor/serverlog"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/recommend"
)

// logPlayer converts the entries of one feature into the events of a pool. The log has no lease ids, so the player
// tracks who has seats, to match check-ins with checkouts.
type logPlayer struct {
	*loggedFeature
	poolSize uint64
	// everybodyWaits makes every checkout willing to queue.
	everybodyWaits bool
	// visitEvent receives each event. If it is nil, the player builds no events.
	visitEvent func(*events.Event)
	// visitEntry, if set, is called after an entry's events, with the seats in use.
	visitEntry func(e serverlog.Entry, used uint64)

	// holdings has each holder's current checkouts, the oldest first. Its keys are indexes into log.Holders.
	holdings          map[uint32][]heldSeats
	sessions          serverlog.Sessions
	seatsInUse        uint64
	lastLeaseID       uint64
	unmatchedCheckIns int
	// maxStuckCheckouts is the most that had lasted for stuckAfter when the daemon restarted or the log ended.
	maxStuckCheckouts uint64
	checkoutCache     map[checkoutKey]*fsmpb.Checkout
	// reusedEvent saves millions of allocations.
	reusedEvent events.Event
}

// stuckAfter is how long a checkout that never ends must have lasted to suggest that its check-in is missing.
const stuckAfter = 14 * core.Day

type heldSeats struct {
	lease, seats uint64
	since        int64
}

type checkoutKey struct {
	holder uint32
	seats  uint64
	queue  bool
}

var noLeaseDetails = new(fsmpb.LeaseRecord)

// play visits the events of the period. In the gaps between the daemon's logged periods the usage is unknown, so all
// seats are released and the pool is marked as stale.
func (p *logPlayer) play() {
	last := p.until.Unix() - 1
	p.holdings = map[uint32][]heldSeats{}
	p.checkoutCache = map[checkoutKey]*fsmpb.Checkout{}
	p.sessions = serverlog.Sessions{}
	pending := p.entryIndexes
	if len(pending) > 0 && len(p.daemon.startIndexes) > 0 {
		pending = slices.Concat(pending, p.daemon.startIndexes)
		slices.Sort(pending)
	}
	for i, period := range p.daemon.loggedPeriods {
		if period.From > last {
			return
		}
		p.emitDefinition(period.From, &fsmpb.Watch{Reserved: p.idleReservedSeats, Logged: true})
		end := min(period.Until, last)
		for len(pending) > 0 && p.log.Entries[pending[0]].At <= end {
			p.playEntry(p.log.Entries[pending[0]])
			pending = pending[1:]
		}
		p.updateMaxStuck(end)
		if i+1 < len(p.daemon.loggedPeriods) && period.Until < last {
			p.releaseAll(period.Until)
			p.emitDefinition(period.Until, &fsmpb.Watch{Reserved: p.idleReservedSeats, Logged: true, Stale: true})
		}
	}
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
		if !p.everybodyWaits { // or a classroom that queues from many hosts would pass for a compute farm
			p.reusedEvent.Host = event.Checkout.Client
		}
	}
	p.visitEvent(&p.reusedEvent)
}

func (p *logPlayer) emitDefinition(at int64, watch *fsmpb.Watch) {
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
			User:    plain.Lower(who.User),
			Client:  who.Host,
			Count:   seats,
			Queue:   queue || p.everybodyWaits,
		}
	}
	return p.checkoutCache[key]
}

// playEntry emits the events of one entry. Sessions that share seats count as one holder.
func (p *logPlayer) playEntry(entry serverlog.Entry) {
	switch entry.Kind {
	case serverlog.DaemonStarted: // a restart ends all checkouts
		p.updateMaxStuck(entry.At)
		p.releaseAll(entry.At)
		return
	case serverlog.Checkout, serverlog.SeatsAdded:
		holder, seats := p.sessions.Apply(entry, p.log.Holders[entry.HolderIndex], p.sharingRule)
		p.checkOut(entry.At, holder, seats)
	case serverlog.CheckIn:
		holder, seats := p.sessions.Apply(entry, p.log.Holders[entry.HolderIndex], p.sharingRule)
		p.checkIn(entry.At, holder, seats)
	default:
		// The request got no seat: it was denied, or it joined or left the queue.
		seatEvent, code := monitoring.LoggedRequest(entry.Kind.Name())
		kind := events.KindBySeatEvent[seatEvent]
		p.emit(entry.At, events.Event{
			Kind:     kind,
			Reason:   code,
			Checkout: p.checkoutFor(entry.HolderIndex, uint64(entry.Seats), kind != events.Denied),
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
	p.holdings[holder] = append(p.holdings[holder], heldSeats{p.lastLeaseID, seats, at})
	p.emit(at, events.Event{Kind: events.UsageChanged, Seats: core.SignedDiff(seats, 0)})
	p.emit(at, events.Event{
		Kind:        events.Granted,
		LeaseID:     p.lastLeaseID,
		Checkout:    p.checkoutFor(holder, seats, false),
		LeaseRecord: noLeaseDetails,
	})
}

// checkIn frees at most as many seats as the holder has. The log doesn't say which checkout ends. checkIn prefers one
// of that size: the oldest of the last 8 hours, or else the latest, so that a session left open stays one long session.
func (p *logPlayer) checkIn(at int64, holder uint32, seats uint64) {
	const searchLimit, workdaySeconds = 64, 8 * 3600
	held := p.holdings[holder]
	var released uint64
	for released < seats && len(held) > 0 {
		chosen := len(held) - 1
		for i := chosen; i >= max(0, len(held)-searchLimit); i-- {
			if held[i].seats == seats && (at-held[i].since <= workdaySeconds || held[chosen].seats != seats) {
				chosen = i
			}
		}
		p.release(at, held[chosen])
		released += held[chosen].seats
		held = slices.Delete(held, chosen, chosen+1)
	}
	p.holdings[holder] = held
	if len(held) == 0 {
		delete(p.holdings, holder)
	}
	switch {
	case released < seats:
		p.unmatchedCheckIns++
	case released > seats:
		// Only a part of the last checkout was checked in. The rest continues as a new checkout.
		p.checkOut(at, holder, released-seats)
	}
}

func (p *logPlayer) release(at int64, checkout heldSeats) {
	p.seatsInUse -= checkout.seats
	p.emit(at, events.Event{Kind: events.UsageChanged, Seats: core.SignedDiff(0, checkout.seats)})
	p.emit(at, events.Event{Kind: events.Released, LeaseID: checkout.lease})
}

func (p *logPlayer) releaseAll(at int64) {
	for _, held := range p.holdings {
		for _, checkout := range held {
			p.release(at, checkout)
		}
	}
	clear(p.holdings)
	clear(p.sessions)
}

func (p *logPlayer) updateMaxStuck(at int64) {
	if at < p.lastYear.From.Unix() {
		return // only the year on which the recommendation is based matters
	}
	var stuck uint64
	for _, held := range p.holdings {
		for _, checkout := range held {
			stuck += core.OneIf(at-checkout.since > int64(stuckAfter/time.Second))
		}
	}
	p.maxStuckCheckouts = max(p.maxStuckCheckouts, stuck)
}
