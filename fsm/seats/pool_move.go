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

// MaxMoves is the maximum number of moves in one MoveSeats.
const MaxMoves = 100

// poolShift holds the seats that a pool gains and loses in one MoveSeats.
type poolShift struct {
	*Pool
	gains, loses uint64
}

// MoveSeats changes all the pools that a command names, or none (rule P10). The result has an
// outcome for each pool, as PutPool would give it.
func (s *State) MoveSeats(cmd *fsmpb.MoveSeats) (fsmpb.Result, *fsmpb.Refusal) {
	puts, refusal := s.planMoves(cmd)
	if refusal != nil {
		return nil, refusal
	}
	return s.allOrNone(func(s *State, batch *poolBatch) *fsmpb.Refusal {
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
	var shifts []*poolShift
	shiftOf := func(p *Pool) *poolShift {
		i := slices.IndexFunc(shifts, func(shift *poolShift) bool { return shift.Pool == p })
		if i < 0 {
			i = len(shifts)
			shifts = append(shifts, &poolShift{Pool: p})
		}
		return shifts[i]
	}
	for _, m := range cmd.Moves {
		from, to, refusal := t.poolsOfMove(m)
		if refusal != nil {
			return nil, refusal
		}
		if from != nil {
			shiftOf(from).loses += m.Seats
		}
		shiftOf(to).gains += m.Seats
	}
	var shrinking, growing []*fsmpb.PutPool
	for _, shift := range shifts {
		spec, refusal := shift.definition(cmd.Product)
		switch {
		case refusal != nil:
			return nil, refusal
		case shift.loses > shift.gains:
			shrinking = append(shrinking, &fsmpb.PutPool{Pool: spec})
		default:
			growing = append(growing, &fsmpb.PutPool{Pool: spec})
		}
	}
	return append(shrinking, growing...), nil
}

// poolsOfMove checks a move and returns its pools. from is nil for seats that are in no pool.
func (t *Tables) poolsOfMove(m *fsmpb.SeatMove) (from, to *Pool, refusal *fsmpb.Refusal) {
	if err := plain.CheckRange("seats", m.GetSeats(), 1, signed.MaxQuantity); err != nil {
		return nil, nil, refusals.BadInput(err)
	}
	to, refusal = t.poolAt(m.To, m.ToRevision)
	if refusal != nil || m.From == "" {
		return nil, to, refusal
	}
	from, refusal = t.poolAt(m.From, m.FromRevision)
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

// poolAt returns a pool if it has the expected revision (rule E4). 0 accepts any.
func (t *Tables) poolAt(name string, expected uint64) (*Pool, *fsmpb.Refusal) {
	p, refusal := t.pool(name)
	if refusal == nil && expected != 0 && expected != p.Revision {
		refusal = refusals.New(refusals.PoolChanged, "pool", name, "revision", p.Revision, "expected", expected)
	}
	return p, refusal
}

// definition returns the pool's definition after it has gained and lost its seats of a product.
func (x *poolShift) definition(product string) (*fsmpb.Pool, *fsmpb.Refusal) {
	units := x.Stock.GetUnits() // the product whose units the pool counts, or "" if it counts seats
	current := x.Size
	switch line := x.Product(product); {
	case units == product:
		// The command moves the units in which the pool's size is counted.
	case line == nil:
		return nil, refusals.New(refusals.ProductNotInPool, "pool", x.Name, "product", product)
	case units != "":
		return nil,
			refusals.BadInput(fmt.Errorf("product: pool %s counts units of %s, so move units instead", x.Name, units))
	case x.GetFollow() && !x.Shared:
		// The pool follows its contracts, so its size is the sum of all its products. Count only what the contracts
		// allocate to it of this product.
		current = lists.Sum(x.Contracts(), func(key string) uint64 { return x.PromiseIn(key, product) })
	case line.Cap != 0:
		current = min(current, line.Cap)
	}
	if current+x.gains <= x.loses {
		return nil,
			refusals.BadInput(fmt.Errorf("seats: pool %s has %d of %s and must keep at least one, so you can't move %d",
				x.Name, current, product, x.loses-x.gains))
	}
	next := current + x.gains - x.loses
	inUnits := units != ""
	return Resized(x.Pool.Pool, product, current, next, inUnits), nil
}

// Resized returns a copy of a pool in which a product has next seats instead of current. If units is true, both
// numbers are the pool's units. What the pool promises of its other products stays as it is.
//
// For example, a pool of size 10 has the products A and B, without caps. Raising A to 12 gives the size 12, and the
// caps 12 and 10. Lowering A to 8 only caps A, because B still needs the size 10.
func Resized(x *fsmpb.Pool, product string, current, next uint64, units bool) *fsmpb.Pool {
	spec := store.Clone(x)
	sizeIsProductLimit := units || len(spec.Products) == 1
	if sizeIsProductLimit {
		spec.Size = next
	} else if next > current {
		spec.Size += next - current
	}
	for _, line := range spec.Products {
		switch {
		case line.Name == product && (line.Cap != 0 || !sizeIsProductLimit):
			line.Cap = next
		case !sizeIsProductLimit && next > current:
			// The other products must not grow with the pool.
			if line.Cap == 0 || line.Cap > x.Size {
				line.Cap = x.Size
			}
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
