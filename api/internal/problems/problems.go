// Package problems defines the errors that API clients receive. A problem (RFC 9457) has a stable code, a sentence
// that explains it, and advice on what to do next.
package problems

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
)

// Problem is an error in the form that clients receive.
type Problem struct {
	Code apiv1.Code
	// Detail says what happened, and Next what to do about it.
	Detail, Next string
	// Hint is the part of Detail that says what is wrong with malformed input, or "".
	Hint string
	// Facts has the details in a form for programs. Rows lists the rejected rows of an import.
	Facts map[string]apiv1.Fact
	Rows  []apiv1.RejectedRow
	// RetryAfter is sent with the statuses 429 and 503, as at least one second.
	RetryAfter time.Duration
	// AuthChallenge is the value of the WWW-Authenticate header.
	AuthChallenge string
	// SCIMType is the Type of a scim.Error.
	SCIMType string
	// Cause is for the log only.
	Cause error
	// refusal is nil unless the problem comes from the state machine.
	refusal *fsmpb.Refusal
}

func (p *Problem) Error() string { return string(p.Code) + ": " + p.Detail }

// ProblemCode implements scim.Coded.
func (p *Problem) ProblemCode() apiv1.Code { return p.Code }

func (p *Problem) Unwrap() error { return p.Cause }

// Newf returns a problem with a formatted explanation and the code's default advice.
func Newf(code apiv1.Code, format string, args ...any) *Problem {
	return &Problem{Code: code, Detail: fmt.Sprintf(format, args...), Next: DefaultAdvice[code]}
}

// WithFact adds a fact.
func (p *Problem) WithFact(name string, f apiv1.Fact) *Problem {
	if p.Facts == nil {
		p.Facts = make(map[string]apiv1.Fact)
	}
	p.Facts[name] = f
	return p
}

// WithNext replaces the advice.
func (p *Problem) WithNext(next string) *Problem {
	p.Next = next
	return p
}

// AdviseWithoutQueue replaces the advice to wait in the queue. Advice that the node has given itself stays.
func (p *Problem) AdviseWithoutQueue() {
	if p.refusal != nil && p.Next == refusals.Next(p.refusal) {
		p.Next = refusals.NextWithoutQueue(p.refusal)
	}
}

// ForPrivateBuyer returns a copy that speaks of the buyer's license, and not of its contract and pool, which is named
// after the contract. The facts still have both names.
func (p *Problem) ForPrivateBuyer() *Problem {
	words := []string{
		"the contract", "the license", "its contract", "its license", "your company's licenses", "your license",
		"an operator", "the vendor", "your license administrator", "the vendor",
		" No other pool can grant the request either.", "", "in any pool that you can use", "part of your license",
	}
	for fact, capitalised := range map[string]string{"contract": "Contract ", "pool": "Pool "} {
		if value, ok := p.Facts[fact]; ok {
			name := value.String()
			words = append(words, capitalised+name, "Your license", fact+" "+name, "your license")
		}
	}
	replacer := strings.NewReplacer(words...)
	out := *p
	out.Detail, out.Next = replacer.Replace(p.Detail), replacer.Replace(p.Next)
	return &out
}

// advisedReads has the commands that advice offers for looking something up, and the rights that they need.
var advisedReads = []struct {
	command string
	right   roles.Right
}{
	{"licet pool list", roles.MayList},
	{"licet pool show", roles.MayReadPool},
	{"licet instance list", roles.MayList},
	{"licet lease list", roles.MayListSeats},
	{"licet queue list", roles.MayReadUse},
	{"licet contract list", roles.MayReadContracts},
	{"licet contract show", roles.MayReadContracts},
	{"licet group list", roles.MayReadGroups},
	{"licet audit list", roles.MayRead},
	{"licet audit show", roles.MayRead},
}

// ForRole returns a copy that says whom to ask, if the advice names a command that the caller may not run.
func (p *Problem) ForRole(caller roles.Principal) *Problem {
	for _, read := range advisedReads {
		if caller.Role != "" && strings.Contains(p.Next, "`"+read.command) && caller.DenialReason(read.right) != "" {
			out := *p
			out.Next += " Your role may not run `" + read.command + "`, so ask an operator."
			return &out
		}
	}
	return p
}

