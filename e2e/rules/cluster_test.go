package rules_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

const (
	// patience bounds each wait for a condition.
	patience = 60 * time.Second
	// raftTimeout is virtual time, which stands still while anything computes. So a busy machine loses no leader.
	raftTimeout = 300 * time.Millisecond
	// desk is where the clients' connections come from.
	desk = "127.0.0.1:1"
)

var (
	vendorKey   = ed25519.NewKeyFromSeed([]byte("the vendor's key in rule scripts"))
	strangerKey = ed25519.NewKeyFromSeed([]byte("a stranger's key in rule scripts"))
)

// actors are who may send requests in scripts.
var actors = []string{"operator", "somebody-else", "app-7", "intruder", "chief"}

func tokenOf(actor string) string { return "the-token-of-" + actor }

// sites is a cluster of three nodes in this process, with a simulated network and real files.
type sites struct {
	network *network.Network
	// transport is how clients reach the nodes.
	transport *http.Transport
	t         testing.TB
	clock     *driven
	list      []*site
	// fatalf ends the test, or the script that is played, which then shows where it was.
	fatalf func(format string, args ...any)
}

// site is one node, its API, and what it takes to start them again.
type site struct {
	options cluster.Options
	files   transport.Files
	network *network.Network
	node    *cluster.Node
	server  *http.Server
	serving sync.WaitGroup
}

// virtually runs a test under virtual time, and fails it if a goroutine is left.
func virtually(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		// Time stops with the test, so what ends at a timeout gets its time here, after all other cleanups.
		t.Cleanup(func() { pace.Sleep(context.Background(), patience) })
		test(t)
	})
}

