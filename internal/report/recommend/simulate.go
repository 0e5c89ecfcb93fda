package recommend

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/replay"
)

// A "change" is a number of seats relative to today's, such as +3 or -2. A fast replay only counts seats. A pool with
// further rules, such as reservations, also needs slow replays through the state machine.

const (
	// minShortageDays is the number of days on which people must have lacked seats before licet recommends more.
	minShortageDays = 3
	// maxCurvePoints bounds the points of a curve, apart from the points around the recommended number.
	maxCurvePoints = 100
	// fastBudget and stateMachineBudget bound the requests that all points replay together, for each kind of replay.
	fastBudget, stateMachineBudget = 250_000, 40_000
	// maxStateMachineRequests is how many of the latest requests the slow state machine replays.
	maxStateMachineRequests = 15_000
)

// Simulation is the result of replaying a pool's demand with other numbers of seats.
type Simulation struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Shortfall is how many more seats licet recommends. Unserved counts the unserved requests with today's seats, and
	// Served is how many of them the recommended seats would serve.
	Shortfall uint64 `json:"more"`
	Unserved  uint64 `json:"missed"`
	Served    uint64 `json:"served"`
	// Curve has scenarios in order of size, from a little below today's or the recommended seats up to enough for
	// everybody.
	Curve []replay.Scenario `json:"curve"`
}

// ScenarioFor returns the scenario for a change from today's seats. Its Size is 0 if the curve lacks it.
func (t *Simulation) ScenarioFor(change int64) replay.Scenario {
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
		p.Simulation = nil
		p.Shortfall = 0
		p.SpareSeats = 0
	}
}

// findSeats searches for the number of seats that meets the target, and then checks how reliable that number is. For a
// pool with 20 seats and some reservations, it might find:
//
//	changeForPeak     +9   with unlimited seats, 29 would have been in use at once
//	changeToServeAll  +7   27 seats serve every request in time; the curve ends here
//	fastBest          +2   22 seats meet the target in fast replays, which ignore the reservations
//	bestChange        +3   23 seats meet it with the reservations
//	p.SeatChange()    +3   the recommendation; it would be 0 if seats were short on only one day
func (p *PoolUsage) findSeats(demand *replay.Demand, target replay.Target, until time.Time) error {
	if err := p.readRecordedDemand(demand, until); err != nil {
		return err
	}
	search := newSeatSearch(demand, until) // before requests are left out, which would lower its minimum
	needsStateMachine := !demand.AllowsFastReplay()
	if needsStateMachine {
		demand.KeepLatestRequests(maxStateMachineRequests)
	}

	servesEverybody := replay.Target{}.MetBy // an empty target tolerates no waiting
	// The peak with unlimited seats is a good first guess at the seats that serve everybody.
	const practicallyUnlimited = signed.MaxQuantity / 2
	changeForPeak := core.SignedDiff(search.scenario(practicallyUnlimited).PeakSeats, demand.CurrentSeats())
	changeToServeAll := search.smallestChange(servesEverybody, changeForPeak)
	fastBest := search.smallestChange(target.MetBy, min(0, changeToServeAll))
	bestChange := fastBest
	if needsStateMachine {
		search.useStateMachine = true
		clear(search.scenarios)
		bestChange = search.smallestChange(target.MetBy, fastBest)
		changeToServeAll = search.smallestChange(servesEverybody, changeToServeAll)
	}

	p.chooseChange(search.scenario(0), bestChange, until.Sub(demand.From))
	p.tryLargerPool(*demand, target, until)
	p.keepSeatsIfDenied(demand, until)
	// seatsFor returns the seats that a variant of the demand needs. It uses fast replays, which ignore the pool's
	// rules. If these say that the variant needs 2 seats more than the original, it adds 2 to the exact result.
	seatsFor := func(demand *replay.Demand) uint64 {
		variant := newSeatSearch(demand, until)
		variant.minChange = search.minChange
		difference := variant.smallestChange(target.MetBy, fastBest) - fastBest
		search.err = cmp.Or(search.err, variant.err)
		return uint64(max(1, core.SignedDiff(p.Size, 0)+bestChange+difference))
	}
	// There is no number to doubt if the pool needs other settings, or has no seats of its own.
	hasNumber := !p.productsCompete() && !p.isShared() && search.err == nil
	if hasNumber {
		wanted := search.scenario(bestChange).Size
		p.warnOfBusyDays(demand, wanted, seatsFor)
		p.warnOfFallenDemand(demand, wanted, seatsFor)
		p.countIdleSeats(demand, wanted, seatsFor)
	}
	if !p.productsCompete() && (p.Shortfall > 0 || !p.isShared()) {
		p.priceSettings(search, target, bestChange)
	}
	p.Simulation = p.buildSimulation(search, bestChange, changeToServeAll)
	if hasNumber {
		p.addRetryAlternatives(demand, seatsFor) // last, because it changes the demand
	}
	return search.err
}

