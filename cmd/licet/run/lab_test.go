package run

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/e2e/seed"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/transport"
)

var labVendor = ed25519.NewKeyFromSeed([]byte("the vendor's key in the test lab"))

// day is the TTL of leases and tickets, in seconds. The client times its renewals by the machine's uptime, which
// doesn't follow virtual time.
const day = 24 * 3600

// lab is a real node and its API under virtual time. Its jobs take their seats as licet run does, but start no program.
type lab struct {
	t *testing.T
	c *client.Client
}

func inLab(t *testing.T, test func(*lab)) {
	synctest.Test(t, func(t *testing.T) {
		// Time stops with the test, so what ends at a timeout gets its time here, after all other cleanups.
		t.Cleanup(func() { pass(time.Minute) })
		l, wires := &lab{t: t}, network.New(seed.Rand(t.Name()))
		wires.SetLossless()
		const address, token = "127.0.0.1:7001", "the-token-of-the-operator"
		node := l.startNode(wires)
		handler, err := api.New(api.Options{
			Node: server.Node{Node: node, OnLeave: func() {}}, Tokens: []api.Token{api.NewRootToken("operator", token)},
			Log: hclog.NewNullLogger(), RequestTimeout: 10 * time.Second,
		})
		l.must(nil, err)
		web := api.NewServer(handler, api.DefaultTimeouts(10*time.Second), nil)
		go func() { _ = web.Serve(wires.Listen(address)) }() // it fails when it is closed
		t.Cleanup(func() { web.Close() })
		dial := func(ctx context.Context, _, to string) (net.Conn, error) { return wires.Dial(ctx, "127.0.0.1:1", to) }
		l.c, err = client.New(client.Options{
			Endpoints: []string{"http://" + address}, Token: token,
			HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 256}},
		})
		l.must(nil, err)
		t.Cleanup(l.c.Close)
		for node.Ready() != nil {
			pass(time.Second)
		}
		l.loadContract()
		test(l)
	})
}

func (l *lab) startNode(wires *network.Network) *cluster.Node {
	const address = "127.0.0.1:7101"
	dir, valid := l.t.TempDir(), transport.Validity{For: 24 * time.Hour}
	files := transport.Files{
		CA: filepath.Join(dir, "ca"), Certificate: filepath.Join(dir, "pem"), Key: filepath.Join(dir, "key"),
	}
	ca, err := transport.NewAuthority("lab", valid)
	l.must(nil, err)
	l.must(nil, ca.Pair().Write(files.CA, filepath.Join(dir, "ca-key")))
	pair, err := ca.IssueNode("lab", valid, "127.0.0.1")
	l.must(nil, err)
	l.must(nil, pair.Write(files.Certificate, files.Key))
	certificates, err := transport.LoadCertificates(files)
	l.must(nil, err)
	node, err := cluster.Start(cluster.Options{
		ID: "lab", Version: "test", DataDir: filepath.Join(dir, "data"), Advertise: address, ExpectedNodes: 1,
		HTTPAdvertise: "http://127.0.0.1:7001", Peers: []string{address}, Certificates: certificates,
		Port:             transport.NewPort(wires.Listen(address), transport.Options{Certificates: certificates}),
		Dial:             func(ctx context.Context, to string) (net.Conn, error) { return wires.Dial(ctx, address, to) },
		VendorKeys:       []ed25519.PublicKey{labVendor.Public().(ed25519.PublicKey)},
		HeartbeatTimeout: 2 * time.Second, ElectionTimeout: 2 * time.Second,
		SnapshotThreshold: 1 << 20, SnapshotInterval: time.Hour, TrailingLogs: 1024,
		TrailFileBytes: 1 << 20, TrailTotalBytes: 64 << 20, QueueLimit: 4096, BatchCommands: 512, BatchBytes: 1 << 20,
		RequestTimeout: 10 * time.Second, MaxClockSkew: 5 * time.Second, Log: hclog.NewNullLogger(),
	})
	l.must(nil, err)
	l.t.Cleanup(func() { l.must(nil, node.Stop(context.Background())) })
	return node
}

func pass(d time.Duration) { pace.Sleep(context.Background(), d) }

func (l *lab) must(_ any, err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// labJob is a job that has ended.
type labJob struct {
	code int
	log  string
}

// lockedBuffer takes the notes of a job's goroutines.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (w *lockedBuffer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.b.Write(p)
}