// startSites starts a cluster, in a test that runs virtually. It stops with the test. People are told of things only if
// that is wanted, as what is written for it stands between other rows.
func startSites(t testing.TB, telling bool, edits ...func(*cluster.Options)) *sites {
	t.Helper()
	s := &sites{t: t, clock: newDriven(), fatalf: t.Fatalf, network: network.New(seed.Rand(t.Name()))}
	s.network.SetLossless()
	s.transport = &http.Transport{
		MaxIdleConnsPerHost: 64,
		DialContext:         func(ctx context.Context, _, to string) (net.Conn, error) { return s.network.Dial(ctx, desk, to) },
	}
	t.Cleanup(s.transport.CloseIdleConnections)
	dir := t.TempDir()
	authority, err := transport.NewAuthority("rules", transport.Validity{For: time.Hour})
	check(t, err)
	ca := filepath.Join(dir, "ca.pem")
	check(t, authority.Pair().Write(ca, filepath.Join(dir, "ca-key.pem")))
	var peers []string
	for i, id := range []string{"bordeaux", "lyon", "paris"} {
		pair, err := authority.IssueNode(id, transport.Validity{For: time.Hour}, "127.0.0.1")
		check(t, err)
		files := transport.Files{
			CA:          ca,
			Certificate: filepath.Join(dir, id+".pem"),
			Key:         filepath.Join(dir, id+"-key.pem"),
		}
		check(t, pair.Write(files.Certificate, files.Key))
		x, address := &site{files: files, network: s.network}, fmt.Sprint("127.0.0.1:", 7101+i)
		x.options = cluster.Options{
			ID:               id,
			Site:             id,
			Version:          "test",
			DataDir:          filepath.Join(dir, id),
			Advertise:        address,
			HTTPAdvertise:    fmt.Sprint("http://127.0.0.1:", 7001+i),
			ExpectedNodes:    3,
			Dial:             func(ctx context.Context, to string) (net.Conn, error) { return s.network.Dial(ctx, address, to) },
			VendorKeys:       []ed25519.PublicKey{vendorKey.Public().(ed25519.PublicKey)},
			HeartbeatTimeout: raftTimeout,
			ElectionTimeout:  raftTimeout,
			// Snapshots all the time, and hardly any log behind them: who starts again goes on from one.
			SnapshotThreshold: 8,
			SnapshotInterval:  200 * time.Millisecond,
			TrailingLogs:      4,
			TrailFileBytes:    1 << 20,
			TrailTotalBytes:   16 << 20,
			QueueLimit:        4096,
			BatchCommands:     512,
			BatchBytes:        1 << 20,
			RequestTimeout:    10 * time.Second,
			MaxClockSkew:      5 * time.Second,
			Clock:             s.clock,
			Log:               quietLog(id),
		}
		if telling {
			x.options.DeliverNotification = func(context.Context, *notices.Letter, ed25519.PrivateKey) notices.Attempt {
				return notices.Attempt{Delivered: true}
			}
		}
		s.list, peers = append(s.list, x), append(peers, address)
	}
	for _, x := range s.list {
		x.options.Peers = peers
		for _, edit := range edits {
			edit(&x.options)
		}
	}
	t.Cleanup(s.stop)
	s.start()
	return s
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// quietLog prints what nodes say if LICET_RULES_LOG is set to a level.
func quietLog(name string) hclog.Logger {
	level := hclog.LevelFromString(os.Getenv("LICET_RULES_LOG"))
	if level == hclog.NoLevel {
		return hclog.NewNullLogger()
	}
	return hclog.New(&hclog.LoggerOptions{Name: name, Level: level, Output: os.Stderr, IndependentLevels: true})
}

func (x *site) url() string { return x.options.HTTPAdvertise }

// start starts all nodes and waits until they serve.
func (s *sites) start() {
	s.t.Helper()
	for _, x := range s.list {
		if err := x.start(); err != nil {
			s.fatalf("start %s: %v", x.options.ID, err)
		}
	}
	s.ready()
}

func (s *sites) ready() {
	s.t.Helper()
	s.eventually("all nodes serve", func() error {
		for _, x := range s.list {
			if err := x.node.Ready(); err != nil {
				return fmt.Errorf("%s: %w", x.options.ID, err)
			}
		}
		return nil
	})
}

func (x *site) start() error {
	certificates, err := transport.LoadCertificates(x.files)
	if err != nil {
		return err
	}
	o := x.options
	o.Certificates, o.Port = certificates, transport.NewPort(
		x.network.Listen(o.Advertise),
		transport.Options{Certificates: certificates},
	)
	if x.node, err = cluster.Start(o); err != nil {
		return err
	}
	var tokens []api.Token
	for _, actor := range append(actors, timekeeper) {
		tokens = append(tokens, api.NewRootToken(actor, tokenOf(actor)))
	}
	handler, err := api.New(api.Options{
		Node: server.Node{
			Node:    x.node,
			OnLeave: func() {},
		},
		Tokens:         tokens,
		Log:            o.Log,
		RequestTimeout: o.RequestTimeout,
		TrustedProxies: proxies,
	})
	if err != nil {
		return err
	}
	x.server = api.NewServer(handler, api.DefaultTimeouts(o.RequestTimeout), nil)
	listener := x.network.Listen(strings.TrimPrefix(x.url(), "http://"))
	x.serving.Go(func() { _ = x.server.Serve(listener) })
	return nil
}

// stop stops all nodes, at the same time: none takes over from another for long.
func (s *sites) stop() {
	var stopping sync.WaitGroup
	for _, x := range s.list {
		stopping.Go(func() {
			if err := x.stop(); err != nil {
				s.t.Errorf("stop %s: %v", x.options.ID, err)
			}
		})
	}
	stopping.Wait()
}

func (x *site) stop() error {
	if x.node == nil {
		return nil
	}
	var failed error
	select {
	case failed = <-x.node.Failed():
	default:
	}
	err := errors.Join(failed, x.server.Close(), x.node.Stop(context.Background()))
	x.serving.Wait()
	x.node = nil
	return err
}

// signingKey is the cluster's own, as a node has it on its disk.
func (s *sites) signingKey() ed25519.PrivateKey {
	s.t.Helper()
	text, err := os.ReadFile(filepath.Join(s.list[0].options.DataDir, "signing.key"))
	check(s.t, err)
	key, err := signed.ParsePrivateKey(text)
	check(s.t, err)
	return key
}

// leader is the node that leads, once it serves.
func (s *sites) leader() *site {
	s.t.Helper()
	var leader *site
	s.eventually("a leader", func() error {
		for _, x := range s.list {
			if x.node.Status().Role == cluster.Leader {
				leader = x
				return nil
			}
		}
		return errors.New("no node leads")
	})
	return leader
}

// settled is the state in which nothing is due any more, after an index.
func (s *sites) settled(index uint64) (view *fsm.View) {
	s.t.Helper()
	s.eventually("what is due has ended", func() error {
		for _, x := range s.list {
			view = x.node.Status().View
			now := max(s.clock.now().UnixMilli(), view.Clock().WallMs)
			if due, ok := view.NextDue(); view.Index() < index || ok && due <= now {
				return fmt.Errorf(
					"%s is at index %d of %d, and something is due since %d ms",
					x.options.ID,
					view.Index(),
					index,
					now-due,
				)
			}
		}
		return nil
	})
	return view
}

// agree waits until all nodes have applied the same, and compares what it came to.
func (s *sites) agree() {
	s.t.Helper()
	s.eventually("the nodes agree", func() error {
		first := s.list[0].node.Status().View
		for _, x := range s.list[1:] {
			switch other := x.node.Status().View; {
			case other.Index() != first.Index():
				return fmt.Errorf(
					"%s is at index %d, %s at %d",
					x.options.ID,
					other.Index(),
					s.list[0].options.ID,
					first.Index(),
				)
			case other.Digest() != first.Digest():
				s.fatalf("%s and %s differ at index %d", x.options.ID, s.list[0].options.ID, first.Index())
			}
		}
		return nil
	})
}

// eventually waits for a condition; what it says last is the failure.
func (s *sites) eventually(what string, condition func() error) {
	s.t.Helper()
	deadline := time.NewTimer(patience)
	defer deadline.Stop()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		err := condition()
		if err == nil {
			return
		}
		select {
		case <-tick.C:
		case <-deadline.C:
			s.fatalf("%s: %v", what, err)
		}
	}
}
