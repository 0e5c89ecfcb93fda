package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/stats"
)

// maxSessions bounds the memory of a report. It allows two sessions on each working day of a year for 5,000 users.
var maxSessions = 3_000_000

// Session is a lease from its checkout until its check-in or its expiry.
type Session struct {
	Lease   uint64 `json:"lease"`
	Pool    string `json:"pool"`
	Product string `json:"product"`
	User    string `json:"user"`
	Client  string `json:"client"`
	Seats   uint64 `json:"seats"`
	// Start can be before the report's period. End is zero if the session was still open when the period ended.
	Start    time.Time `json:"start"`
	End      time.Time `json:"end,omitzero"`
	Borrowed bool      `json:"borrowed,omitempty"`
	// Job is set only for shared resources. It can identify a person, so it doesn't come with a pseudonym.
	Job string `json:"job,omitempty"`
}

// answerSessions gives a vendor's auditor the sessions of a period and its monthly peaks. The peaks are kept for longer
// than the sessions, so they may begin earlier.
func (r *reportRun) answerSessions() error {
	asked := r.question.Span
	err := r.withDayReader(dayrecord.RequestsPage, func(reader *dayReader) error {
		return reader.readSessions(func(event *events.Event) bool { return asked.Matches(event.Pool, event.Product) })
	})
	hasNoSessions := core.IsNoEntries(err)
	if hasNoSessions {
		r.notef("the sessions are missing, because %v", err)
	} else if err != nil {
		return err
	}
	r.noteLateStart("sessions", asked.From, r.From)

	return r.runSubreport(asked, 100, func(peaks *reportRun) error {
		peaks.question.Kind, peaks.question.GroupBy, peaks.question.SplitBy = "usage", "month", stats.ByProduct
		err := peaks.answerUsage()
		r.Points = peaks.Points
		r.noteLateStart("peaks", asked.From, peaks.From)
		if hasNoSessions {
			r.From, r.Until, r.poolFound = peaks.From, peaks.Until, peaks.poolFound
		}
		return err
	})
}

func (r *reportRun) noteLateStart(what string, asked, known time.Time) {
	if !asked.IsZero() && known.After(asked) {
		r.notef("the %s before %s are missing, because the history doesn't go back to the start of the period",
			what, humanize.FormatTime(known))
	}
}

// readSessions passes every event to wants, and collects the sessions of the grants for which that returns true.
func (r *dayReader) readSessions(wants func(*events.Event) bool) error {
	onProgress := r.source.OnProgress
	r.source.OnProgress = func(percent int) error {
		if len(r.Sessions) > maxSessions {
			return core.Faultf(core.TooLong, "the report is too long: it has more than %d sessions", maxSessions)
		}
		return onProgress(percent)
	}
	read := func(pool string) error { return r.readSessionsOf(pool, wants) }
	if err := cmp.Or(r.eachPool(read), r.reportProgress()); err != nil {
		return err
	}

	slices.SortFunc(r.Sessions, func(a, b *Session) int {
		return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(a.Lease, b.Lease), a.End.Compare(b.End))
	})
	r.Sessions = joinRestored(r.Sessions)
	return r.nameSessions()
}

func (r *dayReader) readSessionsOf(pool string, wants func(*events.Event) bool) error {
	// The record of each day repeats the checkouts of its open sessions.
	type openSession struct {
		*Session
		lastDay time.Time
	}
	open := map[uint64]openSession{}
	err := r.visitEvents(pool, func(event *events.Event) {
		known, isOpen := open[event.LeaseID]
		switch isWanted := wants(event); {
		case event.Kind == events.Released && isOpen:
			r.addSession(known.Session, core.Later(event.At, known.Start))
			delete(open, event.LeaseID)
		case event.Kind != events.Granted:
		case isOpen:
			open[event.LeaseID] = openSession{known.Session, r.day}
		case isWanted:
			open[event.LeaseID] = openSession{r.newSession(event), r.day}
		}
	})

	for _, x := range open {
		var end time.Time
		if x.lastDay.Before(r.day) { // its check-in is in a gap of the history, which has a note
			end = x.lastDay.Add(core.Day)
		}
		r.addSession(x.Session, end)
	}
	return err
}

func (r *dayReader) newSession(grant *events.Event) *Session {
	if grant.LeaseRecord.Seat != "" || grant.Checkout.Project != "" {
		r.notef("sessions of the same user, host or project can share a seat, " +
			"so those at one moment can add up to more than the peak")
	}
	// A day record also sets Borrow for a lease on an unnamed host, and may lack the BorrowDays of an older checkout.
	borrowed := grant.Checkout.BorrowDays > 0 || grant.LeaseRecord.Borrow && names.Machine(grant.Host) != "localhost"
	return &Session{
		Lease: grant.LeaseID, Pool: grant.Pool, Product: grant.Product, User: grant.User, Client: grant.Host,
		Seats: max(grant.Checkout.Count, 1), Start: grant.At, Borrowed: borrowed, Job: grant.LeaseRecord.Job,
	}
}

// addSession adds a session that ends at a time, which may be zero, unless it was over before the period.
func (r *dayReader) addSession(x *Session, end time.Time) {
	x.End = end
	if end.IsZero() || end.After(r.From) || !x.Start.Before(r.From) {
		r.Sessions = append(r.Sessions, x)
	}
}

// joinRestored joins the parts of each lease in a sorted list. A restore ends all leases, and then brings some back.
func joinRestored(sorted []*Session) []*Session {
	joined := sorted[:0]
	for _, x := range sorted {
		last := len(joined) - 1
		if last < 0 || joined[last].Lease != x.Lease || !joined[last].Start.Equal(x.Start) {
			joined = append(joined, x)
		} else if !joined[last].End.IsZero() {
			joined[last].End = x.End
		}
	}
	return joined
}

func (r *dayReader) nameSessions() error {
	var hasPseudonyms, hasErased bool
	for part := range slices.Chunk(r.Sessions, 1000) {
		for _, x := range part {
			hasErased = hasErased || base.IsErased(x.User)
			x.User = r.source.personAt(x.User, r.sent.shown(x.User), x.Start)
			x.Client = r.source.nameAt("machine", x.Client, x.Start)
			if IsPseudonym(x.User) {
				hasPseudonyms, x.Job = true, ""
			}
		}
		if err := r.reportProgress(); err != nil {
			return err
		}
	}

	if hasErased {
		r.notef("some users were erased, so their sessions have a placeholder instead of their name")
	}
	if hasPseudonyms {
		r.notef("the report has pseudonyms, so one person can appear under several names; " +
			"an operator or an auditor can ask for the real names")
	}
	return nil
}
