package report

import (
	"maps"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
)

// Reports count a watched pool like any other. This file has what they can't know of one: its use while it is stale,
// and whom its server refused (rule O7).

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
			next.Pool.Size, next.Watch = x.Pool.Size, x.Watch
			l.define(next, l.pool(x.Pool.Name).deleted)
		}
	}
}

// beginOutside adds a lease that the other server has granted.
func (l *Ledger) beginOutside(c *fsmpb.SeatChange) {
	x := &fsmpb.LeaseStatus{EndsMs: latest, Lease: &fsmpb.LeaseRecord{
		Id: c.Lease, Pool: c.Pool, Product: c.Product, User: c.User, Client: c.Client, Count: uint64(max(c.Seats, 0)),
		SinceMs: c.SinceMs, Outside: true,
	}}
	l.begin(x, c.Seats, &fsmpb.Checkout{Pool: c.Pool, Product: c.Product, User: c.User, Client: c.Client, Count: x.Lease.Count}, 0)
}

// sights is what a report has met of watched pools. All its parts share one, which may be nil.
type sights struct {
	worst sight
	// inRows is true if the rows have told of one.
	inRows bool
	// from and to are the first and the last hour in which one was stale.
	from, to time.Time
}

func (s *sights) meet(x sight, from, to time.Time) {
	if s == nil {
		return
	}
	if s.worst = max(s.worst, x); x == lost {
		if s.from.IsZero() || from.Before(s.from) {
			s.from = from
		}
		s.to = later(s.to, to)
	}
}

// noteWatched says which of a report's pools are watched, and what it therefore doesn't know.
func (r *reading) noteWatched() {
	seen := r.watchedServers()
	if r.sights.worst == granted && (len(seen) > 0 || r.sights.inRows) {
		// A report that reads rows or sheets has met no hours. Its figures hold without them.
		whole := &reading{source: r.source, q: r.q, percent: r.percent, sights: r.sights}
		if err := whole.hours(r.From, PerPoolProduct, func(*Hour) {}); err != nil {
			r.note("licet could not tell whether a monitored pool was stale in this period%s", r.forHost(": "+err.Error()))
		}
	}
	for _, server := range slices.Sorted(maps.Keys(seen)) {
		r.note("the pools of server %s are monitored, and were last updated at %s", server, moment(seen[server]))
	}
	if r.sights.worst != granted {
		r.note("licet can't see a monitored server's denials, " +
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
		e := &Event{Pool: p.Name, Product: p.Products[0].Name}
		if r.q.has(e) && (r.source.Covers == nil || r.source.Covers(p.Pool, at)) {
			seen[p.Watch.Server] = later(seen[p.Watch.Server], at)
		}
	}
	return seen
}

// often reports whether a watched pool was full on enough recent days that somebody was probably refused.
func (x *poolUse) often(until time.Time) bool {
	return x.Watched && x.FullDays >= leastShortDays && until.Sub(x.fullDays[x.FullDays-leastShortDays]) <= 8*week*day
}

// weighWatched says what the recommendation for monitored pools is based on.
func (j *judgement) weighWatched() {
	for _, x := range j.where(func(x *poolUse) bool { return x.Watched }) {
		j.because(medium, "Pool %s is monitored, and licet can't see the monitored server's denials. "+
			"The recommendation is therefore based on how long the pool was full: %s.",
			x.Pool, counted(x.fullHours(), "hour"))
		if x.unknown >= time.Hour {
			j.because(medium, "The pool's usage is unknown for %s.", counted(int(x.unknown/time.Hour), "hour"))
		}
	}
}

func (x *poolUse) fullHours() int { return int(math.Round(x.FullHours)) }

// sayFull gives the verdict on a product whose watched pools were often full.
func (j *judgement) sayFull(pools []*poolUse) {
	hours := 0
	for _, x := range pools {
		hours += x.fullHours()
	}
	j.say(Check, "%s, for about %s in total. Before you buy more, check the monitored server's log for denials.",
		wasFull(pools), counted(max(hours, 1), "hour"))
}

// nobodyLacked begins the verdict on a product for which licet refused nobody.
func (j *judgement) nobodyLacked() string {
	watched := j.where(func(x *poolUse) bool { return x.Watched })
	switch {
	case len(watched) == 0:
		return "Nobody had to wait for a seat"
	case slices.ContainsFunc(watched, func(x *poolUse) bool { return x.FullDays > 0 }):
		return "This product was rarely seen at capacity in recent weeks"
	}
	return "This product was never seen at capacity"
}
