package client

import (
	"context"
	"log"
	"slices"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const (
	// election is longer than a cluster takes to elect a leader.
	election = 5 * time.Second
	// warnBefore is how long before the end of the partition grace period the user is warned. If the period
	// is shorter than an hour, the warning comes when a quarter is left.
	warnBefore = 15 * time.Minute
	// leastWarning is the shortest time that is worth a warning when renewals fail.
	leastWarning = 10 * time.Second
	// lastMargin bounds how much earlier than the last extension the seat is said to end.
	lastMargin = 30 * time.Second
)

// riding is the part of a Seat that keeps it working through a network partition, and informs the user.
type riding struct {
	// end is when the extensions run out, on the client's clock. It is 0 while there is no cut.
	end atomic.Int64
	// followed is true once the program has asked for the Seat's events.
	followed atomic.Bool

	// home is the nearest endpoint, or nil if it is not known. moves asks for a renewal at once,
	// such as the first one there.
	home  atomic.Pointer[string]
	moves atomic.Bool

	// Only the keep goroutine uses the rest.

	// settled is closed when keepHome has ended. It is nil until that starts.
	settled chan struct{}
	// since is when the first of the extensions in a row was asked for.
	since *time.Duration
	// site is the isolated site, and warnAt is when to warn that the seat will end.
	site   string
	warnAt time.Duration
	// announced is the last that the user heard of this outage, or 0.
	announced SeatEventKind
}

// CutUntil returns the time until which the program can keep working while a network partition
// isolates its site. It returns the zero time if there is no partition. The time is on this
// machine's clock.
func (s *Seat) CutUntil() time.Time {
	end := time.Duration(s.cut.end.Load())
	if end == 0 {
		return time.Time{}
	}
	return time.Now().Round(0).Add(end - s.c.clock())
}

// ride records an extension (rule S2). The user is notified only once the partition has lasted a
// while, because nodes also extend leases during an election.
func (s *Seat) ride(sent time.Duration, x apiv1.Renewed) {
	// RideFor counts from the answer, which can be much younger than a repeated request.
	answered := max(sent, s.c.clock()-s.c.attempt)
	end := max(answered+seconds(x.RideFor)-min(seconds(s.Lease().TTL)/margins, lastMargin), s.ends)
	if s.cut.since == nil {
		s.cut.since = &sent
	}
	if lasted := *s.cut.since + election; sent < lasted && end-sent > 4*election {
		s.due = min(s.due, lasted)
		return
	}
	if before := time.Duration(s.cut.end.Load()); before != 0 {
		// The user has been told. If the end comes nearer, so does the warning.
		s.cut.end.Store(int64(min(end, before)))
		s.cut.warnAt -= max(before-end, 0)
		return
	}
	s.cut.end.Store(int64(end))
	s.cut.site, s.cut.warnAt = x.CutOff, end-min(warnBefore, (end-s.c.clock())/4)
	s.notify(SeatCutOff, end, "A network outage has disconnected site "+x.CutOff+" from the other license servers. "+
		"Keep the program open: you can work until ")
}

// allWell records that the cluster itself has renewed the seat, or granted a new one.
func (s *Seat) allWell() {
	s.cut.since = nil
	s.cut.end.Store(0)
	if s.cut.announced != 0 {
		s.cut.announced = 0
		const message = "The license servers are reachable again. You can keep working."
		s.announce(SeatEvent{Kind: SeatAllWell, Message: message})
	}
}

// warnIfDue tells the user once that the seat will end: because the extensions run out, or because
// renewals have failed for a third of the TTL.
func (s *Seat) warnIfDue(now time.Duration) {
	end, left := time.Duration(s.cut.end.Load()), s.ends-now
	switch {
	case s.cut.announced == SeatEnding || s.idle.warned:
	case end != 0 && now >= s.cut.warnAt:
		s.notify(SeatEnding, end, "The network outage at site "+s.cut.site+" is not over yet. "+
			"Save your work: you can work only until ")
	case s.failed > 0 && left >= leastWarning && left < min(seconds(s.Lease().TTL), provenFor)/4:
		// If an extension comes after all, it is news.
		s.cut.end.Store(0)
		s.notify(SeatEnding, s.ends,
			"Your seat can't be renewed by any license server. Save your work: you can work only until ")
	}
}

// notify tells the user until when they can work. end is on the client's clock.
func (s *Seat) notify(kind SeatEventKind, end time.Duration, words string) {
	now := time.Now()
	left := max(end-s.c.clock(), 0)
	s.cut.announced = kind
	s.announce(SeatEvent{Kind: kind, Left: left, Message: words + timeOfDay(now, left) + "."})
}

func (s *Seat) announce(e SeatEvent) {
	// A program that starts during a partition needs a moment to ask for the events.
	time.AfterFunc(watchEvery, func() {
		if !s.cut.followed.Load() {
			log.Print(e.Message)
		}
	})
	s.emit(e)
}

// timeOfDay writes the time that is left ahead as a person would say it. It rounds down.
func timeOfDay(now time.Time, left time.Duration) string {
	then := now.Add(left)
	switch {
	case left < 10*time.Minute:
		return then.Format("15:04:05")
	case left < 12*time.Hour:
		return then.Format("15:04")
	}
	return then.Format("Monday 2 January, 15:04")
}

// preferCluster asks the other nodes once, after an extension. A desktop that still reaches the
// majority then notices nothing, and hears if its seat was revoked.
func (s *Seat) preferCluster(ctx context.Context, extended renewal, ask apiv1.Renewal) renewal {
	others := *s.c.current()
	others.endpoints = slices.DeleteFunc(others.Nodes(), func(e string) bool { return e == extended.answer.Endpoint })
	others.preferred = new(atomic.Pointer[string])
	others.waiting = nil
	others.oneRound = true
	if len(others.endpoints) == 0 {
		return extended
	}
	// The extension must be taken before the seat ends.
	ctx, cancel := context.WithTimeout(ctx, min(s.c.attempt, s.Left()/2))
	defer cancel()
	a, err := others.RenewWith(ctx, s.Lease().ID, ask)
	if ended(err) || err == nil && a.Value.CutOff == "" {
		s.c.preferred.Store(&others.endpoints[others.first()])
		return renewal{answer: a, err: err}
	}
	return extended
}
