package api

import (
	"math"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

func (s *service) listVendorKeys(c *call) (*answer, error) {
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	keys, err := vendorKeysOf(v, c.principal)
	return ok(apiv1.VendorKeyList{VendorKeys: keys}), err
}

// vendorKeysOf returns the keys of the vendors that a principal may know of, unless they are
// removed.
func vendorKeysOf(v *fsm.View, p roles.Principal) ([]apiv1.VendorKey, error) {
	list := []apiv1.VendorKey{}
	for _, vendor := range v.Vendors(p) {
		if vendor.RemovedMs != 0 {
			continue
		}
		for _, k := range vendor.AllKeys {
			key, err := vendorKeyOf(k)
			if err != nil {
				return nil, err
			}
			key.Vendor = shownVendor(v, vendor.ID)
			list = append(list, *key)
		}
	}
	return list, nil
}

func (s *service) changeVendorKeys(c *call) (*answer, error) {
	statement := c.form.document("statement", signed.StatementKind, signed.LimitedKind)
	if err := c.form.done(); err != nil {
		return nil, err
	}
	command := &fsmpb.ChangeVendorKeys{Statement: statement}
	if strings.HasPrefix(statement, signed.LimitedKind+".") {
		command.Rules = rules.OfTerms
		if x, err := signed.ReadStatement(statement); err == nil && x.Limits.Nominal() {
			command.Rules = rules.OfYears
		}
	}
	before := s.latest(c)
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ChangeVendorKeys{ChangeVendorKeys: command}})
	if err != nil {
		return nil, s.adviseAdmission(err)
	}
	var changed apiv1.VendorKeyChange
	for record, into := range map[*fsmpb.VendorKeyRecord]**apiv1.VendorKey{
		o.GetVendorKeys().GetAdded(): &changed.Added, o.GetVendorKeys().GetRevoked(): &changed.Revoked,
	} {
		if record == nil {
			continue
		}
		if *into, err = vendorKeyOf(base.VendorKeyFromProto(record)); err != nil {
			return nil, err
		}
	}
	if changed.Revoked != nil {
		if dropped := waitingOf(before, c.principal, changed.Revoked.ID); dropped != nil {
			changed.Dropped = &dropped
		}
	}
	return ok(changed), nil
}

// waitingOf lists the future contract revisions that a key signed. Revoking the key drops them (rule
// C2).
func waitingOf(v *fsm.View, p roles.Principal, key string) (list []apiv1.DroppedRevision) {
	name := v.ContractNames(p)
	for _, x := range v.Contracts("", math.MaxInt) {
		for w := x.Next; w != nil; w = w.Next {
			if w.Signer == key {
				list = append(list, apiv1.DroppedRevision{Contract: name(x.Key()), Revision: w.Doc.Revision})
			}
		}
	}
	return list
}

func vendorKeyOf(k base.VendorKey) (*apiv1.VendorKey, error) {
	text, err := signed.EncodePublicKey(k.Key)
	out := &apiv1.VendorKey{
		ID: k.ID(), Pem: string(text), State: apiv1.VendorKeyStateInForce, Name: k.Name,
		AddedBy: k.AddedBy, AddedWith: k.AddedWith, RevokedBy: k.RevokedBy, RevokedWith: k.RevokedWith,
	}
	if x := k.SigningLimits(); x != nil {
		out.Limits = &apiv1.VendorKeyLimits{
			Customers: x.Customers,
			Users:     x.Users,
			Products:  x.Products,
			Until:     x.Until,
		}
	}
	if k.AddedWith != "" {
		at := time.UnixMilli(k.AddedMs).UTC()
		out.Added = &at
	}
	if k.Revoked() {
		at := time.UnixMilli(k.RevokedMs).UTC()
		out.Revoked = &at
		out.State = apiv1.VendorKeyStateRevoked
	}
	return out, err
}
