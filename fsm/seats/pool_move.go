package seats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file moves seats of a product between pools, by changing the pools' definitions. A pool's size limits all of its
// products together, and a product's cap limits that product alone (0 means no cap). In some pools, each seat costs
// units of another product, such as "credits". Their size is in units, and only units can be moved.

// MaxMoves is the maximum number of moves in one MoveSeats.
const MaxMoves = 100

// poolShift holds the seats that a pool gains and loses in one MoveSeats.
type poolShift struct {
	*Pool
	gained, lost uint64
}

// MoveSeats changes all the pools that a command names, or none (rule P10). The result has an
// outcome for each pool, as PutPool would give it.
func (s *State) MoveSeats(cmd *fsmpb.MoveSeats) (fsmpb.Result, *fsmpb.Refusal) {
	puts, refusal := s.planMoves(cmd)
	if refusal != nil {
		return nil, refusal
	}
	return s.defineAllOrNone(func(s *State, batch *poolBatch) *fsmpb.Refusal {
		for _, put := range puts {
			if refusal := batch.add(s, put, s.definePool); refusal != nil {
				return refusal
			}
		}
		return nil
	})
}

// planMoves returns the new definitions of the pools. Those that shrink come first, to make room.
func (t *Tables) planMoves(cmd *fsmpb.MoveSeats) ([]*fsmpb.PutPool, *fsmpb.Refusal) {
	if err := cmp.Or(
		signed.CheckName("product", cmd.Product),
		plain.CheckRange("moves", uint64(len(cmd.Moves)), 1, MaxMoves),
	); err != nil {
		return nil, refusals.BadInput(err)
	}
	shifts, refusal := t.sumMovesByPool(cmd.Moves)
	if refusal != nil {
		return nil, refusal
	}
	var shrinking, growing []*fsmpb.PutPool
	for _, shift := range shifts {
		spec, refusal := shift.newDefinition(cmd.Product)
		switch {
		case refusal != nil:
			return nil, refusal
		case shift.lost > shift.gained:
			shrinking = append(shrinking, &fsmpb.PutPool{Pool: spec})
		default:
			growing = append(growing, &fsmpb.PutPool{Pool: spec})
		}
	}
	return append(shrinking, growing...), nil
}

// sumMovesByPool checks the moves, and adds up what each pool gains and loses.
func (t *Tables) sumMovesByPool(moves []*fsmpb.SeatMove) ([]*poolShift, *fsmpb.Refusal) {
	var shifts []*poolShift
	shiftOf := func(p *Pool) *poolShift {
		i := slices.IndexFunc(shifts, func(shift *poolShift) bool { return shift.Pool == p })
		if i < 0 {
			i = len(shifts)
			shifts = append(shifts, &poolShift{Pool: p})
		}
		return shifts[i]
	}
	for _, m := range moves {
		from, to, refusal := t.poolsOfMove(m)
		if refusal != nil {
			return nil, refusal
		}
		if from != nil {
			shiftOf(from).lost += m.Seats
		}
		shiftOf(to).gained += m.Seats
	}
	return shifts, nil
}

// poolsOfMove checks a move and returns its pools. from is nil for seats that are in no pool.
func (t *Tables) poolsOfMove(m *fsmpb.SeatMove) (from, to *Pool, refusal *fsmpb.Refusal) {
	if err := plain.CheckRange("seats", m.GetSeats(), 1, signed.MaxQuantity); err != nil {
		return nil, nil, refusals.BadInput(err)
	}
	to, refusal = t.poolAtRevision(m.To, m.ToRevision)
	if refusal != nil || m.From == "" {
		return nil, to, refusal
	}
	from, refusal = t.poolAtRevision(m.From, m.FromRevision)
	switch {
	case refusal != nil:
		return from, to, refusal
	case from == to:
		refusal = refusals.BadInput(errors.New("to: seats can't be moved from a pool to itself"))
	case from.Shared:
		refusal = refusals.BadInput(fmt.Errorf("from: pool %s is shared, so it has no allocated seats to move",
			from.Name))
	case !slices.ContainsFunc(from.Contracts(), to.DrawsOn):
		refusal = refusals.BadInput(fmt.Errorf("to: seats can only move within a contract, "+
			"and pools %s and %s have no contract in common", from.Name, to.Name))
	}
	return from, to, refusal
}

