package recommend

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
)

// This file checks a simulation's result against the recorded true denials: the requests whose users got no seat in
// time.

// keepSeatsIfDenied prevents dropping seats while users are really being denied for lack of them, whatever the replay
// says.
func (p *PoolUsage) keepSeatsIfDenied(demand *replay.Demand, until time.Time) {
	denied := p.currentDenials(demand, until)
	var times []time.Time
	for _, request := range denied {
		times = append(times, calc.TimeFromMs(request.AtMs))
	}
	if countDays(times) < minShortageDays {
		return
	}
	simulated := p.Needed()
	current := p.Size
	if p.AssumedSize {
		// The real size is unknown, so use the highest usage since the first denial.
		current = nthPeak(p.days[p.dayIndex(times[0]):], 1)
	}
	if simulated < current {
		p.Spare = calc.SubOrZero(p.Size, current)
		p.AddDoubtf(HighCertainty, "Users of %s were denied for lack of seats on %d days in the last %d weeks, "+
			"so it keeps its seats.", p.title(), countDays(times), core.RecentWeeks)
	}
	if !p.IsFeature {
		return
	}
	// If the log shows free seats at the median denial, some of the seats were not available to everybody.
	var free []uint64
	for _, request := range denied {
		required := request.InUse + demand.Definition.Watch.GetReserved() + max(demand.LargestLease, request.Weight)
		// The request would have fitted into required seats, so at most required-1 were available to its user.
		free = append(free, calc.SubOrZero(current+1, required))
	}
	slices.Sort(free)
	median := (len(free) - 1) / 2
	if unusable := free[median]; unusable > 0 {
		p.AddDoubtf(LowCertainty, "Users were denied while the log shows %s free.", phrase.CountOf(unusable, "seat"))
		why := fmt.Sprintf("If all seats are open to everybody, you need %d. "+
			"If the free ones are reserved or of another version, you need %d. "+
			"The server's options file and license file settle that.", simulated, simulated+unusable)
		p.AddAlternative(simulated, why, "reservations")
		p.AddAlternative(simulated+unusable, why, "reservations")
	}
}

// currentDenials returns the recent true denials for lack of seats, without those from before seats were added.
func (p *PoolUsage) currentDenials(demand *replay.Demand, until time.Time) (denied []*replay.Request) {
	from := until.Add(-core.RecentWeeks * calc.Week)
	dayIndex := -1
	// ceiling is the highest usage up to the current denial's day. surpassed is true if several later days exceeded
	// the ceiling.
	ceiling := uint64(0)
	surpassed := false
	for _, request := range demand.Requests {
		if !demand.IsTrueDenial(request, until) || request.AtMs < from.UnixMilli() || len(p.days) == 0 {
			continue
		}
		if i := p.dayIndex(calc.TimeFromMs(request.AtMs)); i != dayIndex {
			dayIndex = i
			ceiling = nthPeak(p.days[p.dayIndex(from):i+1], 1)
			surpassed = nthPeak(p.days[i:], minShortageDays) > ceiling
		}
		seatsAdded := p.days[dayIndex].Size < p.Size
		if p.IsFeature {
			// A log doesn't say when seats were added, but usage then rises above the level at which users were denied.
			seatsAdded = surpassed && request.InUse+max(demand.LargestLease, 1) > ceiling
		}
		if !seatsAdded {
			denied = append(denied, request)
		}
	}
	return denied
}
