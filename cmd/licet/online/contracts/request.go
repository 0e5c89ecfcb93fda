package contracts

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// requestGroup is `licet contract request`.
func requestGroup() *cli.Command {
	note := func() cli.Flag { return &cli.StringFlag{Name: "note", Usage: "add a one-line note with `TEXT`"} }
	return command.Group("request", "ask a vendor for more seats, and track your requests",
		command.Verb{
			Name:         "create",
			BriefInPipes: true,
			Usage:        "ask the vendor for more seats, or to move seats between areas",
			Args:         []string{"CONTRACT"},
			Run:          requestOpen,
			Flags: command.WriteFlags(
				&cli.StringFlag{Name: "area", Usage: "`AREA` that needs the seats"},
				&cli.StringFlag{Name: "product", Usage: "`PRODUCT` that needs the seats"},
				&cli.StringFlag{
					Name: "seats", Usage: "`NUMBER` of seats; at least 5 for an area, unless you move them with --from",
				},
				&cli.StringFlag{Name: "from", Usage: "`AREA` to move the seats from"},
				note(),
			),
			About: "licet notifies your vendor only if they host it. Otherwise, give them the request's number.\n" +
				"The request stays open until a new contract revision answers it, or somebody rejects or withdraws it.",
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the requests, oldest first", Run: requestList,
			Flags: command.ViewFlags(&cli.StringFlag{Name: "contract", Usage: "list only the requests for `CONTRACT`"}),
		}.Command(),
		command.Verb{
			Name:  "show",
			Usage: "show a request",
			Args:  []string{"REQUEST"},
			Flags: command.ViewFlags(),
			Run:   requestShow,
		}.Command(),
		command.Verb{
			Name:  "reject",
			Usage: "reject an open request",
			Args:  []string{"REQUEST"},
			Flags: command.WriteFlags(note()),
			Run:   requestClose("rejected"),
		}.Command(),
		command.Verb{
			Name:  "withdraw",
			Usage: "withdraw an open request",
			Args:  []string{"REQUEST"},
			Flags: command.WriteFlags(note()),
			Run:   requestClose("withdrawn"),
		}.Command(),
	)
}

// requestOpen runs `licet contract request create`.
func requestOpen(s *command.Session) error {
	if err := signed.CheckContractName("CONTRACT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	if err := checkRequestedAreaOrProduct(s); err != nil {
		return err
	}
	seats, err := humanize.ParseUint(s.String("seats"), 1, signed.MaxQuantity)
	if err != nil {
		return s.Usagef("--seats: %v", err)
	}
	opening := apiv1.LicenseRequestOpening{
		Contract: s.Args[0],
		Area:     s.String("area"),
		Product:  s.String("product"),
		Seats:    seats,
		From:     s.String("from"),
		Note:     s.String("note"),
	}
	if s.IsSet("from") {
		if err := signed.CheckName("--from", opening.From); err != nil {
			return s.Usagef("%v", err)
		}
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LicenseRequest], error) {
		return c.OpenRequest(ctx, opening)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	return printRequest(s, answer)
}

// checkRequestedAreaOrProduct checks that the user has passed exactly one of --area (for named users) and --product
// (for floating seats), with a valid name.
func checkRequestedAreaOrProduct(s *command.Session) error {
	if s.IsSet("area") == s.IsSet("product") { // both or neither
		return s.Usagef("pass either --area or --product")
	}
	if s.IsSet("area") {
		_, err := readArea(s)
		return err
	}
	if err := signed.CheckName("--product", s.String("product")); err != nil {
		return s.Usagef("%v", err)
	}
	return nil
}

// requestID reads the number of a request.
func requestID(s *command.Session) (uint64, error) {
	n, err := humanize.ParseUint(s.Args[0], 1, humanize.MaxSafeInteger)
	if err != nil {
		return 0, s.Usagef("REQUEST: %v", err)
	}
	return n, nil
}

// requestClose returns the action of a command that closes a request as "rejected" or "withdrawn".
func requestClose(state string) func(*command.Session) error {
	return func(s *command.Session) error {
		id, err := requestID(s)
		if err != nil {
			return err
		}
		send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LicenseRequest], error) {
			return c.CloseRequest(ctx, id, apiv1.LicenseRequestClosing{As: state, Note: s.String("note")})
		}
		answer, err := command.SendChange(s, send)
		if err != nil {
			return err
		}
		return printRequest(s, answer)
	}
}

func requestShow(s *command.Session) error {
	id, err := requestID(s)
	if err != nil {
		return err
	}
	fetch := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LicenseRequest], error) {
		return c.LicenseRequest(s.Ctx(), id, o...)
	}
	a, err := command.Read(s, fetch)
	if err != nil {
		return err
	}
	return printRequest(s, a)
}

// printRequest prints all fields of a request. In brief output, a command that has changed the request only confirms
// that, with its own name (create, reject or withdraw) as the verb.
func printRequest(s *command.Session, a *client.Answer[apiv1.LicenseRequest]) error {
	return command.PrintAnswer(s, a, func(p *command.Page, r apiv1.LicenseRequest) {
		if p.Brief && s.Command.Name != "show" {
			p.Confirm(s.Command.Name, "request %d for %s", r.ID, noun.DescribeRequest(r))
		} else {
			p.Fields(noun.RequestColumns.Details(r)...)
		}
	})
}

func requestList(s *command.Session) error {
	contract := s.String("contract")
	if s.IsSet("contract") {
		if err := signed.CheckContractName("--contract", contract); err != nil {
			return s.Usagef("%v", err)
		}
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LicenseRequestList], error) {
		return command.FetchAllPages(func(after uint64) (*client.Answer[apiv1.LicenseRequestList], error) {
			return c.LicenseRequests(s.Ctx(), contract, client.NumberPage{After: after}, o...)
		}, func(l *apiv1.LicenseRequestList) uint64 { return l.Next })
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.LicenseRequestList) {
		command.PrintList(p, noun.RequestColumns, list.Requests)
	})
}
