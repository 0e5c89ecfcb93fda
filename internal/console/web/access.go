package web

import (
	"context"
	"errors"
	"net/http"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/input/names"
)

// These values tell redirectToSignIn whether the browser continues to the identity provider by itself.
const (
	signInAutomatically = true
	signInManually      = false
)

// ServeSignedIn identifies the user, and calls serve if they have the right that a route requires. It sends
// users without a valid session to the sign-in page.
func (req *Request) ServeSignedIn(route string, right roles.Right, serve func() (*ui.Page, error)) (*ui.Page, error) {
	req.Route = route
	sess, ok := req.readSession()
	if !ok {
		return req.redirectToSignIn("", signInManually)
	}
	// Set the customer now, so that the error page hides the cluster from a hosted customer even if authenticate fails.
	req.User.Customer = sess.Customer
	err := req.authenticate(req.renewSessionIfDue(sess))
	switch {
	case client.CodeOf(err) == apiv1.CodeUnauthorized && req.isRenewable(sess):
		// Keep the cookie. This may be a background refresh, after which the script reloads the page, and that
		// request needs the cookie to find out that the session can be renewed.
		return req.redirectToSignIn("Your session has ended. Sign in again.", signInAutomatically)
	case client.CodeOf(err) == apiv1.CodeUnauthorized:
		req.deleteCookie(sessionCookie)
		return req.redirectToSignIn("Your token has expired or was revoked. Sign in again.", signInManually)
	case err != nil:
		return nil, err
	case right != "" && !req.HasRight(right):
		return nil, ui.Errorf(http.StatusForbidden, "Your role does not allow this. Ask your license administrator.")
	case req.HTTP.PathValue("id") != "" && req.PathID() == 0:
		return nil, ui.ErrNoPage // the path's id is not a valid number
	}
	return serve()
}

// authenticate creates the API client for a session, and loads its user. Loading the user makes the node catch up with
// the cluster. If the cluster is unavailable, the request continues with the node's own state, and sets NodeIsolated.
func (req *Request) authenticate(sess session) (err error) {
	req.Client, err = client.New(client.Options{
		Endpoints: []string{"http://this-node"}, // a placeholder, because the transport calls the API directly
		Token:     sess.Token,
		HTTPClient: &http.Client{
			Transport: inProcessTransport{api: req.API, remoteAddr: req.HTTP.RemoteAddr, identity: sess.Identity},
		},
	})
	if err != nil {
		return ui.Errorf(http.StatusUnauthorized,
			"This isn't a valid token: it contains spaces or other invalid characters.")
	}
	err = req.loadUser()
	if isClusterUnavailable(err) {
		err = req.loadUser(LocalRead)
		req.NodeIsolated = err == nil
	}
	return err
}

// isClusterUnavailable reports whether a call got no response or a server error, although the node keeps running.
func isClusterUnavailable(err error) bool {
	apiErr, ok := errors.AsType[*client.Error](err)
	if !ok || apiErr.Code == apiv1.CodeShuttingDown {
		return false
	}
	return apiErr.Status == 0 || apiErr.Status >= http.StatusInternalServerError
}

// loadUser asks the API who the user is, and sets req.User and req.Meta.
func (req *Request) loadUser(options ...client.ReadOption) error {
	ctx, cancel := context.WithTimeout(req.Ctx, CatchUpTimeout)
	defer cancel()
	resp, err := req.Client.Principal(ctx, options...)
	if err == nil {
		req.User = resp.Value
		req.Meta = resp.Meta
		return nil
	}
	if client.CodeOf(err) != apiv1.CodeForbidden {
		return err
	}
	// Users without a role can still see the seats that they hold.
	seats, seatsErr := req.Client.MySeats(ctx, options...)
	if client.CodeOf(seatsErr) == apiv1.CodeForbidden {
		return err // both calls are forbidden, so report the first
	}
	if seatsErr != nil {
		return seatsErr
	}
	req.User = apiv1.Principal{Person: seats.Value.User}
	req.Meta = seats.Meta
	return nil
}

// HasRight reports whether the user's role and scope include a right.
func (req *Request) HasRight(right roles.Right) bool {
	scope := roles.Scope{
		Site:     req.User.Site,
		Customer: req.User.Customer,
		Only:     req.User.Only,
		Names:    req.User.Names,
		ReadOnly: req.User.Token != nil && req.User.Token.ReadOnly,
	}
	p := roles.Principal{Role: roles.Role(req.User.Role), Scope: scope}
	return p.DenialReason(right) == ""
}

// IsSelf reports whether a name is the signed-in user's.
func (req *Request) IsSelf(name string) bool {
	return req.User.Person != "" && names.Key(name) == names.Key(req.User.Person)
}

// CanSeeProducts reports whether the user may read any of the data on a product's page.
func (req *Request) CanSeeProducts() bool {
	return req.HasRight(roles.MayList) || req.HasRight(roles.MayReport) || req.HasRight(roles.MayReadContracts)
}
