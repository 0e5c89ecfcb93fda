// Package web handles a browser's request to the console. It signs users in, keeps their sessions in encrypted
// cookies, submits forms and renders pages. Page functions use it through [Request].
package web

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/sheet"
	"github.com/licet/licet/internal/system/intake"
)

// Options are the console's dependencies.
type Options struct {
	// API answers the console's calls, and all requests that are not for a page.
	API http.Handler
	// CookieKey returns the 32-byte key that encrypts cookies. It is the same on all nodes of a cluster.
	CookieKey func() ([]byte, error)
	// CAPEM returns the API's certificate authority at a URL as PEM, for connection files. It may be nil.
	CAPEM func(address string) []byte
	// IsBrowserOnlyHost reports whether a host name is served with a certificate from another CA than the API's. It may
	// be nil.
	IsBrowserOnlyHost func(host string) bool
	// Issuer is the identity provider for single sign-on. If it is nil, users can sign in only with tokens.
	Issuer *oidc.Issuer
	// AdmitOpenRequest applies the API's rate limit for requests that need no token. It is required with an Issuer.
	AdmitOpenRequest func(*http.Request) bool
	// IsGroupInAccessRules reports whether any pool's access rules refer to the group. It is required with an Issuer.
	IsGroupInAccessRules func(group string) bool
	// InputsVersion returns a version number for the inputs of recommendations: the settings, prices, pools and
	// contracts of one customer, or of all. It is never 0.
	InputsVersion func(customer string) uint64
	// SignOuts shares sign-outs with the other nodes. If it is nil, a sign-out holds only at this node.
	SignOuts SignOutStore
	// Stopping is closed when the node is about to stop.
	Stopping <-chan struct{}
	// Log receives the console's own errors.
	Log hclog.Logger
}

// Server holds the state that all requests to one node's console share: caches and limits.
type Server struct {
	Options
	// RouteRights maps the path of each route to the right that it requires.
	RouteRights map[string]roles.Right
	crossOrigin http.CrossOriginProtection
	// signOuts has the keys of this node's sign-outs that the cluster may lack; see sign_out.go.
	signOuts *lru.Cache[string, struct{}]
	// customerSignOuts has a separate cache of sign-outs for each hosted customer.
	customerSignOuts    *lru.Cache[string, *lru.Cache[string, struct{}]]
	startSignOutRetries sync.Once
	// renewals has the sessions that this node has renewed, by their ids.
	renewals *lru.Cache[string, *sessionRenewal]
	// shownSecrets has the request IDs of the forms whose secret this node has shown.
	shownSecrets *lru.Cache[string, struct{}]
	// recommendationCache caches recommendations by product and by the user's scope.
	recommendationCache *lru.Cache[string, *cacheEntry]
	allProductsReportMu sync.Mutex
	// ChartCache caches the overview's charts by the user's scope.
	ChartCache *lru.Cache[string, PoolCharts]
	// ChartSingleflight merges concurrent computations of the same charts.
	ChartSingleflight singleflight.Group
	// workSlot admits one memory-intensive task at a time, such as an import or a restore.
	workSlot chan struct{}
	// waitingCustomers has the hosted customers who are waiting for workSlot.
	waitingCustomers sync.Map
	// uploadBudget limits the memory of the forms that are being received or applied.
	uploadBudget intake.Budget
}

// NewServer returns the shared state of a console, with empty caches.
func NewServer(options Options) *Server {
	server := &Server{Options: options, RouteRights: map[string]roles.Right{}, workSlot: make(chan struct{}, 1)}
	// lru.New fails only for sizes below one.
	server.signOuts, _ = lru.New[string, struct{}](tokens.MaxSignOuts)
	server.customerSignOuts, _ = lru.New[string, *lru.Cache[string, struct{}]](contracts.MaxCustomers)
	server.renewals, _ = lru.New[string, *sessionRenewal](maxRenewals)
	server.shownSecrets, _ = lru.New[string, struct{}](maxShownSecrets)
	server.recommendationCache, _ = lru.New[string, *cacheEntry](maxCachedRecommendations)
	server.ChartCache, _ = lru.New[string, PoolCharts](contracts.MaxCustomers)
	return server
}

