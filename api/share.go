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

func (s *service) listShares(c *call) (*answer, error) {
	v, contract, err := s.contract(c)
	if err != nil {
		return nil, err
	}
	list := apiv1.ShareList{Shares: []apiv1.Share{}}
	for _, x := range v.Shares(contract.Key()) {
		if v.Covers(c.principal, x.Site, contract.Key()) {
			list.Shares = append(list.Shares, convert.SiteQuota(v, x))
		}
	}
	return ok(list), nil
}

func (s *service) putShare(c *call) (*answer, error) {
	share := &fsmpb.ShareRecord{Areas: c.form.Quantities("areas", 0), Products: c.form.Quantities("products", 0)}
	return s.decideShare(c, &fsmpb.PutShare{Share: share})
}

func (s *service) removeShare(c *call) (*answer, error) {
	return s.decideShare(c, &fsmpb.PutShare{Share: new(fsmpb.ShareRecord), Remove: true})
}

func (s *service) decideShare(c *call, command *fsmpb.PutShare) (*answer, error) {
	command.Share.Contract = c.PathValue("id")
	command.Share.Site = c.PathValue("site")
	if err := signed.CheckName("site", command.Share.Site); err != nil {
		c.form.Rejectf("site", "%s", request.ClipError(err))
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_PutShare{PutShare: command}})
	if err != nil {
		return nil, err
	}
	out := convert.SiteQuota(s.viewAfter(c, o), contracts.ShareFromProto(o.GetShare()))
	if command.Remove {
		out.Contract = command.Share.Contract
		out.Site = command.Share.Site
		out.Revision = store.AbsentRevision
	}
	return ok(out), nil
}
