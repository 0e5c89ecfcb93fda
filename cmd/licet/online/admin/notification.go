package admin

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

// Notification is `licet settings notification`.
func Notification() *cli.Command {
	return command.Group("notification", "list, test and resend the notifications that the cluster sends",
		command.Verb{
			Name: "list", Usage: "list the notifications, oldest first", Flags: command.ViewFlags(),
			Run: notificationList,
		}.Command(),
		command.Verb{
			Name: "deliveries", Usage: "show whether notifications were delivered, and why any failed",
			Run: listDeliveries,
			Flags: command.ViewFlags(
				&cli.StringFlag{Name: "state", Usage: "show only deliveries in `STATE`: waiting, delivered or dead"},
				&cli.StringFlag{Name: "notice", Usage: "show only deliveries of notification number `NOTICE`"}),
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
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.NoticeList], error) {
		return command.FetchAllPages(func(after uint64) (*client.Answer[apiv1.NoticeList], error) {
			return c.Notices(s.Ctx(), client.NumberPage{After: after}, o...)
		}, func(l *apiv1.NoticeList) uint64 { return l.Next })
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.NoticeList) {
		var rows [][]string
		for _, n := range list.Notices {
			rows = append(rows, []string{
				humanize.FormatUint(n.ID), humanize.FormatTime(n.Time), n.Kind, n.Contract, n.Address, n.Subject,
			})
		}
		// In a heading with two spellings, scripts get the first and people the second.
		p.Table([]string{"NOTICE|NOTIFICATION", "TIME", "KIND", "CONTRACT", "MAILED TO", "SUBJECT"}, rows)
	})
}
