package run

import (
	"context"
	"errors"
	"fmt"
	"net/http"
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
// queue is full" doesn't say why the request had to wait.
func explainDenial(s *command.Session, c *client.Client, checkout apiv1.Checkout, err error) error {
	var e *client.Error
	if !errors.As(err, &e) {
		return err
	}
	// A user who passes --seat or --priority knows licet, so advice that names its commands is kept.
	next := e.Next
	simplified := errors.As(seatrequest.ForEndUser(err), &e)
	if simplified && (e.Code == apiv1.CodeSeatNotFound || e.Code == apiv1.CodeHeadStartTooLong) {
		e.Next = next
	}
	ctx, cancel := context.WithTimeout(s.Ctx(), queryTimeout)
	defer cancel()
	if e.Status == http.StatusConflict {
		var deadlock *command.Failure
		if errors.As(checkSelfDeadlock(ctx, s, c, checkout, nil), &deadlock) {
			e.Detail += "\n" + deadlock.Detail
			e.Next = deadlock.Next
			return err
		}
	}
	improveDenial(ctx, s, c, checkout, e)
	return seatrequest.ExplainOlderNode(err)
}

// improveDenial adds the cause or a better next step to the denials that users misread.
func improveDenial(
	ctx context.Context, s *command.Session, c *client.Client, checkout apiv1.Checkout, e *client.Error,
) {
	switch {
	case e.Code == apiv1.CodeQueueFull, e.Code == apiv1.CodeUserQueueFull:
		if cause, _ := whyNoSeat(ctx, c, checkout); cause != "" {
			e.Detail = strings.ToUpper(cause[:1]) + cause[1:] + ". " + e.Detail
		}
	case e.Code == apiv1.CodeProductNotInPool && isExecutable(checkout.Product):
		e.Next = "If " + checkout.Product + " is the program, write -- before it."
	case e.Code == apiv1.CodeNoPool && !s.Program.Desktop && seatrequest.PoolExists(s, checkout.Product):
		e.Next = "If you mean the pool " + checkout.Product + ", name the product after it: " +
			"`licet run " + checkout.Product + " PRODUCT -- PROGRAM`."
	case e.Code == apiv1.CodeUserBarred && strings.Contains(e.Detail, "is not an e-mail address"):
		e.Next = "Pass your e-mail address with --user, or ask the operator to set the pool's login_domain."
	case e.Code == apiv1.CodeForbidden:
		explainToken(ctx, c, checkout, e)
	}
}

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
			pool = *queuedPool
		}
		if pool == "" {
			continue
		}
		switch a, err := set.client.Pool(ctx, pool); {
		case client.CodeOf(err) == apiv1.CodePoolNotFound, err == nil && a.Value.State == apiv1.PoolStateDeleting:
			return "pool " + pool + " was deleted"
		case err == nil && a.Value.State == apiv1.PoolStateEnded:
			return "pool " + pool + " has expired"
		}
	}
	return ""
}

// explainToken says what a client's token is for, if the request is for something else.
func explainToken(ctx context.Context, c *client.Client, checkout apiv1.Checkout, e *client.Error) {
	a, err := c.Principal(ctx)
	if err != nil {
		return
	}
	switch principal := a.Value; {
	case checkout.Pool != "" && len(principal.Pools) > 0 && !slices.Contains(principal.Pools, checkout.Pool):
		e.Detail = fmt.Sprintf("The token is not valid for pool %s, only for %s.",
			checkout.Pool, humanize.AbbreviateList(principal.Pools))
		e.Next = "Check the pool's name, or ask the operator for a token for that pool."
	case principal.User != "" && !strings.EqualFold(principal.User, checkout.User):
		e.Detail = fmt.Sprintf("The token is for the user %s, but the seat was requested for %s.",
			principal.User, checkout.User)
		e.Next = "If the token is yours, add --user " + principal.User + "."
	}
}

// timeoutError is the error for when the wait limit has passed. The set is closed by then.
func (set *seatSet) timeoutError(waitLimit time.Duration) error {
	cause := ""
	if req := set.awaited; req != nil {
		ctx, cancel := context.WithTimeout(set.session.Ctx(), queryTimeout)
		defer cancel()
		var err error
		cause, err = whyNoSeat(ctx, set.client, req.checkout)
		code := client.CodeOf(err)
		if req.queuedPool.Load() == nil && (code == client.CodeUnreachable || code == apiv1.CodeNoLeader) {
			return seatrequest.ForEndUser(err)
		}
	}
	return command.Failf(command.ExitRefused, "Try again later.", "%s",
		humanize.JoinNonEmpty(": ", fmt.Sprint("no seat became free within ", waitLimit), cause))
}

// explainCheckout asks the cluster which conditions a checkout meets. It omits the job field, which older nodes
// reject.
func explainCheckout(
	ctx context.Context, c *client.Client, checkout apiv1.Checkout,
) (*client.Answer[apiv1.Explanation], error) {
	checkout.Job = ""
	return c.Explain(ctx, checkout)
}

// whyNoSeat says why a request gets no seat now, without a capital or a full stop. It is empty if it would get one.
func whyNoSeat(ctx context.Context, c *client.Client, checkout apiv1.Checkout) (string, error) {
	a, err := explainCheckout(ctx, c, checkout)
	if err != nil {
		return "", err
	}
	failed := failedConditions(a.Value.Conditions)
	if len(failed) == 0 || failed[0].Detail == "" {
		return "", nil
	}
	// The cluster's own sentences would count the job's ticket among those that are ahead of it.
	facts := failed[0].Facts
	unit := "seats"
	if _, units := facts["cost"]; units {
		unit = "units"
	}
	switch failed[0].Code {
	case apiv1.CodePoolFull:
		used, _ := facts["used"].Int()
		offered, _ := facts["offered"].Int()
		cause := fmt.Sprintf("pool %s has %d of %s %s in use", facts["pool"], used-offered, facts["limit"], unit)
		if offered > 0 {
			cause += fmt.Sprintf(", and %d offered to earlier requests", offered)
		}
		if out, ok := facts["out_of_service"]; ok {
			cause += fmt.Sprintf(", and %s out of service", out)
		}
		return cause, nil
	case apiv1.CodeCapReached:
		return fmt.Sprintf("pool %s has %s of %s %s for %s in use",
			facts["pool"], facts["used"], facts["limit"], unit, facts["product"]), nil
	case apiv1.CodeQuantityReached:
		return fmt.Sprintf("%s of the contract's %s %s for %s are in use",
			facts["used"], facts["limit"], unit, facts["product"]), nil
	case apiv1.CodeSeatsReserved:
		return fmt.Sprintf("the seats of %s in pool %s are in use or reserved for others",
			facts["product"], facts["pool"]), nil
	case apiv1.CodeQueueAhead:
		return fmt.Sprintf("the free seats of pool %s are held for earlier requests", facts["pool"]), nil
	}
	return strings.ToLower(failed[0].Detail[:1]) + trimFullStop(failed[0].Detail[1:]), nil
}

func failedConditions(conditions []apiv1.Condition) []apiv1.Condition {
	return slices.DeleteFunc(conditions, func(c apiv1.Condition) bool {
		return c.Outcome != apiv1.ConditionOutcomeFails
	})
}

func trimFullStop(sentence string) string { return strings.TrimSuffix(sentence, ".") }
