package stats

import "github.com/licet/licet/fsm/fsmpb"

// PoolKind says how a pool gets a contract's seats. Files store these numbers, and have 0 if the kind is unknown.
type PoolKind uint64

// The kinds of pools, in the order in which they get a contract's seats (rules P1, P11).
const (
	FixedPool PoolKind = iota + 1
	FollowingPool
	SharedPool
)

// KindOf returns a pool's kind, or 0 if only its name is known.
func KindOf(pool *fsmpb.Pool) PoolKind {
	switch {
	case pool.Contract == "":
		return 0
	case pool.Shared:
		return SharedPool
	case pool.GetFollow():
		return FollowingPool
	}
	return FixedPool
}

// AllottedSeats returns a product's part of a following pool (rule P11), which lacks the seats that other pools have.
// It applies only if the definition has the given size.
func AllottedSeats(record *fsmpb.PoolRecord, product string, size uint64) uint64 {
	if !record.Pool.GetFollow() || record.Pool.Size != size {
		return size
	}
	var sum uint64
	listed := false
	for _, allotment := range record.Stock.GetAllotments() {
		if allotment.Line == product {
			sum += allotment.N
			listed = true
		}
	}
	if !listed {
		return size
	}
	return min(sum, size)
}
