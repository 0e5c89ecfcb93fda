// Package raftstore keeps Raft's log, votes and snapshots on disk.
//
// Store holds the log and the votes in a bbolt file, and adds a checksum to each entry. Snapshots wraps Raft's file
// snapshot store. hashicorp/raft carries on after an error of the disk, so both report every error, and every operation
// that hangs, to a function that stops the node. AdviceFor tells the operator what to do then.
//
// A node opens both, calls Prepare, and starts Raft with Storage.NewRaft. Prepare also removes log
// entries that conflict with a snapshot, which Raft fails to do.
//
// OpenReadOnly and SnapshotFiles read the directory of a stopped node without changing it.
package raftstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/licet/licet/cluster/internal/raftconfig"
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

// Store keeps Raft's log and votes on disk, and stops the node on any disk error. Raft itself would carry on, and a
// follower with a failed append can then be stuck for ever while heartbeats hide it (hashicorp/raft #612).
type Store struct {
	bolt     Database
	stopNode func(error)
}

// Database keeps Raft's log and votes on disk. A completed write must survive a power cut. For missing data it returns
// raft.ErrLogNotFound or raftboltdb.ErrKeyNotFound. Any other error stops the node.
type Database interface {
	raft.LogStore
	raft.StableStore
	Stats() bbolt.Stats
	Close() error
}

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
		return Store{}, fmt.Errorf("%s: %w; %s", path, err, AdviceFor(err))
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

// runOperation runs a database operation. It stops the node on an error, on a panic from a damaged page, or if the disk
// hangs. A node with a hung disk would otherwise stay leader, because heartbeats need no disk (hashicorp/raft #503).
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

// read is runOperation for an operation with a result.
func read[T any](s Store, action string, operation func() (T, error)) (result T, err error) {
	err = s.runOperation(action, func() (err error) {
		result, err = operation()
		return err
	})
	return result, err
}

// FirstIndex implements raft.LogStore.
func (s Store) FirstIndex() (uint64, error) {
	return read(s, "read its first index", s.bolt.FirstIndex)
}

// LastIndex implements raft.LogStore.
func (s Store) LastIndex() (uint64, error) { return read(s, "read its last index", s.bolt.LastIndex) }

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
		checksummed[i] = new(*l)
		checksummed[i].Extensions = entryChecksum(l)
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
	if from <= first && to < last {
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
func (s Store) Get(key []byte) ([]byte, error) {
	return read(s, "read a vote", func() ([]byte, error) { return s.bolt.Get(key) })
}

// SetUint64 implements raft.StableStore.
func (s Store) SetUint64(key []byte, value uint64) error {
	// gofail: var beforeTerm struct{}
	err := s.runOperation("write a term", func() error { return s.bolt.SetUint64(key, value) })
	// gofail: var afterTerm struct{}
	return err
}

// GetUint64 implements raft.StableStore.
func (s Store) GetUint64(key []byte) (uint64, error) {
	return read(s, "read a term", func() (uint64, error) { return s.bolt.GetUint64(key) })
}

// checkNotTruncated rejects a truncated database. bbolt maps the file into memory, and reading beyond its
// end would kill the process without a useful message.
func checkNotTruncated(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // the file was only read
	info, err := f.Stat()
	if err != nil {
		return err
	}
	wantedSize := sizeInMetaPages(f)
	size := uint64(info.Size()) //nolint:gosec // G115: sizes of files and disks are below 2^63
	if size < wantedSize {
		return fmt.Errorf("%w: it is truncated to %d of %d bytes", errDamaged, size, wantedSize)
	}
	return nil
}

// sizeInMetaPages returns the size that a bbolt file should have, or 0 if it has no readable meta page.
//
// A bbolt file starts with two meta pages, and the newer one counts. Each has a 16-byte page
// header, followed by the magic number, version and page size as uint32. After the header, the
// number of pages in use is at offset 40 and the transaction id at offset 48, both as uint64.
func sizeInMetaPages(f *os.File) uint64 {
	const (
		magic           = 0xED0CDAED
		metaPages       = 2
		headerSize      = 16
		metaSize        = 64
		pageSizeOffset  = 8
		pageCountOffset = 40
		txOffset        = 48
	)
	var newestTx, wantedSize uint64
	// Assume the system's page size, until a meta page gives the real one.
	pageSize := uint64(os.Getpagesize()) //nolint:gosec // G115: sizes of files and disks are below 2^63
	for page := range uint64(metaPages) {
		meta := make([]byte, headerSize+metaSize)
		offset := int64(page * pageSize) //nolint:gosec // G115: sizes of files and disks are below 2^63
		if _, err := f.ReadAt(meta, offset); err != nil {
			continue
		}
		meta = meta[headerSize:]
		if binary.NativeEndian.Uint32(meta) != magic {
			continue
		}
		pageSize = uint64(binary.NativeEndian.Uint32(meta[pageSizeOffset:]))
		if tx := binary.NativeEndian.Uint64(meta[txOffset:]); tx >= newestTx {
			newestTx = tx
			wantedSize = binary.NativeEndian.Uint64(meta[pageCountOffset:]) * pageSize
		}
	}
	return wantedSize
}

// checksumVersion is the first byte of an entry's checksum, and identifies its format.
const checksumVersion = 1

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// entryChecksum returns the checksum of an entry's index, term, type and data. It goes into Extensions, which Raft
// stores and sends with the entry. bbolt only checksums its meta pages, and a flipped bit could turn an entry into a
// different command.
func entryChecksum(l *raft.Log) []byte {
	const (
		termOffset = 8
		typeOffset = 16
	)
	var head [typeOffset + 1]byte
	binary.BigEndian.PutUint64(head[:], l.Index)
	binary.BigEndian.PutUint64(head[termOffset:], l.Term)
	head[typeOffset] = byte(l.Type)
	sum := crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, l.Data)
	return binary.BigEndian.AppendUint32([]byte{checksumVersion}, sum)
}

