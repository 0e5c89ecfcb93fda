package seats

import (
	"cmp"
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

// One command can redefine several pools, so that they exchange seats in one step. An allotment is what a pool has of
// one product (line) of a contract. An unshared pool "promises" its allotments, so no other pool can have them.

// maxBatchBytes limits the old and new pools of a PutPools, so that its audit row fits into a frame of a snapshot.
const maxBatchBytes = 512 << 10

// poolBatch has the pools that one command has defined, and whose queues it has yet to serve.
type poolBatch struct {
	outcomes []*fsmpb.Outcome
	serve    []func()
}

// add defines a pool with a function such as definePool.
func (b *poolBatch) add(
	s *State, put *fsmpb.PutPool, define func(*fsmpb.Outcome, *fsmpb.PutPool) func(),
) *fsmpb.Refusal {
	item := new(fsmpb.Outcome)
	before := s.PoolVersion(put.Pool.Name)
	s.Recorder.SwitchTo(item)
	b.serve = append(b.serve, define(item, put))
	b.outcomes = append(b.outcomes, item)
	if before != nil {
		item.Before, item.After = store.Difference(before, s.PoolVersion(put.Pool.Name))
	}
	return item.Refusal
}

// allOrNone defines several pools, or changes nothing. Whether a pool may grow depends on the changes before it, so
// define first runs on a copy of the state.
func (s *State) allOrNone(define func(*State, *poolBatch) *fsmpb.Refusal) (fsmpb.Result, *fsmpb.Refusal) {
	trial := s.fork()
	*trial.Current = *s.Current
	if refusal := define(trial, new(poolBatch)); refusal != nil {
		return nil, refusal
	}
	batchOutcome := s.Recorder.Out
	b := new(poolBatch)
	_ = define(s, b) // it has just succeeded on the copy
	// Serve the queues last. Otherwise a shared pool would take the seats before their new pool has them.
	for i, item := range b.outcomes {
		s.Recorder.SwitchTo(item)
		b.serve[i]()
	}
	// The offers are recorded in the last pool's outcome, because readers of a bulk look only at its items.
	s.ServeQueues()
	// Pools that follow their contracts are updated at the end of the command. If any are marked, keep recording
	// in the last pool's outcome.
	if len(s.FollowMarks) == 0 {
		s.Recorder.SwitchTo(batchOutcome)
	}
	return &fsmpb.Outcome_Bulk{Bulk: &fsmpb.BulkDone{Outcomes: b.outcomes}}, nil
}

// PutPools creates or changes all the pools of a command, or none (rule P12). If it refuses one of them, the fact
// "definition" names that pool.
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
	// A pool that has several contracts, or follows them, can do with the seats that the others leave.
	rank := func(put *fsmpb.PutPool) int {
		if takesTheRest(put.Pool) {
			return MaxMoreContracts + 1
		}
		return len(put.Pool.MoreContracts)
	}
	puts := slices.SortedFunc(slices.Values(cmd.Pools), func(a, b *fsmpb.PutPool) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Pool.Name, b.Pool.Name))
	})
	return s.allOrNone(func(s *State, b *poolBatch) *fsmpb.Refusal { return s.defineTogether(b, puts) })
}

// takesTheRest reports whether a definition leaves its size to its contracts (rule P11).
func takesTheRest(p *fsmpb.Pool) bool { return p.GetFollow() && p.Size == 0 }

// defineTogether defines pools that may exchange seats in any direction. Until it is a pool's turn, a stand-in holds
// only the seats that the pool is going to keep.
func (s *State) defineTogether(batch *poolBatch, puts []*fsmpb.PutPool) *fsmpb.Refusal {
	standIns := lists.Map(puts, s.standIn)
	originals := lists.Map(standIns, s.swapPool)
	size := 0
	for i, put := range puts {
		if old := originals[i]; old != nil {
			s.swapPool(old)
			size += old.Proto().SizeVT()
		}
		if refusal := batch.add(s, put, s.defineActive); refusal != nil {
			name := &fsmpb.Fact_Text{Text: put.Pool.Name}
			refusal.Facts = append(refusal.Facts, &fsmpb.Fact{Name: "definition", Value: name})
			return refusal
		}
		next, _ := s.PoolTable.Get(put.Pool.Name)
		size += next.Proto().SizeVT()
		if size > maxBatchBytes {
			refusal := refusals.New(refusals.Invalid, "limit", uint64(maxBatchBytes))
			refusal.Hint = fmt.Sprintf("pools: the old and new definitions exceed %d bytes, "+
				"so change fewer pools at a time", maxBatchBytes)
			return refusal
		}
	}
	return nil
}

