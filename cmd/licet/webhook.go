package main

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func webhookCommand(streams Streams) *cli.Command {
	return group("webhook", "programs that receive notices",
		verb{
			name: "add", usage: "create or replace a webhook", args: []string{"NAME", "URL"}, run: webhookAdd,
			flags: writeFlags(&cli.StringFlag{Name: "kinds", Usage: "send only these notices: `KIND,...` (default: all)"}),
			about: "URL must begin with https://. The cluster signs its requests; docs/notifications.md shows how you verify them.\nThe kinds of notices are:\n  " + strings.Join(noticeKinds(), "\n  "),
		}.command(streams),
		verb{name: "list", usage: "list the webhooks", flags: viewFlags(), run: webhookList}.command(streams),
		verb{name: "remove", usage: "remove a webhook", args: []string{"NAME"}, flags: writeFlags(), run: webhookRemove}.command(streams),
		verb{name: "test", usage: "send a test notice to a webhook, and wait until it has arrived", args: []string{"NAME"}, flags: writeFlags(), run: webhookTest}.command(streams),
	)
}

func noticeKinds() (names []string) {
	for _, kind := range fsm.NoticeKinds() {
		names = append(names, string(kind))
	}
	return names
}

// webhookName reads the first argument.
func (s *session) webhookName() (string, error) {
	if err := signed.CheckName("NAME", s.args[0]); err != nil {
		return "", s.usagef("%v", err)
	}
	return s.args[0], nil
}

func webhookAdd(s *session) error {
	name, err := s.webhookName()
	if err != nil {
		return err
	}
	definition := apiv1.WebhookDefinition{URL: s.args[1]}
	if s.IsSet("kinds") {
		definition.Kinds = strings.Split(s.String("kinds"), ",")
	}
	return s.printWebhook(change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Webhook], error) {
		return c.PutWebhook(ctx, name, definition)
	}))
}

func webhookRemove(s *session) error {
	name, err := s.webhookName()
	if err != nil {
		return err
	}
	return s.printWebhook(change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Webhook], error) {
		return c.DeleteWebhook(ctx, name)
	}))
}

func (s *session) printWebhook(a *client.Answer[apiv1.Webhook], err error) error {
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, w apiv1.Webhook) {
		p.fields("webhook", w.Name, "url", w.URL, "kinds", kindsText(w.Kinds), "changed", noun.When(w.Changed))
	})
}

func kindsText(kinds []string) string {
	if len(kinds) == 0 {
		return "all"
	}
	return strings.Join(kinds, ", ")
}

func webhookList(s *session) error {
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.WebhookList], error) {
		return c.Webhooks(s.context(), o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, list apiv1.WebhookList) {
		var rows [][]string
		for _, w := range list.Webhooks {
			ended := "-"
			if w.Ended != nil {
				ended = noun.When(*w.Ended)
			}
			rows = append(rows, []string{w.Name, w.URL, kindsText(w.Kinds), ended})
		}
		p.table([]string{"WEBHOOK", "URL", "KINDS", "ENDED"}, rows)
	})
}

func webhookTest(s *session) error {
	name, err := s.webhookName()
	if err != nil {
		return err
	}
	return s.testReceiver(apiv1.NoticeTest{Webhook: name})
}
