package harness

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Token is the operator's in all clusters. It stands in no log.
const Token = "e2e-operator-token-0123456789abcdef"

// Sites are the nodes of a cluster unless a test says otherwise.
var Sites = []string{"bordeaux", "lyon", "paris"}

// Setup says what a cluster is like. The zero value is three nodes that find
// each other by list and gossip.
type Setup struct {
	// Nodes are the ids, Sites if nil; the first Expect of them found the cluster (0: all).
	Nodes  []string
	Expect int
	// GossipOnly: no list of peers; ListOnly: no gossip seeds.
	GossipOnly, ListOnly bool
	// Set overrides keys of all nodes' configuration, by section.key, in YAML.
	Set map[string]string
	// Env is added to the nodes' environment.
	Env []string
	// Hosts are where the nodes run, by turns of nodes; on this machine's loopback if nil.
	Hosts []Host
	// Rest is a pause of each client of Load and Crowd between two requests; Patience is for how long clients try, if
	// not as long as tests do.
	Rest, Patience time.Duration
	// Forgiven takes out of a node's log what tells of crashes that were ordered.
	Forgiven func(log string) string
	// Prepare makes a node's data directory, where it shall be there before the first start.
	Prepare func(*Node)
	// Edition runs the nodes and makes their secrets; nil is the one under test.
	Edition *Edition
	// TLSFlags are added to `licet cluster tls init`.
	TLSFlags []string
}

// Host is where a node runs.
type Host struct {
	Address string
	// Enter is the command that runs what comes after it there; empty for here.
	Enter []string
}

// Edition is a built program.
type Edition struct {
	Path string
	// Version is what it says of itself, Keys are those of its configuration; nil for all.
	Version string
	Keys    map[string]bool
}

// isRelease is true for an earlier release's program, which lacks some keys.
func (b *Edition) isRelease() bool { return b != nil && b.Keys != nil }

// executable is the program's path.
func (b *Edition) executable() string {
	if b == nil {
		return Program
	}
	return b.Path
}

// Snapshots makes nodes take snapshots soon and keep little log behind them.
var Snapshots = map[string]string{
	"raft.snapshot_threshold": "40", "raft.snapshot_interval": "100ms", "raft.trailing_logs": "10",
}

// Cluster is a cluster of real processes. Its methods end the test when what
// they do fails; those that take no lock belong to the test's goroutine.
type Cluster struct {
	T      testing.TB
	setup  Setup
	Dir    string
	Nodes  []*Node
	ports  *PortSet
	Client *client.Client

	mu sync.Mutex
	// Clients are all that were made.
	Clients []*client.Client
	// seen has the digest at each index that any node ever showed.
	seen map[uint64]digestSeen
}

type digestSeen struct{ digest, node string }

// Node is one node, over all its processes.
type Node struct {
	*Process
	Cluster                    *Cluster
	Edition                    *Edition
	ID                         string
	Host                       Host
	HTTPPort, Port, GossipPort int
	LogPath                    string
	// Client is patient; Probe is for questions that are asked again and again.
	Client, Probe *client.Client
	// Env is added to the environment of this node alone.
	Env []string
	// Reached is the port at which others reach the node's own, if something is between; 0 if nothing is.
	Reached int
	// HostName replaces the IP address in node.advertise, if it is set.
	HostName string
}

// NewCluster prepares a cluster's files and ports, and starts nothing. At the end of
// the test it stops what runs and looks through the logs.
func NewCluster(t testing.TB, s Setup) *Cluster {
	t.Helper()
	if s.Nodes == nil {
		s.Nodes = Sites
	}
	if s.Expect == 0 {
		s.Expect = len(s.Nodes)
	}
	c := &Cluster{T: t, setup: s, Dir: ClusterDir(t), seen: map[uint64]digestSeen{}}
	for i, id := range s.Nodes {
		n := &Node{
			Cluster: c, Edition: s.Edition, ID: id,
			Host: Host{Address: "127.0.0.1"}, LogPath: filepath.Join(c.Dir, id+".log"),
		}
		if s.Hosts != nil {
			n.Host = s.Hosts[i]
		}
		c.Nodes = append(c.Nodes, n)
	}
	c.writeSecrets()
	c.takePorts()
	for _, n := range c.Nodes {
		if s.Prepare != nil {
			s.Prepare(n)
		}
	}
	// It is the first of all: nodes stop before what they run on is taken away.
	t.Cleanup(c.finish)
	return c
}