// defineActive is definePool for any kind of pool, and activates a new one.
func (s *State) defineActive(o *fsmpb.Outcome, put *fsmpb.PutPool) (serve func()) {
	if contracts.IsOwn(put.Pool.Contract) || len(put.Pool.Seats) > 0 {
		// A resource pool shares no seats, so its queue needn't wait for the other pools.
		s.PutAnyPool(o, put)
		return func() {}
	}
	serveQueues := s.definePool(o, put)
	return func() {
		serveQueues()
		if put.Create {
			active, _ := s.ActivatePool(&fsmpb.ActivatePool{Pool: put.Pool.Name, Active: true}) // the pool exists
			o.GetPool().Pool = active.(*fsmpb.Outcome_Pool).Pool.Pool
		}
	}
}

// standIn returns a stored pool without the allotments that its new definition is sure to give up, or nil for a new
// pool. It must not release more, because definePool always lets a pool keep what it has (rule C4).
func (t *Tables) standIn(put *fsmpb.PutPool) *Pool {
	old, exists := t.PoolTable.Get(put.Pool.Name)
	spec, err := NormalPool(t.withFollowedSize(put.Pool))
	if !exists || err != nil || contracts.IsOwn(old.Contract) {
		return old
	}
	next := &Pool{Pool: spec}
	p := store.Edit(old)
	p.Pool = store.Clone(old.Pool)
	// As a shared pool, the stand-in promises nothing, but still counts against its site's quota.
	p.Shared = old.Shared || next.Shared || takesTheRest(put.Pool)
	if next.Site != old.Site {
		p.Site = ""
	}
	p.Stock = new(fsmpb.Stock)
	sameOrder := !p.Shared && slices.Equal(old.Contracts(), next.Contracts()) && !t.stockIsDue(old)
	covered := map[string]uint64{}
	for key, allotted := range old.allotments {
		keptSeats := min(allotted, contracts.Excess(t.maxDemandOn(next, key), covered[key.line]))
		kept := &fsmpb.Allotment{Contract: key.contract, Line: key.line, N: keptSeats}
		p.Stock.Allotments = append(p.Stock.Allotments, kept)
		if sameOrder && t.coversPromises(key) {
			covered[key.line] += keptSeats
		}
	}
	return p
}

// maxDemandOn returns the most that a pool's definition can ask of a contract's line.
func (t *Tables) maxDemandOn(p *Pool, line contractLine) (n uint64) {
	if !p.DrawsOn(line.contract) {
		return 0
	}
	for _, product := range p.Products {
		// All products of a pool cost the same units, even those that this contract lacks (rule U2).
		if t.ContractNamed(line.contract).Doc.Terms[product.Name].Uses == line.line {
			return p.MaxInUse()
		}
		if product.Name == line.line {
			n = p.capOf(product)
		}
	}
	return n
}

// coversPromises reports whether a contract's line grants all that pools promise of it.
func (t *Tables) coversPromises(key contractLine) bool {
	c := t.ContractNamed(key.contract)
	line, _ := c.ProductLine(key.line)
	return !c.HasEnded(t.Now) && t.ContractDraw(key.contract, key.line).promised <= line.Quantity
}

// swapPool exchanges a pool and its stand-in, and returns the one that was stored. p may be nil.
func (s *State) swapPool(p *Pool) *Pool {
	if p == nil {
		return nil
	}
	stored, _ := s.PoolTable.Get(p.Name)
	s.countPool(stored, -1)
	// SetPool writes to the row, which a view may still be reading.
	s.SetPool(store.Edit(p))
	s.countPool(p, 1)
	return stored
}
