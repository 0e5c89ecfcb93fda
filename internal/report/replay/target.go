package replay

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/events"
)

// Scenario is the result of one replay: what would have happened to the recorded requests with a given number of
// seats.
type Scenario struct {
	// SeatChange is the change from today's seats, and Size is the resulting size of the pool or cap of the product.
	SeatChange int64  `json:"more"`
	Size       uint64 `json:"size"`
	// RequestCount counts the requests that began within the period. Unserved counts people's requests that got no
	// seat in time for lack of seats, and BlockedByRules those that got none because of a rule.
	RequestCount   uint64 `json:"needs"`
	Unserved       uint64 `json:"unmet"`
	BlockedByRules uint64 `json:"held"`
	// BlockedBySetting splits BlockedByRules by the pool's setting. Other causes are under "".
	BlockedBySetting map[string]uint64 `json:"-"`
	// Denials counts the denied checkouts.
	Denials uint64 `json:"denials"`
	// DenialsAvoided is how many fewer denials there are than with today's seats. It is negative if there are more.
	DenialsAvoided int64 `json:"vanished"`
	// ServedFromQueue counts the requests that got their seats after queueing. AverageWaitSeconds is their wait.
	ServedFromQueue    uint64  `json:"waited"`
	AverageWaitSeconds float64 `json:"wait_seconds"`
	// PeopleWaitSeconds is the total time that people waited or kept retrying for lack of seats.
	PeopleWaitSeconds float64 `json:"people_wait_seconds"`
	Service
	// Recent covers the last core.RecentWeeks.
	Recent Service `json:"-"`
	// PeakSeats is the most seats that the requests held at once, as if none were shared.
	PeakSeats uint64 `json:"-"`
	// ShortageDays counts the days on which somebody got no seat at once.
	ShortageDays int `json:"-"`
}

// Service is what a Target judges.
type Service struct {
	// Jobs counts the requests of batch jobs, which are meant to wait. JobWaitSeconds is their average wait for lack of
	// seats, and JobsLost counts those that were denied or gave up.
	Jobs           uint64  `json:"jobs"`
	JobWaitSeconds float64 `json:"job_wait_seconds"`
	JobsLost       uint64  `json:"jobs_lost"`
	// UserDays counts each user once a day; see NumberUserDays. UnservedUserDays are those with a request that found
	// no seat in time. They include those on which the free seats were reserved for others, or a pool could be cut
	// down to its reservations. A user whom only a limit blocked counts as served.
	UserDays         uint64 `json:"user_days"`
	UnservedUserDays uint64 `json:"unserved_user_days"`
}

// Add adds the service of another pool.
func (s *Service) Add(other Service) {
	totalJobWait := s.JobWaitSeconds*float64(s.Jobs) + other.JobWaitSeconds*float64(other.Jobs)
	s.Jobs += other.Jobs
	s.JobWaitSeconds = totalJobWait / float64(max(s.Jobs, 1))
	s.JobsLost += other.JobsLost
	s.UserDays += other.UserDays
	s.UnservedUserDays += other.UnservedUserDays
}

// Target says how much waiting a recommendation accepts.
type Target struct {
	// UnservedPerThousand limits the unserved user-days, and likewise the jobs that never run.
	UnservedPerThousand uint64 `json:"missed_per_thousand"`
	JobWaitMinutes      uint64 `json:"job_wait_minutes"`
}

// DefaultTarget returns the target of a cluster with the default settings.
func DefaultTarget() Target {
	return Target{base.DefaultSettings.MissedPerThousand, base.DefaultSettings.JobWaitMinutes}
}

// AllowsUnserved reports whether a share of user-days or jobs is within the target.
func (t Target) AllowsUnserved(unservedCount, total uint64) bool {
	return 1000*unservedCount <= t.UnservedPerThousand*total
}

// Accepts reports whether the service of one period meets the target.
func (t Target) Accepts(s Service) bool {
	return t.AllowsUnserved(s.UnservedUserDays, s.UserDays) && t.AllowsUnserved(s.JobsLost, s.Jobs) &&
		s.JobWaitSeconds <= 60*float64(t.JobWaitMinutes)
}

// MetBy reports whether a scenario meets the target, both over the whole period and in the recent weeks.
func (t Target) MetBy(s Scenario) bool { return t.Accepts(s.Service) && t.Accepts(s.Recent) }

// The outcomes of a user-day, which is that of its worst request. dayExcluded is also for a user whom a rule other
// than a limit or a reservation always denied, because seats make no difference to them.
const (
	dayExcluded uint8 = iota
	dayServed
	dayUnserved
)

// NumberUserDays groups people's requests by user, host and day of UTC, so that a script with 300 checkouts in a row
// weighs as much as one person. Parallel work weighs more: a user who wants 20 seats at once has 20 user-days. Hosts
// that appear on only one day, such as containers, count as one.
func (d *Demand) NumberUserDays() {
	onlyDayOf := map[string]int64{} // -1 for a host that appears on several days
	for _, request := range d.Requests {
		host := events.PersonOf(request.checkout).Host
		if day, seen := onlyDayOf[host]; !seen {
			onlyDayOf[host] = request.day()
		} else if day != request.day() {
			onlyDayOf[host] = -1
		}
	}
	type nthSeat struct {
		events.Person
		n int
	}
	running := map[events.Person]schedule{}
	numbers := map[nthSeat]int{}
	var today int64
	d.userDayCount = 0
	for _, request := range d.Requests {
		if !request.CountsInResults || request.isJob {
			continue
		}
		if request.day() != today {
			today = request.day()
			clear(numbers)
		}
		who := events.PersonOf(request.checkout)
		if onlyDayOf[who.Host] >= 0 {
			who.Host = ""
		}
		ends := running[who]
		for ends.nextTime() <= request.AtMs {
			ends.pop()
		}
		seat := nthSeat{who, len(ends)}
		if numbers[seat] == 0 {
			d.userDayCount++
			numbers[seat] = d.userDayCount
		}
		request.userDay = numbers[seat]
		ends.push(request.AtMs+request.holdMs, nil)
		running[who] = ends
	}
}

// WithoutOvernightSessions calls replay while people's sessions of more than 12 hours have the length of an ordinary
// one. It does nothing if there are none, or if nearly all are that long, because those are probably computations.
func (d *Demand) WithoutOvernightSessions(replay func()) {
	overnight := map[*Request]int64{}
	var ordinary int
	var hours, squares float64
	for _, request := range d.Requests {
		switch length := float64(request.holdMs) / float64(core.HourMs); {
		case request.isJob || request.borrowed || request.checkout.BorrowDays > 0:
		case length > 12:
			overnight[request] = request.holdMs
		default:
			ordinary++
			hours += length
			squares += length * length
		}
	}
	if hours == 0 || len(overnight) == 0 || len(overnight) > 3*ordinary {
		return
	}
	for request := range overnight {
		// The mean is weighted by length, so that a script's many short checkouts don't lower it.
		request.holdMs = int64(squares / hours * float64(core.HourMs))
	}
	replay()
	for request, holdMs := range overnight {
		request.holdMs = holdMs
	}
}
