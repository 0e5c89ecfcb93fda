package web

import (
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/oidc"
	"github.com/licet/licet/internal/system/intake"
)

// Options are the console's dependencies.
type Options struct {
	// API answers the console's calls, and all requests that are not for a page.
	API http.Handler
	// CookieKey returns the 32-byte key that encrypts cookies. It is the same on all nodes of a cluster.
	CookieKey func() ([]byte, error)
	// CAPEM returns the API's certificate authority as PEM, for connection files. It may be nil.
	CAPEM func() []byte
	// IsBrowserOnlyHost reports whether a host name is served with a certificate from another CA than the API's. It may
	// be nil.
	IsBrowserOnlyHost func(host string) bool
	// Issuer is the identity provider for single sign-on. If it is nil, users can sign in only with tokens.
	Issuer *oidc.Issuer
	// IsGroupInAccessRules reports whether any pool's access rules refer to the group. It is required with an Issuer.
	IsGroupInAccessRules func(group string) bool
	// InputsVersion returns a version number for the inputs of recommendations: the settings, prices, pools and
	// contracts of one customer, or of all. It is never 0.
	InputsVersion func(customer string) uint64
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
	// signOuts has the IDs of the sessions that were signed out through this node.
	signOuts *lru.Cache[string, struct{}]
	// customerSignOuts has a separate cache of sign-outs for each hosted customer.
	customerSignOuts *lru.Cache[string, *lru.Cache[string, struct{}]]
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
	server.signOuts, _ = lru.New[string, struct{}](maxSignOuts)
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
		if s.crossOrigin.Check(r) != nil {
			req.Render(req.errorPage(
				ui.Errorf(http.StatusForbidden, "This form was submitted from another website, so it was rejected.")))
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
		Actions:    []ui.Link{{Text: "Go to the home page", URL: "/"}},
	}
	if client.CodeOf(err) != apiv1.CodeShuttingDown {
		return page
	}
	page.Title = "This server is shutting down"
	if resp, err := req.Client.Status(req.Ctx); err == nil {
		page.Lead += " Its data was last updated on " + req.FormatTime(resp.Value.State.Clock) + "."
		if resp.Value.LeaderHTTP != "" && resp.Value.Leader != resp.Value.ID && !req.IsHostedCustomer() {
			page.Actions = []ui.Link{
				{Text: "Continue on " + resp.Value.Leader, URL: resp.Value.LeaderHTTP + req.HTTP.URL.RequestURI()},
			}
		}
	}
	return page
}
