package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// licet is a cluster of three nodes with the default configuration: mutual TLS between nodes, and the audit trail on
// every node. It doesn't use `licet dev`, whose nodes spend time on checking for simulated partitions.
type licet struct {
	*lines
	program string
	nodes   []*process
	client  *client.Client
	// dir has the cluster's files, and options connect a client to it.
	dir     string
	options client.Options
	// leader and follower are URLs.
	leader, follower string
	// pools has the name of the pool of each load. A load is one workload that the benchmark measures.
	pools map[loadSpec]string
	// lastCaller is the HTTP client of the previous load.
	lastCaller *caller
	// instance is the serial of the instance for directory syncs, or 0.
	instance uint64
	// waitingJobs is the length of the company's queue.
	waitingJobs int
}

// licetPort is the HTTP port of the first node.
const licetPort = 27001

// licetConfig is the format of a node's configuration. Its arguments are the node's number (1), its HTTP, peer and
// gossip ports (2 to 4), the peer and gossip addresses of all nodes (5 and 6), and its host (7). It raises
// the limits for one address, because all simulated desktops and jobs have the same. It turns off the daily backup,
// which a new node writes after a minute, in the middle of a load.
const licetConfig = `node: {id: node%[1]d, data_dir: node%[1]d, listen: "%[7]s:%[3]d"}
gossip: {listen: "%[7]s:%[4]d", key_file: gossip.key}
tls: {ca: ca.pem, cert: node%[1]d.pem, key: node%[1]d-key.pem}
cluster: {expect: 3, peers: [%[5]s], gossip_seeds: [%[6]s], vendor_keys: [vendor.pub]}
auth: {operator_token_file: token}
limits: {connections_each: 8192, waits_each: 1000}
backup: {every: 0s}
http:
  listen: %[7]s:%[2]d
`

// licetTLS is appended to licetConfig to serve HTTPS. It continues the section "http".
const licetTLS = `  cert: node%[1]d.pem
  key: node%[1]d-key.pem
`

func (s settings) startLicet(ctx context.Context, program, dir string, overTLS bool) (system, error) {
	l := &licet{dir: dir, pools: map[loadSpec]string{}, options: client.Options{Token: rand.Text() + rand.Text()}}
	l.lines = s.lines
	l.program = program
	l.waitingJobs = s.jobs
	hosts := []string{l.host(0), l.host(1), l.host(2)}
	setupCommands := [][]string{
		{"cluster", "tls", "init", "--nodes", "node0,node1,node2", "--hosts", strings.Join(slices.Compact(hosts), ",")},
		{"vendor", "keygen"},
	}
	for _, args := range setupCommands {
		if out, err := exec.CommandContext(ctx, program, append(args, "--dir", dir)...).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("licet %s: %w\n%s", strings.Join(args, " "), err, out)
		}
	}
	if err := l.startCluster(ctx, overTLS); err != nil {
		l.stop()
		return nil, err
	}
	return l, nil
}

// startCluster writes the operator's token, starts all nodes, and prepares the cluster for the loads.
func (l *licet) startCluster(ctx context.Context, overTLS bool) error {
	if err := os.WriteFile(filepath.Join(l.dir, "token"), []byte(l.options.Token), 0o600); err != nil {
		return err
	}
	for number := range nodes {
		if err := l.startNode(number, overTLS); err != nil {
			return err
		}
	}
	return l.prepare(ctx)
}

func (l *licet) startNode(number int, overTLS bool) error {
	const firstPeerPort, firstGossipPort = licetPort + 100, licetPort + 200
	host := l.host
	addresses := func(port int) string {
		return fmt.Sprintf(`"%s:%d", "%s:%d", "%s:%d"`, host(0), port, host(1), port+1, host(2), port+2)
	}
	name := fmt.Sprint("node", number)
	scheme := "http"
	config := fmt.Appendf(
		nil,
		licetConfig,
		number,
		licetPort+number,
		firstPeerPort+number,
		firstGossipPort+number,
		addresses(firstPeerPort),
		addresses(firstGossipPort),
		host(number),
	)
	if overTLS {
		config = fmt.Appendf(config, licetTLS, number)
		scheme = "https"
	} else {
		config = append(config, "  insecure: true\n"...)
	}
	l.options.Endpoints = append(l.options.Endpoints, fmt.Sprintf("%s://%s:%d", scheme, host(number), licetPort+number))
	if err := os.WriteFile(filepath.Join(l.dir, name+".yaml"), config, 0o600); err != nil {
		return err
	}
	p, err := startProcess(l.dir, name, l.at(number, l.program, "server", "--config", name+".yaml")...)
	if err == nil {
		l.nodes = append(l.nodes, p)
	}
	return err
}

// prepare waits until the nodes serve, and puts a contract.
func (l *licet) prepare(ctx context.Context) (err error) {
	if l.options.CA, err = os.ReadFile(filepath.Join(l.dir, "ca.pem")); err != nil {
		return err
	}
	// Preparations and checks are not measured, and must also succeed on a busy machine.
	patient := l.options
	patient.Timeout = time.Minute
	patient.Attempt = time.Minute
	if l.client, err = client.New(patient); err != nil {
		return err
	}
	if err := l.nodes[0].await(ctx, "licet's start", func() error { return l.findLeader(ctx) }); err != nil {
		return err
	}
	return l.putContract(ctx, "bench", 2099, plainGrants)
}