// WithCause adds an error for the log.
func (p *Problem) WithCause(err error) *Problem {
	p.Cause = err
	return p
}

// Status returns the HTTP status. An unknown code from a newer node gets 409, like other refusals by a rule.
func (p *Problem) Status() int {
	return cmp.Or(StatusOf(p.Code), http.StatusConflict)
}

// FromRefusal converts a refusal of the state machine to a problem.
func FromRefusal(r *fsmpb.Refusal) *Problem {
	p := &Problem{
		Code: apiv1.Code(r.Code), Detail: refusals.Detail(r), Next: refusals.Next(r), Hint: r.Hint, refusal: r,
	}
	for _, f := range r.Facts {
		if n, ok := f.Value.(*fsmpb.Fact_Number); ok {
			p = p.WithFact(f.Name, apiv1.Number(n.Number))
		} else {
			p = p.WithFact(f.Name, apiv1.Text(f.GetText()))
		}
	}
	return p
}

// From converts any error to a problem. An unexpected one becomes an internal error, whose text goes only to the log.
func From(err error) *Problem {
	if p, ok := errors.AsType[*Problem](err); ok {
		return p
	}
	if nodeErr, ok := errors.AsType[NodeError](err); ok {
		p := &Problem{
			Code:       apiv1.Code(nodeErr.Code()),
			Detail:     Sentence(nodeErr.Error()),
			Next:       nodeErr.Next(),
			RetryAfter: nodeErr.RetryAfter(),
			Cause:      err,
		}
		// These facts let clients tell a network partition from a leader election and from a slow node.
		if site, duration := isolationOf(err); duration > 0 {
			seconds := int64(duration / time.Second)
			return p.WithFact("site", apiv1.Text(site)).WithFact("alone_seconds", apiv1.Number(seconds))
		}
		if slow, ok := nodeErr.(interface{ SlowCause() string }); ok && slow.SlowCause() != "" {
			return p.WithFact("slow", apiv1.Text(slow.SlowCause()))
		}
		return p
	}
	if isContextError(err) {
		return Newf(apiv1.CodeTimeout, "The request timed out. Nothing was changed.").WithCause(err)
	}
	return Internal().WithCause(err)
}

func isContextError(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}

// Internal returns the problem for a bug.
func Internal() *Problem {
	return Newf(apiv1.CodeInternal, "The node had an internal error. Its log has the details under this request id.")
}

// Sentence capitalises an error's text and ends it with a full stop.
func Sentence(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + strings.TrimSuffix(text[size:], ".") + "."
}

// Body returns the problem in the format of RFC 9457.
func (p *Problem) Body(requestID string) apiv1.Problem {
	return apiv1.Problem{
		Type:      "urn:licet:problem:" + string(p.Code),
		Title:     strings.TrimSuffix(Sentence(strings.ReplaceAll(string(p.Code), "_", " ")), "."),
		Status:    p.Status(),
		Detail:    p.Detail,
		Code:      p.Code,
		RequestID: requestID,
		Next:      p.Next,
		Facts:     p.Facts,
		Rows:      p.Rows,
	}
}

// Values of the WWW-Authenticate header (RFC 6750, section 3).
const (
	ChallengeNoToken = `Bearer realm="licet"` //nolint:gosec // G101: a challenge is no credential
	ChallengeInvalid = `Bearer realm="licet", error="invalid_token"`
	ChallengeScope   = `Bearer realm="licet", error="insufficient_scope"`
)

// Unauthorized returns the problem for a caller who could not be authenticated. The message must not quote the token.
func Unauthorized(challenge, format string, args ...any) *Problem {
	p := Newf(apiv1.CodeUnauthorized, format, args...)
	p.AuthChallenge = challenge
	return p
}

