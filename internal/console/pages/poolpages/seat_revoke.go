package poolpages

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// RevokeSeatForm revokes a lease.
func RevokeSeatForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.Lease(req.Ctx, req.PathID(), web.LocalRead)
	if err != nil {
		return nil, err
	}
	lease := resp.Value
	reason := ""
	back := "/seats"
	if req.HasRight(roles.MayReadPool) {
		back = ui.Path("pools", lease.Pool)
	}

	form := &ui.Form{
		Title:        "Revoke the seat of " + lease.User + "?",
		Button:       "Revoke the seat",
		Back:         back,
		DryRunOnOpen: true,
	}
	if req.Query.Get("back") == "person" { // the user came from a person's page
		form.Back = ui.PersonPath(lease.User)
	}
	form.AddText("reason", "Reason", &reason).
		SetHint("Optional. The reason is sent to the program and recorded in the audit trail.")

	// Here ctx marks the request as a dry run, so Revoke only reports what would happen.
	form.DryRun = func(ctx context.Context) ([]string, error) {
		revocation, err := req.Client.Revoke(ctx, lease.ID, reason)
		if err != nil {
			return describeSeatLoss(req, lease), err
		}
		if seatIsShared := revocation.Value.Kept; seatIsShared {
			return []string{
				"This program may close, and unsaved work may be lost.",
				"Other programs share the seat, so it stays in use.",
			}, nil
		}
		return append(describeSeatLoss(req, lease), describeHeldSeat(req, lease, revocation.Value)...), nil
	}

	form.Apply = func(ctx context.Context) (string, error) {
		resp, err := req.Client.Revoke(ctx, lease.ID, reason)
		if err != nil {
			return "", err
		}
		if willBeReleased := req.DescribeDelayedRelease(resp.Value); willBeReleased != "" {
			return "The seat of " + lease.User + " " + willBeReleased + ".", nil
		}
		return "The seat of " + lease.User + " was revoked.", nil
	}
	return form, nil
}

// describeSeatLoss says what revoking a lease means for its user.
func describeSeatLoss(req *web.Request, lease apiv1.Lease) []string {
	effect := "The program may close, and unsaved work may be lost."
	if lease.Borrow {
		effect = "The seat is borrowed: the program on that host may still run until " +
			req.FormatTime(lease.Ends) + ". Another host can borrow the seat immediately."
	}
	seats := noun.DescribeSeats(lease.Product, lease.Project, lease.Count)
	return []string{fmt.Sprintf("%s will lose %s on %s.", lease.User, seats, lease.Client), effect}
}

// describeHeldSeat says until when a revoked seat stays taken, and how to free a shared resource earlier.
func describeHeldSeat(req *web.Request, lease apiv1.Lease, ended apiv1.LeaseEnded) []string {
	willBeReleased := req.DescribeDelayedRelease(ended) // such as "will be released by 14:00 at the latest"
	if willBeReleased == "" {
		return nil
	}
	lines := []string{"The seat stays taken for now, and " + willBeReleased + "."}
	if isSharedResource := lease.SeatNumbers != nil; isSharedResource {
		lines = append(lines, fmt.Sprintf("To free it at once, run “licet lease revoke %d --force”. "+
			"A job that is still running then shares the resource with the next one.", lease.ID))
	}
	return lines
}
