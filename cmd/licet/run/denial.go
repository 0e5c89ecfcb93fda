package run

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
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
		denial.Next = advice // a user of --seat, --where or --priority knows licet
	}
	ctx, cancel := context.WithTimeout(s.Ctx(), queryTimeout)
	defer cancel()
	improveDenial(ctx, s, c, checkout, denial)
	return err
}

// improveDenial adds the cause or a better next step to the denials that users misread.
func improveDenial(
	ctx context.Context, s *command.Session, c *client.Client, checkout apiv1.Checkout, denial *client.Error,
) {
	switch {
	case denial.Code == apiv1.CodeQueueFull, denial.Code == apiv1.CodeUserQueueFull:
		if cause, _ := seatrequest.WhyNoSeat(ctx, c, checkout, nil); cause.Clause != "" {
			denial.Detail = strings.ToUpper(cause.Clause[:1]) + cause.Clause[1:] + ". " + denial.Detail
		}
	case denial.Code == apiv1.CodeProductNotInPool && isExecutable(checkout.Product):
		denial.Next = "If " + checkout.Product + " is the program, write -- before it."
	case denial.Code == apiv1.CodeNoPool && !s.Program.Desktop && seatrequest.PoolExists(s, checkout.Product):
		denial.Next = "If you mean the pool " + checkout.Product + ", name the product after it: " +
			"`licet run " + checkout.Product + " PRODUCT -- PROGRAM`."
	case denial.Code == apiv1.CodeUserBarred && denial.Facts["lacks"] == apiv1.Text("email"):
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
		if ticket := req.ticket.Load(); pool == "" && ticket != nil {
			pool = ticket.Pool // the request never got a lease, so take the pool in which it waited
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

// timeoutError closes the set, and returns the error for when the wait limit has passed.
func (set *seatSet) timeoutError(waitLimit time.Duration) error {
	ctx, cancel := context.WithTimeout(set.session.Ctx(), queryTimeout)
	defer cancel()
	// Only the cluster knows what a ticket waits for, so ask before the tickets leave the queue.
	causes := map[*productRequest]seatrequest.Obstacle{}
	for _, req := range set.requests {
		if ticket := req.ticket.Load(); ticket != nil && req.seat.Load() == nil {
			causes[req], _ = seatrequest.WhyNoSeat(ctx, set.client, req.checkout, ticket)
		}
	}
	set.close()

	cause, hadTicket := causes[set.awaitedRequest]
	if req := set.awaitedRequest; req != nil && !hadTicket {
		ctx, cancel := context.WithTimeout(set.session.Ctx(), queryTimeout) // closing may have taken long
		defer cancel()
		var err error
		cause, err = seatrequest.WhyNoSeat(ctx, set.client, req.checkout, nil)
		if code := client.CodeOf(err); code == client.CodeUnreachable || code == apiv1.CodeNoLeader {
			// The job has waited for the cluster and not for a seat, so report the outage.
			return seatrequest.ForEndUser(err)
		}
	}
	return command.Failf(command.ExitRefused, "Try again later.", "%s",
		humanize.JoinNonEmpty(": ", fmt.Sprint("no seat became free within ", waitLimit), cause.Clause))
}

func trimFullStop(sentence string) string { return strings.TrimSuffix(sentence, ".") }

func isExecutable(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}
