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
	// onlyUnpromised is true if the limit is the part of the contract that is left for shared pools.
	onlyUnpromised bool
	// line is the product of the contract that is short. It is empty if that is the claimant's own.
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

// contractShortage returns the shortage if a claimant needs more than a group of contracts can give the pool, including
// their overdraft. Otherwise it returns nil.
func (t *Tables) contractShortage(p *Pool, group sources, claimant Claimant) *Shortage {
	// The seats come from the line of the product's units if it has any, and otherwise from its own line.
	line := cmp.Or(group[0].unitLine, claimant.product)
	// Seats in use that must move here from an ended contract come before the claimant.
	moving := t.amountAboutToMove(p, line)
	need := claimant.count + moving
	free := group.free(overdraftTier)
	if need <= free {
		return nil
	}
	used := contracts.Excess(group.capacity()+moving, free)
	shortage := &Shortage{Code: refusals.QuantityReached, used: used, limit: group.capacity()}
	// A contract can limit a product twice: for example, to 100 credits, and to 8 seats of "cad". freeInLine is what
	// would be free without the second limit.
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
