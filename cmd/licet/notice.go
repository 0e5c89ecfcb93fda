package main

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func noticeCommand(streams Streams) *cli.Command {
	return group("notice", "notices that the cluster sends to people",
		verb{name: "list", usage: "list the notices, the oldest first", flags: viewFlags(), run: noticeList}.command(streams),
		verb{
			name: "deliveries", usage: "show whether notices have arrived, and why not", run: noticeDeliveries,
			flags: viewFlags(&cli.StringFlag{Name: "state", Usage: "only those in `STATE`: waiting, delivered or dead"}, &cli.StringFlag{Name: "notice", Usage: "only those of `NOTICE`"}),
			about: "If a delivery fails, licet tries again for a day, at growing intervals. Then the delivery is dead.\n" +
				"`licet notice resend` sends it again.",
		}.command(streams),
		verb{
			name: "resend", usage: "send deliveries again at once", args: []string{"DELIVERY..."}, flags: writeFlags(), run: noticeResend,
			about: "DELIVERY is a number, or the word dead for all dead deliveries.",
		}.command(streams),
		verb{name: "test", usage: "send a test mail, and wait until it has arrived", args: []string{"ADDRESS"}, flags: writeFlags(), run: noticeTest}.command(streams),
	)
}

func noticeList(s *session) error {
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.NoticeList], error) {
		return pages(func(after uint64) (*client.Answer[apiv1.NoticeList], error) {
			return c.Notices(s.context(), client.NumberPage{After: after}, o...)
		}, func(l *apiv1.NoticeList) uint64 { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.NoticeList) {
		var rows [][]string
		for _, n := range list.Notices {
			rows = append(rows, []string{noun.Number(n.ID), noun.When(n.Time), n.Kind, n.Contract, n.Address, n.Subject})
		}
		p.table([]string{"NOTICE", "TIME", "KIND", "CONTRACT", "MAILED TO", "SUBJECT"}, rows)
	})
}

func responsibleVerb() verb {
	return verb{
		name: "responsible", usage: "show or change the address that gets a contract's notices", args: []string{"CONTRACT"}, run: contractResponsible,
		flags: writeFlags(&cli.StringFlag{Name: "set", Usage: "send notices to `ADDRESS`"}, &cli.BoolFlag{Name: "own", Usage: "use the address in the contract again"}),
		about: "Without --set or --own, the command shows the address.",
	}
}

func contractResponsible(s *session) error {
	if err := signed.CheckName("CONTRACT", s.args[0]); err != nil {
		return s.usagef("%v", err)
	}
	address := s.String("set")
	if s.IsSet("set") {
		if err := signed.CheckEmail("--set", address); err != nil {
			return s.usagef("%v", err)
		}
		if s.Bool("own") {
			return s.usagef("--set and --own exclude each other")
		}
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Responsible], error) {
		switch {
		case address != "":
			return c.SetResponsible(ctx, s.args[0], address)
		case s.Bool("own"):
			return c.ResetResponsible(ctx, s.args[0])
		}
		return c.Responsible(ctx, s.args[0])
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, r apiv1.Responsible) {
		whose := "the contract's own"
		if r.Overridden {
			whose = "set by an operator"
		}
		p.fields("contract", r.Contract, "address", r.Address)
		p.line("It is %s.", whose)
	})
}
