package raftstore

import (
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Storage is a Store and its Snapshots, prepared for a running Raft.
type Storage struct {
	// Logs is the log behind a cache of recent entries. While Raft runs, use it and not the Store.
	Logs raft.LogStore

	disk      exitingStore
	snapshots *Snapshots
}

// Prepare puts a cache in front of the log, and keeps the log consistent with the snapshots.
func Prepare(store Store, snapshots *Snapshots) (*Storage, error) {
	disk := exitingStore{store, new(atomic.Bool)}
	logs, err := raft.NewLogCache(logCacheSize, disk)
	if err != nil {
		return nil, err
	}
	return &Storage{Logs: logs, disk: disk, snapshots: snapshots}, snapshots.truncateAtSnapshots(logs)
}

// NewRaft calls raft.NewRaft and turns a panic into an error. Raft panics on a gap in the log,
// which appears if the newest snapshot is damaged and it falls back to an older one.
func (s *Storage) NewRaft(c *raft.Config, machine raft.FSM, trans raft.Transport) (r *raft.Raft, err error) {
	defer func() {
		if p := recover(); p != nil {
			r = nil
			err = fmt.Errorf("%w: %v", errDamaged, p)
		}
	}()
	r, err = raft.NewRaft(c, machine, s.Logs, s.disk, s.snapshots, trans)
	s.disk.running.Store(err == nil)
	return r, err
}

// logCacheSize is how many recent entries are cached for followers that lag a little. It equals the
// number that Raft sends at once. An entry can be as large as cluster.Options.BatchBytes, so a
// larger cache could take hundreds of megabytes.
const logCacheSize = 64

// exitingStore is the Store as Raft sees it. Raft panics after certain disk errors, while the node is
// already stopping for the same reason. exitingStore ends the calling goroutine instead, so that the
// real reason is the last thing logged.
type exitingStore struct {
	Store
	// running is set once Raft has started. Before that, the caller is the goroutine that starts
	// Raft, which must not be ended.
	running *atomic.Bool
}

func (s exitingStore) exitOnError(err error) error {
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) && s.running.Load() {
		runtime.Goexit()
	}
	return err
}

func (s exitingStore) GetLog(index uint64, l *raft.Log) error {
	return s.exitOnError(s.Store.GetLog(index, l))
}

func (s exitingStore) SetUint64(key []byte, value uint64) error {
	return s.exitOnError(s.Store.SetUint64(key, value))
}
