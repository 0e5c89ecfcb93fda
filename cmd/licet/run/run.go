// Package run implements `licet run`, which waits for seats, runs a program, and holds the seats until it exits.
// It is not a stable API.
//
// A job is the program and all processes that it starts. It has a request for each product, and a ticket is a request's
// place in a queue. A shared resource is a numbered seat that stands for a thing, such as a test rig.
//
//	run.go       arguments, and the order of requests
//	also.go      what a job needs besides its first product, and the variables that tell the program what it got
//	seat_set.go  the event loop that gets and holds all of a job's seats
//	turn.go      what a job with several products asks for and keeps while it waits
//	wait.go      the goroutine of one request, the notes about its wait, and when a job is paused
//	job.go       supervising the program
//	denial.go    why a job has no seat
package run

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/connection"
)

// Command is `licet run`.
func Command() *cli.Command {
	return command.Verb{
		Name:  "run",
		Usage: "run a program with a seat",
		Args:  []string{"[POOL]", "PRODUCT", "PROGRAM..."},
		Run:   runProgram,
		Flags: append(seatrequest.Flags(),
			command.RepeatedFlag("also", "also check out `SEATS`: PRODUCT or POOL/PRODUCT, optionally after NAME: "+
				"and before =COUNT or @SEAT; you can repeat the flag"),
			command.StringFlag("wait",
				"give up after `DURATION`, such as 10m; 0 does not wait at all (default: wait as long as it takes)"),
			command.StringFlag("on-loss",
				"`ACTION` when the seat is lost: \"terminate\" the program, or only \"warn\" (default terminate)"),
			command.StringFlag("leftovers",
				"`ACTION` for processes that outlive the program: \"wait\" for them, \"end\" them, "+
					"or \"leave\" them running without a seat (default wait)"),
		),
		About: "licet waits for a seat, runs the program, and renews the lease while the program runs. Use it\n" +
			"for CI jobs, and for tools that you can't modify. Without POOL, licet chooses among the pools\n" +
			"that you may use.\n\n" +
			"The seat is checked out for your login on this host, unless you pass --user or --client. In a\n" +
			"CI job, --job defaults to the job's URL or id.\n" +
			"With --also, the program starts when it has all its products. While the job waits for one, it\n" +
			"keeps the others only for a limited time, so jobs don't deadlock. --count, --seat, --project\n" +
			"and --vendor apply only to PRODUCT. So does --where, unless you put another product first, as\n" +
			"in --where phones:os=android. For another kind of resource from the same pool, give it a name:\n" +
			"--also radio:lab --where radio:mcu=nrf52.\n" +
			"A job that may wait also waits for a network partition to end.\n\n" +
			"The program inherits your input, output and environment, including LICET_TOKEN. To keep the\n" +
			"token out of its environment, use LICET_TOKEN_FILE. `licet help environment` lists the\n" +
			"variables that tell the program which seats it has.\n\n" +
			aboutJob,
	}.Command()
}

// parseCheckouts reads which seats the job needs, and how long it may wait for them. A waitLimit of 0 means no limit.
func parseCheckouts(s *command.Session) (requests []*productRequest, waitLimit time.Duration, err error) {
	if err := seatrequest.SetDefaultUserAndHost(s); err != nil {
		return nil, 0, err
	}
	checkout, err := seatrequest.FromFlags(s)
	if err != nil {
		return nil, 0, err
	}
	if waitLimit, err = seatrequest.WaitLimit(s); err != nil {
		return nil, 0, err
	}
	checkout.Queue = waitLimit > 0 || !s.IsSet("wait")
	if checkout.Job == "" {
		checkout.Job = seatrequest.CIJob(s.Getenv)
	}
	seatrequest.ChooseVendor(s, &checkout)
	requests, err = requestsOfJob(s, checkout)
	return requests, waitLimit, err
}

