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
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// SeatCount describes the seats that a lease, a holding or an offer has.
type SeatCount struct {
	Count       uint64 // their weight: 2 seats at 5 units each count as 10
	reservation string // the set of their user's reservations, as reservation.go explains
	reserved    uint64 // how much of Count comes from it, if it is a single name
	// Charge says how much of Count comes from each contract, such as 7 units from one and 3 from another. It is nil
	// for plain seats of the pool's first contract.
	Charge *fsmpb.Charge
}

// newSeatCount builds a SeatCount from the fields of a stored record. number is in seats, never in units.
func newSeatCount(number, reserved uint64, reservation string, charge *fsmpb.Charge) SeatCount {
	return SeatCount{number * max(charge.GetCost(), 1), reservation, reserved, charge}
}

func (x SeatCount) seats() uint64 { return x.Count / max(x.Charge.GetCost(), 1) }

func (x SeatCount) first(n uint64) SeatCount {
	x.Count = n * max(x.Charge.GetCost(), 1)
	x.reserved = min(x.reserved, x.Count)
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

func (t *Tables) countingContracts(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	return append(t.contractsOfCharge(p, charge), lists.Map(charge.GetSuccessors(), t.successor)...)
}

func (t *Tables) successor(key string) *contracts.Contract { return t.ContractNamed(key).AtStart() }

// seatsIn converts n, one contract's part of a charge, to seats. A seat with units of two contracts counts in both.
func seatsIn(charge *fsmpb.Charge, n uint64) uint64 {
	cost := max(charge.GetCost(), 1)
	return (n + cost - 1) / cost
}

// contractLinesOf returns what n, one contract's part of a charge, takes of the product's seats and of any units.
func contractLinesOf(product string, charge *fsmpb.Charge, n uint64) base.Quantities {
	lines := base.Quantities{{Name: product, N: seatsIn(charge, n)}}
	if units := charge.GetUnits(); units != "" {
		return plus(lines, units, n)
	}
	return lines
}

// contractsOfCharge returns the contracts of a charge in a pool. Where their terms differ, the strictest apply.
func (t *Tables) contractsOfCharge(p *Pool, charge *fsmpb.Charge) []*contracts.Contract {
	contractOf := func(x *fsmpb.Quantity) *contracts.Contract { return t.ContractNamed(x.Name) }
	return lists.Map(p.ChargedTo(charge, 0), contractOf)
}

// findContractsOfCharge is countingContracts for an earlier outcome, or nil if the pool or a contract is gone.
func (t *Tables) findContractsOfCharge(pool string, charge *fsmpb.Charge) []*contracts.Contract {
	p, refusal := t.FindPool(pool)
	if refusal != nil || slices.Contains(t.countingContracts(p, charge), nil) {
		return nil
	}
	return t.countingContracts(p, charge)
}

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
	for _, key := range charge.Successors {
		if c := t.successor(key); c.StartMs() <= ends && !c.IsEmpty() {
			ends = max(ends, p.endsMs(c))
		}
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
		if p, refusal := t.FindPool(ask.Pool); refusal == nil {
			for _, c := range t.ContractsOfPool(p) { // a ticket grants nothing, so any bound contract will do
				if t.ProofChain(c) != nil && !c.HasEnded(t.Now) {
					return c.Key()
				}
			}
		}
		return ""
	}
	lease, project := o.GetLease().GetLease(), o.GetProject().GetProject()
	if lease != nil && lease.Pool == "" {
		status, _ := t.Lease(lease.Id) // the outcome of a renewal omits the pool
		lease = status.GetLease()
	}
	pool := cmp.Or(lease.GetPool(), project.GetPool())
	charge := cmp.Or(lease.GetCharge(), project.GetCharge())
	list := t.findContractsOfCharge(pool, charge)
	firstSuccessor := max(len(list)-len(charge.GetSuccessors()), 0)
	chosen := t.ProvingContractOf(list[:firstSuccessor])
	if chosen == nil {
		return ""
	}
	for _, c := range list[firstSuccessor:] {
		if t.ProofChain(chosen) != nil && c.EndsMs() > chosen.EndsMs() {
			chosen = c // a proof ends with its contract
		}
	}
	return chosen.Key()
}

