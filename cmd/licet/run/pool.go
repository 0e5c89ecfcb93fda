package run

import (
	"context"
	"errors"
	"os/exec"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/signed"
)

// findPoolBeforeDashes keeps `licet run POOL -- PRODUCT PROGRAM` working, which b008f8e accepted. It
// looks like `licet run PRODUCT -- PROGRAM ARGUMENT`, so the cluster is asked if both could be meant.
func findPoolBeforeDashes(s *command.Session) error {
	// licet-seat never had that form, and must start a borrowed seat without the network.
	if s.Program.Desktop || s.Args[0] != command.Omitted || len(s.Args) < 4 {
		return nil
	}
	pool, product, program := s.Args[1], s.Args[2], s.Args[3]
	if signed.CheckName("POOL", pool) != nil || signed.CheckName("PRODUCT", product) != nil || !runnable(program) {
		return nil
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	a, err := lookUpPool(s.Ctx(), c, pool)
	switch code := client.CodeOf(err); {
	case code == client.CodeUnreachable, code == client.CodeUntrusted:
		return seatrequest.ForEndUser(err)
	case err == nil:
		_, has := a.Value.Definition.Products[product]
		// In `licet run cad -- cad test`, pool, product and program may all have one name.
		_, isProduct := a.Value.Definition.Products[pool]
		if has && (!isProduct || !runnable(product)) {
			s.Args = s.Args[1:]
		}
	}
	return nil
}

// lookUpPool reads a pool at the first node that responds. If that node is isolated, its last known state will do, so
// that a job which can start there doesn't wait for the other sites.
func lookUpPool(ctx context.Context, c *client.Client, pool string) (*client.Answer[apiv1.Pool], error) {
	known, err := c.Pool(ctx, pool, client.Stale())
	var endpoint string
	if e, failed := errors.AsType[*client.Error](err); failed {
		endpoint = e.Meta.Endpoint
	} else if err == nil {
		endpoint = known.Endpoint
	}
	if node, invalid := c.At(endpoint); invalid == nil {
		if current, err := node.Pool(ctx, pool, client.FailIfIsolated()); err == nil {
			return current, nil
		}
	}
	return known, err
}

func runnable(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}
