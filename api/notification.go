package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
)

// This part serves notifications (notices, in the API) and each contract's contact address (its responsible address).

func (s *service) listNotices(c *call) (any, error) {
	after := c.query.AfterID()
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.NoticeList
	found := v.Notices(after, limit+1)
	page.Notices, page.Next, err = buildPage(c.ctx, found, limit, convert.Notification,
		func(x apiv1.Notice) uint64 { return x.ID })
	return page, err
}

// EncodeNotification encodes a notice in the API's JSON format, for receivers such as webhooks.
func EncodeNotification(x *notices.Notice) ([]byte, error) {
	return json.Marshal(convert.Notification(x))
}

func (s *service) testNotice(c *call) (any, error) {
	command := new(fsmpb.TestNotice)
	switch hasAddress := c.form.Has("address"); {
	case hasAddress == c.form.Has("webhook"):
		c.form.Rejectf("address", "address, webhook: set exactly one of them")
	case hasAddress:
		command.Address = c.form.Text("address", request.Normalised(signed.CheckEmail))
	default:
		command.Webhook = c.form.Name("webhook")
	}
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	return convert.Notification(notices.NoticeFromProto(outcome.GetNotice())), nil
}

// getResponsible returns a contract's contact address, which is notified when a limit is reached (rule A6).
func (s *service) getResponsible(c *call, v *fsm.View) (any, error) {
	id := c.PathValue("id")
	address, overridden, refusal := v.FindContact(id)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	revision := fsm.AddressRevision(address)
	out := apiv1.Responsible{Contract: id, Address: address, Overridden: overridden, Revision: revision}
	return c.withETag(revision, out), nil
}

// setResponsible overrides a contract's contact address (rule A6).
func (s *service) setResponsible(c *call) (any, error) {
	return s.runSetContact(c, c.form.Text("address", request.Normalised(signed.CheckEmail)))
}

// resetResponsible resets the contact address to the one in the signed contract (rule A6).
func (s *service) resetResponsible(c *call) (any, error) { return s.runSetContact(c, "") }

// runSetContact sets a contract's contact address. An empty address restores the one in the signed contract.
func (s *service) runSetContact(c *call, address string) (any, error) {
	outcome, err := s.submit(c, &fsmpb.SetResponsible{Contract: c.PathValue("id"), Address: address})
	if err != nil {
		return nil, err
	}
	contact := outcome.GetResponsible()
	return apiv1.Responsible{
		Contract:   contact.GetContract(),
		Address:    contact.GetAddress(),
		Overridden: contact.GetOverridden(),
		Revision:   fsm.AddressRevision(contact.GetAddress()),
	}, nil
}

var deliveryStates = map[string]fsmpb.DeliveryState{
	"waiting":   notices.DeliveryWaiting,
	"delivered": notices.DeliveryDelivered,
	"dead":      notices.DeliveryDead,
}

func checkDeliveryState(field, text string) error {
	if _, ok := deliveryStates[text]; !ok {
		return fmt.Errorf("%s: %.40q is not one of waiting, delivered, dead", field, text)
	}
	return nil
}

func (s *service) listDeliveries(c *call) (any, error) {
	page := notices.DeliveryPage{
		After:  c.query.AfterID(),
		Notice: c.query.ID("notice"),
		State:  deliveryStates[c.query.Text("state", checkDeliveryState)],
	}
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var list apiv1.DeliveryList
	found := v.Deliveries(page, limit+1)
	toAPI := func(x *notices.Delivery) apiv1.Delivery { return convert.Delivery(x, v) }
	list.Deliveries, list.Next, err = buildPage(c.ctx, found, limit, toAPI,
		func(x apiv1.Delivery) uint64 { return x.ID })
	return list, err
}

func (s *service) resendDelivery(c *call) (any, error) {
	outcome, err := s.submit(c, &fsmpb.ResendDelivery{Delivery: c.pathNumber("delivery")})
	if err != nil {
		return nil, err
	}
	return convert.Delivery(notices.DeliveryFromProto(outcome.GetDelivery()), s.Node.View()), nil
}

func (s *service) listWebhooks(_ *call, v *fsm.View) (any, error) {
	return apiv1.WebhookList{Webhooks: convert.List(v.Webhooks(), convert.Webhook)}, nil
}

func (s *service) putWebhook(c *call) (any, error) {
	return s.runWebhookCommand(c, &fsmpb.PutWebhook{
		Name:  c.PathValue("webhook"),
		Url:   c.form.Text("url", checkWebhookURL),
		Kinds: c.form.Texts("kinds", len(notices.NoticeKinds()), checkNoticeKind),
	})
}

func (s *service) deleteWebhook(c *call) (any, error) {
	return s.runWebhookCommand(c, &fsmpb.DeleteWebhook{Name: c.PathValue("webhook")})
}

func (s *service) runWebhookCommand(c *call, command proto.Message) (any, error) {
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	return convert.Webhook(notices.WebhookFromProto(outcome.GetWebhook())), nil
}

func checkWebhookURL(field, text string) error {
	u, err := url.Parse(text)
	switch {
	case len(text) > notices.MaxWebhookURL:
		return fmt.Errorf("%s: %d bytes exceed the limit of %d", field, len(text), notices.MaxWebhookURL)
	case err != nil || u.Scheme != "https" || u.Hostname() == "" || u.String() != text:
		return fmt.Errorf("%s: it is not a URL of the form https://HOST/PATH", field)
	case u.User != nil:
		return fmt.Errorf("%s: it must not contain credentials, because the list of webhooks would show them; verify "+
			"the signature of each notification instead", field)
	case u.Fragment != "":
		return fmt.Errorf("%s: it must not have a fragment, because the part after # is never sent", field)
	}
	return nil
}

func checkNoticeKind(field, text string) error {
	if !slices.Contains(notices.NoticeKinds(), notices.NoticeKind(text)) {
		return fmt.Errorf("%s: %.40q is not one of the kinds, such as %s, "+
			"that `licet help settings webhook create` lists", field, text, notices.SeatsDenied)
	}
	return nil
}
