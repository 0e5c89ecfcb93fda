package timekeeper

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/rules"
)

const (
	// StopwatchFile stores the stopwatch readings. Older versions overwrite it with other data, so a
	// rollback resets them, which is intended.
	StopwatchFile = "contact"
	// stopwatchSaveInterval is how often the readings are saved, and so the most that a restart can
	// lose.
	stopwatchSaveInterval = 5 * time.Second
)

// entryID names an entry of the log.
type entryID struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

func entryOf(v *fsm.View) entryID { return entryID{v.Term(), v.Index()} }

// Readings are durations that a node has measured with its steady clock. They may be too short, but
// never too long.
type Readings struct {
	// TimeWithLeader is how long there was a leader after Entry. That time counts against leases (rule D2).
	Entry          entryID       `json:"entry"`
	TimeWithLeader time.Duration `json:"led_ns"`
	// RulesRevision is the newest revision of the state machine's rules that this node supports. UpgradeReadyFor is how
	// long all members have supported that revision without the upgrade being finalised.
	RulesRevision   uint32        `json:"rules"`
	UpgradeReadyFor time.Duration `json:"known_ns"`
	// JumpHeld is how long the cluster has held back (ignored) a forward jump of the wall clock, because following the
	// jump would end a contract (rule D3).
	JumpHeld time.Duration `json:"doubted_ns"`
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
}

// OpenStopwatches resumes from the saved readings. It ignores an unreadable file. Leases then last
// a little longer, and the waiting periods for finalising an upgrade and accepting a clock jump start again.
func OpenStopwatches(dir string) *Stopwatches {
	s := &Stopwatches{path: filepath.Join(dir, StopwatchFile)}
	text, err := os.ReadFile(s.path)
	if err == nil {
		err = json.Unmarshal(text, &s.BeforeRestart)
	}
	if err != nil {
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
func (t *Timekeeper) ResumeStopwatches() { t.Stopwatches = OpenStopwatches(t.core.Options.DataDir) }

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
