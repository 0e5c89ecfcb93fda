package seats

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// One command can redefine several pools, so that they exchange seats in one step. Suppose that pools A and B have 10
// seats each of a contract for 20, and are to have 15 and 5. A can't grow while B has its 10. So each pool is first
// replaced by a stand-in that has only the seats that it keeps: 10 for A, and 5 for B. Then the new definitions are
// stored one by one, each with an outcome of its own for the audit trail, and at the end the queues are served.

// maxBatchBytes limits the old and new definitions in one command, whose audit entry must fit into a snapshot.
const maxBatchBytes, earlierMaxBatchBytes = 8 << 20, 512 << 10

// PutPools defines all the pools of a command, or none (rule P12). A refusal's fact "definition" names the pool.
func (s *State) PutPools(cmd *fsmpb.PutPools) (fsmpb.Result, *fsmpb.Refusal) {
	limit := uint64(plain.MaxPoolsAtOnce)
	if s.postponed != nil { // the command is a step of a Configure
		limit = plain.MaxConfigured
	}
	if err := plain.CheckRange("pools", uint64(len(cmd.Pools)), 1, limit); err != nil {
		return nil, refusals.BadInput(err)
	}
	seen := map[string]bool{}
	for _, put := range cmd.Pools {
		name := put.GetPool().GetName()
		twice := plain.ErrorIf(seen[name], "pools: pool %s is defined twice", name)
		if err := cmp.Or(signed.CheckName("name", name), twice); err != nil {
			return nil, refusals.BadInput(err)
		}
		seen[name] = true
	}
	if refusal := s.returnRefusal(cmd.Pools...); refusal != nil {
		return nil, refusal
	}

	// The most flexible pools come last, because they can make do with the seats that the others leave.
	flexibility := func(p *fsmpb.Pool) int {
		if pools.TakesTheRest(p) {
			return s.RaisedLimit(pools.EarlierMaxContracts, pools.MaxMoreContracts+1)
		}
		return len(p.MoreContracts)
	}
	puts := slices.SortedFunc(slices.Values(cmd.Pools), func(a, b *fsmpb.PutPool) int {
		return cmp.Or(flexibility(a.Pool)-flexibility(b.Pool), cmp.Compare(a.Pool.Name, b.Pool.Name))
	})
	return s.defineAllOrNone(func(s *State, b *poolBatch) *fsmpb.Refusal { return s.storeUsingStandIns(b, puts) })
}

// defineAllOrNone defines several pools, or changes nothing. Whether a pool may grow depends on the changes before it,
// so storeAll first runs on a copy of the state.
func (s *State) defineAllOrNone(storeAll func(*State, *poolBatch) *fsmpb.Refusal) (fsmpb.Result, *fsmpb.Refusal) {
	trial := s.trial()
	tried := new(poolBatch)
	if refusal := storeAll(trial, tried); refusal != nil {
		return nil, refusal
	}
	if refusal := trial.ExposedReservationRefusal(s.pools().Tables, tried.defined...); refusal != nil {
		return nil, refusal
	}
	batchOutcome := s.Recorder.Outcome
	batch := new(poolBatch)
	_ = storeAll(s, batch) // it has just succeeded on the copy
	// Serve the queues last. Otherwise a shared pool would take the seats before their new pool has them.
	for i, item := range batch.outcomes {
		s.Recorder.SwitchTo(item)
		batch.finishers[i]()
	}
	s.ServeQueues()
	// Reports look for changed leases only in the pools' outcomes. So the offers were recorded in the last pool's, and
	// the recorder stays there if pools will be resized at the end of the command.
	if len(s.FollowMarks) == 0 {
		s.Recorder.SwitchTo(batchOutcome)
	}
	return &fsmpb.Outcome_Bulk{Bulk: &fsmpb.BulkDone{Outcomes: batch.outcomes}}, nil
}

