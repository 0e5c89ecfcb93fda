package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// mostBusyDays is how many days can count as exceptions: one for each month.
const mostBusyDays = 12

// BusyDays are the few days on which a pool needed far more seats than on any other.
type BusyDays struct {
	Pool string `json:"pool"`
	// Days are dates in UTC, in order. Enough is how many seats meet the target on the other days.
	Days   []string `json:"days"`
	Enough uint64   `json:"enough"`
}

// hiddenDemand returns by how much each day's peak would have been higher if nobody had lacked a seat.
func (d *Demand) hiddenDemand() map[int64]uint64 {
	peaks := d.dailyPeaks(func(n *need) (from, to int64) {
		if n.retryOf != nil || n.began == 0 && !scarce(n.code) {
			return 0, 0
		}
		return n.at, min(n.at+cmp.Or(n.holds, latest), latest)
	})
	for date, used := range d.dailyPeaks((*need).lease) {
		peaks[date] = less(peaks[date], used)
	}
	return peaks
}

// dailyDemand returns the daily peaks. Unlike usage, demand goes on growing when a pool is full.
func (x *poolUse) dailyDemand() []Point {
	days := slices.Clone(x.days)
	for i := range days {
		days[i].Peak += x.hidden[days[i].From.UnixMilli()]
	}
	return days
}

// farAbove reports whether a number of seats exceeds another by more than a quarter, and by more than one.
func farAbove(a, b uint64) bool { return a > b+max(1, b/4) }

// exceptionalDays returns the few days whose demand was far above the rest, and the seats for the peak of the rest.
func (x *poolUse) exceptionalDays(d *Demand, floor, wanted uint64) (dates []time.Time, rest uint64) {
	days := slices.DeleteFunc(x.dailyDemand(), func(p Point) bool { return p.Peak == 0 })
	slices.SortStableFunc(days, func(a, b Point) int { return cmp.Compare(b.Peak, a.Peak) })
	most := min(max(leastShortDays, len(days)/10), mostBusyDays, len(days))
	days = append(days, Point{})
	// seatsWithout returns the seats for the highest peak that remains without the n busiest days.
	without := func(n int) uint64 {
		return max(days[n].Peak+d.setAside()+d.pool.Watch.GetReserved(), floor)
	}
	few := 0
	ceiling := without(0)
	if farAbove(min(ceiling, wanted), without(most)) {
		// The busiest days decide the number, so only the steps below that number matter.
		few = most
		ceiling = wanted
	}
	// The steepest drop between two neighbouring peaks separates the exceptional days from the ordinary ones.
	var steepest float64
	for n := most; n > 0; n-- {
		with := min(without(n-1), ceiling)
		if step := float64(with) / float64(without(n)); step > steepest && farAbove(with, without(n)) {
			few = n
			steepest = step
		}
	}
	for _, p := range days[:few] {
		if p.Peak > days[few].Peak {
			dates = append(dates, p.From)
		}
	}
	slices.SortFunc(dates, time.Time.Compare)
	return dates, without(few)
}

// findBusyDays names the exceptional days, which either decide the recommended number or don't fit into it.
func (x *poolUse) findBusyDays(d *Demand, seatsFor func(*Demand) uint64) {
	wanted := max(x.needed(), x.Trial.At(x.best).Size)
	floor := d.floor()
	if !x.mayShrink() {
		floor = x.Size
	}
	dates, rest := x.exceptionalDays(d, floor, wanted)
	if len(dates) == 0 {
		return
	}
	// Replay without counting the requests of the exceptional days, and then count them again.
	for _, n := range d.needs {
		n.counted = n.counted && !slices.ContainsFunc(dates, timeOf(n.at).Truncate(day).Equal)
	}
	busy := &BusyDays{Pool: x.Pool, Enough: max(min(seatsFor(d), rest), floor)}
	for _, n := range d.needs {
		n.counted = d.counts(n)
	}
	for _, date := range dates {
		busy.Days = append(busy.Days, date.Format(time.DateOnly))
	}
	days := counted(len(dates), "day") + ": " + listed(busy.Days)
	if !farAbove(wanted, busy.Enough) {
		x.doubtf(medium, "The demand for %s was far higher than usual on %s. To serve everybody on such a day, "+
			"you would need %d.", x.title(), days, nthPeak(x.dailyDemand(), 1))
		return
	}
	why := fmt.Sprintf("The number for %s depends on only %s. On the other days, %d would have met the target. "+
		"Find out what happened, and choose %d only if it will happen again.", x.title(), days, busy.Enough, wanted)
	x.busy = busy
	x.addAlternative(busy.Enough, why, "busy days")
	x.addAlternative(wanted, why, "busy days")
}
