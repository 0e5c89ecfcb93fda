package health

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/admin/health/topology"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/system/roundtrip"
)

const (
	// statusTimeout limits the wait for a node, which may itself be waiting for a silent member.
	statusTimeout = 2 * roundtrip.Connect
	// stragglerTimeout is how long the other nodes have after the first response.
	stragglerTimeout = roundtrip.Connect
)

// Node is the result of asking one endpoint for its status.
type Node struct {
	Endpoint string
	// Status is nil if the request failed. RawStatus is the same status as the node sent it.
	Status    *apiv1.NodeStatus
	RawStatus json.RawMessage
	// Err is why the request failed, and Failure explains that to the user.
	Err     error
	Failure Problem
}

func (n Node) hasStatus() bool { return n.Status != nil }

// Snapshot is what the nodes of a cluster reported at one moment.
type Snapshot struct {
	Nodes []Node
	// Members is nil if no node knows a leader, or the caller may not list the members.
	Members []apiv1.Member
	// leaderless has the members as a node without a leader sees them. Members is nil then.
	leaderless topology.Cluster
	// membersForbidden is true if Members is nil because the caller may not list them.
	membersForbidden bool
	// IndirectEndpoints has the addresses of the members that are known only indirectly: the list of members says that
	// they are healthy, but the caller's own query has failed, for example because of a firewall.
	IndirectEndpoints []string
	// ExpectedNodes is the total in "2 of 3 nodes responded". It can include members whose address nobody knows.
	ExpectedNodes int
	// totalUnknown is true if all members were to be queried, but no node has listed them.
	totalUnknown bool
}

// TakeSnapshot queries the endpoints, and gets the list of members from one of them.
func TakeSnapshot(ctx context.Context, c *client.Client, endpoints []string) *Snapshot {
	s := &Snapshot{Nodes: QueryNodes(ctx, c, endpoints), ExpectedNodes: len(endpoints)}
	listMembers := func(node *client.Client, ctx context.Context) (*client.Answer[apiv1.MemberList], error) {
		answer, err := node.Members(ctx)
		s.membersForbidden = client.CodeOf(err) == apiv1.CodeForbidden
		return answer, err
	}
	if list := queryAnyNode(ctx, c, s.Nodes, listMembers); list != nil {
		s.Members = list.Members
	} else if s.leader() == "" && !s.DetailsWithheld() {
		s.listWithoutLeader(ctx, c)
	}
	return s
}

// listWithoutLeader asks a node without a leader what it knows about the members.
func (s *Snapshot) listWithoutLeader(ctx context.Context, c *client.Client) {
	i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.hasStatus() && n.Status.Role != apiv1.RoleStarting })
	if i < 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	if node, err := c.At(s.Nodes[i].Endpoint); err == nil {
		if list, err := node.Members(ctx); err == nil {
			s.leaderless = list.Value.Members
		}
	}
}

// obstacles may explain why there is no leader.
func (s *Snapshot) obstacles() []noun.Finding {
	return slices.Concat(s.leaderless.Causes(), s.leaderless.NameFindings(), s.leaderless.LongLinks())
}

// halfWorking returns the members that respond, but are unhealthy for a known cause.
func (s *Snapshot) halfWorking() topology.Cluster {
	members := slices.Concat(s.leaderless, s.Members)
	return members.Where(func(m apiv1.Member) bool { return m.Cause != "" && m.Index != nil })
}

// QueryOtherMembers adds the members that have not been queried yet to Nodes.
func (s *Snapshot) QueryOtherMembers(ctx context.Context, c *client.Client) {
	members := slices.Concat(s.leaderless, s.Members)
	s.totalUnknown = len(members) == 0
	var endpoints []string
	for _, member := range members {
		hasAddress := func(node Node) bool { return node.Endpoint == strings.TrimRight(member.HTTP, "/") }
		// A member may have responded under another address.
		if member.HTTP != "" && !s.hasResponded(member.ID) && !slices.ContainsFunc(s.Nodes, hasAddress) {
			endpoints = append(endpoints, member.HTTP)
		}
	}
	for _, node := range QueryNodes(ctx, c, endpoints) {
		isHealthyHere := func(m apiv1.Member) bool { return m.Healthy && m.HTTP == node.Endpoint }
		if !node.hasStatus() && slices.ContainsFunc(s.Members, isHealthyHere) {
			s.IndirectEndpoints = append(s.IndirectEndpoints, node.Endpoint)
		}
		s.Nodes = append(s.Nodes, node)
	}
	s.ExpectedNodes = max(len(s.Nodes), len(members))
}

