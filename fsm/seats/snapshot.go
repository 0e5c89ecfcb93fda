package seats

import (
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
)

// LoadPool adds a pool from a snapshot. Its contracts must be loaded already.
func (s *State) LoadPool(r *fsmpb.PoolRecord) error {
	p := &Pool{
		Pool:          r.Pool,
		ID:            r.Id,
		Active:        r.Active,
		Ended:         r.Ended,
		CreatedMs:     r.CreatedMs,
		Deleting:      r.Deleting,
		Revision:      r.Revision,
		Stock:         r.Stock,
		Monitoring:    r.Watch,
		Oversized:     r.Oversized,
		privateGroups: r.PrivateGroups,
	}
	if _, ok := s.ContractTable.Get(p.GetContract()); !ok {
		return store.Damaged(fmt.Errorf("pool %q of an unknown contract %q", p.GetName(), p.GetContract()))
	}
	// A pool with several contracts needs a stock, which divides its size among them.
	for _, key := range p.MoreContracts {
		if _, ok := s.ContractTable.Get(key); !ok || p.Stock == nil {
			return store.Damaged(fmt.Errorf("pool %q of an unknown contract %q, or without a stock", p.Name, key))
		}
	}
	if _, ok := s.PoolTable.Get(p.Name); ok {
		return store.Damaged(fmt.Errorf("pool %s appears twice", p.Name))
	}
	idTaken := s.UseOf(p) != nil // every stored pool has seat counts under its id
	neverIssued := p.ID == 0 || p.ID > s.Counters.LastPool
	if idTaken || neverIssued {
		return store.Damaged(fmt.Errorf("pool %s has the number %d, which is 0 or already in use", p.Name, p.ID))
	}
	s.SetPool(p)
	s.indexPool(p)
	return nil
}

// PoolOfRecord returns the pool that a snapshot's record names. what and id identify the record in the error.
func (s *State) PoolOfRecord(what string, id any, pool string) (*Pool, error) {
	p, ok := s.PoolTable.Get(pool)
	if !ok {
		return nil, store.Damaged(fmt.Errorf("%s %v of an unknown pool %q", what, id, pool))
	}
	return p, nil
}

// LoadLease adds a lease from a snapshot. Its pool must be loaded already.
func (s *State) LoadLease(r *fsmpb.LeaseRecord) error {
	p, err := s.PoolOfRecord("lease", r.Id, r.Pool)
	if err != nil {
		return err
	}
	if len(r.Holder) != HandleHashSize {
		return store.Damaged(fmt.Errorf("the holder of lease %d has %d bytes", r.Id, len(r.Holder)))
	}
	if r.Count == 0 && r.Project == "" {
		return store.Damaged(fmt.Errorf("lease %d has neither seats nor a project", r.Id))
	}
	l := leaseFromProto(r, p)
	s.LeaseTable.Set(&s.Checksum, l.ID, l)
	s.CountLease(p, l)
	return nil
}

// CountLease adds a loaded lease to the indexes and seat counts.
func (t *Tables) CountLease(p *Pool, l *Lease) {
	t.indexLease(store.Add, l)
	// A lease that shares a seat holds none itself. LoadHolding counts the shared seat.
	if l.Held.Count > 0 {
		t.addUse(p, l.Product, l.useDelta())
	}
}

// LoadHolding adds a holding from a snapshot. A holding has the seats that the leases of one project, person or host
// share. All three kinds are stored as a ProjectRecord. Its pool must be loaded already.
func (s *State) LoadHolding(r *fsmpb.ProjectRecord) error {
	p, err := s.PoolOfRecord("project", r.Project, r.Pool)
	if err != nil {
		return err
	}
	holding := holdingFromProto(r)
	s.setHolding(holding)
	s.addUse(p, holding.Product, holding.Held.takenDelta())
	return nil
}

// LoadTicket adds a ticket from a snapshot. All its pools must be loaded already.
func (s *State) LoadTicket(r *fsmpb.TicketRecord) error {
	p, err := s.PoolOfRecord("ticket", r.Id, r.GetAsk().GetPool())
	if err != nil {
		return err
	}
	// Until it is offered a seat, a ticket can also wait in the queues of other pools, whose ids it lists in order.
	for i, id := range r.OtherPools {
		_, exists := s.PoolUses.Get(id)
		ascending := i == 0 || id > r.OtherPools[i-1]
		if !exists || r.Offered || id == p.ID || !ascending {
			return store.Damaged(fmt.Errorf("ticket %d can't wait in pool %d", r.Id, id))
		}
	}
	t := ticketFromProto(r, p)
	s.TicketTable.Set(&s.Checksum, t.ID, t)
	s.reindexTicket(p, nil, t)
	s.addUse(p, t.Ask.Product, t.useDelta())
	return nil
}

// LoadPace adds from a snapshot how fast a pool's queue moves, from which waits are estimated. The pool must be loaded
// already.
func (s *State) LoadPace(r *fsmpb.PaceRecord) error {
	if _, ok := s.PoolUses.Get(r.Pool); !ok {
		return store.Damaged(fmt.Errorf("the pace of an unknown pool %d", r.Pool))
	}
	s.setPace(r)
	return nil
}
