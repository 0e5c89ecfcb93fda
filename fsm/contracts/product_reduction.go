package contracts

import (
	"maps"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/rules"
)

// A new revision of a contract can grant fewer seats of a product. Seats that were borrowed before such a reduction can
// still be extended, up to the new quantity (rule C4). So the contract remembers which leases came before it.

// NoteReductions runs when the revision next is about to replace old. For each product that loses seats, it records the
// id of the newest lease. Ids only grow, so licet can later tell which seats were borrowed before the reduction. The
// other products keep the id from their last reduction, if they had one.
func (s *State) NoteReductions(old, next *Contract) {
	if !s.HasRule(rules.BorrowsSurviveReductions) {
		return
	}
	next.ReducedAfterLease = nil
	for _, name := range slices.Sorted(maps.Keys(next.Doc.Products)) {
		oldLine, _ := old.ProductLine(name)
		newLine, _ := next.ProductLine(name)
		lastLeaseID := old.lastLeaseBeforeReduction(name)
		if newLine.Quantity+newLine.Overdraft < oldLine.Quantity+oldLine.Overdraft {
			lastLeaseID = s.Counters.LastLease
		}
		if lastLeaseID > 0 {
			next.noteLastLeaseBeforeReduction(name, lastLeaseID)
		}
	}
}

// lastLeaseBeforeReduction returns the id of the last lease that was granted before a product lost seats, or 0.
func (c *Contract) lastLeaseBeforeReduction(product string) uint64 {
	return c.ReducedAfterLease.Get(product)
}

// noteLastLeaseBeforeReduction adds an entry to ReducedAfterLease, which serves as a sorted map from products to lease
// ids. Products must be added in the order of their names.
func (c *Contract) noteLastLeaseBeforeReduction(product string, leaseID uint64) {
	c.ReducedAfterLease = append(c.ReducedAfterLease, base.Quantity{Name: product, N: leaseID})
}
