package recommend

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
)

// A recommended number of seats rests on assumptions, such as that a user's repeated denials were retries of one job.
// This file collects the numbers that other assumptions would give, and turns them into a range and a level of
// certainty. The levels are HighCertainty, MediumCertainty and LowCertainty, and a greater value means more doubt.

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

// poolReason is a sentence for Recommendation.Why, with the highest certainty that it allows.
type poolReason struct {
	certaintyAtBest int
	sentence        string
}

// AddReasonf adds a sentence to the recommendation's reasons, and limits its certainty to a level.
func (p *PoolUsage) AddReasonf(certaintyAtBest int, format string, args ...any) {
	p.reasons = append(p.reasons, poolReason{certaintyAtBest, fmt.Sprintf(format, args...)})
}

// AddAlternative notes how many seats the pool needs if an assumption is wrong.
func (p *PoolUsage) AddAlternative(seats uint64, why, topic string) {
	p.alternatives = append(p.alternatives, alternative{seats, why, topic})
}

// addRetryAlternatives replays the other ways to interpret the denials: several denials of one user may be retries of
// one job, or separate jobs. It adds an alternative for each interpretation that needs a different number of seats,
// according to seatsFor. It modifies demand, and doesn't restore it.
func (p *PoolUsage) addRetryAlternatives(demand *replay.Demand, seatsFor func(*replay.Demand) uint64) {
	if p.ShortageDenials == 0 {
		return
	}
	nextStep := "Give each job a name with --job to settle that."
	if p.Monitored {
		nextStep = "The job history of your scheduler or build server settles that."
	}
	try := func(other *replay.Demand, condition string) {
		seats := seatsFor(other)
		change := calc.SignedDiff(seats, p.Size)
		if change != p.changeToMeetTarget {
			why := fmt.Sprintf("%s, %s may need %d. %s", condition, p.displayName(), seats, nextStep)
			p.AddAlternative(seats, why, "jobs")
		}
	}
	if other := demand.AsParallelJobs(); other != nil {
		try(other, "Repeated denials of one user on one host count as retries. If they were all parallel jobs")
	}
	// For denials on different hosts, try the opposite of what the recommendation assumed.
	if demand.RetriesAcrossHosts {
		demand.LinkRetries() // links only the denials on the same host
		demand.FillInAssumptions()
		try(demand, "Denials of one user on several hosts count as retries. If they were separate jobs")
		return
	}
	linked := demand.LinkRetriesAcrossHosts()
	if linked > 0 {
		demand.RefineHoldTimes()
		try(demand, "Denials of one user on several hosts count as separate jobs. If they were retries")
	}
}

// CertaintyBetween returns the certainty that remains if either of two numbers of seats may be right. The certainty is
// high if they differ by at most one seat or a tenth, and medium up to a seventh.
func CertaintyBetween(a, b uint64) int {
	switch gap := max(a, b) - min(a, b); {
	case gap <= max(1, min(a, b)/10):
		return HighCertainty
	case gap <= min(a, b)/7:
		return MediumCertainty
	}
	return LowCertainty
}

// addCaveats adds the pools' reasons and busy days to the recommendation. It also gives the recommendation a range if
// the pools' alternatives differ enough from the recommended numbers.
func (b *builder) addCaveats() {
	bounds := Range{Lowest: b.SeatsNeeded(), Highest: b.SeatsNeeded()}
	for _, pool := range b.PoolUsages {
		for _, reason := range pool.reasons {
			b.addReasonf(reason.certaintyAtBest, "%s", reason.sentence)
		}
		if pool.busyDays != nil {
			b.BusyDays = append(b.BusyDays, *pool.busyDays)
		}
		bounds.widenFor(pool)
	}
	if bounds.Lowest < bounds.Highest {
		b.Range = &bounds
		// A recommendation with a range has medium certainty at best.
		level := max(MediumCertainty, CertaintyBetween(bounds.Lowest, bounds.Highest))
		b.addReasonf(level, "%s", bounds.Why)
		b.Sentence += fmt.Sprintf(" This is uncertain: you may need from %s %ss in all.", b.Range, b.SeatOrUnit)
	}
}

// widenFor extends the range by a pool's lowest and highest alternatives, and adds the reasons for them.
func (r *Range) widenFor(pool *PoolUsage) {
	var fewer, more uint64
	for _, other := range pool.alternatives {
		negligible := CertaintyBetween(other.seats, pool.SeatsNeeded()) == HighCertainty
		// A hosted customer gets no hint to give up seats (rule M7).
		forbidden := pool.VendorForbidsFewerSeats && other.seats < pool.Size
		if negligible || forbidden {
			continue
		}
		fewer = max(fewer, calc.SubOrZero(pool.SeatsNeeded(), other.seats))
		more = max(more, calc.SubOrZero(other.seats, pool.SeatsNeeded()))
		if !strings.Contains(r.Why, other.why) {
			r.Why = strings.TrimSpace(r.Why + " " + other.why)
			r.Topics = slices.Compact(append(r.Topics, other.topic))
		}
	}
	r.Lowest = calc.SubOrZero(r.Lowest, fewer)
	r.Highest += more
}
