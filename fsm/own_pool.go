package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
)

// MaxOwnSeats is the size of the largest pool of own seats. A lease lists the number of each of its
// seats.
const MaxOwnSeats = plain.MaxOwnSeats

// OwnContract returns the key of the contract behind a pool of the company's own seats (rule V4).
func OwnContract(pool string) string { return contractKey(OwnVendor, pool) }

// IsOwn reports whether a contract's key stands for the company's own seats.
func IsOwn(contract string) bool { return VendorOf(contract) == OwnVendor }

// ownContract builds the unsigned contract that lets a pool of own seats work like any other. It
// has no binding, so its seats prove nothing.
func ownContract(x *fsmpb.OwnSeats) *Contract {
	return &Contract{Vendor: OwnVendor, key: OwnContract(x.Pool), own: x, Doc: &signed.Contract{
		ID: x.Pool, Revision: 1, Customer: OwnVendor, Start: time.Unix(0, 0).UTC(), Expiry: signed.Never,
		Products: map[string]signed.Product{x.Product: {Model: signed.Floating, Quantity: x.Seats}},
	}}
}

func ownContractOf(p *fsmpb.Pool) *Contract {
	return ownContract(&fsmpb.OwnSeats{Pool: p.Name, Product: p.Products[0].Name, Seats: p.Size})
}

// checkBought validates the key of a contract that must come from a vendor.
func checkBought(key string) error {
	if err := signed.CheckContractName("contract", key); err != nil || !IsOwn(key) {
		return err
	}
	return fmt.Errorf("contract: %s belongs to a resource pool, and can't be used anywhere else", key)
}

// checkOwnPool checks the definition of a pool without a vendor. watched is the pool so far if it is watched, or nil.
func checkOwnPool(p *fsmpb.Pool, watched *Pool) error {
	switch {
	case p.Contract != OwnContract(p.Name) || len(p.MoreContracts) > 0:
		return fmt.Errorf("contract: resource pool %s can only use its built-in contract %s",
			p.Name, OwnContract(p.Name))
	case len(p.Products) != 1:
		return errors.New("products: a resource pool has exactly one product; create a separate pool for each product")
	case watched != nil:
		return checkWatchedChange(watched, p)
	case p.Products[0].Seat != "" || p.IdleAfter+p.Products[0].IdleAfter != 0:
		return errors.New("seat, idle_after: a resource pool can't set these, because a job has its resource " +
			"to itself until it finishes")
	}
	return between("size", p.Size, 1, MaxOwnSeats)
}

// putAnyPool creates or changes a pool of a vendor's seats, or of the company's own.
func (s *State) putAnyPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	switch {
	case s.follows(VendorsAreMany) && IsOwn(cmd.Pool.GetContract()):
		s.putOwnPool(o, cmd)
	case len(cmd.Pool.GetSeats()) > 0:
		o.Refusal = invalid(errors.New("seats: only a resource pool can list its seats, " +
			"and this pool has a vendor's contract"))
	default:
		s.putPool(o, cmd)
	}
}

// putOwnPool creates or changes a pool of own seats, and makes its contract fit. A new one is
// active at once.
func (s *State) putOwnPool(o *fsmpb.Outcome, cmd *fsmpb.PutPool) {
	var watched *Pool
	if p, ok := s.pools.get(cmd.Pool.Name); ok && p.Watch != nil && !cmd.Create {
		watched = p
	}
	spec, err := normalPool(cmd.Pool)
	if err == nil {
		err = checkOwnPool(spec, watched)
	}
	if err != nil {
		o.Refusal = invalid(err)
		return
	}
	if cmd, o.Refusal = s.withAllSeats(cmd); o.Refusal != nil {
		return
	}
	old, _ := s.contracts.get(spec.Contract)
	next := ownContractOf(spec)
	s.swapContract(old, next)
	switch s.putPool(o, cmd); {
	case o.Refusal != nil:
		s.swapContract(next, old)
	case cmd.Create:
		o.Result, o.Refusal = s.activatePool(&fsmpb.ActivatePool{Pool: spec.Name, Active: true})
	case watched != nil && s.over(watched):
		// Its outside leases ended with it, so it would look empty.
		s.makeStale(s.poolNumbered(watched.ID))
		o.GetPool().Pool = s.poolNumbered(watched.ID).proto()
	}
}

// swapContract replaces a contract's row without any effect on its pools. Either may be nil.
func (s *State) swapContract(old, next *Contract) {
	if old != nil {
		s.indexContract(goes, old)
	}
	if key := cmp.Or(next, old).Key(); next == nil {
		s.contracts.delete(&s.digest, key)
	} else {
		s.contracts.set(&s.digest, key, next)
		s.indexContract(comes, next)
	}
}

// dropOwnContract deletes the contract of a deleted pool of own seats. Nobody bills its meters.
func (s *State) dropOwnContract(p *Pool) {
	if _, exists := s.pools.get(p.Name); !exists && IsOwn(p.Contract) {
		c, _ := s.contracts.get(p.Contract)
		s.swapContract(c, nil)
		deleteWithPrefix(&s.digest, s.meters, nameKey(p.Contract, ""))
	}
}