// Forbidden returns the problem for an authenticated caller who may not do what they asked for.
func Forbidden(p roles.Principal, reason string) *Problem {
	out := FromRefusal(roles.Forbid(p, reason))
	out.AuthChallenge = ChallengeScope
	if p.Scope.Customer != "" {
		out.Next = "Check the name or number: you get the same error whether the object doesn't exist or belongs to " +
			"another customer. Run `licet token self` to see what this token may do."
	}
	return out
}

// WithChallenge returns the problem for an error about an OpenID Connect token.
func WithChallenge(err error) *Problem {
	p := From(err)
	switch p.Code {
	case apiv1.CodeUnauthorized:
		p.AuthChallenge = ChallengeInvalid
	case apiv1.CodeForbidden:
		p.AuthChallenge = ChallengeScope
	}
	return p
}

// StatusByCode has the HTTP statuses of the API's and the node's codes. refusals.Status covers those of the rules.
var StatusByCode = map[apiv1.Code]int{
	apiv1.CodeBadRequest:           http.StatusBadRequest,
	apiv1.CodeUnauthorized:         http.StatusUnauthorized,
	apiv1.CodeRouteNotFound:        http.StatusNotFound,
	apiv1.CodeMethodNotAllowed:     http.StatusMethodNotAllowed,
	apiv1.CodeBodyTooLarge:         http.StatusRequestEntityTooLarge,
	apiv1.CodeUnsupportedMediaType: http.StatusUnsupportedMediaType,
	apiv1.CodeInternal:             http.StatusInternalServerError,
	apiv1.CodeRateLimited:          http.StatusTooManyRequests,

	apiv1.CodeNoLeader:           http.StatusServiceUnavailable,
	apiv1.CodeOverloaded:         http.StatusServiceUnavailable,
	apiv1.CodeClockSkew:          http.StatusServiceUnavailable,
	apiv1.CodeNotReady:           http.StatusServiceUnavailable,
	apiv1.CodeShuttingDown:       http.StatusServiceUnavailable,
	apiv1.CodeOutcomeUnknown:     http.StatusGatewayTimeout,
	apiv1.CodeIndexTimeout:       http.StatusGatewayTimeout,
	apiv1.CodeTimeout:            http.StatusGatewayTimeout,
	apiv1.CodeMemberNotFound:     http.StatusNotFound,
	apiv1.CodeMemberRefused:      http.StatusConflict,
	apiv1.CodeGossipPlain:        http.StatusConflict,
	apiv1.CodeRotationIncomplete: http.StatusConflict,
	apiv1.CodeUnsupported:        http.StatusNotImplemented,
	apiv1.CodeLeaderOnly:         http.StatusConflict,
	apiv1.CodeWrongCluster:       http.StatusConflict,
	apiv1.CodeSeatsAtRisk:        http.StatusConflict,
	apiv1.CodeBackupInvalid:      http.StatusUnprocessableEntity,
	apiv1.CodeStorageFailed:      http.StatusServiceUnavailable,

	apiv1.CodeAuditRowNotFound: http.StatusNotFound,
	apiv1.CodeCustomerExists:   http.StatusConflict,
	apiv1.CodeSiteAnswers:      http.StatusConflict,
	apiv1.CodeNotUndoable:      http.StatusConflict,
	apiv1.CodeHistoryAtRisk:    http.StatusConflict,
	apiv1.CodeProfilingOff:     http.StatusNotFound,
}

