package command

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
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
	ExitDiffers        = 11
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
  11  licet diff: the cluster differs from the files
  78  replaces 2 if LICET_SUPERVISED is 1, as in licet's systemd units, because a crash also exits with 2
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
	code := cmp.Or(errorCodes[exit], "internal")
	return &Failure{Exit: exit, Code: code, Detail: fmt.Sprintf(format, args...), Next: next}
}

// Usagef returns an error for invalid usage (exit status 2). next tells the user what to do.
func Usagef(next, format string, args ...any) error {
	return Failf(ExitUsage, next, format, args...)
}

// exitCode maps an error of the API or the client to an exit code.
func exitCode(e *client.Error) int {
	switch e.Code {
	case apiv1.CodeOutcomeUnknown:
		return ExitOutcomeUnknown
	case client.CodeUnreachable, client.CodeUntrusted, client.CodeBadAnswer, apiv1.CodeTimeout, apiv1.CodeIndexTimeout,
		desktop.CodeNoConnection:
		return ExitUnreachable
	case apiv1.CodeBadRequest, apiv1.CodeInvalid, apiv1.CodeUnauthorized, client.CodeKeyMistyped,
		apiv1.CodeBodyTooLarge, apiv1.CodeUnsupportedMediaType:
		return ExitUsage
	case desktop.CodeNotBorrowed:
		return ExitNotFound
	case apiv1.CodeRouteNotFound, apiv1.CodeMethodNotAllowed, apiv1.CodeInternal, apiv1.CodeUnsupported:
		return ExitInternal
	}
	switch e.Status {
	case http.StatusNotFound, http.StatusGone:
		return ExitNotFound
	case http.StatusServiceUnavailable, http.StatusTooManyRequests, http.StatusGatewayTimeout:
		return ExitUnreachable
	}
	if e.Status >= http.StatusBadRequest && e.Status < http.StatusInternalServerError {
		return ExitRefused
	}
	return ExitInternal
}

const adviceOnToken = "Run `licet login`, or set --token-file or LICET_TOKEN_FILE to a file with a valid token. " +
	"Operators create tokens with `licet token create`."

// AsFailure turns any error into a Failure, and into the JSON that reports it.
func AsFailure(err error) (*Failure, []byte) {
	if failure, ok := errors.AsType[*Failure](err); ok {
		return failure, failure.json()
	}
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		failure := &Failure{Exit: ExitInternal, Code: "internal", Detail: err.Error()}
		return failure, failure.json()
	}
	failure := &Failure{Exit: exitCode(e), Code: string(e.Code), Detail: e.Detail, Next: e.Next}
	switch {
	case e.Code == apiv1.CodeOutcomeUnknown && e.RequestID != "":
		retry, _ := errors.AsType[RetryFlagsError](err)
		flags := humanize.JoinNonEmpty(" ", "--request-id", e.RequestID, retry.Flags)
		failure.Next = "Run the same command again with " + flags + ". The cluster applies it only once."
	case IsTokenRejected(e):
		failure.Next = adviceOnToken
	}
	return failure, e.JSON()
}

// explainInterruption rewords the error of a request that Ctrl-C has ended. The client takes that for a timeout, and
// would blame the cluster.
func explainInterruption(err error) {
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == client.CodeUnreachable {
		e.Detail, e.Next = "The command was interrupted while it was waiting for a license server.", "Run it again."
	}
}

// IsTokenRejected reports whether a node has rejected the caller's token. A license key has its own advice, so it
// doesn't count.
func IsTokenRejected(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Code == apiv1.CodeUnauthorized && e.Facts["credential"] != apiv1.Text("license_key")
}

// RetryFlagsError wraps the error of a request whose outcome is unknown. Flags are the flags that the user must add,
// besides --request-id, to retry the same request.
type RetryFlagsError struct {
	Err   error
	Flags string
}

func (r RetryFlagsError) Error() string { return r.Err.Error() }

func (r RetryFlagsError) Unwrap() error { return r.Err }

// AsUsageError wraps an error as invalid usage or configuration (exit status 2).
func AsUsageError(err error) error {
	return &Failure{Exit: ExitUsage, Code: "usage", Detail: err.Error(), Cause: err}
}

// json encodes the failure in the same form as an error of the API.
func (f *Failure) json() []byte {
	text, _ := json.Marshal(apiv1.Problem{ // strings can always be encoded
		Type:   "urn:licet:problem:" + f.Code,
		Title:  strings.ToUpper(f.Code[:1]) + strings.ReplaceAll(f.Code[1:], "_", " "),
		Code:   apiv1.Code(f.Code),
		Detail: f.Detail,
		Next:   f.Next,
	})
	return text
}

// PrintError prints an error and its next step to w, which stands for standard error, and returns the exit code.
func (s *Session) PrintError(err error, w io.Writer) int {
	return printError(err, s.JSON(), s.errScreen, w)
}

func printError(err error, asJSON bool, terminal *screen, w io.Writer) int {
	f, text := AsFailure(err)
	if asJSON {
		fmt.Fprintf(Escaped(w), "%s\n", strings.TrimSpace(string(text)))
		return f.Exit
	}
	t, label := terminal.newTypesetter(), "licet: "
	if t != nil {
		t.quoting = f.Exit == ExitUsage
	}
	for line := range strings.SplitSeq(f.Detail, "\n") {
		fmt.Fprintln(w, t.labelled(label, red, Sanitise(line)))
		label = strings.Repeat(" ", len(label))
	}
	if f.Next != "" {
		fmt.Fprintln(w, t.labelled("next: ", "", Sanitise(f.Next)))
	}
	return f.Exit
}

// ProgramExit is an exit code for which licet prints no error, such as that of a program that licet ran.
type ProgramExit struct{ Code int }

func (e ProgramExit) Error() string { return fmt.Sprintf("the program exited with status %d", e.Code) }
