package raftstore

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// Raft's files in a data directory.
const (
	File        = "raft.db"
	SnapshotDir = "snapshots"
)

// diskTimeout limits one store operation. It is far more than a busy disk needs. A disk that hangs
// for longer would block all writes in the cluster.
const diskTimeout = 15 * time.Second

// deleteBatchSize is the number of entries deleted in one transaction.
const deleteBatchSize = 256

// Store keeps Raft's log and votes on disk, and stops the node on any disk error. Raft itself would
// carry on, and a follower with a failed append can then be stuck for ever while heartbeats hide it
// (hashicorp/raft #612).
type Store struct {
	bolt     Database
	stopNode func(error)
}

// Database keeps Raft's log and votes on disk. A completed write must survive a power cut. For
// missing data it returns raft.ErrLogNotFound or raftboltdb.ErrKeyNotFound. Any other error stops
// the node.
type Database interface {
	raft.LogStore
	raft.StableStore
	Stats() bbolt.Stats
	Close() error
}

var (
	_ raft.LogStore    = Store{}
	_ raft.StableStore = Store{}
)

// Open opens the database. The Store calls fail when the node must stop. bbolt can panic on a file that was being
// written during a power cut, and Open returns that as an error.
func Open(dir string, fail func(error)) (s Store, err error) {
	path := filepath.Join(dir, File)
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s: %w (%v); %s", path, errDamaged, p, AdviceFor(errDamaged))
		}
	}()
	if err := checkNotTruncated(path); err != nil {
		return Store{}, fmt.Errorf("%s: %w: %w; %s", path, errDamaged, err, AdviceFor(errDamaged))
	}
	panicIfPageDamaged(path) // here, the panic can be recovered
	bolt := &boltFile{path: path}
	if err := bolt.open(); err != nil {
		return Store{}, fmt.Errorf("open %s: %w; %s", path, err, AdviceFor(err))
	}
	return Store{bolt: bolt, stopNode: fail}, nil
}

// New returns a Store over a database that is open. It calls fail when the node must stop.
func New(db Database, fail func(error)) Store { return Store{bolt: db, stopNode: fail} }

// Stats returns the statistics of the database.
func (s Store) Stats() bbolt.Stats { return s.bolt.Stats() }

// Close closes the database. It does nothing for the zero Store.
func (s Store) Close() error {
	if s.bolt == nil {
		return nil
	}
	return s.bolt.Close()
}

// Rewrite copies the database into a new file, so that deleted entries leave the disk.
func (s Store) Rewrite() error {
	if file, ok := s.bolt.(*boltFile); ok {
		return s.runOperation("rewrite its file", file.rewrite)
	}
	return nil
}

// runOperation runs a database operation. It stops the node on an error, on a panic from a damaged page, or
// if the disk hangs. A node with a hung disk would otherwise stay leader, because heartbeats need
// no disk (hashicorp/raft #503).
func (s Store) runOperation(action string, operation func() error) (err error) {
	watchdog := time.AfterFunc(diskTimeout, func() {
		s.stopNode(fmt.Errorf("the disk did not %s within %s; check the disk, then start the node again",
			action, diskTimeout))
	})
	defer func() {
		watchdog.Stop()
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", errDamaged, p)
		}
		if err != nil && !errors.Is(err, raft.ErrLogNotFound) && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			s.stopNode(fmt.Errorf("the Raft store failed to %s: %w; %s", action, err, AdviceFor(err)))
		}
	}()
	return operation()
}

// FirstIndex implements raft.LogStore.
func (s Store) FirstIndex() (n uint64, err error) {
	err = s.runOperation("read its first index", func() (err error) {
		n, err = s.bolt.FirstIndex()
		return err
	})
	return n, err
}

// LastIndex implements raft.LogStore.
func (s Store) LastIndex() (n uint64, err error) {
	err = s.runOperation("read its last index", func() (err error) {
		n, err = s.bolt.LastIndex()
		return err
	})
	return n, err
}

// GetLog implements raft.LogStore.
func (s Store) GetLog(index uint64, l *raft.Log) error {
	return s.runOperation("read an entry", func() error {
		if err := s.bolt.GetLog(index, l); err != nil {
			return err
		}
		return checkEntry(index, l)
	})
}

// StoreLog implements raft.LogStore.
func (s Store) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (s Store) StoreLogs(entries []*raft.Log) error {
	checksummed := make([]*raft.Log, len(entries))
	for i, l := range entries {
		checksummed[i] = withChecksum(l)
	}
	// gofail: var beforeStore struct{}
	err := s.runOperation("write entries", func() error {
		// gofail: var storeFails string
		// return errors.New(storeFails)
		return s.bolt.StoreLogs(checksummed)
	})
	// gofail: var afterStore struct{}
	return err
}

// DeleteRange implements raft.LogStore. It compacts the log in small transactions, because a single
// one would block appends for 100 ms or more.
func (s Store) DeleteRange(from, to uint64) error {
	first, err := s.FirstIndex()
	if err != nil {
		return err
	}
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	for _, part := range splitDeletion(from, to, first, last) {
		// gofail: var beforeDelete struct{}
		deletePart := func() error { return s.bolt.DeleteRange(part[0], part[1]) }
		if err := s.runOperation("delete entries", deletePart); err != nil {
			return err
		}
	}
	return nil
}

// splitDeletion splits the range from..to into parts to delete, each given by its first and last index. The log has the
// entries first..last.
//
// Only a range at the start of the log is split. Other ranges go in one piece, because a crash between two parts would
// leave a gap in the log.
func splitDeletion(from, to, first, last uint64) (parts [][2]uint64) {
	isStartOfLog := from <= first && to < last
	if isStartOfLog {
		for ; from+deleteBatchSize <= to; from += deleteBatchSize {
			parts = append(parts, [2]uint64{from, from + deleteBatchSize - 1})
		}
	}
	return append(parts, [2]uint64{from, to})
}

// Set implements raft.StableStore.
func (s Store) Set(key, value []byte) error {
	// gofail: var beforeVote struct{}
	err := s.runOperation("write a vote", func() error { return s.bolt.Set(key, value) })
	// gofail: var afterVote struct{}
	return err
}

// Get implements raft.StableStore.
func (s Store) Get(key []byte) (value []byte, err error) {
	err = s.runOperation("read a vote", func() (err error) {
		value, err = s.bolt.Get(key)
		return err
	})
	return value, err
}

// SetUint64 implements raft.StableStore.
func (s Store) SetUint64(key []byte, value uint64) error {
	// gofail: var beforeTerm struct{}
	err := s.runOperation("write a term", func() error { return s.bolt.SetUint64(key, value) })
	// gofail: var afterTerm struct{}
	return err
}

// GetUint64 implements raft.StableStore.
func (s Store) GetUint64(key []byte) (value uint64, err error) {
	err = s.runOperation("read a term", func() (err error) {
		value, err = s.bolt.GetUint64(key)
		return err
	})
	return value, err
}
