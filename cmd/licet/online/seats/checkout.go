package seats

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
)

func checkoutFlags() []cli.Flag {
	return append(seatrequest.Flags(),
		&cli.StringFlag{
			Name:  "borrow-days",
			Usage: "borrow the seats for offline use for `N` days, or \"longest\" for the maximum allowed",
		})
}

// Checkout is `licet checkout`.
func Checkout() *cli.Command {
	return command.Verb{
		Name: "checkout", Usage: "check out a seat, or queue for one", Args: []string{"[POOL]", "PRODUCT"},
		Run: checkout,
		Flags: command.WriteFlags(append(
			checkoutFlags(),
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

// readCheckout reads the request of `licet checkout` or `licet explain`. It rejects --vendor together with a pool,
// because the cluster would ignore the vendor and could grant another vendor's seat.
func readCheckout(s *command.Session) (apiv1.Checkout, error) {
	if err := seatrequest.SetDefaultUserAndHost(s); err != nil {
		return apiv1.Checkout{}, err
	}
	request, err := seatrequest.FromFlags(s)
	if err == nil && request.Pool != "" && request.Vendor != "" {
		err = s.Usagef("pass either POOL or --vendor, not both; a pool has only one vendor")
	}
	return request, err
}

func checkout(s *command.Session) error {
	request, err := readCheckout(s)
	if err != nil {
		return err
	}
	waitLimit, err := seatrequest.WaitLimit(s)
	if err != nil {
		return err
	}
	request.Queue = s.Bool("queue") || waitLimit > 0
	if err := prepareHandleFile(s, &request); err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.CheckoutDone], error) {
		if waitLimit == 0 || s.Bool("dry-run") {
			return c.Checkout(ctx, request)
		}
		return waitAndClaim(ctx, s, c, request, waitLimit)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		hintIfProductIsPool(s, err, request.Product)
		return seatrequest.ExplainOlderNode(err)
	}
	if err := savePipelineFiles(s, answer); err != nil {
		return err
	}
	return printCheckout(s, answer)
}

// hintIfProductIsPool changes the advice in err if the user has typed the name of a pool in place of the product.
func hintIfProductIsPool(s *command.Session, err error, product string) {
	e, ok := errors.AsType[*client.Error](err)
	if ok && e.Code == apiv1.CodeNoPool && seatrequest.PoolExists(s, product) {
		e.Next = "If you mean the pool " + product + ", name the product after it: " +
			"`licet checkout " + product + " PRODUCT`."
	}
}

// waitAndClaim checks out seats, and waits for them in the queue and through outages. If waitLimit passes first,
// it returns the response with the queue ticket.
func waitAndClaim(
	ctx context.Context, s *command.Session, c *client.Client, request apiv1.Checkout, waitLimit time.Duration,
) (*client.Answer[apiv1.CheckoutDone], error) {
	// An outage handler decides whether the client keeps retrying while the cluster is unavailable. Both of these tell
	// the user about the outage.
	keepRetrying := seatrequest.OutageNote(s)
	retryUntilLimit := seatrequest.GiveUpAfter(waitLimit, keepRetrying)
	// ctx carries the user's request id, which only the first checkout may use: a second one with the same id would
	// get the same ticket again. The other contexts therefore derive from the session's.
	checkoutCtx := client.WithOutageHandler(ctx, retryUntilLimit)
	requeueCtx := client.WithOutageHandler(s.Ctx(), retryUntilLimit)
	waitCtx, cancel := context.WithTimeout(client.WithOutageHandler(s.Ctx(), keepRetrying), waitLimit)
	defer cancel()
	for {
		answer, err := c.Checkout(checkoutCtx, request)
		if err != nil || answer.Value.Ticket == nil {
			return answer, err
		}
		// Save the ticket's handle now, so that a CI pipeline that is cancelled during the wait can leave the queue.
		if err := savePipelineFiles(s, answer); err != nil {
			return nil, err
		}
		claimed, err := c.Await(waitCtx, *answer.Value.Ticket)
		limitPassed := err != nil && waitCtx.Err() != nil && s.Ctx().Err() == nil
		switch code := client.CodeOf(err); {
		case code == apiv1.CodeTicketGone, code == apiv1.CodeTicketNotFound:
			// The ticket expired during an outage, so queue again.
			checkoutCtx = requeueCtx
		case limitPassed:
			return answer, nil // the wait has timed out, but the ticket is still in the queue
		default:
			return claimed, explainInterruptedWait(s, err, answer.Value.Ticket.ID)
		}
	}
}

// explainInterruptedWait rewords the error of a wait that a signal has ended, and keeps its code and exit status. It
// returns other errors unchanged, including that of a claim which may have succeeded.
func explainInterruptedWait(s *command.Session, err error, ticketID uint64) error {
	if err == nil || s.Ctx().Err() == nil || client.CodeOf(err) == apiv1.CodeOutcomeUnknown {
		return err
	}
	failure, _ := command.AsFailure(err)
	failure.Detail = fmt.Sprintf("The wait was interrupted, and ticket %d is still in the queue.", ticketID)
	failure.Next = "The ticket expires by itself."
	if file := s.String("handle-file"); file != "" {
		failure.Next = "Leave the queue with `licet checkin --handle-file " + command.Sanitise(file) + "`."
	}
	return failure
}
