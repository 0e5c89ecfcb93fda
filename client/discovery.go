package client

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/connection/dial"
	"github.com/licet/licet/internal/system/roundtrip"
)

// discovery keeps a client's list of nodes up to date when the cluster's members change (rule E5). Each request says in
// a header which members the client knows, and the headers of a response can list the current ones. It is safe for
// concurrent use.
type discovery struct {
	// configured is Options.Endpoints. membersFile stores the members for later runs, and may be "".
	configured  []string
	membersFile string

	updateMu sync.Mutex
	latest   atomic.Pointer[membership]
}

// membership is an immutable snapshot of what the client knows about the cluster's members.
type membership struct {
	connection.Members
	// clusterHeader is the value for connection.ClusterHeader. It has the form CLUSTER/DIGEST, where DIGEST is a hash
	// of the members' addresses.
	clusterHeader string
	// endpoints are the addresses to try. endpointsChanged is closed when a newer snapshot has different endpoints.
	endpoints        []string
	endpointsChanged chan struct{}
}

// newDiscovery returns nil for a client that stays with its one endpoint.
func newDiscovery(options Options, configured []string) *discovery {
	if len(configured) == 1 && !options.Discover {
		return nil
	}
	file := connection.MembersFile(options.MembersDir, configured, options.CA)
	d := &discovery{configured: configured, membersFile: file}
	m := &membership{clusterHeader: connection.Unknown, endpointsChanged: make(chan struct{})}
	if d.membersFile != "" {
		m.Members = connection.ReadMembers(d.membersFile, configured)
	}
	if m.Cluster != "" {
		m.clusterHeader = m.Cluster + "/" // the file doesn't store the digest
	}
	m.endpoints = m.EndpointsToTry(configured)
	d.latest.Store(m)
	return d
}

// updateMembers updates the members from the headers of target's response, if they list any.
func (d *discovery) updateMembers(target *url.URL, h http.Header) {
	version := h.Get(connection.ClusterHeader)
	if version == "" {
		return
	}
	cluster, _, _ := strings.Cut(version, "/")
	listed := strings.FieldsFunc(h.Get(connection.EndpointsHeader), func(r rune) bool { return r == ',' || r == ' ' })
	d.updateMu.Lock()
	defer d.updateMu.Unlock()
	old := d.latest.Load()
	members := old.AfterResponse(d.configured, target.Scheme+"://"+target.Host, cluster, listed)
	updated := &membership{Members: members, clusterHeader: version, endpointsChanged: old.endpointsChanged}
	updated.endpoints = updated.EndpointsToTry(d.configured)
	if !slices.Equal(updated.endpoints, old.endpoints) {
		updated.endpointsChanged = make(chan struct{})
		defer close(old.endpointsChanged) // deferred, so that whoever wakes up finds the new snapshot
	}
	d.latest.Store(updated)
	if d.membersFile != "" && !updated.Equal(old.Members) {
		// Without a writable directory, only this process knows the members.
		_ = updated.Save(d.membersFile)
	}
}

// Nodes returns the addresses that the client tries now: its Endpoints, without those of nodes that
// have left the cluster, and then those of the other members that it has learned of.
func (c *Client) Nodes() []string { return slices.Clone(c.withCurrentMembers().endpoints) }

// ClusterID returns the id of the cluster, or "" until the client has learned it. A client learns it together with the
// members (see Options.Discover).
func (c *Client) ClusterID() string {
	if c.discovery == nil {
		return ""
	}
	if id, _, known := strings.Cut(c.discovery.latest.Load().clusterHeader, "/"); known {
		return id
	}
	return ""
}

// ConnectionDigest is a hash of the addresses, the CA and the token that the client was given. Clients with the same
// digest belong to the same cluster, whereas addresses alone may pass to another.
func (c *Client) ConnectionDigest() string { return c.connectionDigest }

// Identify returns the id and the keys of whichever cluster is at the client's addresses. Unlike Keys, it tries each
// node only once, so it fails at once on a computer without a network.
func (c *Client) Identify(ctx context.Context) (*Answer[apiv1.Keys], error) {
	once := c.withEndpoints(c.Nodes())
	once.triesEachEndpointOnce = true
	once.onDelay = nil
	return once.Keys(ctx, Stale())
}

