package cluster_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
)

func debugLog(to io.Writer) hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Level: hclog.Debug, Output: to, IndependentLevels: true})
}

// A voter that lost its disk neither votes nor confirms a leader, however it is configured. Its
// vote could elect a node that lacks acknowledged writes (E3).
func TestVoterWithoutItsDataDoesNotVote(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	for name, configure := range map[string]func(*site){
		"as before":     func(*site) {},
		"as a replica":  func(s *site) { s.options.Nonvoter = true },
		"with no peers": func(s *site) { s.options.Peers = nil },
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list := startAll(t, 3)
				keeps, loses, behind := list[0], list[1], list[2]
				behind.stop()
				keeps.ready()
				keeps.propose(putContract(t, 30))
				acknowledged := keeps.node.Status().View.Index()
				keeps.stop()
				loses.stop()
				if err := os.RemoveAll(loses.options.DataDir); err != nil {
					t.Fatal(err)
				}
				configure(loses)
				log := new(lines)
				loses.options.Log = debugLog(log)
				loses.start()
				behind.start()
				eventually(t, "the node that was off asks for votes again and again", func() error {
					if behind.node.Status().Leader != "" || loses.node.Status().Leader != "" {
						t.Fatal("a node that has forgotten everything helped to elect a leader")
					}
					if n := len(log.with("Raft messages", "from="+behind.options.ID)); n < 4 {
						return fmt.Errorf("%d times", n)
					}
					return nil
				})
				if len(loses.options.Peers) > 0 {
					eventually(t, "it says what is wrong", loses.saysLost)
				}
				if _, err := impersonate(t, behind, loses).rpc.Vouch(t.Context(), &clusterpb.VouchRequest{}); err == nil {
					t.Error("it confirms a term")
				}
				keeps.start()
				keeps.ready()
				behind.ready()
				view, _, err := behind.node.Read(t.Context(), cluster.Consistency{})
				if err != nil {
					t.Fatal(err)
				}
				if view.Index() < acknowledged {
					t.Errorf("the state is at %d; %d was acknowledged", view.Index(), acknowledged)
				}
			})
		})
	}
}

// A node refuses to start if its Raft log was deleted or replaced by an older one. It needs no
// other node to notice that.
func TestLostLogIsNoticed(t *testing.T) {
	virtually(t, func(t *testing.T) {
		s := startAll(t, 1)[0]
		s.propose(putContract(t, 30))
		s.stop()
		older := files(t, s.options.DataDir)
		s.start()
		s.ready()
		for n := range 5 {
			s.propose(createInstance(fmt.Sprint("instance-", n), 1))
		}
		eventually(t, "the node notes how far it is", func() error {
			text, err := os.ReadFile(filepath.Join(s.options.DataDir, "progress"))
			if want := fmt.Sprintf(" %d\n", s.node.Status().View.Index()); err == nil && !strings.HasSuffix(string(text), want) {
				err = fmt.Errorf("it says %q instead of %q", text, want)
			}
			return err
		})
		s.stop()
		own := files(t, s.options.DataDir)
		refuses := func(what string) {
			t.Helper()
			if _, err := s.open(); err == nil || !strings.Contains(err.Error(), "rolled back to an older state") {
				t.Errorf("%s: starting returned %v, want an error about rolled-back data", what, err)
			}
		}
		put(t, s.options.DataDir, older)
		refuses("an older log")
		if err := os.Remove(filepath.Join(s.options.DataDir, "raft.db")); err != nil {
			t.Fatal(err)
		}
		refuses("no log")
		if err := os.Remove(filepath.Join(s.options.DataDir, "progress")); err != nil {
			t.Fatal(err)
		}
		refuses("no log, and no note of how far it was")
		put(t, s.options.DataDir, own)
		s.start()
		s.ready()
	})
}

// A member can't undo its removal by asking to join before the removal is committed.
func TestRemovalIsNotOvertakenByAJoin(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	for range 4 {
		list := startAll(t, 3)
		leader := leaderOf(t, list)
		removed := list[(at(list, leader)+1)%3]
		removed.stop()
		asks := impersonate(t, removed, leader).rpc
		request := &clusterpb.JoinRequest{Node: removed.options.ID, Address: removed.options.Advertise}
		refusals, over := make(chan error), make(chan struct{})
		go func() {
			defer close(refusals)
			for {
				reply, err := asks.Join(t.Context(), request)
				if err == nil && reply.Fault == nil {
					err = errors.New("it was admitted again")
				}
				select {
				case refusals <- err:
				case <-over:
					return
				}
			}
		}()
		done := make(chan error)
		go func() { done <- leader.node.RemoveMember(t.Context(), removed.options.ID, byOperator) }()
		after := 0
		for after < 20 {
			select {
			case err := <-refusals:
				if err != nil {
					t.Fatal(err)
				}
				if done == nil {
					after++
				}
			case err := <-done:
				if err != nil {
					t.Fatal(err)
				}
				done = nil
			}
		}
		close(over)
		for range refusals {
		}
	}
}