// StartCluster returns when all nodes serve.
func StartCluster(t testing.TB, s Setup) *Cluster {
	t.Helper()
	c := NewCluster(t, s)
	// Somebody else may take a port between its release and the node's start.
	for range 3 {
		c.ReleasePorts()
		for _, n := range c.Founders() {
			n.Start()
		}
		snatched := c.portSnatched()
		if snatched == "" {
			c.WaitReady(c.Founders()...)
			return c
		}
		t.Logf("a port was taken by somebody else, so the cluster gets others: %s", snatched)
		c.Kill(c.Nodes...)
		for _, n := range c.Nodes {
			n.Wipe()
		}
		c.takePorts()
	}
	t.Fatal("three sets of ports were taken by somebody else")
	return nil
}

// Founders are the nodes that form the cluster.
func (c *Cluster) Founders() []*Node { return c.Nodes[:c.setup.Expect] }

// ClusterDir returns a directory for a test's files, which outlives the test if -keep is set.
func ClusterDir(t testing.TB) string {
	if *keep == "" {
		return t.TempDir()
	}
	dir := filepath.Join(*keep, strings.ReplaceAll(t.Name(), "/", "_"))
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Path returns the path of a file in the cluster's directory.
func (c *Cluster) Path(name string) string { return filepath.Join(c.Dir, name) }

// Write writes a file into the cluster's directory, and returns its path.
func (c *Cluster) Write(name, text string) string {
	c.T.Helper()
	if err := os.WriteFile(c.Path(name), []byte(text), 0o600); err != nil {
		c.T.Fatal(err)
	}
	return c.Path(name)
}

// writeSecrets has the binary make the certificates and the vendor's key.
func (c *Cluster) writeSecrets() {
	c.T.Helper()
	c.Write("token", Token+"\n")
	c.Write("gossip.key", base64.StdEncoding.EncodeToString([]byte("0123456789abcdef0123456789abcdef"))+"\n")
	by := c.setup.Edition.executable()
	args := []string{"cluster", "tls", "init", "--dir", c.Dir, "--nodes", strings.Join(c.setup.Nodes, ",")}
	if c.setup.Edition.isRelease() {
		args = args[1:] // all releases know this name, and the first ones no other
	}
	MustRunBy(c.T, by, append(args, c.setup.TLSFlags...)...)
	MustRunBy(c.T, by, "vendor", "keygen", "--dir", c.Dir)
}

// takePorts gives every node its three ports and writes the configurations.
func (c *Cluster) takePorts() {
	c.T.Helper()
	ports, err := HoldPorts(3 * len(c.Nodes))
	if err != nil {
		c.T.Fatal(err)
	}
	c.ports = ports
	var endpoints []string
	for i, n := range c.Nodes {
		n.HTTPPort, n.Port, n.GossipPort = ports.Ports[3*i], ports.Ports[3*i+1], ports.Ports[3*i+2]
		endpoints = append(endpoints, n.URL())
		n.Client = c.NewClient(client.Options{Endpoints: []string{n.URL()}})
		n.Probe = c.NewClient(client.Options{Endpoints: []string{n.URL()}, Timeout: 5 * time.Second})
	}
	c.Client = c.NewClient(client.Options{Endpoints: endpoints})
	for _, n := range c.Nodes {
		c.Write(n.ID+".yaml", n.Config(nil))
	}
}

// NewClient fills in the token and a timeout for slow machines.
func (c *Cluster) NewClient(o client.Options) *client.Client {
	c.T.Helper()
	o.Token = Token
	o.ResumeDir = cmp.Or(o.ResumeDir, c.Path("resume"))
	if o.Timeout == 0 {
		o.Timeout = cmp.Or(c.setup.Patience, Patience)
	}
	cl, err := client.New(o)
	if err != nil {
		c.T.Fatal(err)
	}
	c.T.Cleanup(cl.Close)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Clients = append(c.Clients, cl)
	return cl
}

// ReleasePorts frees the nodes' ports, so that the nodes can listen on them.
func (c *Cluster) ReleasePorts() {
	c.T.Helper()
	if err := c.ports.Release(); err != nil {
		c.T.Fatal(err)
	}
}

// Config is the node's configuration file; set overrides the cluster's own overrides.
func (n *Node) Config(set map[string]string) string {
	c := n.Cluster
	var peers, seeds []string
	// A founder waits for every peer that it is told of, so founders know each other only.
	for _, m := range c.Nodes[:c.setup.Expect] {
		peers, seeds = append(peers, m.nodeAddress()), append(seeds, m.At(m.GossipPort))
	}
	if c.setup.GossipOnly {
		peers = nil
	}
	if c.setup.ListOnly {
		seeds = nil
	}
	values := map[string]string{
		"node.id": n.ID, "node.data_dir": n.ID, "node.listen": n.At(n.Port),
		"http.listen": n.At(n.HTTPPort), "gossip.listen": n.At(n.GossipPort), "gossip.key_file": "gossip.key",
		"tls.ca": "ca.pem", "tls.cert": n.ID + ".pem", "tls.key": n.ID + "-key.pem",
		"cluster.expect": fmt.Sprint(c.setup.Expect), "cluster.vendor_keys": "[vendor.pub]",
		"cluster.peers": YAMLList(peers), "cluster.gossip_seeds": YAMLList(seeds),
		"auth.operator_token_file": "token",
		// Twice the default: the machine may be slow and busy.
		"raft.heartbeat_timeout": "1s", "raft.election_timeout": "1s",
	}
	if c.setup.Hosts != nil {
		// The network is the test's own.
		values["http.insecure"] = "true"
	}
	if n.Reached != 0 || n.HostName != "" {
		values["node.advertise"] = n.nodeAddress()
	}
	maps.Copy(values, c.setup.Set)
	maps.Copy(values, set)
	if n.Edition.isRelease() {
		maps.DeleteFunc(values, func(key, _ string) bool { return !n.Edition.Keys[key] })
	}
	sections := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		section, name, _ := strings.Cut(key, ".")
		sections[section] = append(sections[section], fmt.Sprintf("  %s: %s\n", name, values[key]))
	}
	var text strings.Builder
	for _, section := range slices.Sorted(maps.Keys(sections)) {
		fmt.Fprintf(&text, "%s:\n%s", section, strings.Join(sections[section], ""))
	}
	return text.String()
}

