package recommend

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/phrase"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

// This file checks a simulation's result against the recorded true denials: the requests whose users got no seat in
// time. The simulation replays the recorded requests with other numbers of seats.

// keepSeatsIfDenied prevents dropping seats while users are really being denied for lack of them, whatever the
// simulation says.
func (p *PoolUsage) keepSeatsIfDenied(demand *replay.Demand, until time.Time) {
	denied := p.currentDenials(demand, until)
	var times []time.Time
	for _, request := range denied {
		times = append(times, calc.TimeFromMs(request.AtMs))
	}
	if countDays(times) < minShortageDays {
		return
	}
	simulated := p.SeatsNeeded()
	current := p.Size
	if p.SizeUnknown {
		// The real size is unknown, so use the highest usage since the first denial.
		current = highestDailyPeak(p.days[p.dayIndex(times[0]):])
	}
	if simulated < current {
		p.SpareSeats = calc.SubOrZero(p.Size, current)
		p.AddReasonf(HighCertainty, "Users of %s were denied for lack of seats on %d days in the last %d weeks, "+
			"so it keeps its seats.", p.displayName(), countDays(times), core.RecentWeeks)
	}
	if p.FromLogFile {
		if unusable := medianUnusableSeats(demand, denied, current); unusable > 0 {
			p.noteUnusableSeats(simulated, unusable)
		}
	}
}

// highestDailyPeak returns the highest usage on any of the days.
func highestDailyPeak(days []stats.Point) uint64 { return nthHighestPeak(days, 1) }

// medianUnusableSeats estimates how many of a pool's seats were not available to the users who were denied. For
// example, if a request for 1 seat was denied while 7 of 10 were in use, its user couldn't use 3 seats.
func medianUnusableSeats(demand *replay.Demand, denied []*replay.Request, size uint64) uint64 {
	var unusable []uint64
	for _, request := range denied {
		unavailable := request.SeatsInUseBefore + demand.Definition.Watch.GetReserved()
		required := unavailable + max(demand.MaxSeatsPerLease, request.Quantity)
		// The request would have fitted into required seats, so at most required-1 were available to its user. That
		// leaves size-(required-1) unusable seats.
		unusable = append(unusable, calc.SubOrZero(size+1, required))
	}
	slices.Sort(unusable)
	return unusable[(len(unusable)-1)/2]
}

// noteUnusableSeats lowers the certainty, and offers two results: the simulated number of seats, and that number plus
// the seats that the denied users couldn't use.
func (p *PoolUsage) noteUnusableSeats(simulated, unusable uint64) {
	p.AddReasonf(LowCertainty, "Users were denied while the log shows %s free.", phrase.CountOf(unusable, "seat"))
	why := fmt.Sprintf("If all seats are open to everybody, you need %d. "+
		"If the free ones are reserved or of another version, you need %d. "+
		"The server's options file and license file settle that.", simulated, simulated+unusable)
	p.AddAlternative(simulated, why, "reservations")
	p.AddAlternative(simulated+unusable, why, "reservations")
}

// currentDenials returns the recent true denials for lack of seats, without those from before seats were added.
func (p *PoolUsage) currentDenials(demand *replay.Demand, until time.Time) (denied []*replay.Request) {
	from := until.Add(-core.RecentWeeks * calc.Week)
	// These variables describe the day of the denial at hand, and are computed once for each day.
	dayIndex := -1
	var peakSoFar uint64    // the highest recent usage up to that day
	var usageRoseLater bool // whether at least minShortageDays later days exceeded peakSoFar
	for _, request := range demand.Requests {
		if !demand.IsTrueDenial(request, until) || request.AtMs < from.UnixMilli() || len(p.days) == 0 {
			continue
		}
		if i := p.dayIndex(calc.TimeFromMs(request.AtMs)); i != dayIndex {
			dayIndex = i
			peakSoFar = highestDailyPeak(p.days[p.dayIndex(from) : i+1])
			usageRoseLater = nthHighestPeak(p.days[i:], minShortageDays) > peakSoFar
		}
		seatsAdded := p.days[dayIndex].Size < p.Size
		if p.FromLogFile {
			// A log doesn't say when seats were added, but usage then rises above the level at which users were denied.
			deniedAtPeak := request.SeatsInUseBefore+max(demand.MaxSeatsPerLease, 1) > peakSoFar
			seatsAdded = deniedAtPeak && usageRoseLater
		}
		if !seatsAdded {
			denied = append(denied, request)
		}
	}
	return denied
}
