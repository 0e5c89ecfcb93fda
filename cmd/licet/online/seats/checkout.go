package seats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func askFlags() []cli.Flag {
	return append(seatrequest.Flags(),
		&cli.StringFlag{
			Name:  "borrow-days",
			Usage: "borrow the seats for offline use for `N` days, or \"longest\" for the maximum allowed",
		})
}

// Checkout is `licet checkout`.
func Checkout() *cli.Command {
	return command.Verb{
		Name: "checkout", Usage: "check out a seat, or queue for one", Args: []string{"[POOL]", "PRODUCT"}, Run: checkout,
		Flags: command.WriteFlags(append(
			askFlags(),
			&cli.BoolFlag{Name: "queue", Usage: "join the queue if no seats are free"},
			&cli.StringFlag{
				Name:  "wait",
				Usage: "join the queue, wait up to `DURATION` (such as 10m) for seats, and check them out",
			},
			&cli.StringFlag{
				Name:  "handle-file",
				Usage: "write the lease's number and secret handle to `FILE`, which is all that `licet checkin` needs",
			},
			&cli.StringFlag{
				Name:  "env-file",
				Usage: "write the seat's variables, such as LICET_SEAT_NAME, to `FILE` as a script for sh",
			},
			&cli.StringFlag{
				Name:  "out",
				Usage: "write the token of borrowed seats, or the bare handle, to `FILE`, which only you can read",
			},
			command.ProofFlag(),
		)...),
		About: "Without POOL, licet chooses among the pools that you may use, and a queued request waits in all\n" +
			"of them.\n" +
			"The output includes a secret handle, which you need to renew the lease or to check it in. Save\n" +
			"it with --handle-file and pass the same flag later, or set LICET_HANDLE to the handle.\n" +
			"Without the handle, only an operator can end the lease.\n" +
			"Exits with status 7 if no seats are free and your request is waiting in the queue.",
	}.Command()
}

// strictCheckoutOf is seatrequest.FromFlags for commands whose --vendor chooses no connection file. The cluster
// would ignore it beside a pool, and grant another vendor's seat.
func strictCheckoutOf(s *command.Session) (apiv1.Checkout, error) {
	if err := seatrequest.SetDefaultUserAndHost(s); err != nil {
		return apiv1.Checkout{}, err
	}
	ask, err := seatrequest.FromFlags(s)
	if err == nil && ask.Pool != "" && ask.Vendor != "" {
		err = s.Usagef("pass either POOL or --vendor, not both; a pool has only one vendor")
	}
	return ask, err
}

func checkout(s *command.Session) error {
	ask, err := strictCheckoutOf(s)
	if err != nil {
		return err
	}
	waitLimit, err := seatrequest.WaitLimit(s)
	if err != nil {
		return err
	}
	ask.Queue = s.Bool("queue") || waitLimit > 0
	if err := prepareHandleFile(s, &ask); err != nil {
		return err
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.CheckoutDone], error) {
		if waitLimit == 0 || s.Bool("dry-run") {
			return c.Checkout(ctx, ask)
		}
		return waitAndClaim(ctx, s, c, ask, waitLimit)
	})
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeNoPool && seatrequest.PoolExists(s, ask.Product) {
		e.Next = "If you mean the pool " + ask.Product + ", name the product after it: `licet checkout " + ask.Product + " PRODUCT`."
	}
	if err != nil {
		return seatrequest.ExplainOlderNode(err)
	}
	if err := savePipelineFiles(s, a); err != nil {
		return err
	}
	return printDone(s, a)
}

// waitAndClaim checks out seats, and waits for them in the queue and through outages. When the time is up, the
// answer is the one with the ticket.
func waitAndClaim(
	ctx context.Context, s *command.Session, c *client.Client, ask apiv1.Checkout, waitLimit time.Duration,
) (*client.Answer[apiv1.CheckoutDone], error) {
	note := seatrequest.OutageNote(s)
	outage := seatrequest.GiveUpAfter(waitLimit, note)
	// Only the first checkout has the user's request id.
	later := client.WithOutageHandler(s.Ctx(), outage)
	limited, cancel := context.WithTimeout(client.WithOutageHandler(s.Ctx(), note), waitLimit)
	defer cancel()
	for ctx = client.WithOutageHandler(ctx, outage); ; ctx = later {
		a, err := c.Checkout(ctx, ask)
		if err != nil || a.Value.Ticket == nil {
			return a, err
		}
		// A pipeline that is cancelled during the wait needs the ticket to leave the queue.
		if err := savePipelineFiles(s, a); err != nil {
			return nil, err
		}
		done, err := c.Await(limited, *a.Value.Ticket)
		switch code := client.CodeOf(err); {
		case code == apiv1.CodeTicketGone, code == apiv1.CodeTicketNotFound:
			// The ticket expired during an outage.
		case err != nil && limited.Err() != nil && s.Ctx().Err() == nil:
			return a, nil // that the time is up is no error: the ticket is there
		default:
			return done, err
		}
	}
}

