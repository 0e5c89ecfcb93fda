package replay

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
	// Denials counts the denied checkouts.
	Denials uint64 `json:"denials"`
	// DenialsAvoided is how many fewer denials there are than with today's seats. It is negative if there are more.
	DenialsAvoided int64 `json:"vanished"`
	// ServedFromQueue counts the requests that got their seats after queueing. AverageWaitSeconds is their wait.
	ServedFromQueue    uint64  `json:"waited"`
	AverageWaitSeconds float64 `json:"wait_seconds"`
	// PeopleWaitSeconds is the total time that people waited or kept retrying for lack of seats.
	PeopleWaitSeconds float64 `json:"people_wait_seconds"`
	// Jobs counts the requests of batch jobs, which are meant to wait. JobWaitSeconds is their average wait for lack of
	// seats, and JobsLost counts those that were denied or gave up.
	Jobs           uint64  `json:"jobs"`
	JobWaitSeconds float64 `json:"job_wait_seconds"`
	JobsLost       uint64  `json:"jobs_lost"`

	// The remaining fields are not part of the API. The methods below describe them.
	blockedByReservation, blockedByLimit uint64
	recentService                        ServiceLevel
	peakSeats                            uint64
	shortageDays                         int
}

// BlockedByReservation is the part of BlockedByRules that found only reserved seats.
func (s Scenario) BlockedByReservation() uint64 { return s.blockedByReservation }

// BlockedByLimit is the part of BlockedByRules that exceeded a limit.
func (s Scenario) BlockedByLimit() uint64 { return s.blockedByLimit }

// RecentService is the service level of the last RecentWeeks.
func (s Scenario) RecentService() ServiceLevel { return s.recentService }

// PeakSeats is the most seats that the requests held at once, as if none were shared.
func (s Scenario) PeakSeats() uint64 { return s.peakSeats }

// DaysWithShortage counts the days on which somebody got no seat at once.
func (s Scenario) DaysWithShortage() int { return s.shortageDays }

// IgnoringReservations returns the scenario without the requests that a reservation blocked.
func (s Scenario) IgnoringReservations() Scenario {
	s.blockedByReservation = 0
	s.recentService.blockedByReservation = 0
	return s
}

// ServiceLevel returns how well the requests of the whole period were served.
func (s Scenario) ServiceLevel() ServiceLevel {
	return ServiceLevel{
		Requests: s.RequestCount - s.Jobs - s.BlockedByRules, Unserved: s.Unserved,
		blockedByReservation: s.blockedByReservation,
		jobs:                 s.Jobs, JobsLost: s.JobsLost, JobWaitSeconds: s.JobWaitSeconds,
	}
}
