// Package raftconfig changes the settings of a running Raft. Nothing else may call Raft's ReloadConfig, which replaces
// all the settings at once, so that two callers would undo each other's changes.
package raftconfig

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Raft is a Raft whose settings can be changed one by one. It is safe for concurrent use.
type Raft struct {
	*raft.Raft
	// mu is held from reading the settings until they are replaced.
	mu sync.Mutex
}

// SetCompaction sets after how many entries a snapshot is due, and how many entries stay in the log after it.
func (r *Raft) SetCompaction(snapshotThreshold, trailingLogs uint64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	config := r.ReloadableConfig()
	config.SnapshotThreshold, config.TrailingLogs = snapshotThreshold, trailingLogs
	return r.ReloadConfig(config)
}

// SetElectionTimeout changes the election timeout, also for an election that is under way. The timeout must be at least
// the heartbeat timeout.
func (r *Raft) SetElectionTimeout(timeout time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if config := r.ReloadableConfig(); config.ElectionTimeout != timeout {
		config.ElectionTimeout = timeout
		r.reloadAndNotify(config)
	}
}

// CheckLeaderNow makes a follower check at once whether its leader is silent.
func (r *Raft) CheckLeaderNow() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reloadAndNotify(r.ReloadableConfig())
}

// reloadAndNotify makes a candidate restart its timer, and a follower check its leader. Raft does so only when it
// learns that the heartbeat timeout has fallen.
func (r *Raft) reloadAndNotify(config raft.ReloadableConfig) {
	raised := config
	raised.HeartbeatTimeout++
	raised.ElectionTimeout++
	_, _ = r.ReloadConfig(raised), r.ReloadConfig(config) // both are valid, because Raft has accepted shorter timeouts
}
