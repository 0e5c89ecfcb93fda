package seats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/desktop/rig"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func checkoutFlags() []cli.Flag {
	return append(seatrequest.Flags(),
		command.StringFlag("borrow-days",
			"borrow the seats for offline use for `N` days, or \"longest\" for the maximum allowed"))
}

// Checkout is `licet checkout`.
func Checkout() *cli.Command {
	return command.Verb{
		Name: "checkout", Usage: "check out a seat, or queue for one", Args: []string{"[POOL]", "PRODUCT"},
		Run: checkout,
		Flags: command.WriteFlags(append(
			checkoutFlags(),
			command.BoolFlag("queue", "join the queue if no seats are free"),
			command.StringFlag("wait",
				"join the queue, wait up to `DURATION` (such as 10m) for seats, and check them out; 0 does not wait"),
			command.StringFlag("handle-file",
				"write the secret handle to `FILE`, which is all that `licet checkin` needs"),
			command.StringFlag("env-file",
				"write the seat's variables, such as LICET_SEAT_NAME, to `FILE` as a script for sh"),
			command.ProofFlag(),
		)...),
		About: "Without POOL, licet chooses among the pools that you may use, and a queued request waits in all\n" +
			"of them.\n" +
			"The output includes a secret handle, which you need to renew the lease or to check it in. Save\n" +
			"it with --handle-file and pass the same flag later, or set LICET_HANDLE to the handle.\n" +
			"Without the handle, only an operator can end the lease. The handle of a borrowed seat is signed,\n" +
			"so that `licet verify` can check it offline.\n" +
			"Exits with status 7 if no seats are free and your request is waiting in the queue.\n" +
			"If you interrupt --wait, licet leaves the queue.",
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
	if err := s.CheckWritable("handle-file", "env-file"); err != nil {
		return err
	}
	hangUp, stop := outliveTerminal()
	defer stop()
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.CheckoutDone], error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		ignoreHangUp := context.AfterFunc(hangUp, cancel)
		defer ignoreHangUp()
		if waitLimit == 0 || s.Bool("dry-run") {
			return c.Checkout(ctx, request)
		}
		return waitAndClaim(ctx, s, c, request, waitLimit)
	}
	answer, err := s.ChangeFunc(send).Send()
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeNoPool {
		if seatrequest.PoolExists(s, request.Product) {
			e.Next = fmt.Sprintf("If you mean the pool %s, name the product after it: `licet checkout %[1]s PRODUCT`.",
				request.Product)
		}
	}
	if err != nil {
		return err
	}
	if err := savePipelineFiles(s, answer); err != nil {
		return err
	}
	return printCheckout(s, answer)
}

// outliveTerminal keeps a closed terminal or pipe from killing licet while it has a ticket or a lease that nobody else
// knows of. SIGHUP ends the context instead, and a write to a closed pipe fails.
func outliveTerminal() (hangUp context.Context, stop func()) {
	pipe := make(chan os.Signal, 1)
	signal.Notify(pipe, syscall.SIGPIPE)
	hangUp, stopListening := context.Background(), func() {}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		hangUp, stopListening = signal.NotifyContext(hangUp, syscall.SIGHUP)
	}
	return hangUp, func() {
		stopListening()
		signal.Stop(pipe)
	}
}

// waitAndClaim checks out seats, and waits for them in the queue and through outages. If waitLimit passes first,
// it returns the response with the queue ticket. If ctx ends first, it gives up whatever it has got.
func waitAndClaim(
	ctx context.Context, s *command.Session, c *client.Client, request apiv1.Checkout, waitLimit time.Duration,
) (*client.Answer[apiv1.CheckoutDone], error) {
	keepRetrying := seatrequest.OutageNote(s)
	retryUntilLimit := seatrequest.GiveUpAfter(waitLimit, keepRetrying)
	// ctx carries the user's request id, which only the first checkout may use: a second one with the same id would
	// get the same ticket again. The other contexts therefore derive from the session's.
	plainCtx, interrupt := context.WithCancel(s.Ctx())
	defer interrupt()
	unlink := context.AfterFunc(ctx, interrupt)
	defer unlink()
	checkoutCtx := client.WithOutageHandler(ctx, retryUntilLimit)
	waitCtx, cancel := context.WithTimeout(client.WithOutageHandler(plainCtx, keepRetrying), waitLimit)
	defer cancel()
	for {
		answer, err := c.Checkout(checkoutCtx, request)
		if err != nil || answer.Value.Ticket == nil {
			return answer, err
		}
		checkoutCtx = client.WithOutageHandler(plainCtx, retryUntilLimit)
		if s.IsSet("request-id") && answer.Repeated && isTicketGone(waitCtx, c, *answer.Value.Ticket) {
			continue // an earlier command with this request id was interrupted
		}
		claimed, err := awaitTicket(waitCtx, s, c, answer)
		switch {
		case plainCtx.Err() != nil:
			return nil, abandonWait(s, cmp.Or(claimed, answer).Value)
		case client.IsTicketLost(err):
			// The ticket expired during an outage, so queue again.
		case err != nil && waitCtx.Err() != nil:
			return answer, nil // the wait has timed out, but the ticket is still in the queue
		default:
			return claimed, err
		}
	}
}

