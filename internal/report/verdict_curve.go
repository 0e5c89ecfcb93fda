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
	// minShortageDays is the number of days on which people must have lacked seats before licet recommends more.
	minShortageDays = 3
	// maxCurvePoints bounds the points of a curve, apart from the points around the recommended number.
	maxCurvePoints = 100
	// fastBudget and stateMachineBudget bound the requests that all points replay together, for each kind of allocator.
	fastBudget, stateMachineBudget = 250_000, 40_000
	// maxStateMachineRequests is how many of the latest requests are replayed if the pool needs the slow state
	// machine.
	maxStateMachineRequests = 15_000
)

// Trial is the result of replaying a pool's demand with other numbers of seats.
type Trial struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// More is how many more seats licet recommends. Missed counts the unserved requests with today's seats, and
	// Served is how many of them the recommended seats would serve.
	More   uint64 `json:"more"`
	Missed int    `json:"missed"`
	Served int    `json:"served"`
	// Curve has scenarios in order of size, from a little below today's or the recommended seats up to enough for
	// everybody.
	Curve []Scenario `json:"curve"`
}

// At returns the scenario for a change from today's seats. Its Size is 0 if the curve lacks it.
func (t *Trial) At(more int64) Scenario {
	if i := slices.IndexFunc(t.Curve, func(s Scenario) bool { return s.More == more }); i >= 0 {
		return t.Curve[i]
	}
	return Scenario{}
}

// simulateDemand replays the demand of each pool, and finds the seats that meet the target.
func (r *reportRun) simulateDemand(products []*productUsage) error {
	span := Span{Product: r.question.Product, From: r.From, To: r.question.To}
	err := r.runPart(span, 100, func(part *reportRun) error {
		return part.withDayReader(requestsPage, func(reader *dayReader) error {
			return reader.simulatePools(products)
		})
	})
	if isNoEntries(err) {
		return nil
	}
	return err
}

// simulatePools replays up to two pools in the background while it reads the next. When Yield pauses the report, the
// replays pause too.
func (r *dayReader) simulatePools(products []*productUsage) error {
	var replays errgroup.Group
	var mu sync.Mutex
	yield := r.source.Yield
	target := r.target()
	until := r.Until
	lockedYield := func(percent int) error {
		mu.Lock()
		defer mu.Unlock()
		return yield(percent)
	}
	r.source.Yield = lockedYield
	replays.SetLimit(2)
	for i, product := range products {
		r.percent = max(r.percent, 100*i/len(products))
		for _, pool := range product.poolUsages {
			// A replay of a polled pool would lack everybody whom its server denied.
			if pool.lacksLog() || product.covered < minDays*day {
				continue
			}
			demand, err := r.readDemand(pool.Pool, pool.product, false)
			if err != nil {
				return cmp.Or(err, replays.Wait())
			}
			pool.adaptToServer(demand)
			demand.Yield = func() error { return lockedYield(0) }
			replays.Go(func() (failure error) {
				defer func() {
					// The API recovers only from panics in its own goroutine, and a report must not stop the node.
					if cause := recover(); cause != nil {
						failure = fmt.Errorf("the simulation of pool %s failed: %v", pool.Pool, cause)
					}
				}()
				pool.simulate(demand, target, until)
				return nil
			})
		}
	}
	return replays.Wait()
}

// settings returns the cluster's settings, or the defaults for a report without a running node.
func (r *reportRun) settings() base.Settings {
	if r.source.State == nil {
		return base.DefaultSettings
	}
	return r.source.State.Settings()
}

func (r *reportRun) target() Target {
	return Target{r.settings().MissedPerThousand, r.settings().JobWaitMinutes}
}

// seatSearch replays a demand with different numbers of seats, each at most once. Numbers are changes from today's
// seats. It stops replaying after its first error.
type seatSearch struct {
	*Demand
	until     time.Time
	fast      bool
	minChange int64
	scenarios map[int64]Scenario
	err       error
}

// newSeatSearch returns a search that uses fast replays, and tries no change below minChange.
func newSeatSearch(demand *Demand, until time.Time, minChange int64) *seatSearch {
	return &seatSearch{Demand: demand, until: until, fast: true, minChange: minChange, scenarios: map[int64]Scenario{}}
}

func (s *seatSearch) scenario(more int64) Scenario {
	if _, known := s.scenarios[more]; !known && s.err == nil {
		s.scenarios[more], s.err = s.simulate(more, s.until, s.fast)
	}
	return s.scenarios[more]
}

var errNoNumber = errors.New("no number of seats meets the target")

