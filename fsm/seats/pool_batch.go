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
