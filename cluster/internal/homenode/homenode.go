// Package homenode keeps leases working through a network partition (rules S2, S3). A lease's home node is the node
// that received its checkout; protobuf messages and files call it the "anchor". An isolated home node extends its
// leases by itself, so the leader may free their seats only after the home node confirms that they have ended.
//
// A node either extends a lease or confirms its end, never both. A confirmation has two numbers: a time on the
// lease clock (the cluster's clock for lease expiry), and the log index up to which the node knows of withdrawn
// leases. The node saves both before it replies. Afterwards it extends only leases that end later, and only from a
// state that is at least as new. In turn, each running extension limits the numbers that the node may confirm. A
// lagging state only knows earlier ends, so it errs on the safe side.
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

// File stores the node's record in the data directory. It exists only once the node has been a home node.
const File = "anchor.json"

// saveEvery is how often new progress is saved. A lease that was checked out within that time before a
// crash may not survive a network partition.
const saveEvery = time.Second

// Options give a HomeNode access to the node's clocks and state.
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

// record is the content of File: the confirmations and extensions that the node must still honour after a restart.
type record struct {
	// The node extends only from a state that includes the entry Applied. AppliedMs is that state's lease clock.
	Applied   Entry `json:"applied"`
	AppliedMs int64 `json:"applied_ms"`
	// EndedMs is the latest end that the node has confirmed.
	EndedMs int64 `json:"ended_ms"`
	// LongestExtension is the longest extension that may still be running.
	LongestExtension time.Duration `json:"owed_ns"`
	// LastCommit is the last entry that made this node a lease's home node.
	LastCommit Entry `json:"answered"`
	// The lease clock was at most LeaseMs when the node's wall clock showed WallMs.
	LeaseMs int64 `json:"lease_ms"`
	WallMs  int64 `json:"wall_ms"`
	// LapsedMs is set after a long outage of the node. Leases that ended by then have no holder any more,
	// and an operator may have marked the site as down.
	LapsedMs int64 `json:"lapsed_ms,omitempty"`
}

// extension is a renewal that this node has granted without the cluster.
type extension struct {
	// endsMs is the lease's committed end, and index is the log index of the state that the node used. While the
	// extension runs, confirmations stay before endsMs and at or below index.
	endsMs int64
	index  uint64
	// until is when the extension expires on the steady clock. untilMs is the upper bound on the lease clock.
	until   time.Time
	untilMs int64
}

// HomeNode extends leases and confirms their ends. It is safe for concurrent use.
type HomeNode struct {
	options Options
	path    string
	clock   leaseClock

	// writeMu is held while the file is written, and writtenVersion is the last version that reached the disk.
	writeMu        sync.Mutex
	writtenVersion atomic.Uint64
	write          func(path string, text []byte) error

	// mu guards the fields below, and is never held while the file is written. The node obeys a change of the record
	// at once, but sends no reply that depends on the change until it is on disk.
	mu        sync.Mutex
	current   record
	updatedAt time.Time
	// version counts the changes of current. An extension is returned only when extensionVersion is on disk.
	version, extensionVersion uint64
	// hasLeft is set once the node has left its cluster.
	hasLeft    bool
	extensions map[uint64]extension
	// oldExtensionsEnd is when the extensions of the previous process have run out.
	oldExtensionsEnd time.Time
	// commitAtStart is the LastCommit that the previous process saved. extendedSinceStart holds the leases that
	// this process extended before its own first commit. MayResume uses both.
	commitAtStart      Entry
	extendedSinceStart map[uint64]bool
}

// Open reads the record in a data directory.
func Open(dir string, options Options) (*HomeNode, error) {
	h := &HomeNode{
		options:    options,
		path:       filepath.Join(dir, File),
		write:      atomicfile.WriteDurably,
		extensions: map[uint64]extension{},
	}
	text, err := os.ReadFile(h.path)
	if err == nil {
		err = json.Unmarshal(text, &h.current)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("can't read %s, and without it seats could be granted twice: %w; "+
			"wipe the data directory, start the node and run `licet cluster replace`", h.path, err)
	}
	_, steady := options.Now()
	h.oldExtensionsEnd = steady.Add(withDrift(h.current.LongestExtension))
	h.commitAtStart = h.current.LastCommit
	h.extendedSinceStart = map[uint64]bool{}
	h.clock.restore(options, h.current)
	return h, nil
}

