package seats

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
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
	// The most flexible pools come last, because they can make do with the seats that the others leave.
	flexibility := func(p *fsmpb.Pool) int {
		if takesTheRest(p) {
			return s.RaisedLimit(earlierMaxContracts, MaxMoreContracts+1)
		}
		return len(p.MoreContracts)
	}
	puts := slices.SortedFunc(slices.Values(cmd.Pools), func(a, b *fsmpb.PutPool) int {
		return cmp.Or(flexibility(a.Pool)-flexibility(b.Pool), cmp.Compare(a.Pool.Name, b.Pool.Name))
	})
	return s.defineAllOrNone(func(s *State, b *poolBatch) *fsmpb.Refusal { return s.storeUsingStandIns(b, puts) })
}

// takesTheRest reports whether a definition sets no size, and takes what its contracts have left (rule P11).
func takesTheRest(p *fsmpb.Pool) bool { return p.GetFollow() && p.Size == 0 }

// WithoutUnchanged drops the definitions that the stored pools plainly match. Storing one again could be refused, for
// example if its contract has ended. A pool stays if it takes the rest of a contract that another pool changes on.
func (t *Tables) WithoutUnchanged(puts []*fsmpb.PutPool) []*fsmpb.PutPool {
	unchanged, changedContracts := map[*fsmpb.PutPool]bool{}, map[string]bool{}
	for _, put := range puts {
		old := t.PoolDefinition(put.Pool.Name)
		unchanged[put] = old != nil && t.matches(old, put.Pool)
		if unchanged[put] {
			continue
		}
		next := &Pool{Pool: put.Pool}
		for _, key := range append(next.Contracts(), cmp.Or(old, next).Contracts()...) {
			changedContracts[key] = true
		}
	}

	isChanged := func(key string) bool { return changedContracts[key] }
	return slices.DeleteFunc(puts, func(put *fsmpb.PutPool) bool {
		return unchanged[put] && (!takesTheRest(put.Pool) || put.Pool.Shared ||
			!slices.ContainsFunc(t.PoolDefinition(put.Pool.Name).Contracts(), isChanged))
	})
}

// matches reports whether a pool is as a command defines it, apart from a size that follows its contracts.
func (t *Tables) matches(old *Pool, given *fsmpb.Pool) bool {
	spec, err := t.ValidPool(t.withFollowedSize(given))
	if err != nil {
		return false
	}
	if takesTheRest(given) {
		spec.Size = old.Size
	}
	spec.Follow, spec.Fixed = cmp.Or(spec.Follow, old.Follow), cmp.Or(spec.Fixed, old.Fixed)
	t.ResolveTrust(spec, old)
	return proto.Equal(spec, old.Pool)
}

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
	standIns := lists.Map(puts, s.standIn)
	originals := lists.Map(standIns, s.swapPool) // frees the 5 seats that B gives up
	batchBytes := 0
	for i, put := range puts {
		if old := originals[i]; old != nil {
			s.swapPool(old) // puts the original back, because the new definition is checked against it
			batchBytes += old.Proto().SizeVT()
		}
		if refusal := batch.add(s, put, s.storeBatchPool); refusal != nil {
			return addFacts(refusal, "definition", put.Pool.Name)
		}
		next, _ := s.PoolTable.Get(put.Pool.Name)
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
		if put.Create {
			active, _ := s.ActivatePool(&fsmpb.ActivatePool{Pool: put.Pool.Name, Active: true}) // the pool exists
			o.GetPool().Pool = active.(*fsmpb.Outcome_Pool).Pool.Pool
		}
	}
}

// swapPool stores and counts p in place of the pool with the same name, which it returns. It does nothing if p is nil.
func (s *State) swapPool(p *Pool) *Pool {
	if p == nil {
		return nil
	}
	stored, _ := s.PoolTable.Get(p.Name)
	s.countPool(store.Remove, stored)
	s.SetPool(store.Edit(p)) // SetPool modifies its argument, and a view may still be reading p
	s.countPool(store.Add, p)
	return stored
}

// poolBatch has the pools that one command has defined, and whose queues it has yet to serve.
type poolBatch struct {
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
	b.outcomes = append(b.outcomes, item)
	if before != nil {
		item.Before, item.After = store.Difference(before, s.PoolVersion(put.Pool.Name))
	}
	return item.Refusal
}

