package contracts

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A cluster is created with the keys of one vendor, the first vendor, and operators can add others later. The first
// vendor is a special case: its keys are in base.Meta, and it has no row in VendorTable until it is renamed or removed.

// idOfFirstVendor is empty, so that the first vendor's contracts and tokens are stored as in a cluster with only one
// vendor. The id of an added vendor is its name.
const idOfFirstVendor = ""

// Reserved names, which no added vendor can have.
const (
	// FirstVendor names the first vendor, even after that vendor has been renamed.
	FirstVendor = "first"
	// OwnVendor stands for the company that runs the cluster, as the provider of its shared resources (rule V4).
	OwnVendor = "own"
)

// MaxVendors is the maximum number of added vendors. Removed vendors count, because their rows stay.
const MaxVendors = 200

// VendorRow is a vendor (rule V1). It is immutable.
type VendorRow struct {
	// ID is empty for the first vendor, and equals Name for the others.
	ID, Name string
	// Keys is empty for the first vendor, whose keys are in base.Meta.
	Keys base.VendorKeys
	// addedMs and RemovedMs are wall times. RemovedMs is 0 unless the vendor is removed.
	addedMs, RemovedMs int64
	store.Hashed
}

// Message implements store.Row.
func (x *VendorRow) Message(*store.Encoder) store.Message {
	return &fsmpb.VendorRecord{
		Id:         x.ID,
		Name:       x.Name,
		Keys:       lists.Map(x.Keys, base.VendorKey.Proto),
		AdmittedMs: x.addedMs,
		RemovedMs:  x.RemovedMs,
	}
}

// loadVendor loads a vendor from a snapshot.
func (s *State) loadVendor(r *fsmpb.VendorRecord) error {
	// The keys have the same format as the first vendor's, so wrap them in a MetaRecord to use the same decoder.
	keys, err := base.VendorKeysFromRecord(&fsmpb.MetaRecord{ChangedVendorKeys: r.Keys})
	if err != nil {
		return store.Damaged(fmt.Errorf("vendor %q: %w", r.Name, err))
	}
	s.SetVendor(&VendorRow{ID: r.Id, Name: r.Name, Keys: keys, addedMs: r.AdmittedMs, RemovedMs: r.RemovedMs})
	return nil
}

// SetVendor stores a vendor and indexes its keys.
func (s *State) SetVendor(vendor *VendorRow) {
	s.SetRow(&s.VendorTable, vendor.ID, vendor)
	for _, k := range vendor.Keys {
		s.SetEntry(&s.KeyOwners, k.ID(), vendor.ID)
	}
}

// vendorByID finds a vendor, even a removed one. If the first vendor has keys but no row, it returns a default row.
func (t *Tables) vendorByID(id string) (*VendorRow, bool) {
	vendor, ok := t.VendorTable.Get(id)
	if !ok && id == idOfFirstVendor && len(t.Meta.VendorKeys) > 0 {
		return &VendorRow{Name: FirstVendor}, true
	}
	return vendor, ok
}

// AllVendors returns the first vendor, and then the others by name. It includes removed vendors.
func (t *Tables) AllVendors() []*VendorRow {
	list := t.VendorTable.Values()
	// If the first vendor has a row, its empty id sorts before all others.
	if first, ok := t.vendorByID(idOfFirstVendor); ok && (len(list) == 0 || list[0] != first) {
		return append([]*VendorRow{first}, list...)
	}
	return list
}

// FindVendor finds a vendor by its name, even a removed one.
func (t *Tables) FindVendor(name string) (*VendorRow, bool) {
	if first, ok := t.vendorByID(idOfFirstVendor); ok && (name == FirstVendor || name == first.Name) {
		return first, true
	}
	// The other vendors' names are their ids. An empty name must not match the first vendor's empty id.
	vendor, ok := t.VendorTable.Get(name)
	return vendor, ok && name != idOfFirstVendor
}

// ActiveVendor finds a vendor by its name. It returns a refusal if the vendor is unknown or removed.
func (t *Tables) ActiveVendor(name string) (*VendorRow, *fsmpb.Refusal) {
	// Validate the name first, because a VendorNotFound refusal would copy it into the audit trail.
	if err := signed.CheckName("vendor", name); err != nil {
		return nil, refusals.BadInput(err)
	}
	vendor, ok := t.FindVendor(name)
	if !ok {
		return nil, refusals.New(refusals.VendorNotFound, "vendor", name)
	}
	return vendor, t.VendorRemovedRefusal(vendor.ID)
}

// VendorRemovedRefusal returns a refusal if the vendor with this id is removed, and otherwise nil.
func (t *Tables) VendorRemovedRefusal(id string) *fsmpb.Refusal {
	if vendor, ok := t.VendorTable.Get(id); ok && vendor.RemovedMs != 0 {
		return refusals.New(refusals.VendorRemoved, "vendor", vendor.Name)
	}
	return nil
}

// VendorStatus describes a vendor, with the ids of its keys in force.
func (t *Tables) VendorStatus(vendor *VendorRow) *fsmpb.VendorStatus {
	return &fsmpb.VendorStatus{
		Name:       vendor.Name,
		Keys:       lists.Map(t.VendorKeysOf(vendor.ID).Active(), base.VendorKey.ID),
		AdmittedMs: vendor.addedMs,
		RemovedMs:  vendor.RemovedMs,
	}
}

// VendorInfo is a vendor with its keys.
type VendorInfo struct {
	// ID is empty for the first vendor, and the name for the others.
	ID string
	*fsmpb.VendorStatus
	// AllKeys includes the revoked keys. They are in order of rank: a key can't revoke one that comes before it.
	AllKeys []base.VendorKey
}