// DefaultAdvice holds the default advice for this package's own problem codes.
var DefaultAdvice = map[apiv1.Code]string{
	apiv1.CodeBadRequest: "Correct the value that the message names; `licet help` or the API reference says " +
		"what is allowed.",
	apiv1.CodeUnauthorized: "Send a token as `Authorization: Bearer TOKEN`; an operator can create one with " +
		"`licet token create`.",
	apiv1.CodeRouteNotFound: "Check the address, and that the node is not older than the client; " +
		"/v1/openapi.yaml lists the paths.",
	apiv1.CodeMethodNotAllowed: "Use one of the methods in the Allow header.",
	apiv1.CodeBodyTooLarge:     "Send less at once. Add a group's members in steps, and stage named users in parts.",
	apiv1.CodeUnsupportedMediaType: "Send JSON with `Content-Type: application/json`, or `text/csv` where the API " +
		"reference says so.",
	apiv1.CodeInternal: "Look for the request id in the node's log. If this was a write, send it again with the " +
		"same Idempotency-Key to learn its outcome.",
	apiv1.CodeNotInitialised: "Wait until the nodes have found each other; `licet status` shows which nodes " +
		"are missing.",
	apiv1.CodeAuditRowNotFound: "Try the other nodes. Each node keeps older audit entries in its own files, up " +
		"to the size set in audit.total_bytes.",
	apiv1.CodeNotUndoable:  "Change the pool's settings by hand.",
	apiv1.CodeProfilingOff: "Set `http.profiling: true` in the node's configuration and restart it.",
	apiv1.CodeHistoryAtRisk: "Export what you still need. Then confirm with `licet settings set --delete-history`, " +
		"`licet apply --delete-history`, or `delete_history` in the API.",
	apiv1.CodeSiteAnswers: "A node that can reach the leader automatically frees the seats of programs that " +
		"have exited. To end a single lease, run `licet lease revoke`.",
	apiv1.CodeCustomerExists: "If they are the same company, run `licet customer add` with --existing (`existing` " +
		"in the API). If not, sign the contract with a different customer name, such as one that includes a " +
		"customer number.",
	apiv1.CodeNotReady:       "Use another node, or try again soon.",
	apiv1.CodeTimeout:        "Try again with a longer timeout, or use another node.",
	apiv1.CodeOutcomeUnknown: "Send the request again with the same Idempotency-Key to learn its outcome.",
}

// StatusOf returns a code's HTTP status, or 0 if this version doesn't know the code.
func StatusOf(code apiv1.Code) int {
	return cmp.Or(StatusByCode[code], refusals.Status(refusals.Code(code)))
}

// NodeError is an error of the cluster node that is shown to API clients. Its text says what happened, with
// numbers, and contains no secrets.
type NodeError interface {
	error
	// Code returns one of the problem codes in the OpenAPI document.
	Code() string
	// Next tells the client what to do about the error.
	Next() string
	// RetryAfter returns how long to wait before a retry. 0 leaves it to the caller.
	RetryAfter() time.Duration
}

// AsUnknownOutcome turns the timeout or cancellation of a write into an outcome_unknown problem
// (rule E2). It returns other errors unchanged.
func AsUnknownOutcome(err error, next string) error {
	if _, isNodeError := errors.AsType[NodeError](err); isNodeError || !isContextError(err) {
		return err
	}
	return Newf(apiv1.CodeOutcomeUnknown, "The request timed out before its outcome was known.").
		WithNext(next).WithCause(err)
}

// NotInitialised returns the problem for a request that arrives before the node has applied any of the log.
func NotInitialised() *Problem {
	return Newf(apiv1.CodeNotInitialised, "This node has not loaded the cluster's data yet, which needs a quorum.")
}

// IsDecision reports whether an error refuses the caller or their request, as a rule, a missing right or a quota does.
// Everything else is trouble of the servers, including a failure of a newer node that this version has no code for.
func IsDecision(err error) bool {
	p := From(err)
	isUnknownFailure := p.refusal == nil && StatusOf(p.Code) == 0
	return p.Status() < http.StatusInternalServerError && !isUnknownFailure
}

// IsIsolated reports whether a request was not sent to any leader, because the node knows that it is isolated.
func IsIsolated(err error) bool {
	_, duration := isolationOf(err)
	return duration > 0 && From(err).Code == apiv1.CodeNoLeader
}

// isolationOf returns for how long the node has been isolated, or 0 if the error has another reason.
func isolationOf(err error) (site string, duration time.Duration) {
	type isolation interface {
		error
		Alone() (site string, duration time.Duration)
	}
	if isolated, ok := errors.AsType[isolation](err); ok {
		return isolated.Alone()
	}
	return "", 0
}