// CommittedEntries returns the entries that the node should apply, even if no leader tells it to.
func (h *HomeNode) CommittedEntries() [2]Entry { return h.clock.committedEntries() }

// Extend answers a renewal without the cluster. nodeName is this node's name in the leases. The outcome is nil if the
// node may not extend the lease. An error means that the disk has failed.
func (h *HomeNode) Extend(renewal *fsmpb.Renew, nodeName string) (*fsmpb.Outcome, error) {
	outcome, version := h.extend(renewal, nodeName)
	if err := h.flush(version); err != nil {
		return nil, err
	}
	return outcome, nil
}

// extend does the work of Extend in memory. It also returns the version of the record that must be on disk before
// the client gets the outcome, or 0 if nothing needs to be saved.
func (h *HomeNode) extend(renewal *fsmpb.Renew, nodeName string) (*fsmpb.Outcome, uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	view, next := h.viewAndRecord()
	leaseMs, clockKnown := h.clock.upperBound()
	if h.hasLeft || !clockKnown || view.Index() < next.Applied.Index {
		return nil, 0
	}
	wall, steady := h.options.Now()
	outcome, endsMs := view.Extend(renewal, seats.Extension{
		Node:    nodeName,
		EndedMs: max(next.EndedMs, h.clock.lapsedUntilMs()),
		LeaseMs: leaseMs,
		// The latest that the cluster's wall clock can be. It is ahead of the lease clock by PauseMs.
		WallMs: max(wall.Add(h.options.Skew()).UnixMilli(), leaseMs+view.Clock().PauseMs),
	})
	result := outcome.GetLease()
	if result == nil {
		return outcome, 0 // the lease was not extended
	}
	if !h.hasCommittedSinceStart() {
		h.extendedSinceStart[renewal.Lease] = true
	}
	ttl := time.Duration(result.Lease.Ttl) * time.Second
	result.EndsMs = wall.Add(ttl).UnixMilli()
	graceEndSeconds := wall.Unix() + int64(result.Anchor.RideFor) // RideFor is the rest of the grace period
	result.Anchor.UntilMs = graceEndSeconds * 1000
	h.clock.recordExtension(steady.Add(ttl))
	granted := extension{
		endsMs:  endsMs,
		index:   view.Index(),
		until:   steady.Add(withDrift(ttl)),
		untilMs: leaseMs + withDrift(ttl).Milliseconds(),
	}
	if granted.untilMs <= endsMs {
		// The committed lease already covers this extension.
		return outcome, 0
	}
	h.trackExtension(renewal.Lease, granted, ttl, next)
	return outcome, h.extensionVersion
}

// trackExtension remembers an extension, so that the node doesn't confirm the lease's end while the extension runs.
// next is the updated record from viewAndRecord. The caller holds h.mu.
func (h *HomeNode) trackExtension(lease uint64, granted extension, ttl time.Duration, next record) {
	// The file doesn't list the extensions, but only has the length of the longest. So most of them need no write.
	if ttl > next.LongestExtension || next.EndedMs != h.current.EndedMs {
		next.LongestExtension = max(next.LongestExtension, ttl)
		h.extensionVersion = h.setRecord(next)
	}
	if earlier := h.extensions[lease]; earlier.until.After(granted.until) {
		// A shorter extension doesn't take back the time that an earlier one has granted.
		granted.until = earlier.until
		granted.untilMs = max(earlier.untilMs, granted.untilMs)
	}
	h.extensions[lease] = granted
}

// MayResume reports whether a new program may start with a lease (rule S7). A node that has restarted during a
// partition may have an old copy of its disk, with leases whose end it has confirmed since. So until its first
// commit, it trusts only the leases that a running program has renewed.
func (h *HomeNode) MayResume(lease uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.hasCommittedSinceStart() || h.extendedSinceStart[lease]
}

