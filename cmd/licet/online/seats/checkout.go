package seats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

// maxPatience is the longest time that licet checkout --wait takes.
const maxPatience = 7 * 24 * time.Hour

// maxTTL is the longest TTL or priority that any pool or token can allow, in seconds (rule Q8).
const maxTTL = 30 * 24 * 3600

func askFlags() []cli.Flag {
	return append(seatFlags(), &cli.StringFlag{Name: "borrow-days", Usage: "borrow the seats for `N` days, or the \"longest\" time allowed, and work offline"})
}

// seatFlags are those of a checkout that is no borrow.
func seatFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "user", Usage: "`USER` of the seats; an e-mail address if the pool's restrictions name addresses"},
		&cli.StringFlag{Name: "client", Usage: "`NAME` of the host or device"},
		&cli.StringFlag{Name: "count", Usage: "take `N` seats, all or none (default 1)"},
		&cli.StringFlag{Name: "ttl", Usage: "keep the seats for `DURATION` without a renewal (default: as the pool says)"},
		&cli.StringFlag{Name: "project", Usage: "`PROJECT` that connects, for mono and team products"},
		&cli.StringFlag{Name: "groups", Usage: "comma-separated `GROUPS` of the user, for a pool that believes the caller"},
		&cli.StringFlag{Name: "vendor", Usage: "`VENDOR` of the product, if you name no pool and several vendors have it"},
		&cli.StringFlag{Name: "cost-centre", Usage: "charge the seats to `COST-CENTRE` in reports"},
		&cli.StringFlag{Name: "seat", Usage: "take the `SEAT` with this name or number, in a pool of your own seats"},
		&cli.StringFlag{Name: "priority", Usage: "stand in the queue as if you had come `DURATION` earlier, such as 30m; the pool or your token must allow it"},
		&cli.StringFlag{Name: "job", Usage: "`TEXT` that tells lists which job has the seats"},
	}
}

// Checkout is `licet checkout`.
func Checkout() *cli.Command {
	return command.Verb{
		Name: "checkout", Usage: "take seats of a product, or queue for them", Args: []string{"[POOL]", "PRODUCT"}, Run: checkout,
		Flags: command.WriteFlags(append(askFlags(),
			&cli.BoolFlag{Name: "queue", Usage: "join the queue if no seats are free"},
			&cli.StringFlag{Name: "wait", Usage: "join the queue, wait up to `DURATION` (such as 10m) for seats, and take them"},
			&cli.StringFlag{Name: "out", Usage: "write the secret handle, or the token of borrowed seats, to `FILE`, which only you can read"}, command.ProofFlag())...),
		About: "Without POOL, licet chooses among the pools that you may use, and a ticket waits in all of them.\n" +
			"The answer has a secret handle. You need it to renew or return the lease: store it with --out, and name the file with\n" +
			"--handle-file later, or put the handle into LICET_HANDLE. Without the handle, only an operator can end the lease.\n" +
			"Exit code 7: there are no free seats, and you have a ticket in the queue.",
	}.Command()
}

// Explain is `licet explain`.
func Explain() *cli.Command {
	return command.Verb{
		Name: "explain", Usage: "show why a checkout would be granted or denied", Args: []string{"[POOL]", "PRODUCT"}, Run: explain,
		Flags: command.ReadFlags(append(askFlags(), &cli.StringFlag{Name: "address", Usage: "suppose that the request comes from the address `IP`"})...), About: "The command checks every condition and changes nothing. The first condition that fails is the reason of the denial.\n" +
			"Without POOL, it shows the answer of each pool, in the order in which licet tries them.",
	}.Command()
}

// strictCheckoutOf is checkoutOf for commands whose --vendor chooses no connection file. The cluster
// would ignore it beside a pool, and lend another vendor's seat.
func strictCheckoutOf(s *command.Session) (apiv1.Checkout, error) {
	ask, err := checkoutOf(s)
	if err == nil && ask.Pool != "" && ask.Vendor != "" {
		err = s.Usagef("name either the pool or --vendor; a pool has only one vendor")
	}
	return ask, err
}

