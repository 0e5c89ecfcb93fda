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
	// onlyUnpromised is true if the shortage affects only the seats that are allocated to no pool. Shared pools, which
	// have no allocation, compete for those seats.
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
// p (rule Q1). Tickets have no claim on seats that are allocated to the claimant's pool.
func (t *Tables) holdsBackOtherPool(scarce scarceProduct, p *Pool, claimant Claimant) bool {
	ticketPool := t.PoolByID(scarce.poolID)
	if isSimplePool := p.Stock == nil; isSimplePool { // it has one contract, and counts seats rather than units
		shortageAffectsPool := p.Shared || !scarce.onlyUnpromised
		return scarce.product == claimant.product && ticketPool.DrawsOn(p.Contract) && shortageAffectsPool
	}
	// The pool's contracts are grouped by what a seat costs, and the claimant takes all its seats from one group.
	// It may overtake the ticket if any group has enough without the seats that the ticket could get.
	competes := false
	for group := range t.sourcesFor(p, claimant.ask, nil).groups {
		// The terms may say that each seat takes Cost units of another product, which Uses names.
		terms := group[0].Doc.Terms[claimant.product]
		needed := claimant.ask.Count * max(terms.Cost, 1)
		needsScarceProduct := scarce.product == claimant.product || scarce.product == terms.Uses
		var uncontested uint64
		for _, contract := range group {
			freeIncludingOverdraft := contract.free[overdraftTier]
			freeInOwnAllocation := contract.free[promisedTier]
			contested := needsScarceProduct && ticketPool.DrawsOn(contract.Key())
			if !contested {
				uncontested += freeIncludingOverdraft
				continue
			}
			competes = true
			if scarce.onlyUnpromised {
				uncontested += freeInOwnAllocation
			}
		}
		if uncontested >= needed {
			return false
		}
	}
	return competes
}