// checkEntry verifies an entry's index and checksum. Entries from older versions have no checksum.
func checkEntry(index uint64, l *raft.Log) error {
	badChecksum := len(l.Extensions) > 0 && !bytes.Equal(l.Extensions, entryChecksum(l))
	if l.Index != index || badChecksum {
		return fmt.Errorf("%w: entry %d differs from what was written", errDamaged, index)
	}
	return nil
}

// errDamaged means that the data on disk differs from what was written.
var errDamaged = errors.New("it is damaged")

var errLocked = errors.New("another program has locked it")

// proofsOfDamage are the texts with which this package, bbolt and Raft report damaged data.
var proofsOfDamage = []string{
	errDamaged.Error(), "CRC mismatch",
	"invalid database", "version mismatch", "checksum error", "file size too small",
}

const (
	adviceDiskFull    = "the disk is full: free up space, then start the node again"
	adviceNotWritable = "the data directory is not writable: check the disk, its mount and the permissions, " +
		"then start the node again"
	adviceRaiseLimits = "the node has run out of open files or memory: raise its limits, then start the node again"
	adviceLocked      = "stop that program, which `fuser -v` on the file names, then start the node again"
	adviceUnknown     = "keep the data directory, which may be intact: fix the cause, then start the node again"
	adviceReplaceNode = "wipe the data directory (and replace the disk if it is faulty), start the node and run " +
		"`licet cluster replace` with its id"
)

// adviceByCause has the advice for each known error. A failed write comes first, because the data
// can't be trusted after it, whatever else went wrong.
var adviceByCause = []struct {
	cause  error
	advice string
}{
	{syscall.EIO, adviceReplaceNode},
	{syscall.ENOSPC, adviceDiskFull},
	{syscall.EDQUOT, adviceDiskFull},
	{syscall.EROFS, adviceNotWritable},
	{syscall.EACCES, adviceNotWritable},
	{syscall.EPERM, adviceNotWritable},
	{syscall.EMFILE, adviceRaiseLimits},
	{syscall.ENFILE, adviceRaiseLimits},
	{syscall.ENOMEM, adviceRaiseLimits},
	{errLocked, adviceLocked},
}

// adviceForCause returns the advice for the cause of err, or "". It compares texts, because Raft
// and bbolt pass on only the text of some errors.
func adviceForCause(err error) string {
	text := err.Error()
	for _, r := range adviceByCause {
		if strings.Contains(text, r.cause.Error()) {
			return r.advice
		}
	}
	return ""
}

// AdviceFor returns advice for the operator after a disk error. The data may be the only copy, so only proven damage
// is a reason to wipe it.
func AdviceFor(err error) string {
	otherwise := adviceUnknown
	if slices.ContainsFunc(proofsOfDamage, func(text string) bool { return strings.Contains(err.Error(), text) }) {
		otherwise = adviceReplaceNode
	}
	return cmp.Or(adviceForCause(err), otherwise)
}

// WithAdvice appends the advice for a disk error, unless the error's text already contains it. It returns other
// errors as they are.
func WithAdvice(err error) error {
	if err == nil {
		return nil
	}
	if advice := adviceForCause(err); advice != "" && !strings.Contains(err.Error(), advice) {
		return fmt.Errorf("%w; %s", err, advice)
	}
	return err
}

// errLogConflict explains why a node must restart before it can use the leader's snapshot.
var errLogConflict = errors.New("the log had uncommitted entries that conflict with the leader's snapshot; " +
	"they have been removed, so start the node again")

