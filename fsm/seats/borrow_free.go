package seats

import (
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// A contract's moves limit how often a seat is passed on while its old token still works (rule C8). Some early ends
// spend none. Each of them uses up something that only the vendor can renew, or passes nothing on:
//
//	it is free                                          because
//	to give up an unpaid seat                           one unpaid seat fewer is left
//	to move a seat to a machine that has an unpaid one  the same
//	to move an unpaid seat from before the reduction    one such seat fewer is left
//	to return a seat, and borrow it again there         nobody else has had it
//
// A seat is unpaid if its contract has ended, or was reduced to less than is in use.

// unpaidSeats returns, by contract, how many seats of a borrow are unpaid. Only contracts with moves count.
func (t *Tables) unpaidSeats(l *leases.Lease) map[string]uint64 {
	if !t.HasRule(rules.ReductionsSpendNoMoves) {
		return nil
	}
	used := func(c *contracts.Contract, line string) uint64 { return t.UseOfLine(c.Key(), line).Used }
	return t.seatsInExcess(l, used)
}

// seatsInExcess is unpaidSeats, where used says how much of a contract's line to compare with what it grants.
func (t *Tables) seatsInExcess(
	l *leases.Lease, used func(c *contracts.Contract, line string) uint64,
) map[string]uint64 {
	if !t.IsLiveBorrow(l) {
		return nil
	}

	excess := map[string]uint64{}
	for c, n := range t.ChargedParts(l) {
		if t.HasRule(rules.UnpaidSeatsGoFree) && (c.HasEnded(t.Now) || !c.Grants(l.Product)) {
			if c.RequiresMachineLock(l.Product) {
				excess[c.Key()] = pools.SeatsIn(l.Held.Charge, n)
			}
			continue
		}

		c = t.ContractNamed(c.Key()) // for a successor, the revision that is loaded
		for _, line := range contractLinesOf(l.Product, l.Held.Charge, n) {
			allowed, limited := c.LimitAt(line.Name, t.Now.WallMs)
			if !limited || c.ReducedAfterLease.Get(line.Name) == 0 || !c.RequiresMachineLock(l.Product) {
				continue
			}
			over := min(line.N, contracts.Excess(used(c, line.Name), allowed))
			if line.Name != l.Product {
				over = pools.SeatsIn(l.Held.Charge, over) // from units to seats
			}
			excess[c.Key()] = max(excess[c.Key()], over)
		}
	}
	return excess
}

// isUnpaid reports whether all seats of a borrow, which may be nil, are unpaid.
func (t *Tables) isUnpaid(l *leases.Lease) bool {
	if l == nil || !t.HasRule(rules.UnpaidSeatsGoFree) {
		return false
	}
	unpaid := t.unpaidSeats(l)
	for c, n := range t.ChargedParts(l) {
		if unpaid[c.Key()] < pools.SeatsIn(l.Held.Charge, n) {
			return false
		}
	}
	return true
}

// freeSeatsOfMove returns, by contract, how many seats of a borrow the claim can move without spending a move.
func (c *Claim) freeSeatsOfMove(l *leases.Lease) map[string]uint64 {
	t := c.tables
	if !t.HasRule(rules.UnpaidSeatsGoFree) {
		return nil
	}
	if c.givesUp != nil {
		free := map[string]uint64{}
		for contract := range t.ChargedParts(l) {
			if contract.RequiresMachineLock(l.Product) {
				free[contract.Key()] = c.givesUp.Count()
			}
		}
		return free
	}

	// A move leaves the excess as it is, so the seats that have moved or were extended since the reduction don't count.
	return t.seatsInExcess(l, func(contract *contracts.Contract, line string) uint64 {
		isOld := func(x *leases.Lease) bool { return x.ID <= contract.ReducedAfterLease.Get(line) }
		allowed, _ := contract.LimitAt(line, t.Now.WallMs)
		if !isOld(l) || t.UseOfLine(contract.Key(), line).Used <= allowed {
			return 0 // without reading all borrows
		}
		return t.borrowedAt(contract, line, t.Now.WallMs, isOld)
	})
}

// A program returns a seat that it can't use, as when its computer's date is wrong, and borrows it again at its next
// start. So each meter remembers its line's latest return, until the use rises again or the machine comes back.

// canUndoReturn reports whether ending a lease now would spend moves that its machine can get back. Freed units could
// go to another product, and sessions that share the borrow would go on using it.
func (t *Tables) canUndoReturn(l *leases.Lease) bool {
	if !t.HasRule(rules.ReturnsCanBeUndone) || !t.IsLiveBorrow(l) || l.LockedFingerprint() == "" ||
		l.Held.Charge.GetUnits() != "" || t.HoldingOn(l) != nil {
		return false
	}
	unpaid := t.unpaidSeats(l)
	for c := range t.ChargedParts(l) {
		if unpaid[c.Key()] > 0 {
			return false
		}
	}
	return t.ReturnPolicyOf(l) == contracts.ReturnsCounted
}

// undoReturn gives back the moves of the seats that a borrow is about to take, in two cases. Either the same machine
// has returned them, and the borrow covers all that its old token allows. Or the borrow replaces an unpaid one, so that
// the return and the borrow together are a free move.
func (s *State) undoReturn(d *Decision) {
	if d.Ask.BorrowDays == 0 || !s.HasRule(rules.ReturnsCanBeUndone) {
		return
	}
	for _, part := range d.pool.CountedIn(d.seats.Charge, d.seats.Count) {
		line := &usage.Meter{Contract: part.Name, Product: d.Ask.Product}
		last := s.usage().LastReturn(line)
		if last == nil || part.N < last.Seats {
			continue
		}
		fingerprint, locked := d.leaseLock()
		comesBack := locked && store.Hash64(fingerprint) == last.FingerprintHash && d.endsMs >= last.EndsMs &&
			(d.replacedBorrow() == nil || d.movesBorrow)
		if !comesBack && (!d.extendsBorrow() || !s.isUnpaid(d.replacedBorrow())) {
			continue
		}

		s.usage().EditMeter(line.Contract, line.Product, func(row *usage.Meter) { row.LastReturn = nil })
		if row, ok := s.usage().MeterTable.Get(line.KeyOf(last.Month)); ok {
			row = store.Edit(row)
			row.FreeReturns += last.Seats
			s.SetRow(&s.usage().MeterTable, row.Key(), row)
		}
	}
}
