package seats

// This file keeps a request from taking the seats that a ticket (a queued request) in another pool waits for. For
// example, pools A and B use one contract, which has 2 seats free. If a ticket in A waits for 3, a later request in B
// for 1 seat must wait too.
//
// The code applies only before rules.QueuesAreServedLast, and remains so that old logs replay in the same way.
// queue_claim.go has today's version.

// scarceProduct is a product whose contract quantity is too small for a waiting ticket. Later
// requests must not take that product, in any pool (rule Q1).
type scarceProduct struct {
	// poolID is the id of the pool in which the ticket waits.
	poolID  uint64
	product string
	// onlyUnpromised is true if the ticket lacks seats that are allocated (promised) to no pool. Shared pools, which
	// have no allocation, compete for those seats. If it is false, the contract as a whole is at its limit, so the
	// ticket also competes for the seats that are allocated to other pools.
	onlyUnpromised bool
}

// countAheadInOtherPools counts the tickets in other pools behind which a request in pool p (the claimant) must wait.
// It considers the tickets that the scan has skipped because their contract has too few seats.
func (q *queueScan) countAheadInOtherPools(p *Pool, claimant Claimant) (n uint64) {
	for _, scarce := range q.scarceProducts {
		if scarce.poolID != p.ID && q.tables.holdsBackOtherPool(scarce, p, claimant) {
			n++
		}
	}
	return n
}

// holdsBackOtherPool reports whether the ticket that waits for a scarce product holds back a claimant in another pool,
// p (rule Q1). The claimant may overtake the ticket if it can be served with seats that are of no use to the ticket. Of
// each contract, these spare seats are:
//
//	the ticket needs another product or contract  all free seats, including any allowed beyond the purchase
//	the ticket lacks only unallocated seats       the free seats that are allocated to p
//	the contract as a whole is at its limit       none
//
// In the example, if B also has a second contract with 1 seat free, which A doesn't use, the request need not wait.
func (t *Tables) holdsBackOtherPool(scarce scarceProduct, p *Pool, claimant Claimant) bool {
	ticketPool := t.PoolByID(scarce.poolID)
	if isSimplePool := p.Stock == nil; isSimplePool { // it has one contract, and counts seats rather than units
		// No counting is needed: a shared pool has only unallocated seats, and any other pool uses its allocation.
		shortageAffectsPool := p.Shared || !scarce.onlyUnpromised
		return scarce.product == claimant.product && ticketPool.DrawsOn(p.Contract) && shortageAffectsPool
	}
	// sourcesFor returns the contracts that could serve the claimant, grouped by what a seat costs. The claimant takes
	// all its seats from one group, so one group with enough spare seats is sufficient.
	competes := false
	for group := range t.sourcesFor(p, claimant.ask, nil).groups {
		// The terms may say that each seat takes Cost units of another product, which Uses names.
		terms := group[0].Doc.Terms[claimant.product]
		needed := claimant.ask.Count * max(terms.Cost, 1)
		needsScarceProduct := scarce.product == claimant.product || scarce.product == terms.Uses
		var spare uint64
		for _, contract := range group {
			freeIncludingOverdraft := contract.free[overdraftTier]
			freeInOwnAllocation := contract.free[promisedTier]
			ticketWantsContract := needsScarceProduct && ticketPool.DrawsOn(contract.Key())
			if !ticketWantsContract {
				spare += freeIncludingOverdraft
				continue
			}
			competes = true
			if scarce.onlyUnpromised {
				spare += freeInOwnAllocation
			}
		}
		if spare >= needed {
			return false
		}
	}
	// No group has enough. The ticket is the cause only if it wants one of these contracts.
	return competes
}
