package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/humanize"
)

// explainDenial adds to a denial what only `licet run` knows, or what the cluster has left out. For example, "the
// queue is full" doesn't say why the request had to wait. The denial is changed in place, inside err.
func explainDenial(s *command.Session, c *client.Client, checkout apiv1.Checkout, err error) error {
	denial, ok := errors.AsType[*client.Error](err)
	if !ok || c.ExplainDeadlock(s.Ctx(), checkout, err) {
		return err
	}
	advice := denial.Next
	_ = seatrequest.ForEndUser(denial) // replaces advice that names licet's commands, in place
	if denial.Code == apiv1.CodeSeatNotFound || denial.Code == apiv1.CodeHeadStartTooLong {
		denial.Next = advice // a user of --seat or --priority knows licet
	}
	ctx, cancel := context.WithTimeout(s.Ctx(), queryTimeout)
	defer cancel()
	improveDenial(ctx, s, c, checkout, denial)
	return seatrequest.ExplainOlderNode(err)
}

// improveDenial adds the cause or a better next step to the denials that users misread.
func improveDenial(
	ctx context.Context, s *command.Session, c *client.Client, checkout apiv1.Checkout, denial *client.Error,
) {
	switch {
	case denial.Code == apiv1.CodeQueueFull, denial.Code == apiv1.CodeUserQueueFull:
		if cause, _ := whyNoSeat(ctx, c, checkout); cause.clause != "" {
			denial.Detail = strings.ToUpper(cause.clause[:1]) + cause.clause[1:] + ". " + denial.Detail
		}
	case denial.Code == apiv1.CodeProductNotInPool && isExecutable(checkout.Product):
		denial.Next = "If " + checkout.Product + " is the program, write -- before it."
	case denial.Code == apiv1.CodeNoPool && !s.Program.Desktop && seatrequest.PoolExists(s, checkout.Product):
		denial.Next = "If you mean the pool " + checkout.Product + ", name the product after it: " +
			"`licet run " + checkout.Product + " PRODUCT -- PROGRAM`."
	case denial.Code == apiv1.CodeUserBarred && strings.Contains(denial.Detail, "is not an e-mail address"):
		denial.Next = "Pass your e-mail address with --user, or ask the operator to set the pool's login_domain."
	case denial.Code == apiv1.CodeForbidden:
		explainToken(ctx, c, checkout, denial)
	}
}

// describeEndedPool says which of the job's pools was deleted or has expired, if that may be why the job has no seat.
// Otherwise it returns "".
func (set *seatSet) describeEndedPool() string {
	code := client.CodeOf(set.Err())
	if code != apiv1.CodeLeaseEnded && code != apiv1.CodeNoPool && code != apiv1.CodePoolNotFound {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(set.session.Ctx()), queryTimeout)
	defer cancel()
	for _, req := range set.requests {
		pool := req.initialLease.Pool
		if queuedPool := req.queuedPool.Load(); pool == "" && queuedPool != nil {
			pool = *queuedPool // the request never got a lease, so take the pool in which it waited
		}
		if pool == "" {
			continue
		}
		answer, err := set.client.Pool(ctx, pool)
		deleting := err == nil && answer.Value.State == apiv1.PoolStateDeleting
		switch {
		case deleting || client.CodeOf(err) == apiv1.CodePoolNotFound:
			return "pool " + pool + " was deleted"
		case err == nil && answer.Value.State == apiv1.PoolStateEnded:
			return "pool " + pool + " has expired"
		}
	}
	return ""
}

// explainToken says what a client's token is for, if the request is for something else.
func explainToken(ctx context.Context, c *client.Client, checkout apiv1.Checkout, denial *client.Error) {
	answer, err := c.Principal(ctx)
	if err != nil {
		return
	}
	switch principal := answer.Value; {
	case checkout.Pool != "" && len(principal.Pools) > 0 && !slices.Contains(principal.Pools, checkout.Pool):
		denial.Detail = fmt.Sprintf("The token is not valid for pool %s, only for %s.",
			checkout.Pool, humanize.AbbreviateList(principal.Pools))
		denial.Next = "Check the pool's name, or ask the operator for a token for that pool."
	case principal.User != "" && !strings.EqualFold(principal.User, checkout.User):
		denial.Detail = fmt.Sprintf("The token is for the user %s, but the seat was requested for %s.",
			principal.User, checkout.User)
		denial.Next = "If the token is yours, add --user " + principal.User + "."
	}
}