// smallestChange returns the smallest change that meets a condition. It widens an interval around a guess until high
// meets the condition and low doesn't, and then bisects it.
func (s *seatSearch) smallestChange(meets func(Scenario) bool, guess int64) int64 {
	low := max(guess, s.minChange) - 1
	high := max(guess, s.minChange)
	for step := int64(1); !meets(s.scenario(high)) && s.err == nil; step *= 2 {
		low = high
		high += step
		if high > signed.MaxQuantity/2 {
			s.err = errNoNumber
		}
	}
	for step := int64(1); low >= s.minChange && meets(s.scenario(low)); step *= 2 {
		high = low
		low = max(low-step, s.minChange-1)
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; meets(s.scenario(middle)) {
			high = middle
		} else {
			low = middle
		}
	}
	return high
}

// recommendedChange returns the change that meets a target with a margin. Seats that meet it today need no margin.
func (s *seatSearch) recommendedChange(target Target, guess int64) int64 {
	more := s.smallestChange(target.safelyMetBy, guess)
	if target.metBy(s.scenario(0)) {
		return min(more, 0)
	}
	return more
}

// reservedSeats is how many seats the pool's own rules reserve.
func (d *Demand) reservedSeats() (seats uint64) {
	for _, product := range d.definition.Pool.Products {
		if d.includesProduct(product.Name) {
			seats += product.LowWater
			for _, reservation := range product.Reservations {
				seats += reservation.Seats
			}
		}
	}
	return seats
}

// minimumSeats is how many seats a pool must keep in any case: enough for its reservations, for the seats that were
// requested by name, and for the largest request that it served.
func (d *Demand) minimumSeats() (seats uint64) {
	seats = d.reservedSeats()
	named := map[uint32]bool{}
	for _, request := range d.requests {
		if request.checkout.Seat != "" && len(request.seatNumbers) > 0 {
			named[request.seatNumbers[0]] = true
		}
		if request.grantedMs != 0 && request.counted {
			seats = max(seats, request.lastAttempt().weight, uint64(len(named)))
		}
	}
	return min(max(seats, 1), d.currentSeats())
}

// keepLatest drops old requests, and keeps the whole days that contain the latest limit requests.
func (d *Demand) keepLatest(limit int) {
	if len(d.requests) > limit {
		d.From = later(d.From, timeFromMs(d.requests[len(d.requests)-limit].atMs).Truncate(day))
		start := d.From.Add(-day).UnixMilli()
		d.requests = slices.DeleteFunc(d.requests, func(request *Request) bool {
			return request.atMs < start && (request.grantedMs == 0 || cmp.Or(request.endedMs, start) < start)
		})
		d.finalised = false
	}
}

// simulate replays the pool's demand with several numbers of seats, and notes how many it needs. If that fails, the
// recommendation gives the reason.
func (p *poolUsage) simulate(demand *Demand, target Target, until time.Time) {
	if err := p.findSeats(demand, target, until); err != nil {
		p.whyNotSimulated = err.Error()
		p.Trial = nil
		p.More = 0
		p.Spare = 0
	}
}

// findSeats searches for the number of seats that meets the target, and then checks how reliable that number is.
func (p *poolUsage) findSeats(demand *Demand, target Target, until time.Time) error {
	var recorded DenialCounter
	if err := recorded.Add(demand, until); err != nil || demand.definition == nil {
		return cmp.Or(err, ErrNoPool)
	}
	p.definition = demand.definition
	p.Size = min(p.Size, demand.currentSeats())
	p.within = demand.Within
	minChange := signedDiff(demand.minimumSeats(), demand.currentSeats())
	for _, count := range recorded.Counts() {
		if count.Setting != "" && count.True+count.Jobs > 0 {
			p.Held[count.Setting] += count.True + count.Jobs
		}
	}
	if p.Refusals > 0 {
		p.hiddenDemand = demand.hiddenDemand()
	}
	fast := demand.allowsFastReplay()
	budget := fastBudget
	if !fast {
		demand.keepLatest(maxStateMachineRequests)
	}
	search := newSeatSearch(demand, until, minChange)
	// With unlimited seats, the peak shows roughly how many would serve everybody, as the zero Target demands.
	unlimited := search.scenario(signed.MaxQuantity / 2)
	enough := search.smallestChange(Target{}.metBy, signedDiff(unlimited.PeakSeats(), demand.currentSeats()))
	best := search.recommendedChange(target, min(0, enough))
	fastBest := best
	if !fast {
		// Search again with the state machine, starting from the results of the fast replays.
		search.fast = false
		search.scenarios = map[int64]Scenario{}
		budget = stateMachineBudget
		best = search.recommendedChange(target, best)
		enough = search.smallestChange(Target{}.metBy, enough)
	}
	p.chooseChange(search.scenario(0), best, target, until.Sub(demand.From))
	p.tryLargerPool(*demand, target, until)
	p.keepSeatsIfDenied(demand, until)
	more := p.Change()
	affordable := budget / max(len(demand.requests), 1)
	points := search.curve(more, best, enough, min(maxCurvePoints, affordable))
	p.Trial = &Trial{From: demand.From, Until: until, More: p.More, Curve: points}
	p.Trial.Missed = int(signedDiff(search.scenario(0).Unmet, 0))
	p.Trial.Served = int(max(0, signedDiff(search.scenario(0).Unmet, search.scenario(more).Unmet)))
	if search.err != nil || p.blockedByRules || p.isShared() {
		return search.err
	}
	// For speed, other interpretations of the demand ignore the pool's rules, and only their difference counts.
	seatsFor := func(demand *Demand) uint64 {
		variant := newSeatSearch(demand, until, minChange)
		change := variant.recommendedChange(target, fastBest) - fastBest
		search.err = cmp.Or(search.err, variant.err)
		return uint64(max(1, signedDiff(p.Size, 0)+best+change))
	}
	p.findBusyDays(demand, seatsFor)
	p.tryAlternatives(demand, seatsFor)
	return search.err
}

