package seats

import (
	"context"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/noun"
)

// createPool has a new pool ride out cuts where there can be any. A file stays the whole truth about its pool,
// because `pool change FILE` would take away what it doesn't name.
func createPool(ctx context.Context, s *command.Session, c *client.Client, d apiv1.PoolDefinition, fromFile bool) (*client.Answer[apiv1.PoolChange], error) {
	open := d.RideOut == 0 && !s.IsSet("ride-out")
	if open && !fromFile {
		cuts, err := hasCuts(s.Ctx(), c)
		if err != nil {
			return nil, err
		}
		if cuts {
			d.RideOut = noun.UsualRideOut
		}
	}
	a, err := c.CreatePool(ctx, d)
	if err != nil || !open || !fromFile || s.JSON() {
		return a, err
	}
	if cuts, _ := hasCuts(s.Ctx(), c); cuts { // the pool exists, whatever the answer
		s.Note("people at a site that is cut off will lose their seats of this pool. To keep them working for four hours, add `ride_out: %d` to the file, and run `licet pool change FILE`", noun.UsualRideOut)
	}
	return a, nil
}

// hasCuts reports whether the cluster has several sites, and can ride out a cut between them.
func hasCuts(ctx context.Context, c *client.Client) (bool, error) {
	switch members, err := c.Members(ctx); {
	case client.CodeOf(err) == apiv1.CodeForbidden:
		// A site's operator may not see the members.
	case err != nil || len(noun.Sites(members.Value.Members)) < 2:
		return false, err
	}
	status, err := c.Status(ctx)
	return err == nil && noun.CanRideOut(status.Value), err
}
