package report

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

const (
	// leastShortDays is on how many days people must have lacked seats before more are advised.
	leastShortDays = 3
	// maxCurve bounds the points of a curve, apart from the points around the recommended number.
	maxCurve = 100
	// plainWork and stateWork bound the requests that all points replay together, for each kind of allocator.
	plainWork, stateWork = 250_000, 40_000
	// stateNeeds is how many of the latest needs a verdict has the state machine replay.
	stateNeeds = 15_000
)

// Trial is the result of replaying a pool's demand with other numbers of seats.
type Trial struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// More is how many more seats the verdict advises. Missed are the needs that today's seats miss, and Served is
	// how many fewer those would.
	More   uint64 `json:"more"`
	Missed int    `json:"missed"`
	Served int    `json:"served"`
	// Curve has what-if's lines, from fewer seats than today or advised up to enough for all.
	Curve []Scenario `json:"curve"`
}

// At returns the point for so many more seats than today. Its size is 0 if the curve lacks it.
func (t *Trial) At(more int64) Scenario {
	if i := slices.IndexFunc(t.Curve, func(x Scenario) bool { return x.More == more }); i >= 0 {
		return t.Curve[i]
	}
	return Scenario{}
}

// drawCurves replays the demand of each pool, and finds the seats that meet the target.
func (r *reading) drawCurves(products []*productUse) error {
	err := r.part(Span{Product: r.q.Product, From: r.From, To: r.q.To}, 100, func(part *reading) error {
		return part.withBook(requests, func(b *book) error { return b.tryPools(products) })
	})
	if lacksRows(err) {
		return nil
	}
	return err
}

// tryPools replays two pools while it reads the next. All of them rest when the report has to.
func (b *book) tryPools(products []*productUse) error {
	var replays errgroup.Group
	var turn sync.Mutex
	yield := b.source.Yield
	target := b.target()
	until := b.Until
	shared := func(percent int) error {
		turn.Lock()
		defer turn.Unlock()
		return yield(percent)
	}
	b.source.Yield = shared
	replays.SetLimit(2)
	for i, p := range products {
		b.percent = max(b.percent, 100*i/len(products))
		for _, x := range p.pools {
			// A replay of a polled pool would lack everybody whom its server denied.
			if x.polled() || p.covered < leastDays*day {
				continue
			}
			d, err := b.demand(x.Pool, x.product, false)
			if err != nil {
				return cmp.Or(err, replays.Wait())
			}
			x.asAtServer(d)
			d.Yield = func() error { return shared(0) }
			replays.Go(func() (fault error) {
				defer func() {
					// Only a request's own goroutine is guarded, and a report must not stop the node.
					if cause := recover(); cause != nil {
						fault = fmt.Errorf("the simulation of pool %s failed: %v", x.Pool, cause)
					}
				}()
				x.simulate(d, target, until)
				return nil
			})
		}
	}
	return replays.Wait()
}

// settings are the cluster's. Files alone don't have them.
func (r *reading) settings() base.Settings {
	if r.source.State == nil {
		return base.DefaultSettings
	}
	return r.source.State.Settings()
}

func (r *reading) target() Target {
	return Target{r.settings().MissedPerThousand, r.settings().JobWaitMinutes}
}

// curve replays a demand once for each number of further seats. Its first error stays.
type curve struct {
	*Demand
	until  time.Time
	plain  bool
	least  int64
	points map[int64]Scenario
	err    error
}

func (c *curve) at(more int64) Scenario {
	if _, known := c.points[more]; !known && c.err == nil {
		c.points[more], c.err = c.replay(more, c.until, c.plain)
	}
	return c.points[more]
}

var errNoNumber = errors.New("no number of seats meets the target")

// fewest returns the fewest further seats that meet a target. It looks around a guess first.
func (c *curve) fewest(meets func(Scenario) bool, guess int64) int64 {
	low := max(guess, c.least) - 1
	high := max(guess, c.least)
	for step := int64(1); !meets(c.at(high)) && c.err == nil; step *= 2 {
		low = high
		high += step
		if high > signed.MaxQuantity/2 {
			c.err = errNoNumber
		}
	}
	for step := int64(1); low >= c.least && meets(c.at(low)); step *= 2 {
		low, high = max(low-step, c.least-1), low
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; meets(c.at(middle)) {
			high = middle
		} else {
			low = middle
		}
	}
	return high
}

