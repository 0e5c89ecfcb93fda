package api

import (
	"fmt"
	"net/url"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
)

// This file manages webhooks, the URLs to which licet posts notifications.

// listWebhooks handles GET /v1/webhooks. It lists the webhooks that receive notifications.
func (s *service) listWebhooks(c *call) (*response, error) {
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	list := apiv1.WebhookList{Webhooks: []apiv1.Webhook{}}
	for _, w := range v.Webhooks() {
		list.Webhooks = append(list.Webhooks, convert.Webhook(w))
	}
	return okResponse(list), nil
}

// putWebhook handles PUT /v1/webhooks/{webhook}. It creates or replaces a webhook.
func (s *service) putWebhook(c *call) (*response, error) {
	name := c.PathValue("webhook")
	command := &fsmpb.PutWebhook{
		Name:  name,
		Url:   c.form.Text("url", checkWebhookURL),
		Kinds: c.form.Texts("kinds", len(notices.NoticeKinds()), checkNoticeKind),
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return s.runWebhookCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_PutWebhook{PutWebhook: command}})
}

// deleteWebhook handles DELETE /v1/webhooks/{webhook}. It removes a webhook.
func (s *service) deleteWebhook(c *call) (*response, error) {
	command := &fsmpb.DeleteWebhook{Name: c.PathValue("webhook")}
	return s.runWebhookCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_DeleteWebhook{DeleteWebhook: command}})
}

func (s *service) runWebhookCommand(c *call, body *fsmpb.Body) (*response, error) {
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	return okResponse(convert.Webhook(notices.WebhookFromProto(outcome.GetWebhook()))), nil
}

// checkWebhookURL accepts only well-formed HTTPS URLs without credentials or a fragment.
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
