package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/desktop"
	"github.com/licet/licet/internal/humanize"
)

// Exit codes. Scripts rely on them; docs/reference/cli.md and `licet help exit-codes` list them.
const (
	ExitOK             = 0
	ExitInternal       = 1
	ExitUsage          = 2
	ExitRefused        = 3
	ExitNotFound       = 4
	ExitOutcomeUnknown = 5
	ExitUnreachable    = 6
	ExitQueued         = 7
	ExitNotMember      = 8
	ExitSeatLost       = 9
	ExitIncomplete     = 10
	// Shells use the same two codes.
	ExitNotExecutable = 126
	ExitNoProgram     = 127
)

// ExitCodesHelp explains the exit codes.
const ExitCodesHelp = `Exit codes:
  0  success
  1  an error in licet, on this machine or on a node, or the nodes disagree with each other
  2  invalid usage: flags, arguments, input files, configuration, or a missing or invalid token
  3  denied or rejected by a rule, or a document, key or token is not genuine or has expired
  4  not found, or removed
  5  outcome unknown: the request may have been applied. Retry it with the --request-id from the message
  6  unreachable: a timeout, no leader, an overloaded or unready cluster, or too many requests. Nothing was changed
  7  queued: you have a ticket, but no seats yet (licet checkout)
  8  licet server: the node was removed from its cluster or has left it. Do not start it again with this data
  9  licet run: the seat was lost, and licet stopped the program
  10  licet pool from-flexnet: finished, but licet has no equivalent for parts of the file
  126  licet run: the program can't be executed
  127  licet run: the program was not found
  128+N  licet run: the program was terminated by signal N. Once the program has started, all other codes are its own
`

// Failure is an error with an exit code.
type Failure struct {
	Exit int
	// Code is the error code in JSON output, Detail is the message, and Next tells the user what to do.
	Code, Detail, Next string
	Cause              error
}

func (f *Failure) Error() string { return f.Detail }

func (f *Failure) Unwrap() error { return f.Cause }

// Failf returns an error with an exit code. next tells the user what to do.
func Failf(exit int, next, format string, args ...any) error {
	errorCodes := map[int]string{
		ExitUsage:       "usage",
		ExitRefused:     "refused",
		ExitNotFound:    "not_found",
		ExitUnreachable: "unreachable",
		ExitQueued:      "queued",
		ExitIncomplete:  "not_all",
	}
	errorCode := errorCodes[exit]
	if errorCode == "" {
		errorCode = "internal"
	}
	return &Failure{Exit: exit, Code: errorCode, Detail: fmt.Sprintf(format, args...), Next: next}
}

// exitCode maps an error of the API or the client to an exit code.
func exitCode(e *client.Error) int {
	switch e.Code {
	case apiv1.CodeOutcomeUnknown:
		return ExitOutcomeUnknown
	case client.CodeUnreachable, client.CodeUntrusted, client.CodeBadAnswer, apiv1.CodeTimeout, apiv1.CodeIndexTimeout:
		return ExitUnreachable
	case apiv1.CodeBadRequest,
		apiv1.CodeInvalid,
		apiv1.CodeUnauthorized,
		client.CodeKeyMistyped,
		apiv1.CodeBodyTooLarge,
		apiv1.CodeUnsupportedMediaType:
		return ExitUsage
	case desktop.CodeNotBorrowed:
		return ExitNotFound
	case apiv1.CodeRouteNotFound, apiv1.CodeMethodNotAllowed, apiv1.CodeInternal, apiv1.CodeUnsupported:
		return ExitInternal
	}
	switch {
	case e.Status == http.StatusNotFound, e.Status == http.StatusGone:
		return ExitNotFound
	case e.Status == http.StatusServiceUnavailable,
		e.Status == http.StatusTooManyRequests,
		e.Status == http.StatusGatewayTimeout:
		return ExitUnreachable
	case e.Status >= http.StatusBadRequest && e.Status < http.StatusInternalServerError:
		return ExitRefused
	}
	return ExitInternal
}

const adviceOnToken = "Run `licet login`, or set --token-file or LICET_TOKEN_FILE to a file with a valid token. " +
	"Operators create tokens with `licet token create`."

// AsFailure turns any error into a Failure, and into the JSON that reports it.
func AsFailure(err error) (*Failure, []byte) {
	var failure *Failure
	if errors.As(err, &failure) {
		return failure, failure.json()
	}
	var clientErr *client.Error
	if errors.As(err, &clientErr) {
		failure := &Failure{
			Exit:   exitCode(clientErr),
			Code:   string(clientErr.Code),
			Detail: clientErr.Detail,
			Next:   clientErr.Next,
		}
		switch {
		case clientErr.Code == apiv1.CodeOutcomeUnknown && clientErr.RequestID != "":
			failure.Next = "Run the same command again with --request-id " + clientErr.RequestID + retryFlags(err) +
				". The cluster applies it only once."
		case clientErr.Code == apiv1.CodeUnauthorized && !strings.HasPrefix(clientErr.Detail, "The license key"):
			// A rejected license key has the same code as a rejected token, but keeps the node's own advice.
			failure.Next = adviceOnToken
		}
		return failure, clientErr.JSON()
	}
	failure = &Failure{Exit: ExitInternal, Code: "internal", Detail: err.Error()}
	return failure, failure.json()
}

