// Command fill has a stopped node live through a month of checkouts in minutes, for tests. It runs the node's own
// code with a clock that it moves itself.
package main

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/trail"
	"github.com/licet/licet/transport"
)

// days is how long the history is: less than a lease may last.
const days = 29

var (
	file     = flag.String("config", "", "`FILE` with the node's configuration")
	contract = flag.String("contract", "", "`FILE` with the signed contract many, which has products cad, sim and team")
	pools    = flag.Int("pools", 220, "how many pools there are")
	seats    = flag.Int("seats", 5000, "how many seats stay out")
	rows     = flag.Int("rows", 49_000, "how many rows of history there are in the end")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

// filler is also the node's clock.
type filler struct {
	node        *cluster.Node
	behind, ids atomic.Int64
}

func (f *filler) Now() (wall, steady time.Time) {
	now := time.Now().Add(-time.Duration(f.behind.Load()))
	return now.Round(0), now
}

func run() error {
	c, err := config.Load(*file, nil, nil)
	document, unread := os.ReadFile(*contract)
	if err := errors.Join(err, unread); err != nil {
		return err
	}
	f := new(filler)
	f.behind.Store(int64(days * 24 * time.Hour))
	if err := f.start(c); err != nil {
		return err
	}
	if text, err := signed.Received(string(document), signed.ContractKind); err == nil {
		f.do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: text}}})
	}
	f.do(&fsmpb.Body{Kind: &fsmpb.Body_CreateToken{CreateToken: &fsmpb.CreateToken{
		Name: "month", Role: string(fsm.Auditor), Hash: make([]byte, sha256.Size), ExpiryMs: time.Now().Add(48 * time.Hour).UnixMilli(),
	}}})
	f.live()
	return f.node.Stop(context.Background())
}

func (f *filler) start(c config.Config) error {
	certificates, err := transport.LoadCertificates(transport.Files{CA: c.TLS.CA, Certificate: c.TLS.Cert, Key: c.TLS.Key})
	pem, unread := os.ReadFile(c.Cluster.VendorKeys[0])
	vendor, unparsed := signed.ParsePublicKey(pem)
	if err := errors.Join(err, unread, unparsed); err != nil {
		return err
	}
	port, err := transport.Listen(context.Background(), c.Node.Listen.String(), transport.Options{Certificates: certificates})
	if err != nil {
		return err
	}
	f.node, err = cluster.Start(cluster.Options{
		ID: c.Node.ID, Site: c.Node.Site, Version: "fill", DataDir: c.Node.DataDir, Advertise: c.Node.Advertise.String(), Port: port, Certificates: certificates,
		Expect: 1, VendorKeys: []ed25519.PublicKey{vendor}, HeartbeatTimeout: time.Second, ElectionTimeout: time.Second,
		SnapshotThreshold: 1000, TrailingLogs: 100, SnapshotInterval: time.Second, TrailFileBytes: int64(c.Audit.FileBytes), TrailTotalBytes: int64(c.Audit.TotalBytes),
		Queue: c.Limits.Queue, BatchCommands: c.Limits.BatchCommands, BatchBytes: int(c.Limits.BatchBytes), RequestTimeout: time.Minute, MaxClockSkew: time.Minute,
		Clock: f, Log: hclog.NewNullLogger(),
	})
	for err == nil && f.node.Ready() != nil {
		<-time.After(100 * time.Millisecond)
	}
	return err
}

func (f *filler) do(body *fsmpb.Body) (o *fsmpb.Outcome) {
	command, err := fsm.NewCommand("operator", fmt.Sprint("fill-", f.ids.Add(1)), body)
	if err == nil {
		o, err = f.node.Propose(context.Background(), command)
	}
	if err != nil || o.Refusal != nil {
		log.Fatal(body, o, err)
	}
	return o
}

func each(n int, do func(i int)) {
	const workers = 1000
	var all sync.WaitGroup
	for w := range min(n, workers) {
		all.Go(func() {
			for i := w; i < n; i += workers {
				do(i)
			}
		})
	}
	all.Wait()
}

func (f *filler) live() {
	holder := make([]byte, fsm.HolderSize)
	ask := func(pool, user int, product, project string) uint64 {
		return f.do(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: &fsmpb.Checkout{
			Pool: fmt.Sprint("pool-", pool%*pools), Product: product, User: fmt.Sprintf("user-%d@acme.example", user), Client: "ws", Project: project, Queue: true, Holder: holder,
		}}}).GetLease().GetLease().GetId()
	}
	each(*pools, func(i int) {
		p := &fsmpb.Pool{
			Name: fmt.Sprint("pool-", i), Contract: "many", Size: 20_000, TtlMax: fsm.MaxTTL, TtlDefault: fsm.MaxTTL, TicketTtl: fsm.MaxTTL, QueueLimit: 1000,
			Products: []*fsmpb.PoolProduct{{Name: "cad"}, {Name: "sim", Cap: 1}, {Name: "team"}},
		}
		f.do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p, Create: true}}})
		f.do(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: p.Name, Active: true}}})
	})
	each(*seats, func(i int) { ask(i, i, "cad", "") })
	each(10, func(i int) { ask(2, i, "team", "atlas") })
	// These wait for a capped product all month.
	each(*seats/50, func(i int) { ask(0, i, "sim", "") })
	pairs := (*rows - *seats) / (2 * days * 24)
	for hour := range days * 24 {
		f.behind.Add(-int64(time.Hour))
		each(pairs, func(i int) {
			f.do(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: ask(hour*pairs+i, i, "cad", ""), Holder: holder}}})
		})
		if hour == (days-1)*24 {
			f.awaitSave()
		}
	}
}

// awaitSave returns when the seats were saved within the last day. A node looks only once a second, which is days here.
func (f *filler) awaitSave() {
	v := f.node.View()
	dir, err := f.node.History(context.Background(), v)
	if err != nil {
		log.Fatal(err)
	}
	recent := func(x trail.Save) bool { return v.Clock().WallMs-x.WallMs < (24 * time.Hour).Milliseconds() }
	for !slices.ContainsFunc(trail.Saves(dir), recent) {
		<-time.After(100 * time.Millisecond)
	}
}
