package report

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// A monitored pool mirrors a feature of another license server, and reports count it like any other pool. This file
// tracks what licet can't know about such a pool: its usage while its data is stale, and, without the server's log,
// the denials and short checkouts (rules O7, O8).

// sight says how licet knows of the seats in an Hour.
type sight uint64

const (
	// granted seats came from licet itself.
	granted sight = iota
	// observed means that some of the seats are another server's, and lost that some of those were stale for a while.
	observed
	lost
)

func sightOf(p *fsmpb.PoolRecord) sight {
	switch {
	case p.GetWatch() == nil:
		return granted
	case p.Watch.Stale:
		return lost
	}
	return observed
}

// watch follows the pools that an observation made, or else those that it changed. The changed ones come after the
// seats, because a pool that was stale must not count its former holders for a moment.
func (l *Ledger) watch(o *fsmpb.Outcome, made bool) {
	for _, x := range o.Watched {
		switch {
		case x.Pool == nil || made != (x.Id != 0):
		case made:
			l.define(x, false)
		default:
			next := proto.CloneOf(l.pool(x.Pool.Name).PoolRecord)
			next.Pool.Size = x.Pool.Size
			next.Watch = x.Watch
			l.define(next, l.pool(x.Pool.Name).deleted)
		}
	}
}

// beginOutside adds a lease that the other server, or an isolated node, has granted.
func (l *Ledger) beginOutside(c *fsmpb.SeatChange) {
	x := &fsmpb.LeaseStatus{EndsMs: latest, Lease: &fsmpb.LeaseRecord{
		Id: c.Lease, Pool: c.Pool, Product: c.Product, User: c.User, Client: c.Client, Count: uint64(max(c.Seats, 0)),
		SinceMs: c.SinceMs, Outside: c.Event == fsmpb.SeatEvent_SEAT_EVENT_LEASE_SEEN, CostCentre: c.CostCentre,
	}}
	if !x.Lease.Outside {
		x.EndsMs = l.End.UnixMilli()
		x.Lease.Count = 1
	}
	ask := &fsmpb.Checkout{Pool: c.Pool, Product: c.Product, User: c.User, Client: c.Client, Count: x.Lease.Count}
	l.begin(x, c.Seats, ask, 0)
}

// endOf returns when a lease ended. For one of a monitored server, its log may have an earlier time than the row.
func (l *Ledger) endOf(x *Lease, c *fsmpb.SeatChange) time.Time {
	if x != nil && x.outside && c.Cause == fsmpb.SeatCause_SEAT_CAUSE_RETURNED {
		return l.past(c.HeardMs)
	}
	return l.End
}

// loggedKinds has the kind of event for each request in a monitored server's log.
var loggedKinds = map[fsmpb.SeatEvent]Kind{
	fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN:     Denied,
	fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:   Denied,
	fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN:   queuedThere,
	fsmpb.SeatEvent_SEAT_EVENT_DEQUEUEING_SEEN: dequeuedThere,
}

func (l *Ledger) requestSeen(c *fsmpb.SeatChange) {
	kind := loggedKinds[c.Event]
	ask := &fsmpb.Checkout{
		Pool: c.Pool, Product: c.Product, User: c.User, Client: c.Client, Count: c.Asked, Queue: kind != Denied,
	}
	l.say(kind, ask, &Event{At: l.past(c.SinceMs), Code: refusals.Code(c.Lacks)})
}

// sights is what a report has met of watched pools. All its parts share one, which may be nil.
type sights struct {
	worst sight
	// inRows is true if the rows have mentioned one.
	inRows bool
	// polled is true if licet had only the status of one for some time, and not its server's log.
	polled bool
	// from and to are the first and the last hour in which one was stale.
	from, to time.Time
}

func (s *sights) meet(h *Hour) {
	if s == nil {
		return
	}
	s.worst = max(s.worst, h.sight)
	s.polled = s.polled || h.polled()
	if h.sight == lost {
		if s.from.IsZero() || h.From.Before(s.from) {
			s.from = h.From
		}
		s.to = later(s.to, h.To)
	}
}

// polled reports whether the hour has a monitored pool whose log was not read. Its events arrive later if the log is
// missed for a moment, so a part of an hour doesn't count.
func (h *Hour) polled() bool { return h.sight != granted && h.loggedMs == 0 && h.known() > 0 }

// noteWatched says which of a report's pools are watched, and what it therefore doesn't know.
func (r *reading) noteWatched() {
	seen := r.watchedServers()
	if r.sights.worst == granted && (len(seen) > 0 || r.sights.inRows) {
		// The report has not read any hourly statistics, which say when a pool was stale. It is valid without them.
		whole := &reading{source: r.source, q: r.q, percent: r.percent, sights: r.sights}
		if err := whole.hours(r.From, PerPoolProduct, func(*Hour) {}); err != nil {
			r.note("licet could not tell whether a monitored pool was stale in this period%s", r.forHost(": "+err.Error()))
		}
	}
	for _, server := range slices.Sorted(maps.Keys(seen)) {
		r.note("the pools of server %s are monitored, and were last updated at %s", server, moment(seen[server]))
	}
	if r.sights.polled {
		r.note("without its log (`licet observe --log`), licet can't see a monitored server's denials, " +
			"or seats that are checked out and in again between two observations")
	}
	if r.sights.worst == lost {
		r.note("a monitored pool was stale at times between %s and %s; its usage then is unknown, and is left out",
			moment(r.sights.from), moment(r.sights.to))
	}
}

// watchedServers returns when the servers of the report's pools were last seen. Only a node knows.
func (r *reading) watchedServers() map[string]time.Time {
	seen := map[string]time.Time{}
	if r.source.State == nil {
		return seen
	}
	for p, at := range r.source.State.Watched {
		selected := r.q.has(p.Name, p.Products[0].Name) && !p.Watch.Ignored
		if selected && (r.source.Covers == nil || r.source.Covers(p.Pool, at)) {
			seen[p.Watch.Server] = later(seen[p.Watch.Server], at)
		}
	}
	return seen
}
