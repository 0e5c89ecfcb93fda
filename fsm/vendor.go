package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// removeVendor removes a vendor with its tokens, and moves its contracts to an archive, the shelf (rule V3). It scans
// all contracts and tokens, which is acceptable for such a rare command.
func (s *State) removeVendor(cmd *fsmpb.RemoveVendor) (fsmpb.Result, *fsmpb.Refusal) {
	old, refusal := s.ActiveVendor(cmd.Name)
	if refusal != nil {
		return nil, refusal
	}
	ofAnotherVendor := func(c *contracts.Contract) bool { return c.Vendor != old.ID }
	vendorContracts := slices.DeleteFunc(s.ContractTable.Rows.Values(), ofAnotherVendor)
	if refusal := s.vendorInUseRefusal(old, vendorContracts); refusal != nil {
		return nil, refusal
	}
	vendor := store.Edit(old)
	vendor.RemovedMs = s.Now.WallMs
	status := s.VendorStatus(vendor)
	for _, c := range vendorContracts {
		s.dropContract(c)
		s.contracts().ShelveContract(c)
		status.Contracts++
	}
	for _, token := range s.TokenTable.Rows.Values() {
		if vendorID, ok := s.VendorOfPrincipal(token.Principal()); ok && vendorID == vendor.ID {
			s.tokens().RevokeUnchecked(token)
			status.Tokens++
		}
	}
	s.contracts().SetVendor(vendor)
	return &fsmpb.Outcome_Vendor{Vendor: status}, nil
}

// vendorInUseRefusal refuses to remove a vendor if one of its contracts still has a pool or an instance.
func (t *tables) vendorInUseRefusal(vendor *contracts.VendorRow, vendorContracts []*contracts.Contract) *fsmpb.Refusal {
	for _, c := range vendorContracts {
		name := vendor.Name + ":" + c.Doc.ID
		if pools := t.ContractPools(c.Key()); len(pools) > 0 {
			return refusals.New(refusals.VendorInUse,
				"vendor", vendor.Name, "contract", name, "what", "pool", "which", pools[0].Name)
		}
		const fromStart, limit = 0, 1
		instances := store.RowsOwned(t.InstanceTable, t.InstancesByContract, []string{c.Key()}, fromStart, limit)
		if len(instances) > 0 {
			return refusals.New(refusals.VendorInUse,
				"vendor", vendor.Name, "contract", name, "what", "instance", "which", instances[0].Serial)
		}
	}
	return nil
}

// dropContract deletes a contract without pools and instances, together with its license requests,
// quotas, contact address and the records of its notifications.
func (s *State) dropContract(c *contracts.Contract) {
	open, closed := s.LicenseRequestsOf(c.Key())
	for _, r := range slices.Concat(open, closed) {
		s.accounts().DropLicenseRequest(r)
	}
	contractPrefix := store.NameKey(c.Key(), "")
	store.DeleteWithPrefix(&s.Checksum, s.ShareTable, contractPrefix) // the quotas
	s.ContactTable.Delete(&s.Checksum, c.Key())
	for _, kind := range []notices.NoticeKind{notices.ContractExpires, notices.GraceBegun, notices.ContractOver} {
		sent := &sentNotice{Kind: kind, Name: c.Key()}
		s.sentNotices.Delete(&s.Checksum, sent.key())
	}
	s.IndexContract(store.Remove, c)
	s.ContractTable.Delete(&s.Checksum, c.Key())
}
