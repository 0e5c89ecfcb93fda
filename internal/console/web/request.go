// Package web handles a browser's request to the console. It signs users in, keeps their sessions in encrypted
// cookies, submits forms and renders pages. Page functions use it through [Request].
package web

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/console/ui"
)

const (
	// RowsPerPage is how many rows a table has on one page.
	RowsPerPage = 50
	// CatchUpTimeout is how long a page waits for the cluster before it shows what this node has.
	CatchUpTimeout = 2 * time.Second
	// workSlotWait is how long a request waits for the node's slot for heavy work.
	workSlotWait = 10 * time.Second
)

// LocalRead reads this node's state without asking the leader. The state is current enough, because the node caught
// up with the cluster when it identified the user.
var LocalRead = client.Stale()

// Request is the context of one browser request: who has signed in, and an API client that acts as them. Every page
// function receives one.
type Request struct {
	*Server
	Writer http.ResponseWriter
	HTTP   *http.Request
	Ctx    context.Context
	Query  url.Values
	Zone   *time.Location
	Now    time.Time
	// Client calls the API with the user's token.
	Client *client.Client
	User   apiv1.Principal
	// Meta describes the state that the page shows: its node, index and age.
	Meta client.Meta
	// NodeIsolated is true if the node couldn't reach a quorum, so its state may be stale.
	NodeIsolated bool
	// Route is the path pattern of the route that serves the request, if any.
	Route string
	// pagingParams are the query parameters that select a page of one of the lists.
	pagingParams []string
}

// PathID returns the {id} in the path, or 0 if it isn't a number.
func (req *Request) PathID() uint64 {
	n, _ := strconv.ParseUint(req.HTTP.PathValue("id"), 10, 64)
	return n
}

// QueryNumber returns a numeric query parameter, or 0 if it is missing or invalid.
func (req *Request) QueryNumber(name string) uint64 {
	n, _ := strconv.ParseUint(req.Query.Get(name), 10, 64) // 0 is the first page
	return n
}

// URLWith returns the URL of this page with one query parameter changed. An empty value removes it.
func (req *Request) URLWith(name, value string) string {
	query := maps.Clone(req.Query)
	query.Set(name, value)
	if value == "" {
		query.Del(name)
	}
	return req.HTTP.URL.EscapedPath() + "?" + query.Encode()
}

// Redirect sends the browser to another page. A page function can return its results directly.
func (req *Request) Redirect(target string) (*ui.Page, error) {
	http.Redirect(req.Writer, req.HTTP, target, http.StatusSeeOther)
	return nil, nil
}

// ExtendDeadline gives the request d from now, instead of the server's usual timeout.
func (req *Request) ExtendDeadline(d time.Duration) {
	c := http.NewResponseController(req.Writer)
	until := time.Now().Add(d)
	// If the connection is gone, its next use reports the error.
	_ = errors.Join(c.SetReadDeadline(until), c.SetWriteDeadline(until))
}

// AcquireWorkSlot waits a few seconds for the node's only slot for heavy work. Each hosted customer can have only one
// request waiting, so that others get their turn (rule M6).
func (req *Request) AcquireWorkSlot() (release func(), err error) {
	if customer := req.User.Customer; customer != "" {
		if _, alreadyWaiting := req.waitingCustomers.LoadOrStore(customer, true); alreadyWaiting {
			return nil, ui.Errorf(http.StatusServiceUnavailable,
				"Another file from your company is waiting to be processed. Try again in a minute.")
		}
		defer req.waitingCustomers.Delete(customer)
	}
	select {
	case req.workSlot <- struct{}{}:
		return func() { <-req.workSlot }, nil
	case <-req.Ctx.Done():
	case <-time.After(workSlotWait):
	}
	return nil, ui.Errorf(http.StatusServiceUnavailable,
		"This server is busy with a report, an import or a restore. Try again in a minute.")
}
