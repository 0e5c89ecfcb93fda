package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// removeVendor removes a vendor with its contracts and tokens (rule V3).
// It scans all contracts and tokens, which is
// acceptable for such a rare command.
func (s *State) removeVendor(cmd *fsmpb.RemoveVendor) (fsmpb.Result, *fsmpb.Refusal) {
	old, refusal := s.ActiveVendor(cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	ofAnotherVendor := func(c *contracts.Contract) bool { return c.Vendor != old.ID }
	held := slices.DeleteFunc(s.ContractTable.Rows.Values(), ofAnotherVendor)
	if refusal := s.vendorInUse(old, held); refusal != nil {
		return nil, refusal
	}
	x := store.Edit(old)
	x.RemovedMs = s.Now.WallMs
	status := s.VendorStatus(x)
	for _, c := range held {
		s.dropContract(c)
		s.contracts().ShelveContract(c)
		status.Contracts++
	}
	for _, token := range s.TokenTable.Rows.Values() {
		if own, ok := s.VendorOfRole(token.Principal()); ok && own == x.ID {
			s.tokens().DropToken(token)
			status.Tokens++
		}
	}
	s.contracts().SetVendor(x)
	return &fsmpb.Outcome_Vendor{Vendor: status}, nil
}

// vendorInUse refuses to remove a vendor if one of its contracts still has a pool or an instance.
func (t *tables) vendorInUse(x *contracts.VendorRow, held []*contracts.Contract) *fsmpb.Refusal {
	for _, c := range held {
		name := x.Name + ":" + c.Doc.ID
		if pools := t.ContractPools(c.Key()); len(pools) > 0 {
			return refusals.New(refusals.VendorInUse,
				"vendor", x.Name, "contract", name, "what", "pool", "which", pools[0].Name)
		}
		instances := store.RowsOwned(t.InstanceTable, t.InstancesByContract, []string{c.Key()}, 0, 1)
		if len(instances) > 0 {
			return refusals.New(refusals.VendorInUse,
				"vendor", x.Name, "contract", name, "what", "instance", "which", instances[0].Serial)
		}
	}
	return nil
}

// dropContract deletes a contract without pools and instances, together with its license requests,
// quotas and contact address.
func (s *State) dropContract(c *contracts.Contract) {
	open, closed := s.LicenseRequestsOf(c.Key())
	for _, r := range slices.Concat(open, closed) {
		s.accounts().DropLicenseRequest(r)
	}
	store.DeleteWithPrefix(&s.Checksum, s.ShareTable, store.NameKey(c.Key(), ""))
	s.ResponsibleTable.Delete(&s.Checksum, c.Key())
	for _, kind := range []notices.NoticeKind{notices.ContractExpires, notices.GraceBegun, notices.ContractOver} {
		sent := &sentNotice{Kind: kind, Name: c.Key()}
		s.sentNotices.Delete(&s.Checksum, sent.key())
	}
	s.IndexContract(store.Remove, c)
	s.ContractTable.Delete(&s.Checksum, c.Key())
}
