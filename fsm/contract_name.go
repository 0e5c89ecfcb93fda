package fsm

import (
	"cmp"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// The state stores a contract under a key. For the cluster's first vendor, whose id is "", the key is the contract's
// id. For other vendors it also has the vendor's id. This file converts between keys and the names that callers use.

// ContractKey returns the key of the contract that a principal means by ID or VENDOR:ID (rule V2).
// It refuses a bare id that several vendors use. The contract need not exist: a name that matches
// nothing is returned unchanged.
func (v *View) ContractKey(p roles.Principal, name string) (string, *fsmpb.Refusal) {
	if vendor, id, qualified := strings.Cut(name, ":"); qualified {
		if row, ok := v.FindVendor(vendor); ok {
			return base.ContractKey(row.ID, id), nil
		}
		return name, nil
	}
	if vendor, ok := v.soleVendor(p); ok {
		return base.ContractKey(vendor, name), nil
	}
	vendors := v.VendorsWithContract(p, name)
	if len(vendors) == 0 {
		// The last signed usage report of a contract is often fetched after its vendor has been removed.
		vendors = v.removedVendorsWithContract(p, name)
	}
	switch len(vendors) {
	case 0:
		return name, nil
	case 1:
		return base.ContractKey(vendors[0].ID, name), nil
	}
	choices := lists.Map(vendors, func(row *contracts.VendorRow) string { return row.Name + ":" + name })
	return "", refusals.New(refusals.ContractAmbiguous, "contract", name, "choices", strings.Join(choices, ", "))
}

// removedVendorsWithContract returns the removed vendors that had a contract with the given id. A principal who is
// limited to one customer sees none of them.
func (v *View) removedVendorsWithContract(p roles.Principal, id string) (vendors []*contracts.VendorRow) {
	if p.Scope.Customer != "" {
		return nil
	}
	for _, vendor := range v.AllVendors() {
		if _, ok := v.ShelfTable.Get(base.ContractKey(vendor.ID, id)); ok {
			vendors = append(vendors, vendor)
		}
	}
	return vendors
}

// ContractNames returns the reverse of ContractKey: a function that gives the name by which a principal knows a
// contract. A principal who deals with only one vendor sees bare ids. Everybody else sees VENDOR:ID, except that the
// first vendor's contracts keep their bare ids as long as those are unambiguous.
func (v *View) ContractNames(p roles.Principal) func(key string) string {
	if _, ok := v.soleVendor(p); ok {
		return contracts.ContractID
	}
	// Cache the names, because many rows of a list have the same contract.
	names := map[string]string{}
	return func(key string) string {
		if key == "" || contracts.VendorOf(key) != "" {
			return key // only the first vendor's keys lack a vendor, and so can be ambiguous
		}
		if name, ok := names[key]; ok {
			return name
		}
		name := v.nameOfFirstVendorContract(p, key)
		names[key] = name
		return name
	}
}

// nameOfFirstVendorContract returns the contract's bare id if ContractKey resolves it to this contract, and otherwise
// VENDOR:ID. If that is too long, VENDOR is the short alias that always names the first vendor.
func (v *View) nameOfFirstVendorContract(p roles.Principal, id string) string {
	const firstVendorID = ""
	name := id
	if resolved, _ := v.ContractKey(p, id); resolved != id {
		name = v.VendorName(firstVendorID) + ":" + id
	}
	if len(name) > signed.MaxName {
		name = contracts.FirstVendor + ":" + id
	}
	return name
}

// soleVendor returns the only vendor that a principal deals with. There is one if the principal is itself a vendor, or
// is limited to one instance (an installation of a vendor's application).
func (v *View) soleVendor(p roles.Principal) (id string, ok bool) {
	if p.Role == roles.Vendor {
		// A scope that names no vendor stands for the first vendor.
		id, _ = v.VendorIDByName(cmp.Or(p.Scope.Vendor, contracts.FirstVendor))
		return id, true
	}
	if i, ok := v.InstanceTable.Get(p.Scope.Instance); ok {
		return contracts.VendorOf(i.Contract), true
	}
	return "", false
}
