package metrics

import (
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
)

// emitUses emits the balance of each counted product. It sums up those beyond the limit on series.
func (e emitter) emitUses(v *fsm.View, nowMs int64) {
	emit := func(b *fsmpb.UseBalance, contract, product string) {
		e.gauge("licet_uses_spent", float64(b.Used), contract, product)
		e.gauge("licet_uses_left", float64(b.Left), contract, product)
		e.gauge("licet_uses_overage", float64(b.Overage), contract, product)
	}

	series, others := 0, new(fsmpb.UseBalance)
	for _, c := range v.CountedContracts() {
		if nowMs >= c.EndsMs() {
			continue
		}
		for _, product := range c.Doc.CountedProducts() {
			b := v.Uses.Balance([]*contracts.Contract{c}, product, nowMs)
			series++
			if series <= maxContracts {
				emit(b, c.Key(), product)
			} else {
				others.Used += b.Used
				others.Left += b.Left
				others.Overage += b.Overage
			}
		}
	}
	if series > maxContracts {
		emit(others, otherLabel, otherLabel)
	}
}
