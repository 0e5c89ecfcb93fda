package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// faultyDatabase simulates a database on a broken disk.
type faultyDatabase struct {
	Database
	do func() error
}

func (f faultyDatabase) StoreLogs([]*raft.Log) error { return f.do() }

// A hung disk stops the node, but a slow one doesn't.
func TestHungDiskEndsTheNode(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		takes time.Duration
		ends  bool
	}{{diskTimeout - time.Second, false}, {diskTimeout + time.Second, true}, {time.Hour, true}} {
		synctest.Test(t, func(t *testing.T) {
			var failed error
			slow := faultyDatabase{do: func() error { <-time.After(c.takes); return nil }}
			s := Store{bolt: slow, stopNode: func(err error) { failed = err }}
			go func() { _ = s.StoreLogs([]*raft.Log{{Index: 1}}) }()
			<-time.After(diskTimeout + time.Millisecond)
			synctest.Wait()
			if (failed != nil) != c.ends || c.ends && !strings.Contains(failed.Error(), "the disk did not write entries within 15s") {
				t.Errorf("a disk that takes %s: the node was told %v", c.takes, failed)
			}
			<-time.After(2 * c.takes)
		})
	}
}

// A disk error gives both the cause and the remedy in one line.
func TestDiskFaultsSayWhatToDo(t *testing.T) {
	for _, c := range []struct {
		do   func() error
		want string
	}{
		{func() error {
			return &os.PathError{Op: "write", Path: "raft.db", Err: syscall.ENOSPC}
		}, "no space left on device; the disk is full: free up space"},
		// bbolt passes on only the text of this error.
		{func() error { return errors.New("file resize error: truncate raft.db: disk quota exceeded") }, "the disk is full: free up space"},
		{func() error { return syscall.EMFILE }, "too many open files; the node has run out of open files or memory"},
		{func() error { return fmt.Errorf("%w, then %w", syscall.ENOSPC, syscall.EIO) }, "input/output error; wipe the data directory"},
		{func() error { return syscall.EROFS }, "read-only file system; the data directory is not writable"},
		{
			func() error {
				return &os.PathError{Op: "fsync", Path: "raft.db", Err: syscall.EIO}
			}, "input/output error; wipe the data directory (and replace the disk if it is faulty), start the node and run `licet cluster replace`",
		},
		{func() error { panic("page 7: invalid page type") }, "it is damaged: page 7: invalid page type; wipe the data directory"},
	} {
		var failed error
		s := Store{bolt: faultyDatabase{do: c.do}, stopNode: func(err error) { failed = err }}
		err := s.StoreLog(&raft.Log{Index: 1})
		if err == nil || failed == nil || !strings.Contains(failed.Error(), c.want) || strings.Contains(failed.Error(), "\n") {
			t.Errorf("%v: the node was told %v instead of %q", err, failed, c.want)
		}
	}
}

// A flipped bit in an entry must not become another command.
func TestDamagedEntryIsNoticed(t *testing.T) {
	dir := t.TempDir()
	var failed error
	open := func() Store {
		s, err := Open(dir, func(err error) { failed = err })
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	s := open()
	payload := []byte("give bordeaux ten seats")
	if err := s.StoreLogs([]*raft.Log{{Index: 1, Term: 3, Data: payload}, {Index: 2, Term: 3, Data: []byte("sound")}}); err != nil {
		t.Fatal(err)
	}
	// Add an entry without a checksum, as older versions wrote.
	if err := s.bolt.StoreLog(&raft.Log{Index: 3, Term: 3, Data: []byte("old")}); err != nil {
		t.Fatal(err)
	}
	if err := s.bolt.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, File)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Count(text, payload) == 0 {
		t.Fatal("the entry is not in the file")
	}
	// Replace all occurrences, because copy-on-write may have left the entry in several pages.
	if err := os.WriteFile(path, bytes.ReplaceAll(text, payload, []byte("give bordeaux two seats")), 0o600); err != nil {
		t.Fatal(err)
	}
	s = open()
	defer s.bolt.Close()
	for index := uint64(2); index <= 3; index++ {
		if err := s.GetLog(index, new(raft.Log)); err != nil || failed != nil {
			t.Errorf("entry %d: %v, %v", index, err, failed)
		}
	}
	if err := s.GetLog(1, new(raft.Log)); !errors.Is(err, errDamaged) || failed == nil {
		t.Errorf("the altered entry: %v, the node was told %v", err, failed)
	}
}

// A snapshot that can't be written or read stops the node. One that a newer snapshot has replaced
// doesn't.
func TestSnapshotFaultsEndTheNode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files, err := raft.NewFileSnapshotStoreWithLogger(dir, 1, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	var failed error
	ignore := func(uint64, uint64) error { return nil }
	s := Snapshots{FileSnapshotStore: files, stopNode: func(err error) { failed = err }, onPersisted: ignore}
	sink, err := s.Create(raft.SnapshotVersionMax, 7, 1, raft.Configuration{}, 0, nil)
	if err == nil {
		_, err = sink.Write([]byte("contents"))
	}
	if err := errors.Join(err, sink.Close()); err != nil || failed != nil {
		t.Fatalf("writing returned %v and reported %v to the node, want no errors", err, failed)
	}
	if _, _, err := s.Open("1-6-0"); err == nil || failed != nil {
		t.Errorf("one that is not there: %v, %v", err, failed)
	}
	state := filepath.Join(dir, SnapshotDir, sink.ID(), "state.bin")
	if err := os.WriteFile(state, []byte("continents"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Open(sink.ID()); err == nil || failed == nil {
		t.Errorf("a damaged one: %v, the node was told %v", err, failed)
	}
	failed = nil
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Create(raft.SnapshotVersionMax, 8, 1, raft.Configuration{}, 0, nil); err == nil || failed == nil {
		t.Errorf("one that can't be written: %v, the node was told %v", err, failed)
	}
}
