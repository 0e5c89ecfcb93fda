package run

import (
	"errors"
	"os/exec"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/signed"
)

// rewriteLegacyArgs keeps `licet run POOL -- PRODUCT PROGRAM` working, which an earlier release accepted. That
// form looks like `licet run PRODUCT -- PROGRAM ARGUMENT`. If both could be meant, the function asks the cluster
// whether such a pool has such a product, and if so removes the placeholder for the omitted pool from s.Args.
func rewriteLegacyArgs(s *command.Session) error {
	// licet-seat never had that form, and must start a borrowed seat without the network.
	if s.Program.Desktop {
		return nil
	}
	// The old form arrives in s.Args as the placeholder, POOL, PRODUCT and PROGRAM.
	const oldFormArgs = 4
	if s.Args[0] != command.OmittedArg || len(s.Args) < oldFormArgs {
		return nil
	}
	pool, product, program := s.Args[1], s.Args[2], s.Args[3]
	if signed.CheckName("POOL", pool) != nil || signed.CheckName("PRODUCT", product) != nil || !isExecutable(program) {
		return nil
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	answer, err := readPoolLocallyFirst(s, c, pool)
	if code := client.CodeOf(err); code == client.CodeUnreachable || code == client.CodeUntrusted {
		return seatrequest.ForEndUser(err)
	}
	// After any other error, such as an unknown pool, the arguments are taken to have the current form.
	if err == nil && fitsOnlyOldForm(answer.Value.Definition, pool, product) {
		s.Args = s.Args[1:]
	}
	return nil
}

// readPoolLocallyFirst reads a pool from one node's local state, so that a job at an isolated site doesn't wait for
// the other nodes. The local state may lack a new pool, so "not found" is confirmed with an up-to-date read.
func readPoolLocallyFirst(s *command.Session, c *client.Client, pool string) (*client.Answer[apiv1.Pool], error) {
	answer, err := c.Pool(s.Ctx(), pool, client.Stale())
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodePoolNotFound {
		node, _ := c.At(e.Meta.Endpoint) // the endpoint is valid, because it has just responded
		return node.Pool(s.Ctx(), pool, client.FailIfIsolated())
	}
	return answer, err
}

// fitsOnlyOldForm reports whether the words on both sides of the dashes mean POOL -- PRODUCT, and can't also mean
// PRODUCT -- PROGRAM. Both forms fit `licet run cad -- cad test` if a pool, its product and a program are named cad.
func fitsOnlyOldForm(pool apiv1.PoolDefinition, beforeDashes, afterDashes string) bool {
	if _, fitsOldForm := pool.Products[afterDashes]; !fitsOldForm {
		return false
	}
	_, startsWithProduct := pool.Products[beforeDashes]
	fitsCurrentForm := startsWithProduct && isExecutable(afterDashes)
	return !fitsCurrentForm
}

func isExecutable(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}