// advised returns the change that meets a target with a margin. Seats that meet it today need no margin.
func (c *curve) advised(t Target, guess int64) int64 {
	more := c.fewest(t.safelyMetBy, guess)
	if t.metBy(c.at(0)) {
		return min(more, 0)
	}
	return more
}

// setAside is how many seats the pool's own rules reserve.
func (d *Demand) setAside() (seats uint64) {
	for _, x := range d.pool.Pool.Products {
		if d.isFor(x.Name) {
			seats += x.LowWater
			for _, reservation := range x.Reservations {
				seats += reservation.Seats
			}
		}
	}
	return seats
}

// floor is how many seats a pool keeps in any case: the reserved ones, those that were asked for by name, and
// room for the largest request that it served.
func (d *Demand) floor() (seats uint64) {
	seats = d.setAside()
	named := map[uint32]bool{}
	for _, n := range d.needs {
		if n.ask.Seat != "" && len(n.numbers) > 0 {
			named[n.numbers[0]] = true
		}
		if n.began != 0 && n.counted {
			seats = max(seats, n.last().weight, uint64(len(named)))
		}
	}
	return min(max(seats, 1), d.seats())
}

// shorten keeps the whole days that have the latest so many needs.
func (d *Demand) shorten(most int) {
	if len(d.needs) > most {
		d.From = later(d.From, timeOf(d.needs[len(d.needs)-most].at).Truncate(day))
		start := d.From.Add(-day).UnixMilli()
		d.needs = slices.DeleteFunc(d.needs, func(n *need) bool {
			return n.at < start && (n.began == 0 || cmp.Or(n.ended, start) < start)
		})
		d.settled = false
	}
}

// simulate replays the pool's demand with several numbers of seats, and notes how many it needs. If that fails, the
// recommendation gives the reason.
func (x *poolUse) simulate(d *Demand, target Target, until time.Time) {
	if err := x.try(d, target, until); err != nil {
		x.untried = err.Error()
		x.Trial = nil
		x.More = 0
		x.Spare = 0
	}
}

func (x *poolUse) try(d *Demand, target Target, until time.Time) error {
	var recorded Denials
	if err := recorded.Add(d, until); err != nil || d.pool == nil {
		return cmp.Or(err, ErrNoPool)
	}
	x.definition = d.pool
	x.Size = min(x.Size, d.seats())
	x.within = d.Within
	least := difference(d.floor(), d.seats())
	for _, count := range recorded.Counts() {
		if count.Setting != "" && count.True+count.Jobs > 0 {
			x.Held[count.Setting] += count.True + count.Jobs
		}
	}
	if x.Refusals > 0 {
		x.hidden = d.hiddenDemand()
	}
	plain := d.isPlain()
	work := plainWork
	if !plain {
		d.shorten(stateNeeds)
	}
	c := &curve{Demand: d, until: until, plain: true, least: least, points: map[int64]Scenario{}}
	// With unlimited seats, the peak shows roughly how many would serve everybody, as the zero Target demands.
	unlimited := c.at(signed.MaxQuantity / 2)
	enough := c.fewest(Target{}.metBy, difference(unlimited.PeakSeats(), d.seats()))
	best := c.advised(target, min(0, enough))
	plainBest := best
	if !plain {
		// Search again with the state machine, starting from the results of the fast replays.
		c.plain = false
		c.points = map[int64]Scenario{}
		work = stateWork
		best = c.advised(target, best)
		enough = c.fewest(Target{}.metBy, enough)
	}
	x.choose(c.at(0), best, target, until.Sub(d.From))
	x.tryRoom(*d, target, until)
	x.heedDenials(d, until)
	more := x.Change()
	affordable := work / max(len(d.needs), 1)
	points := c.draw(more, best, enough, min(maxCurve, affordable))
	x.Trial = &Trial{From: d.From, Until: until, More: x.More, Curve: points}
	x.Trial.Missed = int(difference(c.at(0).Unmet, 0))
	x.Trial.Served = int(max(0, difference(c.at(0).Unmet, c.at(more).Unmet)))
	if c.err != nil || x.hindered || x.shared() {
		return c.err
	}
	// For speed, other interpretations of the demand ignore the pool's rules, and only their difference counts.
	seatsFor := func(d *Demand) uint64 {
		other := &curve{Demand: d, until: until, plain: true, least: least, points: map[int64]Scenario{}}
		change := other.advised(target, plainBest) - plainBest
		c.err = cmp.Or(c.err, other.err)
		return uint64(max(1, difference(x.Size, 0)+best+change))
	}
	x.findBusyDays(d, seatsFor)
	x.tryAlternatives(d, seatsFor)
	return c.err
}

