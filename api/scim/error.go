package scim

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
)

// Error is an error that this package detected itself. Either Refusal or Code is set.
type Error struct {
	// Refusal is what the state machine would have answered.
	Refusal *fsmpb.Refusal
	Code    apiv1.Code
	// Detail is a sentence for the client.
	Detail string
	// Next tells the client what to do, if the code has no default advice.
	Next string
	// Type is SCIM's keyword for a malformed request (RFC 7644, section 3.12).
	Type string
	// Cause is for the log only.
	Cause error
}

func (e *Error) Error() string {
	if e.Refusal != nil {
		return e.Refusal.Code + ": " + refusals.Detail(e.Refusal)
	}
	return string(e.Code) + ": " + e.Detail
}

// CodedError is an error from [Cluster] that carries a problem code.
type CodedError interface {
	error
	ProblemCode() apiv1.Code
}

// hasCode reports whether a command was refused with this code.
func hasCode(err error, code apiv1.Code) bool {
	var coded CodedError
	return errors.As(err, &coded) && coded.ProblemCode() == code
}

func malformedError(scimType, format string, args ...any) error {
	return &Error{
		Code:   apiv1.CodeBadRequest,
		Type:   scimType,
		Detail: "The request is malformed: " + fmt.Sprintf(format, args...) + ".",
	}
}

// newRefusal returns a refusal about an account or area of an instance. fact is "account" or "area".
func newRefusal(code refusals.Code, serial uint64, fact, name string) error {
	return &Error{Refusal: &fsmpb.Refusal{Code: string(code), Facts: []*fsmpb.Fact{
		{Name: "serial", Value: &fsmpb.Fact_Number{Number: int64(serial)}}, //nolint:gosec // G115: below 2^53
		{Name: fact, Value: &fsmpb.Fact_Text{Text: name}},
	}}}
}

// scimTypeByCode gives the SCIM keyword for problems from package api or the state machine.
var scimTypeByCode = map[apiv1.Code]string{apiv1.CodeBadRequest: "invalidSyntax", apiv1.CodeAccountExists: "uniqueness"}

// ErrorBody wraps a problem in SCIM's format for errors. scimType is the Type of its [Error], or
// empty.
func ErrorBody(p apiv1.Problem, scimType string) apiv1.ScimError {
	return apiv1.ScimError{
		Schemas:  []string{errorSchema},
		Status:   strconv.Itoa(p.Status),
		ScimType: cmp.Or(scimType, scimTypeByCode[p.Code]),
		Detail:   strings.TrimSpace(p.Detail + " " + p.Next),
		Problem:  p,
	}
}
