package main

import (
	"context"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

func queueCommand(streams Streams) *cli.Command {
	out := &cli.StringFlag{Name: "out", Usage: "write the secret handle, the same as the ticket's, to `FILE`, which only you can read"}
	return group("queue", "the queue for seats",
		verb{name: "list", usage: "list the tickets of a pool, the first in the queue first", args: []string{"POOL"}, flags: viewFlags(), run: queueList}.command(streams),
		verb{name: "show", usage: "show a ticket", args: []string{"TICKET"}, flags: viewFlags(handleFlag()), run: queueShow}.command(streams),
		verb{
			name: "wait", usage: "wait until a ticket advances or gets seats", args: []string{"TICKET"}, run: queueWait,
			flags: readFlags(&cli.StringFlag{Name: "for", Usage: "wait up to `TIME`, at most 60s (default 60s)"}),
			about: "Waiting does not keep your place. Run `licet queue keep` for that.",
		}.command(streams),
		verb{name: "keep", usage: "keep your place in the queue", args: []string{"TICKET"}, flags: writeFlags(handleFlag()), run: queueKeep}.command(streams),
		verb{name: "claim", usage: "take the seats that a ticket was offered", args: []string{"TICKET"}, flags: writeFlags(handleFlag(), out), run: queueClaim}.command(streams),
		verb{name: "leave", usage: "leave the queue, or decline an offer", args: []string{"TICKET"}, flags: writeFlags(handleFlag()), run: queueLeave}.command(streams),
	)
}

func queueList(s *session) error {
	pool, err := s.poolName()
	if err != nil {
		return err
	}
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.TicketList], error) {
		return pages(func(after uint64) (*client.Answer[apiv1.TicketList], error) {
			return c.Tickets(s.context(), pool, after, 0, o...)
		}, func(l *apiv1.TicketList) uint64 { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.TicketList) {
		p.table(noun.Tickets.List(list.Tickets))
	})
}

func showTicket(p *page, x apiv1.Ticket) { p.fields(noun.Tickets.Details(x)...) }

func queueShow(s *session) error {
	return s.readTicket(func(c *client.Client, id uint64, o []client.ReadOption) (*client.Answer[apiv1.Ticket], error) {
		o, err := s.withHandle(o)
		if err != nil {
			return nil, err
		}
		return c.Ticket(s.context(), id, o...)
	})
}

func queueWait(s *session) error {
	wait := client.MaxWait
	if s.IsSet("for") {
		var err error
		if wait, err = time.ParseDuration(s.String("for")); err != nil || wait < 0 || wait > client.MaxWait || wait%time.Second != 0 {
			return s.usagef("--for: %.40q is not a time in whole seconds up to %s", s.String("for"), client.MaxWait)
		}
	}
	return s.readTicket(func(c *client.Client, id uint64, o []client.ReadOption) (*client.Answer[apiv1.Ticket], error) {
		return c.WaitTicket(s.context(), id, wait, o...)
	})
}

func (s *session) readTicket(ask func(*client.Client, uint64, []client.ReadOption) (*client.Answer[apiv1.Ticket], error)) error {
	id, err := s.id("TICKET")
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Ticket], error) {
		return ask(c, id, o)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showTicket)
}

// changeTicket is a write of the ticket that the argument names, for who has its handle.
func changeTicket[T any](s *session, send func(c *client.Client, ctx context.Context, id uint64, handle string) (*client.Answer[T], error)) (*client.Answer[T], error) {
	id, err := s.id("TICKET")
	if err != nil {
		return nil, err
	}
	handle, err := s.handle()
	if err != nil {
		return nil, err
	}
	return change(s, func(ctx context.Context, c *client.Client) (*client.Answer[T], error) {
		return send(c, ctx, id, handle)
	})
}

func queueKeep(s *session) error {
	a, err := changeTicket(s, (*client.Client).KeepTicket)
	if err != nil {
		return err
	}
	return printAnswer(s, a, showTicket)
}

func queueClaim(s *session) error {
	a, err := changeTicket(s, (*client.Client).ClaimOffer)
	if err != nil {
		return err
	}
	return s.printDone(a)
}

func queueLeave(s *session) error {
	return s.printLeft(changeTicket(s, (*client.Client).LeaveQueue))
}

func (s *session) printLeft(a *client.Answer[apiv1.TicketLeft], err error) error {
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.TicketLeft) {
		if x.Already {
			p.line("Ticket %d was gone before.", x.Ticket)
		} else {
			p.line("Ticket %d is gone.", x.Ticket)
		}
	})
}
