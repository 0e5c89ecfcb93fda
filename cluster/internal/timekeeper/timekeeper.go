// Package timekeeper keeps the cluster's time as one node sees it: how long there was a leader, and whether a jump
// of the clocks is accepted (rules D2, D3).
package timekeeper

import (
	"encoding/json"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/internal/system/pace"
)

// Timekeeper is the part of a node that tells the cluster's time. It is safe for concurrent use.
type Timekeeper struct {
	core    *core.Core
	upgrade *upgrade.Upgrade

	contact     leaderContact
	Stopwatches *Stopwatches
}

// New returns a Timekeeper. Call ResumeStopwatches before anything else.
func New(core *core.Core, upgrade *upgrade.Upgrade) *Timekeeper {
	return &Timekeeper{core: core, upgrade: upgrade}
}

// If the wall clocks jump so far forward that a contract would end, they may well be wrong. The cluster then "holds
// the jump back": it ignores the wall clocks, and advances its own time with the steady (monotonic) clock. A node can't
// measure how long it was down, so it believes its wall clock about that, up to a limit.
const (
	// minHeldJump is the smallest jump that can be held back.
	minHeldJump = 10 * time.Minute
	// maxOutage is the longest gap that an outage explains.
	maxOutage = 7 * 24 * time.Hour
	// acceptJumpAfter is how long a jump that ends a contract must persist before the cluster accepts it.
	acceptJumpAfter = 24 * time.Hour
)

// ClusterTime returns the state's wall clock advanced by the steady time since its last entry.
func (t *Timekeeper) ClusterTime() time.Time {
	view, appliedAt := t.core.Replica.LastApplied()
	if view.Clock().WallMs == 0 {
		return t.core.Clock.Wall()
	}
	elapsed := t.core.Clock.Since(appliedAt)
	// The leader's timestamps may run slow by one part in clock.Slew, so assume that they do.
	return view.Clock().Wall().Add(elapsed - elapsed/clock.Slew)
}

// isDoubtful reports whether a jump of the cluster's time is large, is not an outage, and would end a contract.
func (t *Timekeeper) isDoubtful(from, to time.Time) bool {
	gap := to.Sub(from)
	return gap >= minHeldJump && max(gap-maxOutage, t.Stopwatches.jumped(t.core.Clock.Now())) >= minHeldJump &&
		t.core.View().JumpAffectsContract(from.UnixMilli(), to.UnixMilli())
}

// ShouldHoldJump reports whether the cluster should hold a jump back and keep its own time (rule D3).
func (t *Timekeeper) ShouldHoldJump(from, to time.Time) bool {
	return t.isDoubtful(from, to) && t.Stopwatches.Read().JumpHeld < acceptJumpAfter
}

// hasJumpToHold reports whether this node's clock is trusted, but has made a doubtful jump.
func (t *Timekeeper) hasJumpToHold() bool {
	return t.isDoubtful(t.ClusterTime(), t.core.Clock.Wall()) && t.core.Clock.Fault() == nil
}

// Wall returns the time that the node uses for dates: its wall clock, or the cluster's time while a jump is held back.
func (t *Timekeeper) Wall() time.Time {
	wall := t.core.Clock.Wall()
	if clusterTime := t.ClusterTime(); t.ShouldHoldJump(clusterTime, wall) {
		return clusterTime
	}
	return wall
}

// TimeAhead returns how far the cluster's time is ahead of this node's clock. It is negative while a jump is held back.
// It is 0 if the difference is harmless, or if only this node's clock is wrong.
func (t *Timekeeper) TimeAhead() time.Duration {
	clusterTime := t.ClusterTime()
	wall := t.core.Clock.Wall()
	clockStatus := t.core.Clock.Status()
	ahead := clusterTime.Sub(wall)
	isFarAhead := ahead > base.ClockTolerance+clockStatus.MaxSkew
	if clockStatus.Fault == nil && (isFarAhead || t.ShouldHoldJump(clusterTime, wall)) {
		return ahead
	}
	return 0
}

