package raftstore

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A node can take a snapshot right after it has installed one of the same index.
func TestTwoSnapshotsInOneMillisecond(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s, err := OpenSnapshots(dir, hclog.NewNullLogger(), func(err error) { t.Error(err) })
		if err != nil {
			t.Fatal(err)
		}
		s.onPersisted = func(uint64, uint64) error { return nil }
		for range 2 {
			sink, err := s.Create(raft.SnapshotVersionMax, 123, 2, raft.Configuration{}, 1, nil)
			if err != nil {
				t.Fatal(err)
			}
			if err := sink.Close(); err != nil {
				t.Fatal(err)
			}
		}
	})
}
