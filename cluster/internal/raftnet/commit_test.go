package raftnet

import (
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestFollowerAppliesOnlyTheEntryThatIsKnownToBeCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, follower := startLoneVoter(t, Options{}, stalling{InmemStore: raft.NewInmemStore()}, otherServer)
		leader := pastLeader{t, follower.NetworkTransport}
		wantApplied := func(index uint64, when string) {
			t.Helper()
			synctest.Wait()
			if r.AppliedIndex() != index {
				t.Fatalf("%s, the follower has applied entry %d, want %d", when, r.AppliedIndex(), index)
			}
		}
		leader.snapshot(10)
		leader.send(10, 13, 10)

		follower.NoteCommitted(2, 11)
		wantApplied(11, "after the reply about a stored entry")
		follower.NoteCommitted(3, 12)
		wantApplied(11, "after the reply about another term's entry")
		follower.NoteCommitted(2, 14)
		wantApplied(11, "after the reply about an entry that is still on its way")
		leader.send(13, 15, 11)
		wantApplied(14, "once that entry has arrived")
	})
}

// membersEntry is a change to these voters, besides the leader.
func membersEntry(index, term uint64, ids ...raft.ServerID) *raft.Log {
	servers := []raft.Server{otherServer}
	for _, id := range ids {
		servers = append(servers, raft.Server{ID: id, Address: raft.ServerAddress(id)})
	}
	data := raft.EncodeConfiguration(raft.Configuration{Servers: servers})
	return &raft.Log{Index: index, Term: term, Type: raft.LogConfiguration, Data: data}
}

// append sends entries that follow one of term 2, with the commit index 10.
func (l pastLeader) append(term uint64, entries ...*raft.Log) {
	l.t.Helper()
	args := &raft.AppendEntriesRequest{
		RPCHeader: otherHeader, Term: term, PrevLogEntry: entries[0].Index - 1, PrevLogTerm: 2, Entries: entries,
		LeaderCommitIndex: 10,
	}
	if err := l.wire.AppendEntries("voter", "voter", args, new(raft.AppendEntriesResponse)); err != nil {
		l.t.Fatal(err)
	}
	synctest.Wait()
}

// E3: the follower begins with the entries up to 10, and with the leader as the only other voter.
func TestFollowerCommitsWhatItHasStored(t *testing.T) {
	command := func(index, term uint64) *raft.Log { return &raft.Log{Index: index, Term: term} }
	one := func(l pastLeader) { l.append(2, command(11, 2)) }
	for name, c := range map[string]struct {
		play               func(pastLeader)
		replaced, oldRules bool
		applied            uint64
	}{
		"a command":        {play: one, applied: 11},
		"a replaced node":  {play: one, replaced: true, applied: 10},
		"earlier rules":    {play: one, oldRules: true, applied: 10},
		"a rejected entry": {play: func(l pastLeader) { l.append(2, command(12, 2)) }, applied: 10},
		"an older term":    {play: func(l pastLeader) { l.append(3, command(11, 2)) }, applied: 10},
		"a third voter": {applied: 12, play: func(l pastLeader) {
			l.append(2, membersEntry(11, 2, "voter", "c"), command(12, 2))
		}},
		"a fourth voter": {applied: 10, play: func(l pastLeader) {
			l.append(2, membersEntry(11, 2, "voter", "c", "d"), command(12, 2))
		}},
		"a truncated change": {applied: 10, play: func(l pastLeader) {
			l.append(2, membersEntry(11, 2, "voter", "c", "d"), membersEntry(12, 2, "voter", "c"))
			l.append(3, command(12, 3))
		}},
		"a change behind a snapshot": {applied: 11, play: func(l pastLeader) {
			l.append(2, command(11, 2), membersEntry(12, 2, "voter", "c", "d"))
			l.snapshot(11)
			l.append(2, command(13, 2))
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, follower := startLoneVoter(t, Options{
				IsSelf:    func(m raft.Server) bool { return m.ID == "voter" && !c.replaced },
				MayCommit: func() bool { return !c.oldRules },
			}, stalling{InmemStore: raft.NewInmemStore()}, otherServer)
			leader := pastLeader{t, follower.NetworkTransport}
			leader.snapshot(10)
			c.play(leader)
			if r.AppliedIndex() != c.applied {
				t.Errorf("after %s, the follower has applied entry %d, want %d", name, r.AppliedIndex(), c.applied)
			}
		})
	}
}

// unsynced is a log whose entries can be read a second before they are on the disk, as bbolt's can.
type unsynced struct {
	*raft.InmemStore
	synced atomic.Uint64
}

func (u *unsynced) StoreLogs(entries []*raft.Log) error {
	err := u.InmemStore.StoreLogs(entries)
	<-time.After(time.Second) // in virtual time
	u.synced.Store(entries[len(entries)-1].Index)
	return err
}

// watchedFollower is the network of a leader whose follower accepts everything.
type watchedFollower struct {
	raft.Transport
	see func([]*raft.Log)
}

func (w watchedFollower) AppendEntries(
	_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	w.see(args.Entries)
	*resp = raft.AppendEntriesResponse{Term: args.Term, Success: true}
	return nil
}

func (watchedFollower) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// provesCommit relies on this. Some other implementations of Raft send an entry while they store it.
func TestLeaderStoresACommandBeforeItSendsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, snapshots := &unsynced{InmemStore: raft.NewInmemStore()}, raft.NewInmemSnapshotStore()
		var sent atomic.Int32
		address, memory := raft.NewInmemTransport("leader")
		network := watchedFollower{memory, func(entries []*raft.Log) {
			if i := slices.IndexFunc(entries, func(e *raft.Log) bool { return e.Type == raft.LogCommand }); i >= 0 {
				sent.Add(1)
				if entries[i].Index > disk.synced.Load() {
					t.Errorf("entry %d was sent before it was stored", entries[i].Index)
				}
			}
		}}
		c := raft.DefaultConfig()
		c.LocalID, c.LogOutput = "leader", io.Discard
		servers := []raft.Server{
			{ID: "leader", Address: address}, {ID: "other", Address: "other", Suffrage: raft.Nonvoter},
		}
		err := raft.BootstrapCluster(c, disk, disk, snapshots, network, raft.Configuration{Servers: servers})
		if err != nil {
			t.Fatal(err)
		}
		r, err := raft.NewRaft(c, nowhere{}, disk, disk, snapshots, network)
		if err != nil {
			t.Fatal(err)
		}

		<-r.LeaderCh()
		err = r.Apply([]byte("x"), 0).Error()
		synctest.Wait()
		if err := errors.Join(err, r.Shutdown().Error()); err != nil || sent.Load() != 1 {
			t.Errorf("the command was sent %d times, with the error %v", sent.Load(), err)
		}
	})
}
