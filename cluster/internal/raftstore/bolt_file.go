package raftstore

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/licet/licet/internal/atomicfile"
)

// boltFile stores Raft's log and votes in a bbolt file that can be rewritten while the node runs. Erasing a person's
// data needs that, because bbolt leaves deleted entries in its free pages.
type boltFile struct {
	path string
	// mu keeps rewrite from replacing db while it is in use. All other methods, even those that write, take the read
	// lock.
	mu sync.RWMutex
	db *raftboltdb.BoltStore
}

func boltOptions() *bbolt.Options {
	return &bbolt.Options{Timeout: time.Second, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType}
}

func (f *boltFile) open() error {
	db, err := raftboltdb.New(raftboltdb.Options{
		Path:                    f.path,
		BoltOptions:             boltOptions(),
		MsgpackUseNewTimeFormat: true,
	})
	if err == nil {
		f.db = db
	}
	return explainLock(err)
}

// explainLock replaces bbolt's error for a locked file, which says only "timeout".
func explainLock(err error) error {
	if errors.Is(err, bolterrors.ErrTimeout) {
		return errLocked
	}
	return err
}

// panicIfPageDamaged visits each page of a database, and panics at a damaged one. The caller can recover from that
// panic. Opening the database for writing would panic too, but in a goroutine of bbolt's own, which would crash the
// process. Errors are ignored here, because the caller gets them when it opens the database for writing.
func panicIfPageDamaged(path string) {
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return
	}
	defer func() { _ = db.Close() }() // it was only read
	// A damaged page can point beyond the file.
	previous := debug.SetPanicOnFault(true)
	defer debug.SetPanicOnFault(previous)
	_ = db.View(func(tx *bbolt.Tx) error {
		root := tx.Cursor().Bucket()
		root.Stats() // reads every page to count it
		return nil
	})
}

// rewrite compacts the database into a new file, and blocks Raft meanwhile. A crash leaves either
// the old or the new file, with the same contents. After an error the store is closed.
func (f *boltFile) rewrite() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.path + ".next"
	if err := f.db.Close(); err != nil {
		return err
	}
	if err := copyBolt(next, f.path); err != nil {
		return err
	}
	// Sync the directory before any write to the new file. Otherwise a power cut could bring the old file back.
	if err := atomicfile.RenameDurably(next, f.path); err != nil {
		return err
	}
	return f.open()
}

func copyBolt(to, from string) error {
	source, err := bbolt.Open(from, 0o600, boltOptions())
	if err != nil {
		return err
	}
	target, err := bbolt.Open(to, 0o600, boltOptions())
	if err != nil {
		return errors.Join(err, source.Close())
	}
	const maxTransactionBytes = 16 << 20
	err = bbolt.Compact(target, source, maxTransactionBytes)
	return errors.Join(err, target.Close(), source.Close())
}

func (f *boltFile) FirstIndex() (uint64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.FirstIndex()
}

func (f *boltFile) LastIndex() (uint64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.LastIndex()
}

func (f *boltFile) GetLog(index uint64, l *raft.Log) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	err := f.db.GetLog(index, l)
	if err == nil || errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		return err
	}
	return fmt.Errorf("%w: entry %d can't be decoded: %w", errDamaged, index, err)
}

func (f *boltFile) StoreLog(l *raft.Log) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.StoreLog(l)
}

func (f *boltFile) StoreLogs(entries []*raft.Log) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.StoreLogs(entries)
}

func (f *boltFile) DeleteRange(from, to uint64) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.DeleteRange(from, to)
}

func (f *boltFile) Set(key, value []byte) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.Set(key, value)
}

func (f *boltFile) Get(key []byte) ([]byte, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.Get(key)
}

func (f *boltFile) SetUint64(key []byte, value uint64) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.SetUint64(key, value)
}

func (f *boltFile) GetUint64(key []byte) (uint64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.GetUint64(key)
}

func (f *boltFile) Stats() bbolt.Stats {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.Stats()
}

func (f *boltFile) Close() error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.db.Close()
}

// SnapshotFile describes a snapshot on disk. Fault is empty if it is intact.
type SnapshotFile struct {
	ID          string
	Index, Term uint64
	Bytes       int64
	Fault       string
	// Configuration lists the members at Index.
	Configuration raft.Configuration
}

// OpenReadOnly opens the store of a stopped node without changing its directory.
func OpenReadOnly(dir string) (Database, error) {
	path := filepath.Join(dir, File)
	if err := checkNotTruncated(path); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	s, err := raftboltdb.New(raftboltdb.Options{
		Path:                    path,
		BoltOptions:             &bbolt.Options{ReadOnly: true, Timeout: time.Second},
		MsgpackUseNewTimeFormat: true,
	})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, explainLock(err))
	}
	return verifyingDatabase{s}, nil
}

// verifyingDatabase verifies the checksums of the entries that it reads.
type verifyingDatabase struct{ Database }

func (c verifyingDatabase) GetLog(index uint64, l *raft.Log) error {
	if err := c.Database.GetLog(index, l); err != nil {
		return err
	}
	return checkEntry(index, l)
}

// SnapshotFiles lists the snapshots in a data directory, newest first, and verifies them. It
// doesn't use Raft's snapshot store, which would write to the directory.
func SnapshotFiles(dir string) ([]SnapshotFile, error) {
	base := filepath.Join(dir, SnapshotDir)
	entries, err := os.ReadDir(base)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var list []SnapshotFile
	for _, e := range entries {
		if !e.IsDir() || strings.HasSuffix(e.Name(), ".tmp") {
			continue
		}
		f := SnapshotFile{ID: e.Name()}
		// The name gives the term and index even if the metadata is unreadable.
		_, _ = fmt.Sscanf(f.ID, "%d-%d-", &f.Term, &f.Index)
		if err := f.loadAndVerify(filepath.Join(base, f.ID)); err != nil {
			f.Fault = err.Error()
		}
		list = append(list, f)
	}
	slices.SortFunc(list, func(a, b SnapshotFile) int {
		return cmp.Or(cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index), cmp.Compare(b.ID, a.ID))
	})
	return list, nil
}

// loadAndVerify fills in f from the snapshot directory at path, and verifies the checksum.
func (f *SnapshotFile) loadAndVerify(path string) error {
	text, err := os.ReadFile(filepath.Join(path, "meta.json"))
	if err != nil {
		return err
	}
	var meta struct {
		raft.SnapshotMeta
		CRC []byte
	}
	if err := json.Unmarshal(text, &meta); err != nil {
		return fmt.Errorf("meta.json: %w", err)
	}
	f.Index = meta.Index
	f.Term = meta.Term
	f.Configuration = meta.Configuration
	file, err := os.Open(filepath.Join(path, "state.bin"))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // the file was only read
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	if f.Bytes, err = io.Copy(sum, file); err != nil {
		return err
	}
	if !bytes.Equal(sum.Sum(nil), meta.CRC) {
		return errors.New("its checksum does not match")
	}
	return nil
}

// Open opens the snapshot's state file. dir is the data directory.
func (f *SnapshotFile) Open(dir string) (*os.File, error) {
	return os.Open(filepath.Join(dir, SnapshotDir, f.ID, "state.bin"))
}
