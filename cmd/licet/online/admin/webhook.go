package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Webhook is `licet settings webhook`.
func Webhook() *cli.Command {
	kindsFlag := func(defaultText string) cli.Flag {
		return command.StringFlag("kinds",
			"send only these notifications: `KIND,...`, or all (default: "+defaultText+")")
	}
	kinds := "The kinds of notifications are:"
	for _, kind := range notices.NoticeKinds() {
		kinds += fmt.Sprintf("\n  %-21s %s", kind, kind.Occasion())
	}
	args := []string{"NAME", "URL"}
	return command.Group("webhook", "send notifications to a chat service or a program",
		command.Verb{
			Name:  "create",
			Usage: "create a webhook",
			Args:  args,
			Run:   command.WithArg(webhookName, webhookPut),
			Flags: command.ReplaceFlags(
				kindsFlag("all"),
				command.BoolFlag("replace", "if the webhook exists, replace it"),
			),
			About: "URL must begin with https://. The cluster signs its requests; docs/reference/events.md shows how you verify them.\n" +
				kinds,
		}.Command(),
		command.Verb{
			Name: "update", Usage: "change a webhook's URL or its kinds of notifications", Args: args,
			Run:   command.WithArg(webhookName, webhookPut),
			Flags: command.ReplaceFlags(kindsFlag("as before")),
			About: "The URL is a secret that the cluster never shows, so you must " +
				"specify it even if it doesn't change.",
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the webhooks", Flags: command.ViewFlags(), Run: webhookList,
			Empty: command.Empty{
				Items: "webhooks",
				Next:  "Create one with `licet settings webhook create NAME URL`.",
			},
		}.Command(),
		command.Verb{
			Name:  "delete",
			Usage: "delete a webhook",
			Args:  []string{"NAME"},
			Flags: command.ReplaceFlags(),
			Run:   command.WithArg(webhookName, webhookDelete),
		}.Command(),
		command.Verb{
			Name: "test", Usage: "send a test notification to a webhook, and show its response",
			Args: []string{"NAME"}, Flags: command.WriteFlags(), Run: command.WithArg(webhookName, webhookTest),
		}.Command(),
	)
}

func webhookName(s *command.Session) (string, error) {
	return s.Args[0], s.CheckArgs(signed.CheckName("NAME", s.Args[0]))
}

// webhookPut creates, replaces or updates a webhook.
func webhookPut(s *command.Session, name string) error {
	var before apiv1.Webhook // send fills it in; its name stays empty if the webhook is new
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Webhook], error) {
		all, err := c.Webhooks(s.Ctx())
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all.Value.Webhooks, func(w apiv1.Webhook) bool { return w.Name == name }); i >= 0 {
			before = all.Value.Webhooks[i]
		}
		return sendWebhookDefinition(ctx, s, c, name, before)
	}
	return s.ChangeFunc(send).Print(func(p *command.Page, w apiv1.Webhook) {
		fields := func(w apiv1.Webhook) any { return map[string]string{"url": w.URL, "kinds": formatKinds(w.Kinds)} }
		changes := noun.Changes(fields(before), fields(w))
		if before.Name != "" {
			s.NoteChanges(changes)
		}
		switch {
		case !p.Brief:
			showWebhook(p, w)
		case before.Name == "":
			p.Confirm("create", "webhook %s for these notifications: %s", name, formatKinds(w.Kinds))
		case changes == nil:
			// Responses leave out the secret part of the URL, so a change to that part doesn't show in changes.
			p.Confirm("update", "the URL of webhook %s", name)
		default:
			p.ConfirmUpdate("webhook "+name, changes)
		}
	})
}

