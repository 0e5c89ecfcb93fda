package raftnet

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/internal/system/pace"
)

// grantsPreVote asks for a pre-vote on behalf of a third node with the longest log.
func grantsPreVote(wire *raft.NetworkTransport) bool {
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("third"), Addr: []byte("third")}
	request := &raft.RequestPreVoteRequest{RPCHeader: header, Term: 3, LastLogIndex: 99, LastLogTerm: 2}
	var reply raft.RequestPreVoteResponse
	return wire.RequestPreVote("voter", "voter", request, &reply) == nil && reply.Granted
}

func TestVotesOnceTheLeaderIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := stalling{InmemStore: raft.NewInmemStore()}
		_, wire := loneVoterWith(t, Options{HeartbeatTimeout: time.Second}, disk, otherServer)
		pastLeader{t, wire}.snapshot(10)
		pace.Sleep(t.Context(), time.Second-1)
		early := grantsPreVote(wire)
		pace.Sleep(t.Context(), 1)
		if late := grantsPreVote(wire); early || !late {
			t.Errorf("the pre-vote is granted just before the timeout: %t, and at it: %t", early, late)
		}
	})
}

func TestVotesWhileASnapshotArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, wire := loneVoter(t, stalling{InmemStore: raft.NewInmemStore()}, otherServer)
		data, sender := io.Pipe()
		args := &raft.InstallSnapshotRequest{
			RPCHeader: otherHeader, SnapshotVersion: 1, Term: 2, LastLogIndex: 10, LastLogTerm: 2, Size: 1 << 30,
			Configuration: membersEntry(1, 1, "voter").Data, ConfigurationIndex: 1,
		}
		sent := make(chan error)
		go func() { sent <- wire.InstallSnapshot("voter", "voter", args, new(raft.InstallSnapshotResponse), data) }()
		_, err := sender.Write(make([]byte, 1<<20))
		synctest.Wait()
		granted := grantsPreVote(wire)
		sender.CloseWithError(io.ErrUnexpectedEOF)
		if <-sent == nil || err != nil || !granted {
			t.Errorf("during the transfer, the pre-vote is granted: %t (%v)", granted, err)
		}
	})
}

func TestSkipsDeadConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for failAfter, want := range map[time.Duration]int{0: maxPooled + 1, time.Minute: 1} {
			calls := 0
			err := skipDeadConnections(func() error {
				calls++
				pace.Sleep(t.Context(), failAfter)
				return io.EOF
			})
			if err == nil || calls != want {
				t.Errorf("a request that fails after %s was sent %d times, want %d", failAfter, calls, want)
			}
		}
	})
}

func TestFirstAppendWaitsForItsEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := raft.NewInmemStore()
		leader := Transport{options: Options{HeartbeatTimeout: time.Second, Logs: logs}, ctx: t.Context()}
		stored := make(chan error, 1)
		time.AfterFunc(10*time.Millisecond, func() { stored <- logs.StoreLog(&raft.Log{Index: 8, Term: 3}) })
		args := &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: 7, PrevLogTerm: 2}
		leader.addFirstEntry(args)
		if <-stored != nil || len(args.Entries) != 1 {
			t.Errorf("the first append has the entries %v", args.Entries)
		}
	})
}
