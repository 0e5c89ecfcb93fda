package keeper

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// useVerbs are the requests about a counted product (rules X2, X4). Each has the answer "uses".
var useVerbs = []string{"use", "reserve", "settle", "balance"}

// countUses carries out such a request.
func (k *keeper) countUses(ctx context.Context) (line, error) {
	c, err := k.newClient()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if k.requestID != "" {
		ctx = client.WithRequestID(ctx, k.requestID)
	}

	var answer *client.Answer[apiv1.UsesDone]
	switch x := k.Checkout; k.verb {
	case "balance":
		return readBalance(ctx, c, x)
	case "settle":
		answer, err = c.SettleUses(ctx, k.reservation, x.Count)
	default:
		answer, err = c.Use(ctx, apiv1.Use{
			Pool: x.Pool, Product: x.Product, User: x.User, Client: x.Client, Groups: x.Groups, Released: x.Released,
			Count: x.Count, Reserve: k.verb == "reserve", TTL: x.TTL,
		})
	}
	if err != nil {
		return nil, k.keepUnknown(err)
	}
	return usesLine(answer.Value), nil
}

// keepUnknown reports a repeated call that the cluster hasn't answered as unknown, like the call that it repeats.
func (k *keeper) keepUnknown(err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok || k.requestID == "" {
		return err
	}
	isBusy := e.Status == http.StatusTooManyRequests || e.Status >= http.StatusInternalServerError
	if e.Code == client.CodeUnreachable || isBusy {
		e.Code, e.RequestID = apiv1.CodeOutcomeUnknown, k.requestID
	}
	return e
}

func readBalance(ctx context.Context, c *client.Client, request apiv1.Checkout) (line, error) {
	answer, err := c.Explain(ctx, request)
	if err != nil {
		return nil, err
	}
	x := answer.Value
	if x.Balance != nil {
		return usesLine(apiv1.UsesDone{Balance: *x.Balance}), nil
	}

	// Only a program without access gets no balance, or one that asks about seats.
	isOfAccess := func(x apiv1.Condition) bool {
		return x.Code != "" && !slices.Contains([]string{"ttl", "count", "limit", "seats", "queue"}, x.Name)
	}
	failed := apiv1.Condition{Detail: "The license server doesn't count the uses of " + request.Product + "."}
	if i := slices.IndexFunc(x.Conditions, isOfAccess); i >= 0 {
		failed = x.Conditions[i]
	}
	return nil, &client.Error{
		Code: cmp.Or(failed.Code, apiv1.CodeProductNotCounted), Detail: failed.Detail, Next: failed.Next,
	}
}

func usesLine(done apiv1.UsesDone) line {
	b, number := done.Balance, humanize.FormatUint
	l := line{
		"uses", "count", number(done.Count), "left", number(b.Left), "used", number(b.Used),
		"reserved", number(b.Reserved), "overage", number(b.Overage), "overdraft_left", number(b.OverdraftLeft),
	}
	if b.Returns != nil {
		l = append(l, "returns", b.Returns.UTC().Format(time.RFC3339))
	}
	if done.Reservation != "" {
		l = append(l, "reservation", done.Reservation)
	}
	return l
}
