package seats

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A charge says which contracts the seats of a lease or an offer come from. Seats without a charge belong to their
// pool's first contract, Pool.Contract.
//
// A product may be priced in units, and its charge then counts units instead of seats. For example, 2 seats at a cost
// of 5 are 10 units, of which 7 may be charged to one contract and 3 to another.
//
// A line is one product of a contract.

// Weight returns what the seats of a lease take from their pool: their units, or else their number.
func Weight(l *fsmpb.LeaseRecord) uint64 { return l.GetCount() * max(l.GetCharge().GetCost(), 1) }

// ChargedTo returns how much of a charge falls on each contract. Without a charge, all n seats fall on the pool's
// first contract.
func (p *Pool) ChargedTo(charge *fsmpb.Charge, n uint64) []*fsmpb.Quantity {
	if charge == nil {
		return []*fsmpb.Quantity{{Name: p.Contract, N: n}}
	}
	return charge.Contracts
}

// contractsOfCharge returns the contracts of a charge in a pool. There is at least one. Where their
// terms differ, the strictest apply (rule U1).
func (t *Tables) contractsOfCharge(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	contractOf := func(x *fsmpb.Quantity) *contracts.Contract { return t.ContractNamed(x.Name) }
	const anyCount = 0 // only the names of the contracts matter
	return lists.Map(p.ChargedTo(charge, anyCount), contractOf)
}

// heldUntilMs returns when seats with this charge must end, unless they move to another contract: at the end of the
// pool or of one of the charged contracts, whichever comes first (rules C5, P3).
func (t *Tables) heldUntilMs(p *Pool, charge *fsmpb.Charge) int64 {
	if charge == nil {
		return p.endsMs(t.ContractNamed(p.Contract))
	}
	ends := int64(math.MaxInt64)
	for _, c := range t.contractsOfCharge(p, charge) {
		ends = min(ends, p.endsMs(c))
	}
	return ends
}

// findContractsOfCharge is like contractsOfCharge, for a charge from the outcome of an earlier command. It returns nil
// if the pool or one of the contracts no longer exists.
func (t *Tables) findContractsOfCharge(pool string, charge *fsmpb.Charge) []*contracts.Contract {
	p, refusal := t.findPool(pool)
	if refusal != nil || slices.Contains(t.contractsOfCharge(p, charge), nil) {
		return nil
	}
	return t.contractsOfCharge(p, charge)
}

// lineKey names a line of a contract in PoolUse.chargedByLine.
func lineKey(contract, line string) string { return contract + " " + line }

// usedOfLine returns how much of a contract's line is in use in a pool. u.chargedByLine counts only the seats that have
// a charge, so the seats without one are added for the pool's first contract.
func (u *PoolUse) usedOfLine(contract, line string) (n uint64) {
	if len(u.chargedByLine) > 0 {
		n = u.chargedByLine.Get(lineKey(contract, line))
	}
	counts := u.ofProduct(line)
	if contract == u.Pool.Contract {
		withoutCharge := counts.Used - counts.usedWithCharge
		n += withoutCharge
	}
	return n
}

// usedByLine returns usedOfLine for every line that is in use, by lineKey.
func (u *PoolUse) usedByLine() base.Quantities {
	all := u.chargedByLine
	for _, counts := range u.Products {
		key := lineKey(u.Pool.Contract, counts.Product)
		withoutCharge := counts.Used - counts.usedWithCharge
		all = all.Plus(base.Quantities{{Name: key, N: withoutCharge}})
	}
	return all
}

// eachUsedLine visits the lines that are in use in a pool, in order.
func (u *PoolUse) eachUsedLine(visit func(contract, line string, used uint64)) {
	for _, x := range u.usedByLine() {
		contract, line, _ := strings.Cut(x.Name, " ")
		visit(contract, line, x.N)
	}
}

// CheckCharges refuses a snapshot in which a pool has seats of a contract that is not its own.
func (u *PoolUse) CheckCharges() (err error) {
	u.eachUsedLine(func(contract, _ string, _ uint64) {
		if !u.Pool.DrawsOn(contract) {
			err = store.Damaged(
				fmt.Errorf("pool %s has seats of contract %q, which is not one of its own", u.Pool.Name, contract))
		}
	})
	return err
}

// seatsIn converts n, one contract's part of a charge, to seats. It rounds up, so a seat whose units come from two
// contracts counts as a seat in both.
func seatsIn(charge *fsmpb.Charge, n uint64) uint64 {
	cost := max(charge.GetCost(), 1)
	return (n + cost - 1) / cost
}

// mayCountUnits reports whether a pool can have products that are priced in units. Such a pool always has a Stock,
// the record of what each contract gives it.
func (p *Pool) mayCountUnits() bool { return p.Stock != nil }

// restateInUnits adapts a denial for lack of seats to a product that is priced in units (rule U2). It adds the cost of
// a seat to the denial's facts, and converts the requested amount to units. Other refusals stay as they are.
func (r *Request) restateInUnits(refusal *fsmpb.Refusal) *fsmpb.Refusal {
	if refusal == nil || r.pool == nil || !r.pool.mayCountUnits() {
		return refusal
	}
	cost := cmp.Or(r.unitsPerSeat, r.contract.Doc.Terms[r.Ask.Product].Cost)
	if cost == 0 {
		return refusal // the product is not priced in units
	}
	code := refusals.Code(refusal.Code)
	switch {
	case code == refusals.CountAboveLimit:
		// This denial stays in seats, and only gains the cost.
	case code.Is(refusals.CountsUnits):
		units := int64(r.Ask.Count * cost) //nolint:gosec // G115: at most 10^18
		refusals.Fact(refusal, "asked").Value = &fsmpb.Fact_Number{Number: units}
	default:
		return refusal
	}
	costFacts := refusals.New("", "cost", cost).Facts // New serves only to encode the fact
	refusal.Facts = append(refusal.Facts, costFacts...)
	return refusal
}

// unitsOf returns the units that a queued request waits for or is offered, or 0 if its product isn't priced in units.
func (t *Tables) unitsOf(p *Pool, ticket *Ticket) uint64 {
	switch {
	case !p.mayCountUnits():
		return 0
	case ticket.Offered:
		return ticket.Held.seats() * ticket.Held.Charge.GetCost()
	}
	terms := t.leadContract(p, ticket.Ask).Doc.Terms[ticket.Ask.Product]
	return ticket.Ask.Count * terms.Cost
}

// UnitsOf returns the product whose units a meter (a monthly usage record) counts. ok is false if the meter counts
// seats.
func (m *Meter) UnitsOf() (product string, ok bool) {
	return strings.CutSuffix(m.Product, contracts.UnitsSuffix)
}