// Handle returns a handler that renders the page or the error that serve returns. If serve returns neither, it has
// written the response itself.
func (s *Server) Handle(serve func(*Request) (*ui.Page, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		req := &Request{
			Server: s,
			Writer: w,
			HTTP:   r,
			Ctx:    r.Context(),
			Query:  r.URL.Query(),
			Zone:   readTimeZone(r),
			Now:    time.Now().UTC(),
		}
		req.ReportContext = req.reportContext
		if s.crossOrigin.Check(r) != nil {
			err := ui.Errorf(http.StatusForbidden, "This form was submitted from another website, so it was rejected.")
			req.Render(req.errorPage(err))
			return
		}
		page, err := serve(req)
		if err != nil {
			page = req.errorPage(err)
		}
		if page != nil {
			req.Render(page)
		}
	})
}

// errorPage returns the page for an error. A node that is shutting down links to the leader.
func (req *Request) errorPage(err error) *ui.Page {
	page := &ui.Page{
		Title:      "That didn't work",
		Lead:       ui.ErrorMessage(err),
		HTTPStatus: ui.ErrorStatus(err),
		Actions:    ui.LinkTo("Go to the home page", "/"),
	}
	if client.CodeOf(err) != apiv1.CodeShuttingDown {
		return page
	}
	page.Title = "This server is shutting down"
	if node, err := remote.Value(req.Client.Status(req.Ctx)); err == nil {
		page.Lead += " Its data was last updated on " + req.FormatTime(node.State.Clock) + "."
		if node.LeaderHTTP != "" && node.Leader != node.ID && !req.IsHostedCustomer() {
			page.Actions = ui.LinkTo("Continue on "+node.Leader, node.LeaderHTTP+req.HTTP.URL.RequestURI())
		}
	}
	return page
}

const (
	// RowsPerPage is how many rows a table has on one page.
	RowsPerPage = 50
	// CatchUpTimeout is how long a page waits for the cluster before it shows what this node has.
	CatchUpTimeout = 2 * time.Second
	// workSlotWait is how long a request waits for the node's slot for heavy work.
	workSlotWait = 10 * time.Second
)

