package api

import (
	"math"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// This file lists the vendors' public keys, and applies key rotation records (statements, in the API), which add
// or revoke them.

// listVendorKeys handles GET /v1/vendor-keys. It lists the active and revoked keys of vendors, highest rank first.
func (s *service) listVendorKeys(c *call) (*response, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	keys, err := convert.VendorKeys(v, c.principal)
	return okResponse(apiv1.VendorKeyList{VendorKeys: keys}), err
}

// changeVendorKeys handles POST /v1/vendor-keys. It applies a key rotation record, which adds, revokes or replaces
// a vendor key.
func (s *service) changeVendorKeys(c *call) (*response, error) {
	statement := c.form.Document("statement", signed.StatementKind, signed.LimitedKind)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	command := &fsmpb.ChangeVendorKeys{Statement: statement}
	if strings.HasPrefix(statement, signed.LimitedKind+".") {
		// The record limits what the new key may sign, which needs revision 1 of the cluster's rules. Nominal limits,
		// which are placeholders that restrict nothing, need revision 4. An unreadable record is refused later.
		command.Rules = rules.Revision1
		if parsed, err := signed.ReadStatement(statement); err == nil && parsed.Limits.Nominal() {
			command.Rules = rules.Revision4
		}
	}
	viewBefore := s.latestView(c)
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_ChangeVendorKeys{ChangeVendorKeys: command}})
	if err != nil {
		return nil, s.withUnknownKeyAdvice(err)
	}
	var changed apiv1.VendorKeyChange
	if record := outcome.GetVendorKeys().GetAdded(); record != nil {
		if changed.Added, err = convert.VendorKey(base.VendorKeyFromProto(record)); err != nil {
			return nil, err
		}
	}
	if record := outcome.GetVendorKeys().GetRevoked(); record != nil {
		if changed.Revoked, err = convert.VendorKey(base.VendorKeyFromProto(record)); err != nil {
			return nil, err
		}
		if dropped := pendingRevisionsSignedBy(viewBefore, c.principal, changed.Revoked.ID); dropped != nil {
			changed.Dropped = &dropped
		}
	}
	return okResponse(changed), nil
}

// pendingRevisionsSignedBy lists the future contract revisions that a key signed. Revoking the key drops them (rule
// C2).
func pendingRevisionsSignedBy(v *fsm.View, p roles.Principal, key string) (list []apiv1.DroppedRevision) {
	nameOf := v.ContractNames(p)
	for _, contract := range v.Contracts("", math.MaxInt) {
		for next := contract.Next; next != nil; next = next.Next {
			if next.Signer == key {
				dropped := apiv1.DroppedRevision{Contract: nameOf(contract.Key()), Revision: next.Doc.Revision}
				list = append(list, dropped)
			}
		}
	}
	return list
}
