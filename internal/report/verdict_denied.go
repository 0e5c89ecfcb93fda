package report

import (
	"fmt"
	"slices"
	"time"
)

// keepSeatsIfDenied prevents dropping seats while users are really being denied for lack of them, whatever the replay
// says.
func (p *poolUsage) keepSeatsIfDenied(demand *Demand, until time.Time) {
	denied := p.currentDenials(demand, until)
	var times []time.Time
	for _, request := range denied {
		times = append(times, timeFromMs(request.atMs))
	}
	if countDays(times) < minShortageDays {
		return
	}
	simulated := p.needed()
	current := p.Size
	if p.assumedSize {
		current = nthPeak(p.days[p.dayIndex(times[0]):], 1)
	}
	if simulated < current {
		p.Spare = subOrZero(p.Size, current)
		p.addDoubtf(highCertainty, "Users of %s were denied for lack of seats on %d days in the last %d weeks, "+
			"so it keeps its seats.", p.title(), countDays(times), recentWeeks)
	}
	if !p.isFeature {
		return
	}
	// If the log shows free seats at the median denial, some of the seats were not available to everybody.
	var free []uint64
	for _, request := range denied {
		required := request.inUse + demand.definition.Watch.GetReserved() + max(demand.largestLease, request.weight)
		free = append(free, subOrZero(current+1, required))
	}
	slices.Sort(free)
	if unusable := free[(len(free)-1)/2]; unusable > 0 {
		p.addDoubtf(lowCertainty, "Users were denied while the log shows %s free.", countOf(unusable, "seat"))
		why := fmt.Sprintf("If all seats are open to everybody, you need %d. "+
			"If the free ones are reserved or of another version, you need %d. "+
			"The server's options file and license file settle that.", simulated, simulated+unusable)
		p.addAlternative(simulated, why, "reservations")
		p.addAlternative(simulated+unusable, why, "reservations")
	}
}

// currentDenials returns the recent true denials for lack of seats, without those from before seats were added.
func (p *poolUsage) currentDenials(demand *Demand, until time.Time) (denied []*Request) {
	from := until.Add(-recentWeeks * week)
	dayIndex := -1
	ceiling := uint64(0)
	surpassed := false
	for _, request := range demand.requests {
		if !demand.isTrueDenial(request, until) || request.atMs < from.UnixMilli() || len(p.days) == 0 {
			continue
		}
		if i := p.dayIndex(timeFromMs(request.atMs)); i != dayIndex {
			dayIndex = i
			ceiling = nthPeak(p.days[p.dayIndex(from):i+1], 1)
			surpassed = nthPeak(p.days[i:], minShortageDays) > ceiling
		}
		seatsAdded := p.days[dayIndex].Size < p.Size
		if p.isFeature {
			// A log doesn't say when seats were added, but usage then rises above the level at which users were denied.
			seatsAdded = surpassed && request.inUse+max(demand.largestLease, 1) > ceiling
		}
		if !seatsAdded {
			denied = append(denied, request)
		}
	}
	return denied
}

// dayIndex returns the index of a moment's day, or of the nearest one.
func (d *dailyUsage) dayIndex(at time.Time) int {
	i, _ := slices.BinarySearchFunc(d.days, at.Truncate(day), comparePoint)
	return min(i, len(d.days)-1)
}

func comparePoint(p Point, date time.Time) int { return p.From.Compare(date) }

// nthPeak returns the usage that was reached on at least n days.
func nthPeak(days []Point, n int) uint64 {
	peaks := make([]uint64, n, n+len(days))
	for _, point := range days {
		peaks = append(peaks, point.Peak)
	}
	slices.Sort(peaks)
	return peaks[len(peaks)-n]
}
