package pooling

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// This file adjusts a pool's size and its list of contracts after those contracts have changed (rule P11).

// resizeFollowing resizes those of the named pools that exist and follow their contracts.
func (u *poolUpdate) resizeFollowing(pools []string) {
	for _, name := range lists.SortedSet(pools) {
		if p, ok := u.PoolTable.Get(name); ok && isFollowing(p) {
			u.resize(p)
		}
	}
}

// isFollowing reports whether a pool follows its contracts, which means that they determine its size and products.
func isFollowing(p *seats.Pool) bool { return p.GetFollow() && !p.Deleting }

// resize gives a following pool the size that its contracts grant. An ended pool keeps its last size.
func (u *poolUpdate) resize(p *seats.Pool) {
	if u.LastContract(p).HasEnded(u.Now) {
		return
	}
	next := editableCopy(p)
	u.pruneContracts(next)
	// After a contract has shrunk, more seats may be in use than it grants. The pool keeps room for them for now.
	granted, excessInUse := u.FollowedSize(p, next)
	next.Oversized = excessInUse > 0
	next.Size = min(granted+excessInUse, signed.MaxQuantity)
	// A pool that is smaller than its reservations is invalid, and the administrator couldn't save changes to it.
	next.Size = max(next.Size, lists.Sum(p.Products, reservedSeats))
	if next.Size != p.Size || next.Oversized != p.Oversized || !slices.Equal(next.Contracts(), p.Contracts()) {
		u.replacePool(p, next)
	}
}

func reservedSeats(x *fsmpb.PoolProduct) uint64 {
	return lists.Sum(x.Reservations, (*fsmpb.Reservation).GetSeats)
}

// pruneContracts removes the contracts that supply no seats from an edited pool, unless none would be left. A pool
// uses its contracts in order, so pruneContracts also puts purchases before trials (rule U3).
func (u *poolUpdate) pruneContracts(next *seats.Pool) {
	var purchases, trials []string
	for _, c := range u.ContractsOfPool(next) {
		if !u.poolNeedsContract(next, c) {
			continue
		}
		if isTrial(c) {
			trials = append(trials, c.Key())
		} else {
			purchases = append(purchases, c.Key())
		}
	}
	if keys := slices.Concat(purchases, trials); len(keys) > 0 {
		next.Contract = keys[0]
		next.MoreContracts = keys[1:]
	}
}

// poolNeedsContract reports whether a contract must stay in a pool: it supplies one of the pool's products, has a
// pending revision, or has seats in use there.
func (u *poolUpdate) poolNeedsContract(p *seats.Pool, c *contracts.Contract) bool {
	// A new revision may count a product's seats in a way that this pool can't serve. The contract then stays in this
	// pool until the product has another pool.
	withoutPool := UnpooledProducts(u.Tables, c)
	belongsHere := func(product string) bool {
		return u.TakesProductFrom(p, c, product) || slices.Contains(withoutPool, product)
	}
	if !c.HasEnded(u.Now) && slices.ContainsFunc(productNames(p), belongsHere) {
		return true
	}
	hasPendingRevision := c.Next != nil
	return hasPendingRevision || u.UsesContract(p, c.Key())
}
