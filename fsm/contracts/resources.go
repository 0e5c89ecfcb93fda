package contracts

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// ResourceContractKey returns the key of the contract behind a pool of shared resources, such as test rigs (rule V4).
func ResourceContractKey(pool string) string { return base.ContractKey(OwnVendor, pool) }

// IsResourceContract reports whether a contract's key belongs to a pool of shared resources.
func IsResourceContract(contract string) bool { return VendorOf(contract) == OwnVendor }

// NewResourceContract builds the unsigned contract that lets a pool of shared resources work like any other pool. The
// contract has no binding, so its seats come without proofs.
func NewResourceContract(own *fsmpb.OwnSeats) *Contract {
	doc := &signed.Contract{
		ID:       own.Pool,
		Revision: 1,
		Customer: OwnVendor,
		Start:    time.Unix(0, 0).UTC(),
		Expiry:   signed.Never,
		Products: map[string]signed.Product{own.Product: {Model: signed.Floating, Quantity: own.Seats}},
	}
	return &Contract{Vendor: OwnVendor, CachedKey: ResourceContractKey(own.Pool), SharedResources: own, Doc: doc}
}

// CheckVendorContract validates the key of a contract that must come from a vendor.
func CheckVendorContract(key string) error {
	if err := signed.CheckContractName("contract", key); err != nil {
		return err
	}
	if !IsResourceContract(key) {
		return nil
	}
	return fmt.Errorf("contract: %s belongs to a resource pool, and can't be used anywhere else", key)
}
