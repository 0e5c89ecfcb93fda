package recommend

import (
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
)

// TradeOff says in a sentence how much longer users and jobs would wait in the pools that lose seats. It is empty
// unless some of the recommendations drop seats of a pool that was simulated.
func TradeOff(recommendations ...Recommendation) string {
	return describeTradeOff(replay.DefaultAllowedWait, recommendations...)
}

// describeTradeOff is like TradeOff, given how long a request may wait before it counts as unserved.
func describeTradeOff(within time.Duration, recommendations ...Recommendation) string {
	var today, recommended replay.ServiceLevel
	simulated := false
	opening := "In return, "
	for _, result := range recommendations {
		for _, pool := range result.Pools {
			switch {
			case result.SeatsToDrop == 0:
			// The product keeps its seats.
			case pool.Simulation == nil || pool.SpareSeats == 0:
				// The totals leave this pool out, so the sentence must say which pools it is about.
				opening = "In the pools that lose seats, "
			default:
				simulated = true
				baseline := pool.Simulation.ScenarioFor(0)
				today.AddPool(baseline, baseline)
				recommended.AddPool(pool.Simulation.ScenarioFor(pool.SeatChange()), baseline)
			}
		}
	}
	if !simulated {
		return ""
	}
	losses := describeLosses(recommended, today, within)
	if len(losses) == 0 {
		return "Dropping seats would add little or no waiting."
	}
	return opening + strings.Join(losses, ", and ") + "."
}

// describeLosses returns a phrase for each way in which a service level is worse than today's.
func describeLosses(recommended, today replay.ServiceLevel, within time.Duration) (losses []string) {
	if recommended.Unserved > today.Unserved {
		losses = append(losses, fmt.Sprintf("%s of requests would wait for more than %s (today: %s)",
			percentOf(recommended.Unserved, recommended.Requests), phrase.CountOf(int(within/time.Minute), "minute"),
			percentOf(today.Unserved, today.Requests)))
	}
	// The sentence shows tenths of a minute, so a smaller difference would be invisible.
	const precisionSeconds = 6
	if recommended.JobWaitSeconds >= today.JobWaitSeconds+precisionSeconds {
		losses = append(losses, fmt.Sprintf("jobs would wait %.1f minutes on average instead of %.1f",
			recommended.JobWaitSeconds/60, today.JobWaitSeconds/60))
	}
	if recommended.JobsLost > today.JobsLost {
		losses = append(losses, phrase.CountOf(recommended.JobsLost-today.JobsLost, "more job")+" would never run")
	}
	return losses
}