// YAMLList returns a list of quoted strings on one line.
func YAMLList(items []string) string {
	quoted := make([]string, len(items))
	for i, item := range items {
		quoted[i] = fmt.Sprintf("%q", item)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// Node returns the node of an id.
func (c *Cluster) Node(id string) *Node {
	c.T.Helper()
	for _, n := range c.Nodes {
		if n.ID == id {
			return n
		}
	}
	c.T.Fatalf("the cluster has no node %q", id)
	return nil
}

// Endpoints are the addresses of all nodes.
func (c *Cluster) Endpoints() []string { return c.Client.Endpoints() }

// Up are the nodes whose process runs.
func (c *Cluster) Up() []*Node {
	var list []*Node
	for _, n := range c.Nodes {
		if n.Running() {
			list = append(list, n)
		}
	}
	return list
}

// portSnatched returns the complaint of a node that found its port taken, once
// every node has either ended or answers.
func (c *Cluster) portSnatched() string {
	c.T.Helper()
	complaint := ""
	for _, n := range c.Nodes {
		if n.Process == nil {
			continue
		}
		Eventually(c.T, n.ID+" has started", func() error {
			if !n.Alive() {
				if strings.Contains(n.Log(), "address already in use") {
					complaint = LastLines(n.Log(), 1)
					return nil
				}
				c.T.Fatalf("%s ended with exit code %d at its start:\n%s", n.ID, n.ExitCode(), LastLines(n.Log(), 20))
			}
			_, err := n.Probe.Health(context.Background())
			return err
		})
	}
	return complaint
}

// WaitReady returns when the nodes serve; all that run if none is named.
func (c *Cluster) WaitReady(nodes ...*Node) {
	c.T.Helper()
	if len(nodes) == 0 {
		nodes = c.Up()
	}
	for _, n := range nodes {
		Eventually(c.T, n.ID+" is ready", func() error {
			if !n.Alive() {
				return fmt.Errorf("it ended with exit code %d", n.ExitCode())
			}
			_, err := n.Probe.Ready(context.Background())
			return err
		})
	}
}

// Status asks one node and holds its digest against all seen before: replicas
// agree at every index, also in passing.
func (n *Node) Status() (apiv1.NodeStatus, error) {
	a, err := n.Probe.Status(context.Background())
	if err != nil {
		return apiv1.NodeStatus{}, fmt.Errorf("status of %s: %w", n.ID, err)
	}
	return a.Value, n.Cluster.Compare(a.Value)
}

// ErrDiverged never goes away by waiting.
var ErrDiverged = errors.New("replicas have different states at the same index")

// Compare returns ErrDiverged if any node has shown another digest at the same index.
func (c *Cluster) Compare(s apiv1.NodeStatus) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	at := s.State.Index
	if before, ok := c.seen[at]; ok && before.digest != s.State.Digest {
		return fmt.Errorf("%w: at %d %s has %s, %s had %s", ErrDiverged, at, s.ID,
			s.State.Digest, before.node, before.digest)
	}
	c.seen[at] = digestSeen{s.State.Digest, s.ID}
	return nil
}

// LoseAll kills and wipes all nodes. They then create a new cluster, whose states have other digests.
func (c *Cluster) LoseAll() {
	c.Kill(c.Nodes...)
	for _, n := range c.Nodes {
		n.Wipe()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.seen)
}

// MustStatus is the node's status.
func (n *Node) MustStatus() apiv1.NodeStatus {
	n.Cluster.T.Helper()
	s, err := n.Status()
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	return s
}

// Leader waits until all nodes that run agree who leads.
func (c *Cluster) Leader() *Node {
	c.T.Helper()
	var leader *Node
	Eventually(c.T, "all nodes agree who leads", func() error {
		found, err := c.LeaderNow()
		leader = found
		return err
	})
	return leader
}

// LeaderNow returns the leader, or the reason why the running nodes don't agree on one.
func (c *Cluster) LeaderNow() (*Node, error) {
	named, leads := "", ""
	for _, n := range c.Up() {
		s, err := n.Status()
		switch {
		case err != nil:
			return nil, err
		case s.Leader == "":
			return nil, fmt.Errorf("%s knows no leader", n.ID)
		case named != "" && s.Leader != named:
			return nil, fmt.Errorf("%s says %s leads, others %s", n.ID, s.Leader, named)
		}
		named = s.Leader
		if s.Role == apiv1.RoleLeader {
			leads = n.ID
		}
	}
	if leads == "" || leads != named {
		return nil, fmt.Errorf("%q leads, %q is said to", leads, named)
	}
	return c.Node(leads), nil
}

// Follower is a node that does not lead.
func (c *Cluster) Follower() *Node {
	c.T.Helper()
	leader := c.Leader()
	for _, n := range c.Up() {
		if n != leader {
			return n
		}
	}
	c.T.Fatal("there is no follower")
	return nil
}

// Settled waits until all nodes that run have the same state, and returns it.
func (c *Cluster) Settled() apiv1.StateSummary {
	c.T.Helper()
	state, err := c.settle()
	if err != nil {
		c.T.Fatal(err)
	}
	return state
}

func (c *Cluster) settle() (apiv1.StateSummary, error) {
	var state apiv1.StateSummary
	var diverged error
	err := Poll(Patience, func() error {
		found, err := c.settledNow()
		if errors.Is(err, ErrDiverged) {
			diverged = err
			return nil
		}
		state = found
		return err
	})
	if err != nil {
		err = fmt.Errorf("the nodes do not come to the same state: %w", err)
	}
	return state, errors.Join(err, diverged)
}

// settledNow says why the nodes have not all the same state, if so.
func (c *Cluster) settledNow() (apiv1.StateSummary, error) {
	if _, err := c.LeaderNow(); err != nil {
		return apiv1.StateSummary{}, err
	}
	var first apiv1.NodeStatus
	for i, n := range c.Up() {
		s, err := n.Status()
		switch {
		case err != nil:
			return s.State, err
		case i == 0:
			first = s
		case s.State.Index != first.State.Index:
			return s.State, fmt.Errorf("%s is at %d, %s at %d", first.ID, first.State.Index, s.ID, s.State.Index)
		case s.Cluster != first.Cluster:
			return s.State, fmt.Errorf("%s belongs to %q, %s to %q", first.ID, first.Cluster, s.ID, s.Cluster)
		}
	}
	return first.State, nil
}

// WrongCounts is part of what a node logs when its counts don't match its data or can't be checked (rule D6).
const WrongCounts = "this node's counts"

// WipeAdvice is what a node says when it stops because its data can't be trusted.
const WipeAdvice = "wipe the data directory (and replace the disk if it is faulty), " +
	"start the node and run `licet cluster replace`"

// finish is what holds at the end of every test: what runs has one state and
// stops well, and no log tells of a crash or of wrong counts.
func (c *Cluster) finish() {
	c.T.Helper()
	for _, n := range c.Nodes {
		if n.Running() {
			_ = n.Signal(syscall.SIGCONT)
		}
	}
	if c.T.Failed() {
		c.Kill(c.Nodes...)
		c.dumpLogs()
		return
	}
	if up := c.Up(); len(up) > len(c.Nodes)/2 {
		if _, err := c.settle(); err != nil {
			c.T.Error(err)
		}
	}
	for _, n := range c.Up() {
		if err := n.terminate(); err != nil {
			c.T.Error(err)
		}
	}
	for _, n := range c.Nodes {
		log := n.Log()
		if c.setup.Forgiven != nil {
			log = c.setup.Forgiven(log)
		}
		for _, bad := range []string{"panic:", "fatal error:", "DATA RACE", "goroutine 1 [", WrongCounts} {
			if strings.Contains(log, bad) {
				c.T.Errorf("the log of %s has %q", n.ID, bad)
			}
		}
	}
	if c.T.Failed() {
		c.dumpLogs()
	}
}

func (c *Cluster) dumpLogs() {
	for _, n := range c.Nodes {
		c.T.Logf("log of %s, its last lines:\n%s", n.ID, LastLines(n.Log(), 150))
	}
}

// LastLines returns the last n lines of a text.
func LastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// DefaultTiming takes back what tests set for slow machines.
var DefaultTiming = map[string]string{"raft.heartbeat_timeout": "1s", "raft.election_timeout": "2s"}
