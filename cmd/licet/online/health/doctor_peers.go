//go:build !windows

package health

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/status"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/roundtrip"
	"github.com/licet/licet/internal/threshold"
	"github.com/licet/licet/transport"
)

// surveyTimeout limits the wait for responses on the node port.
func surveyTimeout(cfg config.Config) time.Duration {
	return roundtrip.Scale(roundtrip.Connect+roundtrip.Reply, cfg.Raft.HeartbeatTimeout)
}

// surveyNodes checks this node and those in cluster.peers through the node port. It returns the API addresses of the
// nodes that respond.
func (d *doctor) surveyNodes(cfg config.Config, certificates *transport.Certificates) (endpoints []string) {
	ctx, cancel := context.WithTimeout(d.Ctx(), surveyTimeout(cfg))
	defer cancel()
	own := cfg.Node.Advertise.String()
	peers := slices.DeleteFunc(server.AddressStrings(cfg.Cluster.Peers), func(peer string) bool { return peer == own })
	nodes, err := cluster.Survey(ctx, certificates, append([]string{own}, peers...))
	if err != nil {
		d.Warn("peers", "", "closing connections: %v", err)
	}
	owner, ownerErr := cluster.DirectoryOf(cfg.Node.DataDir)
	d.noClusterYet = ownerErr == nil && owner.Cluster == "" &&
		!slices.ContainsFunc(nodes, func(s cluster.SurveyResult) bool { return s.HasClusterData })
	for i, node := range nodes {
		if node.Err == nil && node.HTTP != "" {
			endpoints = append(endpoints, apiAddress(node, cfg.HTTP.Listen))
		}
		if i == 0 { // this machine's node
			d.checkPorts(cfg, certificates, node)
		} else {
			d.checkPeer(cfg, node)
		}
	}
	d.checkIdentities(cfg, nodes)
	return endpoints
}

// apiAddress returns the URL at which this machine reaches a node's API. Normally that is the URL that the node
// advertises. A node in a container may advertise a loopback URL, which works only on the container's host. The result
// then combines the node's host name with this node's API port, because all containers listen on the same port.
func apiAddress(node cluster.SurveyResult, listen config.HostPort) string {
	advertised, err := url.Parse(node.HTTP)
	host := config.HostPort(node.Address).Host()
	usesLoopback := health.IsLoopback(host) || health.IsLoopback(listen.Host())
	if err != nil || !health.IsLoopback(advertised.Hostname()) || usesLoopback {
		return node.HTTP
	}
	return advertised.Scheme + "://" + net.JoinHostPort(host, fmt.Sprint(listen.Port()))
}

// checkPeer checks that another node responds, and compares its clock with this machine's.
func (d *doctor) checkPeer(cfg config.Config, peer cluster.SurveyResult) {
	limit := cfg.Limits.MaxClockSkew
	offset := humanize.FormatOffset(peer.ClockDifference.Milliseconds())
	switch skew := peer.ClockDifference.Abs(); {
	case peer.Err != nil && d.noClusterYet:
		d.Warn("peers", "Start that node, too.",
			"%s is not responding yet: %s", peer.Address, status.Convert(peer.Err).Message())
	case peer.Err != nil:
		// Remember the finding's index, so that excuseFormerPeers can turn it into a warning if the node was removed.
		d.silentPeers[peer.Address] = len(d.Findings)
		if d.failsInDNS("peers", peer.Address) {
			return
		}
		d.Fail("peers",
			"Start the node. If it is running, open its node port in the firewall, and check that both nodes have "+
				"certificates from the same CA. If it was removed, delete it from cluster.peers.",
			"%s: %s", peer.Address, status.Convert(peer.Err).Message())
	case skew > limit:
		d.Fail("clocks", "Correct the wrong clock, and check its time service (`chronyc tracking`).",
			"%s's clock differs by %s from this machine's; the limit is %s", peer.Node, offset, limit)
	case skew > limit/threshold.SkewDivisor:
		d.Warn("clocks", "Check the time service on both machines (`chronyc tracking`).",
			"%s's clock differs by %s from this machine's; the limit is %s", peer.Node, offset, limit)
	default:
		d.OK("peers", "%s responds at %s (version %s, clock offset %s)", peer.Node, peer.Address, peer.Version, offset)
	}
}

// failsInDNS reports a failure if the host of a silent address doesn't resolve, and returns whether it did so.
func (d *doctor) failsInDNS(check, address string) bool {
	ctx, cancel := context.WithTimeout(d.Ctx(), roundtrip.Reply)
	defer cancel()
	_, err := net.DefaultResolver.LookupHost(ctx, config.HostPort(address).Host())
	if err != nil {
		d.Fail(check, "Check the name, and this machine's DNS servers. A container's name resolves only while it runs.",
			"%s: this machine can't look it up in DNS; a running node uses the address that it remembers", address)
	}
	return err != nil
}

// checkIdentities checks that all nodes belong to the same cluster, or agree on the size of the one they will create.
func (d *doctor) checkIdentities(cfg config.Config, nodes []cluster.SurveyResult) {
	owner, err := cluster.DirectoryOf(cfg.Node.DataDir)
	if err != nil {
		return
	}
	nodeByCluster := map[string]string{}
	if owner.Cluster != "" {
		nodeByCluster[owner.Cluster] = cfg.Node.ID
	}
	isMember := slices.ContainsFunc(nodes, func(node cluster.SurveyResult) bool {
		return node.HasClusterData && node.CallerIsMember
	})
	if owner.Cluster == "" && isMember {
		d.Fail("data", lostDataAdvice(cfg.Node.ID, nodes),
			"node %s is a member of the cluster, but has lost its data: %s contains none", cfg.Node.ID,
			cfg.Node.DataDir)
	}
	for _, node := range nodes {
		if node.Err != nil {
			continue
		}
		if node.HasClusterData {
			nodeByCluster[node.Cluster] = node.Node
		} else if node.ExpectedNodes != cfg.Cluster.Expect && node.ExpectedNodes != 0 && cfg.Cluster.Expect != 0 {
			d.Fail("peers", "Set the same cluster.expect on all nodes.",
				"%s expects %d nodes, but this node expects %d", node.Node, node.ExpectedNodes, cfg.Cluster.Expect)
		}
	}
	if len(nodeByCluster) > 1 {
		d.Fail("peers", "Check cluster.peers: these are nodes of different clusters.",
			"the nodes belong to %d different clusters, including those of %s", len(nodeByCluster),
			strings.Join(slices.Sorted(maps.Values(nodeByCluster)), ", "))
	}
}

// lostDataAdvice says how to bring back a member that has lost its data.
func lostDataAdvice(id string, nodes []cluster.SurveyResult) string {
	if slices.ContainsFunc(nodes, func(s cluster.SurveyResult) bool { return s.QuorumLost }) {
		return health.RecoverAdvice
	}
	return "Make sure that the node is running. Then run `licet cluster replace " + id + "`."
}
