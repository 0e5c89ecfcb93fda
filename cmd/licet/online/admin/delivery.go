package admin

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// testTimeout is how long a test waits for its notification to arrive.
const testTimeout = time.Minute

// listDeliveries lists deliveries. A delivery is the sending of one notification to one recipient.
func listDeliveries(s *command.Session) error {
	page := client.DeliveryPage{State: s.String("state")}
	if states := []string{"waiting", "delivered", "dead"}; s.IsSet("state") && !slices.Contains(states, page.State) {
		return s.Usagef("--state: %.40q is not one of %s", page.State, strings.Join(states, ", "))
	}
	if s.IsSet("notice") {
		var err error
		if page.Notice, err = humanize.ParseUint(s.String("notice"), 1, humanize.MaxSafeInteger); err != nil {
			return s.Usagef("--notice: %v", err)
		}
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.DeliveryList], error) {
		return command.FetchAllPages(func(after uint64) (*client.Answer[apiv1.DeliveryList], error) {
			page.After = after
			return c.Deliveries(s.Ctx(), page, o...)
		}, func(l *apiv1.DeliveryList) uint64 { return l.Next })
	}
	return command.ReadAndPrint(s, read, showDeliveries)
}

func showDeliveries(p *command.Page, list apiv1.DeliveryList) {
	command.PrintList(p, noun.DeliveryColumns, list.Deliveries)
}

// notificationResend retries the given deliveries, or all that the cluster has given up on ("dead").
func notificationResend(s *command.Session) error {
	allDead := len(s.Args) == 1 && s.Args[0] == "dead"
	var ids []uint64
	if !allDead {
		var err error
		if ids, err = parseDeliveryIDs(s.Args); err != nil {
			return s.Usagef("DELIVERY: %v; to resend all dead deliveries, use the word dead as the only argument", err)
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
	return command.ChangeAndPrint(s, send, showDeliveries)
}

func parseDeliveryIDs(args []string) ([]uint64, error) {
	var ids []uint64
	for _, text := range args {
		id, err := humanize.ParseUint(text, 1, humanize.MaxSafeInteger)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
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
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	if err := command.PrintAnswer(s, answer, showDeliveries); err != nil {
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
