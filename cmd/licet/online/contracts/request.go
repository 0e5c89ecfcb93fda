package contracts

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// requestGroup is `licet contract request`.
func requestGroup() *cli.Command {
	note := func() cli.Flag { return command.StringFlag("note", "add a one-line note with `TEXT`") }
	return command.Group("request", "ask a vendor for more seats, and track your requests",
		command.Verb{
			Name:  "create",
			Usage: "ask the vendor for more seats, or to move seats between areas",
			Args:  []string{"CONTRACT"},
			Run:   command.WithArg(contractName, requestOpen),
			Flags: command.WriteFlags(
				command.StringFlag("area", "`AREA` that needs the seats"),
				command.StringFlag("product", "`PRODUCT` that needs the seats"),
				command.StringFlag("seats",
					"`NUMBER` of seats; at least 5 for an area, unless you move them with --from"),
				command.StringFlag("from", "`AREA` to move the seats from"),
				note(),
			),
			About: "licet notifies your vendor only if they host it. Otherwise, give them the request's number.\n" +
				"The request stays open until a new contract revision answers it, or somebody rejects or withdraws it.",
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the requests, oldest first", Run: requestList,
			Empty: command.Empty{
				Items: "requests to a vendor",
				Next:  "`licet help contract request create` shows how to send one.",
			},
			Flags: command.ViewFlags(command.StringFlag("contract", "list only the requests for `CONTRACT`")),
		}.Command(),
		command.Verb{
			Name:  "show",
			Usage: "show a request",
			Args:  []string{"REQUEST"},
			Flags: command.ViewFlags(),
			Run:   command.WithArg(requestID, requestShow),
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

func requestOpen(s *command.Session, contract string) error {
	// --area is for named users, and --product for floating seats.
	if s.IsSet("area") == s.IsSet("product") {
		return s.Usagef("pass either --area or --product")
	}
	seats, seatsErr := s.ParseNumber("--seats", s.String("seats"), 1, signed.MaxQuantity)
	nameErr := cmp.Or(s.CheckFlag("area", signed.CheckName), s.CheckFlag("product", signed.CheckName))
	if err := cmp.Or(nameErr, seatsErr, s.CheckFlag("from", signed.CheckName)); err != nil {
		return err
	}
	opening := apiv1.LicenseRequestOpening{
		Contract: contract,
		Area:     s.String("area"),
		Product:  s.String("product"),
		Seats:    seats,
		From:     s.String("from"),
		Note:     s.String("note"),
	}
	return s.Change1((*client.Client).OpenRequest, opening).Print(confirmRequest(s))
}

func requestID(s *command.Session) (uint64, error) { return s.ParseID("REQUEST", s.Args[0]) }

// requestClose returns the action of a command that closes a request as "rejected" or "withdrawn".
func requestClose(state string) func(*command.Session) error {
	return command.WithArg(requestID, func(s *command.Session, id uint64) error {
		closing := apiv1.LicenseRequestClosing{As: state, Note: s.String("note")}
		return s.Change2((*client.Client).CloseRequest, id, closing).Print(confirmRequest(s))
	})
}

func requestShow(s *command.Session, id uint64) error {
	return s.Query1((*client.Client).LicenseRequest, id).Print(showRequest)
}

func showRequest(p *command.Page, r apiv1.LicenseRequest) {
	p.Fields(noun.RequestColumns.Details(r)...)
}

// confirmRequest returns the print function of a change, whose verb is the command's name: create, reject or withdraw.
func confirmRequest(s *command.Session) func(*command.Page, apiv1.LicenseRequest) {
	return command.BriefOrDetailed(func(p *command.Page, r apiv1.LicenseRequest) {
		p.Confirm(s.Command.Name, "request %d for %s", r.ID, noun.DescribeRequest(r))
	}, showRequest)
}

func requestList(s *command.Session) error {
	if err := s.CheckFlag("contract", signed.CheckContractName); err != nil {
		return err
	}
	type answer = client.Answer[apiv1.LicenseRequestList]
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*answer, error) {
		return c.LicenseRequests(s.Ctx(), s.String("contract"), client.NumberPage{After: after}, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.LicenseRequestList) {
		p.PrintList(noun.RequestColumns, list.Requests)
	})
}
