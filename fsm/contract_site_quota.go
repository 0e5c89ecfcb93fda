package fsm

import (
	"errors"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// putSiteQuota sets or removes a site's quota, which limits how many of a contract's named users (by area) and seats
// (by product) the site can have. A site that is already above its new quota keeps what it has, but can't grow. The
// stored formats call a quota a share.
func (s *State) putSiteQuota(cmd *fsmpb.PutShare) (fsmpb.Result, *fsmpb.Refusal) {
	areas, areasErr := base.ParseAreas("areas", cmd.Share.GetAreas())
	products, productsErr := base.ParseAreas("products", cmd.Share.GetProducts())
	quota := &contracts.SiteQuota{
		Contract: cmd.Share.GetContract(),
		Site:     cmd.Share.GetSite(),
		Areas:    areas,
		Products: products,
	}
	err := errors.Join(contracts.CheckVendorContract(quota.Contract), signed.CheckName("site", quota.Site), areasErr,
		productsErr)
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	c, ok := s.ContractTable.Get(quota.Contract)
	if !ok {
		return nil, refusals.New(refusals.ContractNotFound, "contract", quota.Contract)
	}
	if cmd.Remove {
		s.accounts().MarkGroupForReview(quota.Contract)
		s.ShareTable.Delete(&s.Checksum, store.NameKey(quota.Contract, quota.Site))
		s.seats().RestockSite(quota)
		return nil, nil
	}
	if err := s.contracts().CheckSiteQuota(c, quota); err != nil {
		return nil, refusals.BadInput(err)
	}
	s.ShareTable.Set(&s.Checksum, store.NameKey(quota.Contract, quota.Site), quota)
	s.seats().RestockSite(quota)
	return &fsmpb.Outcome_Share{Share: quota.Proto()}, nil
}
