package report

import (
	"fmt"
	"strings"
	"time"
)

// TradeOff says in a sentence how much longer users and jobs would wait in the pools that lose seats. It is empty
// unless some of the recommendations drop seats of a pool that was simulated.
func TradeOff(recommendations ...Recommendation) string {
	return describeTradeOff(DefaultWithin, recommendations...)
}

func describeTradeOff(within time.Duration, recommendations ...Recommendation) string {
	var today, advised serviceLevel
	simulated := false
	lead := "In return, "
	for _, result := range recommendations {
		for _, pool := range result.Pools {
			switch {
			case result.Drop == 0:
			case pool.Trial == nil || pool.Spare == 0:
				lead = "In the pools that lose seats, "
			default:
				simulated = true
				today.addPool(pool.Trial.At(0), pool.Trial.At(0))
				advised.addPool(pool.Trial.At(pool.Change()), pool.Trial.At(0))
			}
		}
	}
	if !simulated {
		return ""
	}
	losses := describeLosses(advised, today, within)
	if len(losses) == 0 {
		return "Dropping seats would add little or no waiting."
	}
	return lead + strings.Join(losses, ", and ") + "."
}

// addPool adds a pool's scenario. It uses only fields that the API has, so that the console gets the same result as
// the node.
func (s *serviceLevel) addPool(scenario, today Scenario) {
	s.requests += scenario.Needs - scenario.Jobs
	// In a smaller pool, reservations block more requests.
	s.unserved += scenario.Unmet + subOrZero(scenario.Held, today.Held)
	s.jobWait = (s.jobWait*float64(s.jobs) + scenario.JobWait*float64(scenario.Jobs)) / float64(max(s.jobs+scenario.Jobs, 1))
	s.jobs += scenario.Jobs
	s.jobsLost += scenario.JobsLost
}

// describeLosses returns a phrase for each way in which a service level is worse than today's.
func describeLosses(advised, today serviceLevel, within time.Duration) (losses []string) {
	if advised.unserved > today.unserved {
		losses = append(losses, fmt.Sprintf("%s of requests would wait for more than %s (today: %s)",
			percentOf(advised.unserved, advised.requests), countOf(int(within/time.Minute), "minute"),
			percentOf(today.unserved, today.requests)))
	}
	// The sentence shows tenths of a minute, so a smaller difference would be invisible.
	const precisionSeconds = 6
	if advised.jobWait >= today.jobWait+precisionSeconds {
		losses = append(losses, fmt.Sprintf("jobs would wait %.1f minutes on average instead of %.1f",
			advised.jobWait/60, today.jobWait/60))
	}
	if advised.jobsLost > today.jobsLost {
		losses = append(losses, countOf(advised.jobsLost-today.jobsLost, "more job")+" would never run")
	}
	return losses
}
