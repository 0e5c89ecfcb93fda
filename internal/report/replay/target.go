package replay

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/report/internal/calc"
)

// Target says how much waiting a recommendation accepts.
type Target struct {
	// UnservedPerThousand limits people's unserved requests, and likewise the jobs that never run.
	UnservedPerThousand uint64 `json:"missed_per_thousand"`
	JobWaitMinutes      uint64 `json:"job_wait_minutes"`
}

// ServiceLevel is how well some requests were served, as far as the number of seats decides that.
type ServiceLevel struct {
	// Requests counts people's requests that no rule blocked, and Unserved counts those that got no seat in time.
	Requests, Unserved   uint64
	blockedByReservation uint64
	// jobs counts the requests of batch jobs, and JobsLost counts those that never ran.
	jobs, JobsLost uint64
	// JobWaitSeconds is the average over all jobs.
	JobWaitSeconds float64
}

// AllowsUnserved reports whether the share of unserved requests is within the target.
func (t Target) AllowsUnserved(unservedCount, total uint64) bool {
	return 1000*unservedCount <= t.UnservedPerThousand*total
}

// Accepts reports whether a service level meets the target. Requests that a reservation blocked count as unserved, or
// a pool could be cut down to its reserved seats.
func (t Target) Accepts(level ServiceLevel) bool {
	return t.AllowsUnserved(level.Unserved+level.blockedByReservation, level.Requests+level.blockedByReservation) &&
		t.AllowsUnserved(level.JobsLost, level.jobs) && level.JobWaitSeconds <= 60*float64(t.JobWaitMinutes)
}

// MetBy reports whether a scenario meets the target, both over the whole period and in the recent weeks.
func (t Target) MetBy(s Scenario) bool {
	return t.Accepts(s.ServiceLevel()) && t.Accepts(s.recentService)
}

// SafelyMetBy is like MetBy, but allows only 4/5 as many unserved requests in the recent weeks. The margin is needed
// because a replay has to guess who would retry, which makes its results wrong by about a fifth.
func (t Target) SafelyMetBy(scenario Scenario) bool {
	recent := scenario.recentService
	return t.MetBy(scenario) && t.AllowsUnserved(5*recent.Unserved, 4*(recent.Requests+recent.blockedByReservation))
}

// DefaultTarget returns the target of a cluster with the default settings.
func DefaultTarget() Target {
	return Target{base.DefaultSettings.MissedPerThousand, base.DefaultSettings.JobWaitMinutes}
}

// AddPool adds the results of a pool's scenario to the service level. today is the scenario with the pool's present
// size. AddPool uses only fields that the API has, so that the console gets the same result as the node.
func (s *ServiceLevel) AddPool(scenario, today Scenario) {
	s.Requests += scenario.RequestCount - scenario.Jobs
	// In a smaller pool, reservations block more requests than today. The additional ones count as unserved.
	s.Unserved += scenario.Unserved + calc.SubOrZero(scenario.BlockedByRules, today.BlockedByRules)
	totalJobWait := s.JobWaitSeconds*float64(s.jobs) + scenario.JobWaitSeconds*float64(scenario.Jobs)
	s.JobWaitSeconds = totalJobWait / float64(max(s.jobs+scenario.Jobs, 1))
	s.jobs += scenario.Jobs
	s.JobsLost += scenario.JobsLost
}
