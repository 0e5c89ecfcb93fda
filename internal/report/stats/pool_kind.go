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

// Allotments has each product's part of a following pool (rule P11), which lacks the seats that other pools have.
type Allotments struct {
	size   uint64
	byLine map[string]uint64
}

// AllotmentsOf adds up the allotments of a pool's definition, which may be nil.
func AllotmentsOf(record *fsmpb.PoolRecord) Allotments {
	if !record.GetPool().GetFollow() {
		return Allotments{}
	}
	a := Allotments{record.Pool.Size, map[string]uint64{}}
	for _, allotment := range record.Stock.GetAllotments() {
		a.byLine[allotment.Line] += allotment.N
	}
	return a
}

// Seats returns a product's part of a size. The allotments apply only if their definition has that size.
func (a Allotments) Seats(product string, size uint64) uint64 {
	if sum, listed := a.byLine[product]; listed && a.size == size {
		return min(sum, size)
	}
	return size
}