// RetryFlagsError wraps the error of a request whose outcome is unknown. Flags are the flags that the user must add,
// besides --request-id, to retry the same request.
type RetryFlagsError struct {
	Err   error
	Flags string
}

func (r RetryFlagsError) Error() string { return r.Err.Error() }

func (r RetryFlagsError) Unwrap() error { return r.Err }

func retryFlags(err error) string {
	var r RetryFlagsError
	if errors.As(err, &r) {
		return " " + r.Flags
	}
	return ""
}

// AsUsageError wraps an error as invalid usage or configuration (exit status 2).
func AsUsageError(err error) error {
	return &Failure{Exit: ExitUsage, Code: "usage", Detail: err.Error(), Cause: err}
}

// json encodes the failure in the same form as an error of the API.
func (f *Failure) json() []byte {
	text, err := json.Marshal(apiv1.Problem{
		Type:   "urn:licet:problem:" + f.Code,
		Title:  strings.ToUpper(f.Code[:1]) + strings.ReplaceAll(f.Code[1:], "_", " "),
		Code:   apiv1.Code(f.Code),
		Detail: f.Detail,
		Next:   f.Next,
	})
	if err != nil {
		return []byte(`{"code":"internal"}`)
	}
	return text
}

// PrintError prints an error and its next step to w, and returns the exit code.
func PrintError(err error, asJSON, coloured bool, w io.Writer) int {
	f, text := AsFailure(err)
	if asJSON {
		fmt.Fprintf(Escaped(w), "%s\n", strings.TrimSpace(string(text)))
		return f.Exit
	}
	for i, line := range strings.Split(f.Detail, "\n") {
		prefix := "licet: "
		switch {
		case i > 0:
			prefix = "       "
		case coloured:
			prefix = colourise("licet:", red) + " "
		}
		fmt.Fprintln(w, prefix+Sanitise(line))
	}
	if f.Next != "" {
		fmt.Fprintln(w, "next: "+Sanitise(f.Next))
	}
	return f.Exit
}

// ProgramExit passes on the exit code of a program that licet ran. licet prints nothing for it.
type ProgramExit struct{ Code int }

func (e ProgramExit) Error() string { return fmt.Sprintf("the program exited with status %d", e.Code) }

// isReadOnly reports whether the command only displays data. Such commands have --stale (see ReadFlags). Any other
// command may base a change on what it reads, and so must not get outdated data.
func (s *Session) isReadOnly() bool {
	return slices.ContainsFunc(s.Command.Flags, func(f cli.Flag) bool { return f.Names()[0] == "stale" })
}

// mayShowLastKnown reports whether the command may fall back to stale data. It may at a terminal, where the user sees
// a warning with the data's age. A file would lack that warning, and might replace a newer one.
func (s *Session) mayShowLastKnown() bool {
	return s.Interactive() && !s.IsSet("out") && s.Name() != "cluster backup"
}

// readOrLastKnown makes a read that doesn't wait for a network partition to end. At an isolated node, a person gets
// the last known state, and a script gets an error. A node is isolated if it can't reach a quorum (a majority) of the
// cluster.
func readOrLastKnown[T any](
	s *Session, c *client.Client, options []client.ReadOption,
	read func(*client.Client, []client.ReadOption) (*client.Answer[T], error),
) (*client.Answer[T], error) {
	if s.isolatedClient != nil {
		// An earlier read of this command has already fallen back to the last known state.
		return read(s.isolatedClient, append(options, client.Stale()))
	}
	answer, err := read(c, append(options, client.FailIfIsolated()))
	clientErr, failed := errors.AsType[*client.Error](err)
	if !failed || !clientErr.Isolated() {
		return answer, err
	}
	if s.mayShowLastKnown() {
		if switchErr := s.useIsolatedNode(c, clientErr); switchErr == nil {
			return read(s.isolatedClient, append(options, client.Stale()))
		}
	}
	// Add advice to clientErr, which is part of err, and drop the node's original JSON, which lacks that advice.
	clientErr.Next = "Add --stale to get the last known state. " + clientErr.Next
	clientErr.Raw = nil
	return nil, err
}

// useIsolatedNode directs the command's reads to the node that sent the error, and prints the age of its state.
// Finding the age takes an extra request, because reports and errors such as "not found" don't carry it.
func (s *Session) useIsolatedNode(c *client.Client, e *client.Error) error {
	local, err := c.At(e.Meta.Endpoint)
	if err != nil {
		return err
	}
	answer, err := local.Keys(s.Ctx(), client.Stale()) // only the age of the answer is used
	if err != nil {
		return err
	}
	s.isolatedClient = local
	s.Note("site %s can't reach a quorum; this is the last known state, from %s ago",
		e.Facts["site"], humanize.FormatElapsed(answer.Age))
	return nil
}