// checkoutOf reads a checkout from arguments and flags.
func checkoutOf(s *command.Session) (ask apiv1.Checkout, err error) {
	for i, what := range []string{"POOL", "PRODUCT"} {
		if err := signed.CheckName(what, s.Args[i]); err != nil && s.Args[i] != command.Omitted {
			return ask, s.Usagef("%v", err)
		}
	}
	ask = apiv1.Checkout{Pool: s.Args[0], Product: s.Args[1], User: s.String("user"), Client: s.String("client"), Project: s.String("project")}
	if ask.Pool == command.Omitted {
		ask.Pool = ""
	}
	if ask.Vendor = s.String("vendor"); s.IsSet("vendor") {
		if err := signed.CheckName("--vendor", ask.Vendor); err != nil {
			return ask, s.Usagef("%v", err)
		}
	}
	for _, flag := range []string{"user", "client"} {
		if s.String(flag) == "" {
			return ask, s.Usagef("--%s is missing", flag)
		}
	}
	if s.IsSet("count") {
		if ask.Count, err = noun.Whole(s.String("count"), 1, signed.MaxQuantity); err != nil {
			return ask, s.Usagef("--count: %v", err)
		}
	}
	if ask.TTL, err = s.Whole("ttl", noun.InSeconds, 1, maxTTL); err != nil {
		return ask, err
	}
	if ask.CostCentre = s.String("cost-centre"); s.IsSet("cost-centre") {
		if err := signed.CheckText("--cost-centre", ask.CostCentre, 64); err != nil {
			return ask, s.Usagef("%v", err)
		}
	}
	if s.IsSet("groups") {
		ask.Groups = strings.Split(s.String("groups"), ",")
	}
	return ask, cmp.Or(readBorrowDays(s, &ask), readJobFlags(s, &ask))
}

func readBorrowDays(s *command.Session, ask *apiv1.Checkout) (err error) {
	if s.IsSet("borrow-days") {
		if ask.BorrowDays, err = borrowDays(s.String("borrow-days")); err != nil {
			return s.Usagef("--borrow-days: %v", err)
		}
	}
	return nil
}

// readJobFlags reads --seat, --priority and --job.
func readJobFlags(s *command.Session, ask *apiv1.Checkout) error {
	if ask.Seat = s.String("seat"); s.IsSet("seat") {
		if err := signed.CheckName("--seat", ask.Seat); err != nil {
			return s.Usagef("%v", err)
		}
		if ask.Count > 1 {
			return s.Usagef("--seat names one seat, so --count can't be %d", ask.Count)
		}
	}
	if ask.Job = s.String("job"); s.IsSet("job") {
		if err := checkJob(ask.Job); err != nil {
			return s.Usagef("%v", err)
		}
	}
	var err error
	ask.HeadStart, err = s.Whole("priority", noun.InSeconds, 0, maxTTL)
	return err
}

// withOlderNodes names the flag that a node of an earlier release has refused as an unknown field.
func withOlderNodes(err error) error {
	var e *client.Error
	if !errors.As(err, &e) || e.Code != apiv1.CodeBadRequest {
		return err
	}
	for _, x := range [][2]string{{"seat", "--seat"}, {"head_start", "--priority"}, {"job", "--job"}} {
		if strings.Contains(e.Detail, `"`+x[0]+`" is unknown`) {
			e.Next = "The node runs an earlier version of licet. Leave " + x[1] + " out until the cluster has been upgraded."
		}
	}
	return err
}

func checkout(s *command.Session) error {
	ask, err := strictCheckoutOf(s)
	if err != nil {
		return err
	}
	patience, err := patienceOf(s)
	if err != nil {
		return err
	}
	ask.Queue = s.Bool("queue") || patience > 0
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.CheckoutDone], error) {
		a, err := c.Checkout(ctx, ask)
		if err != nil || a.Value.Ticket == nil || patience == 0 || a.DryRun {
			return a, err
		}
		return waitAndClaim(s, c, a, patience)
	})
	if err != nil {
		return withOlderNodes(err)
	}
	return printDone(s, a)
}

// patienceOf is how long to wait for a seat. It is 0 without --wait.
func patienceOf(s *command.Session) (time.Duration, error) {
	return s.Duration("wait", 0, 1, maxPatience)
}

