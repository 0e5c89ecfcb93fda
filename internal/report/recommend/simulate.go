package recommend

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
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
	// Shortfall is how many more seats licet recommends. Unserved counts the unserved requests with today's seats, and
	// Served is how many of them the recommended seats would serve.
	Shortfall uint64 `json:"more"`
	Unserved  int    `json:"missed"`
	Served    int    `json:"served"`
	// Curve has scenarios in order of size, from a little below today's or the recommended seats up to enough for
	// everybody.
	Curve []replay.Scenario `json:"curve"`
}

// At returns the scenario for a change from today's seats. Its Size is 0 if the curve lacks it.
func (t *Trial) At(change int64) replay.Scenario {
	if i := slices.IndexFunc(t.Curve, func(s replay.Scenario) bool { return s.SeatChange == change }); i >= 0 {
		return t.Curve[i]
	}
	return replay.Scenario{}
}

// Simulate replays the pool's demand with several numbers of seats, and notes how many it needs. If that fails, the
// recommendation gives the reason.
func (p *PoolUsage) Simulate(demand *replay.Demand, target replay.Target, until time.Time) {
	if err := p.findSeats(demand, target, until); err != nil {
		p.whyNotSimulated = err.Error()
		p.Trial = nil
		p.Shortfall = 0
		p.Spare = 0
	}
}

// findSeats searches for the number of seats that meets the target, and then checks how reliable that number is.
func (p *PoolUsage) findSeats(demand *replay.Demand, target replay.Target, until time.Time) error {
	var recorded replay.DenialCounter
	if err := recorded.Add(demand, until); err != nil || demand.Definition == nil {
		return cmp.Or(err, replay.ErrNoPool)
	}
	p.Definition = demand.Definition
	p.Size = min(p.Size, demand.CurrentSeats())
	p.allowedWait = demand.Within
	minChange := calc.SignedDiff(demand.MinimumSeats(), demand.CurrentSeats())
	for _, count := range recorded.Counts() {
		if count.Setting != "" && count.TrueDenials+count.Jobs > 0 {
			p.BlockedBySetting[count.Setting] += count.TrueDenials + count.Jobs
		}
	}
	if p.ShortageDenials > 0 {
		p.hiddenDemand = demand.HiddenDemand()
	}
	fast := demand.AllowsFastReplay()
	budget := fastBudget
	if !fast {
		demand.KeepLatest(maxStateMachineRequests)
	}
	search := newSeatSearch(demand, until, minChange)
	// Find the change that serves everybody, which is what an empty Target demands. The peak with unlimited seats is a
	// good first guess.
	unlimited := search.scenario(signed.MaxQuantity / 2)
	changeForAll := search.smallestChange(replay.Target{}.MetBy,
		calc.SignedDiff(unlimited.PeakSeats(), demand.CurrentSeats()))
	bestChange := search.recommendedChange(target, min(0, changeForAll))
	fastBest := bestChange
	if !fast {
		// Search again with the state machine, starting from the results of the fast replays.
		search.fast = false
		search.scenarios = map[int64]replay.Scenario{}
		budget = stateMachineBudget
		bestChange = search.recommendedChange(target, bestChange)
		changeForAll = search.smallestChange(replay.Target{}.MetBy, changeForAll)
	}
	p.chooseChange(search.scenario(0), bestChange, target, until.Sub(demand.From))
	p.tryLargerPool(*demand, target, until)
	p.keepSeatsIfDenied(demand, until)
	chosenChange := p.Change()
	affordablePoints := budget / max(len(demand.Requests), 1)
	points := search.curve(chosenChange, bestChange, changeForAll, min(maxCurvePoints, affordablePoints))
	p.Trial = &Trial{From: demand.From, Until: until, Shortfall: p.Shortfall, Curve: points}
	p.Trial.Unserved = int(calc.SignedDiff(search.scenario(0).Unserved, 0))
	p.Trial.Served = int(max(0, calc.SignedDiff(search.scenario(0).Unserved, search.scenario(chosenChange).Unserved)))
	if search.err != nil || p.blockedByRules || p.isShared() {
		return search.err
	}
	// seatsFor returns the seats that another interpretation of the demand needs. It uses fast replays, which ignore
	// the pool's rules, and so applies only the difference between two fast results to the exact result.
	seatsFor := func(demand *replay.Demand) uint64 {
		variant := newSeatSearch(demand, until, minChange)
		change := variant.recommendedChange(target, fastBest) - fastBest
		search.err = cmp.Or(search.err, variant.err)
		return uint64(max(1, calc.SignedDiff(p.Size, 0)+bestChange+change))
	}
	p.findBusyDays(demand, seatsFor)
	p.tryAlternatives(demand, seatsFor)
	return search.err
}

// tryLargerPool checks whether the products of a pool only compete for its size. If so, a larger pool with a cap on
// each product meets the target at no cost.
func (p *PoolUsage) tryLargerPool(demand replay.Demand, target replay.Target, until time.Time) {
	pool := demand.Definition.Pool
	countsUnits := demand.Definition.Stock.GetUnits() != ""
	if p.Shortfall == 0 || len(pool.Products) == 1 || pool.Shared || contracts.IsOwn(pool.Contract) || countsUnits {
		return
	}
	demand.Definition = proto.CloneOf(demand.Definition)
	demand.Definition.Pool.Size = 0
	for _, product := range demand.Definition.Pool.Products {
		product.Cap = seats.UsableSeats(p.Definition.Pool, product.Name)
		demand.Definition.Pool.Size += product.Cap
	}
	if scenario, err := demand.WhatIf(0, until); err == nil && target.MetBy(scenario) {
		p.Shortfall = 0
		p.blockedByRules = true
		p.sufficientSize = demand.Definition.Pool.Size
	}
}

// chooseChange turns the best change into seats to add or to spare. It adds none for a rare shortage or one that
// rules cause, and keeps the peak if the replay covers only a part of the history. length is the period of the
// replay.
func (p *PoolUsage) chooseChange(today replay.Scenario, best int64, target replay.Target, length time.Duration) {
	blocked := today.BlockedByReservation() + today.BlockedByLimit()
	p.bestChange = best
	partial := length < p.Covered-2*calc.Day
	oftenShort := today.DaysWithShortage() >= minShortageDays
	if !oftenShort && partial {
		// A partial replay may miss the days with a shortage, so consult the statistics.
		oftenShort = p.shortDays() >= minShortageDays
	}
	short := best > 0 && oftenShort
	switch {
	case short && !target.MetBy(today.IgnoringReservations()):
		p.Shortfall = uint64(best) //nolint:gosec // G115: a pool is short only if best is positive.
	case !target.Allows(blocked, today.RequestCount-today.Jobs), short:
		p.blockedByRules = true
	case best > 0 || !p.mayShrink():
		// The pool keeps its size.
	case partial || p.InheritedPeak > 0:
		p.Spare = min(uint64(-best), p.seatsAbovePeak())
	default:
		p.Spare = min(uint64(-best), p.Size-1)
	}
}

// WithAvoidedDenials fills in DenialsAvoided, by comparing each scenario with the one that has today's seats.
func WithAvoidedDenials(list []replay.Scenario) []replay.Scenario {
	today := (&Trial{Curve: list}).At(0)
	for i := range list {
		list[i].DenialsAvoided = calc.SignedDiff(today.Denials, list[i].Denials)
	}
	return list
}
