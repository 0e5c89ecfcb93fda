package seats

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// SeatCount describes the seats that a lease, a holding or an offer has.
type SeatCount struct {
	// Count is the weight of the seats: 2 seats at 5 units each count as 10.
	Count uint64
	// reserved is how much of Count comes from the named reservation.
	reserved    uint64
	reservation string
	// Charge says how much of Count comes from each contract, such as 7 units from one and 3 from another. It is nil
	// for plain seats of the pool's first contract.
	Charge *fsmpb.Charge
}

// newSeatCount builds a SeatCount from the fields of a stored record. number is in seats, never in units.
func newSeatCount(number, reserved uint64, reservation string, charge *fsmpb.Charge) SeatCount {
	count := number * max(charge.GetCost(), 1)
	return SeatCount{Count: count, reserved: reserved, reservation: reservation, Charge: charge}
}

// seats returns how many seats the program has, whatever each of them costs.
func (x SeatCount) seats() uint64 {
	if x.Charge == nil {
		return x.Count
	}
	return x.Count / max(x.Charge.Cost, 1)
}

// first returns n of the seats.
func (x SeatCount) first(n uint64) SeatCount {
	x.Count = n * max(x.Charge.GetCost(), 1)
	x.reserved = min(x.reserved, x.Count)
	if x.Charge == nil {
		return x
	}
	parts := x.Charge.Contracts
	x.Charge = store.Clone(x.Charge)
	x.Charge.Contracts = nil
	for left := x.Count; left > 0; parts = parts[1:] {
		part := &fsmpb.Quantity{Name: parts[0].Name, N: min(left, parts[0].N)}
		x.Charge.Contracts = append(x.Charge.Contracts, part)
		left -= part.N
	}
	return x
}

// Weight returns what the seats of a lease take from their pool: their units, or else their number.
func Weight(l *fsmpb.LeaseRecord) uint64 { return l.GetCount() * max(l.GetCharge().GetCost(), 1) }

// ChargedTo returns how much of a charge falls on each contract. Without a charge, all n seats fall on the pool's first
// contract.
func (p *Pool) ChargedTo(charge *fsmpb.Charge, n uint64) []*fsmpb.Quantity {
	if charge == nil {
		return []*fsmpb.Quantity{{Name: p.Contract, N: n}}
	}
	return charge.Contracts
}

// seatsIn converts n, one contract's part of a charge, to seats. It rounds up, so a seat whose units come from two
// contracts counts as a seat in both.
func seatsIn(charge *fsmpb.Charge, n uint64) uint64 {
	cost := max(charge.GetCost(), 1)
	return (n + cost - 1) / cost
}

// contractLinesOf returns what n, one contract's part of a charge, takes from each of its lines: seats of the product,
// and units if the product is priced in units.
func contractLinesOf(product string, charge *fsmpb.Charge, n uint64) base.Quantities {
	lines := base.Quantities{{Name: product, N: seatsIn(charge, n)}}
	if units := charge.GetUnits(); units != "" {
		return lines.Plus(base.Quantities{{Name: units, N: n}})
	}
	return lines
}

// contractsOfCharge returns the contracts of a charge in a pool. Where their terms differ, the strictest apply.
func (t *Tables) contractsOfCharge(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	contractOf := func(x *fsmpb.Quantity) *contracts.Contract { return t.ContractNamed(x.Name) }
	return lists.Map(p.ChargedTo(charge, 0), contractOf)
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

// chargeOf returns the charge of the seats that a lease has or shares.
func (t *Tables) chargeOf(p *Pool, l *Lease) *fsmpb.Charge {
	if p.Stock == nil {
		return nil
	}
	return t.occupantOf(l).held.Charge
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

// UnitsOf returns the product whose units a meter counts. ok is false if the meter counts seats.
func (m *Meter) UnitsOf() (product string, ok bool) {
	return strings.CutSuffix(m.Product, contracts.UnitsSuffix)
}

// ProvingContract returns the contract whose binding proves to a program that the lease, project or ticket of an
// outcome comes from its vendor, or "" (rule C6).
func (t *Tables) ProvingContract(o *fsmpb.Outcome) string {
	if ask := o.GetTicket().GetTicket().GetAsk(); ask != nil {
		return t.provingContractOfTicket(ask.Pool)
	}
	lease, project := o.GetLease().GetLease(), o.GetProject().GetProject()
	if lease != nil && lease.Pool == "" {
		// The outcome of a renewal omits the lease's pool.
		status, _ := t.Lease(lease.Id)
		lease = status.GetLease()
	}
	pool := cmp.Or(lease.GetPool(), project.GetPool())
	charge := cmp.Or(lease.GetCharge(), project.GetCharge())
	if c := t.provingContractOf(t.findContractsOfCharge(pool, charge)); c != nil {
		return c.Key()
	}
	return ""
}

// provingContractOfTicket returns any bound contract of a pool, or "", because a ticket grants nothing.
func (t *Tables) provingContractOfTicket(pool string) string {
	p, refusal := t.findPool(pool)
	if refusal != nil {
		return ""
	}
	for _, c := range t.ContractsOfPool(p) {
		if t.ProofChain(c) != nil && !c.HasEnded(t.Now) {
			return c.Key()
		}
	}
	return ""
}

// provingContractOf chooses the contract for the one proof of seats that are charged to several. A contract qualifies
// if all the others are bound, and the key that signed it vouches for them too. Otherwise one genuine seat would prove
// any number that the vendor never sold. The result is the qualifying contract that ends first, or nil.
func (t *Tables) provingContractOf(list []*contracts.Contract) (chosen *contracts.Contract) {
	for _, c := range list {
		unproven := func(other *contracts.Contract) bool {
			return other != c && (t.ProofChain(other) == nil || !t.keyVouchesFor(c.Signer, other))
		}
		endsFirst := chosen == nil || c.EndsMs() < chosen.EndsMs()
		if endsFirst && !slices.ContainsFunc(list, unproven) {
			chosen = c
		}
	}
	return chosen
}

// keyVouchesFor reports whether a key has signed a contract, or key rotation records lead from it to the key that has.
func (t *Tables) keyVouchesFor(key string, c *contracts.Contract) bool {
	signedByKey := func(record string) bool { return signed.SignerOf(record) == key }
	return c.Signer == key || slices.ContainsFunc(t.VendorKeysOf(c.Vendor).RotationChain(c.Signer, false), signedByKey)
}

// provesFor reports whether a request needs a proof, and a contract can give one that the program accepts.
func (t *Tables) provesFor(c *contracts.Contract, ask *fsmpb.Checkout) bool {
	if !ask.Proof || t.ProofChain(c) == nil {
		return false
	}
	vouches := func(key string) bool { return t.keyVouchesFor(key, c) }
	return len(ask.TrustedKeys) == 0 || slices.ContainsFunc(ask.TrustedKeys, vouches)
}

// knownVendorKeys returns the ids that belong to a known vendor key, without duplicates, and at most
// base.MaxVendorKeys.
func (t *Tables) knownVendorKeys(ids []string) (list []string) {
	for _, id := range ids {
		if _, known := t.VendorOfKey(id); known && len(list) < base.MaxVendorKeys {
			lists.AddOnce(&list, strings.Clone(id))
		}
	}
	return list
}
