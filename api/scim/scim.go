// Package scim lets directories provision the accounts of one area of an instance, by SCIM 2.0 (RFC 7643, RFC 7644).
//
// Package api routes, authenticates and decodes a request, and then calls one of the functions that take a [Request].
// They reach the node only through [Cluster]. Their errors are an [*Error], or one that Cluster returned.
package scim

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

const (
	// MediaType is that of requests, answers and errors (RFC 7644, section 8.1).
	MediaType = "application/scim+json"
	// AreaPattern is the base URL of a directory, as a pattern of http.ServeMux.
	AreaPattern = prefix + "instances/{serial}/{area}"

	prefix = "/scim/v2/"
)

// The URNs of RFC 7643 and RFC 7644.
const (
	coreSchemas = "urn:ietf:params:scim:schemas:core:2.0:"
	userSchema  = coreSchemas + "User"
	listSchema  = "urn:ietf:params:scim:api:messages:2.0:ListResponse"
	errorSchema = "urn:ietf:params:scim:api:messages:2.0:Error"
)

// loginSchema adds to a user whether they may log in (rule A8).
const loginSchema = "urn:licet:scim:Login"

// Cluster is what one request can ask of the node, with the rights of its sender.
type Cluster interface {
	// Area returns the state, and the instance and area that the path names. It refuses a sender who may not read the instance.
	Area() (v *fsm.View, serial uint64, area string, err error)
	// ViewAt returns this node's state once it has reached an index.
	ViewAt(index uint64) (*fsm.View, error)
	// Decide proposes the request's own command, or tries it in a dry run. A refusal is an error that implements [Coded].
	Decide(body *fsmpb.Body) (*fsmpb.Outcome, error)
	// DecideExtra does the same for a further command, which needs a request id of its own.
	DecideExtra(requestID string, body *fsmpb.Body) (*fsmpb.Outcome, error)
	// StoredName returns the spelling of a name under which the instance has its account.
	StoredName(v *fsm.View, serial uint64, typed string) string
	// Login says whether an account may log in now (rule A8).
	Login(v *fsm.View, a *fsm.Account) *apiv1.Login
	// Now is the node's time.
	Now() time.Time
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

// Response is a success. Body is nil with status 204; Location is set with 201.
type Response struct {
	Status   int
	Location string
	Body     any
}

func ok(body any) *Response { return &Response{Status: http.StatusOK, Body: body} }

// Owns reports whether requests, answers and errors of a path have SCIM's format.
func Owns(path string) bool { return strings.HasPrefix(path, prefix) }

// CleanPath removes the extra slashes that providers send if their base URL was entered with a slash at its end.
func CleanPath(path string) string {
	return strings.TrimSuffix(strings.ReplaceAll(path, "//", "/"), "/")
}

// baseURL is the path that the directory of an area was given.
func baseURL(serial, area string) string { return prefix + "instances/" + serial + "/" + area }
