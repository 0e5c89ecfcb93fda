package contracts

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A cluster accepts the contracts that its vendors' keys have signed. The "first vendor" is the one with whose keys the
// cluster was created. An administrator adds the others.

// AddVendor adds a vendor (rule V1). Adding it again changes nothing, unless it was removed.
func (s *State) AddVendor(cmd *fsmpb.AdmitVendor) (fsmpb.Result, *fsmpb.Refusal) {
	keys, keysErr := parseVendorKeys(cmd.Keys)
	if keysErr == nil {
		if old, known := s.FindVendor(cmd.Name); known {
			return s.addVendorAgain(old, keys)
		}
	}
	// Report an invalid name and invalid keys together.
	nameErr := checkNewVendorName("name", cmd.Name)
	if err := errors.Join(nameErr, keysErr); err != nil {
		return nil, refusals.BadInput(err)
	}
	vendor := &VendorRow{ID: cmd.Name, Name: cmd.Name, Keys: keys, addedMs: s.Now.WallMs}
	if refusal := s.newVendorRefusal(vendor); refusal != nil {
		return nil, refusal
	}
	s.SetVendor(vendor)
	return &fsmpb.Outcome_Vendor{Vendor: s.VendorStatus(vendor)}, nil
}

// parseVendorKeys validates and converts the public keys of a new vendor.
func parseVendorKeys(raw [][]byte) (base.VendorKeys, error) {
	if n := len(raw); n == 0 || n > base.MaxKeys {
		return nil, fmt.Errorf("keys: the list has %d keys, but must have 1 to %d", n, base.MaxKeys)
	}
	keys, err := base.InitialVendorKeys(raw)
	if err != nil {
		return nil, fmt.Errorf("keys: %w", err)
	}
	for i, k := range keys {
		if keys.IndexOf(k.ID()) != i {
			return nil, fmt.Errorf("keys: %s appears twice", k.ID())
		}
	}
	return keys, nil
}

// checkNewVendorName validates a name. Two names are reserved: FirstVendor always refers to the first vendor, and
// OwnVendor to the company that runs the cluster.
func checkNewVendorName(field, name string) error {
	if strings.EqualFold(name, FirstVendor) || strings.EqualFold(name, OwnVendor) {
		return fmt.Errorf("%s: the name %s is reserved; choose another", field, name)
	}
	return signed.CheckName(field, name)
}

// newVendorRefusal refuses a new vendor whose name or keys are taken, or for which there is no room.
func (t *Tables) newVendorRefusal(vendor *VendorRow) *fsmpb.Refusal {
	if refusal := t.VendorNameRefusal(vendor.Name, nil); refusal != nil {
		return refusal
	}
	for _, key := range vendor.Keys {
		if refusal := t.KeyTakenRefusal(vendor.ID, key.ID()); refusal != nil {
			return refusal
		}
	}
	added := t.VendorTable.Len()
	if _, ok := t.VendorTable.Get(idOfFirstVendor); ok {
		added-- // the first vendor doesn't count
	}
	if added >= MaxVendors {
		return refusals.New(refusals.VendorLimitReached, "max", uint64(MaxVendors))
	}
	return nil
}

// VendorNameRefusal refuses a name that a vendor already has, ignoring case. It skips except, which may be nil.
func (t *Tables) VendorNameRefusal(name string, except *VendorRow) *fsmpb.Refusal {
	for _, x := range t.AllVendors() {
		if strings.EqualFold(x.Name, name) && (except == nil || x.ID != except.ID) {
			return refusals.New(refusals.VendorExists, "vendor", x.Name)
		}
	}
	return nil
}

// addVendorAgain handles a vendor that is added again. If the vendor was removed, it comes back with the keys and
// contracts that it had. addVendorAgain accepts no new key, and revives no revoked one, because only the vendor changes
// its keys (rule C2).
func (s *State) addVendorAgain(old *VendorRow, keys base.VendorKeys) (fsmpb.Result, *fsmpb.Refusal) {
	isNew := func(k base.VendorKey) bool { return s.VendorKeysOf(old.ID).IndexOf(k.ID()) < 0 }
	if slices.ContainsFunc(keys, isNew) {
		return nil, refusals.New(refusals.VendorExists, "vendor", old.Name)
	}
	vendor := old
	var restoredContracts uint64
	if old.RemovedMs != 0 {
		vendor = store.Edit(old)
		vendor.addedMs = s.Now.WallMs
		vendor.RemovedMs = 0
		s.SetVendor(vendor)
		restoredContracts = s.restoreVendorContracts(vendor.ID)
	}
	status := s.VendorStatus(vendor)
	status.Contracts = restoredContracts
	return &fsmpb.Outcome_Vendor{Vendor: status}, nil
}

// RenameVendor renames the first vendor. The others can't be renamed, because their names are part of the
// identifiers under which their contracts are stored.
func (s *State) RenameVendor(cmd *fsmpb.RenameVendor) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkNewVendorName("name", cmd.To); err != nil {
		return nil, refusals.BadInput(err)
	}
	old, refusal := s.ActiveVendor(cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	if old.ID != idOfFirstVendor {
		return nil, refusals.New(refusals.VendorNameFixed, "vendor", old.Name)
	}
	if refusal := s.VendorNameRefusal(cmd.To, old); refusal != nil {
		return nil, refusal
	}
	vendor := store.Edit(old)
	vendor.Name = cmd.To
	s.SetVendor(vendor)
	return &fsmpb.Outcome_Vendor{Vendor: s.VendorStatus(vendor)}, nil
}
