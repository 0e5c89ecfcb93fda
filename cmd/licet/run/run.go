// Package run implements `licet run`, which waits for seats, runs a program, and holds the seats until it exits.
package run

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/desktop"
)

// Command is `licet run`.
func Command() *cli.Command {
	wait := &cli.StringFlag{
		Name:  "wait",
		Usage: "give up after `DURATION`, such as 10m; 0 does not wait at all (default: wait as long as it takes)",
	}
	return command.Verb{
		Name:  "run",
		Usage: "run a program with a seat",
		Args:  []string{"[POOL]", "PRODUCT", "PROGRAM..."},
		Run:   runProgram,
		Flags: slices.Concat(seatrequest.Flags(), []cli.Flag{alsoFlag(), wait}, jobFlags()),
		About: "licet waits for a seat, runs the program, and renews the lease while the program runs. Use it\n" +
			"for CI jobs, and for tools that you can't modify. Without POOL, licet chooses among the pools\n" +
			"that you may use.\n\n" +
			"The seat is checked out for your login on this host, unless you pass --user or --client. In a\n" +
			"CI job, --job defaults to the job's URL or id.\n" +
			"With --also, the program starts when it has all its products. While the job waits for one, it\n" +
			"keeps the others only for a limited time, so jobs don't deadlock. --count, --seat, --project\n" +
			"and --vendor apply only to PRODUCT.\n" +
			"A job that may wait also waits for a network partition to end.\n\n" +
			"The program inherits your input, output and environment, including LICET_TOKEN. To keep the\n" +
			"token out of its environment, use LICET_TOKEN_FILE. `licet help environment` lists the\n" +
			"variables that tell the program which seats it has.\n\n" +
			aboutJob,
	}.Command()
}

// parseCheckouts reads which seats the job needs, and how long it may wait for them. A waitLimit of 0 means no limit.
func parseCheckouts(s *command.Session) (checkouts []apiv1.Checkout, waitLimit time.Duration, err error) {
	if err := cmp.Or(seatrequest.SetDefaultUserAndHost(s), rewriteLegacyArgs(s)); err != nil {
		return nil, 0, err
	}
	checkout, err := seatrequest.FromFlags(s)
	if err != nil {
		return nil, 0, err
	}
	checkout.Queue = s.String("wait") != "0"
	if checkout.Queue && s.IsSet("wait") {
		if waitLimit, err = seatrequest.WaitLimit(s); err != nil {
			return nil, 0, err
		}
	}
	if checkout.Job == "" {
		checkout.Job = seatrequest.CIJob(s.Getenv)
	}
	seatrequest.ChooseVendor(s, &checkout)
	checkouts, err = addAlsoCheckouts(s, checkout)
	return checkouts, waitLimit, err
}

func runProgram(s *command.Session) error {
	checkouts, waitLimit, err := parseCheckouts(s)
	if err != nil {
		return err
	}
	// s.Args always begins with POOL and PRODUCT, because an omitted POOL has a placeholder.
	programAndArgs := s.Args[2:]
	// Report a mistyped program or flag before waiting for a seat.
	j, err := newJob(s, programAndArgs)
	if err != nil {
		return err
	}
	defer j.close()
	c, err := jobClient(s, checkouts[0])
	if err != nil {
		return err
	}
	defer c.Close()
	start := time.Now()
	onOutage := seatrequest.OutageNote(s)
	ctx := client.WithOutageHandler(s.Ctx(), seatrequest.GiveUpAfter(waitLimit, onOutage))
	requests, err := orderRequests(ctx, s, c, checkouts)
	// Up to here, a signal cancels ctx. The channel delivers such an earlier signal too, as well as all later ones.
	signals := j.catchSignals()
	if err != nil {
		// If a signal has interrupted the requests, exit by that signal instead of reporting their error.
		select {
		case signal := <-signals:
			return exitBySignal(signal)
		default:
			return err
		}
	}
	seats := startSeatSet(s, c, requests, onOutage)
	defer seats.close()
	if err := seats.awaitSeats(signals, start, waitLimit); err != nil {
		return err
	}
	return j.run(seats)
}

// jobClient returns the client for a job. A desktop that has borrowed its seat offline, by exchanging files, has no
// connection file. Such a desktop uses the addresses that were saved with the borrowed seat.
func jobClient(s *command.Session, checkout apiv1.Checkout) (*client.Client, error) {
	if !isOffline(s) {
		return s.Client()
	}
	endpoints := desktop.Open(s.Getenv).EndpointsOf(desktop.Request{Checkout: checkout})
	if endpoints == nil {
		return s.Client() // its error asks for a connection file
	}
	return client.New(client.Options{Endpoints: endpoints, Timeout: seatrequest.OfflineTimeout})
}

// isOffline reports whether this is a desktop that knows no cluster.
func isOffline(s *command.Session) bool {
	if !s.Program.Desktop || s.IsSet("endpoints") || s.Getenv("LICET_ENDPOINTS") != "" {
		return false
	}
	const noEndpoints = false
	_, err := connection.Find(s.Getenv, s.Vendor, noEndpoints)
	return errors.Is(err, connection.ErrNone)
}
