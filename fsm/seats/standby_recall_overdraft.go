package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
)

// Nodes set standby seats aside for network partitions. The cluster asks for such seats back if a checkout would
// otherwise be denied or use a contract's overdraft (rule S9). This file detects those cases.

// LacksPurchasedSeats reports whether a checkout would find no seats, or only overdraft seats, which a contract
// allows beyond the purchased quantity. It changes nothing.
func (s *State) LacksPurchasedSeats(cmd *fsmpb.Checkout) bool {
	// Prepare the request as a real checkout does. If it is invalid or has no pool, more seats wouldn't help.
	ask, err := normaliseCheckout(cmd)
	if err != nil {
		return false
	}
	s.AddObservedOrigin(ask)
	if ask.Choice != nil { // the request lets licet choose the pool
		ask, _, _ = s.choosePool(ask, s.Actor)
	}
	if ask == nil {
		return false // no pool could be chosen
	}
	s.chooseBorrowDays(ask, s.Actor)
	r := &Request{Tables: s.Tables, Ask: ask}
	refusal := r.Decide(PhaseCheckout)
	if LacksSeats(refusal) {
		return true
	}
	return refusal == nil && !s.fitsWithoutOverdraft(r.pool, ask.Product, r.seats)
}

// IsOverdrawn reports whether a lease is charged to a contract whose overdraft is in use. l may be nil.
func (t *Tables) IsOverdrawn(l *fsmpb.LeaseRecord) bool {
	charge := l.GetCharge()
	// A line is an item of a contract: the product itself, unless that is paid for in units of another line.
	line := cmp.Or(charge.GetUnits(), l.GetProduct())
	for _, contract := range charge.GetContracts() {
		inUse := t.UseOfLine(contract.Name, line).inUse()
		if t.ContractNamed(contract.Name).Overdrawn(line, inUse) > 0 {
			return true
		}
	}
	return false
}