// NowMs returns the state's wall clock as it would be after an entry stamped now. It never goes back.
func (t *Timekeeper) NowMs(v *fsm.View) int64 {
	return max(t.core.Clock.PeekStamp(), v.Clock().WallMs)
}

// LeaseNowMs returns the lease clock as it would be after an entry now. It uses the steady clock,
// because a jump of the wall clock doesn't count against leases (rule D2).
func (t *Timekeeper) LeaseNowMs() int64 {
	view, appliedAt := t.core.Replica.LastApplied()
	return view.Clock().LeaseMs() + t.core.Clock.Since(appliedAt).Milliseconds()
}

// Clients can't renew while the cluster has no leader, so that time must not count against leases. For example, the
// last log entry is from 10:00, the leader fails at 10:02, and the next one is elected at 10:05. Only the first two
// minutes count. The log doesn't show them, so each node measures on its steady (monotonic) clock, and the new leader
// asks with a probe. The reply has the answer in two forms:
//
//	field      kept in        meaning                                          example  used by
//	LedMs      t.Stopwatches  how long a leader lasted after the last entry    2 min    LastLeaderTimeMs
//	ContactMs  t.contact      how long ago the node heard from the old leader  3 min    package fitness

// ContactInterval is how often leader contact is recorded. An outage can look this much longer than it was.
const ContactInterval = 100 * time.Millisecond

// leaderContact remembers when this process last heard from a leader, per term, on the steady clock. It is safe for
// concurrent use.
type leaderContact struct {
	mu sync.Mutex
	// term is the newest Raft term seen. lastInTerm is the last contact in that term, and lastBeforeTerm the last in an
	// earlier one.
	term           uint64
	lastInTerm     time.Time
	lastBeforeTerm time.Time
}

func (c *leaderContact) observe(term uint64, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if term > c.term {
		c.term = term
		c.lastBeforeTerm = clock.Later(c.lastBeforeTerm, c.lastInTerm)
		c.lastInTerm = time.Time{}
	}
	if term == c.term {
		c.lastInTerm = clock.Later(c.lastInTerm, at)
	}
}

// lastBefore returns the last contact with the leader of any term before the given one, or zero.
func (c *leaderContact) lastBefore(term uint64) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.term < term {
		return clock.Later(c.lastBeforeTerm, c.lastInTerm)
	}
	return c.lastBeforeTerm
}

// TrackLeaderContact records contact with the leader (rule D2) and advances the stopwatches, until the node stops.
func (t *Timekeeper) TrackLeaderContact() {
	for pace.SleepUntilBeat(t.core.Ctx, ContactInterval) {
		t.recordContact()
	}
}

// recordContact is one round of TrackLeaderContact. It records nothing while the cluster has no working leader.
func (t *Timekeeper) recordContact() {
	// The clock detects a hang of the process by missing pulses. Pulse returns when the last hang ended.
	resumedAt := t.core.Clock.Pulse()
	term := t.core.Raft.CurrentTerm()
	// lastContact and contactSteady are the same moment, on Raft's clock and on the node's steady clock. For the leader
	// itself, that moment is now.
	contactSteady := t.core.Clock.Steady()
	lastContact := time.Now()
	if t.core.Raft.State() != raft.Leader {
		lastContact = t.core.Raft.LastContact()
		contactSteady = contactSteady.Add(-time.Since(lastContact))
	}
	leader, _ := t.core.Raft.LeaderWithID()
	if leader == "" || lastContact.IsZero() || t.core.Raft.CurrentTerm() != term {
		return
	}
	view, appliedAt := t.core.Replica.LastApplied()
	if view.Term() != term {
		// Time doesn't count against leases until the new leader has committed its first entry.
		return
	}
	t.contact.observe(term, contactSteady)
	// After a hang of the process, the node can't tell whether there was a leader meanwhile.
	if !resumedAt.After(appliedAt) {
		t.Stopwatches.recordLeader(entryOf(view), contactSteady.Sub(appliedAt))
	}
	wall, steady := t.core.Clock.Now()
	t.Stopwatches.recordJump(wall, steady, wall.Sub(t.ClusterTime()))
	err := t.Stopwatches.advance(steady, t.upgrade.IsReadyToFinalise(view), t.hasJumpToHold())
	if err != nil {
		t.core.FailAfterWriteError(err)
	}
}

