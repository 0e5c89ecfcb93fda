// Package slurm is `licet slurm sync`, which makes Slurm keep a job pending until its seats are free.
// It is not a stable API.
//
// Slurm counts licenses itself, and starts a job if enough of them are neither in use by its jobs nor reserved. It
// doesn't know about seats that are used outside Slurm, so licet reserves those in Slurm. For example, if desktops
// have 3 of 10 seats, licet reserves 3. Lowering Slurm's total instead would make sbatch reject large jobs.
package slurm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/pace"
)

// Command is the group of commands for Slurm.
func Command() *cli.Command {
	return command.Group("slurm", "keep Slurm jobs pending until their licenses are free", command.Verb{
		Name: "sync", Usage: "tell Slurm how many seats are free",
		Args: []string{"LICENSE..."}, Run: run,
		Flags: []cli.Flag{
			command.StringFlag("interval", "keep running, and sync every `DURATION`, 1s to 1h"),
			command.DryRunFlag(),
		},
		About: "Each LICENSE is a license in Slurm that stands for the pool of the same name. Write\n" +
			"LICENSE=POOL if the names differ, and LICENSE=POOL/PRODUCT if the pool has several products.\n\n" +
			"The command keeps the seats that Slurm's jobs can't get in a Slurm reservation named\n" +
			"licet-LICENSE. If it can't tell what is free, it reserves the whole license and fails.\n" +
			"Run it as root or as Slurm's user, with a token that has --only slurm. Without a token, it\n" +
			"exits at once and changes nothing. See docs/slurm.md.",
	}.Command())
}

// license is a license in Slurm, with the seats that it stands for and the result of a sync.
type license struct {
	Name    string `json:"license"`
	Pool    string `json:"pool"`
	Product string `json:"product,omitempty"`
	// Total is the license's count in Slurm.
	Total uint64 `json:"total"`
	// Free is the number of seats that licet could grant now.
	Free uint64 `json:"free"`
	// Held is the number of seats that Slurm's running jobs have requested and checked out.
	Held uint64 `json:"held"`
	// Reserved is the size of licet's reservation in Slurm.
	Reserved uint64 `json:"reserved"`
	Note     string `json:"note,omitempty"`
}

func run(s *command.Session) error {
	var licenses []license
	for _, arg := range s.Args {
		parsed, err := parseLicense(arg)
		if err != nil {
			return s.Usagef("%v", err)
		}
		if slices.ContainsFunc(licenses, func(l license) bool { return l.Name == parsed.Name }) {
			return s.Usagef("the license %s is named twice", parsed.Name)
		}
		licenses = append(licenses, parsed)
	}
	interval, err := s.Duration("interval", 0, time.Second, time.Hour)
	if err != nil {
		return err
	}
	// Without credentials no sync can ever succeed, and each one would reserve all licenses.
	pools := newPoolReader(s)
	if pools.fatalErr != nil {
		return pools.fatalErr
	}
	if s.Bool("dry-run") {
		defer s.Note("this was a dry run; nothing was changed")
	}
	if interval > 0 {
		return syncRepeatedly(s, pools, licenses, interval)
	}
	synced, failure := syncAll(s, pools, licenses)
	return cmp.Or(printLicenses(s, synced), failure)
}

// parseLicense reads LICENSE[=POOL[/PRODUCT]]. It checks each name, which also keeps out the characters that
// separate values in Slurm's commands.
func parseLicense(arg string) (license, error) {
	name, poolAndProduct, hasPool := strings.Cut(arg, "=")
	// A license from Slurm's database is called NAME@SERVER.
	shortName, server, hasServer := strings.Cut(name, "@")
	if !hasPool {
		poolAndProduct = shortName
	}
	pool, product, hasProduct := strings.Cut(poolAndProduct, "/")
	var serverErr, productErr error
	if hasServer {
		serverErr = signed.CheckName("LICENSE", server)
	}
	if hasProduct {
		productErr = signed.CheckName("PRODUCT", product)
	}
	err := cmp.Or(signed.CheckName("LICENSE", shortName), serverErr, signed.CheckName("POOL", pool), productErr)
	return license{Name: name, Pool: pool, Product: product}, err
}

// syncRepeatedly syncs until the program is stopped. It prints only what differs from the previous sync.
func syncRepeatedly(s *command.Session, pools *poolReader, licenses []license, interval time.Duration) error {
	// Slurm needs the syncs even if nobody reads their output. Its commands would inherit an ignored SIGPIPE.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)

	var lastSynced []license
	var lastFailure string
	for {
		synced, failure := syncAll(s, pools, licenses)
		if s.Ctx().Err() != nil {
			return nil // a signal is the normal way to end the loop
		}
		if !slices.Equal(synced, lastSynced) {
			if err := printLicenses(s, synced); err != nil {
				s.PrintError(err, s.Err)
			}
		}
		if failure != nil && failure.Error() != lastFailure {
			s.PrintError(failure, s.Err)
		}
		lastSynced = synced
		lastFailure = fmt.Sprint(failure)
		if !pace.Sleep(s.Ctx(), interval) {
			return nil
		}
		// The token or the connection file may have been replaced.
		pools = newPoolReader(s)
	}
}

