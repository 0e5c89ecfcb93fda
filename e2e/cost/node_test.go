package cost_test

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/console"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

const operator = "the-token-of-the-operator"

var vendorKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// disk calls a function before it stores entries.
type disk struct {
	*raftboltdb.BoltStore
	onStore func([]*raft.Log)
}

// storeSlowly takes virtual time. Writes gather meanwhile, so the batches are the same in every run.
func storeSlowly([]*raft.Log) { pace.Sleep(context.Background(), time.Millisecond) }

func (d disk) StoreLogs(logs []*raft.Log) error {
	d.onStore(logs)
	return d.BoltStore.StoreLogs(logs)
}

// courier delivers a notification. A node without one doesn't look for notifications.
type courier = func(context.Context, *notices.Letter, ed25519.PrivateKey) notices.Attempt

// node is a cluster of one under virtual time, with real files.
type node struct {
	t    *testing.T
	stop func()
	// console serves the pages. The API's requests don't pass through it.
	console http.Handler
	api     *api.Handler
	// next hands a request to a caller. underway counts those that have no answer yet.
	next     chan exchange
	underway sync.WaitGroup
	// atRest is what idle returned before the first load.
	atRest uint64
}

func startNode(t *testing.T, onStore func([]*raft.Log), deliver courier) *node {
	t.Helper()
	// Time stops with the test, so what ends at a timeout gets its time here, after all other cleanups.
	t.Cleanup(func() { pace.Sleep(context.Background(), time.Minute) })
	const address = "127.0.0.1:7101"
	dir, d, measured := t.TempDir(), config.Defaults(), metrics.New()
	check(t, measured.InstallGlobalSink())
	files := transport.Files{
		CA: filepath.Join(dir, "ca.pem"), Certificate: filepath.Join(dir, "lyon.pem"),
		Key: filepath.Join(dir, "lyon-key.pem"),
	}
	authority, err := transport.NewAuthority("cost", transport.Validity{For: 24 * time.Hour})
	check(t, err)
	check(t, authority.Pair().Write(files.CA, filepath.Join(dir, "ca-key.pem")))
	pair, err := authority.IssueNode("lyon", transport.Validity{For: 24 * time.Hour})
	check(t, err)
	check(t, pair.Write(files.Certificate, files.Key))
	certificates, err := transport.LoadCertificates(files)
	check(t, err)
	running, err := cluster.Start(cluster.Options{
		ID: "lyon", DataDir: filepath.Join(dir, "lyon"), Advertise: address, Peers: []string{address}, ExpectedNodes: 1,
		Certificates: certificates, Version: "test", DeliverNotification: deliver,
		Port: transport.NewPort(network.New(rand.New(rand.NewPCG(0, 0))).Listen(address),
			transport.Options{Certificates: certificates}),
		VendorKeys:       []ed25519.PublicKey{vendorKey.Public().(ed25519.PublicKey)},
		HeartbeatTimeout: d.Raft.HeartbeatTimeout, ElectionTimeout: d.Raft.ElectionTimeout,
		SnapshotThreshold: d.Raft.SnapshotThreshold, SnapshotInterval: d.Raft.SnapshotInterval, TrailingLogs: d.Raft.TrailingLogs,
		TrailFileBytes: int64(d.Audit.FileBytes), TrailTotalBytes: int64(d.Audit.TotalBytes),
		QueueLimit: d.Limits.Queue, BatchCommands: d.Limits.BatchCommands, BatchBytes: int(d.Limits.BatchBytes),
		RequestTimeout: d.Limits.RequestTimeout, MaxClockSkew: d.Limits.MaxClockSkew, Metrics: measured, Log: hclog.NewNullLogger(),
		OpenStore: func() (cluster.Store, error) {
			store, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, "raft.db"), NoSync: true})
			return disk{store, onStore}, err
		},
	})
	check(t, err)
	stop := sync.OnceFunc(func() { check(t, running.Stop(context.Background())) })
	t.Cleanup(stop)
	// The budgets are looked at, but never used up.
	ample := api.Rate{PerSecond: 1_000_000, Burst: 1_000_000}
	handler, err := api.New(api.Options{
		Node: server.Node{Node: running}, Tokens: []api.Token{api.NewRootToken("operator", operator)}, Meter: measured,
		Rates: api.Rates{Principal: ample, Address: ample, Unauthenticated: ample},
	})
	check(t, err)
	measured.RegisterNode(server.Node{Node: running}.Sampler(handler))
	for began := time.Now(); running.Ready() != nil; pace.Sleep(t.Context(), 10*time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatalf("the node is not ready after a minute: %v", running.Ready())
		}
	}
	n := &node{t: t, stop: stop, api: handler, next: make(chan exchange)}
	n.console = console.New(console.Options{
		API: handler, CookieKey: running.SessionKey, Log: hclog.NewNullLogger(),
		InputsVersion: func(customer string) uint64 {
			return running.View().ForCustomer(customer).RecommendationInputsHash()
		},
	})
	t.Cleanup(func() { close(n.next) })
	for range callers {
		go n.call(handler)
	}
	return n
}

// call stays for many requests, like the goroutine of a connection.
func (n *node) call(handler http.Handler) {
	for x := range n.next {
		handler.ServeHTTP(x.answer, x.request)
		n.underway.Done()
	}
}

// serve has requests answered in waves, with one for each caller. They arrive in their order.
func (n *node) serve(all ...exchange) {
	for wave := range slices.Chunk(all, callers) {
		n.underway.Add(len(wave))
		for _, x := range wave {
			n.next <- x
			synctest.Wait()
		}
		n.underway.Wait()
	}
}

// exchange is a request and its answer.
type exchange struct {
	request *http.Request
	answer  *httptest.ResponseRecorder
}

// prepare does all that is not the node's work.
func (n *node) prepare(token, method, path string, body any) exchange {
	n.t.Helper()
	var text []byte
	if body != nil {
		var err error
		text, err = json.Marshal(body)
		check(n.t, err)
	}
	x := exchange{httptest.NewRequestWithContext(n.t.Context(), method, path, strings.NewReader(string(text))), httptest.NewRecorder()}
	x.request.Header.Set("Authorization", "Bearer "+token)
	if body != nil {
		x.request.Header.Set("Content-Type", "application/json")
	}
	return x
}

// ask sends one request as the operator.
func (n *node) ask(method, path string, body any) exchange {
	n.t.Helper()
	x := n.prepare(operator, method, path, body)
	n.serve(x)
	x.succeeded(n.t)
	return x
}

func (x exchange) succeeded(t *testing.T) {
	t.Helper()
	if x.answer.Code >= http.StatusMultipleChoices || strings.Contains(x.answer.Body.String(), `"problem"`) {
		t.Fatalf("%s %s: status %d: %.500s", x.request.Method, x.request.URL, x.answer.Code, x.answer.Body)
	}
}

func answerOf[T any](t *testing.T, x exchange) (answer T) {
	t.Helper()
	check(t, json.Unmarshal(x.answer.Body.Bytes(), &answer))
	return answer
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
