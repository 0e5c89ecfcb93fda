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
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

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
		return nil, fmt.Errorf("%s is damaged: %w", path, err)
	}
	s, err := raftboltdb.New(raftboltdb.Options{
		Path:                    path,
		BoltOptions:             &bbolt.Options{ReadOnly: true, Timeout: time.Second},
		MsgpackUseNewTimeFormat: true,
	})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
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
