package raftnet

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// pastLeader acts as a leader of term 2 that misses its follower's replies.
type pastLeader struct {
	t    *testing.T
	wire *raft.NetworkTransport
}

var (
	otherServer = raft.Server{ID: "other", Address: "other"}
	otherHeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("other"), Addr: []byte("other")}
)

func (l pastLeader) snapshot(index uint64) {
	l.t.Helper()
	members := raft.EncodeConfiguration(
		raft.Configuration{Servers: []raft.Server{{ID: "voter", Address: "voter"}, otherServer}},
	)
	args := &raft.InstallSnapshotRequest{
		RPCHeader: otherHeader, SnapshotVersion: 1, Term: 2, LastLogIndex: index, LastLogTerm: 2,
		Configuration: members, ConfigurationIndex: 1, Size: 5,
	}
	var reply raft.InstallSnapshotResponse
	if err := l.wire.InstallSnapshot(
		"voter",
		"voter",
		args,
		&reply,
		strings.NewReader("state"),
	); err != nil ||
		!reply.Success {
		l.t.Fatalf("the snapshot up to %d is refused: %v", index, err)
	}
}

// send appends the entries from after+1 to last.
func (l pastLeader) send(after, last, committed uint64) bool {
	args := &raft.AppendEntriesRequest{
		RPCHeader:         otherHeader,
		Term:              2,
		PrevLogEntry:      after,
		PrevLogTerm:       2,
		LeaderCommitIndex: committed,
	}
	for i := after + 1; i <= last; i++ {
		args.Entries = append(args.Entries, &raft.Log{Index: i, Term: 2})
	}
	var reply raft.AppendEntriesResponse
	return l.wire.AppendEntries("voter", "voter", args, &reply) == nil && reply.Success
}

func TestAppendAfterASnapshotCanBeRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, wire := loneVoter(t, stalling{InmemStore: raft.NewInmemStore()}, otherServer)
		leader := pastLeader{t, wire}
		leader.snapshot(10)
		if !leader.send(10, 12, 10) || !leader.send(10, 13, 11) || !leader.send(8, 12, 99) || r.LastIndex() != 13 ||
			r.AppliedIndex() != 12 {
			t.Errorf("the follower has the entries up to %d, and applied %d", r.LastIndex(), r.AppliedIndex())
		}
		if leader.send(14, 15, 15) {
			t.Error("the follower takes entries after a gap")
		}
	})
}

func TestLateSnapshotTakesNobodyBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := stalling{InmemStore: raft.NewInmemStore()}
		r, wire := loneVoter(t, disk, otherServer)
		leader := pastLeader{t, wire}
		leader.snapshot(10)
		leader.send(10, 15, 15)
		if err := disk.DeleteRange(1, 14); err != nil { // as an erasure does
			t.Fatal(err)
		}
		leader.snapshot(10)
		if r.AppliedIndex() != 15 {
			t.Fatalf("the follower went back to entry %d", r.AppliedIndex())
		}
		if !leader.send(10, 16, 16) || r.AppliedIndex() != 16 {
			t.Errorf("the follower stays at entry %d", r.AppliedIndex())
		}
	})
}
