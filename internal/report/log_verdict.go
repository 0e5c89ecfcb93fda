package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/licet/licet/internal/monitor/serverlog"
)

// recommend replays the feature's demand. If its seats are unknown, it starts from the peak.
func (f *loggedFeature) recommend(ctx context.Context, target Target, until time.Time) {
	x := f.use
	reserved := f.assumeReservations(until)
	x.Size = cmp.Or(f.Seats, x.Peak+f.reserved, 1)
	x.isFeature = true
	x.assumedSize = f.Seats == 0
	if x.covered >= leastDays*day {
		d := f.demand(x.Size, until)
		d.Yield = ctx.Err
		x.simulate(d, target, until)
	}
	f.doubtLines()
	f.doubtReservations(reserved)
	f.doubtPrerequisite()
	product := &productUse{
		productKey: productKey{name: f.Feature}, measure: "seat", pools: []*poolUse{x}, dailyUse: x.dailyUse,
		unpooled: map[string]uint64{},
	}
	v := product.judge(Verdict{Target: target}, until)
	f.Advice = v.Advice
	f.Sentence = v.Sentence
	if v.Advice == TooEarly || x.Trial == nil {
		return
	}
	f.Pool = v.Pools[0]
	f.Needed = new(v.Needed())
	f.Caveats = v.Caveats
	f.Sentence = f.sentence(v)
	f.Sure = v.Sure
	f.Why = strings.TrimSpace(f.Pool.Why + " " + v.Why)
	if v.Range != nil {
		// The open question comes first, because the reader has to settle it.
		f.Why = v.Range.Why + " " + strings.Replace(f.Why, " "+v.Range.Why, "", 1)
	}
	if f.Seats == 0 {
		f.Advice = ""
		f.Pool.Size = 0
	}
}

// sentence gives the recommendation in the words of a renewal.
func (f *loggedFeature) sentence(v Verdict) string {
	needed := counted(*f.Needed, "seat")
	peak := fmt.Sprintf("Usage peaked at %d.", v.Peak)
	switch {
	case v.Peak == 0:
		return fmt.Sprintf("Nobody has used this feature in %d days, so you needn't renew it.", v.Days)
	case v.Range != nil:
		return fmt.Sprintf("You need %s seats, and the log alone can't tell how many. %s", v.Range, peak)
	case f.Seats == 0:
		return fmt.Sprintf("You need %s. %s", needed, peak)
	case v.Buy > 0:
		return fmt.Sprintf("You need %s, so buy %d more.", needed, v.Buy)
	case v.Drop > 0:
		return fmt.Sprintf("Renew %d of your %d seats, and drop %d. %s %s",
			*f.Needed, f.Seats, v.Drop, TradeOff(v), peak)
	}
	return fmt.Sprintf("Renew your %s. %s", needed, peak)
}

// doubtLines lowers the certainty if check-ins may be missing, or if many denials were left out.
func (f *loggedFeature) doubtLines() {
	if f.stuck > 0 {
		f.use.doubtf(doubtBetween(f.use.Peak, less(f.use.Peak, f.stuck)),
			"The log has no check-in for %s after more than two weeks. If lines are missing, you need fewer seats.",
			counted(f.stuck, "checkout"))
	}
	if 100*f.Substituted > f.Checkouts {
		f.use.doubtf(medium, "licet has left out %s after which the program went on to another feature or server. "+
			"If users couldn't do their work that way, you need more seats.", counted(f.Substituted, "denial"))
	}
}

// weighLicenseFiles checks the sum of several files against the log, because one may be the renewal of another.
func (f *loggedFeature) weighLicenseFiles(until time.Time) {
	sizes := slices.Sorted(maps.Values(f.license.PerFile))
	if f.seatsGiven || len(sizes) < 2 || slices.Max(sizes) >= f.Seats {
		return
	}
	x := f.survey(f.sharing, until)
	switch i, _ := slices.BinarySearch(sizes, x.peak); {
	case i < len(sizes) && until.Sub(time.Unix(x.denied, 0)) < recentWeeks*week*day:
		f.use.doubtf(medium, "The license files add up to %d seats, but users were denied with at most %d in use, "+
			"so licet counts only the file with %d. If that is wrong, add --seats.", f.Seats, x.peak, sizes[i])
		f.Seats = sizes[i]
	case x.peak <= f.Seats-sizes[0]:
		f.use.doubtf(medium, "The %d seats are the sum of %d license files. "+
			"If one file replaces another, you have fewer, so leave out the older file.", f.Seats, len(sizes))
	}
}

