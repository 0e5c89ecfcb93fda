package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
)

// Commands take and free seats through changeUse. Suppose that Ann checks out 2 seats of "cad", and her contract prices
// each at 5 units of the product "credits". Then delta.used is 10 (-10 when she checks in), delta.charge names the
// contract and the units, and three things change:
//
//	running totals  what is in use now, in the pool and in each line (one product of one contract)
//	hourly usage    the pool's peak in this hour
//	monthly meters  for billing: 2 seats of cad, 10 credits, and cad's part of all credits, also 10

// changeUse applies a change to the running totals (addUse). If seats are taken or freed, it also records the usage.
func (s *State) changeUse(p *Pool, product string, delta useDelta) {
	s.markUseChange(p, product, delta)
	if delta.used == 0 || delta.isStandby {
		// A ticket that only waits is not usage. Nor is a standby seat, which a node holds in case of a network
		// partition.
		s.addUse(p, product, delta)
		return
	}
	s.endShortageEpisode(p, product) // a seat is or was free, so the next denial begins a new shortage
	s.addUseAndRecordUsage(p, product, delta)
}

// markUseChange notes the work that a change leaves for the end of the command:
//
//	change            work
//	any               serve the pool's queue of waiting requests (tickets)
//	any but an offer  look for tickets that a user's limit no longer keeps from sharing a seat
//	seats are freed   serve other pools of the same contracts, and shrink an oversized pool
//
// A pool is oversized if its size includes seats that are no longer granted. needsMarks is false if no tickets exist.
func (s *State) markUseChange(p *Pool, product string, delta useDelta) {
	if delta.offered > 0 && s.needsMarks() {
		// Seats are now kept for a ticket. That brings nobody below a limit, so only the first row applies.
		lists.AddOnce(&s.changedPools, p.ID)
	} else {
		s.MarkPoolChanged(p) // the first two rows
	}
	if delta.used < 0 {
		s.markFreedContracts(p, product) // tickets in other pools of these contracts may get the seats
		if p.Oversized {
			s.SchedulePoolUpdate(FollowMark{Pool: p.Name}) // recompute the pool's size
		}
	}
}

// addUseAndRecordUsage updates the running totals, the hourly usage and the monthly meters. A new hour or month starts
// from the totals before the change. Totals are immutable, so pointers taken before addUse keep those numbers.
func (s *State) addUseAndRecordUsage(p *Pool, product string, delta useDelta) {
	poolBefore := s.UseOf(p)
	unitProduct := delta.charge.GetUnits() // "credits" in the example, or "" if seats aren't priced in units
	type contractCounts struct {
		contract           string
		ofProduct, ofUnits *LineUse
	}
	contractsBefore := make([]contractCounts, 0, 1)
	for _, part := range p.ChargedTo(delta.charge, 0) { // only the names matter here, not the amounts
		before := contractCounts{contract: part.Name, ofProduct: s.UseOfLine(part.Name, product)}
		if unitProduct != "" {
			before.ofUnits = s.UseOfLine(part.Name, unitProduct)
		}
		contractsBefore = append(contractsBefore, before)
	}

	s.addUse(p, product, delta)

	s.updateHourlyUsage(p, product, poolBefore.ofProduct(product).InUse())
	if len(p.Products) > 1 {
		const wholePool = ""
		s.updateHourlyUsage(p, wholePool, poolBefore.InUse())
	}
	for _, before := range contractsBefore {
		s.meterUse(before.contract, product, before.ofProduct.inUse())
		if unitProduct != "" {
			// If Ann is the only user, both the meter of all credits and that of cad's part go from 0 to 10. meterUse
			// is short for updateMeter with a line's new total. Cad's part is not a line, so it needs the long form.
			s.meterUse(before.contract, unitProduct, before.ofUnits.inUse())
			inUnits := &Meter{Contract: before.contract, Product: product + contracts.UnitsSuffix}
			s.updateMeter(inUnits, before.ofProduct.unitsInUse, s.UseOfLine(before.contract, product).unitsInUse)
		}
	}
}
