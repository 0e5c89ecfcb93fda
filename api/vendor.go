package api

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/keyfile"
)

// maxKeyText is the length of the longest text with a vendor's keys, in bytes.
const maxKeyText = 16 << 10

func (s *service) listVendors(c *call) (*answer, error) {
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	list := apiv1.VendorList{Vendors: []apiv1.Vendor{}}
	for _, x := range v.Vendors(c.principal) {
		list.Vendors = append(list.Vendors, vendorOf(x.VendorStatus))
	}
	return ok(list), nil
}

func (s *service) admitVendor(c *call) (*answer, error) {
	command := &fsmpb.AdmitVendor{Name: c.form.checked("name", signed.CheckName)}
	if text := c.form.text("keys", maxKeyText); len(c.form.faults) == 0 {
		keys, err := keyfile.Parse([]byte(text))
		if err != nil {
			c.form.fault("keys", "keys: %s", clipped(err))
		}
		for _, key := range keys {
			command.Keys = append(command.Keys, key)
		}
	}
	return s.decideVendor(c, &fsmpb.Body{Kind: &fsmpb.Body_AdmitVendor{AdmitVendor: command}})
}

func (s *service) renameVendor(c *call) (*answer, error) {
	command := &fsmpb.RenameVendor{Name: c.PathValue("vendor"), To: c.form.checked("name", signed.CheckName)}
	return s.decideVendor(c, &fsmpb.Body{Kind: &fsmpb.Body_RenameVendor{RenameVendor: command}})
}

func (s *service) removeVendor(c *call) (*answer, error) {
	command := &fsmpb.RemoveVendor{Name: c.PathValue("vendor")}
	return s.decideVendor(c, &fsmpb.Body{Kind: &fsmpb.Body_RemoveVendor{RemoveVendor: command}})
}

func (s *service) decideVendor(c *call, body *fsmpb.Body) (*answer, error) {
	if err := c.form.done(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, body)
	if err != nil {
		return nil, err
	}
	return ok(vendorOf(o.GetVendor())), nil
}

func vendorOf(x *fsmpb.VendorStatus) apiv1.Vendor {
	return apiv1.Vendor{
		Name:      x.GetName(),
		Keys:      append([]string{}, x.GetKeys()...),
		Admitted:  momentOf(x.GetAdmittedMs()),
		Removed:   momentOf(x.GetRemovedMs()),
		Contracts: x.GetContracts(),
		Tokens:    x.GetTokens(),
		Revision:  fsm.VendorRevision(x.GetName()),
	}
}

// shownVendor returns a vendor's name, or "" in a cluster that has only its unnamed first vendor.
func shownVendor(v *fsm.View, id string) string {
	if !v.HasVendorRecords() {
		return ""
	}
	return v.VendorName(id)
}

// vendorOfRole is like shownVendor, for the vendor that a role acts for.
func vendorOfRole(v *fsm.View, role roles.Role, scope roles.Scope) string {
	if role != roles.Vendor {
		return ""
	}
	return cmp.Or(scope.Vendor, shownVendor(v, ""))
}

// tokenVendor binds a new token of the role vendor to the one that the caller means.
func (s *service) tokenVendor(c *call, command *fsmpb.CreateToken) error {
	if roles.Role(command.Role) != roles.Vendor {
		return nil
	}
	v := s.latest(c)
	if v.ClusterID() == "" {
		return notInitialised()
	}
	id, refused := v.TokenVendor(command.Scope.GetVendor())
	if refused != nil {
		return refusal(refused)
	}
	// The first vendor's tokens have no scope, as in versions that know no other.
	command.Scope = roles.Scope{Vendor: id}.Proto()
	return nil
}

// adviseAdmission explains how to add the key if a document is signed by one that the cluster doesn't know.
func (s *service) adviseAdmission(err error) error {
	if p := problemOf(err); p.code == apiv1.CodeDocumentInvalid && p.facts["reason"] == apiv1.Text("unknown_key") {
		v := s.Node.View()
		before, _, listsKeys := strings.Cut(p.detail, " (known:")
		if listsKeys && (v.HasVendorRecords() || len(v.VendorKeys()) == 0) {
			// These are the first vendor's keys. There may be none, or the caller may be another.
			p.detail = before + "."
		}
		p.next = "Add the vendor with `licet vendors add NAME FILE`, as an operator. If the vendor was already " +
			"added and only its key is new, " +
			"get a key rotation record from the vendor and run `licet vendors key apply`. " +
			"The setting cluster.vendor_keys applies only when the cluster starts for the first time."
		return p
	}
	return err
}