func (h *HomeNode) hasCommittedSinceStart() bool {
	return h.clock.lastCommitEntry() != h.commitAtStart
}

// Confirm handles the leader's request to confirm that leases have ended. It confirms as much as the running
// extensions allow. An error means that the disk has failed.
func (h *HomeNode) Confirm(request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	h.mu.Lock()
	view, next := h.viewAndRecord()
	wanted := &fsmpb.Confirmation{Node: request.Node, EndedMs: request.EndedMs, Index: min(request.Index, view.Index())}
	confirmation := h.limitToExtensions(view, wanted)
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

// Leave stops extending leases for good, and confirms every lease that the running extensions allow. It saves
// nothing, so the node must already be unable to start again.
func (h *HomeNode) Leave(nodeName string) *fsmpb.Confirmation {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hasLeft = true
	view, _ := h.viewAndRecord()
	allLeases := &fsmpb.Confirmation{Node: nodeName, EndedMs: math.MaxInt64, Index: math.MaxInt64, Left: true}
	return h.limitToExtensions(view, allLeases)
}

// limitToExtensions lowers a confirmation's numbers so that it covers no lease with a running extension.
func (h *HomeNode) limitToExtensions(view *fsm.View, c *fsmpb.Confirmation) *fsmpb.Confirmation {
	if _, steady := h.options.Now(); steady.Before(h.oldExtensionsEnd) {
		// The previous process may have extended any lease, so confirm nothing yet.
		return &fsmpb.Confirmation{Node: c.Node}
	}
	h.dropExpiredExtensions(view)
	for _, ext := range h.extensions {
		c.EndedMs = min(c.EndedMs, ext.endsMs-1)
		c.Index = min(c.Index, ext.index)
	}
	return c
}

// Save writes the record if it has changed. Unless force is set, it writes at most once per saveEvery.
func (h *HomeNode) Save(force bool) error { return h.flush(h.recordProgress(force)) }

// recordProgress updates the record in memory, and returns the version to write, or 0 if no write is needed.
func (h *HomeNode) recordProgress(force bool) (version uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, steady := h.options.Now()
	if !force && steady.Sub(h.updatedAt) < saveEvery {
		return 0
	}
	// While extensions may be running, keep saving, so that the file has a recent reading of the lease clock.
	if h.current.LongestExtension == 0 && h.clock.lastCommitEntry() == h.current.LastCommit {
		return 0
	}
	view, next := h.viewAndRecord()
	h.dropExpiredExtensions(view)
	if len(h.extensions) == 0 && !steady.Before(h.oldExtensionsEnd) {
		next.LongestExtension = 0
	}
	return h.setRecord(next)
}

// viewAndRecord returns the node's state, and a copy of the record that is updated to that state.
func (h *HomeNode) viewAndRecord() (*fsm.View, record) {
	view, _ := h.options.Applied()
	next := h.current
	if view.Index() > next.Applied.Index {
		if view.Clock().LeaseMs() < next.AppliedMs {
			// Only a restored backup sets the lease clock back, and its leases have no home nodes.
			next.EndedMs = 0
		}
		next.Applied = Entry{view.Term(), view.Index()}
		next.AppliedMs = view.Clock().LeaseMs()
	}
	return view, next
}

// dropExpiredExtensions forgets the extensions that have run out, or that a committed renewal now covers.
func (h *HomeNode) dropExpiredExtensions(view *fsm.View) {
	_, steady := h.options.Now()
	maps.DeleteFunc(h.extensions, func(lease uint64, ext extension) bool {
		return !steady.Before(ext.until) || view.LeaseOutlasts(lease, ext.untilMs)
	})
}

// setRecord replaces the record in memory, and returns its version. The caller holds h.mu.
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
	newestVersion := h.version
	h.mu.Unlock()
	text, err := json.Marshal(newest)
	if err != nil {
		return err
	}
	if err := h.write(h.path, append(text, '\n')); err != nil {
		return err
	}
	h.writtenVersion.Store(newestVersion)
	return nil
}