// findLeader sets l.leader and l.follower. It fails until all nodes are ready and one of them leads.
func (l *licet) findLeader(ctx context.Context) error {
	for _, endpoint := range l.options.Endpoints {
		node, err := l.client.At(endpoint)
		if err != nil {
			return err
		}
		s, err := node.Status(ctx)
		switch {
		case err != nil:
			return err
		case !s.Value.Ready:
			return errors.New(s.Value.NotReady)
		case s.Value.Role == apiv1.RoleLeader:
			l.leader = endpoint
		default:
			l.follower = endpoint
		}
	}
	if l.leader == "" {
		return errors.New("there is no leader")
	}
	if l.lines != nil && l.leader != l.options.Endpoints[0] {
		_, err := l.client.TransferLeadership(ctx, "node0")
		return cmp.Or(err, errors.New("the first node doesn't lead yet"))
	}
	return nil
}

// contractHead is the format of a contract without its grants.
const contractHead = `id: %s
revision: 1
customer: ACME SARL
email: licenses@acme.example
start: 2026-01-01
expiry: %d-12-31
grace_days: 14
cluster_key: %s
`

const plainProduct = "cad"

// plainGrants never run out.
const plainGrants = `users:
  everybody: 1000000000
products:
  cad: {model: floating, quantity: 1000000000}
`

// putContract signs and loads a contract.
func (l *licet) putContract(ctx context.Context, id string, lastYear int, grants string) error {
	file := filepath.Join(l.dir, id+".yaml")
	keys, err := l.client.Keys(ctx)
	if err != nil {
		return err
	}
	// The contract names the cluster by its public key, which is the line after BEGIN in the PEM block.
	pemLines := strings.Split(strings.TrimSpace(keys.Value.SigningKeys[0].Pem), "\n")
	text := fmt.Sprintf(contractHead, id, lastYear, pemLines[1]) + grants
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return err
	}
	vendorKey := filepath.Join(l.dir, "vendor.key")
	document, err := exec.CommandContext(ctx, l.program, "vendor", "sign", file, "--key", vendorKey).Output()
	if err != nil {
		return fmt.Errorf("licet vendor sign: %w", err)
	}
	_, err = l.client.PutContract(ctx, string(document))
	return err
}

func (l *licet) pids() []int { return pidsOf(l.nodes) }

func (l *licet) stop() { killAll(l.nodes) }

// operation prepares the cluster for a load, and returns the function that the benchmark calls repeatedly. Each load
// that checks seats out gets a pool of its own.
func (l *licet) operation(spec loadSpec) (operation, error) {
	node := spec.target.choose(l.options.Endpoints, l.leader, l.follower)
	if l.lastCaller != nil {
		// Close the previous load's connections, because a node limits the connections from one address.
		l.lastCaller.http.CloseIdleConnections()
	}
	c, err := newCaller(node, l.options.Token, spec.callers)
	if err != nil {
		return nil, err
	}
	l.lastCaller = c
	if spec.kind == accountSync {
		return l.syncOperation(node)
	}
	if spec.kind == companyCheckout {
		return l.companyOperation(context.Background(), c)
	}
	if spec.kind == use {
		return l.useOperation(context.Background(), c)
	}
	pool := fmt.Sprintf("pool-%d", len(l.pools)+1)
	l.pools[spec] = pool
	d := apiv1.PoolDefinition{Name: pool, Size: 10_000_000, TTLDefault: patience}
	if err := l.createPlainPool(d); err != nil {
		return nil, err
	}
	return c.operation(spec, pool)
}

// createPlainPool creates an active pool with one contract and one product.
func (l *licet) createPlainPool(d apiv1.PoolDefinition) error {
	d.Contract = "bench"
	d.Products = map[string]apiv1.PoolProduct{plainProduct: {}}
	return l.createActivePool(d)
}

// createActivePool creates a pool and activates it.
func (l *licet) createActivePool(d apiv1.PoolDefinition) error {
	ctx := context.Background()
	_, err := l.client.CreatePool(ctx, d)
	if err == nil {
		_, err = l.client.ActivatePool(ctx, d.Name)
	}
	return err
}

// count returns the number of seats in use in a load's pool, or the number of accounts after a sync.
func (l *licet) count(ctx context.Context, spec loadSpec) (int, error) {
	if spec.kind == accountSync {
		response, err := l.client.InstanceTotals(ctx, l.instance)
		if err != nil {
			return 0, err
		}
		return int(response.Value.Areas[area].Active), nil
	}
	if spec.kind == companyCheckout {
		return l.companyCount(ctx)
	}
	if spec.kind == use {
		return l.spentUses(ctx)
	}
	used, _, err := l.poolUse(ctx, l.pools[spec])
	return used, err
}

// poolUse returns a pool's seats in use, and its waiting tickets.
func (l *licet) poolUse(ctx context.Context, pool string) (used, waiting int, _ error) {
	response, err := l.client.Pool(ctx, pool)
	if err != nil {
		return 0, 0, err
	}
	return int(response.Value.Use.Used), int(response.Value.Use.Waiting), nil
}
