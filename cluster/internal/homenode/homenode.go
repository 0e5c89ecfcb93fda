// Package homenode implements what a lease's home node (its anchor) does to keep the lease working through a
// network partition (rules S2, S3).
//
// A node either extends a lease or confirms its end, never both. It confirms with two numbers: an
// end on the lease clock, and the log index up to which it knows of withdrawn leases. Both are on
// disk before the leader hears them, and the node extends only leases with a later end, from a
// state that is at least as new. In turn each running extension holds both numbers back. A state
// that lags only knows earlier ends, so it errs on the safe side.
package homenode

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

// Options is what an anchor needs from its node.
type Options struct {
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

// record is the content of File.
type record struct {
	// The node extends only from a state that has Applied. AppliedMs is that state's lease clock.
	Applied   Entry `json:"applied"`
	AppliedMs int64 `json:"applied_ms"`
	// EndedMs is the latest end that the node has confirmed.
	EndedMs int64 `json:"ended_ms"`
	// LongestExtension is the longest extension that may still be running.
	LongestExtension time.Duration `json:"owed_ns"`
	// LastCommit is the last entry that anchored a lease here.
	LastCommit Entry `json:"answered"`
	// The lease clock was at most MaxLeaseClockMs when the node's wall clock showed WallMs.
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

// HomeNode extends leases and confirms their ends. It is safe for concurrent use.
type HomeNode struct {
	options Options
	path    string
	clock   leaseClock

	// writeMu is held while the file is written, and written is the last version that reached the disk.
	writeMu        sync.Mutex
	writtenVersion atomic.Uint64
	write          func(path string, text []byte) error

	// mu is never held while the file is written. The node keeps a promise from the moment it makes it,
	// and tells nobody of it before it is on disk.
	mu        sync.Mutex
	current   record
	updatedAt time.Time
	// version counts the changes of promised. Extensions wait for the version extensionVersion.
	version, extensionVersion uint64
	// hasLeft is set once the node has left its cluster.
	hasLeft    bool
	extensions map[uint64]extension
	// oldExtensionsEnd is when the extensions of the previous process have run out.
	oldExtensionsEnd time.Time
	// commitAtStart is the last answer that the previous process saved. Until this process has one of its own, extended
	// has the leases that it has extended.
	commitAtStart      Entry
	extendedSinceStart map[uint64]bool
}

// Open reads the promises in a data directory.
func Open(dir string, node Options) (*HomeNode, error) {
	h := &HomeNode{options: node, path: filepath.Join(dir, File), write: atomicfile.WriteDurably, extensions: map[uint64]extension{}}
	text, err := os.ReadFile(h.path)
	if err == nil {
		err = json.Unmarshal(text, &h.current)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("can't read %s, and without it seats could be granted twice: %w; "+
			"wipe the data directory, start the node and run `licet cluster replace`", h.path, err)
	}
	_, steady := node.Now()
	h.oldExtensionsEnd = steady.Add(withDrift(h.current.LongestExtension))
	h.commitAtStart = h.current.LastCommit
	h.extendedSinceStart = map[uint64]bool{}
	h.clock.restore(node, h.current)
	return h, nil
}

// CommittedEntries returns the entries that the node should apply, even if no leader tells it to.
func (h *HomeNode) CommittedEntries() [2]Entry { return h.clock.committedEntries() }

// Extend answers a renewal as fsm.View.Extend does. An error means that the disk has failed.
func (h *HomeNode) Extend(renewal *fsmpb.Renew, name string) (*fsmpb.Outcome, error) {
	outcome, version := h.extend(renewal, name)
	if err := h.flush(version); err != nil {
		return nil, err
	}
	return outcome, nil
}

// extend also returns the version that must be on disk before the holder hears the outcome.
func (h *HomeNode) extend(renewal *fsmpb.Renew, name string) (*fsmpb.Outcome, uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	view, next := h.viewAndRecord()
	leaseMs, known := h.clock.upperBound()
	if h.hasLeft || !known || view.Index() < next.Applied.Index {
		return nil, 0
	}
	wall, steady := h.options.Now()
	outcome, endsMs := view.Extend(renewal, seats.Extension{
		Node: name, EndedMs: max(next.EndedMs, h.clock.lapsedUntilMs()), LeaseMs: leaseMs,
		WallMs: max(wall.Add(h.options.Skew()).UnixMilli(), leaseMs+view.Clock().PauseMs),
	})
	result := outcome.GetLease()
	if result == nil {
		return outcome, 0
	}
	if !h.hasCommittedSinceStart() {
		h.extendedSinceStart[renewal.Lease] = true
	}
	ttl := time.Duration(result.Lease.Ttl) * time.Second
	result.EndsMs = wall.Add(ttl).UnixMilli()
	result.Anchor.UntilMs = wall.Unix()*1000 + int64(result.Anchor.RideFor)*1000
	h.clock.recordExtension(steady.Add(ttl))
	granted := extension{endsMs, view.Index(), steady.Add(withDrift(ttl)), leaseMs + withDrift(ttl).Milliseconds()}
	if granted.untilMs <= endsMs {
		return outcome, 0
	}
	if ttl > next.LongestExtension || next.EndedMs != h.current.EndedMs {
		next.LongestExtension = max(next.LongestExtension, ttl)
		h.extensionVersion = h.setRecord(next)
	}
	if earlier := h.extensions[renewal.Lease]; earlier.until.After(granted.until) {
		granted.until = earlier.until
		granted.untilMs = max(earlier.untilMs, granted.untilMs)
	}
	h.extensions[renewal.Lease] = granted
	return outcome, h.extensionVersion
}

// MayResume reports whether a new program may start with a lease (rule S7). A node that has restarted during a
// partition may have an old copy of its disk, with leases whose end it has confirmed since. So it trusts only those
// that a running program has renewed.
func (h *HomeNode) MayResume(lease uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hasCommittedSinceStart() || h.extendedSinceStart[lease]
}

func (h *HomeNode) hasCommittedSinceStart() bool {
	return h.clock.committedEntries()[1] != h.commitAtStart
}

// Confirm promises as much of what is asked as the running extensions allow. An error means that
// the disk has failed.
func (h *HomeNode) Confirm(request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	h.mu.Lock()
	view, next := h.viewAndRecord()
	confirmation := h.limitToExtensions(view, &fsmpb.Confirmation{Node: request.Node, EndedMs: request.EndedMs, Index: min(request.Index, view.Index())})
	next.EndedMs = max(next.EndedMs, confirmation.EndedMs)
	if next.EndedMs != h.current.EndedMs || confirmation.Index > h.current.Applied.Index {
		h.setRecord(next)
	}
	version := h.version
	h.mu.Unlock()
	if err := h.flush(version); err != nil {
		return nil, err
	}
	return confirmation, nil
}

// Leave ends all extending, and confirms every lease that the running extensions allow. It saves nothing,
// so the node must already be unable to start again.
func (h *HomeNode) Leave(name string) *fsmpb.Confirmation {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hasLeft = true
	view, _ := h.viewAndRecord()
	return h.limitToExtensions(view, &fsmpb.Confirmation{Node: name, EndedMs: math.MaxInt64, Index: math.MaxInt64, Left: true})
}

// limitToExtensions cuts a confirmation back to what no running extension holds back.
func (h *HomeNode) limitToExtensions(view *fsm.View, c *fsmpb.Confirmation) *fsmpb.Confirmation {
	if _, steady := h.options.Now(); steady.Before(h.oldExtensionsEnd) {
		return &fsmpb.Confirmation{Node: c.Node}
	}
	h.dropExpiredExtensions(view)
	for _, ext := range h.extensions {
		c.EndedMs = min(c.EndedMs, ext.endsMs-1)
		c.Index = min(c.Index, ext.index)
	}
	return c
}

// Save writes what has changed, unless that was done a moment ago and now is false.
func (h *HomeNode) Save(force bool) error { return h.flush(h.recordProgress(force)) }

func (h *HomeNode) recordProgress(force bool) (version uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, steady := h.options.Now()
	if !force && steady.Sub(h.updatedAt) < saveEvery {
		return 0
	}
	// While extensions may be running, the file also follows the clock.
	if h.current.LongestExtension == 0 && h.clock.committedEntries()[1] == h.current.LastCommit {
		return 0
	}
	view, next := h.viewAndRecord()
	h.dropExpiredExtensions(view)
	if len(h.extensions) == 0 && !steady.Before(h.oldExtensionsEnd) {
		next.LongestExtension = 0
	}
	return h.setRecord(next)
}

// viewAndRecord returns the node's state, and the promises brought up to it.
func (h *HomeNode) viewAndRecord() (*fsm.View, record) {
	view, _ := h.options.Applied()
	next := h.current
	if view.Index() > next.Applied.Index {
		if view.Clock().LeaseMs() < next.AppliedMs {
			// Only a restored backup sets the lease clock back, and it has no anchors.
			next.EndedMs = 0
		}
		next.Applied, next.AppliedMs = Entry{view.Term(), view.Index()}, view.Clock().LeaseMs()
	}
	return view, next
}

// dropExpiredExtensions forgets the extensions that have run out, or that a committed renewal has overtaken.
func (h *HomeNode) dropExpiredExtensions(view *fsm.View) {
	_, steady := h.options.Now()
	maps.DeleteFunc(h.extensions, func(lease uint64, ext extension) bool {
		return !steady.Before(ext.until) || view.LeaseOutlasts(lease, ext.untilMs)
	})
}

// setRecord takes new promises, and returns their version. The caller holds a.mu.
func (h *HomeNode) setRecord(next record) uint64 {
	h.clock.saveTo(&next)
	h.current = next
	_, h.updatedAt = h.options.Now()
	h.version++
	return h.version
}

// flush returns once a version, or a later one, is on disk.
func (h *HomeNode) flush(version uint64) error {
	if h.writtenVersion.Load() >= version {
		return nil
	}
	h.writeMu.Lock()
	defer h.writeMu.Unlock()
	if h.writtenVersion.Load() >= version {
		return nil
	}
	h.mu.Lock()
	newest := h.current
	version = h.version
	h.mu.Unlock()
	text, err := json.Marshal(newest)
	if err == nil {
		err = h.write(h.path, append(text, '\n'))
	}
	if err == nil {
		h.writtenVersion.Store(version)
	}
	return err
}
