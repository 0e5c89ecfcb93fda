package contracts

import (
	"cmp"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
)

// A cluster can hold the contracts of several vendors. This file works out which vendor is meant by a principal (an
// authenticated caller), by a contract id, or by a request for an API token.

// VendorOfPrincipal returns the vendor that a principal of the role Vendor acts for. It returns false
// for other roles, and if that vendor is unknown or removed.
func (t *Tables) VendorOfPrincipal(p roles.Principal) (id string, ok bool) {
	if p.Role != roles.Vendor {
		return "", false
	}
	// A scope that names no vendor stands for the cluster's first vendor.
	vendor, ok := t.FindVendor(cmp.Or(p.Scope.Vendor, FirstVendor))
	if !ok {
		return "", false
	}
	active := vendor.RemovedMs == 0
	return vendor.ID, active
}

// VendorsWithContract returns the vendors that have a contract with the given id. If the principal is limited to a
// customer, only that customer's contracts count.
func (t *Tables) VendorsWithContract(p roles.Principal, id string) (list []*VendorRow) {
	for _, vendor := range t.AllVendors() {
		c, ok := t.ContractTable.Get(base.ContractKey(vendor.ID, id))
		if ok && (p.Scope.Customer == "" || c.Customer() == p.Scope.Customer) {
			list = append(list, vendor)
		}
	}
	return list
}

// TokenVendor returns the id of the vendor that a new token of the role Vendor is for. name may be
// empty if the cluster has only one vendor.
func (t *Tables) TokenVendor(name string) (string, *fsmpb.Refusal) {
	if name == "" {
		var activeNames []string
		for _, vendor := range t.AllVendors() {
			if vendor.RemovedMs == 0 {
				activeNames = append(activeNames, vendor.Name)
			}
		}
		if len(activeNames) != 1 {
			return "", refusals.New(refusals.VendorNeeded, "vendors", cmp.Or(strings.Join(activeNames, ", "), "none"))
		}
		name = activeNames[0]
	}
	vendor, refusal := t.ActiveVendor(name)
	if refusal != nil {
		return "", refusal
	}
	return vendor.ID, nil
}
