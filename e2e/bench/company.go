package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// This file defines the configured company: one pool with the contracts and rules that a large customer has.

const (
	companyPool      = "company"
	companyContracts = 10
	departments      = 10

	// The desktops check out the features, and each contract has featureSeats of each. The number of features is a
	// prime, so that a user asks for another one each time.
	features     = 199
	featureSeats = 2000

	// The farm's jobs wait for the simulator because all its seats are in use, and for the verifier because their users
	// are at their limit.
	simulator, verifier = "simulator", "verifier"
	simulatorSeats      = 400
	// The farm's users are among those of the desktops.
	farmUsers, farmHosts = 500, 2000

	// patience is the lifetime of leases, tickets and offers, in seconds. Nothing has to be kept alive during a load.
	patience = 3600
)

func featureName(n int) string { return "feature-" + strconv.Itoa(n%features) }

// companySeats returns the seats of each product in one contract.
func companySeats() map[string]uint64 {
	seats := map[string]uint64{simulator: simulatorSeats / companyContracts, verifier: featureSeats}
	for n := range features {
		seats[featureName(n)] = featureSeats
	}
	return seats
}

// companyGroups returns the users of each group. Everybody is in a department, and one in a hundred is also a lead.
func companyGroups() map[string][]string {
	groups := map[string][]string{}
	for n := range userCount {
		user := fmt.Sprint("user-", n)
		department := fmt.Sprint("department-", n%departments)
		groups[department] = append(groups[department], user)
		if n%100 == 0 {
			groups["leads"] = append(groups["leads"], user)
		}
	}
	return groups
}

// companyDefinition returns the pool. Its rules apply to the measured checkouts, but deny none of them.
func companyDefinition(contracts, groups []string) apiv1.PoolDefinition {
	d := apiv1.PoolDefinition{
		Name:          companyPool,
		Contract:      contracts[0],
		MoreContracts: contracts[1:],
		Products:      map[string]apiv1.PoolProduct{},
		Restriction:   &apiv1.Restriction{IncludeGroups: groups},
		Limits: []apiv1.SeatLimit{
			{Name: "each-user", Each: "person", Seats: 200},
			{Name: "verifier", Each: "person", Product: verifier, Seats: 1},
			{Name: "department", Groups: []string{"department-0"}, Seats: 1_000_000},
		},
		QueueLimit: 10_000,
		TTLDefault: patience,
		TicketTTL:  patience,
		OfferTTL:   patience,
	}
	for name, seats := range companySeats() {
		product := apiv1.PoolProduct{Cap: seats * companyContracts}
		if strings.HasSuffix(name, "0") {
			product.Reservations = []apiv1.Reservation{{Name: "leads", Seats: 10, Groups: []string{"leads"}}}
		}
		d.Products[name] = product
		d.Size += product.Cap
	}
	return d
}

// createCompany loads the company's contracts and groups, and creates its pool.
func (l *licet) createCompany(ctx context.Context) error {
	grants := "products:\n"
	for name, seats := range companySeats() {
		grants += fmt.Sprintf("  %s: {model: floating, quantity: %d}\n", name, seats)
	}
	contracts := make([]string, companyContracts)
	for i := range contracts {
		contracts[i] = fmt.Sprint("order-", i)
		if err := l.putContract(ctx, contracts[i], 2090+i, grants); err != nil {
			return err
		}
	}

	var groups []string
	for name, users := range companyGroups() {
		groups = append(groups, name)
		if _, err := l.client.PutGroup(ctx, name, apiv1.GroupMembers{Users: users}); err != nil {
			return err
		}
	}
	slices.Sort(groups)

	return l.createActivePool(companyDefinition(contracts, groups))
}

// farmJob returns the request of job n. Neighbours in the queue have different users and hosts.
func farmJob(pool, product string, n int) *apiv1.Checkout {
	return &apiv1.Checkout{
		Pool:    pool,
		Product: product,
		User:    fmt.Sprint("user-", n%farmUsers),
		Client:  fmt.Sprint("farm-", n%farmHosts),
		Queue:   true,
	}
}

// runningJobs is the number of jobs that get a seat in fillQueue.
const runningJobs = simulatorSeats + farmUsers

// fillQueue starts all the jobs that can run, and queues l.waitingJobs more, half of them for each product.
func (l *licet) fillQueue(ctx context.Context) error {
	var items []apiv1.BulkItem
	add := func(product string, n int) {
		items = append(items, apiv1.BulkItem{Checkout: farmJob(companyPool, product, n)})
	}
	for n := range simulatorSeats {
		add(simulator, n)
	}
	for n := range farmUsers {
		add(verifier, n)
	}
	for n := range l.waitingJobs {
		if n%2 == 0 {
			add(simulator, n/2)
		} else {
			add(verifier, n/2+farmUsers/2)
		}
	}

	for part := range slices.Chunk(items, bulkItems) {
		done, err := l.client.Bulk(ctx, part)
		if err != nil {
			return err
		}
		for _, result := range done.Value.Results {
			if result.Problem != nil {
				return fmt.Errorf("a job was denied: %s", result.Problem.Detail)
			}
		}
	}
	return nil
}

// companyOperation creates the company with a full queue, and returns the checkout of a feature.
func (l *licet) companyOperation(ctx context.Context, c *caller) (operation, error) {
	if err := l.createCompany(ctx); err != nil {
		return nil, err
	}
	if err := l.fillQueue(ctx); err != nil {
		return nil, err
	}
	_, err := awaitIdle(ctx, l, 0)
	return func(_ context.Context, _, n int) error { return c.checkout(companyPool, featureName(n), n) }, err
}

// companyCount returns the features' seats in use. It fails unless all jobs are still waiting.
func (l *licet) companyCount(ctx context.Context) (int, error) {
	running, waiting, err := l.poolUse(ctx, companyPool)
	if err == nil && waiting != l.waitingJobs {
		err = fmt.Errorf("%d jobs were queued, %d are waiting", l.waitingJobs, waiting)
	}
	return running - runningJobs, err
}
