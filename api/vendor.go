package api

import (
	"math"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/keyfile"
)

const maxKeyTextBytes = 16 << 10

func (s *service) listVendors(c *call, v *fsm.View) (any, error) {
	list := apiv1.VendorList{Vendors: []apiv1.Vendor{}}
	for _, x := range v.Vendors(c.principal) {
		list.Vendors = append(list.Vendors, convert.Vendor(x.VendorStatus))
	}
	return list, nil
}

// admitVendor adds a vendor with its public keys (rule V1).
func (s *service) admitVendor(c *call) (any, error) {
	command := &fsmpb.AdmitVendor{Name: c.form.Name("name")}
	if text := c.form.TextUpTo("keys", maxKeyTextBytes); len(c.form.Faults) == 0 {
		keys, err := keyfile.Parse([]byte(text))
		if err != nil {
			c.form.Rejectf("keys", "keys: %s", request.ClipError(err))
		}
		for _, key := range keys {
			command.Keys = append(command.Keys, key)
		}
	}
	return s.runVendorCommand(c, command)
}

func (s *service) renameVendor(c *call) (any, error) {
	return s.runVendorCommand(c, &fsmpb.RenameVendor{Name: c.PathValue("vendor"), To: c.form.Name("name")})
}

// removeVendor removes a vendor that has no pools or instances (rule V3).
func (s *service) removeVendor(c *call) (any, error) {
	return s.runVendorCommand(c, &fsmpb.RemoveVendor{Name: c.PathValue("vendor")})
}

func (s *service) runVendorCommand(c *call, command proto.Message) (any, error) {
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	return convert.Vendor(outcome.GetVendor()), nil
}

// bindTokenToVendor limits a new token with the role vendor to one vendor, whose name it replaces with the id.
func (s *service) bindTokenToVendor(c *call, command *fsmpb.CreateToken) error {
	if roles.Role(command.Role) != roles.Vendor {
		return nil
	}
	v := s.latestView(c)
	if v.ClusterID() == "" {
		return problems.NotInitialised()
	}
	id, refusal := v.TokenVendor(command.Scope.GetVendor())
	if refusal != nil {
		return problems.FromRefusal(refusal)
	}
	// The id of the cluster's first vendor is empty, so its tokens have no scope, as in the releases that
	// support only one vendor.
	command.Scope = roles.Scope{Vendor: id}.Proto()
	return nil
}

// withUnknownKeyAdvice explains how to add the key if a document is signed by one that the cluster doesn't know.
func withUnknownKeyAdvice(err error) error {
	if p := problems.From(err); p.Code == apiv1.CodeDocumentInvalid && p.Facts["reason"] == apiv1.Text("unknown_key") {
		p.Next = "Add the vendor with `licet contract vendor add NAME FILE`, as an operator. " +
			"If the vendor was already added and only its key is new, " +
			"get a key rotation record from the vendor and run `licet contract vendor key apply`. " +
			"`licet contract vendor key list` shows the keys that the cluster knows. " +
			"The setting cluster.vendor_keys applies only when the cluster starts for the first time."
		return p
	}
	return err
}

// Key rotation records (statements, in the API) add or revoke the vendors' public keys.

func (s *service) listVendorKeys(c *call, v *fsm.View) (any, error) {
	keys, err := convert.VendorKeys(v, c.principal)
	return apiv1.VendorKeyList{VendorKeys: keys}, err
}

func (s *service) changeVendorKeys(c *call) (any, error) {
	statement := c.form.Document("statement", signed.StatementKind, signed.LimitedKind)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	command := &fsmpb.ChangeVendorKeys{Statement: statement}
	if strings.HasPrefix(statement, signed.LimitedKind+".") {
		// The cluster has adopted these revisions already, but a retry through a node of 0.9.0 counts as the same
		// request only if both nodes build the same command (rule E1). An unreadable record is refused later.
		command.Rules = rules.Revision1
		if parsed, err := signed.ReadStatement(statement); err == nil && parsed.Limits.Nominal() {
			command.Rules = rules.Revision4
		}
	}
	viewBefore := s.latestView(c)
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, withUnknownKeyAdvice(err)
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
		changed.Dropped = convert.OptionalList(pendingRevisionsSignedBy(viewBefore, c.principal, changed.Revoked.ID))
	}
	return changed, nil
}

// pendingRevisionsSignedBy lists the future revisions of contracts that revoking a key drops (rule C2).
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