// run runs a job with the arguments of licet run, which keeps its seats for some time.
func (l *lab) run(args string, lasts time.Duration) (j labJob) {
	verb := command.Verb{Name: "run", Args: []string{"[POOL]", "PRODUCT", "PROGRAM..."}, Flags: Command().Flags}
	verb.Run = func(s *command.Session) error {
		begun := time.Now()
		asks, waitLimit, err := parseCheckouts(s)
		if err != nil {
			return err
		}
		kinds, err := orderRequests(s.Ctx(), s, l.c, asks)
		if err != nil {
			return err
		}
		seats := startSeatSet(s, l.c, kinds, seatrequest.OutageNote(s))
		defer seats.close()
		if err := seats.awaitSeats(nil, begun, waitLimit); err != nil {
			return err
		}
		pass(lasts)
		if len(seats.leases()) != len(asks) {
			return fmt.Errorf("the job ran with %d of %d seats", len(seats.leases()), len(asks))
		}
		return seats.Err()
	}
	var log lockedBuffer
	j.code = command.Program{Commands: []func() *cli.Command{verb.Command}}.Run(l.t.Context(),
		strings.Fields("licet run "+args+" -- true"), command.Streams{Out: &log, Err: &log})
	j.log = log.b.String()
	return j
}

// finish runs a job that must succeed within an hour.
func (l *lab) finish(args string, lasts time.Duration) labJob {
	j := l.run(args+" --wait 1h", lasts)
	if j.code != 0 {
		l.t.Errorf("%s exited with status %d:\n%s", args, j.code, j.log)
	}
	return j
}

func (l *lab) rigs(pool string, names ...string) {
	d := client.OwnPool(pool, uint64(len(names)))
	d.TTLDefault, d.TicketTTL = day, day
	for _, name := range names {
		d.Seats = append(d.Seats, apiv1.OwnSeat{Name: name})
	}
	l.must(l.c.CreatePool(l.t.Context(), d))
}

func (l *lab) loadContract() {
	floating := func(n uint64) signed.Product { return signed.Product{Model: signed.Floating, Quantity: n} }
	today := time.Now().UTC().Truncate(24 * time.Hour)
	c := signed.Contract{
		ID: "lab", Revision: 1, Customer: "Example", Email: "it@example.com",
		Start: today, Expiry: today.AddDate(1, 0, 0),
		Products: map[string]signed.Product{
			"sim": floating(1), "mesh": floating(1), "cad": floating(9), "fem": floating(9),
			"units": floating(10), "solver": floating(0), "viewer": floating(0),
		},
		Terms: map[string]signed.Terms{"solver": {Uses: "units", Cost: 6}, "viewer": {Uses: "units", Cost: 6}},
	}
	document, err := c.Sign(labVendor)
	l.must(nil, err)
	l.must(l.c.PutContract(l.t.Context(), document))
}

// bought creates a pool on the lab's contract, and adds products to its definition.
func (l *lab) bought(d apiv1.PoolDefinition, products ...string) {
	l.t.Helper()
	d.Contract, d.QueueLimit, d.TTLDefault, d.TicketTTL = "lab", 100, day, day
	if d.Products == nil {
		d.Products = map[string]apiv1.PoolProduct{}
	}
	for _, name := range products {
		d.Products[name] = apiv1.PoolProduct{}
	}
	l.must(l.c.CreatePool(l.t.Context(), d))
	l.must(l.c.ActivatePool(l.t.Context(), d.Name))
}

// setBroken takes a resource out of service, or puts it back.
func (l *lab) setBroken(pool, seat string, broken bool) {
	a, err := l.c.Pool(l.t.Context(), pool)
	l.must(nil, err)
	d, why := a.Value.Definition, ""
	if broken {
		why = "the battery is swollen"
	}
	d.Seats[slices.IndexFunc(d.Seats, func(x apiv1.OwnSeat) bool { return x.Name == seat })].OutOfService = &why
	l.must(l.c.ReplacePool(l.t.Context(), d))
}

func (l *lab) used(pool string) uint64 {
	a, err := l.c.Pool(l.t.Context(), pool)
	l.must(nil, err)
	return a.Value.Use.Used
}