func runProgram(s *command.Session) error {
	requests, waitLimit, err := parseCheckouts(s)
	if err != nil {
		return err
	}
	// Report a mistyped program or flag before waiting for a seat. An omitted POOL has a placeholder in s.Args.
	j, err := newJob(s, s.Args[2:])
	if err != nil {
		return err
	}
	defer j.close()
	c, err := jobClient(s, requests[0].checkout)
	if err != nil {
		return err
	}
	defer c.Close()
	start := time.Now()
	onOutage := seatrequest.OutageNote(s)
	ctx := client.WithOutageHandler(s.Ctx(), seatrequest.GiveUpAfter(waitLimit, onOutage))
	requests, err = orderRequests(ctx, s, c, requests)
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
	if isOffline(s) {
		if endpoints := desktop.Open(s.Getenv).EndpointsOf(desktop.Request{Checkout: checkout}); endpoints != nil {
			return client.New(client.Options{Endpoints: endpoints, Timeout: seatrequest.OfflineTimeout})
		}
	}
	return s.Client() // on a desktop that knows no cluster, its error asks for a connection file
}

// clusterOf returns the cluster whose stored seats a job may use. Without a connection file, that is any cluster.
func clusterOf(s *command.Session, c *client.Client) *desktop.Cluster {
	if isOffline(s) {
		return nil
	}
	return desktop.Open(s.Getenv).Cluster(c)
}

// isOffline reports whether this is a desktop that knows no cluster.
func isOffline(s *command.Session) bool {
	if !s.Program.Desktop || s.IsSet("endpoints") || s.Getenv("LICET_ENDPOINTS") != "" {
		return false
	}
	_, err := connection.Find(s.Getenv, s.Vendor, false)
	return errors.Is(err, connection.ErrNone)
}

// sharedPoolsGroup is the group of all shared pools, which compete for the seats of their contracts. The ~ sorts it
// after the name of any pool.
const sharedPoolsGroup = "~shared"

// orderRequests sorts requests into the order in which all jobs check out seats, which prevents deadlocks. Each pool
// that has seats of its own is a group, and the shared pools together are the last group. A dry run finds each
// request's pool, and also reports a denial before the job has waited for anything.
func orderRequests(
	ctx context.Context, s *command.Session, c *client.Client, wanted []*productRequest,
) (requests []*productRequest, _ error) {
	if len(wanted) == 1 {
		return wanted, nil
	}
	for _, x := range wanted {
		req, err := resolveRequest(ctx, s, c, x.checkout)
		if err != nil {
			return nil, explainDenial(s, c, x.checkout, err)
		}
		req.names = x.names
		requests = append(requests, req)
	}
	slices.SortFunc(requests, func(a, b *productRequest) int {
		return cmp.Or(strings.Compare(a.group, b.group), strings.Compare(a.checkout.Product, b.checkout.Product))
	})
	return requests, nil
}

func resolveRequest(
	ctx context.Context, s *command.Session, c *client.Client, checkout apiv1.Checkout,
) (*productRequest, error) {
	if pool := borrowedPool(s, c, checkout); pool != "" {
		// Another job may be using the borrowed seat, so this request needs a group too. A request that names a vendor
		// stays unchanged, because only the cluster knows whether the pool is that vendor's.
		if checkout.Vendor == "" {
			checkout.Pool = pool
		}
		return &productRequest{checkout: checkout, group: pool}, nil
	}
	// Let the cluster choose the pool in a dry run, and then name that pool in place of the vendor.
	answer, err := c.Checkout(client.WithDryRun(ctx), checkout)
	switch {
	case err != nil:
		return nil, err
	case answer.Value.Lease != nil:
		checkout.Pool = answer.Value.Lease.Pool
		checkout.Vendor = ""
	case answer.Value.Ticket != nil:
		checkout.Pool = answer.Value.Ticket.Pool
		checkout.Vendor = ""
	}
	req := &productRequest{checkout: checkout, group: checkout.Pool}
	if !checkout.Queue {
		return req, nil // a job that doesn't wait can't deadlock
	}
	err = c.RetryInOutage(ctx, func() error {
		pool, err := c.Pool(ctx, checkout.Pool)
		if err == nil && pool.Value.Definition.Shared {
			req.group = sharedPoolsGroup
		}
		return err
	})
	return req, err
}
