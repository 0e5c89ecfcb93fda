package clusterpages

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const webhooksPath = "/cluster/webhooks"

func describeNotificationKind(kind string) string {
	return cmp.Or(notices.NoticeKind(kind).Occasion(), humanize.CodeToWords(kind))
}

// WebhooksPage lists the webhooks that receive notifications.
func WebhooksPage(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.Webhooks(req.Ctx, remote.LocalRead)
	if err != nil {
		return nil, err
	}
	page := &ui.Page{
		Title: "Webhooks",
		Lead:  "A webhook sends licet's notifications to a chat service, such as Slack or Teams, or to a program.",
		Live:  true,
	}
	page.Actions = req.LinksIf(roles.MayAdminister, ui.Link{Text: "Add a webhook", URL: "/new/webhook", Primary: true})

	table := page.AddTable("All webhooks", "There are no webhooks yet.", "Webhook", "Sends to", "When", "State", "")
	for _, webhook := range resp.Value.Webhooks {
		state := "active"
		if webhook.Ended != nil {
			state = "stopped: since " + req.FormatTime(*webhook.Ended)
			page.AddNote("warn", nil, "Webhook %s isn't receiving notifications. "+
				"It resumes when you save its URL again, or when a test notification is delivered.", webhook.Name)
		}
		kinds := ui.Map(webhook.Kinds, func(kind string) string { return ui.Sentence(describeNotificationKind(kind)) })
		when := cmp.Or(strings.Join(kinds, " "), "All notifications.")
		base := ui.Path("cluster", "webhooks", webhook.Name)
		actions := req.LinksIf(roles.MayAdminister,
			ui.Link{Text: "Test", URL: base + "/test", Subject: webhook.Name},
			ui.Link{Text: "Edit", URL: base + "/change", Subject: webhook.Name},
			ui.Link{Text: "Remove", URL: base + "/remove", Subject: webhook.Name})
		table.AddRow(webhook.Name, strings.TrimPrefix(webhook.URL, "https://"), when, state, actions)
	}
	table.Actions = ui.LinkTo("Download the keys for verifying notifications", keysPath+"?download=true")
	return page, nil
}

var errNoWebhook = ui.Errorf(http.StatusNotFound, "There is no such webhook. Somebody may have removed it.")

// webhookInPath returns the webhook that the URL names. If there is none, it returns errNoWebhook together with a
// placeholder, with which EditWebhookForm can continue.
func webhookInPath(req *web.Request) (apiv1.Webhook, error) {
	webhook := apiv1.Webhook{Name: req.HTTP.PathValue("webhook"), Revision: client.AbsentRevision}
	list, err := remote.Value(req.Client.Webhooks(req.Ctx, remote.LocalRead))
	for _, existing := range list.Webhooks {
		if existing.Name == webhook.Name {
			return existing, nil
		}
	}
	return webhook, cmp.Or(err, error(errNoWebhook))
}

// AddWebhookForm adds a webhook.
func AddWebhookForm(req *web.Request) (*ui.Form, error) {
	webhook := &apiv1.Webhook{Revision: client.AbsentRevision, Kinds: req.Query["kind"]}
	form := &ui.Form{Title: "Add a webhook", Button: "Add the webhook"}
	form.AddName("webhook", "Name", &webhook.Name)
	return webhookForm(req, form, webhook, "The URL must start with https://. "+
		"Your chat service shows it when you add an incoming webhook there."), nil
}

// EditWebhookForm edits a webhook.
func EditWebhookForm(req *web.Request) (*ui.Form, error) {
	webhook, err := webhookInPath(req)
	// A submitted form continues even if the webhook was removed, so that the user's input isn't lost.
	removedWhileEditing := errors.Is(err, errNoWebhook) && req.HTTP.Method == http.MethodPost
	if err != nil && !removedWhileEditing {
		return nil, err
	}
	form := &ui.Form{Title: "Edit webhook " + webhook.Name, Button: "Save"}
	hint := "Enter the whole URL again. It is a secret, so licet never shows it."
	if webhook.URL != "" {
		hint += " The current URL starts with " + webhook.URL + "."
	}
	return webhookForm(req, form, &webhook, hint), nil
}

