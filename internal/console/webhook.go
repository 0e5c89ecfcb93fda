package console

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
)

const webhooksPath = "/cluster/webhooks"

func noticeOf(kind string) string {
	return cmp.Or(notices.NoticeKind(kind).Occasion(), humanize.CodeToWords(kind))
}

func webhooksPage(v *visit) (*page, error) {
	a, err := v.api.Webhooks(v.ctx, local)
	if err != nil {
		return nil, err
	}
	p := &page{
		Title: "Webhooks",
		Lead:  "A webhook sends licet's notifications to a chat service, such as Slack or Teams, or to a program.",
		Live:  true,
	}
	p.Actions = v.offer(roles.MayAdminister, link{Text: "Add a webhook", To: "/new/webhook", Main: true})
	s := p.table("All webhooks", "There are no webhooks yet.", "Webhook", "Sends to", "When", "State", "")
	for _, x := range a.Value.Webhooks {
		here := address("cluster", "webhooks", x.Name)
		state := cell{Text: "active"}
		if x.Ended != nil {
			state = cell{Text: "stopped: since " + v.moment(*x.Ended)}
			p.note("warn", nil, "Webhook %s isn't receiving notifications. "+
				"It resumes when you save its URL again, or when a test notification is delivered.", x.Name)
		}
		var kinds []string
		for _, kind := range x.Kinds {
			kinds = append(kinds, sentence(noticeOf(kind)))
		}
		s.add(x.Name, strings.TrimPrefix(x.URL, "https://"),
			cmp.Or(strings.Join(kinds, " "), "All notifications."), state, v.offer(roles.MayAdminister,
				link{Text: "Test", To: here + "/test", Of: x.Name}, link{Text: "Edit", To: here + "/change", Of: x.Name},
				link{Text: "Remove", To: here + "/remove", Of: x.Name}))
	}
	s.Actions = []link{{Text: "Download the keys for verifying notifications", To: keysPath + "?download=true"}}
	return p, nil
}

var errNoWebhook = refuse(http.StatusNotFound, "There is no such webhook. Somebody may have removed it.")

// webhook is the one in the path. If there is none, it has only its name and revision.
func (v *visit) webhook() (apiv1.Webhook, error) {
	x := apiv1.Webhook{Name: v.r.PathValue("webhook"), Revision: client.AbsentRevision}
	a, err := v.api.Webhooks(v.ctx, local)
	if err != nil {
		return x, err
	}
	if i := slices.IndexFunc(a.Value.Webhooks, func(w apiv1.Webhook) bool { return w.Name == x.Name }); i >= 0 {
		return a.Value.Webhooks[i], nil
	}
	return x, errNoWebhook
}

func addWebhook(v *visit) (*form, error) {
	x := &apiv1.Webhook{Revision: client.AbsentRevision, Kinds: v.query["kind"]}
	f := &form{Title: "Add a webhook", Verb: "Add the webhook"}
	f.name("webhook", "Name", &x.Name)
	return v.webhookForm(f, x, "The URL must start with https://. "+
		"Your chat service shows it when you add an incoming webhook there."), nil
}

func changeWebhook(v *visit) (*form, error) {
	x, err := v.webhook()
	// A submitted form continues even if the webhook was removed, so that the user's input isn't lost.
	if err != nil && (!errors.Is(err, errNoWebhook) || v.r.Method != http.MethodPost) {
		return nil, err
	}
	f := &form{Title: "Edit webhook " + x.Name, Verb: "Save"}
	currentURL := ""
	if x.URL != "" {
		currentURL = "The current URL starts with " + x.URL + "."
	}
	return v.webhookForm(f, &x, humanize.JoinNonEmpty(" ", "Enter the whole URL again. It is a secret, so licet never shows it.",
		currentURL)), nil
}

func (v *visit) webhookForm(f *form, x *apiv1.Webhook, addressHint string) *form {
	var wanted apiv1.WebhookDefinition
	f.Back = webhooksPath
	f.revision = x.Revision
	f.line("url", "URL", &wanted.URL).required().hint(addressHint)
	if len(x.Kinds) == 0 {
		f.fold("Send only some notifications")
	} else {
		f.heading("Send only these notifications, or all if none is ticked")
	}
	kinds := notices.NoticeKinds()
	ticked := make([]bool, len(kinds))
	for i, kind := range kinds {
		ticked[i] = slices.Contains(x.Kinds, string(kind))
		f.tick("kinds."+string(kind), noticeOf(string(kind)), &ticked[i])
	}
	f.do = func(ctx context.Context) (string, error) {
		for i, kind := range kinds {
			if ticked[i] {
				wanted.Kinds = append(wanted.Kinds, string(kind))
			}
		}
		_, err := v.api.PutWebhook(ctx, x.Name, wanted)
		return "Webhook " + x.Name + " was saved. Test it to check that notifications arrive.",
			taken(err, "webhook", "A webhook with this name already exists.")
	}
	return f
}

func testWebhook(v *visit) (*form, error) {
	x, err := v.webhook()
	return &form{
		Title: "Test webhook " + x.Name + "?", Lead: "licet will send a test notification to this webhook.",
		Verb: "Send the test", Back: webhooksPath,
		do: func(ctx context.Context) (string, error) {
			return "The test notification was delivered to webhook " + x.Name + ".", v.sendTest(ctx, x.Name)
		},
	}, err
}

// sendTest sends a test notification to a webhook, and waits for the result.
func (v *visit) sendTest(ctx context.Context, webhook string) error {
	sent, err := v.api.TestNotice(ctx, apiv1.NoticeTest{Webhook: webhook})
	if err != nil {
		return err
	}
	v.allow(2 * time.Minute)
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	a, err := v.api.AwaitDelivery(ctx, sent.Value.ID)
	if err != nil {
		return refuse(http.StatusGatewayTimeout, "The test has no result yet. The Notifications page will show it.")
	}
	if x := a.Value.Deliveries[0]; x.State != "delivered" {
		return refuse(http.StatusConflict, "The test failed. %s", x.Reason)
	}
	return nil
}

func removeWebhook(v *visit) (*form, error) {
	x, err := v.webhook()
	return &form{
		Title: "Remove webhook " + x.Name + "?", Verb: "Remove the webhook", Back: webhooksPath, revision: x.Revision,
		Lead: strings.TrimPrefix(x.URL, "https://") + " won't receive any more notifications, including pending ones.",
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.DeleteWebhook(ctx, x.Name)
			return "Webhook " + x.Name + " was removed.", err
		},
	}, err
}
