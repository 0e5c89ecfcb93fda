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

// This file serves the routes about the cluster itself: members, leadership, gossip keys, status and health.

// listMembers handles GET /v1/cluster/members. It lists the members of the cluster.
func (s *service) listMembers(c *call) (*response, error) {
	list, err := s.Node.Members(c.ctx)
	if err != nil {
		return nil, err
	}
	if list.Members == nil {
		list.Members = []apiv1.Member{}
	}
	return okResponse(list), nil
}

// listEndpoints handles GET /v1/cluster/endpoints. It lists the API addresses of the members, for use in a
// connection file.
func (s *service) listEndpoints(c *call) (*response, error) {
	if s.PublicURL != "" { // clients reach all members through this one address
		return okResponse(apiv1.EndpointList{Endpoints: []string{s.PublicURL}}), nil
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
	return okResponse(out), nil
}

// removeMember handles DELETE /v1/cluster/members/{id}. It removes a member from the cluster.
func (s *service) removeMember(c *call) (*response, error) {
	return changeMember(c, s.Node.RemoveMember)
}

// replaceMember handles POST /v1/cluster/members/{id}/replace. It lets a node that has lost its data rejoin the
// cluster under its old id.
func (s *service) replaceMember(c *call) (*response, error) {
	return changeMember(c, s.Node.ReplaceMember)
}

// changeMember applies a membership change to the member named in the path.
func changeMember(c *call, change func(context.Context, string, roles.Principal) error) (*response, error) {
	id := c.PathValue("id")
	return membershipResponse(change(c.ctx, id, c.principal))
}

// transferLeadership handles POST /v1/cluster/transfer. It transfers leadership to another voting member.
func (s *service) transferLeadership(c *call) (*response, error) {
	to := ""
	if c.form.Has("to") {
		to = c.form.Text("to", request.CheckNodeID)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	return membershipResponse(s.Node.TransferLeadership(c.ctx, to, c.principal))
}

// listGossipKeys handles GET /v1/cluster/gossip-key. It lists the gossip encryption keys of each member.
func (s *service) listGossipKeys(c *call) (*response, error) {
	list, err := s.Node.GossipKeys(c.ctx)
	if err != nil {
		return nil, err
	}
	return okResponse(list), nil
}

// rotateGossipKey handles POST /v1/cluster/gossip-key/rotate. It rotates the gossip encryption key on all members.
func (s *service) rotateGossipKey(c *call) (*response, error) {
	rotated, err := s.Node.RotateGossipKey(c.ctx, c.principal)
	if err != nil {
		return nil, problems.AsUnknownOutcome(err,
			"Send the request again. If a rotation is in progress, the request continues it.")
	}
	return okResponse(rotated), nil
}

// Limits and default for the lifetime of a join token, in seconds.
const (
	minJoinTTL, maxJoinTTL = 60, 24 * 3600
	defaultJoinTTL         = 3600
)

// createJoinToken handles POST /v1/cluster/join-tokens. It creates a token that lets one node join the cluster.
func (s *service) createJoinToken(c *call) (*response, error) {
	node := c.form.Text("node", request.CheckNodeID)
	ttl := uint64(defaultJoinTTL)
	if c.form.Has("ttl_seconds") {
		ttl = c.form.Number("ttl_seconds", minJoinTTL, maxJoinTTL)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	lifetime := time.Duration(ttl) * time.Second
	if callerExpiryMs := c.principal.ExpiryMs; callerExpiryMs != 0 {
		// The join token must not outlive the caller's own token.
		lifetime = min(lifetime, time.UnixMilli(callerExpiryMs).Sub(s.Node.Wall()))
	}
	token, expires, err := s.Node.SignJoinToken(c.ctx, node, lifetime)
	if err != nil {
		return nil, err
	}
	s.recordAccess(c, trail.AccessJoin, node)
	return okResponse(apiv1.JoinToken{Node: node, Token: token, Expires: expires}), nil
}

// leaveCluster handles POST /v1/cluster/leave. It removes the node that receives the request from the cluster.
func (s *service) leaveCluster(c *call) (*response, error) {
	return membershipResponse(s.Node.Leave(c.ctx, c.principal))
}

// membershipResponse builds the response to a membership or leadership change. Such a change is safe to repeat.
func membershipResponse(err error) (*response, error) {
	err = problems.AsUnknownOutcome(err, "Check the list of members, and send the request again if it is still needed.")
	return &response{status: http.StatusNoContent}, err
}

// getStatus handles GET /v1/status. It returns this node's status.
func (s *service) getStatus(c *call) (*response, error) {
	status := s.Node.Status(c.ctx)
	status.PublicURL = s.PublicURL
	if s.seesOnlyCustomerStatus(c.principal.Scope) {
		return okResponse(nodeStatusForCustomer(status)), nil
	}
	return okResponse(status), nil
}

// seesOnlyCustomerStatus reports whether a caller belongs to one of the customers for whom a vendor hosts this cluster.
// Either the caller's scope is that customer as a whole, or the caller's requests count against that customer's quota.
func (s *service) seesOnlyCustomerStatus(scope roles.Scope) bool {
	if scope.Customer != "" && scope.Site == "" {
		return true
	}
	return s.Node.View().CallerQuotaCustomer(scope) != ""
}

// nodeStatusForCustomer reduces a status to what a customer may see: whether the node is ready, and where the leader
// is. The other details are for the vendor that hosts the cluster (rule M7).
func nodeStatusForCustomer(status apiv1.NodeStatus) apiv1.NodeStatus {
	brief := apiv1.NodeStatus{
		ID:         status.ID,
		Version:    status.Version,
		Cluster:    status.Cluster,
		Role:       status.Role,
		Ready:      status.Ready,
		HTTP:       status.HTTP,
		PublicURL:  status.PublicURL,
		Leader:     status.Leader,
		LeaderHTTP: status.LeaderHTTP,
		State: apiv1.StateSummary{
			Index:  status.State.Index,
			Term:   status.State.Term,
			Digest: status.State.Digest,
			Clock:  status.State.Clock,
		},
		Brief: true,
	}
	if !noun.SupportsPartitionGrace(status) {
		// The cluster is being upgraded from a version without partition grace periods. Clients recognise that by
		// KeepsRenewals, which is true only until the upgrade is finalised, so customers need this field too.
		brief.History = &apiv1.HistoryReach{KeepsRenewals: true}
	}
	return brief
}

// getHealth handles GET /healthz. It checks whether the node's process is running. It also says whether the node is at
// the caller's site, because clients prefer to renew their leases at such a node (rule S6).
func (s *service) getHealth(c *call) (*response, error) {
	atCallerSite, _ := s.isAtCallerSite(c)
	return okResponse(apiv1.Health{Status: apiv1.HealthStatusOk, Home: atCallerSite}), nil
}

// getReadiness handles GET /readyz. It checks whether the node is ready to serve requests.
func (s *service) getReadiness(*call) (*response, error) {
	err := s.Node.Ready()
	var nodeErr NodeError
	switch {
	case err == nil:
		return okResponse(apiv1.Health{Status: apiv1.HealthStatusOk}), nil
	case errors.As(err, &nodeErr):
		return nil, err
	}
	// This route needs no token, so keep the details out of the response.
	p := problems.Newf(apiv1.CodeNotReady, "The node is not ready. Search its log for this request id to see why.")
	p.Cause = err
	return nil, p
}

// getDocument handles GET /v1/openapi.yaml. It returns the OpenAPI document of this API.
func (s *service) getDocument(*call) (*response, error) {
	return okResponse(encodedBody{"application/yaml", OpenAPI}), nil
}