// readRecordedDemand notes what is known without a replay.
func (p *PoolUsage) readRecordedDemand(demand *replay.Demand, until time.Time) error {
	var recorded replay.DenialCounter
	if err := recorded.Add(demand, until); err != nil {
		return err
	}
	if demand.Definition == nil {
		return replay.ErrNoPool
	}
	p.Definition = demand.Definition
	p.Size = min(p.Size, demand.CurrentSeats()) // a cap or the contracts may allow fewer seats than the pool's size
	p.allowedWait = demand.AllowedWait
	for _, count := range recorded.Counts() {
		if count.Setting != "" && count.TrueDenials+count.Jobs > 0 {
			p.BlockedBySetting[count.Setting] += count.TrueDenials + count.Jobs
		}
	}
	if p.ShortageDenials > 0 {
		p.hiddenDemand = demand.HiddenDemand()
	}
	return nil
}

// buildSimulation replays as many points of the curve as the budget allows, and compares the chosen seats with today's.
func (p *PoolUsage) buildSimulation(search *seatSearch, bestChange, changeToServeAll int64) *Simulation {
	budget := fastBudget
	if search.useStateMachine {
		budget = stateMachineBudget
	}
	points := min(maxCurvePoints, budget/max(len(search.Requests), 1))
	unservedToday := search.scenario(0).Unserved
	return &Simulation{
		From:      search.From,
		Until:     search.until,
		Shortfall: p.Shortfall,
		Unserved:  unservedToday,
		Served:    core.SubOrZero(unservedToday, search.scenario(p.SeatChange()).Unserved),
		Curve:     search.curve(p.SeatChange(), bestChange, changeToServeAll, points),
	}
}

// WithAvoidedDenials fills in DenialsAvoided, by comparing each scenario with the one that has today's seats.
func WithAvoidedDenials(list []replay.Scenario) []replay.Scenario {
	today := (&Simulation{Curve: list}).ScenarioFor(0)
	for i := range list {
		list[i].DenialsAvoided = core.SignedDiff(today.Denials, list[i].Denials)
	}
	return list
}

// chooseChange decides what to recommend: more seats (p.Shortfall), fewer seats (p.SpareSeats), or nothing.
// bestChange meets the target, and replayed is the length of the replayed period.
func (p *PoolUsage) chooseChange(today replay.Scenario, bestChange int64, replayed time.Duration) {
	p.changeToMeetTarget = bestChange
	p.isPartialReplay = replayed < p.CoveredTime-2*core.Day
	// A partial replay may miss the days with a shortage, so consult the statistics too.
	oftenShort := today.ShortageDays >= minShortageDays || p.isPartialReplay && p.shortageDays() >= minShortageDays
	switch {
	case bestChange > 0 && oftenShort:
		p.Shortfall = uint64(bestChange)
	case bestChange > 0 || !p.mayShrink():
		// The shortage is rare, or the pool must not shrink, so it keeps its size.
	case p.isPartialReplay || p.DeletedPoolsPeak > 0:
		// The replay lacks older requests, or those of the product's deleted pools, so keep seats for the peak.
		p.SpareSeats = min(uint64(-bestChange), p.seatsAbovePeak())
	default:
		p.SpareSeats = min(uint64(-bestChange), p.Size-1) // at least one seat stays
	}
}

// tryLargerPool checks whether a shortage can be fixed without buying seats. For example, two products may each use 10
// seats, but be in a pool of only 10. If a pool of 20 with a cap of 10 on each product meets the target, licet
// recommends that instead. demand is a copy, so that its definition can be replaced.
func (p *PoolUsage) tryLargerPool(demand replay.Demand, target replay.Target, until time.Time) {
	pool := demand.Definition.Pool
	hasNoVendor := contracts.IsResourceContract(pool.Contract) // a pool of shared resources, such as test rigs
	countsUnits := demand.Definition.Stock.GetUnits() != ""
	if p.Shortfall == 0 || len(pool.Products) == 1 || pool.Shared || hasNoVendor || countsUnits {
		return
	}
	demand.Definition = proto.CloneOf(demand.Definition)
	demand.Definition.Pool.Size = 0
	for _, product := range demand.Definition.Pool.Products {
		product.Cap = pools.UsableSeats(p.Definition.Pool, product.Name)
		demand.Definition.Pool.Size += product.Cap
	}
	if scenario, err := demand.WhatIf(0, until); err == nil && target.MetBy(scenario) {
		p.Shortfall = 0
		p.sizeThatAvoidsBuying = demand.Definition.Pool.Size
	}
}

