package dev

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

// writeConfigs writes a configuration for each node that has none. Existing files keep the user's changes, and are
// adjusted to the current directory and ports.
func (d *localCluster) writeConfigs(ctx context.Context, dir string) error {
	var peers, seeds []config.HostPort
	for i := range devSites {
		peers = append(peers, d.nodeAddress(i))
		seeds = append(seeds, d.gossipAddress(i))
	}
	for i, site := range devSites {
		defaults := d.defaultNodeConfig(dir, i, peers, seeds)
		effective, err := d.writeConfig(ctx, filepath.Join(dir, site+".yaml"), defaults)
		if err != nil {
			return command.AsUsageError(
				fmt.Errorf("%w\nCorrect %s, or remove it to get a new one", err, d.path(site+".yaml")))
		}
		d.configs = append(d.configs, effective)
	}
	return nil
}

// defaultNodeConfig returns the initial configuration of the node at devSites[i].
func (d *localCluster) defaultNodeConfig(dir string, i int, peers, seeds []config.HostPort) config.Config {
	site := devSites[i]
	c := config.Defaults()
	c.Node = config.Node{
		Voter:     true,
		ID:        site,
		Site:      site,
		DataDir:   filepath.Join(dir, site),
		Listen:    d.nodeAddress(i),
		Advertise: d.nodeAddress(i),
	}
	c.HTTP.Listen = d.httpAddress(i)
	c.HTTP.Advertise = "http://" + d.httpAddress(i).String()
	c.Gossip = config.Gossip{
		Listen:    d.gossipAddress(i),
		Advertise: d.gossipAddress(i),
		KeyFile:   filepath.Join(dir, "gossip.key"),
	}
	c.TLS = config.TLS{
		CA:   filepath.Join(dir, "ca.pem"),
		Cert: filepath.Join(dir, site+".pem"),
		Key:  filepath.Join(dir, site+"-key.pem"),
	}
	c.Cluster = config.Cluster{
		Expect:      len(devSites),
		Peers:       peers,
		GossipSeeds: seeds,
		VendorKeys:  []string{filepath.Join(dir, "vendor.pub")},
	}
	c.Auth.OperatorTokenFile = filepath.Join(dir, "token")
	// A directory from an earlier version has no metrics token.
	if file := filepath.Join(dir, "metrics.token"); exists(file) {
		c.Auth.MetricsTokenFile = file
	}
	return c
}

// writeConfig creates one node's file from defaults, or adjusts the existing file. It returns the resulting
// configuration.
func (d *localCluster) writeConfig(ctx context.Context, file string, defaults config.Config) (config.Config, error) {
	saved, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return defaults, command.Save(ctx, file, []byte(defaults.YAML()), command.SecretMode)
	}
	if err != nil {
		return defaults, err
	}
	old, err := config.Load(file, nil, nil)
	if err != nil {
		return defaults, err
	}
	moved := d.relocationReplacer(old, filepath.Dir(file)).Replace(string(saved))
	if moved == string(saved) {
		return old, nil
	}
	if err := command.Save(ctx, file, []byte(moved), command.SecretMode); err != nil {
		return defaults, err
	}
	return config.Load(file, nil, nil)
}

// relocationReplacer replaces the directory and the ports in the text of an old configuration with the current ones.
func (d *localCluster) relocationReplacer(old config.Config, dir string) *strings.Replacer {
	var pairs []string
	// The CA file and the data show the old directory, unless the user has moved one of them elsewhere.
	if oldDir := filepath.Dir(old.TLS.CA); oldDir == filepath.Dir(old.Node.DataDir) {
		pairs = append(pairs, oldDir+"/", dir+"/")
	}
	// All ports are at fixed distances from the base port, so the first peer's port reveals the old base port.
	if peers := old.Cluster.Peers; len(peers) > 0 {
		portShift := peers[0].Port() - d.nodeAddress(0).Port()
		oldCluster := &localCluster{basePort: d.basePort + portShift}
		for i := range devSites {
			pairs = append(pairs,
				oldCluster.httpAddress(i).String(), d.httpAddress(i).String(),
				oldCluster.nodeAddress(i).String(), d.nodeAddress(i).String(),
				oldCluster.gossipAddress(i).String(), d.gossipAddress(i).String())
		}
	}
	return strings.NewReplacer(pairs...)
}
