package desktop

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// This file sends the checkout for a borrow, which is a lease that works offline. It has fallbacks for clusters whose
// version can't lock a borrow to a computer, or can't swap an existing lease for the borrow.

// requestBorrow sends the checkout for a borrow. Its fingerprint identifies the computer to lock the borrow to. If the
// cluster is too old for fingerprints, it tries again without one, and the borrow is then bound to the host name.
func requestBorrow(ctx context.Context, c *client.Client, checkout apiv1.Checkout) (*apiv1.Lease, error) {
	lease, err := requestBorrowOnce(ctx, c, checkout)
	switch {
	case !isClusterTooOld(err):
		return lease, err
	case asksToMove(checkout):
		// A move from another computer has no such fallback.
		return nil, explainTooOld(err)
	}
	checkout.Fingerprint = ""
	checkout.Portable = false
	return requestBorrowOnce(ctx, c, checkout)
}

func requestBorrowOnce(ctx context.Context, c *client.Client, checkout apiv1.Checkout) (*apiv1.Lease, error) {
	response, err := c.Checkout(ctx, checkout)
	switch {
	case err != nil:
		return nil, err
	case response.Value.Lease == nil:
		return nil, &client.Error{
			Code: client.CodeBadAnswer, Detail: "The license server's response contains no borrowed seat.",
		}
	}
	return response.Value.Lease, nil
}

// isClusterTooOld reports whether a cluster may have refused a request because of a field that it doesn't take yet.
func isClusterTooOld(err error) bool {
	code := client.CodeOf(err)
	return code == apiv1.CodeUnsupported || code == apiv1.CodeBadRequest
}

// explainTooOld rewords the error of a cluster that doesn't support fingerprints or moves yet. Only the error's text
// says which field the cluster has rejected.
func explainTooOld(err error) error {
	var e *client.Error
	if !errors.As(err, &e) {
		return err
	}
	if strings.Contains(e.Detail, `"move_from"`) || strings.Contains(e.Detail, "named host") {
		return &client.Error{
			Code:   apiv1.CodeUnsupported,
			Status: e.Status,
			Detail: "The license server is too old to move a seat from a named computer. Nothing was borrowed.",
			Next:   "Ask your license administrator to revoke that computer's seat, and then borrow without a move.",
		}
	}
	if e.Code != apiv1.CodeUnsupported && !strings.Contains(e.Detail, `"fingerprint"`) {
		return err
	}
	return &client.Error{
		Code: apiv1.CodeUnsupported, Status: e.Status,
		Next: "Ask your license administrator to finish upgrading the license server.",
		Detail: "The license server is too old to lock a borrowed seat to a computer, or to move one. " +
			"Nothing was borrowed.",
	}
}

// borrowSecondSeat borrows from a cluster that is too old to replace a lease. The user has two seats for a moment, so
// the old one must be returnable.
func borrowSecondSeat(ctx context.Context, c *client.Client, checkout apiv1.Checkout, old Entry) (*apiv1.Lease, error) {
	if old.Lease.Borrow {
		_, err := c.ReturnBorrow(client.WithDryRun(ctx), old.Lease.Token)
		if client.CodeOf(err) == apiv1.CodeBorrowNotReturnable {
			return nil, withNextStep(err, "Borrow again after the seat expires. "+
				"The license server must be upgraded before it can extend a borrowed seat.")
		}
	}
	checkout.Replaces = nil
	lease, err := requestBorrow(ctx, c, checkout)
	if isSeatShortage(err) {
		action := "Close the program"
		if old.Lease.Borrow {
			action = "Return your borrowed seat"
		}
		err = withNextStep(err, action+" and borrow again. "+
			"The license server must be upgraded before it can swap one seat for another.")
	}
	return lease, err
}

// isSeatShortage reports whether a request was denied because no seat is available to the user at the moment.
func isSeatShortage(err error) bool {
	return slices.Contains([]apiv1.Code{
		apiv1.CodePoolFull, apiv1.CodeCapReached, apiv1.CodeSeatsReserved, apiv1.CodeQuantityReached,
		apiv1.CodeQueueAhead, apiv1.CodeLimitReached,
	}, client.CodeOf(err))
}

// withNextStep replaces the advice in a client error.
func withNextStep(err error, next string) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Next = next
	}
	return err
}
