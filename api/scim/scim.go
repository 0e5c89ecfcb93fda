// Package scim lets a directory provision the accounts in one area of an instance, using SCIM 2.0
// (RFC 7643, RFC 7644).
//
// Package api routes, authenticates and decodes a request, and then calls one of the functions that
// take a [Request]. They reach the node only through [Cluster]. They return either an [*Error] or
// an error from Cluster.
//
// A SCIM user is an account. One request can become several commands, for example to rename an
// account, block it and store its profile. A lack of seats is never an error: the account stays
// blocked until a license is free (rule A11).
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
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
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
	// that implements [Coded].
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
	// Now returns the node's time.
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
