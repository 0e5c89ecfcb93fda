package seats

import (
	"fmt"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// Tables holds the tables of package queue and of those below it. Its methods decide requests, and answer the queries
// that depend on such decisions.
type Tables struct {
	queue.Tables

	endingPools store.Ordered[string, struct{}] // the pools that have ended but still have leases or tickets
}

// Each visits all tables and indexes, beginning with the embedded ones.
func (t *Tables) Each(visit func(store.Named)) {
	t.Tables.Each(visit)
	visit(store.DerivedMap("endingPools", &t.endingPools))
}

// State applies commands to the tables. It is not safe for concurrent use.
type State struct {
	*Tables
	*base.Current
	marks
	FollowMarks []FollowMark   // empty between commands
	Recorder    ChangeRecorder // what the current command does to seats; not replicated
	OfferWaits  []int64        // the milliseconds waited for each offer of the log entry; not replicated
	postponed   *postponedWork // set only within PostponeQueues
}

// NewState returns the State through which the current command changes t.
func NewState(t *Tables, current *base.Current) *State {
	return &State{Tables: t, Current: current, marks: marks{tables: t}}
}

// fork returns a copy of the state on which to try something out. It has no current command.
func (s *State) fork() *State {
	t := *s.Tables
	t.Detach(t.Each)
	return NewState(&t, new(base.Current))
}

func (s *State) contracts() *contracts.State { return s.ContractState(s.Current) }

func (s *State) groups() *groups.State { return s.GroupState(s.Current) }

func (s *State) pools() *pools.State { return s.PoolState(s.Current) }

func (s *State) usage() *usage.State { return s.UsageState(s.Current) }

func (s *State) leases() *leases.State { return s.LeaseState(s.Current) }

func (s *State) queue() *queue.State { return s.QueueState(s.Current) }

// LoadPool adds a pool from a snapshot. Its contracts must be loaded already.
func (s *State) LoadPool(r *fsmpb.PoolRecord) error {
	p, err := s.PoolFromProto(r)
	if err == nil {
		s.addPool(p)
	}
	return err
}

// LoadLease adds a lease from a snapshot. Its pool must be loaded already.
func (s *State) LoadLease(r *fsmpb.LeaseRecord) error {
	p, err := s.PoolOfRecord("lease", r.Id, r.Pool)
	if err != nil {
		return err
	}
	if len(r.Holder) != leases.HandleHashSize {
		return store.Damaged(fmt.Errorf("the holder of lease %d has %d bytes", r.Id, len(r.Holder)))
	}
	if r.Count == 0 && r.Project == "" {
		return store.Damaged(fmt.Errorf("lease %d has neither seats nor a project", r.Id))
	}
	l := leases.LeaseFromProto(r, p)
	s.LeaseTable.Set(&s.Checksum, l.ID, l)
	s.CountLease(p, l)
	return nil
}

// CountLease adds a loaded lease to the indexes and seat counts.
func (t *Tables) CountLease(p *pools.Pool, l *leases.Lease) {
	t.IndexLease(store.Add, l)
	t.FollowLease(store.Add, l)
	if l.Held.Count > 0 { // LoadHolding counts a shared seat
		t.AddUse(p, l.Product, l.UseDelta())
	}
}

// LoadHolding adds a holding of any kind from a snapshot. Its pool must be loaded already.
func (s *State) LoadHolding(r *fsmpb.ProjectRecord) error {
	p, err := s.PoolOfRecord("project", r.Project, r.Pool)
	if err != nil {
		return err
	}
	holding := &leases.Holding{
		Pool: r.Pool, Project: r.Project, Product: r.Product, Connections: r.Connections, SinceMs: r.SinceMs,
		User: r.User, Machine: r.Machine, SeatsPerSession: r.Count, Number: r.Number, Borrow: r.Borrow,
	}
	if holding.Borrow == 0 {
		holding.Held = pools.NewSeatCount(max(r.Count, 1), r.Reserved, r.Reservation, r.Charge)
	} else if s.BorrowUnder(holding) == nil {
		return store.Damaged(fmt.Errorf("a seat of pool %s shares an unknown lease %d", p.Name, holding.Borrow))
	}
	s.leases().SetHolding(holding)
	s.FollowHolding(store.Add, holding)
	s.AddUse(p, holding.Product, holding.Held.TakenDelta())
	return nil
}