// sendWebhookDefinition sends the request of `update`, `create --replace` or `create`. before is the existing webhook,
// or the zero value.
func sendWebhookDefinition(
	ctx context.Context, s *command.Session, c *client.Client, name string, before apiv1.Webhook,
) (*client.Answer[apiv1.Webhook], error) {
	isUpdate := s.Command.Name == "update"
	definition := apiv1.WebhookDefinition{URL: s.Args[1]}
	switch kinds := s.String("kinds"); {
	case kinds == "all": // a webhook without kinds gets all notifications
	case s.IsSet("kinds"):
		definition.Kinds = strings.Split(kinds, ",")
	case isUpdate:
		definition.Kinds = before.Kinds
	}
	put := func(ctx context.Context) (*client.Answer[apiv1.Webhook], error) {
		return c.PutWebhook(ctx, name, definition)
	}
	switch {
	case isUpdate && before.Name == "":
		return nil, command.Failf(command.ExitNotFound, "`licet settings webhook list` shows the webhooks.",
			"there is no webhook %s", name)
	case isUpdate:
		return command.SendIfUnchanged(ctx, s, before.Revision, put)
	case s.Bool("replace"):
		return put(ctx)
	}
	return createIfAbsent(ctx, s, put, "Webhook "+name, "`licet settings webhook update` changes it.")
}

func webhookDelete(s *command.Session, name string) error {
	request := s.Change1((*client.Client).DeleteWebhook, name)
	return request.Print(command.BriefOrDetailed(func(p *command.Page, w apiv1.Webhook) {
		p.Confirm("delete", "webhook %s", w.Name)
	}, showWebhook))
}

func showWebhook(p *command.Page, w apiv1.Webhook) {
	p.Fields("webhook", w.Name, "url", w.URL, "kinds", formatKinds(w.Kinds), "changed", w.Changed)
}

func formatKinds(kinds []string) string { return cmp.Or(strings.Join(kinds, ", "), "all") }

func webhookList(s *command.Session) error {
	return s.Query((*client.Client).Webhooks).Print(func(p *command.Page, list apiv1.WebhookList) {
		var rows [][]any
		for _, w := range list.Webhooks {
			// A webhook ends when its receiver responds with HTTP 410 (Gone).
			ended := noun.ValueOr(w.Ended, nil)
			rows = append(rows, []any{w.Name, w.URL, formatKinds(w.Kinds), ended})
		}
		p.Table([]string{"WEBHOOK", "URL", "KINDS", "ENDED"}, rows)
	})
}

func webhookTest(s *command.Session, name string) error {
	return sendTestNotification(s, apiv1.NoticeTest{Webhook: name})
}

func listDeliveries(s *command.Session) (err error) {
	page := client.DeliveryPage{State: s.String("state")}
	if states := []string{"waiting", "delivered", "dead"}; s.IsSet("state") && !slices.Contains(states, page.State) {
		return s.Usagef("--state: %.40q is not one of %s", page.State, strings.Join(states, ", "))
	}
	if page.Notice, err = s.IDFlag("notice"); err != nil {
		return err
	}
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.DeliveryList], error) {
		page.After = after
		return c.Deliveries(s.Ctx(), page, o...)
	}
	return s.QueryPages(read).Print(showDeliveries)
}

func showDeliveries(p *command.Page, list apiv1.DeliveryList) {
	p.PrintList(noun.DeliveryColumns, list.Deliveries)
}

// notificationResend retries the given deliveries, or all that the cluster has given up on ("dead").
func notificationResend(s *command.Session) error {
	allDead := len(s.Args) == 1 && s.Args[0] == "dead"
	var ids []uint64
	if !allDead {
		for _, text := range s.Args {
			id, err := humanize.ParseUint(text, 1, humanize.MaxSafeInteger)
			if err != nil {
				return s.Usagef("DELIVERY: %v; to resend all dead deliveries, use the word dead as the only argument", err)
			}
			ids = append(ids, id)
		}
	}
	if (allDead || len(ids) > 1) && s.IsSet("request-id") {
		return s.Usagef("--request-id can only be used with a single DELIVERY")
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.DeliveryList], error) {
		if allDead {
			for d, err := range c.AllDeliveries(ctx, client.DeliveryPage{State: "dead"}) {
				if err != nil {
					return nil, err
				}
				ids = append(ids, d.ID)
			}
		}
		return resendDeliveries(ctx, c, ids)
	}
	return s.ChangeFunc(send).Print(showDeliveries)
}

