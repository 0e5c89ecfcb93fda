package pools

import "github.com/licet/licet/fsm/store"

// useTree holds a pool's counts by product. It is an immutable hash trie, so that a checkout copies a few nodes instead
// of a list of thousands of products. At most one of its fields is set.
type useTree struct {
	leaf     *ProductUse
	branches *[1 << branchBits]useTree
}

const branchBits = 3

// branchOf returns the branch that a name takes at a depth. Names with the same hash part at their first different bit.
func branchOf(name string, hash uint64, depth int) uint64 {
	bit := depth - 64/branchBits
	switch {
	case bit < 0:
		return hash << (depth * branchBits) >> (64 - branchBits)
	case bit/8 < len(name):
		return 1 + uint64(name[bit/8]>>(bit%8)&1)
	}
	return 0
}

var noUse = new(ProductUse)

func (x useTree) get(name string) *ProductUse {
	if x.branches != nil {
		for depth, hash := 0, store.QuickHash(name); x.branches != nil; depth++ {
			x = x.branches[branchOf(name, hash, depth)]
		}
	}
	if x.leaf == nil || x.leaf.Product != name {
		return noUse
	}
	return x.leaf
}

// with returns a tree in which a name has other counts, or none if counts is nil. The root has depth 0.
func (x useTree) with(name string, counts *ProductUse, depth int) useTree {
	if x.branches == nil && (x.leaf == nil || x.leaf.Product == name) {
		return useTree{leaf: counts}
	}

	var branches, none [1 << branchBits]useTree
	if x.leaf == nil {
		branches = *x.branches
	} else {
		branches[branchOf(x.leaf.Product, store.QuickHash(x.leaf.Product), depth)] = x
	}
	branch := &branches[branchOf(name, store.QuickHash(name), depth)]
	*branch = branch.with(name, counts, depth+1)
	if counts == nil && branches == none {
		return useTree{}
	}
	return useTree{branches: &branches}
}

// appendTo appends all counts to a list, in the order of their hashes.
func (x useTree) appendTo(list []*ProductUse) []*ProductUse {
	if x.leaf != nil {
		return append(list, x.leaf)
	}
	if x.branches != nil {
		for _, branch := range x.branches {
			list = branch.appendTo(list)
		}
	}
	return list
}
