package seats

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// These are the kinds of a savedHandle.
const (
	// kindBare is a secret alone, without the number of its lease or ticket.
	kindBare   = ""
	kindLease  = "lease"
	kindTicket = "ticket"
	// kindBorrow is the signed token of a borrowed seat, which is saved as it is so that it can be verified offline.
	kindBorrow = "borrow"
	// kindNone stands for a checkout that has got neither a lease nor a ticket.
	kindNone = "none"
)

// savedHandle is the content of a handle file, or of LICET_HANDLE. `licet checkout --handle-file` writes
// KIND:NUMBER:SECRET, so that later commands need no number. A secret never contains a colon.
type savedHandle struct {
	kind   string
	id     uint64
	secret string
}

// parseHandle decodes a savedHandle. Any text of another form counts as a bare secret.
func parseHandle(content []byte) savedHandle {
	word := text.Word(content)
	if strings.Contains(word, signed.BorrowKind+".") {
		return savedHandle{kind: kindBorrow, secret: word}
	}
	kind, rest, _ := strings.Cut(word, ":")
	number, secret, complete := strings.Cut(rest, ":")
	id, err := strconv.ParseUint(number, 10, 64)
	knownKind := kind == kindLease || kind == kindTicket || kind == kindNone
	if err != nil || !complete || !knownKind {
		return savedHandle{secret: word}
	}
	return savedHandle{kind: kind, id: id, secret: secret}
}

// save writes the handle to the file that --handle-file names.
func (h savedHandle) save(s *command.Session) error {
	content := fmt.Appendf(nil, "%s:%d:%s\n", h.kind, h.id, command.Sanitise(h.secret))
	if h.kind == kindBorrow {
		content = []byte(h.secret + "\n")
	}
	return s.Save(s.String("handle-file"), content, command.SecretMode)
}

// handleFlag returns --handle-file. The handle itself is never an argument, because other users of a machine can
// see arguments.
func handleFlag() cli.Flag {
	return command.StringFlag("handle-file",
		"`FILE` with the secret handle; - reads standard input (or set LICET_HANDLE to the handle)")
}

func hasHandle(s *command.Session) bool {
	return s.IsSet("handle-file") || s.Getenv("LICET_HANDLE") != ""
}

// readHandle reads --handle-file, or else LICET_HANDLE.
func readHandle(s *command.Session) (savedHandle, error) {
	if !s.IsSet("handle-file") {
		handle := parseHandle([]byte(s.Getenv("LICET_HANDLE")))
		if handle == (savedHandle{}) {
			return handle, s.Usagef("--handle-file is missing")
		}
		return handle, nil
	}
	const maxHandleFile = 64 << 10
	content, err := s.ReadFile("--handle-file", s.String("handle-file"), maxHandleFile)
	if err != nil {
		return savedHandle{}, err
	}
	handle := parseHandle(content)
	if handle == (savedHandle{}) {
		return handle, s.Usagef("--handle-file: %s is empty", s.String("handle-file"))
	}
	return handle, nil
}

// readSecret returns the handle as the API takes it.
func readSecret(s *command.Session) (string, error) {
	handle, err := readHandle(s)
	return handle.secret, err
}

// readLease returns the lease that the argument names, or else the one that the handle names. The secret is empty
// if the caller gave no handle.
func readLease(s *command.Session) (lease savedHandle, err error) {
	if len(s.Args) > 0 {
		lease.kind = kindLease
		lease.id, err = s.ParseID("LEASE", s.Args[0])
		if err == nil && hasHandle(s) {
			lease.secret, err = readSecret(s)
		}
		return lease, err
	}
	lease, err = readNumberedHandle(s)
	if err == nil && lease.kind == kindBorrow {
		return lease, s.Usagef("this is a borrowed seat's handle, which only `licet verify` and `licet checkin` take")
	}
	if err == nil && lease.kind != kindLease {
		return lease, command.Failf(command.ExitNotFound, "Check the handle in, and run `licet checkout` again.",
			"%s: the handle has no lease, because its checkout got no seat", s.Name())
	}
	return lease, err
}

// readNumberedHandle reads the handle for a command that got no number as its argument.
func readNumberedHandle(s *command.Session) (savedHandle, error) {
	if !hasHandle(s) {
		return savedHandle{}, s.Usagef("LEASE is missing; pass a lease's number, or --handle-file")
	}
	handle, err := readHandle(s)
	if err == nil && handle.kind == kindBare {
		return handle, command.Usagef("Pass the number from `licet lease list`. "+
			"Next time, check out with --handle-file, and you need no number.",
			"%s: LEASE is missing, and the handle doesn't name its lease", s.Name())
	}
	return handle, err
}