// HadLeaderBefore reports whether this process has known a working leader of an earlier term.
func (t *Timekeeper) HadLeaderBefore(term uint64) bool { return !t.contact.lastBefore(term).IsZero() }

// DescribeTime adds what this node has measured to a probe reply. The last contact that it reports is with a leader
// of a term before beforeTerm, or of any term if beforeTerm is 0.
func (t *Timekeeper) DescribeTime(reply *clusterpb.ProbeReply, view *fsm.View, beforeTerm uint64) {
	reply.LedMs = t.Stopwatches.timeWithLeaderAfter(entryOf(view)).Milliseconds()
	reply.RulesKnownMs = new(t.Stopwatches.Read().UpgradeReadyFor.Milliseconds())
	if beforeTerm == 0 {
		beforeTerm = math.MaxUint64
	}
	if lastContact := t.contact.lastBefore(beforeTerm); !lastContact.IsZero() {
		reply.ContactMs = max(0, t.core.Clock.Since(lastContact).Milliseconds())
	}
}

// LastLeaderTimeMs returns the cluster's time when it last had a leader (10:02 in the example), or 0 if no entry has
// set the time yet. It adds to the last entry's time the longest LedMs that a member has measured from the same entry.
// Those come from steady clocks, so a wrong wall clock can't shorten leases (rule D2).
func (t *Timekeeper) LastLeaderTimeMs(answers map[string]peers.ProbeResult) int64 {
	view := t.core.View()
	if view.Clock().WallMs == 0 {
		return 0
	}
	withLeaderMs := t.Stopwatches.timeWithLeaderAfter(entryOf(view)).Milliseconds()
	for _, probe := range answers {
		if probe.Reply.AppliedIndex == view.Index() {
			withLeaderMs = max(withLeaderMs, probe.Reply.LedMs)
		}
	}
	return view.Clock().WallMs + withLeaderMs
}

// UpgradeReadyFor returns how long all members have supported the newest rules. Every node measures
// this, and the shortest answer counts, because a node that was down may have missed a rollback.
func (t *Timekeeper) UpgradeReadyFor(answers map[string]peers.ProbeResult) time.Duration {
	shortest := t.Stopwatches.Read().UpgradeReadyFor
	for _, probe := range answers {
		if ms := probe.Reply.RulesKnownMs; ms != nil {
			shortest = min(shortest, time.Duration(*ms)*time.Millisecond)
		}
	}
	return shortest
}

const (
	// StopwatchFile stores the stopwatch readings. Older versions overwrite it with other data, so a
	// rollback resets them, which is intended.
	StopwatchFile = "contact"
	// stopwatchSaveInterval is how often the readings are saved, and so the most that a restart can lose.
	stopwatchSaveInterval = 5 * time.Second
)

type entryID struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

func entryOf(v *fsm.View) entryID { return entryID{v.Term(), v.Index()} }

// Readings are durations that a node has measured with its steady clock. They may be too short, but never too long.
type Readings struct {
	// TimeWithLeader is how long there was a leader after Entry. That time counts against leases (rule D2).
	Entry          entryID       `json:"entry"`
	TimeWithLeader time.Duration `json:"led_ns"`
	// RulesRevision is the newest revision of the state machine's rules that this node supports. UpgradeReadyFor is how
	// long all members have supported that revision without the upgrade being finalised.
	RulesRevision   uint32        `json:"rules"`
	UpgradeReadyFor time.Duration `json:"known_ns"`
	// JumpHeld is how long the cluster has held back a jump of the wall clock (rule D3).
	JumpHeld time.Duration `json:"doubted_ns"`
	// Jumped is how far the wall clock has jumped ahead while the node was running, without the cluster following it.
	Jumped time.Duration `json:"jumped_ns"`
}

// Stopwatches measure durations that must survive leader changes and restarts without relying on a
// wall clock. They pause while the node is down. They are safe for concurrent use.
type Stopwatches struct {
	path string

	mu            sync.Mutex
	current       Readings
	BeforeRestart Readings
	// advancedAt and savedAt are the steady times of the last advance and the last save.
	advancedAt, savedAt time.Time
	// jumpWall and jumpSteady are the readings of both clocks up to which current.Jumped counts.
	jumpWall, jumpSteady time.Time
}

