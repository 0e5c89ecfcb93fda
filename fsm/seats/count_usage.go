package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/internal/lists"
)

// Commands take and free seats through changeUse. Besides the running totals, it updates two histories: the pool's
// hourly usage, and the contracts' meters, which record monthly usage for billing.

// changeUse is like addUse, but also marks the pool's queue to be served, and updates the hourly and monthly usage.
func (s *State) changeUse(p *Pool, product string, delta useDelta) {
	s.markUseChange(p, product, delta)
	if delta.used == 0 || delta.isStandby {
		s.addUse(p, product, delta) // the usage stays the same
		return
	}
	s.endShortageEpisode(p, product) // a seat is or was free, so the next denial begins a new shortage
	s.addUseAndRecordUsage(p, product, delta)
}

// markUseChange notes the work that a change leaves for the end of the command: serving the queues that it affects, and
// shrinking a pool whose size includes seats that are no longer granted.
func (s *State) markUseChange(p *Pool, product string, delta useDelta) {
	if delta.offered > 0 && s.needsMarks() {
		// MarkPoolChanged would also schedule a search for tickets that can now share a seat which is already held. An
		// offer never makes that possible, so mark only the queue.
		lists.AddOnce(&s.changedPools, p.ID)
	} else {
		s.MarkPoolChanged(p)
	}
	if delta.used < 0 {
		s.markFreedContracts(p, product)
		if p.Oversized {
			s.SchedulePoolUpdate(FollowMark{Pool: p.Name})
		}
	}
}

// addUseAndRecordUsage calls addUse, and updates the pool's hourly usage and the contracts' monthly meters. Both need
// the counts from before the change.
func (s *State) addUseAndRecordUsage(p *Pool, product string, delta useDelta) {
	poolBefore := s.UseOf(p)
	unitLine := delta.charge.GetUnits() // the product in whose units a seat is priced, such as "credits", or ""
	type contractCounts struct {
		contract           string
		ofProduct, ofUnits *LineUse
	}
	contractsBefore := make([]contractCounts, 0, 1)
	for _, part := range p.ChargedTo(delta.charge, 0) { // only the names matter here, not the amounts
		before := contractCounts{contract: part.Name, ofProduct: s.UseOfLine(part.Name, product)}
		if unitLine != "" {
			before.ofUnits = s.UseOfLine(part.Name, unitLine)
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
		if unitLine != "" {
			// Meter the units of the whole line, and also this product's part of them.
			s.meterUse(before.contract, unitLine, before.ofUnits.inUse())
			inUnits := &Meter{Contract: before.contract, Product: product + contracts.UnitsSuffix}
			s.updateMeter(inUnits, before.ofProduct.unitsInUse, s.UseOfLine(before.contract, product).unitsInUse)
		}
	}
}
