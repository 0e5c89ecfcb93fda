package console

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
)

const (
	// pageRows is how many rows a table has on one page.
	pageRows = 50
	// catchUpTime is how long a page waits for the cluster before it shows what this node has.
	catchUpTime = 2 * time.Second
	// workSlotWait is how long a request waits for the node's slot for heavy work.
	workSlotWait = 10 * time.Second
)

// local reads what this node has. That is all that was decided before the visit, because identify has waited for it.
var local = client.Stale()

// visit is one request of a browser.
type visit struct {
	*console
	w     http.ResponseWriter
	r     *http.Request
	ctx   context.Context
	query url.Values
	zone  *time.Location
	now   time.Time
	// api asks with the visitor's token.
	api *client.Client
	who apiv1.Principal
	// seen describes the state that the page shows. If cutOff is set, the node could not confirm that this
	// state is the newest.
	seen   client.Meta
	cutOff bool
	// route is the path of the route that serves the visit, if any.
	route string
	// places are the parameters that say where the lists of this page begin.
	places []string
}

// serve shows the route's page, or shows or submits its form, if the user may open the route.
func (x route) serve(v *visit) (*page, error) {
	return v.serveSignedIn(x.path, x.right, func() (*page, error) {
		if x.page != nil {
			return x.page(v)
		}
		f, err := x.form(v)
		if err != nil || f == nil {
			return nil, err
		}
		return v.fill(f)
	})
}

// serveSignedIn identifies the user, and calls serve if they have the right that a route requires. It sends
// users without a valid session to the sign-in page.
func (v *visit) serveSignedIn(route string, right roles.Right, serve func() (*page, error)) (*page, error) {
	v.route = route
	s, ok := v.session()
	if !ok {
		return v.signInAgain("", false)
	}
	// Even the page that says why the visitor can't be identified is worded for a customer.
	v.who.Customer = s.Customer
	switch err := v.identify(v.current(s)); {
	case client.CodeOf(err) == apiv1.CodeUnauthorized && v.renewable(s):
		// The cookie stays, because a page's script may get here first, and then loads the page again.
		return v.signInAgain("Your session has ended. Sign in again.", true)
	case client.CodeOf(err) == apiv1.CodeUnauthorized:
		v.forget(sessionCookie)
		return v.signInAgain("Your token has expired or was revoked. Sign in again.", false)
	case err != nil:
		return nil, err
	case right != "" && !v.may(right):
		return nil, refuse(http.StatusForbidden, "Your role does not allow this. Ask your license administrator.")
	case v.r.PathValue("id") != "" && v.id() == 0:
		return nil, errNoPage
	}
	return serve()
}

// identify finds out whom a session stands for, and has the node catch up with the cluster if it can.
func (v *visit) identify(s session) (err error) {
	v.api, err = client.New(client.Options{
		Endpoints:  []string{"http://this-node"},
		Token:      s.Token,
		HTTPClient: &http.Client{Transport: inProcess{v.API, v.r.RemoteAddr, s.Identity}},
	})
	if err != nil {
		return refuse(http.StatusUnauthorized,
			"This isn't a valid token: it contains spaces or other invalid characters.")
	}
	err = v.askWho()
	var e *client.Error
	if errors.As(err, &e) && (e.Status == 0 || e.Status >= http.StatusInternalServerError) && e.Code != apiv1.CodeShuttingDown {
		err = v.askWho(local)
		v.cutOff = err == nil
	}
	return err
}

func (v *visit) askWho(options ...client.ReadOption) error {
	ctx, cancel := context.WithTimeout(v.ctx, catchUpTime)
	defer cancel()
	a, err := v.api.Principal(ctx, options...)
	if err == nil {
		v.who = a.Value
		v.seen = a.Meta
	}
	if client.CodeOf(err) != apiv1.CodeForbidden {
		return err
	}
	// Users without a role can still see the seats that they hold.
	mine, denied := v.api.MySeats(ctx, options...)
	switch {
	case client.CodeOf(denied) == apiv1.CodeForbidden:
		return err
	case denied == nil:
		v.who = apiv1.Principal{Person: mine.Value.User}
		v.seen = mine.Meta
	}
	return denied
}

func (v *visit) may(right roles.Right) bool {
	scope := roles.Scope{
		Site:     v.who.Site,
		Customer: v.who.Customer,
		Only:     v.who.Only,
		Names:    v.who.Names,
		ReadOnly: v.who.Token != nil && v.who.Token.ReadOnly,
	}
	p := roles.Principal{Role: roles.Role(v.who.Role), Scope: scope}
	return p.WhyNot(right) == ""
}

// offer returns the links to those who have a right.
func (v *visit) offer(right roles.Right, links ...link) []link {
	if v.may(right) {
		return links
	}
	return nil
}

// linked is a text that is a link for those who have a right.
func (v *visit) linked(right roles.Right, name, to string) cell {
	if v.may(right) {
		return cell{Text: name, To: to}
	}
	return cell{Text: name}
}

// id is the number in the path. What is no number is 0.
func (v *visit) id() uint64 {
	n, _ := strconv.ParseUint(v.r.PathValue("id"), 10, 64)
	return n
}

// after is where a page of a numbered list begins.
func (v *visit) after(name string) uint64 {
	n, _ := strconv.ParseUint(v.query.Get(name), 10, 64) // 0 is the first page
	return n
}

// search is what the visitor typed into the field that finds rows.
func (v *visit) search() client.ReadOption {
	return client.Search(strings.TrimSpace(v.query.Get("find")))
}

// with is this page with another value of a parameter.
func (v *visit) with(name, value string) string {
	q := maps.Clone(v.query)
	q.Set(name, value)
	if value == "" {
		q.Del(name)
	}
	return v.r.URL.EscapedPath() + "?" + q.Encode()
}

// paging links to the first and the next page of a list whose place is in the parameter name.
func paging[K comparable](v *visit, name string, next K) (links []link) {
	if v.query.Get(name) != "" {
		v.places = append(v.places, name)
		links = append(links, link{Text: "First page", To: v.with(name, ""), pages: true})
	}
	var none K
	if next != none {
		links = append(links, link{Text: "Next page", To: v.with(name, fmt.Sprint(next)), pages: true})
	}
	return links
}

func (v *visit) redirect(to string) (*page, error) {
	http.Redirect(v.w, v.r, to, http.StatusSeeOther)
	return nil, nil
}

// allow gives the request more time than the server gives others.
func (v *visit) allow(d time.Duration) {
	c := http.NewResponseController(v.w)
	until := time.Now().Add(d)
	// If the connection is gone, its next use reports the error.
	_ = errors.Join(c.SetReadDeadline(until), c.SetWriteDeadline(until))
}

// alone waits a few seconds for the node's one place for heavy work. A customer has one place in the line, so
// others get their turn (rule M6).
func (v *visit) alone() (leave func(), err error) {
	if customer := v.who.Customer; customer != "" {
		if _, waits := v.inLine.LoadOrStore(customer, true); waits {
			return nil, refuse(http.StatusServiceUnavailable,
				"Another file from your company is waiting to be processed. Try again in a minute.")
		}
		defer v.inLine.Delete(customer)
	}
	select {
	case v.heavy <- struct{}{}:
		return func() { <-v.heavy }, nil
	case <-v.ctx.Done():
	case <-time.After(workSlotWait):
	}
	return nil, refuse(http.StatusServiceUnavailable, "This server is busy with a report, an import or a restore. Try again in a minute.")
}