// occupant is what has seats: a lease, a holding or an offer. Exactly one of the last three fields is set.
type occupant struct {
	product string
	held    SeatCount
	lease   *Lease
	holding *Holding
	offer   *Ticket
}

func (t *Tables) occupantOf(l *Lease) occupant {
	if key := l.HoldingKey(); key != "" {
		return t.seatsOf(t.Holding(key))
	}
	return occupant{product: l.Product, held: l.Held, lease: l}
}

func (t *Tables) seatsOf(x *Holding) occupant {
	if borrow := t.borrowUnder(x); borrow != nil {
		return t.occupantOf(borrow)
	}
	return holdingOccupant(x)
}

func holdingOccupant(x *Holding) occupant {
	return occupant{product: x.Product, held: x.Held, holding: x}
}

func (t *Tables) leasesOf(occ occupant) []*Lease {
	switch {
	case occ.holding != nil:
		return t.sessionsOf(occ.holding.Key(), math.MaxInt)
	case occ.lease != nil:
		return []*Lease{occ.lease}
	}
	return nil
}

func (t *Tables) leasesWithSharers(occ occupant) []*Lease {
	if occ.lease != nil && t.holdingOn(occ.lease) != nil {
		return append(t.leasesOf(holdingOccupant(t.holdingOn(occ.lease))), occ.lease)
	}
	return t.leasesOf(occ)
}

// occupants returns a pool's occupants that have seats of a matching contract: running programs by age, then lingering
// leases, then offers. It reads all leases of the pool, which is too slow for a checkout or a renewal.
func (t *Tables) occupants(p *Pool, matches func(*contracts.Contract) bool) (list []occupant) {
	add := func(occ occupant) {
		if occ.held.Count > 0 && slices.ContainsFunc(t.countingContracts(p, occ.held.Charge), matches) {
			list = append(list, occ)
		}
	}
	leases := t.LeasesByAge(p)
	slices.SortStableFunc(leases, func(a, b *Lease) int { return compareFlags(a.Lingering, b.Lingering) })
	seenKeys := map[string]bool{}
	for _, l := range leases {
		if key := l.HoldingKey(); key == "" {
			add(t.occupantOf(l))
		} else if !seenKeys[key] {
			seenKeys[key] = true
			for _, x := range t.HoldingsOf(key) { // more leases than one seat allows take several
				add(holdingOccupant(x))
			}
		}
	}
	for _, x := range t.PoolTickets(p, math.MaxInt) {
		add(occupant{product: x.Ask.Product, held: x.Held, offer: x})
	}
	return list
}

// requestOf returns the request that another contract must be able to grant to take an occupant over. It combines the
// requirements of all the occupant's sessions, such as the latest release date. A borrow asks for its remaining days.
func (t *Tables) requestOf(occ occupant) *fsmpb.Checkout {
	if occ.offer != nil {
		return occ.offer.Ask
	}
	ask := &fsmpb.Checkout{Product: occ.product, Count: occ.held.seats(), ReleasedMs: occ.held.Charge.GetReleasedMs()}
	for _, l := range t.leasesWithSharers(occ) {
		if details := l.Details; details != nil && t.HasRule(rules.SeatsMoveAsRequests) {
			ask.ReleasedMs = max(ask.ReleasedMs, details.releasedMs)
			ask.Proof = ask.Proof || details.needsProof
			ask.TrustedKeys = append(ask.TrustedKeys, details.trustedKeys...)
		}
		if l.Borrow {
			ask.Fingerprint = l.lockedFingerprint()
			ask.BorrowDays = uint32(max(1, t.daysUntil(l.EndsMs))) //nolint:gosec // G115: at most MaxCheckoutDays
		}
	}
	return ask
}

func (occ occupant) useDelta() useDelta {
	delta := occ.held.takenDelta()
	if occ.offer != nil {
		delta.offered = delta.used
	} else if occ.lease != nil && occ.lease.Borrow {
		delta.borrowed = delta.used
	}
	delta.isStandby = occ.lease != nil && occ.lease.Standby() != nil
	return delta
}

