package contracts

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file stores and looks up the keys with which vendors sign contracts. A vendor's keys are ranked from senior to
// junior, and a key can't revoke one that is senior to it.
//
// The cluster's first vendor has the id "", and its keys are in Meta. All other vendors are in VendorTable.

// VendorKeysOf returns the keys of the vendor with this id, most senior first.
func (t *Tables) VendorKeysOf(vendor string) base.VendorKeys {
	if vendor == "" {
		return t.Meta.VendorKeys
	}
	if x, ok := t.VendorTable.Get(vendor); ok {
		return x.Keys
	}
	return nil
}

// VendorKeys returns the first vendor's keys including revoked ones, most senior first.
func (t *Tables) VendorKeys() []base.VendorKey { return slices.Clone(t.Meta.VendorKeys) }

// SetVendorKeys replaces the keys of the vendor with this id, which must exist.
func (s *State) SetVendorKeys(vendor string, keys base.VendorKeys) {
	if vendor == "" {
		m := store.Edit(s.Meta)
		m.VendorKeys = keys
		s.base().SetMeta(m)
		return
	}
	old, _ := s.VendorTable.Get(vendor)
	x := store.Edit(old)
	x.Keys = keys
	s.SetVendor(x)
}

// VendorOfKey returns the id of the vendor that has the key with the given id, in force or revoked.
func (t *Tables) VendorOfKey(id string) (vendor string, ok bool) {
	if vendor, ok := t.KeyOwners.Get(id); ok {
		return vendor, true
	}
	belongsToFirstVendor := t.Meta.VendorKeys.IndexOf(id) >= 0
	return "", belongsToFirstVendor
}

// VendorOfDocument returns the vendor whose key a document names, without checking the signature.
func (t *Tables) VendorOfDocument(document string) (vendor string, ok bool) {
	return t.VendorOfKey(signed.SignerOf(document))
}

// SignerRevoked reports whether the key that signed a contract is revoked.
func (t *Tables) SignerRevoked(c *Contract) bool { return t.VendorKeysOf(c.Vendor).Revoked(c.Signer) }

// KeyTakenRefusal refuses a key that another vendor has, or had. It doesn't name that vendor, because the
// caller may be a competitor.
func (t *Tables) KeyTakenRefusal(vendor, id string) *fsmpb.Refusal {
	if owner, ok := t.VendorOfKey(id); ok && owner != vendor {
		return refusals.New(refusals.VendorKeyTaken, "key", id)
	}
	return nil
}
