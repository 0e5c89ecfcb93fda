package seats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// One command can redefine several pools, so that they exchange seats in one step. Suppose that pools A and B have 10
// seats each of a contract for 20, and are to have 15 and 5. A can't grow while B has its 10. So each pool is first
// replaced by a stand-in that has only the seats that it keeps: 10 for A, and 5 for B. Then the new definitions are
// stored one by one, and at the end the waiting requests are served.
//
// A contract's seats are normally set aside for one pool. A shared pool has none of its own, and uses what is left.
//
// For the audit trail, the command's outcome contains one outcome for each pool. s.Recorder writes changes to leases
// and queued requests into the outcome that it was last switched to:
//
//	step                  what it does                              recorded in the outcome of
//	poolBatch.add         stores A's definition, and then B's       A, and then B
//	poolBatch.finishAll   adjusts A's queue, and then B's           A, and then B
//	                      offers free seats to waiting requests     B, the last pool

// maxBatchBytes limits the old and new definitions in a PutPools. The command's audit entry contains them, and
// snapshots limit the size of an entry.
const maxBatchBytes = 512 << 10

// PutPools creates or changes all the pools of a command, or none (rule P12). If it refuses one of them, the refusal's
// fact "definition" names that pool.
func (s *State) PutPools(cmd *fsmpb.PutPools) (fsmpb.Result, *fsmpb.Refusal) {
	if err := plain.CheckRange("pools", uint64(len(cmd.Pools)), 1, plain.MaxPoolsAtOnce); err != nil {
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
	// The most flexible pools come last, because they can make do with the seats that the others leave.
	puts := slices.SortedFunc(slices.Values(cmd.Pools), func(a, b *fsmpb.PutPool) int {
		byFlexibility := cmp.Compare(poolFlexibility(a.Pool), poolFlexibility(b.Pool))
		return cmp.Or(byFlexibility, cmp.Compare(a.Pool.Name, b.Pool.Name))
	})
	return s.defineAllOrNone(func(s *State, b *poolBatch) *fsmpb.Refusal { return s.storeUsingStandIns(b, puts) })
}

// poolFlexibility ranks a definition by the number of contracts that can supply its seats. A pool that accepts any size
// ranks highest.
func poolFlexibility(p *fsmpb.Pool) int {
	if takesTheRest(p) {
		return MaxMoreContracts + 1
	}
	return len(p.MoreContracts)
}

// takesTheRest reports whether a definition sets no size, and takes what its contracts have left (rule P11).
func takesTheRest(p *fsmpb.Pool) bool { return p.GetFollow() && p.Size == 0 }

// defineAllOrNone defines several pools, or changes nothing. Whether a pool may grow depends on the changes before it,
// so storeAll first runs on a copy of the state.
func (s *State) defineAllOrNone(storeAll func(*State, *poolBatch) *fsmpb.Refusal) (fsmpb.Result, *fsmpb.Refusal) {
	trial := s.fork()
	*trial.Current = *s.Current // the copy runs the same command
	if refusal := storeAll(trial, new(poolBatch)); refusal != nil {
		return nil, refusal
	}
	batchOutcome := s.Recorder.Outcome
	batch := new(poolBatch)
	_ = storeAll(s, batch) // it has just succeeded on the copy
	// Serve the queues last. Otherwise a shared pool would take the seats before their new pool has them.
	batch.finishAll(s)
	// Pools that take their size from their contracts may still need resizing (FollowMarks), which happens at the end
	// of the command. Reports look for changed leases only in the pools' outcomes, so in that case the recorder stays
	// on B's outcome for the rest of the command.
	if len(s.FollowMarks) == 0 {
		s.Recorder.SwitchTo(batchOutcome)
	}
	return &fsmpb.Outcome_Bulk{Bulk: &fsmpb.BulkDone{Outcomes: batch.outcomes}}, nil
}

// storeUsingStandIns stores the definitions of pools that may exchange seats in any direction. Until it is a pool's
// turn, a stand-in holds only the seats that the pool is going to keep.
func (s *State) storeUsingStandIns(batch *poolBatch, puts []*fsmpb.PutPool) *fsmpb.Refusal {
	standIns := lists.Map(puts, s.standIn)
	// Store all the stand-ins, which frees the 5 seats that B gives up. For a new pool, both the stand-in and the
	// original are nil.
	originals := make([]*Pool, len(puts))
	for i, standIn := range standIns {
		originals[i] = s.swapPool(standIn)
	}
	batchBytes := 0
	for i, put := range puts {
		if old := originals[i]; old != nil {
			s.swapPool(old) // puts the original back, because the new definition is checked against it
			batchBytes += old.Proto().SizeVT()
		}
		if refusal := batch.add(s, put, s.storeBatchPool); refusal != nil {
			name := &fsmpb.Fact_Text{Text: put.Pool.Name}
			refusal.Facts = append(refusal.Facts, &fsmpb.Fact{Name: "definition", Value: name})
			return refusal
		}
		next, _ := s.PoolTable.Get(put.Pool.Name)
		batchBytes += next.Proto().SizeVT()
		if batchBytes > maxBatchBytes {
			refusal := refusals.New(refusals.Invalid, "limit", uint64(maxBatchBytes))
			refusal.Hint = fmt.Sprintf("pools: the old and new definitions exceed %d bytes, "+
				"so change fewer pools at a time", maxBatchBytes)
			return refusal
		}
	}
	return nil
}

// storeBatchPool stores the definition of any kind of pool. It returns the pool's entry for poolBatch.finishers, which
// also activates the pool if it is new.
func (s *State) storeBatchPool(o *fsmpb.Outcome, put *fsmpb.PutPool) (finish func()) {
	if contracts.IsResourceContract(put.Pool.Contract) || len(put.Pool.Seats) > 0 {
		// A pool of resources, such as test rigs, exchanges no seats. So define it as if it were not in a batch, which
		// leaves nothing to finish.
		s.PutAnyPool(o, put)
		return func() {}
	}
	adjustQueue := s.definePool(o, put)
	return func() {
		adjustQueue()
		if put.Create {
			active, _ := s.ActivatePool(&fsmpb.ActivatePool{Pool: put.Pool.Name, Active: true}) // the pool exists
			activated := active.(*fsmpb.Outcome_Pool).Pool
			o.GetPool().Pool = activated.Pool // the outcome must show the pool as active
		}
	}
}

// swapPool stores p in place of the pool with the same name, and returns the replaced pool. It updates the counts of
// the seats that are set aside in each contract. It does nothing if p is nil.
func (s *State) swapPool(p *Pool) *Pool {
	if p == nil {
		return nil
	}
	stored, _ := s.PoolTable.Get(p.Name)
	s.countPool(stored, -1)
	// Store a copy, because SetPool modifies its argument, and a view of the state may still be reading p.
	s.SetPool(store.Edit(p))
	s.countPool(p, 1)
	return stored
}

// poolBatch has the pools that one command has defined, and whose queues it has yet to serve.
type poolBatch struct {
	outcomes []*fsmpb.Outcome
	// finishers has a function for each pool, which adjusts its queue to the new definition and completes its outcome.
	finishers []func()
}

// add calls storeOne, such as storeBatchPool, and records the changes in a new outcome for that pool. storeOne returns
// the work that must wait until all pools are stored, which add keeps for finishAll.
func (b *poolBatch) add(
	s *State, put *fsmpb.PutPool, storeOne func(*fsmpb.Outcome, *fsmpb.PutPool) func(),
) *fsmpb.Refusal {
	item := new(fsmpb.Outcome)
	before := s.PoolVersion(put.Pool.Name)
	s.Recorder.SwitchTo(item) // changes to leases and tickets are now recorded in item
	finish := storeOne(item, put)
	b.finishers = append(b.finishers, finish)
	b.outcomes = append(b.outcomes, item)
	if before != nil {
		item.Before, item.After = store.Difference(before, s.PoolVersion(put.Pool.Name))
	}
	return item.Refusal
}

// finishAll adjusts the queues to the new definitions, and offers free seats to waiting requests. It records the
// offers in the last pool's outcome, because readers of a bulk command look only at the outcomes of its items.
func (b *poolBatch) finishAll(s *State) {
	for i, item := range b.outcomes {
		s.Recorder.SwitchTo(item)
		b.finishers[i]()
	}
	s.ServeQueues()
}

// One command can redefine several pools. Suppose that pools A and B have 10 seats each of a contract for 20, and are
// to have 15 and 5. A can't grow while B has its 10. So each pool is first replaced by a stand-in with only the seats
// that it will keep: 10 for A, and 5 for B. Then, pool by pool, the original is put back and redefined.
//
// A stand-in must not release too much. A pool may always keep seats that its original has, even if the contract is
// overbooked (rule C4). If B's stand-in had only 3, A could take 17, and B would still keep 5: 22 seats out of 20.
//
// An allotment is what a pool has of one product (line) of a contract, and a pool's Stock lists its allotments. They
// are normally promised to the pool, so no other pool can have them. A shared pool has no promise, and uses what is
// left.

// standIn returns a copy of the stored pool without the allotments that the new definition is sure to give up. If there
// is nothing to release, it returns the stored pool itself, which is nil for a new pool. For pool B, old has 10 seats,
// next asks for 5, and the stand-in, reduced, keeps 5.
func (t *Tables) standIn(put *fsmpb.PutPool) *Pool {
	old, exists := t.PoolTable.Get(put.Pool.Name)
	// A definition may omit its size, to take what its contracts have left. withFollowedSize fills that size in.
	definition, err := NormalisePool(t.withFollowedSize(put.Pool))
	if !exists || err != nil || contracts.IsResourceContract(old.Contract) {
		// A new pool has no seats yet, an invalid definition will be refused, and a resource pool shares no seats.
		return old
	}
	next := &Pool{Pool: definition}
	reduced := store.Edit(old)
	reduced.Pool = store.Clone(old.Pool)
	// Marking the stand-in as shared releases all its seats to other pools, while its allotments still count against
	// its site's quota. That is right if the pool had no promise, will have none, or will take only what the others
	// leave.
	reduced.Shared = old.Shared || next.Shared || takesTheRest(put.Pool)
	if next.Site != old.Site {
		reduced.Site = "" // frees the quota of the site that the pool leaves
	}
	allotmentsAreCurrent := !t.stockIsDue(old) // no change of its contracts is waiting to be applied
	// Only with the same, unchanged contracts can keptStock predict which of them will supply the remaining seats.
	fillsInSameOrder := !reduced.Shared && slices.Equal(old.Contracts(), next.Contracts()) && allotmentsAreCurrent
	reduced.Stock = t.keptStock(old, next, fillsInSameOrder)
	return reduced
}

// keptStock returns the allotments of old, each reduced to the most that the definition next may need of it.
//
// An unshared pool takes seats from its contracts in order. fillsInSameOrder says that next will do so as old did, so a
// later contract supplies only what the earlier ones don't. For example, a pool with 10 + 10 seats from two contracts
// that shrinks to 12 keeps 10 + 2. Otherwise either contract may be needed in full, and the pool keeps 10 + 10.
func (t *Tables) keptStock(old, next *Pool, fillsInSameOrder bool) *fsmpb.Stock {
	stock := new(fsmpb.Stock)
	fromEarlierContracts := map[string]uint64{} // seats by line
	for key, allotted := range old.allotments { // an iterator, in the order of the stock
		stillNeeded := contracts.Excess(t.maxDemandOn(next, key), fromEarlierContracts[key.line])
		kept := &fsmpb.Allotment{Contract: key.contract, Line: key.line, N: min(allotted, stillNeeded)}
		stock.Allotments = append(stock.Allotments, kept)
		// Don't rely on a contract that has ended or is overbooked. The later contracts may have to replace its seats.
		if fillsInSameOrder && t.coversPromises(key) {
			fromEarlierContracts[key.line] += kept.N
		}
	}
	return stock
}

// maxDemandOn returns the most that a pool's definition can ask of a contract's line.
func (t *Tables) maxDemandOn(p *Pool, key contractLine) (n uint64) {
	if !p.DrawsOn(key.contract) {
		return 0
	}
	for _, product := range p.Products {
		// The line may hold units, such as "credits", with which seats of this product are paid. If one product of a
		// pool costs credits, all do (rule U2), so the whole pool can draw on the line.
		if t.ContractNamed(key.contract).Doc.Terms[product.Name].Uses == key.line {
			return p.MaxInUse()
		}
		if product.Name == key.line {
			n = p.capOf(product)
		}
	}
	return n
}

// coversPromises reports whether a contract has not ended, and its line has all the seats that are promised to pools.
func (t *Tables) coversPromises(key contractLine) bool {
	c := t.ContractNamed(key.contract)
	line, _ := c.ProductLine(key.line)
	return !c.HasEnded(t.Now) && t.UseOfLine(key.contract, key.line).promised <= line.Quantity
}

// This part moves seats of a product between pools, by changing the pools' definitions. A pool's size limits all of its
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
