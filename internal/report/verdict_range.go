package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Range is how many seats may be needed, if the data can be read in several ways.
type Range struct {
	Lowest  uint64 `json:"lowest"`
	Highest uint64 `json:"highest"`
	// Why says what is unknown, and what would settle it.
	Why string `json:"why"`
	// Topics name the open questions for a table, such as "busy days".
	Topics []string `json:"-"`
}

func (r *Range) String() string { return fmt.Sprintf("%d to %d", r.Lowest, r.Highest) }

// alternative is how many seats a pool needs if an assumption of the recommendation is wrong.
type alternative struct {
	seats uint64
	// why says in whole sentences when that is so, and what would settle it. topic is one of Range.Topics.
	why, topic string
}

// doubt lowers the certainty to a level.
type doubt struct {
	level int
	why   string
}

func (x *poolUse) doubtf(level int, format string, args ...any) {
	x.doubts = append(x.doubts, doubt{level, fmt.Sprintf(format, args...)})
}

// addAlternative notes how many seats the pool needs if an assumption is wrong.
func (x *poolUse) addAlternative(seats uint64, why, topic string) {
	x.alternatives = append(x.alternatives, alternative{seats, why, topic})
}

// tryAlternatives replays the other ways to read the denials, and leaves the Demand changed.
func (x *poolUse) tryAlternatives(d *Demand, seatsFor func(*Demand) uint64) {
	if x.Refusals == 0 {
		return
	}
	settle := "Give each job a name with --job to settle that."
	if x.Watched {
		settle = "The job history of your scheduler or build server settles that."
	}
	try := func(other *Demand, condition string) {
		if seats := seatsFor(other); difference(seats, x.Size) != x.best {
			why := fmt.Sprintf("%s, %s may need %d. %s", condition, x.title(), seats, settle)
			x.addAlternative(seats, why, "jobs")
		}
	}
	if other := d.asParallel(); other != nil {
		try(other, "Repeated denials of one user on one host count as retries. If they were all parallel jobs")
	}
	if d.acrossHosts {
		d.linkRetries()
		d.assume()
		try(d, "Denials of one user on several hosts count as retries. If they were separate jobs")
	} else if d.linkHosts() > 0 {
		d.learnFromNext()
		try(d, "Denials of one user on several hosts count as separate jobs. If they were retries")
	}
}

// doubtBetween returns the certainty that remains if either of two numbers of seats may be right.
func doubtBetween(a, b uint64) int {
	switch gap := max(a, b) - min(a, b); {
	case gap <= max(1, min(a, b)/10):
		return high
	case gap <= min(a, b)/7:
		return medium
	}
	return low
}

// needed is how many seats the recommendation leaves the pool with.
func (x PoolVerdict) needed() uint64 { return x.Size + x.More - x.Spare }

// Needed is how many seats the recommendation leaves the product with.
func (x *Verdict) Needed() uint64 { return less(cmp.Or(x.Owned, x.Seats)+x.Buy, x.Drop) }

// weighRange gives the recommendation a range if its pools' alternatives differ enough from it.
func (j *judgement) weighRange() {
	r := Range{Lowest: j.Needed(), Highest: j.Needed()}
	for _, x := range j.pools {
		for _, d := range x.doubts {
			j.because(d.level, "%s", d.why)
		}
		if x.busy != nil {
			j.BusyDays = append(j.BusyDays, *x.busy)
		}
		var fewer, more uint64
		for _, other := range x.alternatives {
			// A hosted customer gets no hint to give up seats (rule M7).
			if doubtBetween(other.seats, x.needed()) == high || x.kept && other.seats < x.Size {
				continue
			}
			fewer = max(fewer, less(x.needed(), other.seats))
			more = max(more, less(other.seats, x.needed()))
			if !strings.Contains(r.Why, other.why) {
				r.Why = strings.TrimSpace(r.Why + " " + other.why)
				r.Topics = slices.Compact(append(r.Topics, other.topic))
			}
		}
		r.Lowest = less(r.Lowest, fewer)
		r.Highest += more
	}
	if r.Lowest < r.Highest {
		j.Range = &r
		j.because(max(medium, doubtBetween(r.Lowest, r.Highest)), "%s", r.Why)
		j.Sentence += fmt.Sprintf(" This is uncertain: you may need from %s %ss in all.", j.Range, j.measure)
	}
}
