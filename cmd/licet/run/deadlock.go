package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// A job would wait forever if it needs seats that it holds itself, or that an enclosing `licet run` holds. For example,
// a script runs with a pool's only seat, and calls `licet run` for that pool.
//
// "Own" seats are those that this job has already got, and "outer" seats are those of the enclosing jobs. A weight is
// how much of a pool a lease takes: its seats, or its units if the pool's products draw on a common supply of units.

// checkSelfDeadlock returns an error if a request can only be served with seats that this job or an enclosing one
// holds. If the cluster doesn't respond, it returns nil, and the job keeps waiting.
func checkSelfDeadlock(
	ctx context.Context, s *command.Session, c *client.Client, checkout apiv1.Checkout, ownLeases []apiv1.Lease,
) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	outer := slices.DeleteFunc(parseOuterSeats(s), func(o outerSeat) bool { return !o.isHeld(ctx, c) })
	check := deadlockCheck{client: c, checkout: checkout, outer: outer, ownLeases: ownLeases}
	for _, l := range ownLeases {
		if l.Pool == checkout.Pool && l.Product != checkout.Product {
			check.ownWeight += weightOfLease(l)
		}
	}
	holdsUnits := slices.ContainsFunc(ownLeases, func(l apiv1.Lease) bool { return l.Units > 0 })
	if len(check.outer) == 0 && check.ownWeight == 0 && !holdsUnits {
		return nil // nothing that is held could be in the way
	}
	// Ask the cluster which conditions the checkout fails, in each pool that could serve it.
	explanation, err := explainCheckout(ctx, c, checkout)
	if err != nil {
		return nil // the check runs again with the ticket's next update
	}
	answers := explanation.Value.Pools
	if len(answers) == 0 { // the explanation is about a single pool
		answers = []apiv1.PoolAnswer{{Pool: checkout.Pool, Conditions: explanation.Value.Conditions}}
	}
	return check.checkPools(ctx, answers)
}

// deadlockCheck checks a request against the seats that can't be released while the request waits.
type deadlockCheck struct {
	client   *client.Client
	checkout apiv1.Checkout
	outer    []outerSeat
	// ownWeight is the weight of the other products that this job holds in the request's pool.
	ownWeight uint64
	// ownLeases are all leases of this job, in any pool.
	ownLeases []apiv1.Lease
}

// checkPools returns an error if every pool in which the request could wait has a condition that will never be met.
func (check deadlockCheck) checkPools(ctx context.Context, answers []apiv1.PoolAnswer) error {
	causesWait := []string{"limit", "seats", "queue"}
	deniesOutright := func(condition apiv1.Condition) bool { return !slices.Contains(causesWait, condition.Name) }
	blockedPool := ""
	for _, answer := range answers {
		failed := failedConditions(answer.Conditions)
		if slices.ContainsFunc(failed, deniesOutright) {
			continue // that pool would not serve it anyway
		}
		isPermanent := func(cause apiv1.Condition) bool { return check.failsForever(ctx, answer.Pool, cause) }
		if !slices.ContainsFunc(failed, isPermanent) {
			return nil
		}
		blockedPool = answer.Pool
	}
	switch {
	case blockedPool == "":
		return nil
	case len(check.outer) == 0:
		return command.Failf(command.ExitRefused,
			"Ask for fewer seats, or ask the operator for a larger pool or a higher limit.",
			"pool %s, or what it allows you, is too small for %s together with the job's other seats",
			blockedPool, check.checkout.Product)
	}
	return command.Failf(command.ExitRefused,
		"To use the outer job's seat, start the program without a second licet run. If it needs more seats, "+
			"add --count or --also to the outer licet run.",
		"this command would wait forever: it runs inside a job that already holds the seats it needs from pool %s",
		blockedPool)
}

// anyPool and anyProduct are wildcards for outerWeight.
const anyPool, anyProduct = "", ""

// outerWeight adds up the outer seats of a pool and a product.
func (check deadlockCheck) outerWeight(pool, product string) (sum uint64) {
	for _, o := range check.outer {
		if (pool == anyPool || o.pool == pool) && (product == anyProduct || o.product == product) {
			sum += o.weight
		}
	}
	return sum
}

