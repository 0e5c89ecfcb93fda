package seats

import (
	"cmp"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// contractLinesOf returns what n, one contract's part of a charge, takes of the product's seats and of any units.
func contractLinesOf(product string, charge *fsmpb.Charge, n uint64) base.Quantities {
	lines := base.Quantities{{Name: product, N: pools.SeatsIn(charge, n)}}
	if units := charge.GetUnits(); units != "" {
		return lines.Raised(units, n)
	}
	return lines
}

// findContractsOfCharge is CountingContracts for an earlier outcome, or nil if the pool or a contract is gone.
func (t *Tables) findContractsOfCharge(pool string, charge *fsmpb.Charge) []*contracts.Contract {
	p, refusal := t.FindPool(pool)
	if refusal != nil || slices.Contains(t.CountingContracts(p, charge), nil) {
		return nil
	}
	return t.CountingContracts(p, charge)
}

// ProvingContract returns the contract whose binding proves to a program that the result of an
// outcome comes from its vendor, or "" (rule C6).
func (t *Tables) ProvingContract(o *fsmpb.Outcome) string {
	if uses := o.GetUses(); uses != nil {
		return uses.Contract
	}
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
	held    pools.SeatCount
	lease   *leases.Lease
	holding *leases.Holding
	offer   *queue.Ticket
}

func (t *Tables) occupantOf(l *leases.Lease) occupant {
	if key := l.HoldingKey(); key != "" {
		holding := t.Holding(key)
		l = t.BorrowUnder(holding)
		if l == nil {
			return holdingOccupant(holding)
		}
	}
	return occupant{product: l.Product, held: l.Held, lease: l}
}

func holdingOccupant(x *leases.Holding) occupant {
	if x == nil {
		return occupant{}
	}
	return occupant{product: x.Product, held: x.Held, holding: x}
}

func offerOccupant(x *queue.Ticket) occupant {
	return occupant{product: x.Ask.Product, held: x.Held, offer: x}
}

func (t *Tables) leasesOf(occ occupant) []*leases.Lease {
	switch {
	case occ.holding != nil:
		return t.SessionsOf(occ.holding.Key(), math.MaxInt)
	case occ.lease != nil:
		return []*leases.Lease{occ.lease}
	}
	return nil
}

func (t *Tables) leasesWithSharers(occ occupant) []*leases.Lease {
	if occ.lease != nil && t.HoldingOn(occ.lease) != nil {
		return append(t.leasesOf(holdingOccupant(t.HoldingOn(occ.lease))), occ.lease)
	}
	return t.leasesOf(occ)
}

// occupants returns a pool's occupants that have seats of a matching contract: running programs by age, then lingering
// leases, then offers. It reads all leases of the pool, which is too slow for a checkout or a renewal.
func (t *Tables) occupants(p *pools.Pool, matches func(*contracts.Contract) bool) (list []occupant) {
	add := func(occ occupant) {
		if occ.held.Count > 0 && slices.ContainsFunc(t.CountingContracts(p, occ.held.Charge), matches) {
			list = append(list, occ)
		}
	}
	leaseList := t.LeasesByAge(p)
	slices.SortStableFunc(leaseList,
		func(a, b *leases.Lease) int { return lists.CompareFlags(a.Lingering, b.Lingering) })
	seenKeys := map[string]bool{}
	for _, l := range leaseList {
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
		add(offerOccupant(x))
	}
	return list
}

// requestOf returns the request that another contract must be able to grant to take an occupant over. It combines the
// requirements of all the occupant's sessions, such as the latest release date. A borrow asks for its remaining days.
func (t *Tables) requestOf(occ occupant) *fsmpb.Checkout {
	if occ.offer != nil {
		return occ.offer.Ask
	}
	ask := &fsmpb.Checkout{Product: occ.product, Count: occ.held.Seats(), ReleasedMs: occ.held.Charge.GetReleasedMs()}
	for _, l := range t.leasesWithSharers(occ) {
		if details := l.Details; details != nil && t.HasRule(rules.SeatsMoveAsRequests) {
			ask.ReleasedMs = max(ask.ReleasedMs, details.ReleasedMs)
			ask.Proof = ask.Proof || details.NeedsProof
			ask.TrustedKeys = append(ask.TrustedKeys, details.TrustedKeys...)
		}
		if l.Borrow {
			ask.Fingerprint = l.LockedFingerprint()
			ask.BorrowDays = uint32(max(1, t.daysUntil(l.EndsMs))) //nolint:gosec // G115: at most MaxCheckoutDays
		}
	}
	return ask
}

func (occ occupant) useDelta() pools.UseDelta {
	switch {
	case occ.offer != nil:
		return occ.held.OfferedDelta()
	case occ.lease != nil:
		return occ.lease.UseDeltaOf(occ.held)
	}
	return occ.held.TakenDelta()
}

// tryRecharge replaces an occupant's seats with newSeats, and updates all counts. If they weigh more, and the pool or
// its limits have no room for that, it returns false and changes nothing.
func (s *State) tryRecharge(p *pools.Pool, occ occupant, newSeats pools.SeatCount) bool {
	if s.HasRule(rules.SeatsMoveAsRequests) && newSeats.Charge != nil {
		newSeats.Charge = store.Clone(newSeats.Charge)
		newSeats.Charge.ReleasedMs = occ.held.Charge.GetReleasedMs()
		newSeats.Charge.Moved = true // renewals then send the program the new contract's values
	}
	costChange := newSeats.TakenDelta().Used - occ.held.TakenDelta().Used
	if costChange != 0 && !s.canChangeCost(p, occ, newSeats.Count) {
		return false
	}
	s.setHeld(occ, newSeats)
	if occ.holding != nil && s.needsMarks() {
		lists.AddOnce(&s.joinable, holdingMark{pool: p.ID}) // the new contract may let a ticket join the holding
	}
	if costChange != 0 {
		s.recordNewCost(occ, newSeats, costChange)
		s.MarkPoolChanged(p)
	}
	return true
}

func (t *Tables) canChangeCost(p *pools.Pool, occ occupant, weight uint64) bool {
	increase := contracts.Excess(weight, occ.held.Count)
	switch {
	case occ.holding != nil && t.Holding(occ.holding.Key()).Number > 0:
		return false // all holdings of a key must weigh the same
	case increase == 0:
		return true
	case p.Product(occ.product) == nil,
		occ.offer != nil && t.RoomFor(t.RequesterOf(p, occ.offer.Ask), occ.product) < increase:
		return false
	}
	atLimit := func(l *leases.Lease) bool { return t.RoomFor(t.HolderOf(p, l), occ.product) < increase }
	return t.poolShortage(p, p.Product(occ.product), "", increase) == nil &&
		!slices.ContainsFunc(t.leasesOf(occ), atLimit)
}

func (s *State) recordNewCost(occ occupant, newSeats pools.SeatCount, costChange int64) {
	switch {
	case occ.offer != nil:
		s.recordTicket(leases.CostChanged, leases.NoCause, occ.offer, costChange)
	case newSeats.Count == 0:
		s.recordLease(leases.BorrowShared, leases.NoCause, s.leasesOf(occ)[0], costChange)
	case occ.held.Count == 0:
		s.recordLease(leases.BorrowUnshared, leases.NoCause, s.leasesOf(occ)[0], costChange)
	default:
		s.recordLease(leases.CostChanged, leases.NoCause, s.leasesOf(occ)[0], costChange)
	}
}

// setHeld stores an occupant with other seats.
func (s *State) setHeld(occ occupant, held pools.SeatCount) {
	switch {
	case occ.lease != nil:
		next := store.Edit(occ.lease)
		next.Held = held
		s.PutLease(occ.lease, next)
	case occ.holding != nil:
		next := store.Edit(occ.holding)
		next.Held, next.Borrow = held, 0
		s.PutHolding(occ.holding, next)
	default:
		next := store.Edit(occ.offer)
		next.Held = held
		s.PutTicket(occ.offer, next)
	}
}

// endsBy reports whether an occupant can be made to stop by a wall time. A borrow works offline until its own end.
func (occ occupant) endsBy(ms int64) bool {
	return occ.lease == nil || !occ.lease.Borrow || occ.lease.EndsMs <= ms
}
