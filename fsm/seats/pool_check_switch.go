package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
)

// An administrator switches a pool from one contract to another while 6 of its 10 seats are in use. Nobody may lose a
// seat, so the new contract must pass three checks. Each returns nil if it has no objection.
//
//	productMoveRefusal  Has it room for the 6 seats in use?
//	promiseRefusal      Can it set aside 10 seats for the pool, besides those of its other pools?
//	takeoverRefusal     Would its terms allow each of the 6 checkouts?
//
// Only simple pools get here, which have one contract and count plain seats. checkAndAssignStock handles the others,
// such as those whose products are priced in units.
//
// old is the stored pool, and next is its new definition. A line is the part of a contract that grants one product.

// contractSwitchRefusal checks that another contract can take over a pool with all its seats in use, so that
// nobody loses a seat (rule P1).
func (s *State) contractSwitchRefusal(to *contracts.Contract, old, next *Pool) *fsmpb.Refusal {
	if s.Meta.Rules == 0 {
		// Under the original rules, a pool can't change its contract.
		return refusals.New(refusals.PoolExists, "pool", old.Name, "contract", old.Contract)
	}
	if _, refusal := s.contracts().StartedContract(to.Key()); refusal != nil {
		return refusal
	}
	from, _ := s.ContractTable.Get(old.Contract)
	// All nodes must refuse the same product, so sort by name. The list's own order differs after loading a snapshot.
	byName := func(a, b *productUse) int { return strings.Compare(a.Product, b.Product) }
	for _, counts := range slices.SortedFunc(slices.Values(s.UseOf(old).Products), byName) {
		if counts.Used == 0 {
			continue
		}
		if refusal := s.productMoveRefusal(to, from, counts); refusal != nil {
			return refusal
		}
	}
	// None of the new contract's seats are set aside for the pool yet, so promiseRefusal checks it like a new pool.
	return cmp.Or(s.promiseRefusal(to, nil, next), s.takeoverRefusal(to, from, old))
}

// productMoveRefusal checks that the new contract grants a product under the same license model as the old one, and
// has room for the seats that the pool has in use.
func (s *State) productMoveRefusal(to, from *contracts.Contract, counts *productUse) *fsmpb.Refusal {
	line, granted := to.ProductLine(counts.Product)
	oldModel := from.Doc.Products[counts.Product].Model
	modelDiffers := oldModel != "" && oldModel != line.Model
	if !granted || modelDiffers {
		return refusals.New(refusals.ProductNotGranted, "contract", to.Key(), "product", counts.Product)
	}
	taken := s.UseOfLine(to.Key(), counts.Product).Used
	limit := line.Quantity + line.Overdraft
	if taken+counts.Used > limit {
		return refusals.New(refusals.ContractExhausted, "contract", to.Key(),
			"of", "product", "line", counts.Product, "product", counts.Product,
			"asked", counts.Used, "free", contracts.Excess(limit, taken), "allocated", taken, "max", limit)
	}
	return nil
}

// takeoverRefusal checks that a contract would grant each request that has seats in a pool.
func (t *Tables) takeoverRefusal(to, from *contracts.Contract, p *Pool) *fsmpb.Refusal {
	if !t.HasRule(rules.SeatsMoveAsRequests) {
		return nil // only for replaying old log entries, from before this check existed
	}
	inUse := func(product string) *fsmpb.Refusal {
		used := t.UseOf(p).ofProduct(product).Used
		return refusals.New(refusals.ContractInUse, "pool", p.Name, "contract", from.Key(), "line", product,
			"used", used)
	}
	anyContract := func(*contracts.Contract) bool { return true }
	definingContract := to // the contract that will define what counts as one seat
	const noUnits = ""     // a simple pool counts plain seats
	// An occupant is whatever has seats: a lease, several leases that share a seat, or an offer to a queued request.
	for _, holder := range t.occupants(p, anyContract) {
		granted := t.wouldGrant(to, definingContract, t.requestOf(holder))
		// A borrow works offline and can't be stopped, so it must not outlast the new contract (endsBy). Both contracts
		// must also mean the same by a seat, such as one per host (canTakeOver).
		if !granted || !holder.endsBy(to.EndsMs()) || !canTakeOver(to, from, holder.product, noUnits) {
			return inUse(holder.product)
		}
	}
	// Room today is not enough for a borrow. The contract must have room until the borrow ends.
	if l := t.borrowWithoutRoom(p, to); l != nil {
		return inUse(l.Product)
	}
	return nil
}
