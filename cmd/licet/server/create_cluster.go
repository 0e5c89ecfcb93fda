package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/metrics"
)

const (
	createTimeout      = time.Minute
	createPollInterval = 50 * time.Millisecond
)

// CreateCluster runs the configured node just long enough to create a one-node cluster, and returns the cluster's id.
// The node first spends discoveryTime looking for an existing cluster. `licet init` calls it.
func (p Process) CreateCluster(
	ctx context.Context, c config.Config, discoveryTime time.Duration,
) (id string, err error) {
	log := hclog.NewNullLogger()
	// Opening the API's port reveals a port conflict now, instead of when the service first starts.
	listener, _, certificates, err := p.openAPI(ctx, c, metrics.New(), log)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, listener.Close()) }()
	node, err := p.startNode(ctx, c, certificates, log, func(o *cluster.Options) {
		o.ExpectedNodes = 1
		o.Peers = nil
		o.CreateAfter = discoveryTime
	})
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, node.Stop(context.WithoutCancel(ctx))) }()
	deadline := time.After(createTimeout)
	for node.Ready() != nil {
		select {
		case <-time.After(createPollInterval):
		case err := <-node.Failed():
			return "", err
		case <-deadline:
			return "", fmt.Errorf("the cluster could not be created within %s; "+
				"if nodes of an earlier cluster are still running, stop them", createTimeout)
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	return node.View().ClusterID(), nil
}
