// Package anchor implements what a lease's home node (its anchor) does to keep the lease working through a
// network partition (rules S2, S3).
//
// A node either extends a lease or confirms its end, never both. It confirms with two numbers: an
// end on the lease clock, and the log index up to which it knows of withdrawn leases. Both are on
// disk before the leader hears them, and the node extends only leases with a later end, from a
// state that is at least as new. In turn each running extension holds both numbers back. A state
// that lags only knows earlier ends, so it errs on the safe side.
package anchor

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/atomicfile"
)

// File holds the node's promises. A node that never anchored a lease has none.
const File = "anchor.json"

// saveEvery is how often new progress is saved. A lease that was checked out within that time before a
// crash may not survive a network partition.
const saveEvery = time.Second

// Node is what an anchor needs from its node.
type Node struct {
	// Now reads the wall clock and the steady clock.
	Now func() (wall, steady time.Time)
	// Applied returns the node's state, and the steady time at which its last entry was applied.
	Applied func() (*fsm.View, time.Time)
	// Skew returns how far clocks may be apart (rule D3).
	Skew func() time.Duration
}

// Entry names a committed entry of the log.
type Entry struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// promises is the content of File.
type promises struct {
	// The node extends only from a state that has Applied. AppliedMs is that state's lease clock.
	Applied   Entry `json:"applied"`
	AppliedMs int64 `json:"applied_ms"`
	// EndedMs is the latest end that the node has confirmed.
	EndedMs int64 `json:"ended_ms"`
	// Owed is the longest extension that may still be running.
	Owed time.Duration `json:"owed_ns"`
	// Answered is the last entry that anchored a lease here.
	Answered Entry `json:"answered"`
	// The lease clock was at most LeaseMs when the node's wall clock showed WallMs.
	LeaseMs int64 `json:"lease_ms"`
	WallMs  int64 `json:"wall_ms"`
	// LapsedMs is set after a long outage of the node. Leases that ended by then have no holder any more,
	// and an operator may have marked the site as down.
	LapsedMs int64 `json:"lapsed_ms,omitempty"`
}

// extension is what a running extension holds back, and when it runs out: on the steady clock, and
// at the latest on the lease clock.
type extension struct {
	endsMs  int64
	index   uint64
	until   time.Time
	untilMs int64
}

// Anchor extends leases and confirms their ends. It is safe for concurrent use.
type Anchor struct {
	node  Node
	path  string
	clock leaseClock

	// writing is held while the file is written, and written is the last version that reached the disk.
	writing sync.Mutex
	written atomic.Uint64
	write   func(path string, text []byte) error

	// mu is never held while the file is written. The node keeps a promise from the moment it makes it,
	// and tells nobody of it before it is on disk.
	mu         sync.Mutex
	promised   promises
	promisedAt time.Time
	// version counts the changes of promised. Extensions wait for the version owedIn.
	version, owedIn uint64
	// left is set once the node has left its cluster.
	left    bool
	running map[uint64]extension
	// forgotten is when the extensions of the previous process have run out.
	forgotten time.Time
	// inherited is the last answer that the previous process saved. Until this process has one of its own, extended
	// has the leases that it has extended.
	inherited Entry
	extended  map[uint64]bool
}

// Open reads the promises in a data directory.
func Open(dir string, node Node) (*Anchor, error) {
	a := &Anchor{node: node, path: filepath.Join(dir, File), write: atomicfile.WriteDurably, running: map[uint64]extension{}}
	text, err := os.ReadFile(a.path)
	if err == nil {
		err = json.Unmarshal(text, &a.promised)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("can't read %s, and without it seats could be granted twice: %w; "+
			"wipe the data directory, start the node and run `licet cluster replace`", a.path, err)
	}
	_, steady := node.Now()
	a.forgotten = steady.Add(withDrift(a.promised.Owed))
	a.inherited = a.promised.Answered
	a.extended = map[uint64]bool{}
	a.clock.resume(node, a.promised)
	return a, nil
}

// Committed returns the entries that the node should apply, even if no leader tells it to.
func (a *Anchor) Committed() [2]Entry { return a.clock.committed() }

// Extend answers a renewal as fsm.View.Extend does. An error means that the disk has failed.
func (a *Anchor) Extend(renewal *fsmpb.Renew, name string) (*fsmpb.Outcome, error) {
	o, version := a.extend(renewal, name)
	if err := a.flush(version); err != nil {
		return nil, err
	}
	return o, nil
}

