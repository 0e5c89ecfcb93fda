package seats

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/input/text"
)

// A handle is the secret that proves ownership of a lease or a queue ticket. These are the kinds of a savedHandle.
const (
	// kindBare is a secret alone, without the number of its lease or ticket.
	kindBare   = ""
	kindLease  = "lease"
	kindTicket = "ticket"
	// kindNone stands for a checkout that has got neither a lease nor a ticket.
	kindNone = "none"
)

// maxHandleFile is the largest size of a handle file, in bytes.
const maxHandleFile = 4 << 10

// savedHandle is the content of a handle file, or of LICET_HANDLE. `licet checkout --handle-file` writes
// KIND:NUMBER:SECRET, so that later commands need no number. --out writes only the secret, because scripts send that
// file's content to the API. A secret never contains a colon.
type savedHandle struct {
	kind   string
	id     uint64
	secret string
}

// parseHandle decodes a savedHandle. Any text of another form counts as a bare secret.
func parseHandle(content []byte) savedHandle {
	word := text.Word(content)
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
	return s.Save(s.String("handle-file"), content, command.SecretMode)
}

// handleFlag returns --handle-file. The handle itself is never an argument, because other users of a machine can
// see arguments.
func handleFlag() cli.Flag {
	return &cli.StringFlag{
		Name:  "handle-file",
		Usage: "`FILE` with the secret handle; - reads standard input (or set LICET_HANDLE to the handle)",
	}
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
		lease.id, err = readID(s, "LEASE")
		if err == nil && hasHandle(s) {
			lease.secret, err = readSecret(s)
		}
		return lease, err
	}
	lease, err = readNumberedHandle(s)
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
			"Next time, check out with --handle-file instead of --out, and you need no number.",
			"%s: LEASE is missing, and the handle doesn't name its lease", s.Name())
	}
	return handle, err
}

// withHandle adds the handle to a read, if one is given.
func withHandle(s *command.Session, o []client.ReadOption) ([]client.ReadOption, error) {
	if !hasHandle(s) {
		return o, nil
	}
	handle, err := readSecret(s)
	return append(o, client.WithHandle(handle)), err
}