// productsCompete reports whether the pool needs a larger size, and not more seats of the product.
func (p *PoolUsage) productsCompete() bool { return p.sizeThatAvoidsBuying > 0 }

// seatSearch replays a demand with different changes of seats, each at most once. It stops replaying after its first
// error, which it keeps in err for the caller to check.
type seatSearch struct {
	*replay.Demand
	until           time.Time
	useStateMachine bool
	minChange       int64
	scenarios       map[int64]replay.Scenario
	err             error
}

func newSeatSearch(demand *replay.Demand, until time.Time) *seatSearch {
	minChange := core.SignedDiff(demand.MinimumSeats(), demand.CurrentSeats())
	return &seatSearch{Demand: demand, until: until, minChange: minChange, scenarios: map[int64]replay.Scenario{}}
}

func (s *seatSearch) scenario(change int64) replay.Scenario {
	if _, known := s.scenarios[change]; !known && s.err == nil {
		s.scenarios[change], s.err = s.Simulate(change, s.until, !s.useStateMachine)
	}
	return s.scenarios[change]
}

// smallestChange returns the smallest change that meets a condition. It widens an interval around a guess until high
// meets the condition and low doesn't, and then bisects it.
func (s *seatSearch) smallestChange(meets func(replay.Scenario) bool, guess int64) int64 {
	high := max(guess, s.minChange)
	low := high - 1
	// If the guess is too small, move up in growing steps.
	for step := int64(1); !meets(s.scenario(high)) && s.err == nil; step *= 2 {
		low = high
		high += step
		if high > signed.MaxQuantity/2 {
			s.err = errors.New("no number of seats meets the target")
		}
	}
	// If the guess is too large, move down. minChange-1 is never replayed, and counts as failing the condition.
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

// curve returns the scenarios for a chart: those that the recommendation refers to, and about extraPoints more at even
// distances. The other arguments are changes of seats: the recommended one, the smallest that meets the target, and the
// smallest that serves everybody.
func (s *seatSearch) curve(recommended, meetsTarget, servesAll int64, extraPoints int) (list []replay.Scenario) {
	// The curve starts 5 % of today's seats, and at least two seats, below the lowest number of interest.
	margin := max(2, core.SignedDiff(s.CurrentSeats()/20, 0))
	from := max(s.minChange, min(0, meetsTarget)-margin)
	to := max(servesAll, meetsTarget)
	wanted := []int64{from, to, 0, recommended, max(s.minChange, recommended-1), meetsTarget}
	stride := 1 + (to-from)/int64(max(extraPoints, 1))
	for change := from; change < to; change += stride {
		wanted = append(wanted, change)
	}
	slices.Sort(wanted)
	for _, change := range slices.Compact(wanted) {
		list = append(list, s.scenario(change))
	}
	return WithAvoidedDenials(list)
}

const noTradeOff = "Dropping seats would add little or no waiting."

// TradeOff says in a sentence how much longer users and jobs would wait in the pools that lose seats. It is empty
// unless some of the recommendations drop seats of a pool that was simulated.
func TradeOff(recommendations ...Recommendation) string {
	var today, recommended replay.Service
	simulated := false
	opening := "With fewer seats, "
	for _, result := range recommendations {
		for _, pool := range result.Pools {
			switch {
			case result.SeatsToDrop == 0:
			case pool.Simulation == nil || pool.SpareSeats == 0:
				// The totals leave this pool out, so the sentence must say which pools it is about.
				opening = "In the pools that lose seats, "
			default:
				simulated = true
				today.Add(pool.Simulation.ScenarioFor(0).Service)
				recommended.Add(pool.Simulation.ScenarioFor(pool.SeatChange()).Service)
			}
		}
	}
	var losses []string
	if recommended.UnservedUserDays > today.UnservedUserDays {
		losses = append(losses, fmt.Sprintf("%s of a day's users would find no seat in time (today: %s)",
			unservedShare(recommended), unservedShare(today)))
	}
	if recommended.JobWaitSeconds >= today.JobWaitSeconds+6 { // the sentence shows tenths of a minute
		losses = append(losses, fmt.Sprintf("jobs would wait %.1f minutes on average instead of %.1f",
			recommended.JobWaitSeconds/60, today.JobWaitSeconds/60))
	}
	if recommended.JobsLost > today.JobsLost {
		losses = append(losses, humanize.Plural(recommended.JobsLost-today.JobsLost, "more job")+" would never run")
	}
	switch {
	case !simulated:
		return ""
	case losses == nil:
		return noTradeOff
	}
	return opening + strings.Join(losses, ", and ") + "."
}
