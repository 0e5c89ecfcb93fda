package recommend

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
)

// seatSearch replays a demand with different numbers of seats, each at most once. Each number is given as a change
// from today's seats: -2 means two seats fewer. The search stops replaying after its first error, which it keeps in err
// for the caller to check.
type seatSearch struct {
	*replay.Demand
	until         time.Time
	useFastReplay bool
	minChange     int64
	scenarios     map[int64]replay.Scenario
	err           error
}

// newSeatSearch returns a search that uses fast replays, and tries no change below minChange.
func newSeatSearch(demand *replay.Demand, until time.Time, minChange int64) *seatSearch {
	return &seatSearch{
		Demand:        demand,
		until:         until,
		useFastReplay: true,
		minChange:     minChange,
		scenarios:     map[int64]replay.Scenario{},
	}
}

// scenario replays the demand with a change of seats, or returns the cached result.
func (s *seatSearch) scenario(change int64) replay.Scenario {
	if _, known := s.scenarios[change]; !known && s.err == nil {
		s.scenarios[change], s.err = s.Simulate(change, s.until, s.useFastReplay)
	}
	return s.scenarios[change]
}

var errTargetUnreachable = errors.New("no number of seats meets the target")

// smallestChange returns the smallest change that meets a condition. It widens an interval around a guess until high
// meets the condition and low doesn't, and then bisects it.
func (s *seatSearch) smallestChange(meets func(replay.Scenario) bool, guess int64) int64 {
	low := max(guess, s.minChange) - 1
	high := max(guess, s.minChange)
	// If the guess is too small, move up in growing steps.
	for step := int64(1); !meets(s.scenario(high)) && s.err == nil; step *= 2 {
		low = high
		high += step
		if high > signed.MaxQuantity/2 {
			s.err = errTargetUnreachable
		}
	}
	// If the guess is too large, move down. minChange-1 is never replayed, and counts as failing the condition.
	for step := int64(1); low >= s.minChange && meets(s.scenario(low)); step *= 2 {
		high = low
		low = max(low-step, s.minChange-1)
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; meets(s.scenario(middle)) {
			high = middle
		} else {
			low = middle
		}
	}
	return high
}

// recommendedChange returns the change that meets a target with a margin. If today's seats meet the target without
// the margin, it recommends no increase.
func (s *seatSearch) recommendedChange(target replay.Target, guess int64) int64 {
	change := s.smallestChange(target.SafelyMetBy, guess)
	if target.MetBy(s.scenario(0)) {
		return min(change, 0)
	}
	return change
}

// curve returns the scenarios for a chart: those that the recommendation refers to, and about extraPoints more at even
// distances. The other arguments are changes of seats: the recommended one, the smallest that meets the target, and the
// smallest that serves everybody.
func (s *seatSearch) curve(recommended, meetsTarget, servesAll int64, extraPoints int) (list []replay.Scenario) {
	// The curve starts 5 % of today's seats, and at least two seats, below the lowest number of interest.
	currentSeats := int64(s.CurrentSeats() & calc.Mask48) // the mask only makes the conversion safe
	margin := max(2, currentSeats/20)
	from := max(s.minChange, min(0, meetsTarget)-margin)
	to := max(servesAll, meetsTarget)
	wanted := map[int64]bool{
		from:                            true,
		to:                              true,
		0:                               true,
		recommended:                     true,
		max(s.minChange, recommended-1): true,
		meetsTarget:                     true,
	}
	stride := 1 + (to-from)/int64(max(extraPoints, 1))
	for change := from; change < to; change += stride {
		wanted[change] = true
	}
	for _, change := range slices.Sorted(maps.Keys(wanted)) {
		list = append(list, s.scenario(change))
	}
	return WithAvoidedDenials(list)
}
