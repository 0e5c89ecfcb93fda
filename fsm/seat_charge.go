package fsm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// heldSeats rebuilds the seats of a record. number counts seats, even if they take units.
func heldSeats(number, reserved uint64, reservation string, charge *fsmpb.Charge) seats {
	return seats{count: number * max(charge.GetCost(), 1), reserved: reserved, reservation: reservation, charge: charge}
}

// number returns how many seats the program has, whatever each of them costs.
func (x seats) number() uint64 {
	if x.charge == nil {
		return x.count
	}
	return x.count / max(x.charge.Cost, 1)
}

// Weight returns what the seats of a lease take from their pool: their units, or else their number.
func Weight(l *fsmpb.LeaseRecord) uint64 { return l.GetCount() * max(l.GetCharge().GetCost(), 1) }

// borneBy returns how much of a charge each contract bears. n is the total.
func (p *Pool) borneBy(charge *fsmpb.Charge, n uint64) []*fsmpb.Quantity {
	if charge == nil {
		return []*fsmpb.Quantity{{Name: p.Contract, N: n}}
	}
	return charge.Contracts
}

// contractsOf returns the contracts that bear a charge in a pool. There is at least one. Where their
// terms differ, the strictest apply (rule U1).
func (t *tables) contractsOf(p *Pool, charge *fsmpb.Charge) []*Contract {
	return mapped(p.borneBy(charge, 0), func(x *fsmpb.Quantity) *Contract { return t.contractNamed(x.Name) })
}

// heldUntilMs returns the latest end of seats with this charge, unless they move (rules C5, P3).
func (t *tables) heldUntilMs(p *Pool, charge *fsmpb.Charge) int64 {
	if charge == nil {
		return p.endsMs(t.contractNamed(p.Contract))
	}
	ends := int64(math.MaxInt64)
	for _, c := range t.contractsOf(p, charge) {
		ends = min(ends, p.endsMs(c))
	}
	return ends
}

// bearers returns the contracts that bear the seats in an outcome, or nil if their pool or one of them
// no longer exists.
func (v *View) bearers(pool string, charge *fsmpb.Charge) []*Contract {
	p, refusal := v.pool(pool)
	if refusal != nil || slices.Contains(v.contractsOf(p, charge), nil) {
		return nil
	}
	return v.contractsOf(p, charge)
}

// lineKey names a line of a contract in poolUse.drawn.
func lineKey(contract, line string) string { return contract + " " + line }

// drawnBy returns how much of a contract's line is in use in a pool.
func (u *poolUse) drawnBy(contract, line string) (n uint64) {
	if len(u.drawn) > 0 {
		n = u.drawn.Get(lineKey(contract, line))
	}
	if own := u.of(line); contract == u.pool.Contract {
		n += own.used - own.charged
	}
	return n
}

// allDrawn returns drawnBy for every line that is in use, by lineKey.
func (u *poolUse) allDrawn() Quantities {
	all := u.drawn
	for _, x := range u.products {
		all = all.plus(Quantities{{lineKey(u.pool.Contract, x.product), x.used - x.charged}})
	}
	return all
}

// eachDrawn visits the lines that are in use in a pool, in order.
func (u *poolUse) eachDrawn(visit func(contract, line string, used uint64)) {
	for _, x := range u.allDrawn() {
		contract, line, _ := strings.Cut(x.Name, " ")
		visit(contract, line, x.N)
	}
}

// checkCharges refuses a snapshot in which a pool has seats of a contract that is not its own.
func (u *poolUse) checkCharges() (err error) {
	u.eachDrawn(func(contract, _ string, _ uint64) {
		if !u.pool.drawsOn(contract) {
			err = damaged(fmt.Errorf("pool %s has seats of contract %q, which is not one of its own", u.pool.Name, contract))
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

// beyond returns by how much n exceeds a limit.
func beyond(n, limit uint64) uint64 { return n - min(n, limit) }

// weigh restates a denial for lack of seats in units, if the request takes some (rule U2).
func (r *request) weigh(refusal *fsmpb.Refusal) *fsmpb.Refusal {
	if refusal == nil || r.pool == nil || r.pool.Stock == nil {
		return refusal
	}
	cost := cmp.Or(r.cost, r.contract.Doc.Terms[r.ask.Product].Cost)
	switch code := Code(refusal.Code); {
	case cost == 0:
		return refusal
	case code == CountAboveLimit:
	case code.Is(weighed):
		fact(refusal, "asked").Value = &fsmpb.Fact_Number{Number: int64(r.ask.Count * cost)} //nolint:gosec // G115: at most 10^18
	default:
		return refusal
	}
	refusal.Facts = append(refusal.Facts, refuse("", "cost", cost).Facts...)
	return refusal
}

// unitsOf returns the units that a ticket waits for or is offered, or 0 if it takes none.
func (t *tables) unitsOf(p *Pool, x *Ticket) uint64 {
	switch {
	case p.Stock == nil:
		return 0
	case x.Offered:
		return x.held.number() * x.held.charge.GetCost()
	}
	return x.Ask.Count * t.leadContract(p, x.Ask).Doc.Terms[x.Ask.Product].Cost
}

// inUnits ends the name of a meter that counts the units of a product's seats. No product has it in
// its name.
const inUnits = "/units"

// UnitsOf reports whether the row counts the units that a product's seats take, and names it.
func (m *Meter) UnitsOf() (product string, ok bool) { return strings.CutSuffix(m.Product, inUnits) }

// overdrawn returns how far a use exceeds a product's quantity. A product that only units limit has
// no overdraft of its own.
func (c *Contract) overdrawn(product string, used uint64) uint64 {
	line, _ := c.line(product)
	if line.Quantity == 0 && (c.Doc.Terms[product].Uses != "" || strings.HasSuffix(product, inUnits)) {
		return 0
	}
	return beyond(used, line.Quantity)
}