// OpenStopwatches resumes from the saved readings. It ignores an unreadable file. Leases then last
// a little longer, and the waiting periods for finalising an upgrade and accepting a clock jump start again.
func OpenStopwatches(dir string) *Stopwatches {
	s := &Stopwatches{path: filepath.Join(dir, StopwatchFile)}
	if text, err := os.ReadFile(s.path); err != nil || json.Unmarshal(text, &s.BeforeRestart) != nil {
		s.BeforeRestart = Readings{}
	}
	s.current = s.BeforeRestart
	if s.current.RulesRevision != rules.Newest {
		// The saved reading is about another revision.
		s.current.RulesRevision = rules.Newest
		s.current.UpgradeReadyFor = 0
	}
	return s
}

// ResumeStopwatches opens the stopwatches, once the data directory is locked.
func (t *Timekeeper) ResumeStopwatches() {
	s := OpenStopwatches(t.core.Options.DataDir)
	s.jumpWall, s.jumpSteady = t.core.Clock.Now()
	t.Stopwatches = s
}

// jumped returns Readings.Jumped at the given readings of the clocks.
func (s *Stopwatches) jumped(wall, steady time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current.Jumped + wall.Sub(s.jumpWall) - steady.Sub(s.jumpSteady)
}

// recordJump updates Readings.Jumped. lead is how far the wall clock is still ahead of the cluster's time.
func (s *Stopwatches) recordJump(wall, steady time.Time, lead time.Duration) {
	jumped := max(0, min(s.jumped(wall, steady), lead))
	s.mu.Lock()
	defer s.mu.Unlock()
	if (jumped - s.current.Jumped).Abs() >= minHeldJump {
		s.savedAt = time.Time{} // save at once, or a restart would make the jump look like an outage
	}
	s.current.Jumped, s.jumpWall, s.jumpSteady = jumped, wall, steady
}

// recordLeader records that there was still a leader some time after this process applied an entry.
func (s *Stopwatches) recordLeader(entry entryID, after time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current.Entry = entry
	s.current.TimeWithLeader = max(0, after)
	if entry == s.BeforeRestart.Entry {
		// The log hasn't grown since the restart, so the time that the previous process measured counts too.
		s.current.TimeWithLeader += s.BeforeRestart.TimeWithLeader
	}
}

// timeWithLeaderAfter returns how long there was a leader after an entry, as far as this node knows.
func (s *Stopwatches) timeWithLeaderAfter(entry entryID) time.Duration {
	if r := s.Read(); r.Entry == entry {
		return r.TimeWithLeader
	}
	return 0
}

// Read returns the current readings.
func (s *Stopwatches) Read() Readings {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

// advance adds the elapsed time to UpgradeReadyFor if upgradeReady is set, and to JumpHeld if hasJumpToHold is set. A
// reading whose flag is false is reset. It saves the readings regularly. That needs no fsync, because a lost write only
// makes them shorter.
func (s *Stopwatches) advance(steady time.Time, upgradeReady, hasJumpToHold bool) error {
	s.mu.Lock()
	var elapsed time.Duration
	if !s.advancedAt.IsZero() {
		elapsed = steady.Sub(s.advancedAt)
	}
	s.advancedAt = steady
	s.current.UpgradeReadyFor += elapsed
	if !upgradeReady {
		s.current.UpgradeReadyFor = 0
	}
	s.current.JumpHeld += elapsed
	if !hasJumpToHold {
		s.current.JumpHeld = 0
	}
	readings := s.current
	due := steady.Sub(s.savedAt) >= stopwatchSaveInterval
	if due {
		s.savedAt = steady
	}
	s.mu.Unlock()
	if !due {
		return nil
	}
	text, err := json.Marshal(readings)
	if err == nil {
		err = os.WriteFile(s.path, append(text, '\n'), 0o600)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil // The directory is being removed.
	}
	return err
}