// assumeReservations returns the reserved seats that the daemon listed last, unless it has restarted since or the
// server's status is known. They count as idle, as far as the peak leaves room for that.
func (f *loggedFeature) assumeReservations(until time.Time) (seats uint64) {
	const listSeconds = 60
	if f.hasStatus || len(f.reservations) == 0 {
		return 0
	}
	var last int64
	seen := map[uint32]bool{}
	indexes := slices.Concat(f.reservations, f.daemon.starts)
	slices.Sort(indexes)
	for _, i := range slices.Backward(indexes) {
		if e := f.log.Entries[i]; e.At < until.Unix() {
			last = max(last, e.At)
			if e.Kind == serverlog.Reserved && last-e.At <= listSeconds && !seen[e.Holder] {
				seats += uint64(e.Seats)
				seen[e.Holder] = true
			}
		}
	}
	f.reserved = min(seats, less(cmp.Or(f.Seats, f.use.Peak+seats), f.use.Peak))
	return seats
}

func (f *loggedFeature) doubtReservations(logged uint64) {
	switch x := f.use; {
	case x.Peak == 0:
	case logged+f.reserved > 0:
		x.doubtf(high, "The number includes %s.", counted(max(logged, f.reserved), "reserved seat"))
		if seats := max(less(x.needed(), f.reserved), logged); logged > 0 {
			why := fmt.Sprintf("If the reserved seats are in use at busy times, you need %d. "+
				"To settle that, add --status with the server's status at such a time.", seats)
			x.addAlternative(seats, why, "reservations")
		}
	case x.Spare > 0 && !f.hasStatus && !f.log.CountsSeats(f.daemon.name):
		x.doubtf(high, "Any seats that are reserved but idle come on top; add --status to include them.")
	}
}

// findPrerequisites looks at the recent weeks for features whose use a shortage of another feature holds down.
func findPrerequisites(log *serverlog.Log, features []*loggedFeature, until time.Time) {
	index := func(at time.Time) int {
		return sort.Search(len(log.Entries), func(i int) bool { return log.Entries[i].At > at.Unix() })
	}
	recent := log.Entries[index(until.Add(-recentWeeks*week*day)):index(until)]
	outs := make([]uint64, len(features))
	denials := make([]uint64, len(features))
	for _, e := range recent {
		outs[e.Feature] += one(e.Kind == serverlog.Out)
		denials[e.Feature] += one(e.Kind == serverlog.NoSeat)
	}
	// For each holder, remember the often denied feature that they have checked out, and count what they add to it.
	held := make([]*loggedFeature, len(log.Holders)+1)
	together := map[[2]*loggedFeature]uint64{}
	for _, e := range recent {
		switch f, first := features[e.Feature], held[e.Holder]; {
		case e.Kind == serverlog.In && first == f:
			held[e.Holder] = nil
		case e.Kind != serverlog.Out || first == f:
		case first != nil:
			pair := [2]*loggedFeature{first, f}
			together[pair]++
			if 2*together[pair] > max(outs[e.Feature], 2*several) {
				f.prerequisite = first
			}
		case 100*denials[e.Feature] > outs[e.Feature]:
			held[e.Holder] = f
		}
	}
}

func (f *loggedFeature) doubtPrerequisite() {
	p := f.prerequisite
	x := f.use
	if p == nil || slices.Contains(f.components, p) || slices.Contains(f.packages, p) {
		return
	}
	why := "This feature is mostly used together with " + p.Feature + ", which users were denied. " +
		"If you buy more of that, you may need "
	if p.prerequisite != nil || p.analyseOnce() != nil || p.Needed == nil {
		x.doubtf(medium, "%smore of this feature too.", why)
		return
	}
	// Assume that this feature grows by the same factor as its prerequisite.
	seats := min(x.needed(), x.Peak) * *p.Needed / max(p.use.Peak, 1)
	if seats > x.needed() {
		x.addAlternative(seats, fmt.Sprint(why, seats, " of this one."), p.Feature)
	}
}