// withCurrentMembers returns a copy of the client for one call. Its endpoints are the nodes that are known now.
func (c *Client) withCurrentMembers() *Client {
	if c.discovery == nil || c.members != nil {
		return c // the endpoints are fixed, or c is already such a copy
	}
	snapshot := *c
	snapshot.members = c.discovery.latest.Load()
	snapshot.endpoints = snapshot.members.endpoints
	return &snapshot
}

// fallBackToConfigured changes the call's endpoints if no known node has responded. The learned addresses may be out of
// reach, or the cluster may have been rebuilt. The call then tries all configured addresses, once, as if the client had
// learned nothing. That includes FormerEndpoints, the configured addresses whose nodes have left the cluster.
func (s *callState) fallBackToConfigured() {
	switch c := s.client; {
	case c.members == nil, c.fellBackToConfigured, c.triesEachEndpointOnce: // the call may try no other addresses
	case len(s.unreachableReasons) < len(c.endpoints), s.mayHaveReachedNode():
	case len(c.members.FormerEndpoints) > 0, s.sawOtherCluster: // an address was skipped or ignored
		s.client = new(*c)
		s.client.fellBackToConfigured = true
		s.client.endpoints = slices.Concat(c.members.FormerEndpoints, c.endpoints)
		s.order = newEndpointRotation(s.client.endpoints, 0)
	}
}

// setClusterHeader tells the node which cluster and members the client knows.
func (c *Client) setClusterHeader(header http.Header, endpoint string, r *request) {
	switch {
	case c.members == nil, r.nodeLocal:
		// The client doesn't follow the members, or the request is meant for one particular node.
	case c.fellBackToConfigured && slices.Contains(c.discovery.configured, endpoint):
		// Name no cluster, so that a rebuilt cluster at a configured address accepts the request.
		header.Set(connection.ClusterHeader, connection.Unknown)
	default:
		header.Set(connection.ClusterHeader, c.members.clusterHeader)
	}
}

// The causes of a failed attempt at an address that no longer belongs to the client's cluster.
var (
	errOtherCluster = errors.New("belongs to another cluster")
	errFormerMember = errors.New("no longer a member of the cluster")
)

// ignoreNonMember treats an error from a former member or from another cluster like no response. The call then
// continues with the other nodes, whatever the new owner of the address has said.
func (c *Client) ignoreNonMember(endpoint string, failure *attemptFailure) *attemptFailure {
	if failure == nil || c.members == nil || failure.inDoubt {
		return failure
	}
	_, nodeSaysOtherCluster := failure.Facts[connection.OtherClusterFact]
	rejectsToken := failure.Code == apiv1.CodeUnauthorized
	nodeResponded := failure.Raw != nil || failure.Code == CodeUnproven
	var cause error
	switch {
	case nodeSaysOtherCluster, rejectsToken && c.fellBackToConfigured && c.anyNodeResponded.Load():
		// After falling back, the request names no cluster, so the node can't notice a mismatch. The only sign is
		// then that it rejects the token of a client that has had responses before.
		cause = errOtherCluster
	case slices.Contains(c.members.FormerEndpoints, endpoint) && (rejectsToken || !nodeResponded):
		cause = errFormerMember
	default:
		return failure
	}
	e := &Error{Code: CodeUnreachable, Detail: cause.Error(), Meta: Meta{Endpoint: endpoint}, cause: cause}
	return &attemptFailure{Error: e, retryable: true, excludeEndpoint: true}
}

// lookupHost is replaced in tests.
var lookupHost = net.DefaultResolver.LookupHost

// newDial returns the function that opens a client's connections. members may be nil.
func newDial(options Options, members *discovery) func(context.Context, string, string) (net.Conn, error) {
	lacksTLS := func(endpoint string) bool { return !strings.HasPrefix(endpoint, "https:") }
	hasPlainHTTP := slices.ContainsFunc(options.Endpoints, lacksTLS)
	// The dialer falls back on cached IP addresses when DNS fails.
	d := &dial.Dialer{CacheDir: options.MembersDir, Lookup: lookupHost, AlwaysTLS: !hasPlainHTTP}
	if members == nil {
		return d.DialContext
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		// Resolve the other members' names now, because DNS may be unreachable by the time they are needed.
		for _, endpoint := range members.latest.Load().endpoints {
			if u, err := url.Parse(endpoint); err == nil && u.Host != address {
				d.Prefetch(ctx, u.Hostname())
			}
		}
		return d.DialContext(ctx, network, address)
	}
}