// timeoutError is the error for when the wait limit has passed. The set is closed by then.
func (set *seatSet) timeoutError(waitLimit time.Duration) error {
	var cause obstacle
	if req := set.awaitedRequest; req != nil {
		ctx, cancel := context.WithTimeout(set.session.Ctx(), queryTimeout)
		defer cancel()
		var err error
		cause, err = whyNoSeat(ctx, set.client, req.checkout)
		code := client.CodeOf(err)
		neverQueued := req.queuedPool.Load() == nil
		clusterDown := code == client.CodeUnreachable || code == apiv1.CodeNoLeader
		if neverQueued && clusterDown {
			// The job has waited for the cluster and not for a seat, so report the outage.
			return seatrequest.ForEndUser(err)
		}
	}
	return command.Failf(command.ExitRefused, "Try again later.", "%s",
		humanize.JoinNonEmpty(": ", fmt.Sprint("no seat became free within ", waitLimit), cause.clause))
}

// obstacle is the reason why a request gets no seat now. The zero value means that a seat is available.
type obstacle struct {
	clause  string // without a capital or a full stop
	isLimit bool   // the pool may have free seats, but a limit on the user, host or group has no room
}

func whyNoSeat(ctx context.Context, c *client.Client, checkout apiv1.Checkout) (obstacle, error) {
	checkout.Job = "" // older nodes reject it
	explanation, err := c.Explain(ctx, checkout)
	if err != nil {
		return obstacle{}, err
	}
	failed := slices.DeleteFunc(explanation.Value.Conditions, func(c apiv1.Condition) bool {
		return c.Outcome != apiv1.ConditionOutcomeFails
	})
	if len(failed) == 0 || failed[0].Detail == "" {
		return obstacle{}, nil
	}

	first := failed[0]
	// Only the sentence says that the earlier request keeps room in a limit.
	if _, reason, found := strings.Cut(first.Detail, ": "); found && first.Code == apiv1.CodeQueueAhead {
		return obstacle{clause: trimFullStop(reason), isLimit: true}, nil
	}
	return obstacle{failedConditionClause(first), first.Code == apiv1.CodeLimitReached}, nil
}

// failedConditionClause words a condition that a checkout fails. For a lack of seats, it builds the text from the
// facts, because the cluster's sentence would count the job's own ticket as an earlier request.
func failedConditionClause(condition apiv1.Condition) string {
	facts := condition.Facts
	unit := "seats"
	if _, hasCost := facts["cost"]; hasCost {
		unit = "units" // the pool counts units, and each seat costs some
	}
	switch condition.Code {
	case apiv1.CodePoolFull:
		used, _ := facts["used"].Int() // includes the offered seats
		offered, _ := facts["offered"].Int()
		cause := fmt.Sprintf("pool %s has %d of %s %s in use", facts["pool"], used-offered, facts["limit"], unit)
		if offered > 0 {
			cause += fmt.Sprintf(", and %d offered to earlier requests", offered)
		}
		if out, ok := facts["out_of_service"]; ok {
			cause += fmt.Sprintf(", and %s out of service", out)
		}
		return cause
	case apiv1.CodeCapReached:
		return fmt.Sprintf("pool %s has %s of %s %s for %s in use",
			facts["pool"], facts["used"], facts["limit"], unit, facts["product"])
	case apiv1.CodeQuantityReached:
		return fmt.Sprintf("%s of the contract's %s %s for %s are in use",
			facts["used"], facts["limit"], unit, facts["product"])
	case apiv1.CodeSeatsReserved:
		return fmt.Sprintf("the seats of %s in pool %s are in use or reserved for others",
			facts["product"], facts["pool"])
	case apiv1.CodeQueueAhead:
		return fmt.Sprintf("the free seats of pool %s are held for earlier requests", facts["pool"])
	}
	return strings.ToLower(condition.Detail[:1]) + trimFullStop(condition.Detail[1:])
}

func trimFullStop(sentence string) string { return strings.TrimSuffix(sentence, ".") }
