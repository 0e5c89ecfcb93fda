package api

import (
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/scim"
	"github.com/licet/licet/fsm/signed"
)

// This file serves a request whose route is known. It runs the checks that all routes share, collects their results in
// a call, and passes that to the route's handler.

const maxStreamDuration = time.Hour

// serveRoute checks a request, calls its handler and writes the response.
func (s *service) serveRoute(w *exchange, r *http.Request, rt *route) {
	w.routeName = rt.name
	if s.isDraining() && !rt.whileDraining {
		w.Header().Set("Connection", "close")
		p := problems.Newf(apiv1.CodeShuttingDown, "Node %s is shutting down.", s.Node.ID())
		p.Next = "Try again through another node."
		p.RetryAfter = time.Second
		s.writeProblem(w, r, p)
		return
	}
	maxTimeout := s.RequestTimeout
	if rt.waits {
		maxTimeout += request.MaxWait
	}
	if rt.streams {
		maxTimeout = maxStreamDuration
	}
	limit, err := request.Timeout(r.Header, maxTimeout)
	if err != nil {
		s.writeProblem(w, r, err)
		return
	}
	ctx := request.WithDeadline(r.Context(), w.startTime.Add(limit))
	defer ctx.Stop()
	c := &call{
		Request:         r,
		ctx:             ctx,
		responseHeader:  &w.header,
		exchange:        w,
		isPersonalRoute: rt.personal,
		requiredRight:   rt.right,
	}
	defer func() {
		if c.holdsRequestSlot { // set by enforceLimitsAndRights
			s.customerRequests.Release(c.quotaOwner())
		}
	}()
	resp, err := s.admitAndHandle(c, rt)
	if err != nil {
		s.writeProblem(w, r, err)
		return
	}
	s.writeResponse(w, r, resp)
}

// admitAndHandle calls the handler if the request passes its checks. It releases the body's memory budget before the
// response is sent, because a slow reader can delay the sending.
func (s *service) admitAndHandle(c *call, rt *route) (*response, error) {
	defer s.releaseBodyBudgets(c)
	if err := s.admitRequest(c, rt); err != nil {
		return nil, err
	}
	if err := s.selectCustomerFromQuery(c); err != nil {
		return nil, err
	}
	// Callers know contracts by name, and handlers by an internal key.
	if err := s.resolveContractInURL(c, rt); err != nil {
		return nil, err
	}
	resp, err := rt.handle(s, c)
	s.replaceContractKeysWithNames(c, resp)
	return resp, err
}

// admitRequest authenticates and validates a request for its route, and fills in c. The cheapest checks
// come first.
func (s *service) admitRequest(c *call, rt *route) (err error) {
	if !rt.open {
		if err := s.admitCaller(c, rt); err != nil {
			return err
		}
	}
	if c.query, err = request.ParseQuery(c.URL.RawQuery, rt.params, scim.IsSCIMPath(rt.path)); err != nil {
		return err
	}
	if c.expectedRevision, err = request.IfMatch(c.Header, rt.takesIfMatch); err != nil {
		return err
	}
	if err := c.readProofHeaders(rt.proves); err != nil {
		return err
	}
	switch rt.kind {
	case read:
		c.consistency = readConsistency(c.query)
	case write:
		c.dryRun = c.query.Bool("dry_run")
		if c.requestID, err = request.IdempotencyKey(c.Header); err != nil {
			return err
		}
	}
	if err := c.query.Err(); err != nil {
		return err
	}
	return s.readRequestBody(c, rt.body)
}

// admitCaller finds out who the caller is, and whether they may use the route.
func (s *service) admitCaller(c *call, rt *route) (err error) {
	// A client may say which cluster and members it knows. The response then tells it of changed endpoints.
	clusterHeader := readClusterHeader(c)
	if err := s.checkIntendedCluster(clusterHeader); err != nil {
		return err
	}
	if c.principal, err = s.authenticateForRoute(c, rt); err != nil {
		return err
	}
	c.actor = c.principal.Actor()
	c.quotaCustomer = s.Node.View().CallerQuotaCustomer(c.principal.Scope)
	c.exchange.actor = c.actor
	s.setEndpointHeaders(c, clusterHeader)
	s.beginSpan(c, rt)
	return s.enforceLimitsAndRights(c, rt)
}

// enforceLimitsAndRights checks an authenticated caller's rate limit, quota of connections and rights.
func (s *service) enforceLimitsAndRights(c *call, rt *route) error {
	if err := s.chargeRateLimit(c, 1); err != nil {
		return err
	}
	if c.quotaCustomer != "" {
		if err := s.acquireRequestSlot(c); err != nil {
			return err
		}
	}
	return s.authorise(c, rt)
}

// readRequestBody reads and decodes the kind of body that the route takes, and sets c.form.
func (s *service) readRequestBody(c *call, want bodyKind) error {
	// ContentLength is -1 if the length is unknown, which counts as a body.
	present := c.ContentLength != 0
	switch {
	case want == noBody && present:
		return problems.Newf(apiv1.CodeBadRequest, "%s %s doesn't accept a body.", c.Method, c.Pattern)
	case want == noBody, want == optionalBody && !present:
		c.form = request.NewForm(nil)
		return nil
	case want == backupBody:
		c.form = request.NewForm(nil)
		return request.CheckMediaType(c.Request, backupMediaType)
	}
	body, err := s.readWholeBody(c, want)
	if err != nil {
		return err
	}
	if want == csvBody {
		c.form = request.NewForm(nil)
		c.rawBody = body
		return nil
	}
	if c.wantsProof {
		c.requestHash = signed.Question(c.Method, c.URL.RequestURI(), body)
	}
	fields, err := request.DecodeBody(body)
	if err != nil {
		return request.MalformedField("body", err.Error())
	}
	c.form = request.NewForm(fields)
	return nil
}

// readWholeBody checks the body's media type and reads the body into memory. Its bytes count against the node's memory
// budgets until admitAndHandle releases them.
func (s *service) readWholeBody(c *call, want bodyKind) ([]byte, error) {
	mediaTypes := []string{"application/json"}
	switch want {
	case csvBody:
		mediaTypes = []string{"text/csv"}
	case scimBody:
		mediaTypes = []string{scim.MediaType, "application/json"}
	}
	if err := request.CheckMediaType(c.Request, mediaTypes...); err != nil {
		return nil, err
	}
	reader, release := s.receiveBudget.Count(c.senderForLimits(), c.Body)
	c.releaseReceiveBudget = release
	body, err := request.ReadBody(c.exchange, reader, s.maxBody.Load())
	if err != nil {
		return nil, err
	}
	return body, s.acquireDecodeBudget(c, len(body))
}