// healthCheckDelay is how long the client waits for an answer before it checks that the node is alive.
const healthCheckDelay = 300 * time.Millisecond

// ownCheckLead is how much earlier the client checks its own node than the others. A node at the client's site answers
// in that time, so a write that is slow because the leader is far opens no connections to other sites.
const ownCheckLead = 100 * time.Millisecond

// unresponsiveError cancels an attempt at a node that is silent while another node answers.
type unresponsiveError struct{ responsiveEndpoint string }

func (unresponsiveError) Error() string { return "no response, although other servers respond" }

// cancelIfUnresponsive ends an attempt early if its node is dead. Otherwise a machine that is off or a hung
// process would use up the whole attempt timeout. A node that is only slow still answers the health
// check. The watch stops when ctx ends. The attempt must report its handshakes to the result.
func (c *Client) cancelIfUnresponsive(
	ctx context.Context, endpoint string, r *request, abort context.CancelCauseFunc,
) *httptrace.ClientTrace {
	if len(c.endpoints) == 1 || r.noRetryInDoubt || r.nodeLocal {
		return new(httptrace.ClientTrace) // no other node could take this request over
	}
	delay := healthCheckDelay - ownCheckLead
	if r.mayBatch {
		delay += renewalBatchDelay + 2*roundtrip.Default // a healthy node may take this long, and nobody is waiting
	}
	declined := r.declinedBy
	start := time.Now()
	check := time.AfterFunc(delay, func() {
		if other := c.findResponsiveEndpoint(ctx, endpoint, declined); other != "" {
			abort(unresponsiveError{other})
		}
	})
	context.AfterFunc(ctx, func() { check.Stop() })

	// A handshake shows that the node is alive, and how far away. So a distant desktop needs only one connection.
	postpone := func() {
		if check.Stop() {
			check.Reset(delay + time.Since(start))
		}
	}
	return &httptrace.ClientTrace{TLSHandshakeStart: postpone, GotConn: func(httptrace.GotConnInfo) { postpone() }}
}

// findResponsiveEndpoint sends a health check to all endpoints. If endpoint stays silent for clearly longer than
// another one, it returns the first that responded. Otherwise it returns "".
func (c *Client) findResponsiveEndpoint(ctx context.Context, endpoint, declinedBy string) (first string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	start := time.Now().Add(ownCheckLead)
	responders := make(chan string, len(c.endpoints))
	for _, e := range c.endpoints {
		go func() {
			delay := ownCheckLead
			switch e {
			case endpoint:
				delay = 0
			case declinedBy:
				delay += roundtrip.Reply / 2 // counts twice below, and lets a far node finish its handshakes
			}
			if sleep(ctx, delay) && c.isReachable(ctx, e) {
				responders <- e
			}
		}()
	}
	var timeout <-chan time.Time // nil until another endpoint has responded
	for {
		select {
		case e := <-responders:
			if e == endpoint {
				return ""
			}
			if timeout == nil {
				// Give endpoint as long again as this response took, plus the usual delay.
				first = e
				timeout = time.After(healthCheckDelay + time.Since(start))
			}
		case <-timeout:
			return first
		case <-ctx.Done():
			return ""
		}
	}
}

func (c *Client) isReachable(ctx context.Context, endpoint string) bool {
	reachable, _ := c.probeHealth(ctx, endpoint)
	return reachable
}

// probeHealth sends GET /healthz, which needs no token. sameSite is true if the node knows that this machine is
// at the node's site.
func (c *Client) probeHealth(ctx context.Context, endpoint string) (reachable, sameSite bool) {
	httpRequest, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"/healthz", nil)
	if err != nil {
		return false, false
	}
	response, _, err := c.send(httpRequest)
	if err != nil {
		return false, false
	}
	body, _ := readBody(response.Body, maxProblemBytes) // even an unreadable response shows that the node is reachable
	_ = response.Body.Close()
	var health apiv1.Health
	return true, json.Unmarshal(body, &health) == nil && health.Home
}

// unresponsiveCause replaces err if cancelIfUnresponsive has cancelled the attempt.
func unresponsiveCause(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if _, ok := errors.AsType[unresponsiveError](cause); ok {
		return cause
	}
	return err
}
