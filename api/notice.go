package api

import (
	"encoding/json"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/notify"
)

func (s *service) listNotices(c *call) (*answer, error) {
	after := c.query.number("after", 0, maxSerial, 0)
	limit := c.query.limit()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.NoticeList
	found := v.Notices(after, limit+1)
	page.Notices, page.Next = pageOf(found, limit, noticeOf, func(x apiv1.Notice) uint64 { return x.ID })
	return ok(page), nil
}

func noticeOf(x *notices.Notice) apiv1.Notice {
	text := notify.Compose(x)
	return apiv1.Notice{
		ID:         x.ID,
		Time:       time.UnixMilli(x.WallMs).UTC(),
		Kind:       string(x.Kind),
		Subject:    text.Subject,
		Detail:     text.Detail,
		Next:       text.Next,
		Contract:   x.Contract,
		Address:    x.Address,
		Webhook:    x.Webhook,
		Serial:     x.Serial,
		Instance:   x.Instance,
		Area:       x.Area,
		Allocation: x.Allocation,
		Active:     x.Active,
		Blocked:    x.Blocked,
		Pool:       x.Pool,
		Product:    x.Product,
		Used:       x.Used,
		Size:       x.Size,
		Percent:    x.Percent,
		Ends:       momentOf(x.EndMs),
		Days:       x.Days,
		Request:    x.Request,
		State:      x.StateName(),
		Answer:     x.Answer,
		Node:       x.Node,
		Since:      momentOf(x.SinceMs),
		Ticket:     x.Ticket,
		Token:      x.Token,
		Server:     x.Server,
		Customer:   x.Customer,
		People:     x.People,
		Reason:     x.Code,
	}
}

// EncodeNotice encodes a notice in the API's JSON format, for receivers such as webhooks.
func EncodeNotice(x *notices.Notice) ([]byte, error) { return json.Marshal(noticeOf(x)) }

func (s *service) testNotice(c *call) (*answer, error) {
	command := new(fsmpb.TestNotice)
	switch mailed, called := c.form.has("address"), c.form.has("webhook"); {
	case mailed == called:
		c.form.fault("address", "address, webhook: set exactly one of them")
	case mailed:
		command.Address = c.form.checked("address", typed(signed.CheckEmail))
	default:
		command.Webhook = c.form.checked("webhook", signed.CheckName)
	}
	if err := c.form.done(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_TestNotice{TestNotice: command}})
	if err != nil {
		return nil, err
	}
	return ok(noticeOf(notices.NoticeFromProto(o.GetNotice()))), nil
}

func (s *service) getResponsible(c *call) (*answer, error) {
	id := c.PathValue("id")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	address, overridden, refused := v.Responsible(id)
	if refused != nil {
		return nil, refusal(refused)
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
	address := c.form.checked("address", typed(signed.CheckEmail))
	if err := c.form.done(); err != nil {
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