func (s *State) storeUsingStandIns(batch *poolBatch, puts []*fsmpb.PutPool) *fsmpb.Refusal {
	standIns := lists.Map(puts, s.StandIn)
	originals := lists.Map(standIns, s.swapPool) // frees the 5 seats that B gives up
	batchBytes := 0
	for i, put := range puts {
		if old := originals[i]; old != nil {
			s.swapPool(old) // puts the original back, because the new definition is checked against it
			batchBytes += old.Proto().SizeVT()
		}
		if refusal := batch.add(s, put, s.storeBatchPool); refusal != nil {
			return refusals.AddFacts(refusal, "definition", put.Pool.Name)
		}
		next := s.PoolDefinition(put.Pool.Name)
		batchBytes += next.Proto().SizeVT()
		if refusal := s.batchSizeRefusal(batchBytes); refusal != nil {
			return refusal
		}
	}
	return nil
}

func (t *Tables) batchSizeRefusal(size int) *fsmpb.Refusal {
	limit := t.RaisedLimit(earlierMaxBatchBytes, maxBatchBytes)
	if size <= limit {
		return nil
	}
	refusal := refusals.New(refusals.Invalid, "limit", int64(limit))
	refusal.Hint = fmt.Sprintf("pools: the old and new definitions exceed the limit of %d bytes, "+
		"so change fewer pools at a time", limit)
	return refusal
}

// storeBatchPool is definePool for any kind of pool. The returned function also activates a new pool.
func (s *State) storeBatchPool(o *fsmpb.Outcome, put *fsmpb.PutPool) (finish func()) {
	if contracts.IsResourceContract(put.Pool.Contract) || len(put.Pool.Seats) > 0 {
		s.PutAnyPool(o, put) // a resource pool exchanges no seats, so it is defined as if it were not in a batch
		return func() {}
	}
	adjustQueue := s.definePool(o, put)
	return func() {
		adjustQueue()
		if put.Create && !put.Inactive {
			active, _ := s.ActivatePool(&fsmpb.ActivatePool{Pool: put.Pool.Name, Active: true}) // the pool exists
			o.GetPool().Pool = active.(*fsmpb.Outcome_Pool).Pool.Pool
		}
	}
}

// swapPool stores and counts p in place of the pool with the same name, which it returns. It does nothing if p is nil.
func (s *State) swapPool(p *pools.Pool) *pools.Pool {
	if p == nil {
		return nil
	}
	stored := s.PoolDefinition(p.Name)
	s.SetPool(store.Edit(p)) // SetPool modifies its argument, and a view may still be reading p
	return stored
}

// poolBatch has the pools that one command has defined, and whose queues it has yet to serve.
type poolBatch struct {
	defined  []*fsmpb.Pool
	outcomes []*fsmpb.Outcome
	// finishers has a function for each pool, which adjusts its queue to the new definition and completes its outcome.
	finishers []func()
}

// add calls storeOne, such as definePool, and records the changes in a new outcome for that pool.
func (b *poolBatch) add(
	s *State, put *fsmpb.PutPool, storeOne func(*fsmpb.Outcome, *fsmpb.PutPool) func(),
) *fsmpb.Refusal {
	item := new(fsmpb.Outcome)
	before := s.PoolVersion(put.Pool.Name)
	s.Recorder.SwitchTo(item)
	b.finishers = append(b.finishers, storeOne(item, put))
	b.defined, b.outcomes = append(b.defined, put.Pool), append(b.outcomes, item)
	if before != nil {
		item.Before, item.After = store.Difference(before, s.PoolVersion(put.Pool.Name))
	}
	return item.Refusal
}

// MaxMoves is the maximum number of moves in one MoveSeats.
const MaxMoves = 100

type poolShift struct {
	*pools.Pool
	gained, lost uint64
}

