package seats

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Queue is `licet queue`.
func Queue() *cli.Command {
	return command.Group("queue", "see who is waiting for seats, move a job to the front, and claim an offer",
		command.Verb{
			Name: "list", Usage: "list who is waiting, in all pools or for one pool or product",
			Empty: command.Empty{Items: "waiting requests"},
			Args:  []string{"[POOL]"}, Flags: command.ViewFlags(), Run: queueList,
		}.Command(),
		command.Verb{
			Name: "top", Usage: "move a waiting ticket to the front of the queue", Args: []string{"TICKET"},
			Flags: command.WriteFlags(), Run: command.WithArg(ticketID, queueTop),
			About: "The ticket gets the next seats that become free, and its job needs no restart. Nobody loses a seat\n" +
				"that is in use or offered. Limits and reservations still apply.",
		}.Command(),
		command.Verb{
			Name:  "show",
			Usage: "show a ticket",
			Args:  []string{"TICKET"},
			Flags: command.ViewFlags(handleFlag()),
			Run:   command.WithArg(ticketID, queueShow),
		}.Command(),
		command.Verb{
			Name:  "wait",
			Usage: "wait until a ticket moves up in the queue or is offered seats",
			Args:  []string{"TICKET"},
			Run:   queueWait,
			Flags: command.ReadFlags(command.StringFlag("for", "wait up to `DURATION`, at most 60s (default 60s)")),
			About: "This command doesn't renew the ticket. To keep your place, run `licet queue keep`.",
		}.Command(),
		command.Verb{
			Name: "keep", Usage: "renew a ticket to keep your place in the queue", Args: []string{"TICKET"},
			Flags: command.WriteFlags(handleFlag()), Run: command.WithArg(readTicket, queueKeep),
		}.Command(),
		command.Verb{
			Name: "claim", Usage: "check out the seats that were offered to a ticket", Args: []string{"TICKET"},
			Flags: command.WriteFlags(handleFlag()), Run: queueClaim,
		}.Command(),
		command.Verb{
			Name:  "leave",
			Usage: "leave the queue, decline an offer, or remove somebody's waiting job",
			Args:  []string{"TICKET"},
			Flags: command.WriteFlags(handleFlag(),
				command.StringFlag("reason", "record `TEXT` in the audit trail as the reason for removing the job")),
			Run:   command.WithArg(ticketID, queueLeaveOrRevoke),
			About: "Whoever may revoke leases needs no handle. The job stops waiting, and doesn't queue again.",
		}.Command(),
	)
}

// queueList takes its argument as a pool, or else as a product.
func queueList(s *command.Session) error {
	if len(s.Args) == 0 {
		return listTicketsOfProduct(s, "")
	}
	name, err := poolName(s)
	if err != nil {
		return err
	}

	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.TicketList], error) {
		return c.Tickets(s.Ctx(), name, after, 0, o...)
	}
	all, err := s.QueryPages(read).Send()
	switch code := client.CodeOf(err); {
	case err == nil:
		return printTickets(s, all, noun.TicketColumns, "")
	case code != apiv1.CodePoolNotFound && code != apiv1.CodeForbidden, !productExists(s, name):
		return err
	}
	return listTicketsOfProduct(s, name)
}

// productExists reports whether any pool that the caller may list has a product.
func productExists(s *command.Session, product string) bool {
	explain := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Explanation], error) {
		return c.Explain(s.Ctx(), apiv1.Checkout{Product: product, User: "anybody", Client: "any-machine"}, o...)
	}
	_, err := s.QueryFunc(explain).Send()
	return err == nil || client.CodeOf(err) == apiv1.CodeProductAmbiguous
}

// listTicketsOfProduct lists the tickets of all pools. An empty product means any.
func listTicketsOfProduct(s *command.Session, product string) error {
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.TicketList], error) {
		return c.ClusterTickets(s.Ctx(), after, 0, o...)
	}
	all, err := s.QueryPages(read).Send()
	if err != nil {
		return err
	}
	return printTickets(s, all, noun.TicketColumns.Wide(), product)
}

func printTickets(
	s *command.Session, all *client.Answer[apiv1.TicketList], columns noun.Table[apiv1.Ticket], product string,
) (err error) {
	isOther := func(x apiv1.Ticket) bool { return product != "" && x.Product != product }
	shown := slices.DeleteFunc(slices.Clone(all.Value.Tickets), isOther)
	noun.SortTickets(shown)
	if !slices.Equal(shown, all.Value.Tickets) {
		all.Value.Tickets = shown
		if all.Raw, err = json.Marshal(all.Value); err != nil { // the JSON output prints Raw
			return err
		}
	}

	return s.PrintAnswer(all, func(p *command.Page, list apiv1.TicketList) {
		p.PrintList(columns, list.Tickets)
	})
}

