package slurm

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

// Slurm has a fixed count for each license, and doesn't know about seats that are used outside its jobs. A sync
// therefore reserves those seats in Slurm, so that Slurm starts only jobs that can get a seat. For example, if 3 of 10
// seats are free and Slurm's jobs hold 5, the sync reserves 2.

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

func (c *poolReader) close() {
	if c.client != nil {
		c.client.Close()
	}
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
// by itself.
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
		return usage{}, command.Failf(command.ExitRefused, "Upgrade all nodes first.",
			"this version of the cluster doesn't report free seats")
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
