package stats

import (
	"slices"
	"time"

	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/internal/varint"
)

// A peak is the most that was in use at once, so the peak of several pools depends on the order of their changes. To
// keep that order without the times, an hour is divided into turns. In a turn, seats are first freed and then taken, in
// any pools, so every set of pools has its peak at the end of a turn. Hour.Steps has a pool's seats in use at the end
// of each turn in which they changed.

// maxSteps bounds the steps of a pool in an hour. A busier pool has none, like the pools in the files of 0.6.0.
const maxSteps = 10_000

type step struct{ turn, seats int64 }

type turns struct {
	number  int64
	falling bool
}

func (t *turns) record(steps []step, before, after int64) []step {
	if after < before && !t.falling {
		t.number++
	}
	t.falling = after < before
	if len(steps) == 0 {
		steps = append(steps, step{0, before})
	}
	if last := &steps[len(steps)-1]; last.turn == t.number {
		last.seats = after
	} else if len(steps) <= maxSteps {
		steps = append(steps, step{t.number, after})
	}
	return steps
}

func encodeSteps(steps []step) (encoded []byte) {
	if len(steps) > maxSteps {
		return nil
	}
	var turn int64
	for _, x := range steps {
		encoded = varint.AppendNumbers(encoded, uint64(max(x.turn-turn, 0)), uint64(max(x.seats, 0)))
		turn = x.turn
	}
	return encoded
}

// Sums adds up the Hours of any set of pools. The Hours between two calls of Flush must be of one day, and from one
// file or one Aggregator, because each numbers its turns in its own way.
type Sums struct {
	// LabelOf returns the sum to which an hour of a pool belongs, or a zero Label for none.
	LabelOf func(part *Hour) Label
	// Visit is called with each sum, in order of time for each Label.
	Visit func(*Hour)
	// SizeOf, if set, replaces the sum of the pools' sizes. If it returns a range, the highest peak so far decides
	// within that range, and SizeIsEstimate is set.
	SizeOf         func(pools []Part, at time.Time) (least, most uint64)
	SizeIsEstimate bool
	// InexactUntil is the end of the last hour whose peak may be too high, because a pool had no steps.
	InexactUntil time.Time

	open         map[Label]*[24]*sum
	highestPeaks map[Label]uint64
	// counted has the peaks of the sums that an Aggregator has counted itself.
	counted map[countedKey]uint64
}

// Part is a pool in a sum, or one product of it.
type Part struct {
	Pool, Product, Contract string
	Size                    uint64
}

// countedKey includes the seat time, which shows that a counted sum has no other pools in use than the chosen ones.
type countedKey struct {
	product, site string
	hour          int
	seatMs        uint64
}

// sum is an Hour whose Peak leaves out the parts with steps.
type sum struct {
	Hour
	steps [][]byte
	parts []Part
	// unordered counts the parts that changed, but have no steps.
	unordered int
}

// Add adds an hour of a pool to its sum. An hour of one of the SumLevels only stands in for missing steps.
func (s *Sums) Add(part *Hour) {
	if s.counted == nil {
		s.highestPeaks = map[Label]uint64{}
		s.counted = map[countedKey]uint64{}
	}
	if part.Level&SumLevels != 0 {
		s.counted[part.countedKey()] = part.Peak
		return
	}
	label := s.LabelOf(part)
	if label.Level == 0 {
		return
	}
	day := core.Entry(&s.open, label)
	hour := part.From.Hour()
	if day[hour] == nil {
		day[hour] = &sum{Label: label, From: part.From, StaleMs: part.StaleMs, Deleted: true}
	}
	day[hour].add(part)
	if s.SizeOf != nil && !part.Deleted {
		day[hour].parts = append(day[hour].parts, Part{part.Pool, part.Product, part.Contract, part.Size})
	}
}

func (h *Hour) countedKey() countedKey { return countedKey{h.Product, h.Site, h.From.Hour(), h.SeatMs} }

func (x *sum) add(part *Hour) {
	if part.From.Before(x.From) {
		x.From = part.From
	}
	x.To = core.Later(x.To, part.To)
	if !part.Deleted {
		x.Size += part.Size
		x.Deleted = false
	}
	x.StaleMs = min(x.StaleMs, part.StaleMs) // a sum lacks data only while all of its parts do
	x.SeatMs += part.SeatMs
	x.Denials += part.Denials
	if len(part.Steps) > 0 {
		x.steps = append(x.steps, part.Steps)
		return
	}
	x.Peak += part.Peak
	if part.SeatMs < part.Peak*uint64(max(part.To.Sub(part.From).Milliseconds(), 0)) {
		x.unordered++
	}
}

// Flush visits the sums, and forgets them.
func (s *Sums) Flush() {
	for _, day := range s.open {
		var sized []Part
		var least, most uint64
		for _, x := range day {
			if x == nil {
				continue
			}
			x.Peak += peakOf(x.steps)
			inexact := x.unordered > 0 && x.unordered+len(x.steps) > 1
			if peak, known := s.counted[x.countedKey()]; inexact && known {
				x.Peak = min(x.Peak, peak)
			} else if inexact {
				s.InexactUntil = core.Later(s.InexactUntil, x.To)
			}
			if len(x.parts) > 0 {
				if !slices.Equal(x.parts, sized) { // SizeOf is too slow to call for every hour
					sized = x.parts
					least, most = s.SizeOf(sized, x.To.Add(-time.Millisecond))
				}
				s.highestPeaks[x.Label] = max(s.highestPeaks[x.Label], x.Peak)
				x.Size = min(max(least, s.highestPeaks[x.Label]), most)
				s.SizeIsEstimate = s.SizeIsEstimate || x.Size < most
			}
			s.Visit(&x.Hour)
		}
	}
	clear(s.open)
	clear(s.counted)
}

// peakOf returns the most seats that some pools had in use at once, given the steps of each.
func peakOf(pools [][]byte) uint64 {
	// A year has millions of changes, so each is one number, which sorts by turn and then by the change in seats.
	const seatBits, zeroSeats = 36, 1 << 35
	var changes []int64
	for _, encoded := range pools {
		var turn, before int64
		for in := (varint.Reader{Data: encoded}); len(in.Data) > 0; {
			turn += in.Int48()
			seats := in.Int48()
			changes = append(changes, turn<<seatBits+zeroSeats+seats-before)
			before = seats
		}
	}
	slices.Sort(changes)
	var inUse, peak int64
	for _, change := range changes {
		inUse += change&(1<<seatBits-1) - zeroSeats
		peak = max(peak, inUse)
	}
	return uint64(max(peak, 0))
}
