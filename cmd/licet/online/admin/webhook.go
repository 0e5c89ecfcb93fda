package admin

import (
	"context"
	"fmt"
	"strings"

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
		return &cli.StringFlag{
			Name:  "kinds",
			Usage: "send only these notifications: `KIND,...`, or all (default: " + defaultText + ")",
		}
	}
	args := []string{"NAME", "URL"}
	return command.Group("webhook", "send notifications to a chat service or a program",
		command.Verb{
			Name:         "create",
			Usage:        "create a webhook",
			Args:         args,
			Run:          webhookPut,
			BriefInPipes: true,
			Flags: command.ReplaceFlags(
				kindsFlag("all"),
				&cli.BoolFlag{Name: "replace", Usage: "if the webhook exists, replace it"},
			),
			About: "URL must begin with https://. The cluster signs its requests; docs/reference/events.md shows how you verify them.\n" +
				"The kinds of notifications are:\n  " + strings.Join(describeNotificationKinds(), "\n  "),
		}.Command(),
		command.Verb{
			Name: "update", Usage: "change a webhook's URL or its kinds of notifications", Args: args,
			Run: webhookPut, BriefInPipes: true,
			Flags: command.ReplaceFlags(kindsFlag("as before")),
			About: "The URL is a secret that the cluster never shows, so you must " +
				"specify it even if it doesn't change.",
		}.Command(),
		command.Verb{Name: "list", Usage: "list the webhooks", Flags: command.ViewFlags(), Run: webhookList}.Command(),
		command.Verb{
			Name:         "delete",
			BriefInPipes: true,
			Usage:        "delete a webhook",
			Args:         []string{"NAME"},
			Flags:        command.ReplaceFlags(),
			Run:          webhookDelete,
		}.Command(),
		command.Verb{
			Name: "test", Usage: "send a test notification to a webhook, and show its response",
			Args: []string{"NAME"}, Flags: command.WriteFlags(), Run: webhookTest,
		}.Command(),
	)
}

func describeNotificationKinds() (names []string) {
	for _, kind := range notices.NoticeKinds() {
		names = append(names, fmt.Sprintf("%-21s %s", kind, kind.Occasion()))
	}
	return names
}

// webhookName reads the first argument.
func webhookName(s *command.Session) (string, error) {
	if err := signed.CheckName("NAME", s.Args[0]); err != nil {
		return "", s.Usagef("%v", err)
	}
	return s.Args[0], nil
}

// webhookPut creates, replaces or updates a webhook.
func webhookPut(s *command.Session) error {
	name, err := webhookName(s)
	if err != nil {
		return err
	}
	var before apiv1.Webhook // send fills it in; its name stays empty if the webhook is new
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Webhook], error) {
		if before, err = findWebhook(s, c, name); err != nil {
			return nil, err
		}
		return sendWebhookDefinition(ctx, s, c, name, before)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	return printWebhookChange(s, name, before, answer)
}

// sendWebhookDefinition sends the request of `update`, `create --replace` or `create`. before is the existing webhook,
// or the zero value.
func sendWebhookDefinition(
	ctx context.Context, s *command.Session, c *client.Client, name string, before apiv1.Webhook,
) (*client.Answer[apiv1.Webhook], error) {
	isUpdate := s.Command.Name == "update"
	definition := apiv1.WebhookDefinition{URL: s.Args[1]}
	if isUpdate {
		definition.Kinds = before.Kinds
	}
	put := func(ctx context.Context) (*client.Answer[apiv1.Webhook], error) {
		return c.PutWebhook(ctx, name, withKinds(s, definition))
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
	// Create the webhook only if it doesn't exist.
	answer, err := command.SendIfUnchanged(ctx, s, client.AbsentRevision, put)
	return answer, explainAlreadyExists(err, "Webhook "+name, "`licet settings webhook update` changes it.")
}

// printWebhookChange confirms that a webhook was created, or says how it differs from before.
func printWebhookChange(
	s *command.Session, name string, before apiv1.Webhook, answer *client.Answer[apiv1.Webhook],
) error {
	isNew := before.Name == ""
	fields := func(w apiv1.Webhook) any { return map[string]string{"url": w.URL, "kinds": formatKinds(w.Kinds)} }
	changes := noun.Changes(fields(before), fields(answer.Value))
	if !isNew {
		s.NoteChanges(changes)
	}
	return command.PrintAnswer(s, answer, command.BriefOrDetailed(func(p *command.Page, w apiv1.Webhook) {
		switch {
		case isNew:
			p.Confirm("create", "webhook %s for these notifications: %s", name, formatKinds(w.Kinds))
		case changes == nil:
			// Responses leave out the secret part of the URL, so a change to that part doesn't show in changes.
			p.Confirm("update", "the URL of webhook %s", name)
		default:
			p.ConfirmUpdate("webhook "+name, changes)
		}
	}, showWebhook))
}

// withKinds applies --kinds to a definition. A webhook without kinds gets all notifications.
func withKinds(s *command.Session, d apiv1.WebhookDefinition) apiv1.WebhookDefinition {
	switch kinds := s.String("kinds"); {
	case kinds == "all":
		d.Kinds = nil
	case s.IsSet("kinds"):
		d.Kinds = strings.Split(kinds, ",")
	}
	return d
}

// findWebhook returns the webhook with a name, or the zero value if there is none.
func findWebhook(s *command.Session, c *client.Client, name string) (apiv1.Webhook, error) {
	all, err := c.Webhooks(s.Ctx())
	if err != nil {
		return apiv1.Webhook{}, err
	}
	for _, w := range all.Value.Webhooks {
		if w.Name == name {
			return w, nil
		}
	}
	return apiv1.Webhook{}, nil
}

func webhookDelete(s *command.Session) error {
	name, err := webhookName(s)
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Webhook], error) {
		return c.DeleteWebhook(ctx, name)
	}
	return command.ChangeAndPrint(s, send, command.BriefOrDetailed(func(p *command.Page, w apiv1.Webhook) {
		p.Confirm("delete", "webhook %s", w.Name)
	}, showWebhook))
}

func showWebhook(p *command.Page, w apiv1.Webhook) {
	p.Fields("webhook", w.Name, "url", w.URL, "kinds", formatKinds(w.Kinds), "changed", humanize.FormatTime(w.Changed))
}

func formatKinds(kinds []string) string {
	if len(kinds) == 0 {
		return "all"
	}
	return strings.Join(kinds, ", ")
}

func webhookList(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.WebhookList], error) {
		return c.Webhooks(s.Ctx(), o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.WebhookList) {
		var rows [][]string
		for _, w := range list.Webhooks {
			ended := "-" // a webhook ends when its receiver responds with HTTP 410 (Gone)
			if w.Ended != nil {
				ended = humanize.FormatTime(*w.Ended)
			}
			rows = append(rows, []string{w.Name, w.URL, formatKinds(w.Kinds), ended})
		}
		p.Table([]string{"WEBHOOK", "URL", "KINDS", "ENDED"}, rows)
	})
}

func webhookTest(s *command.Session) error {
	name, err := webhookName(s)
	if err != nil {
		return err
	}
	return sendTestNotification(s, apiv1.NoticeTest{Webhook: name})
}