// poolAtRevision returns a pool if it has the expected revision (rule E4). 0 accepts any.
func (t *Tables) poolAtRevision(name string, expected uint64) (*Pool, *fsmpb.Refusal) {
	p, refusal := t.findPool(name)
	if refusal == nil && expected != 0 && expected != p.Revision {
		refusal = refusals.New(refusals.PoolChanged, "pool", name, "revision", p.Revision, "expected", expected)
	}
	return p, refusal
}

// newDefinition returns the pool's definition after it has gained and lost its seats of a product.
func (x *poolShift) newDefinition(product string) (*fsmpb.Pool, *fsmpb.Refusal) {
	current, refusal := x.amountBeforeMove(product)
	if refusal != nil {
		return nil, refusal
	}
	if current+x.gained <= x.lost {
		return nil,
			refusals.BadInput(fmt.Errorf("seats: pool %s has %d of %s and must keep at least one, so you can't move %d",
				x.Name, current, product, x.lost-x.gained))
	}
	next := current + x.gained - x.lost
	inUnits := x.Stock.GetUnits() != ""
	spec := x.Pool.Pool
	return Resized(spec, product, current, next, inUnits), nil
}

// amountBeforeMove returns how many seats or units of a product the pool has, or a refusal if they can't be moved.
func (x *poolShift) amountBeforeMove(product string) (uint64, *fsmpb.Refusal) {
	units := x.Stock.GetUnits() // the product whose units the pool counts, or "" if it counts seats
	if units == product {
		return x.Size, nil
	}
	entry := x.Product(product)
	switch {
	case entry == nil:
		return 0, refusals.New(refusals.ProductNotInPool, "pool", x.Name, "product", product)
	case units != "":
		return 0,
			refusals.BadInput(fmt.Errorf("product: pool %s counts units of %s, so move units instead", x.Name, units))
	case x.GetFollow() && !x.Shared:
		// The pool takes its size from its contracts, as the sum of all its products. Count only what the contracts
		// allocate to it of this product.
		return lists.Sum(x.Contracts(), func(key string) uint64 { return x.PromiseIn(key, product) }), nil
	case entry.Cap != 0:
		return min(x.Size, entry.Cap), nil
	}
	return x.Size, nil
}

// Resized returns a copy of a pool in which a product has next seats instead of current. If inUnits is true, both
// numbers are the pool's units. The pool's other products keep their numbers of seats.
//
// For example, a pool of size 10 has the products A and B, without caps. Raising A to 12 gives the size 12, and the
// caps 12 and 10. Lowering A to 8 only caps A, because B still needs the size 10.
func Resized(old *fsmpb.Pool, product string, current, next uint64, inUnits bool) *fsmpb.Pool {
	spec := store.Clone(old)
	if inUnits || len(spec.Products) == 1 {
		// The size alone is enough to set the amount. Only a cap that already exists has to change with it.
		spec.Size = next
		for _, entry := range spec.Products {
			if entry.Name == product && entry.Cap != 0 {
				entry.Cap = next
			}
		}
		return spec
	}
	grows := next > current
	if grows {
		spec.Size += next - current
	}
	for _, entry := range spec.Products {
		limitedOnlyBySize := entry.Cap == 0 || entry.Cap > old.Size
		if entry.Name == product {
			entry.Cap = next
		} else if grows && limitedOnlyBySize {
			entry.Cap = old.Size // the other products must not grow with the pool
		}
	}
	return spec
}

// PoolVersion returns a pool as the audit trail records it before and after a change, or nil if there is none.
func (t *Tables) PoolVersion(name string) *fsmpb.Version {
	p, ok := t.PoolTable.Get(name)
	if !ok {
		return nil
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: &fsmpb.PoolRecord{Pool: p.Pool, Active: p.Active}}}
}
