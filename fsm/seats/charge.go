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

// A charge says which contracts some seats come from, and how many units each seat costs if the product is priced in
// units. Seats without a charge belong to their pool's first contract. A line is one product of a contract, and a pool
// "draws" on a line by using its seats or units.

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

// contractsOf returns the contracts of a charge in a pool. There is at least one. Where their
// terms differ, the strictest apply (rule U1).
func (t *Tables) contractsOf(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	contractOf := func(x *fsmpb.Quantity) *contracts.Contract { return t.ContractNamed(x.Name) }
	const anyCount = 0 // only the names of the contracts matter
	return lists.Map(p.ChargedTo(charge, anyCount), contractOf)
}

// heldUntilMs returns the latest end of seats with this charge, unless they move (rules C5, P3).
func (t *Tables) heldUntilMs(p *Pool, charge *fsmpb.Charge) int64 {
	if charge == nil {
		return p.endsMs(t.ContractNamed(p.Contract))
	}
	ends := int64(math.MaxInt64)
	for _, c := range t.contractsOf(p, charge) {
		ends = min(ends, p.endsMs(c))
	}
	return ends
}

// chargedContracts returns the contracts to which the seats in an outcome are charged, or nil if their pool or one
// of the contracts no longer exists.
func (t *Tables) chargedContracts(pool string, charge *fsmpb.Charge) []*contracts.Contract {
	p, refusal := t.pool(pool)
	if refusal != nil || slices.Contains(t.contractsOf(p, charge), nil) {
		return nil
	}
	return t.contractsOf(p, charge)
}

// lineKey names a line of a contract in PoolUse.drawn.
func lineKey(contract, line string) string { return contract + " " + line }

// drawnBy returns how much of a contract's line is in use in a pool. u.drawn counts only the seats that have a
// charge, so the seats without one are added for the pool's first contract.
func (u *PoolUse) drawnBy(contract, line string) (n uint64) {
	if len(u.drawn) > 0 {
		n = u.drawn.Get(lineKey(contract, line))
	}
	if counts := u.ofProduct(line); contract == u.Pool.Contract {
		n += counts.Used - counts.charged
	}
	return n
}

// allDrawn returns drawnBy for every line that is in use, by lineKey.
func (u *PoolUse) allDrawn() base.Quantities {
	all := u.drawn
	for _, counts := range u.Products {
		key := lineKey(u.Pool.Contract, counts.Product)
		all = all.Plus(base.Quantities{{Name: key, N: counts.Used - counts.charged}})
	}
	return all
}

// eachDrawn visits the lines that are in use in a pool, in order.
func (u *PoolUse) eachDrawn(visit func(contract, line string, used uint64)) {
	for _, x := range u.allDrawn() {
		contract, line, _ := strings.Cut(x.Name, " ")
		visit(contract, line, x.N)
	}
}

// CheckCharges refuses a snapshot in which a pool has seats of a contract that is not its own.
func (u *PoolUse) CheckCharges() (err error) {
	u.eachDrawn(func(contract, _ string, _ uint64) {
		if !u.Pool.DrawsOn(contract) {
			err = store.Damaged(
				fmt.Errorf("pool %s has seats of contract %q, which is not one of its own", u.Pool.Name, contract))
		}
	})
	return err
}

// seatsIn returns how many seats a contract's part of a charge stands for. A seat whose units come from
// two contracts is a seat in both.
func seatsIn(charge *fsmpb.Charge, n uint64) uint64 {
	cost := max(charge.GetCost(), 1)
	return (n + cost - 1) / cost
}

// restateInUnits restates a denial for lack of seats in units, if the product is priced in units (rule U2). Only a
// pool with a Stock can have such products.
func (r *Request) restateInUnits(refusal *fsmpb.Refusal) *fsmpb.Refusal {
	if refusal == nil || r.pool == nil || r.pool.Stock == nil {
		return refusal
	}
	cost := cmp.Or(r.cost, r.contract.Doc.Terms[r.Ask.Product].Cost)
	switch code := refusals.Code(refusal.Code); {
	case cost == 0:
		return refusal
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

// unitsOf returns the units that a ticket waits for or is offered, or 0 if it takes none.
func (t *Tables) unitsOf(p *Pool, ticket *Ticket) uint64 {
	switch {
	case p.Stock == nil:
		return 0
	case ticket.Offered:
		return ticket.Held.number() * ticket.Held.Charge.GetCost()
	}
	return ticket.Ask.Count * t.leadContract(p, ticket.Ask).Doc.Terms[ticket.Ask.Product].Cost
}

// UnitsOf reports whether the meter counts a product's units instead of its seats, and returns that product.
func (m *Meter) UnitsOf() (product string, ok bool) {
	return strings.CutSuffix(m.Product, contracts.UnitsSuffix)
}
