// Package homenode keeps leases working through a network partition (rules S2, S3). A lease's home node is the node
// that received its checkout; protobuf messages and files call it the "anchor". An isolated home node extends its
// leases by itself, so the leader may free their seats only after the home node confirms that they have ended.
//
// A node either extends a lease or confirms its end, never both. A confirmation doesn't list leases, but makes two
// promises, which the node saves before it replies:
//   - EndedMs: it will extend no lease whose committed end is at or before this time.
//   - Index: it will extend leases only from a state that includes this log entry. So it will extend no lease that was
//     revoked up to that entry.
//
// For example, a lease ends at 10:00, and the isolated node extends it until 10:05. If the leader asks at 10:02, the
// node confirms only the time just before 10:00, so the seat stays taken. After 10:05 it confirms the rest. A state
// that lags behind only knows earlier ends, so it errs on the safe side.
//
// There are three clocks. Leases end on the cluster's lease clock, which stands still while there is no leader. Names
// that end in Ms are readings of that clock, unless they say otherwise. The wall clock shows the date and time, and the
// steady clock is this process's monotonic clock.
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
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/internal/atomicfile"
)

// File stores the node's record in the data directory. It exists only once the node has been a home node.
const File = "anchor.json"

// Options give a HomeNode access to the node's clocks and state.
type Options struct {
	// Now reads the wall clock and the steady clock.
	Now func() (wall, steady time.Time)
	// LastApplied returns the node's state, and the steady time at which its last entry was applied.
	LastApplied func() (*fsm.View, time.Time)
	// MaxSkew returns how far clocks may be apart (rule D3).
	MaxSkew func() time.Duration
}

// Entry names a committed entry of the log.
type Entry struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// record is the content of File: the confirmations and extensions that the node must still honour after a restart.
type record struct {
	// The node extends only from a state that includes the entry Applied. AppliedLeaseClockMs is that state's lease
	// clock.
	Applied             Entry `json:"applied"`
	AppliedLeaseClockMs int64 `json:"applied_ms"`
	// EndedMs is the latest end that the node has confirmed.
	EndedMs int64 `json:"ended_ms"`
	// LongestExtension is the longest extension that may still be running.
	LongestExtension time.Duration `json:"owed_ns"`
	// InAdvance is set if LongestExtension was saved before the node granted any extension.
	InAdvance bool `json:"in_advance,omitempty"`
	// LastCommit is the log entry of the last checkout or renewal that the cluster committed with this node as the home
	// node. A new value proves that the node has reached a quorum.
	LastCommit Entry `json:"answered"`
	// The lease clock was at most LeaseMs when the node's wall clock showed WallMs.
	LeaseMs int64 `json:"lease_ms"`
	WallMs  int64 `json:"wall_ms"`
	// LapsedMs is set if the node was down for longer than LongestExtension, so that all its extensions ran out. It
	// must not revive leases that ended by this time: an operator may have freed their seats by marking the site as
	// down.
	LapsedMs int64 `json:"lapsed_ms,omitempty"`
	// Resumptions has the latest resumptions that the cluster may not know yet, by lease id. The map is immutable.
	Resumptions map[uint64]resumption `json:"resumptions,omitempty"`
}

// extension is a renewal that this node has granted without the cluster.
type extension struct {
	// node is this node's name in the lease.
	node string
	// endsMs is the lease's committed end, and index is the log index of the state that the node used. While the
	// extension runs, confirmations stay before endsMs and at or below index.
	endsMs int64
	index  uint64
	// expiresAt is when the extension expires on the steady clock. expiresByMs is the upper bound on the lease clock.
	expiresAt   time.Time
	expiresByMs int64
}