// tryRecharge replaces an occupant's seats with newSeats, and updates all counts. If they weigh more, and the pool or
// its limits have no room for that, it returns false and changes nothing.
func (s *State) tryRecharge(p *Pool, occ occupant, newSeats SeatCount) bool {
	if s.HasRule(rules.SeatsMoveAsRequests) && newSeats.Charge != nil {
		newSeats.Charge = store.Clone(newSeats.Charge)
		newSeats.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		newSeats.Charge.Moved = true // renewals then send the program the new contract's values
	}
	next := occ
	next.held = newSeats
	costChange := newSeats.takenDelta().used - occ.held.takenDelta().used
	if costChange != 0 && !s.canChangeCost(p, occ, newSeats.Count) {
		return false
	}
	s.changeUse(p, occ.product, occ.useDelta().negative())
	s.changeUse(p, occ.product, next.useDelta())
	if occ.holding != nil && s.needsMarks() {
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID}) // the new contract may let a ticket join the holding
	}
	if costChange == 0 {
		s.setHeld(occ, newSeats)
	} else {
		s.setHeldAtNewCost(occ, newSeats, costChange)
		s.MarkPoolChanged(p)
	}
	return true
}

func (t *Tables) canChangeCost(p *Pool, occ occupant, weight uint64) bool {
	increase := contracts.Excess(weight, occ.held.Count)
	switch {
	case occ.holding != nil && t.Holding(occ.holding.Key()).Number > 0:
		return false // all holdings of a key must weigh the same
	case increase == 0:
		return true
	case p.Product(occ.product) == nil,
		occ.offer != nil && t.RequesterOf(p, occ.offer.Ask).roomFor(occ.product) < increase:
		return false
	}
	atLimit := func(l *Lease) bool { return t.HolderOf(p, l).roomFor(occ.product) < increase }
	return t.poolShortage(p, p.Product(occ.product), "", increase) == nil &&
		!slices.ContainsFunc(t.leasesOf(occ), atLimit)
}

func (s *State) setHeldAtNewCost(occ occupant, newSeats SeatCount, costChange int64) {
	s.tallyOccupant(store.Remove, occ)
	s.tallyOccupant(store.Add, s.setHeld(occ, newSeats))
	switch {
	case occ.offer != nil:
		s.recordTicket(CostChanged, NoCause, occ.offer, costChange)
	case newSeats.Count == 0:
		s.recordLease(borrowShared, NoCause, s.leasesOf(occ)[0], costChange)
	case occ.held.Count == 0:
		s.recordLease(borrowUnshared, NoCause, s.leasesOf(occ)[0], costChange)
	default:
		s.recordLease(CostChanged, NoCause, s.leasesOf(occ)[0], costChange)
	}
}

// setHeld stores an occupant with other seats, and returns it. It does not change any count.
func (s *State) setHeld(occ occupant, held SeatCount) occupant {
	occ.held = held
	switch {
	case occ.lease != nil:
		s.indexClass(store.Remove, occ.lease)
		s.indexReserver(store.Remove, occ.lease.Held, occ.lease.reserverKey)
		occ.lease = store.Edit(occ.lease)
		occ.lease.Held = held
		s.LeaseTable.Set(&s.Checksum, occ.lease.ID, occ.lease)
		s.indexClass(store.Add, occ.lease)
		s.indexReserver(store.Add, held, occ.lease.reserverKey)
	case occ.holding != nil:
		occ.holding = store.Edit(occ.holding)
		occ.holding.Held = held
		occ.holding.Borrow = 0
		s.setHolding(occ.holding)
	default:
		occ.offer = store.Edit(occ.offer)
		occ.offer.Held = held
		s.TicketTable.Set(&s.Checksum, occ.offer.ID, occ.offer)
	}
	return occ
}

func (t *Tables) tallyOccupant(d store.Direction, occ occupant) {
	t.tallyOffer(d, occ.offer)
	for _, l := range t.leasesOf(occ) {
		t.tallyLease(d, l)
	}
}

// endsBy reports whether an occupant can be made to stop by a wall time. A borrow works offline until its own end.
func (occ occupant) endsBy(ms int64) bool {
	return occ.lease == nil || !occ.lease.Borrow || occ.lease.EndsMs <= ms
}
