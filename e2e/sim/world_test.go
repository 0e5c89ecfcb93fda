package sim

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/transport"
)

const (
	// maxSkew is how far a node's clock may be from the others'; maxDrift by how much, relative to 1, clocks run fast or slow.
	maxSkew  = 5 * time.Second
	maxDrift = 0.002
	// recovery is how soon a cluster has to serve again once nothing is wrong any more.
	recovery = 10 * time.Second
)

// vendor signs the contracts.
var vendor = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// world is a run: everything that there is, drawn from a seed.
type world struct {
	seed  uint64
	load  load
	nodes int
	dir   string
	// A story may set these before its nodes start.
	electionTimeout time.Duration
	trailingLogs    uint64
	// journal takes all events and the nodes' logs.
	journal io.Writer
	// founders are the addresses of the first nodes, by which all find the cluster.
	founders  []string
	authority *transport.Authority
	network   *network.Network
	witness   *witness
	chronicle *chronicle
	// beliefs is nil unless the load is "cuts".
	beliefs *beliefs
	// company is nil unless the load is "desks".
	company *company
	began   time.Time
	// ctx ends with the run.
	ctx    context.Context
	cancel context.CancelFunc

	// repairs is held while a disk is lost.
	repairs chan struct{}
	// losing is the site whose disk is lost, until it is back.
	losing atomic.Pointer[site]
	// forked is set by a recovery, which the witness can't follow.
	forked atomic.Bool
	// jumping is set while most clocks are wrong.
	jumping atomic.Bool

	mu    sync.Mutex
	sites []*site
	// violation is the first thing that was wrong, empty if nothing was.
	violation string
	// broken are the kinds of disk faults that there were.
	broken bool
	counts map[string]int
	// finished: clients ask for nothing new.
	finished bool
	// lasted is how long the run took in virtual time.
	lasted time.Duration
	// faults is how many were drawn.
	faults int
}

// newWorld founds nothing yet.
func newWorld(seed uint64, l load, dir string, journal io.Writer) (*world, error) {
	w := &world{
		seed: seed, load: l, dir: dir, journal: journal, began: time.Now(), counts: map[string]int{},
		repairs: make(chan struct{}, 1),
	}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	w.network = network.New(w.draws("network"))
	w.witness = newWitness(w)
	w.chronicle = newChronicle(w)
	w.nodes = 3
	if w.draws("nodes").IntN(l.three+1) == 0 {
		w.nodes = 5
	}
	var err error
	if w.authority, err = transport.NewAuthority("sim", transport.Validity{For: 1000 * time.Hour}); err != nil {
		return nil, err
	}
	if err := w.authority.Pair().Write(filepath.Join(w.dir, "ca.pem"), filepath.Join(w.dir, "ca-key.pem")); err != nil {
		return nil, err
	}
	for i := range w.nodes {
		w.founders = append(w.founders, fmt.Sprint("n", i))
	}
	for _, id := range w.founders {
		if _, err := w.add(id); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// add makes a site, which is not started.
func (w *world) add(id string) (*site, error) {
	s, err := w.newSite(id)
	if err != nil {
		return nil, err
	}
	w.network.SetLatency(id, w.load.roundTrip/4)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sites = append(w.sites, s)
	return s, nil
}

// members are the sites that are not retired.
func (w *world) members() []*site {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.sites), func(s *site) bool { return s.retired })
}

// leader is the site that leads, nil if none says so.
func (w *world) leader() *site {
	var best *site
	var term uint64
	for _, s := range w.members() {
		if n := s.node(); n != nil {
			if is := n.Status(); is.Role == cluster.Leader && is.Term >= term {
				best, term = s, is.Term
			}
		}
	}
	return best
}

// over reports whether the run has ended.
func (w *world) over() bool { return w.ctx.Err() != nil }

// note writes an event into the journal.
func (w *world) note(format string, args ...any) {
	fmt.Fprintln(w.journal, time.Now().UTC().Format(journalTime), strings.ReplaceAll(fmt.Sprintf(format, args...), w.dir, ""))
}

// count counts what a run has seen.
func (w *world) count(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[what]++
}

// violate says what must not be. The first one ends the run.
func (w *world) violate(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	w.note("VIOLATION: %s", text)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.violation == "" {
		w.violation = text
		w.cancel()
	}
}

// diskFaults reports whether an error is of those that were injected into a disk.
func (w *world) diskFaults(err error) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.broken && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EIO) || strings.Contains(err.Error(), "the disk did not"))
}

// contract is what all seats and instances are drawn from: few, so that clients get into each other's way.
func contract() (string, error) {
	c := &signed.Contract{
		ID: "c", Revision: 1, Customer: "ACME", Email: "licenses@acme.example",
		Start: time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
		Users: map[string]uint64{"primary": users},
		Products: map[string]signed.Product{
			"f": {Model: signed.Floating, Quantity: 6}, "g": {Model: signed.Floating, Quantity: 4}, "t": {Model: signed.Team, Quantity: 2},
			"h": {Model: signed.Floating, Quantity: 2}, "w": {Model: signed.Floating, Quantity: 3},
		},
		Terms: map[string]signed.Terms{"h": {Seat: signed.SeatMachine, Sessions: 2}},
	}
	return c.Sign(vendor)
}

// users is what all instances share.
const users = 12

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pause has virtual time pass, whatever ends meanwhile.
func pause(d time.Duration) { _ = sleep(context.Background(), d) }