// standIn returns the stored pool without the allotments that the new definition is sure to give up, or nil for a new
// pool. It must not release more, because a pool may always keep what it has, even if the contract is overbooked (rule
// C4). If B's stand-in had only 3 seats, A could take 17, and B would still keep 5: 22 seats out of 20.
func (t *Tables) standIn(put *fsmpb.PutPool) *Pool {
	old, exists := t.PoolTable.Get(put.Pool.Name)
	definition, err := t.ValidPool(t.withFollowedSize(put.Pool))
	if !exists || err != nil || contracts.IsResourceContract(old.Contract) {
		return old // the pool has no seats to exchange, or the definition will be refused
	}
	next := &Pool{Pool: definition}
	reduced := store.Edit(old)
	reduced.Pool = store.Clone(old.Pool)
	// A shared stand-in releases all its seats, while its allotments still count against its site's quota.
	reduced.Shared = old.Shared || next.Shared || takesTheRest(put.Pool)
	if next.Site != old.Site {
		reduced.Site = "" // frees the quota of the site that the pool leaves
	}
	// Only with the same, unchanged contracts can keptStock predict which of them will supply the remaining seats.
	sameContracts := slices.Equal(old.Contracts(), next.Contracts()) ||
		old.HasContractsOf(next) && t.HasRule(rules.AllocationsIgnoreOrder)
	fillsInSameOrder := !reduced.Shared && sameContracts && !t.stockIsDue(old)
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
	maxDemand := t.maxDemands(next)
	fromEarlierContracts := map[string]uint64{} // seats by line
	for key, allotted := range old.allotments { // an iterator, in the order of the stock
		if !next.DrawsOn(key.contract) {
			continue // or else the stand-in could make room for another pool by shifting to this contract
		}
		stillNeeded := contracts.Excess(maxDemand(key), fromEarlierContracts[key.line])
		kept := &fsmpb.Allotment{Contract: key.contract, Line: key.line, N: min(allotted, stillNeeded)}
		stock.Allotments = append(stock.Allotments, kept)
		// Don't rely on a contract that has ended or is overbooked. The later contracts may have to replace its seats.
		c := t.ContractNamed(key.contract)
		line, _ := c.ProductLine(key.line)
		if fillsInSameOrder && !c.HasEnded(t.Now) && t.UseOfLine(key.contract, key.line).promised <= line.Quantity {
			fromEarlierContracts[key.line] += kept.N
		}
	}
	return stock
}

// maxDemands returns the most that a pool may want of each line that its contracts could allot to it.
func (t *Tables) maxDemands(p *Pool) func(contractLine) uint64 {
	units := map[contractLine]bool{}
	for _, c := range t.ContractsOfPool(p) {
		for _, product := range p.Products {
			if c != nil && c.Doc.Terms[product.Name].Uses != "" {
				units[contractLine{c.Key(), c.Doc.Terms[product.Name].Uses}] = true
			}
		}
	}
	return func(key contractLine) uint64 {
		// If one product of a pool costs units, all do (rule U2), so the whole pool can draw on their line.
		if units[key] {
			return p.MaxInUse()
		}
		if product := p.Product(key.line); product != nil && p.DrawsOn(key.contract) {
			return p.capOf(product)
		}
		return 0
	}
}

// MaxMoves is the maximum number of moves in one MoveSeats.
const MaxMoves = 100

type poolShift struct {
	*Pool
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
			return nil, badInput("seats: pool %s has %d of %s and must keep at least one, so you can't move %d",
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
	shiftOf := func(p *Pool) *poolShift {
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
				return nil, badInput("to: seats can't be moved from a pool to itself")
			case from.Shared:
				return nil, badInput("from: pool %s is shared, so it has no allocated seats to move", from.Name)
			case !slices.ContainsFunc(from.Contracts(), to.DrawsOn):
				return nil, badInput("to: seats can only move within a contract, "+
					"and pools %s and %s have no contract in common", from.Name, to.Name)
			}
			shiftOf(from).lost += m.Seats
		}
		shiftOf(to).gained += m.Seats
	}
	return shifts, nil
}

// poolAtRevision returns a pool if it has the expected revision (rule E4). 0 accepts any.
func (t *Tables) poolAtRevision(name string, expected uint64) (*Pool, *fsmpb.Refusal) {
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
		return 0, badInput("product: pool %s counts units of %s, so move units instead", x.Name, units)
	case x.GetFollow() && !x.Shared:
		// The size is the sum of all the pool's products, so count only what it has of this one.
		return lists.Sum(x.Contracts(), func(key string) uint64 { return x.PromiseIn(key, product) }), nil
	}
	return x.capOf(entry), nil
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

// PoolVersion returns a pool as the audit trail records it before and after a change, or nil if there is none.
func (t *Tables) PoolVersion(name string) *fsmpb.Version {
	p, ok := t.PoolTable.Get(name)
	if !ok {
		return nil
	}
	return &fsmpb.Version{Kind: &fsmpb.Version_Pool{Pool: &fsmpb.PoolRecord{Pool: p.Pool, Active: p.Active}}}
}
