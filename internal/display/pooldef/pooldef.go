// Package pooldef creates pools that are ready for use. The command line and the console share it,
// so that their pools have the same defaults.
package pooldef

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
)

// QueueLimit is how many requests can wait in a new pool.
const QueueLimit = 1000

// Defaults returns the settings of a new pool that differ from the API's defaults: a queue, and a
// partition grace period (RideOut) if the cluster has several sites.
func Defaults(ctx context.Context, c *client.Client) (apiv1.PoolDefinition, error) {
	pool := apiv1.PoolDefinition{QueueLimit: QueueLimit}
	severalSites, err := hasSeveralSites(ctx, c)
	if err != nil || !severalSites {
		return pool, err
	}
	status, err := c.Status(ctx)
	if err == nil && noun.SupportsPartitionGrace(status.Value) {
		pool.RideOut = noun.DefaultPartitionGrace
	}
	return pool, err
}

func hasSeveralSites(ctx context.Context, c *client.Client) (bool, error) {
	members, err := c.Members(ctx)
	if client.CodeOf(err) == apiv1.CodeForbidden {
		// A site's operator is not allowed to list the members, so assume that there are several sites.
		return true, nil
	}
	if err != nil {
		return false, err
	}
	return len(noun.Sites(members.Value.Members)) > 1, nil
}

// Create creates a pool and activates it. That takes two requests, and both can be repeated.
func Create(
	ctx context.Context,
	c *client.Client,
	pool apiv1.PoolDefinition,
) (*client.Answer[apiv1.PoolChange], error) {
	answer, err := c.CreatePool(ctx, pool)
	if err != nil || answer.Value.Pool.State != apiv1.PoolStateInactive {
		return answer, err
	}
	if answer.DryRun {
		// A dry run has created no pool to activate, so report the state that the pool would have.
		answer.Value.Pool.State = apiv1.PoolStateActive
	} else {
		// The creation has used the caller's request id, so the activation needs a new one.
		active, err := c.ActivatePool(client.WithRequestID(ctx, rand.Text()), pool.Name)
		if err != nil {
			return nil, explainNotActivated(pool.Name, err)
		}
		answer.Value.Pool = active.Value.Pool
	}
	// Raw is the response as JSON, which must show the new state too.
	answer.Raw, err = json.Marshal(answer.Value)
	return answer, err
}

// explainNotActivated rewrites the error of a failed activation. It clears the request id, so that the user isn't told
// to repeat the whole command with that id, and the raw response, which has the old text.
func explainNotActivated(pool string, err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok {
		e.Detail = "Pool " + pool + " was created, but may not be active yet. " + e.Detail
		e.Next = "Activate it in the console, or with `licet pool activate " + pool + "`."
		e.RequestID = ""
		e.Raw = nil
	}
	return err
}