// syncAll updates the reservation of each license, and returns the licenses for which that worked.
// A failure of one license doesn't affect the others. It closes pools.
func syncAll(s *command.Session, pools *poolReader, licenses []license) (synced []license, err error) {
	if pools.client != nil {
		defer pools.client.Close()
	}
	slurm := controller{ctx: s.Ctx(), environ: s.Environ, dryRun: s.Bool("dry-run")}
	totals, err := slurm.totals()
	if err != nil {
		return nil, err
	}
	reservations, err := slurm.show("reservations", "ReservationName")
	if err != nil {
		return nil, err
	}
	var failures []error
	for _, l := range licenses {
		total, known := totals[l.Name]
		if !known {
			next := fmt.Sprintf("Add %s:COUNT to Licenses in slurm.conf, and run `scontrol reconfigure`.", l.Name)
			failures = append(failures, command.Failf(command.ExitNotFound, next, "Slurm has no license %s", l.Name))
			continue
		}
		l.Total = total
		// countSeats fills in l.Free, l.Held and l.Reserved. If it fails, reserve everything, so that no job starts.
		if err := l.countSeats(pools, slurm); err != nil {
			l.Reserved = l.Total
			l.Note = "free seats unknown"
			failures = append(failures, licenseError(l, "can't tell what is free", err))
		}
		if err := slurm.reserve(l.Name, l.Reserved, reservations); err != nil {
			failures = append(failures,
				licenseError(l, "can't update the reservation, so jobs may start too early", err))
			continue
		}
		synced = append(synced, l)
	}
	if len(failures) == 0 {
		return synced, nil
	}
	// The error has a line for each failure, and the exit status and next step of the first.
	f, _ := command.AsFailure(failures[0])
	detail := errors.Join(failures...).Error()
	return synced, &command.Failure{Exit: f.Exit, Code: f.Code, Detail: detail, Next: f.Next}
}

// licenseError adds the license to an error, and keeps the error's exit status and next step.
func licenseError(l license, what string, err error) error {
	f, _ := command.AsFailure(err)
	detail := fmt.Sprintf("license %s: %s: %s", l.Name, what, f.Detail)
	return &command.Failure{Exit: f.Exit, Code: f.Code, Detail: detail, Next: f.Next}
}

func printLicenses(s *command.Session, licenses []license) error {
	if len(licenses) == 0 {
		return nil
	}
	return s.PrintValue(map[string][]license{"licenses": licenses}, func(p *command.Page) {
		var rows [][]any
		for _, l := range licenses {
			rows = append(rows, []any{l.Name, l.Pool, l.Total, l.Free, l.Held, l.Reserved, l.Note})
		}
		p.Table([]string{"LICENSE", "POOL", "TOTAL", "FREE", "HELD", "RESERVED", "NOTE"}, rows)
	})
}

// jobLabel begins the label that `licet run` gives to the lease of a Slurm job. The job's id follows.
const jobLabel = "Slurm job "

// setupCommand is the command that creates a token with just the rights that a sync needs.
const setupCommand = "licet token create slurm --only slurm --out slurm.token"

// poolReader reads pools from licet during one sync.
type poolReader struct {
	ctx    context.Context
	client *client.Client
	// fatalErr is an error that all further requests would get. Keeping it means that only the first license waits
	// for a timeout.
	fatalErr error
}

// newPoolReader reads the credentials and creates a client. It sends no request, so it sets fatalErr only if this
// machine is set up wrongly.
func newPoolReader(s *command.Session) *poolReader {
	options, err := s.ClientOptions()
	if err != nil {
		return &poolReader{fatalErr: err}
	}
	if options.Token == "" && options.CurrentToken == nil && options.Certificate == nil {
		next := "Run `" + setupCommand + "`, and pass the file with --token-file."
		return &poolReader{fatalErr: command.Usagef(next, "the sync has no token")}
	}
	c, err := client.New(options)
	if err != nil {
		return &poolReader{fatalErr: s.Usagef("%v", err)}
	}
	return &poolReader{ctx: s.Ctx(), client: c}
}

// usage is the state of one product of a pool.
type usage struct {
	pool    apiv1.Pool
	product string
	free    uint64
	leases  []apiv1.Lease
}

// countSeats computes how many seats to reserve in Slurm: the total, less the free seats and the seats that Slurm's
// jobs hold. Seats that a job has requested but not checked out yet are still free in licet, and Slurm subtracts them
// by itself. For example, if 3 of 10 seats are free and the jobs hold 5, the sync reserves 2.
func (l *license) countSeats(pools *poolReader, slurm controller) error {
	state, err := pools.readUsage(l.Pool, l.Product)
	if err != nil {
		return err
	}
	jobs, err := slurm.jobs(l.Name)
	if err != nil {
		return err
	}
	l.Product = state.product
	l.Free = state.free
	l.Held = countHeldSeats(jobs, state.leases)
	available := l.Free + l.Held
	l.Reserved = l.Total - min(l.Total, available)
	if available > l.Total {
		l.Note = fmt.Sprintf("raise the count in Slurm to use all %d seats", available)
	}
	// Reserve everything if a released seat won't be free, or Slurm would start the next job as soon as one ends.
	if reason := state.reuseObstacle(); reason != "" {
		l.Reserved = l.Total
		l.Note = reason
	}
	return nil
}

