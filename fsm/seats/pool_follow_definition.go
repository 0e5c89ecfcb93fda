package seats

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A pool that follows its contracts grows and shrinks automatically as seats are bought or expire (rule P11). This file
// interprets the setting `follow` when a caller creates or replaces a pool.
//
// Throughout, given is the definition as the caller sent it, old is the stored pool, or nil if there is none, and next
// is the pool that will replace it.

// withFollowedSize fills in the size of a definition that asks to follow its contracts, and has no size. The
// definition may have been written before the last purchase, so a pool that is already following keeps its
// contracts and products.
func (t *Tables) withFollowedSize(given *fsmpb.Pool) *fsmpb.Pool {
	if !given.GetFollow() || given.Size != 0 {
		return given
	}
	next := &Pool{Pool: store.Clone(given)}
	old, exists := t.PoolTable.Get(given.Name)
	next.Size = 1 // the smallest valid size
	if t.namesUnknownContract(next) {
		return next.Pool // checkAndCompletePool rejects the definition later, and names the contract
	}
	if exists && old.GetFollow() {
		t.mergeStoredFollower(old, next)
	}
	granted, _ := t.FollowedSize(old, next)
	next.Size = max(next.Size, granted)
	return next.Pool
}

func (t *Tables) namesUnknownContract(p *Pool) bool {
	return slices.Contains(t.ContractsOfPool(p), nil)
}

// mergeStoredFollower gives a new definition the stored pool's size, contracts and products. The definition can add
// products, and contracts that have not ended.
func (t *Tables) mergeStoredFollower(old, next *Pool) {
	added := slices.DeleteFunc(next.Contracts(), func(key string) bool {
		return old.DrawsOn(key) || t.ContractNamed(key).HasEnded(t.Now)
	})
	next.Contract = old.Contract
	next.MoreContracts = slices.Concat(old.MoreContracts, added)
	next.Size = old.Size
	for _, product := range old.Products {
		if next.Product(product.Name) == nil {
			next.Products = append(next.Products, product)
		}
	}
}

// resolveFollow sets next.Follow. A definition that has both `follow` and a size is handled as follows:
//
//   - A pool that already follows stops doing so if the definition changes its size, products or contracts. Scripts
//     that read, edit and write a pool repeat `follow` without meaning it.
//   - Any other pool starts to follow, provided that the size is the one that its contracts give it.
func (t *Tables) resolveFollow(given *fsmpb.Pool, old, next *Pool) *fsmpb.Refusal {
	if old != nil && next.Follow == nil {
		next.Follow = old.Follow
	}
	if !next.GetFollow() || given.Size == 0 || t.namesUnknownContract(next) {
		return nil
	}
	if old != nil && old.GetFollow() {
		sameName := func(a, b *fsmpb.PoolProduct) bool { return a.Name == b.Name }
		sameProducts := slices.EqualFunc(old.Products, next.Products, sameName)
		unchanged := old.Size == next.Size && sameProducts && old.HasContractsOf(next)
		next.Follow = &unchanged
		return nil
	}
	if granted, _ := t.FollowedSize(old, next); granted != next.Size {
		return refusals.BadInput(fmt.Errorf("size: if the pool follows its contracts, its size is %d, not %d; "+
			"leave out either size or follow", granted, next.Size))
	}
	return nil
}

// HasContractsOf reports whether two pools have the same contracts, in any order.
func (p *Pool) HasContractsOf(other *Pool) bool {
	return slices.Equal(lists.SortedSet(p.Contracts()), lists.SortedSet(other.Contracts()))
}
