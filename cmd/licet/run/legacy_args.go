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

// findPoolBeforeDashes keeps `licet run POOL -- PRODUCT PROGRAM` working, which an earlier release accepted. That
// form looks like `licet run PRODUCT -- PROGRAM ARGUMENT`. If both could be meant, the function asks the cluster
// whether such a pool has such a product, and if so removes the placeholder for the omitted pool from s.Args.
func findPoolBeforeDashes(s *command.Session) error {
	// licet-seat never had that form, and must start a borrowed seat without the network.
	if s.Program.Desktop || s.Args[0] != command.OmittedArg || len(s.Args) < 4 {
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
	// Read one node's local state first, so that a job at an isolated site doesn't wait for the other nodes. The local
	// state may lack a new pool, so confirm "not found" with an up-to-date read.
	answer, err := c.Pool(s.Ctx(), pool, client.Stale())
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodePoolNotFound {
		node, _ := c.At(e.Meta.Endpoint) // it has just responded
		answer, err = node.Pool(s.Ctx(), pool, client.FailIfIsolated())
	}
	switch code := client.CodeOf(err); {
	case code == client.CodeUnreachable, code == client.CodeUntrusted:
		return seatrequest.ForEndUser(err)
	case err == nil:
		_, hasProduct := answer.Value.Definition.Products[product]
		// In `licet run cad -- cad test`, pool, product and program may all have one name.
		_, poolIsAlsoProduct := answer.Value.Definition.Products[pool]
		if !hasProduct {
			return nil
		}
		fitsCurrentForm := poolIsAlsoProduct && isExecutable(product)
		if !fitsCurrentForm {
			s.Args = s.Args[1:]
		}
	}
	return nil
}

func isExecutable(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}
