package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// This file serves site quotas (shares, in the API), which limit how much of a contract one site may use.

// listShares handles GET /v1/contracts/{id}/shares. It lists the site quotas of a contract, and how much of each
// is used.
func (s *service) listShares(c *call) (*response, error) {
	v, contract, err := s.lookUpContract(c)
	if err != nil {
		return nil, err
	}
	list := apiv1.ShareList{Shares: []apiv1.Share{}}
	for _, x := range v.SiteQuotasOfContract(contract.Key()) {
		if v.Covers(c.principal, x.Site, contract.Key()) {
			list.Shares = append(list.Shares, convert.SiteQuota(v, x))
		}
	}
	return okResponse(list), nil
}

// putShare handles PUT /v1/contracts/{id}/shares/{site}. It sets a site's quota, which limits how much of a
// contract its instances and pools can have.
func (s *service) putShare(c *call) (*response, error) {
	const minEntries = 0
	share := &fsmpb.ShareRecord{
		Areas:    c.form.Quantities("areas", minEntries),
		Products: c.form.Quantities("products", minEntries),
	}
	return s.runSiteQuotaCommand(c, &fsmpb.PutShare{Share: share})
}

// removeShare handles DELETE /v1/contracts/{id}/shares/{site}. It removes a site's quota.
func (s *service) removeShare(c *call) (*response, error) {
	return s.runSiteQuotaCommand(c, &fsmpb.PutShare{Share: new(fsmpb.ShareRecord), Remove: true})
}

// runSiteQuotaCommand sets or removes the quota of the contract and site in the path.
func (s *service) runSiteQuotaCommand(c *call, command *fsmpb.PutShare) (*response, error) {
	command.Share.Contract = c.PathValue("id")
	command.Share.Site = c.PathValue("site")
	if err := signed.CheckName("site", command.Share.Site); err != nil {
		c.form.Rejectf("site", "%s", request.ClipError(err))
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: command}})
	if err != nil {
		return nil, err
	}
	out := convert.SiteQuota(s.viewAfter(c, outcome), contracts.SiteQuotaFromProto(outcome.GetShare()))
	if command.Remove {
		out.Contract = command.Share.Contract
		out.Site = command.Share.Site
		out.Revision = store.AbsentRevision
	}
	return okResponse(out), nil
}