// resendDeliveries sends deliveries again, one after the other, and joins the answers.
func resendDeliveries(ctx context.Context, c *client.Client, ids []uint64) (*client.Answer[apiv1.DeliveryList], error) {
	all := &client.Answer[apiv1.DeliveryList]{Value: apiv1.DeliveryList{Deliveries: []apiv1.Delivery{}}}
	for _, id := range ids {
		answer, err := c.ResendDelivery(ctx, id)
		if err != nil {
			return nil, err
		}
		all.Meta = answer.Meta
		all.Value.Deliveries = append(all.Value.Deliveries, answer.Value)
	}
	var err error
	all.Raw, err = json.Marshal(all.Value)
	return all, err
}

func notificationTest(s *command.Session) error {
	if err := signed.CheckEmail("ADDRESS", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	return sendTestNotification(s, apiv1.NoticeTest{Address: s.Args[0]})
}

// sendTestNotification sends a notification and waits for the result of its first attempt.
func sendTestNotification(s *command.Session, test apiv1.NoticeTest) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.DeliveryList], error) {
		sent, err := c.TestNotice(ctx, test)
		if err != nil {
			return nil, err
		}
		if sent.DryRun {
			return &client.Answer[apiv1.DeliveryList]{Meta: sent.Meta}, nil
		}
		return awaitDelivery(ctx, c, sent.Value.ID)
	}
	answer, err := s.ChangeFunc(send).Send()
	if err != nil {
		return err
	}
	if err := s.PrintAnswer(answer, showDeliveries); err != nil {
		return err
	}
	if list := answer.Value.Deliveries; len(list) == 1 && list[0].State != "delivered" {
		return command.Failf(command.ExitInternal, "Fix the cause of this error, and test again.",
			"the notification was not delivered: %s", list[0].Reason)
	}
	return nil
}

// awaitDelivery waits until a notification with one recipient is delivered, or an attempt has failed.
func awaitDelivery(ctx context.Context, c *client.Client, notice uint64) (*client.Answer[apiv1.DeliveryList], error) {
	const testTimeout = time.Minute
	ctx, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	a, err := c.AwaitDelivery(ctx, notice)
	if err != nil && ctx.Err() != nil {
		return nil, command.Failf(command.ExitOutcomeUnknown,
			"`licet settings notification deliveries --notice "+humanize.FormatUint(notice)+"` shows the result.",
			"notification %d was not sent within %s", notice, testTimeout)
	}
	return a, err
}

// Notification is `licet settings notification`.
func Notification() *cli.Command {
	return command.Group("notification", "list, test and resend the notifications that the cluster sends",
		command.Verb{
			Name: "list", Usage: "list the notifications, oldest first", Flags: command.ViewFlags(),
			Empty: command.Empty{
				Items: "notifications",
				Next:  "licet sends one when, for example, a contract is about to end.",
			},
			Run: notificationList,
		}.Command(),
		command.Verb{
			Name: "deliveries", Usage: "list the deliveries of notifications, and why any failed",
			Empty: command.Empty{Items: "deliveries"},
			Run:   listDeliveries,
			Flags: command.ViewFlags(
				command.StringFlag("state", "show only deliveries in `STATE`: waiting, delivered or dead"),
				command.StringFlag("notice", "show only deliveries of notification number `NOTICE`")),
			About: "If a delivery fails, licet retries for a day, at increasing intervals. After that, its state is\n" +
				"dead. `licet settings notification resend` sends it again.",
		}.Command(),
		command.Verb{
			Name: "resend", Usage: "retry deliveries now", Args: []string{"DELIVERY..."}, Flags: command.WriteFlags(),
			Run:   notificationResend,
			About: "DELIVERY is a number, or the word dead for all dead deliveries.",
		}.Command(),
		command.Verb{
			Name: "test", Usage: "send a test email, and wait until it is delivered", Args: []string{"ADDRESS"},
			Flags: command.WriteFlags(), Run: notificationTest,
		}.Command(),
	)
}

func notificationList(s *command.Session) error {
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.NoticeList], error) {
		return c.Notices(s.Ctx(), client.NumberPage{After: after}, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.NoticeList) {
		var rows [][]any
		for _, n := range list.Notices {
			rows = append(rows, []any{n.ID, n.Time, noun.Words(n.Kind), n.Contract, n.Address, noun.Prose(n.Subject)})
		}
		p.Table([]string{"NOTICE|NOTIFICATION", "TIME", "KIND?", "CONTRACT?", "MAILED TO?", "SUBJECT!"}, rows)
	})
}
