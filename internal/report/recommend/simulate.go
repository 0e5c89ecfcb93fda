package recommend

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
)

// This file finds out how many seats a pool needs, by replaying its recorded requests with other numbers of seats. A
// "change" is a number of seats relative to today's, such as +3 or -2. A fast replay only counts seats. A pool with
// further rules, such as reservations, also needs slow replays through the state machine.
//
// A scenario is the result of one replay, and a curve is a list of scenarios with more and more seats. The target says
// how many requests may go unserved.

const (
	// minShortageDays is the number of days on which people must have lacked seats before licet recommends more.
	minShortageDays = 3
	// maxCurvePoints bounds the points of a curve, apart from the points around the recommended number.
	maxCurvePoints = 100
	// fastBudget and stateMachineBudget bound the requests that all points replay together, for each kind of replay.
	fastBudget, stateMachineBudget = 250_000, 40_000
	// maxStateMachineRequests is how many of the latest requests are replayed if the pool needs the slow state
	// machine.
	maxStateMachineRequests = 15_000
)

// Simulation is the result of replaying a pool's demand with other numbers of seats.
type Simulation struct {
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
	minChange := calc.SignedDiff(demand.MinimumSeats(), demand.CurrentSeats())
	needsStateMachine := !demand.AllowsFastReplay()
	if needsStateMachine {
		demand.KeepLatestRequests(maxStateMachineRequests)
	}

	search := newSeatSearch(demand, until, minChange)
	servesEverybody := replay.Target{}.MetBy // an empty target tolerates no unserved request
	// The peak with unlimited seats is a good first guess at the seats that serve everybody.
	const practicallyUnlimited = signed.MaxQuantity / 2
	unlimitedPeak := search.scenario(practicallyUnlimited).PeakSeats()
	changeForPeak := calc.SignedDiff(unlimitedPeak, demand.CurrentSeats())
	changeToServeAll := search.smallestChange(servesEverybody, changeForPeak)
	firstGuess := min(0, changeToServeAll) // today's seats, unless fewer already serve everybody
	fastBest := search.recommendedChange(target, firstGuess)
	bestChange := fastBest
	if needsStateMachine {
		// Search again with the state machine, starting from the results of the fast replays.
		search.useFastReplay = false
		search.scenarios = map[int64]replay.Scenario{}
		bestChange = search.recommendedChange(target, fastBest)
		changeToServeAll = search.smallestChange(servesEverybody, changeToServeAll)
	}

	// Turn bestChange into seats to buy (p.Shortfall), seats to drop (p.SpareSeats), or a recommendation to change the
	// pool's settings (p.blockedByRules).
	p.chooseChange(search.scenario(0), bestChange, target, until.Sub(demand.From))
	// Buy nothing if it is enough to enlarge the pool, so that its products no longer compete for room.
	p.tryLargerPool(*demand, target, until)
	// Whatever the replays say, don't drop seats while users are really being denied.
	p.keepSeatsIfDenied(demand, until)
	p.Simulation = p.buildSimulation(search, bestChange, changeToServeAll)
	if search.err != nil {
		return search.err
	}
	if p.blockedByRules || p.isShared() {
		return nil // there is no number to check: the pool needs other settings, or has no seats of its own
	}
	return p.addReliabilityCaveats(search, target, bestChange, fastBest)
}

// readRecordedDemand notes what is known without a replay: the pool's definition, and the denials that really happened.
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
	// Count the requests that each of the pool's settings has denied: those of people who got no seat in time
	// (TrueDenials), and those of batch jobs.
	for _, count := range recorded.Counts() {
		if count.Setting != "" && count.TrueDenials+count.Jobs > 0 {
			p.BlockedBySetting[count.Setting] += count.TrueDenials + count.Jobs
		}
	}
	if p.ShortageDenials > 0 {
		// Seats ran out, so note how much higher each day's peak would have been with enough of them.
		p.hiddenDemand = demand.HiddenDemand()
	}
	return nil
}

// buildSimulation replays as many points of the curve as the budget allows, and compares the chosen seats with today's.
func (p *PoolUsage) buildSimulation(search *seatSearch, bestChange, changeToServeAll int64) *Simulation {
	budget := stateMachineBudget
	if search.useFastReplay {
		budget = fastBudget
	}
	chosenChange := p.SeatChange()
	affordablePoints := budget / max(len(search.Requests), 1)
	points := search.curve(chosenChange, bestChange, changeToServeAll, min(maxCurvePoints, affordablePoints))
	unservedToday := signedCount(search.scenario(0).Unserved)
	unservedAfterChange := signedCount(search.scenario(chosenChange).Unserved)
	return &Simulation{
		From:      search.From,
		Until:     search.until,
		Shortfall: p.Shortfall,
		Unserved:  int(unservedToday),
		Served:    int(max(0, unservedToday-unservedAfterChange)),
		Curve:     points,
	}
}

// signedCount converts a count to int64 without overflow.
func signedCount(n uint64) int64 { return calc.SignedDiff(n, 0) }

// addReliabilityCaveats finds out how much the result depends on a few busy days, and on assumptions about the demand.
// bestChange is the exact result of the search, and fastBest is the result of its fast replays.
func (p *PoolUsage) addReliabilityCaveats(search *seatSearch, target replay.Target, bestChange, fastBest int64) error {
	// seatsFor returns the seats that a variant of the demand needs. It uses fast replays, which ignore the pool's
	// rules. If these say that the variant needs 2 seats more than the original, it adds 2 to the exact result.
	seatsFor := func(demand *replay.Demand) uint64 {
		variant := newSeatSearch(demand, search.until, search.minChange)
		difference := variant.recommendedChange(target, fastBest) - fastBest
		search.err = cmp.Or(search.err, variant.err)
		return uint64(max(1, signedCount(p.Size)+bestChange+difference))
	}
	p.warnOfBusyDays(search.Demand, seatsFor)
	p.addRetryAlternatives(search.Demand, seatsFor)
	return search.err
}

// WithAvoidedDenials fills in DenialsAvoided, by comparing each scenario with the one that has today's seats.
func WithAvoidedDenials(list []replay.Scenario) []replay.Scenario {
	today := (&Simulation{Curve: list}).ScenarioFor(0)
	for i := range list {
		list[i].DenialsAvoided = calc.SignedDiff(today.Denials, list[i].Denials)
	}
	return list
}