// Vendors returns the vendors that a caller may see, in the order of AllVendors. A caller with the role Vendor sees
// only the vendor that they act for, and everybody else sees all.
func (t *Tables) Vendors(p roles.Principal) (list []VendorInfo) {
	callerVendorID, actsForVendor := t.VendorOfPrincipal(p)
	for _, vendor := range t.AllVendors() {
		if p.Role != roles.Vendor || actsForVendor && callerVendorID == vendor.ID {
			list = append(list, VendorInfo{vendor.ID, t.VendorStatus(vendor), slices.Clone(t.VendorKeysOf(vendor.ID))})
		}
	}
	return list
}

// HasVendorRecords reports whether a vendor was ever added, renamed or removed. Until then the cluster has
// one vendor at most, and output needn't say which vendor is meant.
func (t *Tables) HasVendorRecords() bool { return t.VendorTable.Len() > 0 }

// VendorIDByName returns the id of the vendor with the given name, which may be OwnVendor. If there is
// none, it returns the name and false.
func (t *Tables) VendorIDByName(name string) (id string, ok bool) {
	if vendor, ok := t.FindVendor(name); ok {
		return vendor.ID, true
	}
	return name, name == OwnVendor
}

// VendorName returns the name of the vendor with the given id.
func (t *Tables) VendorName(id string) string {
	if vendor, ok := t.vendorByID(id); ok {
		return vendor.Name
	}
	return id
}

// AddVendor adds a vendor (rule V1). Adding it again changes nothing, unless it was removed.
func (s *State) AddVendor(cmd *fsmpb.AdmitVendor) (fsmpb.Result, *fsmpb.Refusal) {
	keys, keysErr := parseVendorKeys(cmd.Keys)
	if old, known := s.FindVendor(cmd.Name); known && keysErr == nil {
		return s.addVendorAgain(old, keys)
	}
	if err := errors.Join(checkNewVendorName(cmd.Name), keysErr); err != nil {
		return nil, refusals.BadInput(err)
	}
	vendor := &VendorRow{ID: cmd.Name, Name: cmd.Name, Keys: keys, addedMs: s.Now.WallMs}
	if refusal := s.newVendorRefusal(vendor); refusal != nil {
		return nil, refusal
	}
	s.SetVendor(vendor)
	return &fsmpb.Outcome_Vendor{Vendor: s.VendorStatus(vendor)}, nil
}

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

func checkNewVendorName(name string) error {
	if strings.EqualFold(name, FirstVendor) || strings.EqualFold(name, OwnVendor) {
		return fmt.Errorf("name: the name %s is reserved; choose another", name)
	}
	return signed.CheckName("name", name)
}

// AddedVendorCount returns the number of vendors besides the first, including removed ones.
func (t *Tables) AddedVendorCount() int {
	if _, ok := t.VendorTable.Get(idOfFirstVendor); ok {
		return t.VendorTable.Len() - 1
	}
	return t.VendorTable.Len()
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
	if t.AddedVendorCount() >= MaxVendors {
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
	if old.RemovedMs == 0 {
		return &fsmpb.Outcome_Vendor{Vendor: s.VendorStatus(old)}, nil
	}
	vendor := store.Edit(old)
	vendor.addedMs = s.Now.WallMs
	vendor.RemovedMs = 0
	s.SetVendor(vendor)
	status := s.VendorStatus(vendor)
	for _, x := range s.ShelfTable.Values() {
		if x.Contract.Vendor == vendor.ID {
			s.DeleteRow(&s.ShelfTable, x.Contract.Key())
			s.SetContract(store.Edit(x.Contract)) // the next Expire command applies the dates that have passed
			status.Contracts++
		}
	}
	return &fsmpb.Outcome_Vendor{Vendor: status}, nil
}

// RenameVendor renames the first vendor. The others can't be renamed, because their names are part of the
// identifiers under which their contracts are stored.
func (s *State) RenameVendor(cmd *fsmpb.RenameVendor) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkNewVendorName(cmd.To); err != nil {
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

// ShelvedContract is a contract of a removed vendor. The state keeps it because a customer could otherwise remove a
// vendor and add it again to restart a trial, load an older revision or erase a month's usage.
type ShelvedContract struct {
	Contract *Contract
	store.Hashed
}

// Message implements store.Row.
func (x *ShelvedContract) Message(e *store.Encoder) store.Message { return x.Contract.Message(e) }

// ShelveContract stores a contract of a removed vendor in ShelfTable.
func (s *State) ShelveContract(c *Contract) {
	s.SetRow(&s.ShelfTable, c.Key(), &ShelvedContract{Contract: c})
}

// ContractOrShelved finds a contract, even one of a removed vendor, whose last months must still be billed.
func (t *Tables) ContractOrShelved(key string) (*Contract, bool) {
	if x, ok := t.ShelfTable.Get(key); ok {
		return x.Contract, true
	}
	return t.ContractTable.Get(key)
}

// ContractsIncludingShelved returns all contracts, including those of removed vendors. It respects HidesSales.
func (t *Tables) ContractsIncludingShelved() (all []*Contract) {
	if t.HidesSales {
		all = lists.Map(t.ownContracts.Keys(), t.ContractNamed)
	} else {
		all = t.ContractTable.Values()
	}
	for _, x := range t.ShelfTable.Values() {
		if !t.HidesSales || !t.IsHosted(x.Contract.Customer()) {
			all = append(all, x.Contract)
		}
	}
	return all
}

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
	return vendor.ID, vendor.RemovedMs == 0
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
