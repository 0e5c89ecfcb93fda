package api

import (
	"encoding/json"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
)

func (s *service) listNotices(c *call) (*answer, error) {
	after := c.query.Number("after", 0, request.MaxID, 0)
	limit := c.query.PageSize()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.NoticeList
	found := v.Notices(after, limit+1)
	page.Notices, page.Next = pageOf(found, limit, convert.Notification, func(x apiv1.Notice) uint64 { return x.ID })
	return ok(page), nil
}

// EncodeNotice encodes a notice in the API's JSON format, for receivers such as webhooks.
func EncodeNotice(x *notices.Notice) ([]byte, error) { return json.Marshal(convert.Notification(x)) }

func (s *service) testNotice(c *call) (*answer, error) {
	command := new(fsmpb.TestNotice)
	switch mailed, called := c.form.Has("address"), c.form.Has("webhook"); {
	case mailed == called:
		c.form.Rejectf("address", "address, webhook: set exactly one of them")
	case mailed:
		command.Address = c.form.Text("address", request.Normalised(signed.CheckEmail))
	default:
		command.Webhook = c.form.Text("webhook", signed.CheckName)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_TestNotice{TestNotice: command}})
	if err != nil {
		return nil, err
	}
	return ok(convert.Notification(notices.NoticeFromProto(o.GetNotice()))), nil
}

func (s *service) getResponsible(c *call) (*answer, error) {
	id := c.PathValue("id")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	address, overridden, refused := v.Responsible(id)
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	out := apiv1.Responsible{
		Contract:   id,
		Address:    address,
		Overridden: overridden,
		Revision:   fsm.AddressRevision(address),
	}
	return c.tagged(out.Revision, out), nil
}

func (s *service) setResponsible(c *call) (*answer, error) {
	id := c.PathValue("id")
	address := c.form.Text("address", request.Normalised(signed.CheckEmail))
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.decideResponsible(c, id, address)
}

func (s *service) resetResponsible(c *call) (*answer, error) {
	id := c.PathValue("id")
	return s.decideResponsible(c, id, "")
}

func (s *service) decideResponsible(c *call, id, address string) (*answer, error) {
	command := &fsmpb.SetResponsible{Contract: id, Address: address}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_SetResponsible{SetResponsible: command}})
	if err != nil {
		return nil, err
	}
	x := o.GetResponsible()
	return ok(apiv1.Responsible{
		Contract:   x.GetContract(),
		Address:    x.GetAddress(),
		Overridden: x.GetOverridden(),
		Revision:   fsm.AddressRevision(x.GetAddress()),
	}), nil
}