// DropIndirectNodes removes the members in IndirectEndpoints from Nodes, so that their silence doesn't count as a
// failure.
func (s *Snapshot) DropIndirectNodes() {
	isIndirect := func(node Node) bool { return slices.Contains(s.IndirectEndpoints, node.Endpoint) }
	s.Nodes = slices.DeleteFunc(s.Nodes, isIndirect)
	if len(s.IndirectEndpoints) > 0 {
		// Nodes has shrunk, so count again. The total still includes every member.
		s.ExpectedNodes = max(len(s.Nodes), len(s.Members))
	}
}

// NodeOverview describes a node by its own status if it has responded, and otherwise by what the others know.
type NodeOverview struct {
	// ID is empty for an endpoint that has not responded, and can't be a member's. Status may be nil.
	ID, Site, Role, State, Version, Endpoint string
	Status                                   *apiv1.NodeStatus
}

// Overview lists each member and each endpoint once.
func (s *Snapshot) Overview() (list []NodeOverview) {
	for _, m := range slices.Concat(s.leaderless, s.Members) {
		state := "no response"
		if m.Healthy {
			state = "healthy"
		}
		list = append(list, NodeOverview{m.ID, m.Site, noun.MemberRole(m).Words, state, m.Version, m.HTTP, nil})
	}

	for _, node := range s.Nodes {
		i := slices.IndexFunc(list, func(x NodeOverview) bool {
			if node.hasStatus() {
				return x.ID == node.Status.ID
			}
			return strings.TrimRight(x.Endpoint, "/") == node.Endpoint
		})
		if i < 0 && !node.hasStatus() && len(s.absentMembers()) > 0 {
			continue // it is probably one of those, whose addresses are unknown
		}
		if i < 0 {
			i = len(list)
			list = append(list, NodeOverview{State: "no response", Endpoint: node.Endpoint})
		}
		if node.hasStatus() {
			list[i] = s.overviewOf(node)
		}
	}
	return list
}

// absentMembers returns the members that seem to be down.
func (s *Snapshot) absentMembers() topology.Cluster {
	members := slices.Concat(s.leaderless, s.Members)
	return members.Where(func(m apiv1.Member) bool { return !m.Healthy && !topology.IsRunning(m) })
}

func (s *Snapshot) overviewOf(node Node) NodeOverview {
	status, state := node.Status, "healthy"
	switch {
	case !status.Ready:
		state = "not ready"
	case slices.ContainsFunc(s.Members, func(m apiv1.Member) bool { return m.ID == status.ID && !m.Healthy }):
		state = "unhealthy"
	}
	role := noun.Words(status.Role).Words
	return NodeOverview{status.ID, status.Site, role, state, status.Version, node.Endpoint, status}
}

// Statuses returns the status of each node that has responded.
func (s *Snapshot) Statuses() (statuses []*apiv1.NodeStatus) {
	for _, node := range s.Nodes {
		if node.hasStatus() {
			statuses = append(statuses, node.Status)
		}
	}
	return statuses
}

// DetailsWithheld reports whether the nodes have withheld their details, and said only whether they are ready. They do
// so if the caller is a customer on a cluster that a vendor hosts (rule M7).
func (s *Snapshot) DetailsWithheld() bool {
	return slices.ContainsFunc(s.Statuses(), func(status *apiv1.NodeStatus) bool { return status.Brief })
}

func (s *Snapshot) hasResponded(id string) bool {
	return slices.ContainsFunc(s.Statuses(), func(status *apiv1.NodeStatus) bool { return status.ID == id })
}

// hasBacklog reports whether a node reaches the leader, but is behind.
func (s *Snapshot) hasBacklog(id string) bool {
	return slices.ContainsFunc(s.Members, func(m apiv1.Member) bool { return m.ID == id && m.Backlog != nil })
}

// heartbeatTimeoutOf returns a member's raft.heartbeat_timeout, or 0 if it is not known.
func (s *Snapshot) heartbeatTimeoutOf(id string) time.Duration {
	for _, m := range s.Members {
		if m.ID == id {
			return time.Duration(m.HeartbeatTimeoutMs) * time.Millisecond
		}
	}
	return 0
}