// prepareHandleFile checks the --handle-file of a checkout, and names the request after the CI job. The file stores
// the lease's number and secret (its handle), so that a later step of a CI pipeline can check the seat in. A
// placeholder is written before the request is sent, so that the check-in finds a file even after a denial.
func prepareHandleFile(s *command.Session, request *apiv1.Checkout) error {
	if !s.IsSet("handle-file") {
		return nil
	}
	file := s.String("handle-file")
	switch {
	case file == "" || file == "-":
		return s.Usagef("--handle-file needs the name of a file")
	case filepath.Clean(file) == filepath.Clean(s.String("env-file")):
		return s.Usagef("--handle-file and --env-file must be different files")
	}
	if request.Job == "" && !s.IsSet("borrow-days") {
		request.Job = seatrequest.CIJob(s.Getenv)
	}
	previous := peekHandleFile(s)
	switch {
	case previous.kind == kindBare && !s.Bool("dry-run"):
		// The file is missing or names no lease or ticket, so it can be overwritten.
		return savedHandle{kind: kindNone}.save(s)
	case s.IsSet("request-id"): // a retry with the same id gets the same lease or ticket again
	case previous.kind == kindLease, previous.kind == kindBorrow:
		return checkLeaseEnded(s, previous)
	case previous.kind == kindTicket && !s.Bool("dry-run"):
		// A retried step must not wait behind itself. After an error, the ticket expires by itself.
		_ = release(s, previous)
	}
	return nil
}

// peekHandleFile returns the content of --handle-file if that is a readable regular file, and otherwise the zero
// value, whose kind is kindBare.
func peekHandleFile(s *command.Session) savedHandle {
	file := s.String("handle-file")
	if info, err := os.Stat(file); file == "-" || err != nil || !info.Mode().IsRegular() {
		return savedHandle{}
	}
	handle, _ := readHandle(s) // it is zero after an error
	return handle
}

// checkLeaseEnded fails if the cluster confirms that a lease is active, because nobody could check that lease in once
// its handle file is overwritten. If the cluster doesn't respond, the checkout reports that or waits.
func checkLeaseEnded(s *command.Session, lease savedHandle) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	// A dry run of a check-in tells whether the lease has already ended.
	answer, err := lease.checkIn(client.WithDryRun(s.Ctx()), s, c)
	if err == nil && !answer.Value.Already {
		file := s.String("handle-file")
		return command.Usagef("Run `licet checkin --handle-file "+file+"` first, or choose another file.",
			"%s: %s has the handle of lease %d, which is still active", s.Name(), file, answer.Value.Lease)
	}
	return nil
}

// checkIn ends the lease or returns the borrowed seat that the handle stands for.
func (h savedHandle) checkIn(
	ctx context.Context, s *command.Session, c *client.Client,
) (*client.Answer[apiv1.LeaseEnded], error) {
	if h.kind != kindBorrow {
		return c.Return(ctx, h.id, h.secret)
	}
	token, err := s.ExtractDocument("FILE", h.secret, signed.BorrowKind)
	if err != nil {
		return nil, err
	}
	if token == "" {
		return nil, s.Usagef("FILE is empty")
	}
	return c.ReturnBorrow(ctx, token)
}

// release checks a lease in or cancels a ticket, even if the command was interrupted.
func release(s *command.Session, handle savedHandle) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	ctx := context.WithoutCancel(s.Ctx())
	if handle.kind == kindTicket {
		_, err = c.LeaveQueue(ctx, handle.id, handle.secret)
	} else {
		_, err = c.Return(ctx, handle.id, handle.secret)
	}
	return err
}

func handleOf(s *command.Session, result apiv1.CheckoutDone) savedHandle {
	switch {
	case result.Lease != nil && result.Lease.Borrow:
		proof := result.Lease.Proof + " " + result.Lease.SignedValidity
		return savedHandle{kind: kindBorrow, secret: s.WithProof(proof, result.Lease.Token)}
	case result.Lease != nil:
		return savedHandle{kind: kindLease, id: result.Lease.ID, secret: result.Lease.Handle}
	case result.Ticket != nil:
		return savedHandle{kind: kindTicket, id: result.Ticket.ID, secret: result.Ticket.Handle}
	}
	return savedHandle{}
}

// savePipelineFiles writes the result of a checkout to --handle-file and --env-file, if they are set.
func savePipelineFiles(s *command.Session, answer *client.Answer[apiv1.CheckoutDone]) (err error) {
	if answer.DryRun {
		return nil
	}
	if handle := handleOf(s, answer.Value); s.IsSet("handle-file") && handle.secret != "" {
		err = handle.save(s)
	}
	if lease := answer.Value.Lease; err == nil && s.IsSet("env-file") && lease != nil {
		err = s.Save(s.String("env-file"), exportVariables(*lease), command.PublicMode)
	}
	if err != nil {
		return undoCheckout(s, answer, err)
	}
	return nil
}

// exportVariables returns a script for sh that sets a lease's variables, as `licet run` would.
func exportVariables(lease apiv1.Lease) []byte {
	var script []byte
	for _, variable := range seatrequest.WithLease(nil, "LICET_", lease) {
		// Quote the whole NAME=value, because the name also comes from the cluster and must not run as shell code.
		script = fmt.Appendf(script, "export '%s'\n", strings.ReplaceAll(variable, "'", `'\''`))
	}
	return script
}
