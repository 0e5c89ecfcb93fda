// Package scim lets a directory provision the accounts in one area of an instance, using SCIM 2.0
// (RFC 7643, RFC 7644). It is not a stable API.
//
// Package api routes, authenticates and decodes a request, and then calls one of the functions that
// take a [Request]. They reach the node only through [Cluster]. They return either an [*Error] or
// an error from Cluster.
//
// A SCIM user is an account. One request can become several commands, for example to rename an
// account, block it and store its profile. A lack of seats is never an error: the account stays
// blocked until a license is free (rule A11).
//
// The external id is the provider's permanent id for a person. So a known id with a new name is a
// rename, whereas a known name with a new id is another person.
package scim

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
)

const (
	// MediaType is the media type of SCIM requests, responses and errors (RFC 7644, section 8.1).
	MediaType = "application/scim+json"
	// AreaPattern is a directory's base URL, as an http.ServeMux pattern.
	AreaPattern = pathPrefix + "instances/{serial}/{area}"

	pathPrefix = "/scim/v2/"
)

// The URNs of RFC 7643 and RFC 7644.
const (
	coreSchemas = "urn:ietf:params:scim:schemas:core:2.0:"
	userSchema  = coreSchemas + "User"
	listSchema  = "urn:ietf:params:scim:api:messages:2.0:ListResponse"
	errorSchema = "urn:ietf:params:scim:api:messages:2.0:Error"
)

// loginSchema is licet's schema extension that says whether a user may log in (rule A8).
const loginSchema = "urn:licet:scim:Login"

// Cluster gives one request access to the node, with the caller's rights.
type Cluster interface {
	// LookUpArea returns a view, and the instance and area named in the path. It fails if the caller may
	// not read the instance.
	LookUpArea() (v *fsm.View, serial uint64, area string, err error)
	// ViewAt returns this node's state once it has reached an index.
	ViewAt(index uint64) (*fsm.View, error)
	// RunCommand proposes the request's own command, or tries it in a dry run. A refusal is an error
	// that implements [CodedError].
	RunCommand(body *fsmpb.Body) (*fsmpb.Outcome, error)
	// RunExtraCommand is like RunCommand for an additional command, which needs its own request id.
	RunExtraCommand(requestID string, body *fsmpb.Body) (*fsmpb.Outcome, error)
	// RunPrerequisite is like RunExtraCommand, for a command that later ones depend on. In a dry run, the later
	// ones see its effect.
	RunPrerequisite(requestID string, body *fsmpb.Body) error
	// StoredName returns the spelling under which the instance stores an account's name.
	StoredName(v *fsm.View, serial uint64, typed string) string
	// LoginStatus reports whether an account may log in now (rule A8).
	LoginStatus(v *fsm.View, a *accounts.Account) *apiv1.Login
}

// Request is an authenticated request of a directory.
type Request struct {
	Cluster Cluster
	Context context.Context
	Log     hclog.Logger
	// PathValue returns the value of a wildcard in the route's pattern.
	PathValue func(name string) string
	Query     url.Values
	// Body is decoded JSON, with numbers as json.Number.
	Body map[string]any
	// ID is the request id of a write (rule E1).
	ID     string
	DryRun bool
}

// Response is a successful response. Body is nil with status 204, and Location is set with status
// 201.
type Response struct {
	Status   int
	Location string
	Body     any
}

func okResponse(body any) *Response { return &Response{Status: http.StatusOK, Body: body} }

// IsSCIMPath reports whether a path belongs to SCIM, and so uses SCIM's formats.
func IsSCIMPath(path string) bool { return strings.HasPrefix(path, pathPrefix) }

// CleanPath removes the extra slashes that providers send if their base URL was entered with a
// trailing slash.
func CleanPath(path string) string {
	return strings.TrimSuffix(strings.ReplaceAll(path, "//", "/"), "/")
}

// baseURL returns the base path of an area's SCIM endpoints.
func baseURL(serial, area string) string { return pathPrefix + "instances/" + serial + "/" + area }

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
	coded, ok := errors.AsType[CodedError](err)
	return ok && coded.ProblemCode() == code
}

func malformedError(scimType, format string, args ...any) error {
	return &Error{
		Code:   apiv1.CodeBadRequest,
		Type:   scimType,
		Detail: "The request is invalid: " + fmt.Sprintf(format, args...) + ".",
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

// object is a JSON object.
type object = map[string]any

// lowerKeys returns a copy of an object with its keys in lower case.
func lowerKeys(o object) (object, error) {
	out := make(object, len(o))
	for _, name := range slices.Sorted(maps.Keys(o)) {
		low := plain.Lower(name)
		if _, duplicate := out[low]; duplicate {
			return nil, malformedError("invalidSyntax", "attribute %.80q appears twice", name)
		}
		out[low] = o[name]
	}
	return out, nil
}

// singleValue unwraps the value of a single-valued attribute. Older Entra ID connections send it as
// a list of one object.
func singleValue(value any) any {
	value = onlyItem(value)
	o, _ := value.(object)
	if inner, ok := o["value"]; ok {
		return inner
	}
	return value
}

// onlyItem unwraps a list of one item, and leaves other values as they are.
func onlyItem(value any) any {
	if list, _ := value.([]any); len(list) == 1 {
		return list[0]
	}
	return value
}

// parseBool reads a boolean, which some providers send as a string.
func parseBool(value any) (result, ok bool) {
	switch x := value.(type) {
	case bool:
		return x, true
	case string:
		text := plain.Lower(x)
		return text == "true", text == "true" || text == "false"
	}
	return false, false
}

func typeName(value any) string {
	switch value.(type) {
	case object:
		return "an object"
	case []any:
		return "an array"
	case string:
		return "a string"
	case json.Number:
		return "a number"
	case bool:
		return "a boolean"
	default:
		return "null"
	}
}
