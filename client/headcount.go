package client

import (
	"context"
	"errors"

	"github.com/licet/licet/api/apiv1"
)

// Headcount licenses an application that keeps its own accounts, and reports how many are active (rules I5, I6). Safe for concurrent use.
type Headcount struct{ Installation }

// OpenHeadcount activates an instance, reports and fetches its permit. The client needs no token: the license key is enough. With a stored permit it
// also succeeds while the cluster can't be reached. Close the Headcount when the application ends.
//
// Count returns the active accounts of the whole instance by area. Each renewal calls it, one at a time.
func (c *Client) OpenHeadcount(ctx context.Context, o InstallationOptions, count func(context.Context) (apiv1.Quantities, error)) (*Headcount, error) {
	if count == nil {
		return nil, errors.New("count: it is missing")
	}
	h := &Headcount{Installation{client: c, count: count}}
	if err := h.open(ctx, o); err != nil {
		return nil, err
	}
	h.start(h.keepRenewing)
	return h, nil
}

// MayLogIn returns nil if the application's active accounts may log in. Any error is a signed.Denial, whose text is for the person. It never asks
// the cluster.
func (h *Headcount) MayLogIn() error {
	if denial := h.denies(h.permit.Load()); denial != "" {
		return denial
	}
	return nil
}

// Add takes a seat in an area, and then calls create, which creates or unblocks one account within a minute. Of all processes that ask for the last
// seat, one gets it; the others get an *Error with apiv1.CodeSeatLimitReached. So Add needs the cluster. If create fails, its error is returned, and
// the seat is free again after a minute.
func (h *Headcount) Add(ctx context.Context, area string, create func() error) error {
	if a, err := h.licensee().AddReported(ctx, h.Serial(), area); err != nil || a.DryRun {
		return err
	}
	err := create()
	_ = h.renew(ctx, true) // the account exists all the same, and the next renewal reports it
	return err
}
