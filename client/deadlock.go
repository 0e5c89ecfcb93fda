package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/desktop/enclosing"
)

// A job would wait forever if it needs seats that it holds itself, or that an enclosing `licet run` holds. For example,
// a script runs with a pool's only seat, and starts a program that checks out a seat from that pool.
//
// "Own" seats are those that this job has already got, and "outer" seats are those of the enclosing jobs. Both are
// measured by enclosing.Weight.

// deadlockCheckTimeout is short, because nothing keeps the ticket alive during the check.
const deadlockCheckTimeout = 5 * time.Second

// ExplainDeadlock reports whether a checkout was denied because an enclosing `licet run` holds the seats that it needs.
// If so, it adds that reason to the *Error in err, once. Hold calls it for you.
func (c *Client) ExplainDeadlock(ctx context.Context, checkout apiv1.Checkout, err error) bool {
	denial, ok := errors.AsType[*Error](err)
	if !ok || denial.Status != http.StatusConflict {
		return false
	}
	if denial.Code == CodeDeadlock || CodeOf(denial.cause) == CodeDeadlock {
		return true
	}

	deadlock := c.findDeadlock(ctx, checkout, nil)
	if deadlock != nil {
		denial.Detail += " " + deadlock.Detail
		denial.Next, denial.userAdvice, denial.cause = deadlock.Next, deadlock.userAdvice, deadlock
	}
	return deadlock != nil
}

// checkDeadlock fails if the ticket of a new Seat would wait forever.
func (w *ticketWaiter) checkDeadlock(ctx context.Context) error {
	if w.client.newSeatResume == nil || w.ticket.State != apiv1.TicketStateWaiting {
		return nil
	}
	own := enclosing.OwnLeases(ctx)
	deadlock := w.client.findDeadlock(ctx, w.checkout, own)
	// If the job has released seats during the check, the check may have mistaken another job's seats for its own.
	if deadlock == nil || len(enclosing.OwnLeases(ctx)) < len(own) {
		return nil
	}
	return deadlock
}

// findDeadlock returns an error if a request can only be served with seats that this job or an enclosing one
// holds. If the cluster doesn't respond, it returns nil, and the job keeps waiting.
func (c *Client) findDeadlock(ctx context.Context, checkout apiv1.Checkout, ownLeases []apiv1.Lease) *Error {
	ctx, cancel := context.WithTimeout(ctx, deadlockCheckTimeout)
	defer cancel()
	outer := slices.DeleteFunc(enclosing.Seats(), func(o enclosing.Seat) bool { return !c.isHeld(ctx, o) })
	check := deadlockCheck{client: c, checkout: checkout, outer: outer, ownLeases: ownLeases}
	for _, l := range ownLeases {
		if l.Pool == checkout.Pool && l.Product != checkout.Product {
			check.ownWeight += enclosing.Weight(l)
		}
	}
	holdsUnits := slices.ContainsFunc(ownLeases, func(l apiv1.Lease) bool { return l.Units > 0 })
	if len(check.outer) == 0 && check.ownWeight == 0 && !holdsUnits {
		return nil // nothing that is held could be in the way
	}
	// Ask the cluster which conditions the checkout fails, in each pool that could serve it.
	explanation, err := c.Explain(ctx, checkout)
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
	client   *Client
	checkout apiv1.Checkout
	outer    []enclosing.Seat
	// ownWeight is the weight of the other products that this job holds in the request's pool.
	ownWeight uint64
	// ownLeases are all leases of this job, in any pool.
	ownLeases []apiv1.Lease
}

// checkPools returns an error if every pool in which the request could wait has a condition that will never be met.
func (check deadlockCheck) checkPools(ctx context.Context, answers []apiv1.PoolAnswer) *Error {
	causesWait := []string{"limit", "seats", "queue"}
	deniesOutright := func(condition apiv1.Condition) bool { return !slices.Contains(causesWait, condition.Name) }
	blockedPool := ""
	for _, answer := range answers {
		failed := slices.DeleteFunc(answer.Conditions, func(c apiv1.Condition) bool {
			return c.Outcome != apiv1.ConditionOutcomeFails
		})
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
		return &Error{
			Code: CodeDeadlock, Status: http.StatusConflict,
			Detail: fmt.Sprintf("The pool %s, or what it allows you, is too small for %s together with "+
				"the job's other seats.", blockedPool, check.checkout.Product),
			Next: "Ask for fewer seats, or ask the operator for a larger pool or a higher limit.",
		}
	}
	return &Error{
		Code: CodeDeadlock, Status: http.StatusConflict,
		Detail: "This program would wait forever: it runs inside a job that already holds the seats it needs " +
			"from pool " + blockedPool + ".",
		Next: "To use the outer job's seat, start the program without a second licet run. If it needs more seats, " +
			"add --count or --also to the outer licet run.",
		userAdvice: "Start the program without licet run, because it checks out its own seat.",
	}
}

// anyPool and anyProduct are wildcards for outerWeight.
const anyPool, anyProduct = "", ""

// outerWeight adds up the outer seats of a pool and a product.
func (check deadlockCheck) outerWeight(pool, product string) (sum uint64) {
	for _, o := range check.outer {
		if (pool == anyPool || o.Pool == pool) && (product == anyProduct || o.Product == product) {
			sum += o.Weight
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
		return slices.ContainsFunc(check.outer, func(o enclosing.Seat) bool {
			return o.Pool == pool && o.HasResource(check.checkout.Seat)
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
	case apiv1.CodeSeatInUse: // the resources that match a selection, which the outer seats need not be among
		limit = 0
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

// isHeld reports whether the enclosing job still holds the seat in this cluster. The environment can also name a seat
// of another cluster, or of a job that has ended and left a background process behind.
func (c *Client) isHeld(ctx context.Context, o enclosing.Seat) bool {
	lease, err := c.Lease(ctx, o.LeaseID)
	switch CodeOf(err) {
	case "": // success, or an error that has no code
		return err == nil && lease.Value.Pool == o.Pool && lease.Value.Product == o.Product
	case apiv1.CodeLeaseEnded:
		// A job that was suspended gets a new lease, so it holds the seat as long as its process exists.
		return o.JobRuns()
	}
	// The cluster responds with "forbidden" only for a lease that exists, so that error shows that the seat is held.
	return CodeOf(err) == apiv1.CodeForbidden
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
