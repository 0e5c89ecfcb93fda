package pools

import (
	"math"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/store"
)

// SeatCount describes the seats that a lease, a holding or an offer has.
type SeatCount struct {
	Count       uint64 // their weight: 2 seats at 5 units each count as 10
	Reservation string // the set of their user's reservations, as reservation.go explains
	Reserved    uint64 // how much of Count comes from it, if it is a single name
	// Charge says how much of Count comes from each contract, such as 7 units from one and 3 from another. It is nil
	// for plain seats of the pool's first contract.
	Charge *fsmpb.Charge
}

// NewSeatCount builds a SeatCount from the fields of a stored record. number is in seats, never in units.
func NewSeatCount(number, reserved uint64, reservation string, charge *fsmpb.Charge) SeatCount {
	return SeatCount{number * max(charge.GetCost(), 1), reservation, reserved, charge}
}

// Seats returns the number of seats, whatever they cost.
func (x SeatCount) Seats() uint64 { return x.Count / max(x.Charge.GetCost(), 1) }

// First returns the first n of the seats.
func (x SeatCount) First(n uint64) SeatCount {
	x.Count = n * max(x.Charge.GetCost(), 1)
	x.Reserved = min(x.Reserved, x.Count)
	if x.Charge == nil {
		return x
	}
	parts := x.Charge.Contracts
	x.Charge = store.Clone(x.Charge)
	x.Charge.Contracts, x.Charge.Successors = nil, nil
	for left := x.Count; left > 0; parts = parts[1:] {
		part := &fsmpb.Quantity{Name: parts[0].Name, N: min(left, parts[0].N)}
		x.Charge.Contracts = append(x.Charge.Contracts, part)
		left -= part.N
	}
	return x
}

func chargesOfOneSeat(p *fsmpb.Pool) map[string]*fsmpb.Charge {
	if len(p.MoreContracts) == 0 {
		return nil
	}
	charges := map[string]*fsmpb.Charge{}
	for _, key := range append([]string{p.Contract}, p.MoreContracts...) {
		charges[key] = &fsmpb.Charge{Contracts: []*fsmpb.Quantity{{Name: key, N: 1}}}
	}
	return charges
}

// Weight returns what the seats of a lease take from their pool: their units, or else their number.
func Weight(l *fsmpb.LeaseRecord) uint64 { return l.GetCount() * max(l.GetCharge().GetCost(), 1) }

// ChargedTo returns each contract's part of a charge. Without one, all n seats fall on the pool's first contract.
func (p *Pool) ChargedTo(charge *fsmpb.Charge, n uint64) []*fsmpb.Quantity {
	if charge == nil {
		return []*fsmpb.Quantity{{Name: p.Contract, N: n}}
	}
	return charge.Contracts
}

// CountedIn is ChargedTo, followed by the contracts that will take a borrow over (rule C5).
func (p *Pool) CountedIn(charge *fsmpb.Charge, n uint64) []*fsmpb.Quantity {
	parts := p.ChargedTo(charge, n)
	for _, key := range charge.GetSuccessors() {
		parts = append(slices.Clip(parts), &fsmpb.Quantity{Name: key, N: n})
	}
	return parts
}

// CountingContracts returns the contracts of CountedIn.
func (t *Tables) CountingContracts(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	return append(t.ContractsOfCharge(p, charge), lists.Map(charge.GetSuccessors(), t.Successor)...)
}

// Successor returns a contract as it will be when it starts.
func (t *Tables) Successor(key string) *contracts.Contract { return t.ContractNamed(key).AtStart() }

// SeatsIn converts n, one contract's part of a charge, to seats. A seat with units of two contracts counts in both.
func SeatsIn(charge *fsmpb.Charge, n uint64) uint64 {
	cost := max(charge.GetCost(), 1)
	return (n + cost - 1) / cost
}

// ContractsOfCharge returns the contracts of a charge in a pool. Where their terms differ, the strictest apply.
func (t *Tables) ContractsOfCharge(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	contractOf := func(x *fsmpb.Quantity) *contracts.Contract { return t.ContractNamed(x.Name) }
	return lists.Map(p.ChargedTo(charge, 0), contractOf)
}

// HeldUntilMs returns when seats with this charge must end, unless they move to another contract: at the end of the
// pool or of one of the charged contracts, whichever comes first (rules C5, P3).
func (t *Tables) HeldUntilMs(p *Pool, charge *fsmpb.Charge) int64 {
	if charge == nil {
		return p.EndsMs(t.ContractNamed(p.Contract))
	}
	ends := int64(math.MaxInt64)
	for _, c := range t.ContractsOfCharge(p, charge) {
		ends = min(ends, p.EndsMs(c))
	}
	for _, key := range charge.Successors {
		if c := t.Successor(key); c.StartMs() <= ends && !c.IsEmpty() {
			ends = max(ends, p.EndsMs(c))
		}
	}
	return ends
}
