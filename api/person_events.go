package api

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/traces"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

const (
	// maxEvents is the number of events after which a summary reads no further audit row.
	maxEvents = 20
	// maxRepeats bounds the rows behind these events, as a script may be refused every second.
	maxRepeats = 2000
	// seriesGap is the longest pause between two denials that still count as one event.
	seriesGap = time.Hour
)

// eventCollector turns a person's audit rows into events, the newest first.
type eventCollector struct {
	*summary
	traces traces.Search
	rows   int
	// pools are those of the caller's customer, or nil.
	pools []string
	// ended is set once a row was too old. series is the index at which the current run of denials
	// begins. earliest has the time of each event's first occurrence.
	ended    bool
	series   int
	earliest []time.Time
}

// addEvents reads only the blocks of the trail that have the person's name. That is little work, so
// it does not wait for the pacer.
func (x *summary) addEvents(before uint64) error {
	x.Events = []apiv1.PersonEvent{}
	collector := &eventCollector{summary: x, traces: traces.Search{Spellings: x.spellings}, pools: x.view.VisiblePoolNames()}
	scan := &auditScan{collector: collector, topic: topic{user: x.Name}}
	if collector.pools != nil {
		scan.sighted = x.Node.TrailIndex().EntriesOfUser(collector.pools, x.Name)
	}
	x.beginScan(x.call, x.view, scan, x.call.ctx.Err)
	defer scan.search.Close()
	scan.search.Expect(scan.sighted)
	scan.floor = scan.search.SeqBefore(x.Since.UnixMilli())
	if err := scan.backward(before); err != nil {
		return err
	}
	if !collector.ended && scan.begin > scan.floor+1 {
		x.Previous = scan.begin
	}
	// Rows before the node's oldest one don't count as missing, because they may have been deleted by
	// age.
	x.Incomplete = slices.ContainsFunc(scan.missing, func(r apiv1.AuditRange) bool { return r.From > scan.floor+1 })
	return nil
}

func (s *eventCollector) full() bool {
	return s.ended || len(s.Events) >= maxEvents || s.rows >= maxRepeats
}

func (s *eventCollector) take(w *trail.Write) {
	at := time.UnixMilli(s.view.ClockSetbacks().CorrectedMs(w.Seq, w.WallMs)).UTC()
	s.ended = at.Before(s.Since)
	if s.ended || s.isForeign(w) || !s.traces.MayMention(w) {
		return
	}
	s.rows++
	list, _ := subject.Decisions(w) // a row that can't be read tells nothing
	for _, d := range slices.Backward(list) {
		ask := seats.AskOf(d.Body, d.Outcome)
		if ask != nil && d.Body.GetRenew() == nil && s.concerns(ask.User, ask.Pool, at) {
			s.noteAsk(lastAsk{ask, d.Body.GetCheckout().GetChoice(), w.Actor()})
		}
		for _, seat := range slices.Backward(convert.AuditSeats(d)) {
			if s.concerns(seat.User, seat.Pool, at) {
				e := apiv1.PersonEvent{Row: w.Seq, Time: at, Times: w.Occurrences(), Seat: seat}
				s.explain(&e, w, d)
				s.add(e)
			}
		}
	}
}

// isForeign reports, without decoding a row, that it names no pool of the caller's customer.
func (s *eventCollector) isForeign(w *trail.Write) bool {
	return s.pools != nil && !slices.ContainsFunc(s.pools, func(pool string) bool {
		return bytes.Contains(w.Body(), []byte(pool)) || bytes.Contains(w.Outcome(), []byte(pool))
	})
}

func (s *eventCollector) concerns(user, pool string, at time.Time) bool {
	return names.Key(user) == s.Name && s.sees(pool) && !s.predates(pool, at.UnixMilli())
}

// explain adds why a request was refused, or who ended a seat.
func (s *eventCollector) explain(e *apiv1.PersonEvent, w *trail.Write, d subject.Decision) {
	switch cause := e.Seat.Cause; {
	case e.Seat.Event == "refused":
		p := problems.FromRefusal(d.Outcome.Refusal)
		e.Detail = p.Detail
		e.Facts = p.Facts
	case !slices.Contains([]string{"revoked", "pool_ended", "impossible"}, cause):
	case !slices.Contains([]string{"expire", "checkout", "check_in", "renew", "bulk"}, w.KindName()):
		// The kinds in this list only happen to end a lease that was due, so their actor isn't
		// responsible.
		e.By = cmp.Or(d.Outcome.ActorName, w.Actor())
		e.Note = d.Body.GetRevoke().GetReason()
		if token := s.view.TokenOfActor(w.Actor()); token != nil && d.Outcome.ActorName == "" {
			e.By = token.Name
		}
	}
}

func (s *eventCollector) add(e apiv1.PersonEvent) {
	// A lease that waited for its home nodes ended in a later row, which doesn't say who revoked it
	// (rule S4).
	ended := func(x apiv1.PersonEvent) bool { return x.Seat.Event == "lease_ended" && x.Seat.Lease == e.Seat.Lease }
	if i := slices.IndexFunc(s.Events, ended); i >= 0 && e.Seat.Event == "lease_withdrawn" {
		s.Events[i].By, s.Events[i].Note = e.By, e.Note
		return
	}
	s.count(e)
}

// count adds an event, or merges it into an equal one from the same row or the same run of denials.
func (s *eventCollector) count(e apiv1.PersonEvent) {
	refused := e.Seat.Event == "refused"
	for i := len(s.Events) - 1; i >= 0 && (s.Events[i].Row == e.Row || refused && i >= s.series); i-- {
		a, b := s.Events[i].Seat, e.Seat
		sameEvent := a.Event == b.Event && a.Cause == b.Cause
		sameSeat := a.Pool == b.Pool && a.Product == b.Product && a.Client == b.Client
		if sameEvent && sameSeat && s.earliest[i].Sub(e.Time) <= seriesGap {
			s.Events[i].Times += e.Times
			s.earliest[i] = e.Time
			return
		}
	}
	if len(s.Events) < maxPerPerson {
		s.Events = append(s.Events, e)
		s.earliest = append(s.earliest, e.Time)
	}
	if !refused {
		s.series = len(s.Events)
	}
}
