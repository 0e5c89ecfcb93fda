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

// writeConfigs writes the configurations that are missing. The others keep what people changed, and follow the directory and the ports.
func (d *dev) writeConfigs(ctx context.Context, dir string) error {
	var peers, seeds []config.HostPort
	for i := range devSites {
		peers = append(peers, d.node(i))
		seeds = append(seeds, d.gossip(i))
	}
	for i, site := range devSites {
		c := config.Defaults()
		c.Node = config.Node{Voter: true, ID: site, Site: site, DataDir: filepath.Join(dir, site), Listen: d.node(i), Advertise: d.node(i)}
		c.HTTP.Listen, c.HTTP.Advertise = d.http(i), "http://"+d.http(i).String()
		c.Gossip = config.Gossip{Listen: d.gossip(i), Advertise: d.gossip(i), KeyFile: filepath.Join(dir, "gossip.key")}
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
		// Directories of earlier versions have none.
		if file := filepath.Join(dir, "metrics.token"); exists(file) {
			c.Auth.MetricsTokenFile = file
		}
		used, err := d.writeConfig(ctx, filepath.Join(dir, site+".yaml"), c)
		if err != nil {
			return command.Misuse(fmt.Errorf("%w\nCorrect %s, or remove it to get a new one", err, d.path(site+".yaml")))
		}
		d.configs = append(d.configs, used)
	}
	return nil
}

// writeConfig returns the configuration that a node starts with: what its file has, or the fresh one if there is no file.
func (d *dev) writeConfig(ctx context.Context, file string, fresh config.Config) (config.Config, error) {
	saved, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return fresh, command.Save(ctx, file, []byte(fresh.YAML()), command.SecretMode)
	}
	if err != nil {
		return fresh, err
	}
	old, err := config.Load(file, nil, nil)
	if err != nil {
		return fresh, err
	}
	moved := d.moves(old, filepath.Dir(file)).Replace(string(saved))
	if moved == string(saved) {
		return old, nil
	}
	if err := command.Save(ctx, file, []byte(moved), command.SecretMode); err != nil {
		return fresh, err
	}
	return config.Load(file, nil, nil)
}

// moves replaces the directory and the ports that a configuration was written for by today's.
func (d *dev) moves(old config.Config, dir string) *strings.Replacer {
	var pairs []string
	if before := filepath.Dir(old.TLS.CA); before == filepath.Dir(old.Node.DataDir) {
		pairs = append(pairs, before+"/", dir+"/")
	}
	if peers := old.Cluster.Peers; len(peers) > 0 {
		before := &dev{basePort: d.basePort + peers[0].Port() - d.node(0).Port()}
		for i := range devSites {
			pairs = append(pairs,
				before.http(i).String(), d.http(i).String(),
				before.node(i).String(), d.node(i).String(),
				before.gossip(i).String(), d.gossip(i).String())
		}
	}
	return strings.NewReplacer(pairs...)
}