func isTicketGone(ctx context.Context, c *client.Client, ticket apiv1.Ticket) bool {
	_, err := c.KeepTicket(ctx, ticket.ID, ticket.Handle)
	return client.CodeOf(err) == apiv1.CodeTicketGone
}

// awaitTicket waits for the seats of a checkout that was queued.
func awaitTicket(
	ctx context.Context, s *command.Session, c *client.Client, queued *client.Answer[apiv1.CheckoutDone],
) (*client.Answer[apiv1.CheckoutDone], error) {
	// Save the ticket's handle now, so that a CI pipeline that is killed during the wait can leave the queue.
	if err := savePipelineFiles(s, queued); err != nil {
		return nil, err
	}
	if cause := causeClause(s, *queued.Value.Ticket); cause != "" && !s.JSON() {
		s.Note("waiting for a seat%s", cause)
	}
	return c.Await(ctx, *queued.Value.Ticket)
}

// abandonWait gives up the ticket of a wait that a signal has ended, or the lease that it got at the last moment. It
// returns the error to report.
func abandonWait(s *command.Session, got apiv1.CheckoutDone) error {
	handle := handleOf(s, got)
	err := release(s, handle)
	if err == nil {
		return command.Failf(command.ExitUnreachable, "Run the command again to wait for a seat.",
			"the wait was interrupted, and licet has given up %s %d", handle.kind, handle.id)
	}
	next := "The " + handle.kind + " expires by itself."
	if s.IsSet("handle-file") && handle.save(s) == nil {
		next = "Give it up with `licet checkin --handle-file " + command.Sanitise(s.String("handle-file")) + "`."
	}
	return command.Failf(command.ExitUnreachable, next,
		"the wait was interrupted, but licet could not give up %s %d: %v", handle.kind, handle.id, err)
}

// printCheckout prints the lease or the ticket that a checkout got.
func printCheckout(s *command.Session, answer *client.Answer[apiv1.CheckoutDone]) error {
	secret, _ := checkoutSecret(s, answer.Value)
	err := s.PrintAnswer(answer, func(p *command.Page, result apiv1.CheckoutDone) {
		switch {
		case result.Lease != nil && p.Brief:
			confirmLease(p, *result.Lease)
		case result.Lease != nil:
			showLease(p, *result.Lease)
		case result.Ticket != nil && p.Brief:
			p.Confirm("create", "ticket %d in the queue of pool %s", result.Ticket.ID, result.Ticket.Pool)
		case result.Ticket != nil:
			showTicket(p, *result.Ticket)
		}
		if secret != "" {
			showSecret(s, p, result)
		}
	})
	if err != nil {
		return undoCheckout(s, answer, err)
	}
	if lease := answer.Value.Lease; lease != nil && lease.Maintenance != nil {
		s.Note("%s", rig.MaintenanceWarning(*lease, humanize.FormatTime))
	}
	return checkGranted(s, answer, s.String("handle-file"))
}

// undoCheckout releases the lease or the ticket of a checkout whose result couldn't be written, and returns the error
// to report. It keeps a borrowed seat, whose return may use up a move. It also keeps the result of a --request-id,
// because a retry would get that lease again even after its end.
func undoCheckout(s *command.Session, answer *client.Answer[apiv1.CheckoutDone], cause error) error {
	if answer.DryRun {
		return cause
	}
	next := "The checkout itself succeeded. Fix that, and run the command again with --request-id " +
		answer.RequestID + " to get its result."
	isBorrow := answer.Value.Lease != nil && answer.Value.Lease.Borrow
	if !isBorrow && !s.IsSet("request-id") && release(s, handleOf(s, answer.Value)) == nil {
		next = "The checkout was undone. Fix that, and check out again."
	}
	return command.Failf(command.ExitInternal, next, "%v", cause)
}

// checkoutSecret returns the secret of a checkout, and its kind as scripts know it. A borrowed seat has a signed
// "token", which works offline. Any other lease, and a ticket in the queue, has a "handle".
func checkoutSecret(s *command.Session, result apiv1.CheckoutDone) (secret, kind string) {
	handle := handleOf(s, result)
	if handle.kind == kindBorrow {
		return handle.secret, "token"
	}
	return command.Sanitise(handle.secret), "handle"
}

