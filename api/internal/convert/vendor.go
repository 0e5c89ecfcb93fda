package convert

import (
	"cmp"
	"crypto/ed25519"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
)

// Vendor converts a vendor whose contracts the cluster accepts, or once accepted.
func Vendor(status *fsmpb.VendorStatus) apiv1.Vendor {
	return apiv1.Vendor{
		Name:      status.GetName(),
		Keys:      append([]string{}, status.GetKeys()...),
		Admitted:  OptionalTime(status.GetAdmittedMs()),
		Removed:   OptionalTime(status.GetRemovedMs()),
		Contracts: status.GetContracts(),
		Tokens:    status.GetTokens(),
		Revision:  fsm.VendorRevision(status.GetName()),
	}
}

// VendorName returns a vendor's name, or "" in a cluster that has only its unnamed first vendor.
func VendorName(v *fsm.View, id string) string {
	if !v.HasVendorRecords() {
		return ""
	}
	return v.VendorName(id)
}

// VendorNameOfRole is like VendorName, for the vendor that a role acts for.
func VendorNameOfRole(v *fsm.View, role roles.Role, scope roles.Scope) string {
	if role != roles.Vendor {
		return ""
	}
	return cmp.Or(scope.Vendor, VendorName(v, ""))
}

// VendorKeys returns the keys of the vendors that a principal may know of, unless they are
// removed.
func VendorKeys(v *fsm.View, p roles.Principal) ([]apiv1.VendorKey, error) {
	list := []apiv1.VendorKey{}
	for _, vendor := range v.Vendors(p) {
		if vendor.RemovedMs != 0 {
			continue
		}
		for _, k := range vendor.AllKeys {
			key, err := VendorKey(k)
			if err != nil {
				return nil, err
			}
			key.Vendor = VendorName(v, vendor.ID)
			list = append(list, *key)
		}
	}
	return list, nil
}

// VendorKey converts a vendor's public key, with its limits and who added or revoked it.
func VendorKey(key base.VendorKey) (*apiv1.VendorKey, error) {
	text, err := signed.EncodePublicKey(key.Key)
	out := &apiv1.VendorKey{
		ID:          key.ID(),
		Pem:         string(text),
		State:       apiv1.VendorKeyStateInForce,
		Name:        key.Name,
		AddedBy:     key.AddedBy,
		AddedWith:   key.AddedWithKeyID,
		RevokedBy:   key.RevokedBy,
		RevokedWith: key.RevokedWithKeyID,
	}
	if limits := key.SigningLimits(); limits != nil {
		out.Limits = &apiv1.VendorKeyLimits{
			Customers: limits.Customers,
			Users:     limits.Users,
			Products:  limits.Products,
			Until:     limits.Until,
		}
	}
	if key.AddedWithKeyID != "" {
		at := time.UnixMilli(key.AddedMs).UTC()
		out.Added = &at
	}
	if key.Revoked() {
		at := time.UnixMilli(key.RevokedMs).UTC()
		out.Revoked = &at
		out.State = apiv1.VendorKeyStateRevoked
	}
	return out, err
}

// PublicKeys encodes keys as PEM, each with its id.
func PublicKeys(keys []ed25519.PublicKey) ([]apiv1.PublicKey, error) {
	list := make([]apiv1.PublicKey, len(keys))
	for i, key := range keys {
		text, err := signed.EncodePublicKey(key)
		if err != nil {
			return nil, err
		}
		list[i] = apiv1.PublicKey{ID: signed.KeyID(key), Pem: string(text)}
	}
	return list, nil
}
