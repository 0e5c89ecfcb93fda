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
)

// Problem is an error in the form that clients receive.
type Problem struct {
	Code apiv1.Code
	// Detail says what happened, and Next what to do about it.
	Detail, Next string
	// Facts has the details in a form for programs. Rows lists the rejected rows of an import.
	Facts      map[string]apiv1.Fact
	Rows       []apiv1.RejectedRow
	RetryAfter time.Duration
	// AuthChallenge is the value of the WWW-Authenticate header.
	AuthChallenge string
	// SCIMType is the Type of a scim.Error.
	SCIMType string
	// Cause is for the log only.
	Cause error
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

// Status returns the HTTP status. An unknown code from a newer node gets 409, like other refusals
// by a rule.
func (p *Problem) Status() int {
	return cmp.Or(StatusOf(p.Code), http.StatusConflict)
}

// FromRefusal converts a refusal of the state machine to a problem.
func FromRefusal(r *fsmpb.Refusal) *Problem {
	p := &Problem{Code: apiv1.Code(r.Code), Detail: refusals.Detail(r), Next: refusals.Next(r)}
	for _, f := range r.Facts {
		if n, ok := f.Value.(*fsmpb.Fact_Number); ok {
			p = p.WithFact(f.Name, apiv1.Number(n.Number))
		} else {
			p = p.WithFact(f.Name, apiv1.Text(f.GetText()))
		}
	}
	return p
}

// From converts any error to a problem. An unexpected error becomes an internal error, and its
// text goes only to the log.
func From(err error) *Problem {
	var p *Problem
	var nodeErr NodeError
	switch {
	case errors.As(err, &p):
		return p
	case errors.As(err, &nodeErr):
		return withIsolation(&Problem{
			Code:       apiv1.Code(nodeErr.Code()),
			Detail:     Sentence(nodeErr.Error()),
			Next:       nodeErr.Next(),
			RetryAfter: nodeErr.RetryAfter(),
			Cause:      err,
		}, err)
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		p = Newf(apiv1.CodeTimeout, "The request timed out. Nothing was changed.")
	default:
		p = Newf(apiv1.CodeInternal,
			"The node had an internal error. Its log has the details under this request id.")
	}
	p.Cause = err
	return p
}

// Sentence capitalises an error's text and ends it with a full stop.
func Sentence(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	return string(unicode.ToUpper(first)) + strings.TrimSuffix(text[size:], ".") + "."
}

// title turns a code into words: pool_changed becomes "Pool changed".
func title(code apiv1.Code) string {
	return strings.TrimSuffix(Sentence(strings.ReplaceAll(string(code), "_", " ")), ".")
}

// Body returns the problem in the format of RFC 9457.
func (p *Problem) Body(requestID string) apiv1.Problem {
	return apiv1.Problem{
		Type:      "urn:licet:problem:" + string(p.Code),
		Title:     title(p.Code),
		Status:    p.Status(),
		Detail:    p.Detail,
		Code:      p.Code,
		RequestID: requestID,
		Next:      p.Next,
		Facts:     p.Facts,
		Rows:      p.Rows,
	}
}