// waitAndClaim keeps a ticket until its seats are offered, and claims them. When the time is up, the
// answer is that of before.
func waitAndClaim(s *command.Session, c *client.Client, a *client.Answer[apiv1.CheckoutDone], patience time.Duration) (*client.Answer[apiv1.CheckoutDone], error) {
	ctx, cancel := context.WithTimeout(s.Ctx(), patience)
	defer cancel()
	done, err := c.Await(ctx, *a.Value.Ticket)
	if err != nil && ctx.Err() != nil && s.Ctx().Err() == nil {
		return a, nil // that the time is up is no error: the ticket is there
	}
	return done, err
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
	// Who claims an offer has the handle already, maybe in a file.
	file, held := s.String("out"), s.String("handle-file")
	if file != "" && secret != "" {
		if err := s.Save(file, []byte(secret+"\n"), command.SecretMode); err != nil {
			return command.Failf(command.ExitInternal, "Run the same command again with --request-id "+a.RequestID+": its answer has the "+what+" again.", "%v", err)
		}
	}
	err := command.PrintAnswer(s, a, func(p *command.Page, x apiv1.CheckoutDone) {
		if x.Lease != nil {
			showLease(p, *x.Lease)
		} else if x.Ticket != nil {
			showTicket(p, *x.Ticket)
		}
		switch {
		case secret == "":
		case file != "":
			p.Line("\nThe %s is in %s.", what, command.Clean(file))
		case held != "":
			p.Line("\nThe %s is in %s, as before.", what, command.Clean(held))
		default:
			p.Line("\n%s\n%s", what, secret)
		}
	})
	if err != nil {
		return err
	}
	return wantedSeats(s, a, file)
}

// wantedSeats says what is still missing after a checkout: the seats, or the proof that was asked for.
func wantedSeats(s *command.Session, a *client.Answer[apiv1.CheckoutDone], file string) error {
	if x := a.Value.Lease; x != nil && x.Token != "" && x.Proof == "" && s.Bool("proof") {
		return command.Unproven("the token of lease " + noun.Number(x.ID))
	}
	if t := a.Value.Ticket; t != nil && t.State == apiv1.TicketStateWaiting && !a.DryRun {
		return command.Failf(command.ExitQueued, fmt.Sprintf("Wait with `licet queue wait %d`, and claim the seats with `licet queue claim %d --handle-file %s`.", t.ID, t.ID, cmp.Or(command.Clean(file), "FILE")),
			"there are no seats yet: ticket %d waits, %d ahead of it%s", t.ID, t.Ahead, clause(noun.Estimate(*t)))
	}
	return nil
}

// clause appends what is known.
func clause(text string) string {
	if text == "" {
		return ""
	}
	return ", " + text
}

func explain(s *command.Session) error {
	ask, err := strictCheckoutOf(s)
	if err != nil {
		return err
	}
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Explanation], error) {
		if s.IsSet("address") {
			o = append(o, client.FromAddress(s.String("address")))
		}
		return c.Explain(s.Ctx(), ask, o...)
	})
	if err != nil {
		return withOlderNodes(err)
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Explanation) {
		if x.Pool != "" {
			showPoolAnswers(p, x)
			return
		}
		rows := make([][]string, len(x.Conditions))
		for i, c := range x.Conditions {
			rows[i] = []string{c.Name, strings.ReplaceAll(string(c.Outcome), "_", " "), string(c.Code), c.Detail}
		}
		p.Table([]string{"CONDITION", "OUTCOME", "CODE", "WHY"}, rows)
		if x.Granted {
			p.Line("\nThe checkout would be granted.")
		} else {
			p.Line("\nThe checkout would be denied.")
		}
	})
}

// showPoolAnswers has a line for each pool that would grant the request, and for each condition that
// fails in the others.
func showPoolAnswers(p *command.Page, x apiv1.Explanation) {
	var rows [][]string
	for _, pool := range x.Pools {
		if pool.Granted {
			rows = append(rows, []string{pool.Pool, "grants", "", ""})
		}
		for _, c := range pool.Conditions {
			if c.Outcome == apiv1.ConditionOutcomeFails {
				rows = append(rows, []string{pool.Pool, "refuses", string(c.Code), c.Detail})
			}
		}
	}
	p.Table([]string{"POOL", "ANSWER", "CODE", "WHY"}, rows)
	if x.Granted {
		p.Line("\nThe checkout would be granted, by pool %s.", command.Clean(x.Pool))
	} else {
		p.Line("\nThe checkout would be denied, with the answer of pool %s.", command.Clean(x.Pool))
	}
}