// showSecret prints the handle or the token, or says which file has it. For an ordinary lease, brief output shows the
// command that checks it in instead.
func showSecret(s *command.Session, p *command.Page, result apiv1.CheckoutDone) {
	secret, kind := checkoutSecret(s, result)
	handleFile := command.Sanitise(s.String("handle-file"))
	fileHasID := peekHandleFile(s).kind != kindBare
	if p.Brief && result.Lease != nil && (fileHasID || !result.Lease.Borrow) {
		switch {
		case fileHasID:
			p.Line("Check it in with: licet checkin --handle-file %s", handleFile)
		case handleFile != "":
			p.Line("Check it in with: licet checkin %d --handle-file %s", result.Lease.ID, handleFile)
		default:
			p.Line("Check it in with: LICET_HANDLE=%s licet checkin %d", secret, result.Lease.ID)
		}
		return
	}
	switch {
	case fileHasID:
		p.Paragraph("The %s is in %s.", kind, handleFile)
	case handleFile != "":
		// `licet queue claim` has read the ticket's handle from this file, and the lease has the same handle.
		p.Paragraph("The %s is in %s, as before.", kind, handleFile)
	default:
		p.Paragraph("%s\n%s", kind, secret)
	}
}

func confirmLease(p *command.Page, lease apiv1.Lease) {
	seats := noun.DescribeSeats(lease.Product, lease.Project, lease.Count)
	granted := humanize.JoinNonEmpty(", seat ", seats, noun.SeatNames(lease))
	until := humanize.FormatTime(lease.Ends) + " unless it is renewed"
	if lease.Borrow {
		until = humanize.FormatTime(lease.Ends) + ", for offline use"
	}
	p.Confirm("grant", "%s from pool %s to %s as lease %d, until %s", granted, lease.Pool, lease.User, lease.ID, until)
}

// checkGranted returns an error if the request is still in the queue, or if the proof for --proof is missing. file is
// where the handle was saved, or "".
func checkGranted(s *command.Session, answer *client.Answer[apiv1.CheckoutDone], file string) error {
	if lease := answer.Value.Lease; lease != nil && lease.Token != "" && lease.Proof == "" && s.Bool("proof") {
		return command.NoProofError("the token of lease " + humanize.FormatUint(lease.ID))
	}
	if ticket := answer.Value.Ticket; ticket != nil && ticket.State == apiv1.TicketStateWaiting && !answer.DryRun {
		next := fmt.Sprintf("Wait with `licet queue wait %d`, "+
			"and claim the seats with `licet queue claim %d --handle-file %s`.",
			ticket.ID, ticket.ID, cmp.Or(command.Sanitise(file), "FILE"))
		return command.Failf(command.ExitQueued, next,
			"no seats yet: ticket %d is waiting in the queue with %s%s%s", ticket.ID, noun.DescribeAhead(*ticket),
			seatrequest.CommaClause(noun.FormatEstimatedWait(*ticket)), causeClause(s, *ticket))
	}
	return nil
}

// causeClause names the limit or the outage that keeps a ticket waiting although seats may be unused, or returns "".
func causeClause(s *command.Session, ticket apiv1.Ticket) string {
	c, err := s.Client()
	if err != nil || ticket.State != apiv1.TicketStateWaiting {
		return ""
	}
	defer c.Close()

	ctx, cancel := context.WithTimeout(s.Ctx(), 2*time.Second) // an offer must not expire meanwhile
	defer cancel()
	cause, _ := seatrequest.WhyNoSeat(ctx, c, apiv1.Checkout{
		Product: ticket.Product, User: ticket.User, Client: ticket.Client, Count: ticket.Count, Project: ticket.Project,
	}, &ticket)
	if cause.Clause == "" || !cause.IsLimit && ticket.OutOfService == "" {
		return ""
	}
	return ", because " + command.Sanitise(cause.Clause)
}

// Checkin is `licet checkin`.
func Checkin() *cli.Command {
	return command.Verb{
		Name: "checkin", Usage: "check in a seat that you checked out or borrowed", Args: []string{"[LEASE|FILE]"},
		Flags: command.WriteFlags(handleFlag()), Run: checkin,
		About: "Pass the --handle-file that you gave to `licet checkout`, with that flag or as FILE. licet ends the\n" +
			"lease, returns the borrowed seat, or leaves the queue if the checkout was still waiting. It is not\n" +
			"an error if there is nothing left to check in.\n" +
			"With a handle that `licet checkout` has printed, set LICET_HANDLE and pass the lease's number.\n" +
			"To take back somebody else's seat, use `licet lease revoke`.",
	}.Command()
}