// tryRoom gives each product of a pool room for the seats that it has, which costs nothing.
func (x *poolUse) tryRoom(d Demand, target Target, until time.Time) {
	p := d.pool.Pool
	countsUnits := d.pool.Stock.GetUnits() != ""
	if x.More == 0 || len(p.Products) == 1 || p.Shared || contracts.IsOwn(p.Contract) || countsUnits {
		return
	}
	d.pool = proto.CloneOf(d.pool)
	d.pool.Pool.Size = 0
	for _, line := range d.pool.Pool.Products {
		line.Cap = seats.UsableSeats(x.definition.Pool, line.Name)
		d.pool.Pool.Size += line.Cap
	}
	if with, err := d.WhatIf(0, until); err == nil && target.metBy(with) {
		x.More = 0
		x.hindered = true
		x.room = d.pool.Pool.Size
	}
}

// choose takes the point that meets the target, unless something speaks against it. length is the time of the replay.
func (x *poolUse) choose(today Scenario, best int64, target Target, length time.Duration) {
	blocked := today.BlockedByReservation() + today.BlockedByLimit()
	x.best = best
	partial := length < x.covered-2*day
	oftenShort := today.DaysWithShortage() >= leastShortDays || partial && x.shortDays() >= leastShortDays
	short := best > 0 && oftenShort
	switch {
	case short && !target.metBy(today.IgnoringReservations()):
		x.More = uint64(best) //nolint:gosec // G115: a pool is short only if best is positive.
	case !target.allows(blocked, today.Needs-today.Jobs), short:
		x.hindered = true
	case best > 0 || !x.mayShrink():
		// The pool keeps its size.
	case partial || x.inherited > 0:
		x.Spare = min(uint64(-best), x.neverNeeded())
	default:
		x.Spare = min(uint64(-best), x.Size-1)
	}
}

// draw returns the points that matter, and so many more at even distances.
func (c *curve) draw(advised, best, enough int64, further int) (list []Scenario) {
	margin := max(2, int64(c.seats()&smallMask)/20)
	from := max(c.least, min(0, best)-margin)
	to := max(enough, best)
	wanted := map[int64]bool{from: true, to: true, 0: true, advised: true, max(c.least, advised-1): true, best: true}
	for more := from; more < to; more += 1 + (to-from)/int64(max(further, 1)) {
		wanted[more] = true
	}
	for _, more := range slices.Sorted(maps.Keys(wanted)) {
		list = append(list, c.at(more))
	}
	return compared(list)
}

// compared fills in how many denials vanish, in scenarios of which one has today's seats.
func compared(list []Scenario) []Scenario {
	today := (&Trial{Curve: list}).At(0)
	for i := range list {
		list[i].Vanished = difference(today.Denials, list[i].Denials)
	}
	return list
}

func difference(a, b uint64) int64 { return int64(a&smallMask) - int64(b&smallMask) }

// defaultTarget returns the target of a cluster with the default settings.
func defaultTarget() Target {
	return Target{base.DefaultSettings.MissedPerThousand, base.DefaultSettings.JobWaitMinutes}
}