// MoveSeats changes all the pools that a command names, or none (rule P10). Each has an outcome, as from PutPool.
func (s *State) MoveSeats(cmd *fsmpb.MoveSeats) (fsmpb.Result, *fsmpb.Refusal) {
	movesErr := plain.CheckRange("moves", uint64(len(cmd.Moves)), 1, MaxMoves)
	if err := cmp.Or(signed.CheckName("product", cmd.Product), movesErr); err != nil {
		return nil, refusals.BadInput(err)
	}
	shifts, refusal := s.sumMovesByPool(cmd.Moves)
	if refusal != nil {
		return nil, refusal
	}
	var shrinking, growing []*fsmpb.PutPool
	batchBytes := 0
	for _, shift := range shifts {
		batchBytes += shift.Proto().SizeVT() + 2*shift.Pool.SizeVT() // the outcome has the pool and its difference
		if refusal := s.batchSizeRefusal(batchBytes); refusal != nil && s.HasRule(rules.LimitsFitLargeCustomers) {
			return nil, refusal
		}
		current, refusal := shift.amountBeforeMove(cmd.Product)
		if refusal != nil {
			return nil, refusal
		}
		if current+shift.gained <= shift.lost {
			return nil, refusals.BadInputf(
				"seats: pool %s has %d of %s and must keep at least one, so you can't move %d",
				shift.Name, current, cmd.Product, shift.lost-shift.gained)
		}
		next := current + shift.gained - shift.lost
		put := &fsmpb.PutPool{Pool: Resized(shift.Pool.Pool, cmd.Product, current, next, shift.Stock.GetUnits() != "")}
		if next < current {
			shrinking = append(shrinking, put)
		} else {
			growing = append(growing, put)
		}
	}
	return s.defineAllOrNone(func(s *State, batch *poolBatch) *fsmpb.Refusal {
		for _, put := range slices.Concat(shrinking, growing) { // the shrinking pools make room
			if refusal := batch.add(s, put, s.definePool); refusal != nil {
				return refusal
			}
		}
		return nil
	})
}

func (t *Tables) sumMovesByPool(moves []*fsmpb.SeatMove) ([]*poolShift, *fsmpb.Refusal) {
	var shifts []*poolShift
	shiftOf := func(p *pools.Pool) *poolShift {
		i := slices.IndexFunc(shifts, func(shift *poolShift) bool { return shift.Pool == p })
		if i < 0 {
			i = len(shifts)
			shifts = append(shifts, &poolShift{Pool: p})
		}
		return shifts[i]
	}
	for _, m := range moves {
		if err := plain.CheckRange("seats", m.GetSeats(), 1, signed.MaxQuantity); err != nil {
			return nil, refusals.BadInput(err)
		}
		to, refusal := t.poolAtRevision(m.To, m.ToRevision)
		if refusal != nil {
			return nil, refusal
		}
		if m.From != "" { // or else the seats are in no pool
			from, refusal := t.poolAtRevision(m.From, m.FromRevision)
			switch {
			case refusal != nil:
				return nil, refusal
			case from == to:
				return nil, refusals.BadInputf("to: seats can't be moved from a pool to itself")
			case from.Shared:
				return nil, refusals.BadInputf(
					"from: pool %s is shared, so it has no allocated seats to move", from.Name)
			case !slices.ContainsFunc(from.Contracts(), to.DrawsOn):
				return nil, refusals.BadInputf("to: seats can only move within a contract, "+
					"and pools %s and %s have no contract in common", from.Name, to.Name)
			}
			shiftOf(from).lost += m.Seats
		}
		shiftOf(to).gained += m.Seats
	}
	return shifts, nil
}

// poolAtRevision returns a pool if it has the expected revision (rule E4). 0 accepts any.
func (t *Tables) poolAtRevision(name string, expected uint64) (*pools.Pool, *fsmpb.Refusal) {
	p, refusal := t.FindPool(name)
	if refusal == nil && expected != 0 && expected != p.Revision {
		refusal = refusals.New(refusals.PoolChanged, "pool", name, "revision", p.Revision, "expected", expected)
	}
	return p, refusal
}

func (x *poolShift) amountBeforeMove(product string) (uint64, *fsmpb.Refusal) {
	units := x.Stock.GetUnits()
	entry := x.Product(product)
	switch {
	case units == product:
		return x.Size, nil
	case entry == nil:
		return 0, refusals.New(refusals.ProductNotInPool, "pool", x.Name, "product", product)
	case units != "":
		return 0, refusals.BadInputf("product: pool %s counts units of %s, so move units instead", x.Name, units)
	case x.GetFollow() && !x.Shared:
		// The size is the sum of all the pool's products, so count only what it has of this one.
		return lists.Sum(x.Contracts(), func(key string) uint64 { return x.PromiseIn(key, product) }), nil
	}
	return x.CapOf(entry), nil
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
		if entry.Name == product {
			entry.Cap = next
		} else if grows && (entry.Cap == 0 || entry.Cap > old.Size) {
			entry.Cap = old.Size // the other products must not grow with the pool
		}
	}
	return spec
}
