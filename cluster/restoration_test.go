package cluster_test

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// links tracks all connections between the test's nodes, so that one node can be isolated.
type links struct {
	mu    sync.Mutex
	alone string
	conns map[net.Conn][2]string
}

func (l *links) from(t *testing.T, own string) func(context.Context, string) (net.Conn, error) {
	dial := dialFrom(t, own)
	return func(ctx context.Context, to string) (net.Conn, error) {
		c, err := dial(ctx, to)
		if err != nil {
			return nil, err
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.alone != "" && (l.alone == own || l.alone == to) {
			return nil, errors.Join(errors.New("cut"), c.Close())
		}
		l.conns[c] = [2]string{own, to}
		return c, nil
	}
}

// cut isolates a node. An empty argument ends the isolation.
func (l *links) cut(node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.alone = node
	for c, ends := range l.conns {
		if ends[0] == node || ends[1] == node {
			_ = c.Close()
			delete(l.conns, c)
		}
	}
}

// watchedStore calls completes just before it stores the entry that completes a restore.
type watchedStore struct {
	*raftboltdb.BoltStore
	completes func()
}

func (s watchedStore) StoreLogs(ls []*raft.Log) error {
	for _, l := range ls {
		e, err := fsm.DecodeEntry(l.Data)
		if err == nil && l.Type == raft.LogCommand && len(e.Commands) == 1 && trail.CommandName(e.Commands[0]) == "complete_restoration" {
			s.completes()
		}
	}
	return s.BoltStore.StoreLogs(ls)
}

// cutRestoration is a cluster whose leader was isolated during a restore.
type cutRestoration struct {
	list, rest []*site
	leader     *site
	links      *links
	backup     []byte
	// err is the error from the leader's Restore.
	err error
}

// cutOffWhileRestoring isolates the leader just as the entry that completes the restore reaches a
// disk. That is the leader's disk if own is set, and otherwise the first follower's.
func cutOffWhileRestoring(t *testing.T, own bool) *cutRestoration {
	t.Helper()
	x := &cutRestoration{list: sites(t, 3), links: &links{conns: map[net.Conn][2]string{}}}
	var cut sync.Once
	for _, s := range x.list {
		s.options.Dial = x.links.from(t, s.options.Advertise)
		s.options.OpenStore = func() (cluster.Store, error) {
			bolt, err := raftboltdb.New(raftboltdb.Options{
				Path: filepath.Join(s.options.DataDir, "raft.db"), MsgpackUseNewTimeFormat: true,
			})
			return watchedStore{bolt, func() {
				if (s == x.leader) == own {
					cut.Do(func() { x.links.cut(x.leader.options.Advertise) })
				}
			}}, err
		}
	}
	for _, s := range x.list {
		s.start()
	}
	for _, s := range x.list {
		s.ready()
	}
	x.leader = leaderOf(t, x.list)
	x.rest = followersOf(x.list, x.leader)
	x.leader.propose(putContract(t, 30))
	x.leader.propose(createInstance("in-the-backup", 1))
	x.backup = x.leader.backup()
	x.leader.propose(createInstance("since", 1))
	sameDigests(t, x.list)
	_, x.err = x.leader.restore(x.backup, "")
	return x
}

// shown returns the instance names in a node's local state, however stale.
func (s *site) shown() (names []string) {
	for _, i := range s.node.View().Instances("themis", 0, 100) {
		names = append(names, i.Name)
	}
	return names
}

// If the leader is isolated before any other node has the restore, nothing is restored. It never
// shows the restored state: not while alone, not after it reconnects, and not after a restart.
func TestRestorationOfALeaderThatIsCutOff(t *testing.T) {
	virtually(t, func(t *testing.T) {
		x := cutOffWhileRestoring(t, true)
		if codeOf(x.err) != cluster.OutcomeUnknown {
			t.Errorf("the restoration came to %v", x.err)
		}
		next := leaderOf(t, x.rest)
		next.propose(createInstance("by-the-others", 1))
		if names := x.leader.shown(); !slices.Equal(names, []string{"in-the-backup", "since"}) {
			t.Errorf("the old leader shows %q while it is alone", names)
		}
		undone, stop := make(chan []string, 1), make(chan struct{})
		node := x.leader.node
		go func() {
			defer close(undone)
			for {
				select {
				case <-stop:
					return
				case <-time.After(time.Millisecond):
					if n := len(node.View().Instances("themis", 0, 100)); n < 2 {
						undone <- x.leader.shown()
						return
					}
				}
			}
		}()
		x.links.cut("")
		sameDigests(t, x.list)
		close(stop)
		if names, some := <-undone; some {
			t.Errorf("the old leader showed %q when it was back", names)
		}
		want := []string{"in-the-backup", "since", "by-the-others"}
		x.leader.stop()
		x.leader.start()
		x.leader.ready()
		for _, s := range x.list {
			if names := s.names(); !slices.Equal(names, want) {
				t.Errorf("%s has %q", s.options.ID, names)
			}
		}
		sameDigests(t, x.list)
	})
}

// A restore that reached a majority is committed, even if its leader never learns that. A retry
// doesn't restore again (E1).
func TestRestorationWhoseAnswerIsLost(t *testing.T) {
	virtually(t, func(t *testing.T) {
		x := cutOffWhileRestoring(t, false)
		if codeOf(x.err) != cluster.OutcomeUnknown {
			t.Errorf("the restoration came to %v", x.err)
		}
		next := leaderOf(t, x.rest)
		if names := next.names(); !slices.Equal(names, []string{"in-the-backup"}) {
			t.Errorf("the others have %q", names)
		}
		next.propose(createInstance("afterwards", 1))
		x.links.cut("")
		eventually(t, "it is restored, says whoever leads", func() error {
			_, err := leaderOf(t, x.list).restore(x.backup, "")
			return err
		})
		sameDigests(t, x.list)
		for _, s := range x.list {
			if names := s.names(); !slices.Equal(names, []string{"in-the-backup", "afterwards"}) {
				t.Errorf("%s has %q after the request was repeated", s.options.ID, names)
			}
		}
		other := leaderOf(t, x.list).backup()
		if _, err := leaderOf(t, x.list).restore(other, ""); codeOf(err) != cluster.IdempotencyMismatch {
			t.Errorf("the same request id with another backup: %v", err)
		}
	})
}

// Restore commands can't be proposed like other commands, because their contents could stop all
// replicas.
func TestRestorationIsNoCommandOfOthers(t *testing.T) {
	virtually(t, func(t *testing.T) {
		s := startAll(t, 1)[0]
		for _, body := range []*fsmpb.Body{
			{Kind: &fsmpb.Body_StageRestoration{StageRestoration: &fsmpb.StageRestoration{Part: 1, Data: []byte("x")}}},
			{Kind: &fsmpb.Body_CompleteRestoration{CompleteRestoration: &fsmpb.CompleteRestoration{Parts: 1}}},
		} {
			if _, err := s.node.Propose(t.Context(), command(t, body)); codeOf(err) != cluster.Unsupported {
				t.Errorf("proposing %s returned %v, want code unsupported", body, err)
			}
		}
	})
}