// truncateAtSnapshots removes the log entries that conflict with the newest snapshot, now and after each new one.
func (s *Snapshots) truncateAtSnapshots(logs raft.LogStore) error {
	s.onPersisted = func(index, term uint64) error {
		needsRestart, err := truncateConflicts(logs, index, term)
		if err == nil && needsRestart {
			err = errLogConflict
		}
		if err != nil {
			s.stopNode(err)
		}
		return err
	}
	list, err := s.List()
	if err != nil || len(list) == 0 {
		return err
	}
	_, err = truncateConflicts(logs, list[0].Index, list[0].Term)
	return err
}

// truncateConflicts removes the log entries that conflict with a snapshot ending at index and term. The Raft paper
// requires this when a snapshot is installed (figure 13, InstallSnapshot, steps 6 and 7), but hashicorp/raft v1.7.3
// keeps them. The node then rejects the entries after the snapshot, so the leader resends the snapshot for ever (#697).
// If the node led later, it would also send the stale entries to others.
//
// needsRestart reports whether the removed entries reached the snapshot's end. A running Raft remembers the old end
// of its log, so it must be restarted in that case.
func truncateConflicts(logs raft.LogStore, index, term uint64) (needsRestart bool, err error) {
	first, firstErr := logs.FirstIndex()
	last, lastErr := logs.LastIndex()
	if err := errors.Join(firstErr, lastErr); err != nil {
		return false, err
	}
	if last == 0 || first > index {
		return false, nil // the log is empty, or starts after the snapshot
	}
	var entry raft.Log
	deleteUpTo := min(last, index)
	switch err := logs.GetLog(index, &entry); {
	case errors.Is(err, raft.ErrLogNotFound):
		// The log ends before index, or an earlier snapshot left a gap here. Entries after the gap
		// follow the snapshot, and stay. They may have arrived since first was read.
	case err != nil:
		return false, err
	case entry.Term == term:
		return false, nil
	default:
		// The terms differ at the snapshot's end, so the whole log must go.
		deleteUpTo = last
		needsRestart = true
	}
	if err := logs.DeleteRange(first, deleteUpTo); err != nil {
		return false, fmt.Errorf("drop entries %d to %d: %w", first, deleteUpTo, err)
	}
	return needsRestart, nil
}

// Storage is a Store and its Snapshots, prepared for a running Raft.
type Storage struct {
	// Logs is the log behind a cache of recent entries. While Raft runs, use it and not the Store.
	Logs raft.LogStore
	// Votes has the term and the vote.
	Votes raft.StableStore

	disk      exitingStore
	snapshots *Snapshots
}

// Prepare puts a cache in front of the log, and keeps the log consistent with the snapshots. More of the log stays
// while anyoneBehind reports that a member is catching up.
func Prepare(store Store, snapshots *Snapshots, anyoneBehind func() bool) (*Storage, error) {
	snapshots.compactor.anyoneBehind = anyoneBehind
	disk := exitingStore{store, new(atomic.Bool), &snapshots.compactor}
	logs, err := raft.NewLogCache(logCacheSize, disk)
	if err != nil {
		return nil, err
	}
	err = errors.Join(snapshots.truncateAtSnapshots(logs), snapshots.measureNewest())
	return &Storage{Logs: logs, Votes: disk, disk: disk, snapshots: snapshots}, err
}

// NewRaft calls raft.NewRaft and turns a panic into an error. Raft panics on a gap in the log,
// which appears if the newest snapshot is damaged and it falls back to an older one.
func (s *Storage) NewRaft(c *raft.Config, machine raft.FSM, trans raft.Transport) (r *raftconfig.Raft, err error) {
	defer func() {
		if p := recover(); p != nil {
			r = nil
			err = fmt.Errorf("%w: %v", errDamaged, p)
		}
	}()
	plain, err := raft.NewRaft(c, machine, s.Logs, s.Votes, s.snapshots, trans)
	if err != nil {
		return nil, err
	}
	s.disk.running.Store(true)
	r = &raftconfig.Raft{Raft: plain}
	return r, s.disk.compactor.attach(r)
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
	running   *atomic.Bool
	compactor *compactor
}

func (s exitingStore) exitOnError(err error) error {
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) && s.running.Load() {
		runtime.Goexit()
	}
	return err
}

func (s exitingStore) GetLog(index uint64, l *raft.Log) error {
	err := s.Store.GetLog(index, l)
	if err == nil && !s.running.Load() {
		return s.compactor.add(l) // while Raft starts, it reads all entries after the newest snapshot
	}
	return s.exitOnError(err)
}

// StoreLogs is the only method through which the cache writes entries.
func (s exitingStore) StoreLogs(entries []*raft.Log) error {
	if err := s.Store.StoreLogs(entries); err != nil {
		return err
	}
	return s.compactor.add(entries...)
}

func (s exitingStore) SetUint64(key []byte, value uint64) error {
	return s.exitOnError(s.Store.SetUint64(key, value))
}
