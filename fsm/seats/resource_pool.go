package seats

import (
	"errors"
	"fmt"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file defines resource pools. A resource pool hands out things that the organisation owns, such as test rigs,
// instead of a vendor's seats. Every pool needs a contract, so a resource pool gets a built-in, unsigned one
// (contracts.NewResourceContract).
//
// A monitored pool, which mirrors another license server, has a built-in contract too. Changes to its definition
// therefore take the same path.

// MaxSharedResources is the size of the largest resource pool. It is limited because a lease lists the number of each
// of its seats.
const MaxSharedResources = plain.MaxSharedResources

// PutAnyPool creates or changes a pool of a vendor's seats, or a resource pool.
func (s *State) PutAnyPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	supportsResourcePools := s.HasRule(rules.VendorsAreMany)
	switch {
	case cmd.Pool.GetFollow() && contracts.IsResourceContract(cmd.Pool.Contract):
		o.Refusal = refusals.BadInput(errors.New("follow: this pool has no vendor's contract; give it a size"))
	case supportsResourcePools && contracts.IsResourceContract(cmd.Pool.GetContract()):
		s.putResourcePool(o, cmd)
	case len(cmd.Pool.GetSeats()) > 0:
		o.Refusal = refusals.BadInput(errors.New("seats: only a resource pool can list its seats, " +
			"and this pool has a vendor's contract"))
	default:
		s.putPool(o, cmd)
	}
}

// putResourcePool creates or changes a resource pool together with its built-in contract. A new pool is
// active at once.
func (s *State) putResourcePool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	spec, err := NormalisePool(cmd.Pool)
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	stored, exists := s.PoolTable.Get(cmd.Pool.Name)
	changesMonitoredPool := exists && stored.Monitoring != nil && !cmd.Create
	if changesMonitoredPool {
		err = checkMonitoredDefinition(stored, spec)
	} else {
		err = checkResourcePool(spec)
	}
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	cmd, o.Refusal = s.withAllResources(cmd) // completes the list of seats from the stored pool
	if o.Refusal != nil {
		return
	}
	// putPool checks the pool against its contract. So store the contract first, and undo that if putPool refuses.
	old, _ := s.ContractTable.Get(spec.Contract)
	next := builtInContractOf(spec)
	s.swapContract(old, next)
	s.putPool(o, cmd)
	switch {
	case o.Refusal != nil:
		s.swapContract(next, old)
	case cmd.Create:
		o.Result, o.Refusal = s.ActivatePool(&fsmpb.ActivatePool{Pool: spec.Name, Active: true})
	case changesMonitoredPool && s.PoolHasEnded(stored):
		// The pool had ended before this change, and so had the leases that mirror the other server's checkouts. Mark
		// its data as out of date, or it would look as if no seats were in use there.
		s.MarkPoolStale(s.PoolByID(stored.ID))
		o.GetPool().Pool = s.PoolByID(stored.ID).Proto()
	}
}

func builtInContractOf(p *fsmpb.Pool) *contracts.Contract {
	return contracts.NewResourceContract(&fsmpb.OwnSeats{Pool: p.Name, Product: p.Products[0].Name, Seats: p.Size})
}

// checkBuiltInContractAndProduct checks that a definition has only its built-in contract, and exactly one product.
func checkBuiltInContractAndProduct(p *fsmpb.Pool) error {
	switch {
	case p.Contract != contracts.ResourceContractKey(p.Name) || len(p.MoreContracts) > 0:
		return fmt.Errorf("contract: resource pool %s can only use its built-in contract %s",
			p.Name, contracts.ResourceContractKey(p.Name))
	case len(p.Products) != 1:
		return errors.New("products: a resource pool has exactly one product; create a separate pool for each product")
	}
	return nil
}

// checkMonitoredDefinition checks p, the new definition of a stored monitored pool.
func checkMonitoredDefinition(stored *Pool, p *fsmpb.Pool) error {
	if err := checkBuiltInContractAndProduct(p); err != nil {
		return err
	}
	if hasStandby(p.Products[0]) {
		return errors.New("standby: a monitored pool can't have standby seats, because another server grants its seats")
	}
	return checkMonitoredChange(stored, p)
}

func checkResourcePool(p *fsmpb.Pool) error {
	if err := checkBuiltInContractAndProduct(p); err != nil {
		return err
	}
	product := p.Products[0]
	setsIdleAfter := p.IdleAfter+product.IdleAfter != 0 // on the pool or on its product
	switch {
	case hasStandby(product):
		return errors.New("standby: a resource pool can't have standby seats, " +
			"because licet doesn't know which resources a site can reach")
	case product.Seat != "" || setsIdleAfter:
		return errors.New("seat, idle_after: a resource pool can't set these, because a job has its resource " +
			"to itself until it finishes")
	}
	return plain.CheckRange("size", p.Size, 1, MaxSharedResources)
}

// swapContract replaces a contract's row without any effect on its pools. old is nil to create the row, and next is
// nil to delete it.
func (s *State) swapContract(old, next *contracts.Contract) {
	if old != nil {
		s.IndexContract(store.Remove, old)
	}
	if next == nil {
		s.ContractTable.Delete(&s.Checksum, old.Key())
		return
	}
	s.ContractTable.Set(&s.Checksum, next.Key(), next)
	s.IndexContract(store.Add, next)
}

// dropBuiltInContract deletes the contract of a deleted resource pool, and the contract's usage meters, since no vendor
// bills for them. It does nothing if p still exists, or has a vendor's contract.
func (s *State) dropBuiltInContract(p *Pool) {
	if _, exists := s.PoolTable.Get(p.Name); !exists && contracts.IsResourceContract(p.Contract) {
		c, _ := s.ContractTable.Get(p.Contract)
		s.swapContract(c, nil)
		store.DeleteWithPrefix(&s.Checksum, s.MeterTable, store.NameKey(p.Contract, ""))
	}
}
