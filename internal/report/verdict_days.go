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
	// Days are dates in UTC, in order. Enough is how many seats would have served everybody on all other days.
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

// findBusyDays looks for a few days without which far fewer seats would do than the target calls for.
func (x *poolUse) findBusyDays(d *Demand) {
	days := slices.DeleteFunc(x.dailyDemand(), func(p Point) bool { return p.Peak == 0 })
	slices.SortStableFunc(days, func(a, b Point) int { return cmp.Compare(b.Peak, a.Peak) })
	few := min(max(leastShortDays, len(days)/10), mostBusyDays, len(days))
	days = append(days, Point{})
	wanted, floor := max(x.needed(), x.Trial.At(x.best).Size), d.floor()
	if !x.mayShrink() {
		floor = x.Size
	}
	without := func(n int) uint64 { return max(days[n].Peak+d.setAside()+d.pool.Watch.GetReserved(), floor) }
	// If some of the days stand apart, the others are ordinary ones.
	var steepest float64
	for n := few; n > 0; n-- {
		with := min(without(n-1), wanted)
		if step := float64(with) / float64(without(n)); step > steepest && farAbove(with, without(n)) {
			few, steepest = n, step
		}
	}
	if !farAbove(min(without(0), wanted), without(few)) {
		return
	}
	x.busy = &BusyDays{Pool: x.Pool, Enough: without(few)}
	for _, p := range days[:few] {
		if p.Peak > days[few].Peak {
			x.busy.Days = append(x.busy.Days, p.From.Format(time.DateOnly))
		}
	}
	slices.Sort(x.busy.Days)
	why := fmt.Sprintf("The number for %s depends on only %s: %s. On every other day, %d would have been enough. "+
		"Find out what happened then, and choose %d only if it will happen again.",
		x.title(), counted(len(x.busy.Days), "day"), listed(x.busy.Days), x.busy.Enough, wanted)
	x.alternatives = append(x.alternatives, alternative{x.busy.Enough, why}, alternative{wanted, why})
}