// extend also returns the version that must be on disk before the holder hears the outcome.
func (a *Anchor) extend(renewal *fsmpb.Renew, name string) (*fsmpb.Outcome, uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	view, next := a.look()
	leaseMs, known := a.clock.latest()
	if a.left || !known || view.Index() < next.Applied.Index {
		return nil, 0
	}
	wall, steady := a.node.Now()
	o, endsMs := view.Extend(renewal, seats.Extension{
		Node: name, EndedMs: max(next.EndedMs, a.clock.lapsed()), LeaseMs: leaseMs,
		WallMs: max(wall.Add(a.node.Skew()).UnixMilli(), leaseMs+view.Clock().PauseMs),
	})
	x := o.GetLease()
	if x == nil {
		return o, 0
	}
	if !a.hasAnswer() {
		a.extended[renewal.Lease] = true
	}
	ttl := time.Duration(x.Lease.Ttl) * time.Second
	x.EndsMs = wall.Add(ttl).UnixMilli()
	x.Anchor.UntilMs = wall.Unix()*1000 + int64(x.Anchor.RideFor)*1000
	a.clock.extended(steady.Add(ttl))
	given := extension{endsMs, view.Index(), steady.Add(withDrift(ttl)), leaseMs + withDrift(ttl).Milliseconds()}
	if given.untilMs <= endsMs {
		return o, 0
	}
	if ttl > next.Owed || next.EndedMs != a.promised.EndedMs {
		next.Owed = max(next.Owed, ttl)
		a.owedIn = a.promise(next)
	}
	if earlier := a.running[renewal.Lease]; earlier.until.After(given.until) {
		given.until = earlier.until
		given.untilMs = max(earlier.untilMs, given.untilMs)
	}
	a.running[renewal.Lease] = given
	return o, a.owedIn
}

// MayResume reports whether a new program may start with a lease (rule S7). A node that has restarted during a
// partition may have an old copy of its disk, with leases whose end it has confirmed since. So it trusts only those
// that a running program has renewed.
func (a *Anchor) MayResume(lease uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.hasAnswer() || a.extended[lease]
}

func (a *Anchor) hasAnswer() bool { return a.clock.committed()[1] != a.inherited }

// Confirm promises as much of what is asked as the running extensions allow. An error means that
// the disk has failed.
func (a *Anchor) Confirm(asked *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	a.mu.Lock()
	view, next := a.look()
	c := a.allowed(view, &fsmpb.Confirmation{Node: asked.Node, EndedMs: asked.EndedMs, Index: min(asked.Index, view.Index())})
	next.EndedMs = max(next.EndedMs, c.EndedMs)
	if next.EndedMs != a.promised.EndedMs || c.Index > a.promised.Applied.Index {
		a.promise(next)
	}
	version := a.version
	a.mu.Unlock()
	if err := a.flush(version); err != nil {
		return nil, err
	}
	return c, nil
}

// Leave ends all extending, and confirms every lease that the running extensions allow. It saves nothing,
// so the node must already be unable to start again.
func (a *Anchor) Leave(name string) *fsmpb.Confirmation {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.left = true
	view, _ := a.look()
	return a.allowed(view, &fsmpb.Confirmation{Node: name, EndedMs: math.MaxInt64, Index: math.MaxInt64, Left: true})
}

// allowed cuts a confirmation back to what no running extension holds back.
func (a *Anchor) allowed(view *fsm.View, c *fsmpb.Confirmation) *fsmpb.Confirmation {
	if _, steady := a.node.Now(); steady.Before(a.forgotten) {
		return &fsmpb.Confirmation{Node: c.Node}
	}
	a.dropRunOut(view)
	for _, x := range a.running {
		c.EndedMs = min(c.EndedMs, x.endsMs-1)
		c.Index = min(c.Index, x.index)
	}
	return c
}

// Save writes what has changed, unless that was done a moment ago and now is false.
func (a *Anchor) Save(now bool) error { return a.flush(a.progress(now)) }

func (a *Anchor) progress(now bool) (version uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	_, steady := a.node.Now()
	if !now && steady.Sub(a.promisedAt) < saveEvery {
		return 0
	}
	// While extensions may be running, the file also follows the clock.
	if a.promised.Owed == 0 && a.clock.committed()[1] == a.promised.Answered {
		return 0
	}
	view, next := a.look()
	a.dropRunOut(view)
	if len(a.running) == 0 && !steady.Before(a.forgotten) {
		next.Owed = 0
	}
	return a.promise(next)
}

// look returns the node's state, and the promises brought up to it.
func (a *Anchor) look() (*fsm.View, promises) {
	view, _ := a.node.Applied()
	next := a.promised
	if view.Index() > next.Applied.Index {
		if view.Clock().LeaseMs() < next.AppliedMs {
			// Only a restored backup sets the lease clock back, and it has no anchors.
			next.EndedMs = 0
		}
		next.Applied, next.AppliedMs = Entry{view.Term(), view.Index()}, view.Clock().LeaseMs()
	}
	return view, next
}

// dropRunOut forgets the extensions that have run out, or that a committed renewal has overtaken.
func (a *Anchor) dropRunOut(view *fsm.View) {
	_, steady := a.node.Now()
	maps.DeleteFunc(a.running, func(lease uint64, x extension) bool {
		return !steady.Before(x.until) || view.LeaseOutlasts(lease, x.untilMs)
	})
}

// promise takes new promises, and returns their version. The caller holds a.mu.
func (a *Anchor) promise(next promises) uint64 {
	a.clock.describe(&next)
	a.promised = next
	_, a.promisedAt = a.node.Now()
	a.version++
	return a.version
}

// flush returns once a version, or a later one, is on disk.
func (a *Anchor) flush(version uint64) error {
	if a.written.Load() >= version {
		return nil
	}
	a.writing.Lock()
	defer a.writing.Unlock()
	if a.written.Load() >= version {
		return nil
	}
	a.mu.Lock()
	newest := a.promised
	version = a.version
	a.mu.Unlock()
	text, err := json.Marshal(newest)
	if err == nil {
		err = a.write(a.path, append(text, '\n'))
	}
	if err == nil {
		a.written.Store(version)
	}
	return err
}