// tryLargerPool checks whether the products of a pool only compete for its size. If so, a larger pool with a cap on
// each product meets the target at no cost.
func (p *poolUsage) tryLargerPool(demand Demand, target Target, until time.Time) {
	pool := demand.definition.Pool
	countsUnits := demand.definition.Stock.GetUnits() != ""
	if p.More == 0 || len(pool.Products) == 1 || pool.Shared || contracts.IsOwn(pool.Contract) || countsUnits {
		return
	}
	demand.definition = proto.CloneOf(demand.definition)
	demand.definition.Pool.Size = 0
	for _, product := range demand.definition.Pool.Products {
		product.Cap = seats.UsableSeats(p.definition.Pool, product.Name)
		demand.definition.Pool.Size += product.Cap
	}
	if scenario, err := demand.WhatIf(0, until); err == nil && target.metBy(scenario) {
		p.More = 0
		p.blockedByRules = true
		p.sufficientSize = demand.definition.Pool.Size
	}
}

// chooseChange turns the best change into seats to add or to spare. It adds none for a rare shortage or one that
// rules cause, and keeps the peak if the replay covers only a part of the history. length is the period of the
// replay.
func (p *poolUsage) chooseChange(today Scenario, best int64, target Target, length time.Duration) {
	blocked := today.BlockedByReservation() + today.BlockedByLimit()
	p.bestChange = best
	partial := length < p.covered-2*day
	oftenShort := today.DaysWithShortage() >= minShortageDays || partial && p.shortDays() >= minShortageDays
	short := best > 0 && oftenShort
	switch {
	case short && !target.metBy(today.IgnoringReservations()):
		p.More = uint64(best) //nolint:gosec // G115: a pool is short only if best is positive.
	case !target.allows(blocked, today.Needs-today.Jobs), short:
		p.blockedByRules = true
	case best > 0 || !p.mayShrink():
		// The pool keeps its size.
	case partial || p.inheritedPeak > 0:
		p.Spare = min(uint64(-best), p.seatsAbovePeak())
	default:
		p.Spare = min(uint64(-best), p.Size-1)
	}
}

// curve returns the scenarios that the recommendation refers to, and about extraPoints more at even distances.
func (s *seatSearch) curve(advised, best, enough int64, extraPoints int) (list []Scenario) {
	margin := max(2, int64(s.currentSeats()&mask48)/20)
	from := max(s.minChange, min(0, best)-margin)
	to := max(enough, best)
	wanted := map[int64]bool{from: true, to: true, 0: true, advised: true, max(s.minChange, advised-1): true, best: true}
	for more := from; more < to; more += 1 + (to-from)/int64(max(extraPoints, 1)) {
		wanted[more] = true
	}
	for _, more := range slices.Sorted(maps.Keys(wanted)) {
		list = append(list, s.scenario(more))
	}
	return withAvoidedDenials(list)
}

// withAvoidedDenials fills in Vanished, by comparing each scenario with the one that has today's seats.
func withAvoidedDenials(list []Scenario) []Scenario {
	today := (&Trial{Curve: list}).At(0)
	for i := range list {
		list[i].Vanished = signedDiff(today.Denials, list[i].Denials)
	}
	return list
}

// signedDiff returns a-b, which may be negative.
func signedDiff(a, b uint64) int64 { return int64(a&mask48) - int64(b&mask48) }

// defaultTarget returns the target of a cluster with the default settings.
func defaultTarget() Target {
	return Target{base.DefaultSettings.MissedPerThousand, base.DefaultSettings.JobWaitMinutes}
}