// Request is the context of one browser request: who has signed in, and an API client that acts as them. Every page
// function receives one.
type Request struct {
	*Server
	remote.Viewer
	Writer http.ResponseWriter
	HTTP   *http.Request
	Query  url.Values
	// Meta describes the state that the page shows: its node, index and age.
	Meta client.Meta
	// NodeIsolated is true if the node couldn't reach a quorum, so its state may be stale.
	NodeIsolated bool
	// NodeSlow is true if the reason for NodeIsolated is the node's disk or processor, and not the network.
	NodeSlow bool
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

func (req *Request) reportContext() (context.Context, context.CancelFunc) {
	req.ExtendDeadline(2 * ReportTimeout) // the HTTP response must outlast the report
	return context.WithTimeout(req.Ctx, ReportTimeout)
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

// prepareLayout orders a page's buttons and sorts its tables.
func (req *Request) prepareLayout(page *ui.Page) {
	for _, table := range page.Arrange() {
		req.prepareTable(table)
	}
	if req.IsHostedCustomer() {
		hideClusterDetails(page)
	}
}

// Render writes a page as the response, with the menu and the banners for this user.
func (req *Request) Render(page *ui.Page) {
	frame := ui.Frame{
		Page:     page,
		UserName: req.describeUser(),
		Zone:     req.Zone.String(),
		At:       req.Now.In(req.Zone).Format(time.TimeOnly),
	}
	frame.Index = req.Meta.Index
	if !req.IsHostedCustomer() {
		frame.Node = req.Meta.Node
	}
	if frame.UserName != "" {
		frame.Guide = req.GuideURL()
	}
	frame.Menu, frame.Tabs = req.Menu()
	frame.Search = req.CanOpen("/search")
	frame.SearchHint = "User or product"
	if slices.ContainsFunc(frame.Menu, func(x ui.Link) bool { return x.URL == CustomersPath }) {
		frame.SearchHint = "Address or key"
	}
	if req.HTTP.URL.Path == "/search" {
		frame.SearchTerm = req.Query.Get("q")
	}
	req.prepareLayout(page)
	// A page that refreshes itself must not consume the flash message that is meant for another page.
	var flash string
	if req.HTTP.Header.Get("Licet-Refresh") == "" && req.readSealedCookie(flashCookie, &flash) {
		frame.Flash = flash
		req.deleteCookie(flashCookie)
	}
	frame.Warning = req.User.Suspension
	if req.NodeIsolated {
		frame.Warning = req.isolationBanner()
	}
	var out bytes.Buffer
	if err := ui.Templates().ExecuteTemplate(&out, "page.html", frame); err != nil {
		req.Log.Error("failed to render a console page", "path", req.HTTP.URL.Path, "error", err)
		http.Error(req.Writer, "This page couldn't be rendered. See the server's log for the cause.",
			http.StatusInternalServerError)
		return
	}
	req.Writer.Header().Set("Content-Type", "text/html; charset=utf-8")
	// The length lets a client finish reading while the server still waits for the rest of a refused upload.
	req.Writer.Header().Set("Content-Length", fmt.Sprint(out.Len()))
	req.Writer.WriteHeader(cmp.Or(page.HTTPStatus, http.StatusOK))
	_, _ = out.WriteTo(req.Writer) // fails only if the browser has disconnected
}

// describeUser returns the name, role and site for the page header, or "" if nobody has signed in.
func (req *Request) describeUser() string {
	fallbackName := req.User.Actor
	if req.User.Token != nil {
		fallbackName = req.User.Token.Name
	}
	name := cmp.Or(req.User.Person, req.User.Subject, fallbackName)
	// If the role is limited to one task, such as the help desk, show the task instead.
	role := cmp.Or(strings.ReplaceAll(req.User.Only, "-", " "), req.RoleName(req.User.Role))
	if role == name && req.IsHostedCustomer() {
		role = req.User.Customer // the role would only repeat the name
	}
	return humanize.JoinNonEmpty(" · ", name, role, req.User.Site)
}

// inProcessTransport passes the client's requests to the API's handler without a network. The requests carry the
// browser's address, so the limits for that address apply.
type inProcessTransport struct {
	api        http.Handler
	remoteAddr string
	// identity stands in for the token of somebody who signed in at the issuer.
	identity *oidc.Identity
}

var errInterrupted = errors.New("the response was interrupted")

// RoundTrip returns as soon as the headers are written, because events and backups are streams.
func (t inProcessTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	request := r.Clone(oidc.WithIdentity(r.Context(), t.identity))
	request.RemoteAddr = t.remoteAddr
	if request.Body == nil {
		request.Body = http.NoBody
	}
	body, bodyWriter := io.Pipe()
	w := &pipeResponseWriter{header: http.Header{}, body: bodyWriter, responseReady: make(chan *http.Response, 1)}
	go func() {
		stop := context.AfterFunc(request.Context(), func() { bodyWriter.CloseWithError(request.Context().Err()) })
		defer stop()
		defer func() {
			// The API panics to abort an answer that it can't finish.
			var err error
			if recover() != nil {
				err = errInterrupted
			}
			w.WriteHeader(http.StatusInternalServerError) // has no effect if the handler has sent its headers
			bodyWriter.CloseWithError(err)
		}()
		t.api.ServeHTTP(w, request)
	}()
	response := <-w.responseReady
	response.Body = body
	response.Request = r
	if err := ui.NoteWarnings(response); err != nil {
		return nil, err
	}
	return response, nil
}

// pipeResponseWriter streams a handler's response to RoundTrip's caller.
type pipeResponseWriter struct {
	header        http.Header
	body          io.Writer
	once          sync.Once
	responseReady chan *http.Response
}

func (w *pipeResponseWriter) Header() http.Header { return w.header }

func (w *pipeResponseWriter) WriteHeader(status int) {
	w.once.Do(func() {
		w.responseReady <- &http.Response{StatusCode: status, Header: w.header.Clone(), ContentLength: -1}
	})
}

func (w *pipeResponseWriter) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

// Flush does nothing, because the pipe is unbuffered.
func (w *pipeResponseWriter) Flush() {}

func (req *Request) setDownloadHeaders(name string) {
	req.Writer.Header().Set("Content-Type", "application/octet-stream")
	req.Writer.Header().Set("Content-Disposition",
		mime.FormatMediaType("attachment", map[string]string{"filename": name}))
}

// SendFile responds with a file to download. A page function can return its results directly.
func (req *Request) SendFile(name string, content []byte) (*ui.Page, error) {
	req.setDownloadHeaders(name)
	_, _ = req.Writer.Write(content) // fails only if the browser has disconnected
	return nil, nil
}

// SendSpreadsheet responds with an Excel workbook.
func (req *Request) SendSpreadsheet(name string, notes []string, tables ...sheet.Table) (*ui.Page, error) {
	content, err := sheet.Workbook(notes, tables...)
	if err != nil {
		return nil, err
	}
	return req.SendFile(name+".xlsx", content)
}

// StreamFile responds with a download that write produces. A page function can return its results directly.
func (req *Request) StreamFile(name string, write func(io.Writer) (*client.Answer[struct{}], error)) (*ui.Page, error) {
	out := &attachment{Request: req, name: name}
	_, err := write(out)
	if err != nil && out.headersSent {
		// Abort the connection, so that the browser doesn't save a truncated file as complete.
		panic(http.ErrAbortHandler)
	}
	return nil, err
}

// attachment sets a download's headers at the first write, so that an earlier error can still be shown as a page.
type attachment struct {
	*Request
	name        string
	headersSent bool
}

func (a *attachment) Write(p []byte) (int, error) {
	if !a.headersSent {
		a.headersSent = true
		a.setDownloadHeaders(a.name)
	}
	a.ExtendDeadline(time.Minute)
	return a.Writer.Write(p)
}

const (
	// refreshInterval is how often a live page refreshes without an event. Some changes cause no event,
	// such as the passing of time or the loss of a site.
	refreshInterval = 15 * time.Second
	// pollInterval is the refresh interval for users who may not read the event stream.
	pollInterval = 5 * time.Second
)

// AwaitChange tells an open page when to refresh itself, with one server-sent event. The parameter "index" is the log
// index of the state that the page shows. The request ends at the first later change, so an open page costs little on
// a busy cluster.
func AwaitChange(req *Request) (*ui.Page, error) {
	req.ExtendDeadline(2 * refreshInterval)
	ctx, cancel := req.WithTimeoutOrStop(req.Ctx, refreshInterval)
	defer cancel()
	changed := req.HasRight(roles.MayRead) && !req.NodeIsolated && req.awaitEvent(ctx)
	if !changed {
		// Without an event, the page refreshes anyway: after pollInterval, or at once if refreshInterval is over.
		select {
		case <-ctx.Done():
		case <-time.After(pollInterval):
		}
	}
	req.Writer.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprint(req.Writer, "data: changed\n\n")
	return nil, nil
}

// awaitEvent waits until the state is newer than the page's index. It returns false after an error or a timeout.
func (req *Request) awaitEvent(ctx context.Context) bool {
	// The newest audit entry shows whether the state has already changed.
	resp, err := req.Client.Audit(ctx, client.AuditPage{Limit: 1}, remote.LocalRead)
	if err != nil {
		return false
	}
	if rows := resp.Value.Rows; len(rows) > 0 && rows[0].Index > req.QueryNumber("index") {
		return true
	}
	// Wait for the first event after that entry.
	for _, err := range req.Client.Events(ctx, client.EventFilter{After: &resp.Value.Last}) {
		return err == nil
	}
	return false
}

// WithTimeoutOrStop returns a context that also ends when the node is about to stop.
func (req *Request) WithTimeoutOrStop(parent context.Context, timeout time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithTimeout(parent, timeout)
	go func() {
		select {
		case <-req.Stopping:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}