// awaitsPromotion reports whether a healthy node is meant to vote, but doesn't yet.
func (s *Snapshot) awaitsPromotion(id string) bool {
	return slices.ContainsFunc(s.Members, func(m apiv1.Member) bool {
		return m.ID == id && m.Healthy && !m.Voter && !m.Replica
	})
}

func readyNodes(nodes []Node) []Node {
	notReady := func(node Node) bool { return !node.hasStatus() || !node.Status.Ready }
	return slices.DeleteFunc(slices.Clone(nodes), notReady)
}

// QueryNodes asks all endpoints for their status at once. The result is in the order of the endpoints.
func QueryNodes(ctx context.Context, c *client.Client, endpoints []string) []Node {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	abortStragglers := func() { abort(context.DeadlineExceeded) }
	nodes := make([]Node, len(endpoints))
	var queries sync.WaitGroup
	var firstResponse sync.Once
	for i, endpoint := range endpoints {
		queries.Go(func() {
			nodes[i] = queryNode(ctx, c, endpoint)
			if nodes[i].hasStatus() {
				firstResponse.Do(func() { time.AfterFunc(stragglerTimeout, abortStragglers) })
			}
		})
	}
	queries.Wait()
	return nodes
}

func queryNode(ctx context.Context, c *client.Client, endpoint string) Node {
	var response *client.Answer[apiv1.NodeStatus]
	nodeClient, err := c.At(endpoint)
	if err == nil {
		response, err = nodeClient.Status(ctx)
	}
	if err == nil {
		return Node{Endpoint: endpoint, Status: &response.Value, RawStatus: response.Raw}
	}
	failure := Problem{Detail: err.Error()}
	if e, ok := errors.AsType[*client.Error](err); ok {
		failure = Problem{e.Detail, e.Next}
	}
	if !strings.Contains(failure.Detail, endpoint) {
		failure.Detail = endpoint + ": " + failure.Detail
	}
	return Node{Endpoint: endpoint, Err: err, Failure: failure}
}

// queryAnyNode tries a request on the nodes that know a leader, and returns the first response, or nil.
func queryAnyNode[T any](
	ctx context.Context, c *client.Client, nodes []Node,
	request func(*client.Client, context.Context) (*client.Answer[T], error),
) *T {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	// A node that is not ready may be unable to reach the others, and knows less.
	if ready := readyNodes(nodes); len(ready) > 0 {
		nodes = ready
	}
	for _, node := range nodes {
		if !node.hasStatus() || node.Status.Leader == "" {
			continue
		}
		nodeClient, err := c.At(node.Endpoint)
		if err != nil {
			continue
		}
		if response, err := request(nodeClient, ctx); err == nil {
			return &response.Value
		}
	}
	return nil
}

// pageSize is the largest number of items that a node lists at once.
const pageSize = 1000

// readAll returns the items of all pages of a list. fetch gets the page after a cursor. unpack returns a page's items
// and the next cursor, which is zero on the last page.
func readAll[Page, Item any, Cursor comparable](
	fetch func(after Cursor) (*client.Answer[Page], error), unpack func(Page) ([]Item, Cursor),
) ([]Item, error) {
	var all []Item
	var after, zero Cursor
	for {
		page, err := fetch(after)
		if err != nil {
			return nil, err
		}
		items, next := unpack(page.Value)
		all = append(all, items...)
		switch next {
		case zero:
			return all, nil
		case after:
			return nil, fmt.Errorf("%s: the next page of the list is one that was already read", page.Endpoint)
		}
		after = next
	}
}

// tokenList is a client's method Tokens or RevokedTokens.
type tokenList = func(context.Context, client.NumberPage, ...client.ReadOption) (*client.Answer[apiv1.TokenList], error)

// AllTokens reads all pages of a list of tokens.
func AllTokens(ctx context.Context, list tokenList, options ...client.ReadOption) ([]apiv1.Token, error) {
	fetch := func(after uint64) (*client.Answer[apiv1.TokenList], error) {
		return list(ctx, client.NumberPage{After: after}, options...)
	}
	return readAll(fetch, func(page apiv1.TokenList) ([]apiv1.Token, uint64) { return page.Tokens, page.Next })
}
