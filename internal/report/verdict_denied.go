package report

import (
	"fmt"
	"slices"
	"time"
)

// heedDenials keeps a pool's seats while users are denied for lack of them, whatever the replay says.
func (x *poolUse) heedDenials(d *Demand, until time.Time) {
	denied := x.currentDenials(d, until)
	var moments []time.Time
	for _, n := range denied {
		moments = append(moments, timeOf(n.at))
	}
	if countDays(moments) < leastShortDays {
		return
	}
	replayed := x.needed()
	has := x.Size
	if x.assumedSize {
		has = nthPeak(x.days[x.dayOf(moments[0]):], 1)
	}
	if replayed < has {
		x.Spare = less(x.Size, has)
		x.doubtf(high, "Users of %s were denied for lack of seats on %d days in the last %d weeks, "+
			"so it keeps its seats.", x.title(), countDays(moments), recentWeeks)
	}
	if !x.isFeature {
		return
	}
	// If the log shows free seats at the median denial, some of the seats were not available to everybody.
	var free []uint64
	for _, n := range denied {
		required := n.inUse + d.pool.Watch.GetReserved() + max(d.largest, n.weight)
		free = append(free, less(has+1, required))
	}
	slices.Sort(free)
	if unusable := free[(len(free)-1)/2]; unusable > 0 {
		x.doubtf(low, "Users were denied while the log shows %s free.", counted(unusable, "seat"))
		why := fmt.Sprintf("If all seats are open to everybody, you need %d. "+
			"If the free ones are reserved or of another version, you need %d. "+
			"The server's options file and license file settle that.", replayed, replayed+unusable)
		x.addAlternative(replayed, why, "reservations")
		x.addAlternative(replayed+unusable, why, "reservations")
	}
}

// currentDenials returns the recent true denials for lack of seats, without those from before seats were added.
func (x *poolUse) currentDenials(d *Demand, until time.Time) (denied []*need) {
	from := until.Add(-recentWeeks * week * day)
	today := -1
	ceiling := uint64(0)
	surpassed := false
	for _, n := range d.needs {
		unserved := n.counted && !n.job && scarce(n.code) && d.fateOf(n, n.met, until.UnixMilli()) == missed
		if !unserved || n.at < from.UnixMilli() || len(x.days) == 0 {
			continue
		}
		if i := x.dayOf(timeOf(n.at)); i != today {
			today = i
			ceiling = nthPeak(x.days[x.dayOf(from):i+1], 1)
			surpassed = nthPeak(x.days[i:], leastShortDays) > ceiling
		}
		added := x.days[today].Size < x.Size
		if x.isFeature {
			// A log doesn't say when seats were added, but usage then rises above the level at which users were denied.
			added = surpassed && n.inUse+max(d.largest, 1) > ceiling
		}
		if !added {
			denied = append(denied, n)
		}
	}
	return denied
}

// dayOf returns the index of a moment's day, or of the nearest one.
func (p *dailyUse) dayOf(at time.Time) int {
	i, _ := slices.BinarySearchFunc(p.days, at.Truncate(day), comparePoint)
	return min(i, len(p.days)-1)
}

func comparePoint(p Point, date time.Time) int { return p.From.Compare(date) }

// nthPeak returns the usage that was reached on at least n days.
func nthPeak(days []Point, n int) uint64 {
	peaks := make([]uint64, n, n+len(days))
	for _, p := range days {
		peaks = append(peaks, p.Peak)
	}
	slices.Sort(peaks)
	return peaks[len(peaks)-n]
}
