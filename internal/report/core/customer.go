package core

import (
	"iter"
	"maps"
	"slices"

	"github.com/licet/licet/fsm"
)

// CustomerPools has the sorted names of a hosted customer's pools, so that their reports can skip all other pools
// before doing any work (rule M1). nil stands for all pools. It only saves work: report.Source.MaySeePool decides what
// the customer sees.
type CustomerPools []string

// CustomerPoolsOf returns the pools of a customer's view. It returns nil for any other view, or for none.
func CustomerPoolsOf(view *fsm.View) CustomerPools {
	if view == nil {
		return nil
	}
	return view.VisiblePoolNames()
}

// Contains reports whether a pool is in the set. The name is a byte slice, so that reading a file's index doesn't
// allocate.
func (pools CustomerPools) Contains(pool []byte) bool {
	return pools == nil || slices.ContainsFunc(pools, func(name string) bool { return name == string(pool) })
}

// OnlyPools yields the entries of a map by pool name that belong to a customer's pools.
func OnlyPools[T any](pools CustomerPools, all map[string]T) iter.Seq2[string, T] {
	if pools == nil {
		return maps.All(all)
	}
	return func(yield func(string, T) bool) {
		for _, name := range pools {
			if value, known := all[name]; known && !yield(name, value) {
				return
			}
		}
	}
}
