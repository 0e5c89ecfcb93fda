package contracts

import (
	"fmt"
	"slices"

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
func (x *VendorRow) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindVendor, &fsmpb.VendorRecord{
		Id:         x.ID,
		Name:       x.Name,
		Keys:       lists.Map(x.Keys, base.VendorKey.Proto),
		AdmittedMs: x.addedMs,
		RemovedMs:  x.RemovedMs,
	}
}

// LoadVendor loads a vendor from a snapshot.
func (s *State) LoadVendor(r *fsmpb.VendorRecord) error {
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
	s.VendorTable.Set(&s.Checksum, vendor.ID, vendor)
	for _, k := range vendor.Keys {
		s.KeyOwners.Set(k.ID(), vendor.ID)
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
	list := t.VendorTable.Rows.Values()
	first, hasFirst := t.vendorByID(idOfFirstVendor)
	// If the first vendor has a row, its empty id sorts before all others.
	firstIsListed := len(list) > 0 && list[0] == first
	if hasFirst && !firstIsListed {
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
		isCallersVendor := actsForVendor && callerVendorID == vendor.ID
		if p.Role != roles.Vendor || isCallersVendor {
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
