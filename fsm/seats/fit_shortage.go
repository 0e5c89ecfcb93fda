package seats

import (
	"cmp"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
)

// This file describes why FitSeats has found no seats for a request (the claimant).
//
// A contract has a line for each product. Part of a line can be promised to (set aside for) particular pools, and
// shared pools compete for the rest. A seat can cost units of another product. For example, if a seat of "cad" costs 5
// "credits", a request for 2 seats needs 10 credits.

// Shortage says which limit left a claimant without seats.
type Shortage struct {
	Code        refusals.Code
	used, limit uint64
	// wholePool is true if the limit applies to all products of the pool, as its size does.
	wholePool bool
	// onlyUnpromised is true if other pools may still have seats free within their own promises.
	onlyUnpromised bool
	// line is the contract's line that has run out, such as "credits". It is empty if another limit was reached.
	line string
	// unitsPerSeat is 0 unless the product uses units.
	unitsPerSeat uint64
	// unitsOverLimit is set if a contract has the seats, but a limit forbids the units that they would take.
	unitsOverLimit uint64
	// aheadInOtherPools counts the earlier tickets of other pools that hold seats back. heldBack is true if any
	// ticket does.
	aheadInOtherPools uint64
	heldBack          bool
	// awaitedResource is the shared resource, such as a test rig, that the claimant has to wait for, or nil.
	awaitedResource *fsmpb.OwnSeat
}

// contractShortage returns the shortage if a claimant needs more than a group of contracts can give the pool, or else
// nil. group has one source for each contract. Three amounts, each at most the one above, show which limit was hit:
//
//	leftByOtherPools  the unused credits that are not promised to other pools
//	freeInLine        less if the line as a whole has fewer left, as after the contract has shrunk
//	free              less if the contract also limits the seats of "cad"
//
// Suppose that the claimant needs 10 credits. With 30, 30 and 5, only cad has run out. With 30, 5 and 5, credits have
// run out for all pools. With 5, 5 and 5, they have run out for this pool, but others may have unused promises.
func (t *Tables) contractShortage(p *Pool, group sources, claimant Claimant) *Shortage {
	// The seats come from the line of the product's units if it has any, and otherwise from its own line.
	line := cmp.Or(group[0].unitLine, claimant.product)
	// Seats in use that must move here from an ended contract come before the claimant.
	moving := t.amountAboutToMove(p, line)
	need := claimant.count + moving
	// All three amounts include the overdraft, which is the permitted use beyond the purchase.
	free := group.free(overdraftTier)
	if need <= free {
		return nil
	}
	// Whatever isn't free counts as used. Excess subtracts, but stops at 0.
	used := contracts.Excess(group.capacity()+moving, free)
	shortage := &Shortage{Code: refusals.QuantityReached, used: used, limit: group.capacity()}
	freeInLine := lists.Sum(group, func(x source) uint64 { return x.freeInLine })
	if need > freeInLine {
		shortage.line = line
		shortage.wholePool = line != claimant.product // all products of a pool take the same units
		leftByOtherPools := lists.Sum(group, func(x source) uint64 { return x.leftByOtherPools })
		shortage.onlyUnpromised = need > leftByOtherPools
	}
	if p.Stock == nil { // the pool has one contract, and plain seats
		t.describeSingleContract(shortage, p.Contract, line)
	}
	return shortage
}

// describeSingleContract replaces the numbers in a shortage with those of the pool's only contract. They are more
// informative, because they include the contract's other pools.
func (t *Tables) describeSingleContract(shortage *Shortage, contract, line string) {
	usage := t.UseOfLine(contract, line)
	shortage.used = usage.Used
	shortage.limit = t.contractQuantity(contract, line)
	if shortage.onlyUnpromised {
		// Show only the part of the contract that is not set aside for any pool.
		shortage.used = t.usedBeyondPromises(usage)
		shortage.limit = contracts.Excess(shortage.limit, usage.promised)
	}
}