// failsForever reports whether a condition of the checkout will fail as long as this job and the enclosing ones hold
// their seats.
func (check deadlockCheck) failsForever(ctx context.Context, pool string, condition apiv1.Condition) bool {
	lacksCapacity := condition.Code == apiv1.CodePoolFull || condition.Code == apiv1.CodeLimitReached
	if check.checkout.Seat != "" && !lacksCapacity {
		// The request waits for one particular resource, which an enclosing job may hold.
		return slices.ContainsFunc(check.outer, func(o outerSeat) bool {
			return o.pool == pool && strings.Contains(o.resourceNames, "/"+check.checkout.Seat+"/")
		})
	}
	return check.blockedByOwnSeats(ctx, pool, condition) || check.blockedByOuterSeats(ctx, pool, condition)
}

// blockedByOuterSeats reports whether the outer seats would keep the request above the condition's limit, even after
// all unrelated jobs have released theirs. The kind of limit decides which seats count. For the pool's size, the job's
// own seats count too.
func (check deadlockCheck) blockedByOuterSeats(ctx context.Context, pool string, condition apiv1.Condition) bool {
	// Most limits, such as a product's cap, cover one product in one pool. limit is 0 if the condition has none.
	held, limit := check.outerWeight(pool, check.checkout.Product), numericFact(condition, "limit")
	heldInPool := check.outerWeight(pool, anyProduct)
	switch condition.Code {
	case apiv1.CodeQuantityReached: // the contract's quantity, which covers all pools
		held = check.outerWeight(anyPool, check.checkout.Product)
		return held > 0 && held+check.requestedWeight(condition) > limit
	case apiv1.CodePoolFull: // the pool's size, which covers all products
		held = heldInPool + check.ownWeight
	case apiv1.CodeLimitReached: // one of the pool's limits for users, groups or hosts
		limit = numericFact(condition, "max")
	}
	if held > 0 && limit > 0 && held+check.requestedWeight(condition) > limit {
		return true
	}
	if heldInPool == 0 {
		return false
	}
	// If the enclosing jobs hold all seats that are in use, nobody else can release one.
	current, err := check.client.Pool(ctx, pool)
	return err == nil && current.Value.Use.Used <= heldInPool
}

// numericFact returns one of the numbers with which the cluster explains a condition, such as "limit".
func numericFact(condition apiv1.Condition, name string) uint64 {
	n, _ := condition.Facts[name].Int() // a missing fact counts as 0
	return uint64(max(n, 0))
}

// requestedWeight returns the seats or units that the request needs.
func (check deadlockCheck) requestedWeight(condition apiv1.Condition) uint64 {
	seats := max(check.checkout.Count, 1)
	unitsPerSeat := numericFact(condition, "cost") // 0 unless the pool counts units
	return max(numericFact(condition, "asked"), seats*unitsPerSeat)
}

const (
	// heldVariable tells a nested `licet run` which seats the enclosing jobs hold. It is a comma-separated list of
	// outerSeat values in heldFormat.
	heldVariable = "LICET_HELD"
	heldFormat   = "%d %d %s %s %d %s"
	// maxOuterSeats is how many entries licet reads.
	maxOuterSeats = 64
)

// outerSeat is a lease of an enclosing job. It can't be released while this job waits.
type outerSeat struct {
	// pid is the process of the `licet run` that holds the lease.
	pid           int
	leaseID       uint64
	pool, product string
	weight        uint64
	// resourceNames lists the numbers and names of the lease's shared resources between slashes, as in "/2/rig-b/".
	resourceNames string
}

// formatOuterSeat returns the entry of heldVariable for a lease of this job.
func formatOuterSeat(l apiv1.Lease) string {
	names := "/" + strings.Join(resourcesOf(l), "/") + "/"
	return fmt.Sprintf(heldFormat, os.Getpid(), l.ID, l.Pool, l.Product, weightOfLease(l), names)
}

