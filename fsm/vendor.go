package fsm

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// The names that no admitted vendor can have.
const (
	// FirstVendor always names the vendor whose keys founded the cluster. Its id is empty, so that
	// its contracts and tokens are stored as in a cluster that knows no other.
	FirstVendor = "first"
	// OwnVendor is the company itself (rule V4).
	OwnVendor = "own"
)

// MaxVendors is the maximum number of admitted vendors, including removed ones, which are never
// forgotten.
const MaxVendors = 200

// vendorRow is a vendor (rule V1). It is immutable.
type vendorRow struct {
	// id is empty for the first vendor, and equals name for the others.
	id, name string
	// keys is empty for the first vendor, whose keys are in the meta row.
	keys                  vendorKeys
	admittedMs, removedMs int64
	hashed
}

func (x *vendorRow) message(*encoder) (recordKind, message) {
	return 180, &fsmpb.VendorRecord{Id: x.id, Name: x.name, Keys: mapped(x.keys, VendorKey.proto), AdmittedMs: x.admittedMs, RemovedMs: x.removedMs}
}

func (s *State) loadVendor(r *fsmpb.VendorRecord) error {
	keys, err := vendorKeysFromRecord(&fsmpb.MetaRecord{ChangedVendorKeys: r.Keys})
	if err != nil {
		return damaged(fmt.Errorf("vendor %q: %w", r.Name, err))
	}
	s.setVendor(&vendorRow{id: r.Id, name: r.Name, keys: keys, admittedMs: r.AdmittedMs, removedMs: r.RemovedMs})
	return nil
}

func (s *State) setVendor(x *vendorRow) {
	s.vendors.set(&s.digest, x.id, x)
	for _, k := range x.keys {
		s.keyOwners.Set(k.ID(), x.id)
	}
}

// vendor finds a vendor by its id, even a removed one.
func (t *tables) vendor(id string) (*vendorRow, bool) {
	x, ok := t.vendors.get(id)
	if !ok && id == "" && len(t.meta.VendorKeys) > 0 {
		return &vendorRow{name: FirstVendor}, true
	}
	return x, ok
}

// allVendors returns the first vendor, and then the others by name.
func (t *tables) allVendors() []*vendorRow {
	list := t.vendors.rows.Values()
	if first, ok := t.vendor(""); ok && (len(list) == 0 || list[0] != first) {
		return append([]*vendorRow{first}, list...)
	}
	return list
}

// vendorNamed finds a vendor by its name, even a removed one.
func (t *tables) vendorNamed(name string) (*vendorRow, bool) {
	if first, ok := t.vendor(""); ok && (name == FirstVendor || name == first.name) {
		return first, true
	}
	x, ok := t.vendors.get(name)
	return x, ok && name != ""
}

// presentVendor finds a vendor that is not removed.
func (t *tables) presentVendor(name string) (*vendorRow, *fsmpb.Refusal) {
	// Validate the name first, because the refusal would record it.
	if err := signed.CheckName("vendor", name); err != nil {
		return nil, invalid(err)
	}
	x, ok := t.vendorNamed(name)
	if !ok {
		return nil, refuse(VendorNotFound, "vendor", name)
	}
	return x, t.removedRefusal(x.id)
}

func (t *tables) removedRefusal(id string) *fsmpb.Refusal {
	if x, ok := t.vendors.get(id); ok && x.removedMs != 0 {
		return refuse(VendorRemoved, "vendor", x.name)
	}
	return nil
}

// keysOf returns the keys of a vendor, most senior first.
func (t *tables) keysOf(vendor string) vendorKeys {
	if vendor == "" {
		return t.meta.VendorKeys
	}
	if x, ok := t.vendors.get(vendor); ok {
		return x.keys
	}
	return nil
}

func (s *State) setKeys(vendor string, keys vendorKeys) {
	if vendor == "" {
		m := edit(s.meta)
		m.VendorKeys = keys
		s.setMeta(m)
		return
	}
	old, _ := s.vendors.get(vendor)
	x := edit(old)
	x.keys = keys
	s.setVendor(x)
}

// VendorOfKey returns the id of the vendor that has the key with the given id, in force or revoked.
func (t *tables) VendorOfKey(id string) (vendor string, ok bool) {
	if vendor, ok := t.keyOwners.Get(id); ok {
		return vendor, true
	}
	return "", t.meta.VendorKeys.place(id) >= 0
}

// vendorOfDocument returns the vendor whose key a document names, without checking the signature.
func (t *tables) vendorOfDocument(document string) (vendor string, ok bool) {
	return t.VendorOfKey(signed.SignerOf(document))
}

// signerRevoked reports whether the key that signed a contract is revoked.
func (t *tables) signerRevoked(c *Contract) bool { return t.keysOf(c.Vendor).revoked(c.Signer) }

// takenKey refuses a key that another vendor has, or had. It doesn't name that vendor, because the
// caller may be a competitor.
func (t *tables) takenKey(vendor, id string) *fsmpb.Refusal {
	if owner, ok := t.VendorOfKey(id); ok && owner != vendor {
		return refuse(VendorKeyTaken, "key", id)
	}
	return nil
}

// takenName refuses a name that another vendor than except has, in any capitals.
func (t *tables) takenName(name string, except *vendorRow) *fsmpb.Refusal {
	for _, x := range t.allVendors() {
		if strings.EqualFold(x.name, name) && (except == nil || x.id != except.id) {
			return refuse(VendorExists, "vendor", x.name)
		}
	}
	return nil
}

