package poolpages

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// stateChangeForm asks the user to confirm activating, deactivating or deleting a pool. effect is the sentence
// that the user confirms, and outcome completes the message "Pool NAME ..." afterwards.
func stateChangeForm(
	req *web.Request, verb, effect, outcome string,
	change func(context.Context, string) (*client.Answer[apiv1.PoolChange], error),
) *ui.Form {
	name := req.HTTP.PathValue("pool")
	return &ui.Form{
		Title: verb + " pool " + name + "?", Button: verb, DryRunOnOpen: true,
		Back: ui.Path("pools", name, "settings"), SuccessURL: ui.Path("pools", name),
		DryRun: func(ctx context.Context) ([]string, error) {
			resp, err := change(ctx, name)
			if err != nil {
				return nil, err
			}
			return append([]string{effect}, describeAffected(resp.Value, "This affects")...), nil
		},
		Apply: func(ctx context.Context) (string, error) {
			_, err := change(ctx, name)
			return "Pool " + name + " " + outcome + ".", err
		},
	}
}

// describeAffected says which leases and queued requests a change to a pool affects.
func describeAffected(change apiv1.PoolChange, prefix string) (lines []string) {
	if change.LeasesTotal > 0 {
		summary := prefix + " " + humanize.Plural(change.LeasesTotal, "seat") + " in use"
		lines = append(lines, humanize.JoinNonEmpty(": ", summary, humanize.AbbreviateList(change.Users))+".")
	}
	if change.TicketsTotal > 0 {
		lines = append(lines,
			humanize.Plural(change.TicketsTotal, "waiting request")+" will be removed from the queue.")
	}
	return lines
}

// ActivateForm lets a pool grant seats.
func ActivateForm(req *web.Request) (*ui.Form, error) {
	pool, err := poolInPath(req)
	if err != nil {
		return nil, err
	}
	effect := "Everybody who has access to the pool will be able to check out seats."
	outcome := "is active"
	if noun.PoolCapacity(*pool) == 0 {
		reason := noun.NoCapacityReason(pool.Use.LimitedBy)
		effect = "The pool has no seats to grant yet: " + reason + "."
		outcome = "is active, but has no seats to grant: " + reason
	}
	return stateChangeForm(req, "Activate", effect, outcome, req.Client.ActivatePool), nil
}

// DeactivateForm makes a pool deny new checkouts.
func DeactivateForm(req *web.Request) (*ui.Form, error) {
	return stateChangeForm(req, "Deactivate", "The pool will deny all new checkouts.",
		"is inactive", req.Client.DeactivatePool), nil
}

// DeleteForm deletes a pool and ends its leases.
func DeleteForm(req *web.Request) (*ui.Form, error) {
	effect := "The pool will be permanently deleted, and all its leases will end."
	// Watch is set for a monitored pool. An error is ignored here, because the form's preview reports it.
	if pool, err := poolInPath(req); err == nil && pool.Watch != nil {
		effect = "The pool's settings will be lost, and its jobs will end. " +
			"The pool is recreated if the monitored server reports its feature again."
	}
	form := stateChangeForm(req, "Delete", effect, "was deleted",
		func(ctx context.Context, name string) (*client.Answer[apiv1.PoolChange], error) {
			const force = true // even if seats are in use
			return req.Client.DeletePool(ctx, name, force)
		})
	form.SuccessURL = "/pools"
	return form, nil
}
