package pooling

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// A pool "follows" its contracts if they determine its size and products (rule P11). If an administrator has given a
// pool all the seats that were bought, licet assumes that the pool should get later purchases too.

// StartFollowing turns on Follow for each of a customer's pools that already has all the seats of its contracts. It
// skips a pool for which an administrator has set Follow to either value. Call it before the contracts change, because
// a pool no longer has all their seats once they have grown.
func StartFollowing(s *seats.State, customer string) {
	for _, p := range s.CustomerPools(customer) {
		if p.Follow == nil && !p.Deleting && !contracts.IsResourceContract(p.Contract) && hasAllSeats(s.Tables, p) {
			next := editableCopy(p)
			next.Follow = new(true)
			// Unlike replacePool, keep the pool's revision. This also runs when the cluster adopts new rules, which can
			// be part of a command that edits this pool and expects the old revision (rule E4).
			s.RedefinePool(p, next)
			s.SchedulePoolUpdate(seats.FollowMark{Pool: p.Name})
		}
	}
}

// hasAllSeats reports whether a pool has room for all seats of its purchased contracts, and every product of those
// contracts is in some pool. If the pool has no current purchase, its last contract is checked instead.
func hasAllSeats(t *seats.Tables, p *seats.Pool) bool {
	counted := purchasesOf(t, p)
	if len(counted) == 0 {
		counted = append(counted, t.LastContract(p))
	}
	var granted uint64
	for _, c := range counted {
		if len(UnpooledProducts(t, c)) > 0 {
			return false
		}
		// Products that are paid for with the same units share one line of the contract, which counts only once.
		for _, name := range chargedLines(c.Doc, productNames(p)) {
			line, _ := c.ProductLine(name)
			granted += line.Quantity
			if p.Shared {
				granted += line.Overdraft
			}
		}
	}
	return p.Size >= min(granted, signed.MaxQuantity)
}

// purchasesOf returns a pool's contracts, without trials and those that have ended.
func purchasesOf(t *seats.Tables, p *seats.Pool) []*contracts.Contract {
	return slices.DeleteFunc(t.ContractsOfPool(p), func(c *contracts.Contract) bool {
		return isTrial(c) || c.HasEnded(t.Now)
	})
}
