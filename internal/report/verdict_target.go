package report

// recentWeeks is the length of the last part of a period, which must meet the target by itself. Otherwise quiet
// months long ago would make up for a shortage today.
const recentWeeks = 13

// Target says how much waiting a recommendation accepts.
type Target struct {
	// MissedPerThousand limits people's unserved requests, and likewise the jobs that never run.
	MissedPerThousand uint64 `json:"missed_per_thousand"`
	JobWaitMinutes    uint64 `json:"job_wait_minutes"`
}

// serviceLevel is how well some requests were served, as far as the number of seats decides that.
type serviceLevel struct {
	// requests counts people's requests that no rule blocked, and unserved is a part of them. reserved counts the
	// requests that a reservation blocked.
	requests, unserved, reserved uint64
	jobs, jobsLost               uint64
	// jobWait is the average, in seconds.
	jobWait float64
}

// serviceLevel returns how well the requests of the whole period were served.
func (s Scenario) serviceLevel() serviceLevel {
	return serviceLevel{
		requests: s.Needs - s.Jobs - s.Held, unserved: s.Unmet, reserved: s.blockedByReservation,
		jobs: s.Jobs, jobsLost: s.JobsLost, jobWait: s.JobWait,
	}
}

// allows reports whether the share of failed requests is within the target.
func (t Target) allows(failed, total uint64) bool { return 1000*failed <= t.MissedPerThousand*total }

// accepts reports whether a service level meets the target. Requests that a reservation blocked count as unserved, or
// a pool could be cut down to its reserved seats.
func (t Target) accepts(level serviceLevel) bool {
	return t.allows(level.unserved+level.reserved, level.requests+level.reserved) &&
		t.allows(level.jobsLost, level.jobs) && level.jobWait <= 60*float64(t.JobWaitMinutes)
}

// metBy reports whether a scenario meets the target, both over the whole period and in the recent weeks.
func (t Target) metBy(s Scenario) bool { return t.accepts(s.serviceLevel()) && t.accepts(s.recent) }

// safelyMetBy keeps a margin of a fifth in the recent weeks. The replay has to guess who would retry, and is off by
// about that much for any number of seats but today's.
func (t Target) safelyMetBy(scenario Scenario) bool {
	return t.metBy(scenario) && t.allows(5*scenario.recent.unserved, 4*(scenario.recent.requests+scenario.recent.reserved))
}
