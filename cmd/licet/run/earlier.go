package run

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
)

// rewriteLegacyArgs keeps `licet run POOL -- PRODUCT PROGRAM` working, which an earlier release accepted. That
// form looks like `licet run PRODUCT -- PROGRAM ARGUMENT`. If both could be meant, the function asks the cluster
// whether such a pool has such a product, and if so removes the placeholder for the omitted pool from s.Args.
func rewriteLegacyArgs(s *command.Session) error {
	if !mayHaveOldForm(s) {
		return nil
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	if !s.IsSet("vendor") { // which may choose another connection file
		s.SharedClient = c // so that the checkout needs no second connection
	}
	if _, err := os.Stat(currentFormMark(s, c)); err == nil {
		return nil
	}

	pool, product := s.Args[1], s.Args[2]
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

// mayHaveOldForm reports whether s.Args could be the placeholder, POOL, PRODUCT and PROGRAM. licet-seat never had that
// form, and must start a borrowed seat without the network.
func mayHaveOldForm(s *command.Session) bool {
	return !s.Program.Desktop && s.Args[0] == command.OmittedArg && len(s.Args) >= 4 &&
		signed.CheckName("POOL", s.Args[1]) == nil && signed.CheckName("PRODUCT", s.Args[2]) == nil &&
		isExecutable(s.Args[3])
}

// currentFormMark names the file which says that these arguments have got a seat in the current form. It is "" for a
// user without a home directory.
func currentFormMark(s *command.Session, c *client.Client) string {
	dir := connection.MembersDirectory(s.Getenv)
	if dir == "" {
		return ""
	}
	sum := sha256.Sum256(fmt.Append(nil, c.ConnectionDigest(), s.Args[1:3]))
	return filepath.Join(dir, fmt.Sprintf("run-%x", sum[:12]))
}

// rememberCurrentForm saves the next start of a job the round trips of rewriteLegacyArgs.
func rememberCurrentForm(s *command.Session, c *client.Client) {
	if !mayHaveOldForm(s) {
		return
	}
	path := currentFormMark(s, c)
	if path == "" || os.MkdirAll(filepath.Dir(path), 0o700) != nil {
		return // the next start asks again
	}
	if mark, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600); err == nil {
		_ = mark.Close() // it is empty, so nothing can be lost
	}
}

// fitsOnlyOldForm reports whether the words on both sides of the dashes mean POOL -- PRODUCT, and can't also mean
// PRODUCT -- PROGRAM. Both forms fit `licet run cad -- cad test` if a pool, its product and a program are named cad.
func fitsOnlyOldForm(pool apiv1.PoolDefinition, beforeDashes, afterDashes string) bool {
	_, fitsOldForm := pool.Products[afterDashes]
	_, startsWithProduct := pool.Products[beforeDashes]
	return fitsOldForm && !(startsWithProduct && isExecutable(afterDashes))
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

func isExecutable(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}