func checkNewVendorName(field, name string) error {
	if strings.EqualFold(name, FirstVendor) || strings.EqualFold(name, OwnVendor) {
		return fmt.Errorf("%s: the name %s is reserved; choose another", field, name)
	}
	return signed.CheckName(field, name)
}

func admittedKeys(raw [][]byte) (vendorKeys, error) {
	if n := len(raw); n == 0 || n > maxKeys {
		return nil, fmt.Errorf("keys: the list has %d keys, but must have 1 to %d", n, maxKeys)
	}
	keys, err := foundingKeys(raw)
	if err != nil {
		return nil, fmt.Errorf("keys: %w", err)
	}
	for i, k := range keys {
		if keys.place(k.ID()) != i {
			return nil, fmt.Errorf("keys: %s appears twice", k.ID())
		}
	}
	return keys, nil
}

// admitVendor adds a vendor (rule V1). Admitting it again changes nothing, unless it was removed.
func (s *State) admitVendor(cmd *fsmpb.AdmitVendor) (fsmpb.Result, *fsmpb.Refusal) {
	keys, err := admittedKeys(cmd.Keys)
	if old, known := s.vendorNamed(cmd.Name); known && err == nil {
		return s.admitAgain(old, keys)
	}
	if err = errors.Join(checkNewVendorName("name", cmd.Name), err); err != nil {
		return nil, invalid(err)
	}
	x := &vendorRow{id: cmd.Name, name: cmd.Name, keys: keys, admittedMs: s.clock.WallMs}
	if refusal := s.admissionRefusal(x); refusal != nil {
		return nil, refusal
	}
	s.setVendor(x)
	return &fsmpb.Outcome_Vendor{Vendor: s.vendorStatus(x)}, nil
}

func (t *tables) admissionRefusal(x *vendorRow) *fsmpb.Refusal {
	if r := t.takenName(x.name, nil); r != nil {
		return r
	}
	for _, k := range x.keys {
		if r := t.takenKey(x.id, k.ID()); r != nil {
			return r
		}
	}
	admitted := t.vendors.len()
	if _, ok := t.vendors.get(""); ok {
		admitted--
	}
	if admitted >= MaxVendors {
		return refuse(VendorLimitReached, "max", uint64(MaxVendors))
	}
	return nil
}

// admitAgain brings a removed vendor back with the keys that it had. It takes no new key, and
// revives no revoked one, because only the vendor changes its keys (rule C2).
func (s *State) admitAgain(old *vendorRow, keys vendorKeys) (fsmpb.Result, *fsmpb.Refusal) {
	if slices.ContainsFunc(keys, func(k VendorKey) bool { return s.keysOf(old.id).place(k.ID()) < 0 }) {
		return nil, refuse(VendorExists, "vendor", old.name)
	}
	x, contracts := old, uint64(0)
	if old.removedMs != 0 {
		x = edit(old)
		x.admittedMs, x.removedMs = s.clock.WallMs, 0
		s.setVendor(x)
		contracts = s.unshelve(x.id)
	}
	status := s.vendorStatus(x)
	status.Contracts = contracts
	return &fsmpb.Outcome_Vendor{Vendor: status}, nil
}

// renameVendor names the first vendor. The names of the others are in the keys of their contracts.
func (s *State) renameVendor(cmd *fsmpb.RenameVendor) (fsmpb.Result, *fsmpb.Refusal) {
	old, refusal := s.presentVendor(cmd.Name)
	switch err := checkNewVendorName("name", cmd.To); {
	case err != nil:
		refusal = invalid(err)
	case refusal != nil:
	case old.id != "":
		refusal = refuse(VendorNameFixed, "vendor", old.name)
	default:
		refusal = s.takenName(cmd.To, old)
	}
	if refusal != nil {
		return nil, refusal
	}
	x := edit(old)
	x.name = cmd.To
	s.setVendor(x)
	return &fsmpb.Outcome_Vendor{Vendor: s.vendorStatus(x)}, nil
}

func (t *tables) vendorStatus(x *vendorRow) *fsmpb.VendorStatus {
	return &fsmpb.VendorStatus{Name: x.name, Keys: mapped(t.keysOf(x.id).inForce(), VendorKey.ID), AdmittedMs: x.admittedMs, RemovedMs: x.removedMs}
}

// VendorInfo is a vendor with its keys.
type VendorInfo struct {
	// ID is empty for the first vendor, and the name for the others.
	ID string
	*fsmpb.VendorStatus
	// AllKeys includes the revoked keys. The most senior comes first.
	AllKeys []VendorKey
}

// Vendors returns the vendors that a principal may know of, including removed ones: the first
// vendor, and then the others by name.
func (v *View) Vendors(p Principal) (list []VendorInfo) {
	for _, x := range v.allVendors() {
		if own, ok := v.vendorOfRole(p); p.Role != Vendor || ok && own == x.id {
			list = append(list, VendorInfo{x.id, v.vendorStatus(x), slices.Clone(v.keysOf(x.id))})
		}
	}
	return list
}

// KnowsVendorNames reports whether a vendor was ever admitted, renamed or removed. Until then the
// cluster has one vendor at most, and nothing needs to mention it.
func (v *View) KnowsVendorNames() bool { return v.vendors.len() > 0 }

// VendorNamed returns the id of the vendor with the given name, which may be OwnVendor. If there is
// none, it returns the name and false.
func (v *View) VendorNamed(name string) (id string, ok bool) {
	if x, ok := v.vendorNamed(name); ok {
		return x.id, true
	}
	return name, name == OwnVendor
}

// VendorName returns the name of the vendor with the given id.
func (t *tables) VendorName(id string) string {
	if x, ok := t.vendor(id); ok {
		return x.name
	}
	return id
}
