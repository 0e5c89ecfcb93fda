package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listMembers(c *call) (*answer, error) {
	list, err := s.Node.Members(c.ctx)
	if err != nil {
		return nil, err
	}
	if list.Members == nil {
		list.Members = []apiv1.Member{}
	}
	return ok(list), nil
}

func (s *service) listEndpoints(c *call) (*answer, error) {
	if s.PublicURL != "" {
		return ok(apiv1.EndpointList{Endpoints: []string{s.PublicURL}}), nil
	}
	list, err := s.Node.Members(c.ctx)
	if err != nil {
		return nil, err
	}
	out := apiv1.EndpointList{Endpoints: []string{}}
	for _, m := range list.Members {
		if m.HTTP != "" {
			out.Endpoints = append(out.Endpoints, m.HTTP)
		}
	}
	return ok(out), nil
}

func (s *service) removeMember(c *call) (*answer, error) { return changeMember(c, s.Node.RemoveMember) }

func (s *service) replaceMember(c *call) (*answer, error) {
	return changeMember(c, s.Node.ReplaceMember)
}

func changeMember(c *call, change func(context.Context, string, roles.Principal) error) (*answer, error) {
	id := c.PathValue("id")
	return done(change(c.ctx, id, c.principal))
}

func (s *service) transferLeadership(c *call) (*answer, error) {
	to := ""
	if c.form.Has("to") {
		to = c.form.Text("to", request.CheckNodeID)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return done(s.Node.TransferLeadership(c.ctx, to, c.principal))
}

func (s *service) listGossipKeys(c *call) (*answer, error) {
	list, err := s.Node.GossipKeys(c.ctx)
	if err != nil {
		return nil, err
	}
	return ok(list), nil
}

func (s *service) rotateGossipKey(c *call) (*answer, error) {
	rotated, err := s.Node.RotateGossipKey(c.ctx, c.principal)
	if err != nil {
		return nil, problems.AsUnknownOutcome(err,
			"Send the request again. If a rotation is in progress, the request continues it.")
	}
	return ok(rotated), nil
}

// Limits and default for the lifetime of a join token, in seconds.
const (
	minJoinTTL, maxJoinTTL = 60, 24 * 3600
	defaultJoinTTL         = 3600
)

func (s *service) createJoinToken(c *call) (*answer, error) {
	node := c.form.Text("node", request.CheckNodeID)
	ttl := uint64(defaultJoinTTL)
	if c.form.Has("ttl_seconds") {
		ttl = c.form.Number("ttl_seconds", minJoinTTL, maxJoinTTL)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	lasts := time.Duration(ttl) * time.Second
	if end := c.principal.ExpiryMs; end != 0 {
		lasts = min(lasts, time.UnixMilli(end).Sub(s.Node.Wall()))
	}
	token, expires, err := s.Node.SignJoinToken(c.ctx, node, lasts)
	if err != nil {
		return nil, err
	}
	s.noteAccess(c, trail.AccessJoin, node)
	return ok(apiv1.JoinToken{Node: node, Token: token, Expires: expires}), nil
}

func (s *service) leaveCluster(c *call) (*answer, error) {
	return done(s.Node.Leave(c.ctx, c.principal))
}

// done builds the response to a membership or leadership change. Such a change is safe to repeat.
func done(err error) (*answer, error) {
	return &answer{status: http.StatusNoContent}, problems.AsUnknownOutcome(err,
		"Check the list of members, and send the request again if it is still needed.")
}

func (s *service) getStatus(c *call) (*answer, error) {
	x := s.Node.Status(c.ctx)
	x.PublicURL = s.PublicURL
	if scope := c.principal.Scope; (scope.Customer == "" || scope.Site != "") && s.Node.View().CallerQuotaCustomer(scope) == "" {
		return ok(x), nil
	}
	// A customer sees only whether the node is ready and where the leader is. The other details are for
	// the vendor (rule M7).
	shown := apiv1.NodeStatus{
		ID:         x.ID,
		Version:    x.Version,
		Cluster:    x.Cluster,
		Role:       x.Role,
		Ready:      x.Ready,
		HTTP:       x.HTTP,
		PublicURL:  x.PublicURL,
		Leader:     x.Leader,
		LeaderHTTP: x.LeaderHTTP,
		State: apiv1.StateSummary{
			Index:  x.State.Index,
			Term:   x.State.Term,
			Digest: x.State.Digest,
			Clock:  x.State.Clock,
		},
		Brief: true,
	}
	if !noun.SupportsPartitionGrace(x) {
		shown.History = &apiv1.HistoryReach{KeepsRenewals: true}
	}
	return ok(shown), nil
}

func (s *service) getHealth(c *call) (*answer, error) {
	home, _ := s.isHome(c)
	return ok(apiv1.Health{Status: apiv1.HealthStatusOk, Home: home}), nil
}

func (s *service) getReadiness(*call) (*answer, error) {
	err := s.Node.Ready()
	var known NodeError
	switch {
	case err == nil:
		return ok(apiv1.Health{Status: apiv1.HealthStatusOk}), nil
	case errors.As(err, &known):
		return nil, err
	}
	// This route needs no token, so keep the details out of the response.
	p := problems.Newf(apiv1.CodeNotReady, "The node is not ready. Search its log for this request id to see why.")
	p.Cause = err
	return nil, p
}

func (s *service) getDocument(*call) (*answer, error) {
	return ok(document{"application/yaml", OpenAPI}), nil
}
