package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/transport"
)

// SurveyResult is one node's reply to Survey, or the error if it didn't reply.
type SurveyResult struct {
	Address string
	// Err is nil if the node replied. The fields below come from its reply.
	Err                                error
	Node, Site, Version, HTTP, Cluster string
	// ExpectedNodes is how many nodes it takes to create a cluster.
	HasClusterData bool
	ExpectedNodes  int
	CallerIsMember bool
	IsLeader       bool
	// QuorumLost is set if the node knows that its cluster needs a recovery.
	QuorumLost bool
	// ClockDifference is how far the node's clock is ahead of this machine's.
	ClockDifference time.Duration
}

// Survey probes the nodes at addresses, and returns the results in the same order. It needs a node
// certificate but no running node, so it can check a setup before the start. It returns when all
// have answered or ctx ends.
func Survey(ctx context.Context, certificates *transport.Certificates, addresses []string) ([]SurveyResult, error) {
	pool := peers.New(certificates, peers.NewRefusals(hclog.NewNullLogger()), peers.AnyNodeAt, time.Now)
	results := make([]peers.ProbeResult, len(addresses))
	var probes sync.WaitGroup
	for i, address := range addresses {
		probes.Go(func() {
			results[i] = pool.ProbeOne(ctx, peers.AnyNodeAt(address), &clusterpb.ProbeRequest{
				Node: certificates.Identity().Name,
			})
		})
	}
	probes.Wait()
	list := make([]SurveyResult, len(addresses))
	for i, result := range results {
		list[i] = SurveyResult{Address: result.Address, Err: result.Err}
		if r := result.Reply; result.Err == nil {
			list[i] = SurveyResult{
				Address:         result.Address,
				Node:            r.Node,
				Site:            r.Site,
				Version:         r.Version,
				HTTP:            r.HttpAddress,
				Cluster:         r.Cluster,
				HasClusterData:  r.HasClusterData(),
				ExpectedNodes:   int(r.Expect),
				CallerIsMember:  r.CallerIsMember(),
				IsLeader:        r.IsLeader(),
				ClockDifference: result.ClockOffset(clock.System{}),
				QuorumLost:      r.QuorumLost != "",
			}
		}
	}
	return list, pool.Close()
}