// resourcesOf returns the numbers and names of a lease's shared resources.
func resourcesOf(l apiv1.Lease) []string {
	return strings.Split(noun.SeatNumbers(l)+","+noun.SeatNames(l), ",")
}

func weightOfLease(l apiv1.Lease) uint64 { return max(l.Count, l.Units, 1) }

func parseOuterSeats(s *command.Session) (list []outerSeat) {
	entries := strings.Split(s.Getenv(heldVariable), ",")
	for _, entry := range entries[max(0, len(entries)-maxOuterSeats):] {
		var o outerSeat
		_, err := fmt.Sscanf(entry, heldFormat, &o.pid, &o.leaseID, &o.pool, &o.product, &o.weight, &o.resourceNames)
		if err == nil {
			list = append(list, o)
		}
	}
	return list
}

// isHeld reports whether the enclosing job still holds the seat in this cluster. The environment can also name a seat
// of another cluster, or of a job that has ended and left a background process behind.
func (o outerSeat) isHeld(ctx context.Context, c *client.Client) bool {
	lease, err := c.Lease(ctx, o.leaseID)
	switch client.CodeOf(err) {
	case "": // success, or an error that has no code
		return err == nil && lease.Value.Pool == o.pool && lease.Value.Product == o.product
	case apiv1.CodeLeaseEnded:
		// A job that was suspended gets a new lease, so it holds the seat as long as its process exists.
		return processExists(o.pid)
	}
	// The cluster responds with "forbidden" only for a lease that exists, so that error shows that the seat is held.
	return client.CodeOf(err) == apiv1.CodeForbidden
}

func processExists(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil || pid <= 0 {
		return false
	}
	defer func() { _ = p.Release() }() // it was only looked at
	return !errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

// blockedByOwnSeats reports whether a limit, a reservation or a contract's units leave no room for the request beside
// the job's other seats.
func (check deadlockCheck) blockedByOwnSeats(ctx context.Context, pool string, condition apiv1.Condition) bool {
	if len(check.ownLeases) == 0 {
		return false
	}
	current, err := check.client.Pool(ctx, pool)
	if err != nil {
		return false // the check runs again with the ticket's next update
	}
	switch condition.Code {
	case apiv1.CodeLimitReached:
		// The job's own seats are of other products, so they count only against a limit on all products.
		limitsAllProducts := slices.ContainsFunc(current.Value.Definition.Limits, func(l apiv1.SeatLimit) bool {
			return l.Name == condition.Facts["name"].String() && l.Product == ""
		})
		return limitsAllProducts && check.ownWeight > 0 &&
			check.ownWeight+check.requestedWeight(condition) > numericFact(condition, "max")
	case apiv1.CodeSeatsReserved:
		// The free seats are reserved for others. If only this job uses the pool, no further seat will become free.
		return check.ownWeight > 0 && current.Value.Use.Used <= check.ownWeight
	case apiv1.CodeQuantityReached:
		units := check.ownUnitsInSupplyOf(ctx, current.Value)
		return units > 0 && units+check.requestedWeight(condition) > numericFact(condition, "limit")
	}
	return false
}

// ownUnitsInSupplyOf adds up the units that the job holds from the supply that the given pool uses. A pool has a supply
// of its own, except that the Shared pools of a contract use a common one. Pool.Units names the kind of units, and is
// empty for a pool of seats. If several contracts are involved, the source of a lease's units is uncertain, and the
// lease doesn't count.
func (check deadlockCheck) ownUnitsInSupplyOf(ctx context.Context, pool apiv1.Pool) (sum uint64) {
	definition := pool.Definition
	if pool.Units == "" || len(definition.MoreContracts) > 0 {
		return 0
	}
	for _, l := range check.ownLeases {
		if l.Contracts != definition.Contract {
			continue
		}
		other, err := check.client.Pool(ctx, l.Pool)
		if err != nil {
			continue // the job then keeps waiting, and asks again later
		}
		sameSupply := l.Pool == definition.Name || definition.Shared && other.Value.Definition.Shared
		if other.Value.Units == pool.Units && sameSupply {
			sum += l.Units
		}
	}
	return sum
}