// webhookForm completes a form with the fields and the action that adding and editing a webhook share.
func webhookForm(req *web.Request, form *ui.Form, webhook *apiv1.Webhook, addressHint string) *ui.Form {
	var definition apiv1.WebhookDefinition
	form.Back = webhooksPath
	form.Revision = webhook.Revision // saving fails if somebody else has changed the webhook meanwhile
	form.AddText("url", "URL", &definition.URL).Require().SetHint(addressHint)
	if len(webhook.Kinds) == 0 {
		form.BeginCollapsedGroup("Send only some notifications")
	} else {
		form.AddHeading("Send only these notifications, or all if none is ticked")
	}
	kinds := notices.NoticeKinds()
	ticked := make([]bool, len(kinds))
	for i, kind := range kinds {
		ticked[i] = slices.Contains(webhook.Kinds, string(kind))
		form.AddCheckbox("kinds."+string(kind), describeNotificationKind(string(kind)), &ticked[i])
	}

	form.Apply = func(ctx context.Context) (string, error) {
		for i, kind := range kinds {
			if ticked[i] {
				definition.Kinds = append(definition.Kinds, string(kind))
			}
		}
		_, err := req.Client.PutWebhook(ctx, webhook.Name, definition)
		return "Webhook " + webhook.Name + " was saved. Test it to check that notifications arrive.",
			ui.NameTakenError(err, "webhook", "A webhook with this name already exists.")
	}
	return form
}

// WebhookTestForm sends a test notification.
func WebhookTestForm(req *web.Request) (*ui.Form, error) {
	webhook, err := webhookInPath(req)
	form := ui.NewForm("Test webhook "+webhook.Name+"?", "Send the test", webhooksPath)
	form.Lead = "licet will send a test notification to this webhook."
	form.Apply = func(ctx context.Context) (string, error) {
		err := sendTestNotification(ctx, req, webhook.Name)
		return "The test notification was delivered to webhook " + webhook.Name + ".", err
	}
	return form, err
}

// sendTestNotification sends a test notification to a webhook, and waits for the result.
func sendTestNotification(ctx context.Context, req *web.Request, webhook string) error {
	sent, err := req.Client.TestNotice(ctx, apiv1.NoticeTest{Webhook: webhook})
	if err != nil {
		return err
	}
	const deliveryTimeout = time.Minute
	req.ExtendDeadline(2 * deliveryTimeout) // leaves time to respond after the wait
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	resp, err := req.Client.AwaitDelivery(ctx, sent.Value.ID)
	if err != nil {
		return ui.Errorf(http.StatusGatewayTimeout, "The test has no result yet. The Notifications page will show it.")
	}
	if delivery := resp.Value.Deliveries[0]; delivery.State != "delivered" {
		return ui.Errorf(http.StatusConflict, "The test failed. %s", delivery.Reason)
	}
	return nil
}

// RemoveWebhookForm removes a webhook.
func RemoveWebhookForm(req *web.Request) (*ui.Form, error) {
	webhook, err := webhookInPath(req)
	form := ui.NewForm("Remove webhook "+webhook.Name+"?", "Remove the webhook", webhooksPath)
	form.Revision = webhook.Revision
	form.Lead = strings.TrimPrefix(webhook.URL, "https://") +
		" won't receive any more notifications, including pending ones."
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.DeleteWebhook(ctx, webhook.Name)
		return "Webhook " + webhook.Name + " was removed.", err
	}
	return form, err
}

// DeliveriesPage lists failed, pending and delivered notifications.
func DeliveriesPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{
		Title: "Notifications",
		Lead: "licet sends notifications by e-mail and to webhooks. If a delivery fails, " +
			"licet retries it for a while.",
		Live: true,
	}
	sections := []struct{ state, title string }{{"dead", "Failed"}, {"waiting", "Pending"}, {"delivered", "Delivered"}}
	for _, section := range sections {
		table := page.AddTable(section.title, "None.", noun.DeliveryColumns.Titles("")...)
		req.FillTable(table, section.state, func(after uint64, limit int) (uint64, error) {
			query := client.DeliveryPage{State: section.state}
			query.NumberPage = client.NumberPage{After: after, Limit: limit}
			list, err := req.Read(req.Client.Deliveries, query)
			for _, delivery := range list.Deliveries {
				resend := ui.Link{Text: "Send again", URL: ui.Path("cluster", "deliveries", delivery.ID, "resend")}
				resend.Subject = fmt.Sprint("notification ", delivery.ID)
				row := noun.DeliveryColumns.Values(delivery, req.LinksIf(roles.MayAdminister, resend))
				if delivery.Reason != "" {
					row[len(row)-2] = ui.Cell{Parts: ui.MarkCommands(delivery.Reason)} // the last column has the link
				}
				req.AddRow(table, row)
			}
			return list.Next, err
		})
	}
	return page, nil
}

// ResendForm queues a notification again.
func ResendForm(req *web.Request) (*ui.Form, error) {
	form := ui.NewForm(fmt.Sprintf("Send notification %d again?", req.PathID()), "Send again", "/cluster/deliveries")
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.ResendDelivery(ctx, req.PathID())
		return "The notification is queued for delivery.", err
	}
	return form, nil
}
