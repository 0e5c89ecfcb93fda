package recommend

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/replay"
)

// Replaying a pool's requests shows how many seats would meet the target, which limits the unserved requests. This file
// turns that number into a recommendation.

// chooseChange decides what to recommend: more seats (p.Shortfall), other rules (p.blockedByRules), fewer seats
// (p.SpareSeats), or nothing. today is the result of a replay with today's seats. bestChange is the change of seats
// that meets the target, such as +3 or -2. replayed is the length of the replayed period.
func (p *PoolUsage) chooseChange(
	today replay.Scenario, bestChange int64, target replay.Target, replayed time.Duration,
) {
	blocked := today.BlockedByReservation() + today.BlockedByLimit()
	requestsByPeople := today.RequestCount - today.Jobs
	p.changeToMeetTarget = bestChange
	const tolerance = 2 * calc.Day
	isPartialReplay := replayed < p.CoveredTime-tolerance
	oftenShort := today.DaysWithShortage() >= minShortageDays
	if !oftenShort && isPartialReplay {
		// A partial replay may miss the days with a shortage, so consult the statistics.
		oftenShort = p.shortageDays() >= minShortageDays
	}
	hasShortage := bestChange > 0 && oftenShort
	switch {
	case hasShortage && !target.MetBy(today.IgnoringReservations()):
		// The pool misses the target even apart from the requests that reservations have blocked.
		p.Shortfall = uint64(bestChange) //nolint:gosec // G115: a pool is short only if bestChange is positive.
	case hasShortage:
		// Reservations are the only reason for the shortage.
		p.blockedByRules = true
	case !target.AllowsUnserved(blocked, requestsByPeople):
		// Reservations and limits block too many people.
		p.blockedByRules = true
	case bestChange > 0 || !p.mayShrink():
		// The shortage is rare, or the pool must not shrink, so it keeps its size.
	case isPartialReplay || p.DeletedPoolsPeak > 0:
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
		product.Cap = seats.UsableSeats(p.Definition.Pool, product.Name)
		demand.Definition.Pool.Size += product.Cap
	}
	if scenario, err := demand.WhatIf(0, until); err == nil && target.MetBy(scenario) {
		p.Shortfall = 0
		p.blockedByRules = true
		p.sizeThatAvoidsBuying = demand.Definition.Pool.Size
	}
}
