package usage

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// RecordUse is AddUse for a command. It also records the change in the statistics.
func (s *State) RecordUse(p *pools.Pool, product string, delta pools.UseDelta) {
	if delta.Used == 0 || delta.IsStandby {
		s.pools().AddUse(p, product, delta)
		return
	}
	s.endShortageEpisode(p, product) // a seat is or was free, so the next denial begins a new shortage
	// A new hour or month starts from the totals before the change. They are immutable, so pointers keep them.
	poolBefore := s.UseOf(p)
	unitProduct := delta.Charge.GetUnits()
	type contractCounts struct {
		contract           string
		ofProduct, ofUnits *pools.LineUse
	}
	contractsBefore := make([]contractCounts, 0, 1)
	for _, part := range p.ChargedTo(delta.Charge, 0) { // only the names matter here, not the amounts
		before := contractCounts{contract: part.Name, ofProduct: s.UseOfLine(part.Name, product)}
		if unitProduct != "" {
			before.ofUnits = s.UseOfLine(part.Name, unitProduct)
		}
		contractsBefore = append(contractsBefore, before)
	}

	s.pools().AddUse(p, product, delta)

	s.UpdateHourlyUsage(p, product, poolBefore.OfProduct(product).InUse())
	if len(p.Products) > 1 {
		s.UpdateHourlyUsage(p, "", poolBefore.InUse())
	}
	for _, before := range contractsBefore {
		s.meterUse(before.contract, product, before.ofProduct.InUse())
		if unitProduct != "" {
			// One meter counts all units of the line, and another this product's part of them.
			s.meterUse(before.contract, unitProduct, before.ofUnits.InUse())
			inUnits := &Meter{Contract: before.contract, Product: product + contracts.UnitsSuffix}
			s.updateMeter(inUnits, before.ofProduct.UnitsInUse, s.UseOfLine(before.contract, product).UnitsInUse)
		}
	}
}

// MoveUseToNewContract counts and meters a simple pool's seats under its new contract.
func (s *State) MoveUseToNewContract(from string, p *pools.Pool) {
	for _, counts := range s.UseOf(p).Products() {
		source := store.Edit(s.UseOfLine(from, counts.Product))
		target := store.Edit(s.UseOfLine(p.Contract, counts.Product))
		source.Used -= counts.Used
		target.Used += counts.Used
		source.Standby -= counts.Standby
		target.Standby += counts.Standby
		s.pools().SetLineUse(from, counts.Product, source)
		s.pools().SetLineUse(p.Contract, counts.Product, target)
		// meterUse reads the new use itself, and must be told the earlier one.
		s.meterUse(p.Contract, counts.Product, target.InUse()-counts.InUse())
		if s.HasRule(rules.MetersHaveDetails) {
			s.meterUse(from, counts.Product, source.InUse()+counts.InUse())
		}
	}
}
