package seats

import (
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
	return command.Group("queue", "see who is waiting for seats, and claim an offer",
		command.Verb{
			Name: "list", Usage: "list the tickets of a pool in queue order", Args: []string{"POOL"},
			Flags: command.ViewFlags(), Run: command.WithArg(poolName, queueList),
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
			Flags: command.WriteFlags(handleFlag(), outFlag()), Run: queueClaim,
		}.Command(),
		command.Verb{
			Name:  "leave",
			Usage: "leave the queue, or decline an offer",
			Args:  []string{"TICKET"},
			Flags: command.WriteFlags(handleFlag()),
			Run:   command.WithArg(readTicket, queueLeave),
		}.Command(),
	)
}

func queueList(s *command.Session, pool string) error {
	read := func(c *client.Client, after uint64, o []client.ReadOption) (*client.Answer[apiv1.TicketList], error) {
		return c.Tickets(s.Ctx(), pool, after, 0, o...)
	}
	return command.QueryPages(s, read).Print(func(p *command.Page, list apiv1.TicketList) {
		command.PrintList(p, noun.TicketColumns, list.Tickets)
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
	return command.QueryFunc(s, read).Print(showTicket)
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
	return command.Query2(s, (*client.Client).WaitTicket, id, wait).Print(showTicket)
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
	keep := command.Change2(s, (*client.Client).KeepTicket, handle.id, handle.secret)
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
	outputs := []string{"out"}
	if rewritesHandle {
		outputs = append(outputs, "handle-file")
	}
	if err := s.CheckWritable(outputs...); err != nil {
		return err
	}
	ticket, err := readTicket(s)
	if err != nil {
		return err
	}
	answer, err := command.Change2(s, (*client.Client).ClaimOffer, ticket.id, ticket.secret).Send()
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

func queueLeave(s *command.Session, ticket savedHandle) error {
	return command.Change2(s, (*client.Client).LeaveQueue, ticket.id, ticket.secret).Print(showTicketLeft)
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