// checkin releases a seat. The argument is a lease's number, a handle file or a borrow token, and can be omitted if
// --handle-file names the lease.
func checkin(s *command.Session) error {
	if len(s.Args) == 0 {
		handle, err := readNumberedHandle(s)
		if err != nil {
			return err
		}
		return checkinHandle(s, handle)
	}
	_, statErr := os.Stat(s.Args[0])
	// A number means a lease, unless a file has that name and the user gave no handle. The file then holds a token.
	isNumber := humanize.IsDigits(humanize.StripSeparators(s.Args[0]))
	isTokenFile := statErr == nil && !hasHandle(s)
	if isNumber && !isTokenFile {
		lease, err := readLease(s)
		if err != nil {
			return err
		}
		if !hasHandle(s) {
			return command.Usagef("Pass the handle with --handle-file or LICET_HANDLE. If you don't have it, "+
				"an administrator can run `licet lease revoke "+humanize.FormatUint(lease.id)+"`.",
				"%s: --handle-file is missing; checking in lease %d requires the handle from its checkout",
				s.Name(), lease.id)
		}
		return checkinHandle(s, lease)
	}
	return checkinFileOrToken(s)
}

// checkinFileOrToken handles an argument that is a borrow token, or a file with a token or a handle.
func checkinFileOrToken(s *command.Session) error {
	// readErr is checked last, because the usage error gives better advice for a mistyped argument.
	text, readErr := s.ReadInlineOrFile("FILE", s.Args[0])
	if handle := parseHandle([]byte(text)); handle.kind != kindBare {
		return checkinHandle(s, handle)
	}
	if !strings.Contains(text, "licet-") { // every token has this prefix
		return command.Usagef("Pass the lease number from `licet lease list` and the handle: "+
			"`licet checkin LEASE --handle-file FILE`.",
			"%s: %.60q is neither the number of a lease nor a handle file", s.Name(), s.Args[0])
	}
	if readErr != nil {
		return readErr
	}
	return checkinHandle(s, savedHandle{kind: kindBorrow, secret: text}) // a mail program may have wrapped the token
}

// checkinHandle releases whatever a checkout has got, so that a pipeline needs only one command to clean up.
func checkinHandle(s *command.Session, handle savedHandle) error {
	switch handle.kind {
	case kindNone:
		return s.PrintValue(map[string]bool{"already": true}, func(p *command.Page) {
			p.Line("There is nothing to check in, because the checkout saved no lease or ticket.")
		})
	case kindTicket:
		return queueLeave(s, handle)
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return handle.checkIn(ctx, s, c)
	}
	return s.ChangeFunc(send).Print(showLeaseEnded)
}

// Project is `licet lease project`.
func Project() *cli.Command {
	return command.Group("project", "list and convert the open projects, for products that are licensed per project",
		command.Verb{
			Name:  "list",
			Usage: "list the open projects of a pool",
			Empty: command.Empty{
				Items: "open projects",
				Next:  "`licet checkout POOL PRODUCT --project NAME` opens one.",
			},
			Args:  []string{"POOL"},
			Flags: command.ViewFlags(),
			Run:   command.WithArg(poolName, projectList),
		}.Command(),
		command.Verb{
			Name:  "convert",
			Usage: "switch an open project to a product with another model (mono or team)",
			Args:  []string{"POOL", "PROJECT", "PRODUCT"},
			Run:   command.WithArg(poolName, projectConvert),
			Flags: command.WriteFlags(
				command.StringFlag("lease", "`LEASE` of a connection to the project"),
				handleFlag(),
			),
			About: "A project with more than one connection can't switch to a mono product.\n" +
				"Unless you manage the pool, pass the lease and the handle of your own connection.",
		}.Command(),
	)
}

func projectList(s *command.Session, pool string) error {
	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.ProjectList], error) {
		return c.Projects(s.Ctx(), pool, after, 0, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.ProjectList) {
		p.PrintList(noun.ProjectColumns, list.Projects)
	})
}

func projectConvert(s *command.Session, pool string) (err error) {
	if err := signed.CheckName("PRODUCT", s.Args[2]); err != nil {
		return s.Usagef("%v", err)
	}
	conversion := apiv1.Conversion{Project: s.Args[1], Product: s.Args[2]}
	if s.IsSet("lease") || s.IsSet("handle-file") {
		if conversion.Lease, err = s.ParseID("--lease", s.String("lease")); err != nil {
			return err
		}
		if conversion.Handle, err = readSecret(s); err != nil {
			return err
		}
	}
	request := s.Change2((*client.Client).ConvertProject, pool, conversion)
	return request.Print(func(p *command.Page, project apiv1.Project) {
		if p.Brief {
			p.Confirm("convert", "project %s to product %s", project.Project, project.Product)
		} else {
			p.Fields(noun.ProjectColumns.Details(project)...)
		}
	})
}
