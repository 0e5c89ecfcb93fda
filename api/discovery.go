package api

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/internal/connection"
)

// This file lets clients follow changes of the cluster's members, through headers on ordinary requests.

// readClusterHeader returns the header in which the caller says what it knows of the cluster, in the form
// "CLUSTER-ID/DIGEST-OF-MEMBERS". It returns "" if the caller doesn't track the members.
func readClusterHeader(c *call) string {
	// Header.Get would check the name's spelling for each request.
	values := c.Header[connection.ClusterHeader]
	if len(values) == 0 {
		return ""
	}
	return values[0]
}

// checkIntendedCluster rejects a request that is meant for another cluster, whose node once had this
// address. It comes before authentication, because two clusters can accept the same token.
func (s *service) checkIntendedCluster(clusterHeader string) error {
	if clusterHeader == "" {
		return nil
	}
	intended, _, hasID := strings.Cut(clusterHeader, "/")
	actual := s.Node.View().ClusterID()
	if !hasID || actual == "" || intended == actual {
		return nil
	}
	p := problems.Unauthorized(problems.ChallengeInvalid,
		"The request is for cluster %.40q, but this node belongs to another one.", intended)
	p.Next = "Send the request to a node of that cluster."
	const maxEchoedBytes = 40
	return p.WithFact(connection.OtherClusterFact, apiv1.Text(intended[:min(len(intended), maxEchoedBytes)]))
}

// setEndpointHeaders adds the members' addresses to the response, if the caller wants them and its list
// is out of date (rule E5).
func (s *service) setEndpointHeaders(c *call, clusterHeader string) {
	if clusterHeader == "" {
		return
	}
	urls, digest := s.Node.Endpoints()
	cluster := s.Node.View().ClusterID()
	_, knownDigest, _ := strings.Cut(clusterHeader, "/")
	if urls == nil || cluster == "" || knownDigest == digest {
		return
	}
	// A customer must not learn the addresses behind the vendor's proxy (rule M7).
	isRequestHost := func(url string) bool {
		return strings.HasSuffix(strings.ToLower(url), "://"+strings.ToLower(c.Host))
	}
	isCustomer := c.quotaCustomer != "" || c.principal.Scope.Customer != ""
	if isCustomer && !slices.ContainsFunc(urls, isRequestHost) {
		return
	}
	listed := make([]string, len(urls))
	for i, url := range urls {
		listed[i] = cmp.Or(url, connection.Unknown)
	}
	c.responseHeader.Set(connection.ClusterHeader, cluster+"/"+digest)
	c.responseHeader.Set(connection.EndpointsHeader, strings.Join(listed, ", "))
}
