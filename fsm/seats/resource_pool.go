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

// In names, "own" refers to resources that the organisation owns, as opposed to a vendor's seats. Their pool has a
// built-in, unsigned contract. So does a monitored pool, which mirrors another license server.

// MaxSharedResources is the size of the largest resource pool, which is a pool of shared resources such as test rigs.
// It is limited because a lease lists the number of each of its seats.
const MaxSharedResources = plain.MaxSharedResources

// ownContractOf returns the built-in contract that covers a resource pool.
func ownContractOf(p *fsmpb.Pool) *contracts.Contract {
	return contracts.NewOwnContract(&fsmpb.OwnSeats{Pool: p.Name, Product: p.Products[0].Name, Seats: p.Size})
}

// checkResourcePool checks the definition of a pool without a vendor. If p changes a monitored pool, monitored is that
// pool as it is stored. Otherwise monitored is nil.
func checkResourcePool(p *fsmpb.Pool, monitored *Pool) error {
	switch {
	case p.Contract != contracts.OwnContract(p.Name) || len(p.MoreContracts) > 0:
		return fmt.Errorf("contract: resource pool %s can only use its built-in contract %s",
			p.Name, contracts.OwnContract(p.Name))
	case len(p.Products) != 1:
		return errors.New("products: a resource pool has exactly one product; create a separate pool for each product")
	case hasStandby(p.Products[0]) && monitored != nil:
		return errors.New("standby: a monitored pool can't have standby seats, because another server grants its seats")
	case hasStandby(p.Products[0]):
		return errors.New("standby: a resource pool can't have standby seats, " +
			"because licet doesn't know which resources a site can reach")
	case monitored != nil:
		return checkMonitoredChange(monitored, p)
	case p.Products[0].Seat != "" || p.IdleAfter+p.Products[0].IdleAfter != 0:
		return errors.New("seat, idle_after: a resource pool can't set these, because a job has its resource " +
			"to itself until it finishes")
	}
	return plain.CheckRange("size", p.Size, 1, MaxSharedResources)
}

// PutAnyPool creates or changes a pool of a vendor's seats, or a resource pool.
func (s *State) PutAnyPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	switch {
	case cmd.Pool.GetFollow() && contracts.IsOwn(cmd.Pool.Contract):
		o.Refusal = refusals.BadInput(errors.New("follow: this pool has no vendor's contract; give it a size"))
	case s.Follows(rules.VendorsAreMany) && contracts.IsOwn(cmd.Pool.GetContract()):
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
	var monitored *Pool
	if p, ok := s.PoolTable.Get(cmd.Pool.Name); ok && p.Monitoring != nil && !cmd.Create {
		monitored = p
	}
	spec, err := NormalPool(cmd.Pool)
	if err == nil {
		err = checkResourcePool(spec, monitored)
	}
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	cmd, o.Refusal = s.withAllSeats(cmd)
	if o.Refusal != nil {
		return
	}
	// putPool checks the pool against its contract. So store the contract first, and undo that if putPool refuses.
	old, _ := s.ContractTable.Get(spec.Contract)
	next := ownContractOf(spec)
	s.swapContract(old, next)
	s.putPool(o, cmd)
	switch {
	case o.Refusal != nil:
		s.swapContract(next, old)
	case cmd.Create:
		o.Result, o.Refusal = s.ActivatePool(&fsmpb.ActivatePool{Pool: spec.Name, Active: true})
	case monitored != nil && s.PoolHasEnded(monitored):
		// The pool had ended before this change, and so had the leases that mirror the other server's checkouts. Mark
		// its data as out of date, or it would look as if no seats were in use there.
		s.MarkPoolStale(s.PoolByID(monitored.ID))
		o.GetPool().Pool = s.PoolByID(monitored.ID).Proto()
	}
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

// dropOwnContract deletes the contract of a deleted resource pool, and the contract's usage meters, since no vendor
// bills for them. It does nothing if p still exists, or has a vendor's contract.
func (s *State) dropOwnContract(p *Pool) {
	if _, exists := s.PoolTable.Get(p.Name); !exists && contracts.IsOwn(p.Contract) {
		c, _ := s.ContractTable.Get(p.Contract)
		s.swapContract(c, nil)
		store.DeleteWithPrefix(&s.Checksum, s.MeterTable, store.NameKey(p.Contract, ""))
	}
}
