package raftstore

import (
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// bytesPerSync is how much of a snapshot is written between two syncs.
const bytesPerSync = 1 << 20

// SyncingSink syncs a snapshot to disk in small steps. Raft's sink syncs only at the end, and
// flushing hundreds of megabytes at once stalls the log on the same disk.
type SyncingSink struct {
	sink raft.SnapshotSink
	// file is a second handle on the sink's file, used for syncing. It is nil if there is no
	// directory.
	file          syncer
	unsyncedBytes int
}

type syncer interface {
	Sync() error
	Close() error
}

// NewSyncingSink wraps a sink of the raft.FileSnapshotStore in dir. It relies on that store's file
// names.
func NewSyncingSink(sink raft.SnapshotSink, dir string) (*SyncingSink, error) {
	if dir == "" {
		return &SyncingSink{sink: sink}, nil
	}
	// Some systems can only sync a file that is open for writing.
	file, err := os.OpenFile(filepath.Join(dir, sink.ID()+".tmp", "state.bin"), os.O_WRONLY, 0)
	return &SyncingSink{sink: sink, file: file}, err
}

// Write implements io.Writer.
func (s *SyncingSink) Write(b []byte) (int, error) {
	n, err := s.sink.Write(b)
	s.unsyncedBytes += n
	if err == nil && s.unsyncedBytes >= bytesPerSync && s.file != nil {
		s.unsyncedBytes = 0
		err = s.file.Sync()
	}
	return n, err
}

// Release closes the second file handle, but not the sink.
func (s *SyncingSink) Release() error {
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}