// reuseObstacle says why a seat that a job releases would not be free for the next job, or is empty.
func (u usage) reuseObstacle() string {
	use := u.pool.Use.Products[u.product]
	switch {
	case u.free > 0:
		return ""
	case u.pool.State != apiv1.PoolStateActive:
		return "the pool is not active"
	case u.pool.Use.Waiting > 0:
		return "requests are waiting in licet's queue"
	case exceeds(use.Used, use.Capacity), exceeds(u.pool.Use.Used, u.pool.Use.Capacity):
		return "more seats are in use than the pool has"
	}
	return ""
}

func exceeds(used uint64, capacity *uint64) bool { return capacity != nil && used > *capacity }

// readUsage reads a product's free seats and its leases. An empty product means the pool's only one.
func (c *poolReader) readUsage(pool, product string) (usage, error) {
	if c.fatalErr != nil {
		return usage{}, c.fatalErr
	}
	u, err := c.readPoolAndLeases(pool, product)
	if err == nil {
		return u, nil
	}
	failure, _ := command.AsFailure(err)
	if failure.Exit == command.ExitUnreachable {
		c.fatalErr = err
	}
	if client.CodeOf(err) == apiv1.CodeForbidden {
		failure.Next = "Use a token that can list leases: `" + setupCommand + "`."
	}
	return u, failure
}

// readPoolAndLeases gets the pool both before and after its leases. It uses the lower number of free seats, because a
// seat that a job checks out or releases meanwhile would otherwise count as both free and held.
func (c *poolReader) readPoolAndLeases(pool, product string) (usage, error) {
	before, err := c.readPool(pool, product)
	if err != nil {
		return usage{}, err
	}
	var leases []apiv1.Lease
	for lease, err := range c.client.AllLeases(c.ctx, client.LeasePage{Pool: pool}) {
		if err != nil {
			return usage{}, err
		}
		if lease.Product == before.product && !lease.Lingering {
			leases = append(leases, lease)
		}
	}
	after, err := c.readPool(pool, before.product)
	after.free = min(after.free, before.free)
	after.leases = leases
	return after, err
}

func (c *poolReader) readPool(name, product string) (usage, error) {
	answer, err := c.client.Pool(c.ctx, name)
	if err != nil {
		return usage{}, err
	}
	pool := answer.Value
	products := slices.Sorted(maps.Keys(pool.Use.Products))
	if product == "" && len(products) == 1 {
		product = products[0]
	}
	use, found := pool.Use.Products[product]
	switch {
	case !found:
		return usage{}, command.Failf(command.ExitUsage, "Name one of them, as in LICENSE="+name+"/PRODUCT.",
			"pool %s has the products %s", name, humanize.AbbreviateList(products))
	case pool.Watch != nil && pool.Watch.Stale: // the pool mirrors another license server, and is out of date
		return usage{}, command.Failf(command.ExitRefused,
			fmt.Sprintf("Check that the license server is up, and that `licet observe %s` runs.", pool.Watch.Server),
			"pool %s is stale", name)
	case use.Free == nil:
		return usage{}, command.Failf(command.ExitInternal, "", "the response lacks the free seats of pool %s", name)
	}
	return usage{pool: pool, product: product, free: *use.Free}, nil
}

// countHeldSeats returns how many seats the jobs hold. Each job counts for no more than it requested from Slurm. A
// lease belongs to a job if it has the job's label, or else if the job's user holds it on one of the job's nodes.
func countHeldSeats(jobs []job, leases []apiv1.Lease) (held uint64) {
	byJob := map[string]uint64{}
	byLogin := map[login]uint64{}
	for _, lease := range leases {
		if id, ok := strings.CutPrefix(lease.Job, jobLabel); ok {
			byJob[id] += lease.Count
		} else {
			byLogin[loginOf(lease.User, lease.Client)] += lease.Count
		}
	}
	for _, j := range jobs {
		seats := min(j.requested, byJob[j.id])
		for _, node := range j.nodes {
			key := loginOf(j.user, node)
			extra := min(j.requested-seats, byLogin[key])
			byLogin[key] -= extra // so that no other job counts the same seats
			seats += extra
		}
		held += seats
	}
	return held
}

// login is a user on a host. It identifies the leases of programs that run without `licet run`.
type login struct{ user, host string }

// loginOf ignores case and domains, in which Slurm and license servers often differ.
func loginOf(user, host string) login {
	user, _, _ = strings.Cut(user, "@")
	host, _, _ = strings.Cut(host, ".")
	return login{strings.ToLower(user), strings.ToLower(host)}
}
