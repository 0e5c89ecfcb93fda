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

// This file serves notifications (notices, in the API) and each contract's contact address (its responsible
// address).

// listNotices handles GET /v1/notices. It lists notifications, oldest first.
func (s *service) listNotices(c *call) (*response, error) {
	after := c.query.Number("after", 0, request.MaxID, 0)
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.NoticeList
	found := v.Notices(after, limit+1)
	page.Notices, page.Next = buildPage(found, limit, convert.Notification, func(x apiv1.Notice) uint64 { return x.ID })
	return okResponse(page), nil
}

// EncodeNotification encodes a notice in the API's JSON format, for receivers such as webhooks.
func EncodeNotification(x *notices.Notice) ([]byte, error) {
	return json.Marshal(convert.Notification(x))
}

// testNotice handles POST /v1/notices/test. It sends a test notification to an e-mail address or a webhook.
func (s *service) testNotice(c *call) (*response, error) {
	command := new(fsmpb.TestNotice)
	hasAddress := c.form.Has("address")
	hasWebhook := c.form.Has("webhook")
	switch {
	case hasAddress == hasWebhook:
		c.form.Rejectf("address", "address, webhook: set exactly one of them")
	case hasAddress:
		command.Address = c.form.Text("address", request.Normalised(signed.CheckEmail))
	default:
		command.Webhook = c.form.Text("webhook", signed.CheckName)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_TestNotice{TestNotice: command}})
	if err != nil {
		return nil, err
	}
	return okResponse(convert.Notification(notices.NoticeFromProto(outcome.GetNotice()))), nil
}

// getResponsible handles GET /v1/contracts/{id}/responsible. It returns a contract's contact address, which is
// notified when a limit is reached (rule A6).
func (s *service) getResponsible(c *call) (*response, error) {
	id := c.PathValue("id")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	address, overridden, refusal := v.FindContact(id)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	out := apiv1.Responsible{
		Contract:   id,
		Address:    address,
		Overridden: overridden,
		Revision:   fsm.AddressRevision(address),
	}
	return c.responseWithETag(out.Revision, out), nil
}

// setResponsible handles PUT /v1/contracts/{id}/responsible. It overrides a contract's contact address (rule A6).
func (s *service) setResponsible(c *call) (*response, error) {
	id := c.PathValue("id")
	address := c.form.Text("address", request.Normalised(signed.CheckEmail))
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.runSetContact(c, id, address)
}

// resetResponsible handles DELETE /v1/contracts/{id}/responsible. It resets the contact address to the one in the
// signed contract (rule A6).
func (s *service) resetResponsible(c *call) (*response, error) {
	id := c.PathValue("id")
	return s.runSetContact(c, id, "")
}

// runSetContact sets a contract's contact address. An empty address restores the one in the signed contract.
func (s *service) runSetContact(c *call, id, address string) (*response, error) {
	command := &fsmpb.SetResponsible{Contract: id, Address: address}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_SetResponsible{SetResponsible: command}})
	if err != nil {
		return nil, err
	}
	contact := outcome.GetResponsible()
	return okResponse(apiv1.Responsible{
		Contract:   contact.GetContract(),
		Address:    contact.GetAddress(),
		Overridden: contact.GetOverridden(),
		Revision:   fsm.AddressRevision(contact.GetAddress()),
	}), nil
}