// HomeNode extends leases and confirms their ends. It is safe for concurrent use.
type HomeNode struct {
	options Options
	path    string
	clock   leaseClock

	// writeMu is held while the file is written, and savedVersion is the last version that reached the disk.
	writeMu      sync.Mutex
	savedVersion atomic.Uint64
	writeFile    func(path string, text []byte) error

	// mu guards the fields below, and is never held while the file is written. The node obeys a change of the record
	// at once, but sends no reply that depends on the change until it is on disk.
	mu        sync.Mutex
	current   record
	updatedAt time.Time // when current last changed, on the steady clock
	// version counts the changes of current.
	version uint64
	// extensionVersion is the version that must be on disk before a client gets an extension.
	extensionVersion uint64
	// hasLeft is set once the node has left its cluster.
	hasLeft bool
	// extensions has the running extensions, by lease id.
	extensions map[uint64]extension
	// oldExtensionsEnd is when the extensions of the previous process have run out.
	oldExtensionsEnd time.Time
	// commitAtStart is the LastCommit that the previous process saved. extendedSinceStart holds the leases that
	// this process extended before its own first commit. MayResume uses both.
	commitAtStart      Entry
	extendedSinceStart map[uint64]bool
	issued             map[uint64]issuedNumber
}

// Open reads the record in a data directory.
func Open(dir string, options Options) (*HomeNode, error) {
	h := &HomeNode{
		options:    options,
		path:       filepath.Join(dir, File),
		writeFile:  atomicfile.WriteDurably,
		extensions: map[uint64]extension{},
		issued:     map[uint64]issuedNumber{},
	}
	text, err := os.ReadFile(h.path)
	if err == nil {
		err = json.Unmarshal(text, &h.current)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err // the file may be intact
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

// WasExtending reports whether the node in a directory was extending leases when it stopped.
func WasExtending(dir string) bool {
	var saved record
	text, err := os.ReadFile(filepath.Join(dir, File))
	return err == nil && json.Unmarshal(text, &saved) == nil && saved.LongestExtension > 0 && !saved.InAdvance
}

// CommittedEntries returns two entries that are known to be committed: the Applied of the previous process, and the
// latest LastCommit. A node that restarts during a partition can apply its log up to them without a leader.
func (h *HomeNode) CommittedEntries() [2]Entry {
	h.clock.mu.Lock()
	defer h.clock.mu.Unlock()
	return [2]Entry{h.clock.appliedBeforeRestart, h.clock.lastCommit}
}

// Extend answers a renewal without the cluster. nodeName is this node's name in the leases. The outcome is nil if the
// node may not extend the lease. An error means that the disk has failed.
func (h *HomeNode) Extend(renewal *fsmpb.Renew, nodeName string) (*fsmpb.Outcome, error) {
	outcome, version := h.extendInMemory(renewal, nodeName)
	if err := h.ensureSaved(version); err != nil {
		return nil, err
	}
	return outcome, nil
}

// extendInMemory does the work of Extend in memory. It also returns the version of the record that must be on disk
// before the client gets the outcome, or 0 if nothing needs to be saved.
//
// view.Extend decides whether the lease may be extended. In the package's example, these ends result:
//
//	endsMs               10:00  lease clock   the committed end, which is all that the leader knows
//	result.EndsMs        10:05  wall clock    tells the client when the extension ends
//	granted.expiresAt    10:05  steady clock  tells this node when it may confirm the lease's end
//	granted.expiresByMs  10:05  lease clock   shows whether a committed renewal covers the extension
func (h *HomeNode) extendInMemory(renewal *fsmpb.Renew, nodeName string) (*fsmpb.Outcome, uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	view, next := h.viewAndDraftRecord()
	leaseMs, clockKnown := h.clock.upperBound()      // the latest time that the lease clock can show now
	stateTooOld := view.Index() < next.Applied.Index // after a restart, until the node has applied its log again
	if h.hasLeft || !clockKnown || stateTooOld {
		return nil, 0
	}
	if h.latestResumption(renewal.Lease, renewal.Holder) > renewal.Resumption {
		return &fsmpb.Outcome{Refusal: leases.Resumed(renewal.Lease)}, 0
	}
	wall, steady := h.options.Now()
	// The cluster's wall clock shows at most the later of two estimates: this node's wall clock plus the allowed skew,
	// and the lease clock plus the time that it has stood still.
	latestWallMs := max(wall.Add(h.options.MaxSkew()).UnixMilli(), leaseMs+view.Clock().PauseMs)
	outcome, endsMs := view.Extend(renewal, leases.ExtensionInput{
		Node:           nodeName,
		ConfirmedEndMs: max(next.EndedMs, h.clock.lapsedUntilMs()),
		LeaseMs:        leaseMs,
		WallMs:         latestWallMs,
	})
	result := outcome.GetLease()
	if result == nil {
		return outcome, 0 // the lease was not extended
	}
	if !h.hasCommittedSinceStart() {
		h.extendedSinceStart[renewal.Lease] = true
	}
	ttl := time.Duration(result.Lease.Ttl) * time.Second
	// Extensions can be repeated only during the partition grace period, of which RideFor seconds are left. Tell the
	// client when this extension and that period end.
	result.EndsMs = wall.Add(ttl).UnixMilli()
	result.Anchor.UntilMs = (wall.Unix() + int64(result.Anchor.RideFor)) * 1000

	// recordExtension only serves IsExtending. It is trackExtension that holds back confirmations, so its times get a
	// margin (withDrift) for clocks that run at slightly different speeds.
	h.clock.recordExtension(steady.Add(ttl))
	granted := extension{
		node:        nodeName,
		endsMs:      endsMs,
		index:       view.Index(),
		expiresAt:   steady.Add(withDrift(ttl)),
		expiresByMs: leaseMs + withDrift(ttl).Milliseconds(),
	}
	coveredByCommit := granted.expiresByMs <= endsMs
	if coveredByCommit && renewal.Resumption == 0 {
		return outcome, 0
	}
	if !coveredByCommit {
		h.trackExtension(renewal.Lease, granted, ttl, next)
	}
	h.trackResumption(renewal)
	return outcome, h.extensionVersion
}

// trackExtension remembers an extension, so that the node doesn't confirm the lease's end while the extension runs.
// next is the updated record from viewAndDraftRecord. The caller holds h.mu.
func (h *HomeNode) trackExtension(lease uint64, granted extension, ttl time.Duration, next record) {
	// The file doesn't list the extensions, but only has the length of the longest. So most of them need no write.
	backupWasRestored := next.EndedMs != h.current.EndedMs // viewAndDraftRecord has then reset EndedMs
	if ttl > next.LongestExtension || backupWasRestored {
		next.LongestExtension, next.InAdvance = max(next.LongestExtension, ttl), false
		h.extensionVersion = h.setRecord(next)
	}
	if earlier := h.extensions[lease]; earlier.expiresAt.After(granted.expiresAt) {
		// A shorter extension doesn't take back the time that an earlier one has granted.
		granted.expiresAt = earlier.expiresAt
		granted.expiresByMs = max(earlier.expiresByMs, granted.expiresByMs)
	}
	h.extensions[lease] = granted
}

// ConfirmEnds handles the leader's request to confirm that leases have ended. It confirms as much as the running
// extensions allow. An error means that the disk has failed.
func (h *HomeNode) ConfirmEnds(request *fsmpb.Confirmation) (*fsmpb.Confirmation, error) {
	h.mu.Lock()
	view, next := h.viewAndDraftRecord()
	wanted := &fsmpb.Confirmation{Node: request.Node, EndedMs: request.EndedMs, Index: min(request.Index, view.Index())}
	confirmation := h.limitToExtensions(view, wanted)
	next.EndedMs = max(next.EndedMs, confirmation.EndedMs)
	if next.EndedMs != h.current.EndedMs || confirmation.Index > h.current.Applied.Index {
		h.setRecord(next)
	}
	version := h.version
	h.mu.Unlock()
	if err := h.ensureSaved(version); err != nil {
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
	view, _ := h.viewAndDraftRecord()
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

// viewAndDraftRecord returns the node's state, and a copy of the record that is updated to that state. The copy takes
// effect only if the caller passes it to setRecord.
func (h *HomeNode) viewAndDraftRecord() (*fsm.View, record) {
	view, _ := h.options.LastApplied()
	next := h.current
	if view.Index() > next.Applied.Index {
		if view.Clock().LeaseMs() < next.AppliedLeaseClockMs {
			// Only a restore that drops all home nodes sets the lease clock back.
			next.EndedMs = 0
		}
		next.Applied = Entry{view.Term(), view.Index()}
		next.AppliedLeaseClockMs = view.Clock().LeaseMs()
	}
	return view, next
}

// dropExpiredExtensions forgets the extensions that have run out, or that a renewal through this node now covers.
func (h *HomeNode) dropExpiredExtensions(view *fsm.View) {
	_, steady := h.options.Now()
	maps.DeleteFunc(h.extensions, func(lease uint64, ext extension) bool {
		return !steady.Before(ext.expiresAt) || view.LeaseOutlasts(lease, ext.node, ext.expiresByMs)
	})
}

// withDrift lengthens a duration by one part in DriftParts, because this node's clocks may run slower than the
// leader's.
func withDrift(d time.Duration) time.Duration { return d + d/leases.DriftParts }

// leaseClock keeps an upper bound for the cluster's lease clock, which an isolated node can't read, and which never
// runs faster than real time (rule D2). For example, if the node sent a request 30 s ago, and the lease clock read
// 1000 s when the request was committed, then it now reads at most 1030 s, plus drift. leaseClock has its own lock,
// because every committed renewal updates it.
type leaseClock struct {
	options Options

	mu sync.Mutex
	// When the node's clocks showed wallAtReading and steadyAtReading, the lease clock showed at most readingMs.
	// readingMs is 0 until a request has been committed.
	readingMs                      int64
	wallAtReading, steadyAtReading time.Time
	// downtimeUnknown is set if the wall clock went back while the node was down, so the length of the outage is
	// unknown.
	downtimeUnknown bool
	// appliedBeforeRestart is the last Raft log entry that the node had recorded as applied before it restarted.
	// lastCommit is the entry of the last committed request that made this node a lease's home node.
	appliedBeforeRestart, lastCommit Entry
	// lapsedMs is a time on the lease clock, or 0. It is set if the node was down for so long that all its extensions
	// ran out. Leases that ended by this time have lost their holders, and must not be extended again. The next
	// committed request resets it.
	lapsedMs int64
	// extendedUntil is when the extensions since the last committed renewal run out.
	extendedUntil time.Time
	// shortTTL is the longest lease time of up to maxShortTTL that was committed through this process. All such leases
	// end by shortLeasesEnd, unless they are renewed.
	shortTTL       time.Duration
	shortLeasesEnd time.Time
}

// restore continues from a saved record, and adds the time for which the node was down.
func (c *leaseClock) restore(options Options, saved record) {
	c.options = options
	c.appliedBeforeRestart = saved.Applied
	c.lastCommit = saved.LastCommit
	c.lapsedMs = saved.LapsedMs
	if saved.LeaseMs == 0 {
		return // the previous process had no reading
	}
	c.wallAtReading, c.steadyAtReading = options.Now()
	// The wall clock may be off by up to MaxSkew in either direction, so the downtime is only known within bounds.
	measuredDowntime := c.wallAtReading.Sub(time.UnixMilli(saved.WallMs))
	maxDowntime := measuredDowntime + options.MaxSkew()
	if maxDowntime < 0 {
		// The wall clock was set back. Keep the saved reading until a committed request brings a new one.
		c.downtimeUnknown = true
		c.readingMs = saved.LeaseMs
		c.wallAtReading = time.UnixMilli(saved.WallMs)
		return
	}
	c.readingMs = saved.LeaseMs + withDrift(maxDowntime).Milliseconds()
	// The node may also have kept running for up to saveEvery after it last saved the record.
	minDowntime := measuredDowntime - options.MaxSkew() - saveEvery
	switch {
	case saved.LongestExtension == 0 || saved.InAdvance:
		// Without an extension, a program stops before its lease ends, so no margin is needed to spare it.
		c.lapsedMs = max(c.lapsedMs, saved.LeaseMs+measuredDowntime.Milliseconds())
	case minDowntime > saved.LongestExtension:
		c.lapsedMs = saved.LeaseMs + minDowntime.Milliseconds()
	}
}

// RecordOutcome updates the lease clock from a committed request, if the request made this node a home node. wall
// and steady are the node's clocks before it sent the request.
func (h *HomeNode) RecordOutcome(outcome *fsmpb.Outcome, wall, steady time.Time) {
	// The lease clock's reading comes with a lease, or with the renewal of standby seats.
	home := outcome.GetLease().GetAnchor()
	if home == nil {
		home = outcome.GetStandbyKept()
	}
	if home == nil {
		return
	}
	c := &h.clock
	c.mu.Lock()
	defer c.mu.Unlock()
	if ttl := time.Duration(outcome.GetLease().GetLease().GetTtl()) * time.Second; ttl > 0 && ttl <= maxShortTTL {
		c.shortTTL = max(c.shortTTL, ttl)
		c.shortLeasesEnd = steady.Add(c.shortTTL)
	}
	if outcome.Index < c.lastCommit.Index {
		return // a later outcome has already been recorded
	}
	c.lastCommit = Entry{outcome.Term, outcome.Index}
	c.extendedUntil = time.Time{}
	// A retried request gets the outcome of its first attempt. That reading may be older than wall and steady, which
	// would make the bound too low.
	if !outcome.Repeated {
		c.readingMs = home.ClockMs
		c.wallAtReading = wall
		c.steadyAtReading = steady
		c.downtimeUnknown = false
		c.lapsedMs = 0
	}
}

// IsExtending reports whether the node has extended a lease since it last committed a renewal, and
// that extension still runs.
func (h *HomeNode) IsExtending() bool {
	h.clock.mu.Lock()
	defer h.clock.mu.Unlock()
	_, steady := h.options.Now()
	return steady.Before(h.clock.extendedUntil)
}

// MaxLeaseClockMs returns an upper bound for the cluster's lease clock.
func (h *HomeNode) MaxLeaseClockMs() int64 {
	ms, _ := h.clock.upperBound()
	return ms
}

func (c *leaseClock) recordExtension(until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.extendedUntil = until
}

// shortExtension returns the longest extension that a short lease can need now, or 0 if there is no such lease.
func (c *leaseClock) shortExtension(steady time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !steady.Before(c.shortLeasesEnd) {
		return 0
	}
	return c.shortTTL
}

// lapsedUntilMs returns the time on the lease clock up to which ended leases must not be extended, or 0.
func (c *leaseClock) lapsedUntilMs() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lapsedMs
}

func (c *leaseClock) lastCommitEntry() Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastCommit
}

// upperBound returns the highest value that the lease clock can have now. known is false if the node can't tell how
// long it was down.
func (c *leaseClock) upperBound() (ms int64, known bool) {
	view, appliedAt := c.options.LastApplied()
	skew := c.options.MaxSkew()
	c.mu.Lock()
	defer c.mu.Unlock()
	wall, steady := c.options.Now()
	// There are two estimates, and the higher one counts. The first is the lease clock in the last applied log entry,
	// plus the time since the node applied it. The second normally starts from the last committed request.
	ms = view.Clock().LeaseMs() + withDrift(steady.Sub(appliedAt)).Milliseconds()
	if c.readingMs == 0 {
		// The node never got the outcome of the request that made it a home node, so the second estimate starts
		// from the last entry's wall time instead.
		sinceEntry := wall.Sub(view.Clock().Wall()) + skew
		return max(ms, view.Clock().LeaseMs()+withDrift(sinceEntry).Milliseconds()), true
	}
	return max(ms, c.extrapolate(wall, steady)), !c.downtimeUnknown
}

// extrapolate adds the time since the last committed request to readingMs. The steady clock may stop while a machine
// is suspended, and the wall clock may be set back, so the faster one counts.
func (c *leaseClock) extrapolate(wall, steady time.Time) int64 {
	elapsed := max(wall.Sub(c.wallAtReading), steady.Sub(c.steadyAtReading))
	return c.readingMs + withDrift(elapsed).Milliseconds() + 1 // round up
}

// saveTo copies the current reading into a record that is about to be saved.
func (c *leaseClock) saveTo(saved *record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	saved.LastCommit = c.lastCommit
	saved.LapsedMs = c.lapsedMs
	if wall, steady := c.options.Now(); c.readingMs != 0 && !c.downtimeUnknown {
		saved.LeaseMs = c.extrapolate(wall, steady)
		saved.WallMs = wall.UnixMilli()
	}
}

// The record is saved in two steps, so that h.mu is never held during a write: setRecord changes it in memory and
// returns a version number, and ensureSaved writes that version to disk.

// saveEvery is how often new progress is saved. A lease that was checked out within that time before a
// crash may not survive a network partition.
const saveEvery = time.Second

// maxShortTTL is the longest lease time that leaves too little time for a write to a slow disk. The node saves the
// length of such extensions in advance. After a crash, it can then confirm nothing for that long.
const maxShortTTL = 30 * time.Second

// Save writes the record if it has changed. Unless the node is stopping, it writes at most once per saveEvery.
func (h *HomeNode) Save(stopping bool) error { return h.ensureSaved(h.recordProgress(stopping)) }

// recordProgress updates the record in memory, and returns the version to write, or 0 if no write is needed.
func (h *HomeNode) recordProgress(stopping bool) (version uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, steady := h.options.Now()
	if !stopping && steady.Sub(h.updatedAt) < saveEvery {
		return 0
	}
	view, next := h.viewAndDraftRecord()
	h.dropExpiredExtensions(view)
	isExtending := len(h.extensions) > 0 || steady.Before(h.oldExtensionsEnd)
	if !isExtending {
		next.LongestExtension = 0
	}
	if !stopping {
		next.LongestExtension = max(next.LongestExtension, h.clock.shortExtension(steady))
	}
	next.InAdvance = !isExtending && next.LongestExtension > 0
	hasChanged := next.LongestExtension != h.current.LongestExtension || next.InAdvance != h.current.InAdvance ||
		h.clock.lastCommitEntry() != h.current.LastCommit
	// While extensions may be running, keep saving, so that the file has a recent reading of the lease clock.
	if !isExtending && !hasChanged {
		return 0
	}

	h.dropKnownResumptions(view, &next)
	allowsMore := next.LongestExtension > h.current.LongestExtension
	version = h.setRecord(next)
	if allowsMore {
		h.extensionVersion = version
	}
	return version
}

// setRecord replaces the record in memory, and returns its version. The caller holds h.mu.
func (h *HomeNode) setRecord(next record) uint64 {
	h.clock.saveTo(&next)
	h.current = next
	_, h.updatedAt = h.options.Now()
	h.version++
	return h.version
}

// ensureSaved returns once a version, or a later one, is on disk.
func (h *HomeNode) ensureSaved(version uint64) error {
	if h.savedVersion.Load() >= version {
		return nil
	}
	h.writeMu.Lock()
	defer h.writeMu.Unlock()
	if h.savedVersion.Load() >= version {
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
	if err := h.writeFile(h.path, append(text, '\n')); err != nil {
		return err
	}
	h.savedVersion.Store(newestVersion)
	return nil
}