func queueTop(s *command.Session, id uint64) error {
	return s.Change1((*client.Client).MoveToFront, id).Print(func(p *command.Page, ticket apiv1.Ticket) {
		switch {
		case !p.Brief:
			showTicket(p, ticket)
		case p.DryRun:
			p.Confirm("move", "ticket %d of %s to the front of the queue", ticket.ID, ticket.User)
		default:
			p.SafeLine("%s", noun.DescribeMoveToFront(ticket))
		}
	})
}

func showTicket(p *command.Page, x apiv1.Ticket) { p.Fields(noun.TicketColumns.Details(x)...) }

func queueShow(s *command.Session, id uint64) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Ticket], error) {
		if hasHandle(s) {
			handle, err := readSecret(s)
			if err != nil {
				return nil, err
			}
			o = append(o, client.WithHandle(handle))
		}
		return c.Ticket(s.Ctx(), id, o...)
	}
	return s.QueryFunc(read).Print(showTicket)
}

func queueWait(s *command.Session) error {
	wait, err := s.Duration("for", client.MaxWait, 0, client.MaxWait)
	if err != nil {
		return err
	}
	if wait%time.Second != 0 {
		return s.Usagef("--for: %s is not a whole number of seconds", wait)
	}
	id, err := ticketID(s)
	if err != nil {
		return err
	}
	return s.Query2((*client.Client).WaitTicket, id, wait).Print(showTicket)
}

func ticketID(s *command.Session) (uint64, error) { return s.ParseID("TICKET", s.Args[0]) }

// readTicket returns the ticket that the argument names, with its handle.
func readTicket(s *command.Session) (ticket savedHandle, err error) {
	if ticket.id, err = ticketID(s); err != nil {
		return ticket, err
	}
	ticket.secret, err = readSecret(s)
	return ticket, err
}

func queueKeep(s *command.Session, handle savedHandle) error {
	keep := s.Change2((*client.Client).KeepTicket, handle.id, handle.secret)
	return keep.Print(func(p *command.Page, ticket apiv1.Ticket) {
		if p.Brief {
			p.Confirm("renew", "ticket %d until %s; it is %s, with %s", ticket.ID,
				humanize.FormatTime(ticket.Ends), ticket.State, noun.DescribeAhead(ticket))
		} else {
			showTicket(p, ticket)
		}
	})
}

func queueClaim(s *command.Session) error {
	// The claim turns the ticket into a lease. If --handle-file holds the ticket, rewrite that file, so that the next
	// commands of a script find the lease there.
	rewritesHandle := peekHandleFile(s).kind == kindTicket
	if rewritesHandle {
		if err := s.CheckWritable("handle-file"); err != nil {
			return err
		}
	}
	ticket, err := readTicket(s)
	if err != nil {
		return err
	}
	answer, err := s.Change2((*client.Client).ClaimOffer, ticket.id, ticket.secret).Send()
	if err != nil {
		return err
	}
	if rewritesHandle {
		if err := savePipelineFiles(s, answer); err != nil {
			return err
		}
	}
	return printCheckout(s, answer)
}

func queueLeaveOrRevoke(s *command.Session, id uint64) error {
	if s.IsSet("reason") && s.IsSet("handle-file") {
		return s.Usagef("--reason is for removing a job without its handle, so leave out --handle-file")
	}
	if s.IsSet("reason") || !hasHandle(s) {
		return s.Change2((*client.Client).RevokeTicket, id, s.String("reason")).Print(showTicketLeft)
	}

	return command.WithArg(readTicket, queueLeave)(s)
}

func queueLeave(s *command.Session, ticket savedHandle) error {
	return s.Change2((*client.Client).LeaveQueue, ticket.id, ticket.secret).Print(showTicketLeft)
}

func showTicketLeft(p *command.Page, result apiv1.TicketLeft) {
	switch {
	case result.Already:
		p.Line("Ticket %d had already left the queue.", result.Ticket)
	case p.DryRun:
		p.Confirm("remove", "ticket %d from the queue", result.Ticket)
	default:
		p.Line("Ticket %d has left the queue.", result.Ticket)
	}
}
