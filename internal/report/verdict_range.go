package report

import (
	"cmp"
	"fmt"
	"strings"
)

// Range is how many seats may be needed, if the data can be read in several ways.
type Range struct {
	Lowest  uint64 `json:"lowest"`
	Highest uint64 `json:"highest"`
	// Why says what is unknown, and what would settle it.
	Why string `json:"why"`
}

func (r *Range) String() string { return fmt.Sprintf("%d to %d", r.Lowest, r.Highest) }

// alternative is how many seats a pool needs if an assumption of the recommendation is wrong.
type alternative struct {
	seats uint64
	// why says in whole sentences when that is so, and what would settle it.
	why string
}

// doubt lowers the certainty to a level.
type doubt struct {
	level int
	why   string
}

// doubtBetween returns the certainty that remains if either of two numbers of seats may be right.
func doubtBetween(a, b uint64) int {
	switch gap := max(a, b) - min(a, b); {
	case gap <= max(1, min(a, b)/10):
		return high
	case gap <= min(a, b)/5:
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
		var fewer, more uint64
		for _, other := range x.alternatives {
			if doubtBetween(other.seats, x.needed()) != high {
				fewer = max(fewer, less(x.needed(), other.seats))
				more = max(more, less(other.seats, x.needed()))
				r.Why = strings.TrimSpace(r.Why + " " + other.why)
			}
		}
		r.Lowest, r.Highest = less(r.Lowest, fewer), r.Highest+more
	}
	if r.Lowest < r.Highest {
		j.Range = &r
		j.because(max(medium, doubtBetween(r.Lowest, r.Highest)), "%s", r.Why)
		j.Sentence += fmt.Sprintf(" The data is ambiguous, and you may need anything from %s %ss.", j.Range, j.measure)
	}
}