// secretOf is the secret that came with a lease or ticket, and what it is.
func secretOf(s *command.Session, x apiv1.CheckoutDone) (secret, what string) {
	switch {
	case x.Lease != nil && x.Lease.Borrow:
		return s.WithProof(x.Lease.Proof+" "+x.Lease.SignedValidity, x.Lease.Token), "token"
	case x.Lease != nil:
		return command.Clean(x.Lease.Handle), "handle"
	case x.Ticket != nil:
		return command.Clean(x.Ticket.Handle), "handle"
	}
	return "", ""
}

// printDone shows what a checkout came to, its secrets going to a file if --out is set.
func printDone(s *command.Session, a *client.Answer[apiv1.CheckoutDone]) error {
	secret, what := secretOf(s, a.Value)
	file := s.String("out")
	if file != "" && secret != "" {
		if err := s.Save(file, []byte(secret+"\n"), command.SecretMode); err != nil {
			next := "The checkout itself succeeded. Fix --out, and run the command again with --request-id " +
				a.RequestID + " to get the " + what + "."
			return command.Failf(command.ExitInternal, next, "%v", err)
		}
	}
	err := command.PrintAnswer(s, a, func(p *command.Page, x apiv1.CheckoutDone) {
		showDone(p, x)
		if secret != "" {
			showSecret(s, p, x)
		}
	})
	if err != nil {
		return err
	}
	return wantedSeats(s, a, cmp.Or(file, s.String("handle-file")))
}

func showDone(p *command.Page, x apiv1.CheckoutDone) {
	switch {
	case x.Lease != nil && p.Brief:
		confirmLease(p, *x.Lease)
	case x.Lease != nil:
		showLease(p, *x.Lease)
	case x.Ticket != nil && p.Brief:
		p.Done("create", "ticket %d in the queue of pool %s", x.Ticket.ID, x.Ticket.Pool)
	case x.Ticket != nil:
		showTicket(p, *x.Ticket)
	}
}

// showSecret prints the handle or the token, or says where it is.
func showSecret(s *command.Session, p *command.Page, x apiv1.CheckoutDone) {
	secret, what := secretOf(s, x)
	// A user who claims an offer already has the handle, possibly in a file.
	file := command.Clean(s.String("out"))
	held := command.Clean(s.String("handle-file"))
	isNumbered := peekHandleFile(s).kind != kindBare
	advises := p.Brief && x.Lease != nil && !x.Lease.Borrow
	switch {
	case advises && isNumbered:
		p.Line("Check it in with: licet checkin --handle-file %s", held)
	case advises && file+held != "":
		p.Line("Check it in with: licet checkin %d --handle-file %s", x.Lease.ID, cmp.Or(file, held))
	case advises:
		p.Line("Check it in with: LICET_HANDLE=%s licet checkin %d", secret, x.Lease.ID)
	case file != "":
		p.Paragraph("The %s is in %s.", what, file)
	case isNumbered:
		p.Paragraph("The %s is in %s.", what, held)
	case held != "":
		p.Paragraph("The %s is in %s, as before.", what, held)
	default:
		p.Paragraph("%s\n%s", what, secret)
	}
}

func confirmLease(p *command.Page, x apiv1.Lease) {
	what := humanize.JoinNonEmpty(", seat ", noun.DescribeSeats(x.Product, x.Project, x.Count), noun.SeatNames(x))
	until := humanize.FormatTime(x.Ends) + " unless it is renewed"
	if x.Borrow {
		until = humanize.FormatTime(x.Ends) + ", for offline use"
	}
	p.Done("grant", "%s from pool %s to %s as lease %d, until %s", what, x.Pool, x.User, x.ID, until)
}

// wantedSeats says what is still missing after a checkout: the seats, or the proof that was asked for.
func wantedSeats(s *command.Session, a *client.Answer[apiv1.CheckoutDone], file string) error {
	if x := a.Value.Lease; x != nil && x.Token != "" && x.Proof == "" && s.Bool("proof") {
		return command.Unproven("the token of lease " + humanize.FormatUint(x.ID))
	}
	if t := a.Value.Ticket; t != nil && t.State == apiv1.TicketStateWaiting && !a.DryRun {
		next := fmt.Sprintf("Wait with `licet queue wait %d`, "+
			"and claim the seats with `licet queue claim %d --handle-file %s`.",
			t.ID, t.ID, cmp.Or(command.Clean(file), "FILE"))
		return command.Failf(command.ExitQueued, next,
			"no seats yet: ticket %d is waiting in the queue with %d ahead of it%s", t.ID, t.Ahead,
			seatrequest.Clause(noun.FormatEstimatedWait(*t)))
	}
	return nil
}
