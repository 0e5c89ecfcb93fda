package report

import (
	"fmt"
	"strings"
	"time"
)

// TradeOff says in a sentence how much longer users and jobs would wait in the pools that lose seats. It is empty
// unless some of the verdicts drop seats of a pool that was simulated.
func TradeOff(verdicts ...Verdict) string { return tradeOff(UsualWithin, verdicts...) }

func tradeOff(within time.Duration, verdicts ...Verdict) string {
	var today, advised service
	simulated := false
	lead := "In return, "
	for _, v := range verdicts {
		for _, x := range v.Pools {
			switch {
			case v.Drop == 0:
			case x.Trial == nil || x.Spare == 0:
				lead = "In the pools that lose seats, "
			default:
				simulated = true
				today.add(x.Trial.At(0), x.Trial.At(0))
				advised.add(x.Trial.At(x.Change()), x.Trial.At(0))
			}
		}
	}
	if !simulated {
		return ""
	}
	losses := lossesSince(advised, today, within)
	if len(losses) == 0 {
		return "Dropping seats would add little or no waiting."
	}
	return lead + strings.Join(losses, ", and ") + "."
}

// add includes a pool. It uses only fields that the API has, so that the console gets the same result as the node.
func (s *service) add(x, today Scenario) {
	s.requests += x.Needs - x.Jobs
	// In a smaller pool, reservations block more requests.
	s.unserved += x.Unmet + less(x.Held, today.Held)
	s.jobWait = (s.jobWait*float64(s.jobs) + x.JobWait*float64(x.Jobs)) / float64(max(s.jobs+x.Jobs, 1))
	s.jobs += x.Jobs
	s.jobsLost += x.JobsLost
}

func lossesSince(s, today service, within time.Duration) (losses []string) {
	if s.unserved > today.unserved {
		losses = append(losses, fmt.Sprintf("%s of requests would wait for more than %s (today: %s)",
			percentOf(s.unserved, s.requests), counted(int(within/time.Minute), "minute"),
			percentOf(today.unserved, today.requests)))
	}
	// The sentence shows tenths of a minute, so a smaller difference would be invisible.
	const precisionSeconds = 6
	if s.jobWait >= today.jobWait+precisionSeconds {
		losses = append(losses, fmt.Sprintf("jobs would wait %.1f minutes on average instead of %.1f",
			s.jobWait/60, today.jobWait/60))
	}
	if s.jobsLost > today.jobsLost {
		losses = append(losses, counted(s.jobsLost-today.jobsLost, "more job")+" would never run")
	}
	return losses
}
