package run

import (
	"context"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

// This file detects a job that would wait forever, because the seats that it needs are held by the job itself or by
// an enclosing `licet run`. For example, a script runs with a pool's only seat, and calls `licet run` for that pool.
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
	check := deadlockCheck{checkout: checkout, outer: outerSeats(ctx, s, c), ownLeases: ownLeases}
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
	return check.checkPools(ctx, c, answers)
}

// deadlockCheck checks a request against the seats that can't be released while the request waits.
type deadlockCheck struct {
	checkout apiv1.Checkout
	outer    []outerSeat
	// ownWeight is the weight of the other products that this job holds in the request's pool.
	ownWeight uint64
	// ownLeases are all leases of this job, in any pool.
	ownLeases []apiv1.Lease
}

// checkPools returns an error if every pool in which the request could wait has a condition that will never be met.
func (check deadlockCheck) checkPools(ctx context.Context, c *client.Client, answers []apiv1.PoolAnswer) error {
	causesWait := []string{"limit", "seats", "queue"}
	deniesOutright := func(condition apiv1.Condition) bool { return !slices.Contains(causesWait, condition.Name) }
	blockedPool := ""
	for _, answer := range answers {
		failed := failedConditions(answer.Conditions)
		if slices.ContainsFunc(failed, deniesOutright) {
			continue // that pool would not serve it anyway
		}
		isPermanent := func(cause apiv1.Condition) bool { return check.failsForever(ctx, c, answer.Pool, cause) }
		if !slices.ContainsFunc(failed, isPermanent) {
			return nil
		}
		blockedPool = answer.Pool
	}
	if blockedPool == "" {
		return nil
	}
	return check.errorFor(blockedPool)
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
func (check deadlockCheck) failsForever(
	ctx context.Context, c *client.Client, pool string, condition apiv1.Condition,
) bool {
	lacksCapacity := condition.Code == apiv1.CodePoolFull || condition.Code == apiv1.CodeLimitReached
	if check.checkout.Seat != "" && !lacksCapacity {
		// The request waits for one particular resource, which an enclosing job may hold.
		return slices.ContainsFunc(check.outer, func(o outerSeat) bool {
			return o.pool == pool && strings.Contains(o.resourceNames, "/"+check.checkout.Seat+"/")
		})
	}
	return check.blockedByOwnSeats(ctx, c, pool, condition) || check.blockedByOuterSeats(ctx, c, pool, condition)
}

// blockedByOuterSeats reports whether the outer seats would keep the request above the condition's limit, even after
// all unrelated jobs have released theirs. The kind of limit decides which seats count. For the pool's size, the job's
// own seats count too.
func (check deadlockCheck) blockedByOuterSeats(
	ctx context.Context, c *client.Client, pool string, condition apiv1.Condition,
) bool {
	var heldWeight, limit uint64
	switch condition.Code {
	case apiv1.CodeQuantityReached: // the contract's quantity, which covers all pools
		heldWeight = check.outerWeight(anyPool, check.checkout.Product)
		limit = numericFact(condition, "limit")
		return heldWeight > 0 && heldWeight+check.requestedWeight(condition) > limit
	case apiv1.CodePoolFull: // the pool's size, which covers all products
		heldWeight = check.outerWeight(pool, anyProduct) + check.ownWeight
		limit = numericFact(condition, "limit")
	case apiv1.CodeLimitReached: // one of the pool's limits for users, groups or hosts
		heldWeight = check.outerWeight(pool, check.checkout.Product)
		limit = numericFact(condition, "max")
	default: // such as the product's cap; limit is 0 if the condition has none
		heldWeight = check.outerWeight(pool, check.checkout.Product)
		limit = numericFact(condition, "limit")
	}
	neverFits := heldWeight > 0 && limit > 0 && heldWeight+check.requestedWeight(condition) > limit
	return neverFits || check.outerJobsHoldAll(ctx, c, pool)
}

// outerJobsHoldAll reports whether the enclosing jobs hold all of a pool's seats that are in use. Nobody else can then
// release a seat.
func (check deadlockCheck) outerJobsHoldAll(ctx context.Context, c *client.Client, pool string) bool {
	heldWeight := check.outerWeight(pool, anyProduct)
	if heldWeight == 0 {
		return false
	}
	current, err := c.Pool(ctx, pool)
	return err == nil && current.Value.Use.Used <= heldWeight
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

// errorFor returns the error for a deadlock in a pool.
func (check deadlockCheck) errorFor(pool string) error {
	if len(check.outer) == 0 {
		return command.Failf(command.ExitRefused,
			"Ask for fewer seats, or ask the operator for a larger pool or a higher limit.",
			"pool %s, or what it allows you, is too small for %s together with the job's other seats",
			pool, check.checkout.Product)
	}
	return command.Failf(command.ExitRefused,
		"To use the outer job's seat, start the program without a second licet run. If it needs more seats, "+
			"add --count or --also to the outer licet run.",
		"this command would wait forever: it runs inside a job that already holds the seats it needs from pool %s",
		pool)
}
