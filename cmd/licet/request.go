package main

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func requestCommand(streams Streams) *cli.Command {
	note := func() cli.Flag { return &cli.StringFlag{Name: "note", Usage: "add a line of `TEXT`"} }
	return group("request", "a customer's requests to the vendor for more seats",
		verb{
			name: "open", usage: "ask the vendor for more seats, or to move seats between areas", args: []string{"CONTRACT"}, run: requestOpen,
			flags: writeFlags(&cli.StringFlag{Name: "area", Usage: "`AREA` that needs the seats"}, &cli.StringFlag{Name: "product", Usage: "`PRODUCT` that needs the seats"},
				&cli.StringFlag{Name: "seats", Usage: "`NUMBER` of seats, in an area at least 5 unless you move them"},
				&cli.StringFlag{Name: "from", Usage: "`AREA` to move the seats from"}, note()),
			about: "The request stays open until a new contract revision answers it, or somebody rejects or withdraws it.",
		}.command(streams),
		verb{
			name: "list", usage: "list the requests, the oldest first", run: requestList,
			flags: viewFlags(&cli.StringFlag{Name: "contract", Usage: "only those of `CONTRACT`"}),
		}.command(streams),
		verb{name: "show", usage: "show a request", args: []string{"REQUEST"}, flags: viewFlags(), run: requestShow}.command(streams),
		verb{name: "reject", usage: "reject an open request", args: []string{"REQUEST"}, flags: writeFlags(note()), run: requestClose("rejected")}.command(streams),
		verb{name: "withdraw", usage: "withdraw an open request", args: []string{"REQUEST"}, flags: writeFlags(note()), run: requestClose("withdrawn")}.command(streams),
	)
}

func requestOpen(s *session) error {
	if err := signed.CheckName("CONTRACT", s.args[0]); err != nil {
		return s.usagef("%v", err)
	}
	area, product := s.String("area"), s.String("product")
	switch err := signed.CheckName("--product", product); {
	case s.IsSet("area") == s.IsSet("product"):
		return s.usagef("name either --area or --product")
	case s.IsSet("area"):
		if _, err := s.areaFlag(); err != nil {
			return err
		}
	case err != nil:
		return s.usagef("%v", err)
	}
	seats, err := noun.Whole(s.String("seats"), 1, signed.MaxQuantity)
	if err != nil {
		return s.usagef("--seats: %v", err)
	}
	opening := apiv1.LicenseRequestOpening{Contract: s.args[0], Area: area, Product: product, Seats: seats, From: s.String("from"), Note: s.String("note")}
	if s.IsSet("from") {
		if err := signed.CheckName("--from", opening.From); err != nil {
			return s.usagef("%v", err)
		}
	}
	return s.printRequest(change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LicenseRequest], error) {
		return c.OpenRequest(ctx, opening)
	}))
}

// requestID reads the number of a request.
func (s *session) requestID() (uint64, error) {
	n, err := noun.Whole(s.args[0], 1, noun.MaxExact)
	if err != nil {
		return 0, s.usagef("REQUEST: %v", err)
	}
	return n, nil
}

func requestClose(as string) func(*session) error {
	return func(s *session) error {
		id, err := s.requestID()
		if err != nil {
			return err
		}
		return s.printRequest(change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LicenseRequest], error) {
			return c.CloseRequest(ctx, id, apiv1.LicenseRequestClosing{As: as, Note: s.String("note")})
		}))
	}
}

func requestShow(s *session) error {
	id, err := s.requestID()
	if err != nil {
		return err
	}
	return s.printRequest(read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LicenseRequest], error) {
		return c.LicenseRequest(s.context(), id, o...)
	}))
}

func (s *session) printRequest(a *client.Answer[apiv1.LicenseRequest], err error) error {
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, r apiv1.LicenseRequest) {
		p.fields(noun.Requests.Details(r)...)
	})
}

func requestList(s *session) error {
	contract := s.String("contract")
	if s.IsSet("contract") {
		if err := signed.CheckName("--contract", contract); err != nil {
			return s.usagef("%v", err)
		}
	}
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LicenseRequestList], error) {
		return pages(func(after uint64) (*client.Answer[apiv1.LicenseRequestList], error) {
			return c.LicenseRequests(s.context(), contract, client.NumberPage{After: after}, o...)
		}, func(l *apiv1.LicenseRequestList) uint64 { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.LicenseRequestList) {
		p.table(noun.Requests.List(list.Requests))
	})
}
