package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/transport"
)

// bringBack readmits a running node that has no data, as `licet cluster replace` does.
func (s *site) bringBack(by *site) {
	s.t.Helper()
	eventually(s.t, s.options.ID+" is back", func() error {
		if err := s.voter(); err != nil {
			return errors.Join(err, by.node.ReplaceMember(s.t.Context(), s.options.ID, byOperator))
		}
		return s.node.Ready()
	})
}

// yields waits until a node stops with an error that contains words, and checks that it can't start
// again.
func (s *site) yields(words string) {
	s.t.Helper()
	check := func(err error) {
		s.t.Helper()
		if !errors.Is(err, cluster.ErrNotMember) || !strings.Contains(err.Error(), words) ||
			!strings.Contains(err.Error(), "licet cluster replace "+s.options.ID) {
			s.t.Fatalf("%s failed with %v, want ErrNotMember with %q and advice to replace it",
				s.options.ID, err, words)
		}
	}
	check(s.failed())
	s.stop()
	check(s.tryStart())
}

// dialUnless fails all connections that a node opens while cut is set.
func (s *site) dialUnless(cut *atomic.Bool) {
	dial := dialFrom(s.t, s.listen)
	s.options.Dial = func(ctx context.Context, to string) (net.Conn, error) {
		if cut.Load() {
			return nil, errors.New("cut")
		}
		return dial(ctx, to)
	}
}

// grown starts a cluster whose founders list only each other as peers. The later nodes list all.
func grown(t *testing.T, founders, all int) []*site {
	t.Helper()
	list := sites(t, all)
	for _, s := range list {
		s.options.ExpectedNodes = 3
	}
	for _, s := range list[:founders] {
		s.options.ExpectedNodes, s.options.Peers = founders, s.options.Peers[:founders]
		s.start()
	}
	oneCluster(t, list[:founders])
	for _, s := range list[founders:] {
		s.start()
	}
	allVote(t, list)
	return list
}

// The founders lose their disks, and their configurations don't list the node that has the data.
// They must not found a second cluster.
func TestFoundersDoNotFoundAgain(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := grown(t, 3, 4)
		founders, survivor := list[:3], list[3]
		for _, s := range list {
			s.stop()
		}
		if _, err := cluster.Recover(survivor.options); err != nil {
			t.Fatal(err)
		}
		survivor.options.Peers = nil // it must remember their addresses itself
		survivor.start()
		survivor.ready()
		for _, s := range founders {
			s.wipe()
			s.options.CreateAfter = 10 * time.Second
			s.start()
		}
		for _, s := range founders {
			eventually(t, s.options.ID+" waits to be taken in", s.saysLost)
		}
		for _, s := range founders {
			s.bringBack(survivor)
		}
		oneCluster(t, list)
		sameDigests(t, list)
	})
}

// A cluster grew from one node, so that node expects no peers. It then loses its disk.
func TestFirstNodeLosesItsDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	t.Run("while the others run", func(t *testing.T) {
		virtually(t, func(t *testing.T) {
			list := grown(t, 1, 3)
			first := list[0]
			first.stop()
			first.wipe()
			first.options.CreateAfter = 10 * time.Second
			first.start()
			eventually(t, "it waits to be taken in", first.saysLost)
			first.bringBack(list[1])
			sameDigests(t, list)
		})
	})
	t.Run("while they are off", func(t *testing.T) {
		virtually(t, func(t *testing.T) {
			list := grown(t, 1, 3)
			first := list[0]
			for _, s := range list {
				s.stop()
			}
			first.wipe()
			first.start()
			first.ready()
			list[1].start()
			list[2].start()
			first.yields("the older cluster")
		})
	})
	t.Run("and gets a contract", func(t *testing.T) {
		virtually(t, func(t *testing.T) {
			list := grown(t, 1, 3)
			first := list[0]
			for _, s := range list {
				s.stop()
			}
			first.wipe()
			var cut atomic.Bool
			cut.Store(true)
			first.dialUnless(&cut)
			first.start()
			first.ready()
			first.propose(putContract(t, 7))
			own := first.node.Status()
			list[1].start()
			list[2].start()
			list[1].ready()
			list[1].propose(createInstance("only-in-the-first", 1))
			if m, err := memberOf(t, list[1], first); err != nil || !m.HasDiverged {
				t.Errorf("the members: %+v, %v", m, err)
			}
			if err := list[1].node.ReplaceMember(
				t.Context(),
				first.options.ID,
				byOperator,
			); codeOf(
				err,
			) != cluster.MemberRefused {
				t.Errorf("replacing it: %v", err)
			}
			if now := first.node.Status(); now.Term != own.Term || now.Leader != first.options.ID {
				t.Errorf("it follows %s in term %d", now.Leader, now.Term)
			}
			cut.Store(false)
			if err := first.failed(); !errors.Is(err, cluster.ErrNotMember) ||
				!strings.Contains(err.Error(), "licet cluster remove") {
				t.Error(err)
			}
		})
	})
}

// A node accepts Raft messages only from its own cluster, and from older versions that name no
// cluster.
func TestRaftOfAnotherClusterIsNotHeard(t *testing.T) {
	t.Parallel()
	list, later := joiners(t, 1, 2)
	to := list[0]
	certificates, err := transport.LoadCertificates(later[0].files)
	if err != nil {
		t.Fatal(err)
	}
	for hello, heard := range map[string]bool{
		"": true, "0.0": true, "0.0." + to.node.Belongs(): true, "0.0.01ARZ3NDEKTSV4RRFFQ69G5FAV": false,
	} {
		port := openPort(t, "127.0.0.1:0", transport.Options{Certificates: certificates})
		greet := func(address string) (string, string) { return address, hello }
		trans := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream:  transport.NewRaftLayer[raft.ServerAddress](port, transport.RaftOptions{AddressAndGreeting: greet}),
			Timeout: 10 * time.Second, Logger: testLog("other"),
		})
		if err := (impostor{raft: trans}).append(to, 0); (err == nil) != heard {
			t.Errorf("greeting %q: %v", hello, err)
		}
		if err := errors.Join(trans.Close(), port.Close()); err != nil {
			t.Error(err)
		}
	}
}

// D1: the one node of three whose state differs stops serving, whether it is follower or leader.
// The others continue.
func TestNodeThatDiffersDoesNotServe(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	for name, place := range map[string]int{"a follower": 0, "the leader": 2} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				list := startAll(t, 3)
				allVote(t, list)
				order := followers(t, list)
				odd, good := order[place], order[1]
				odd.node.Diverge()
				good.propose(createInstance("a", 1))
				eventually(t, "it stops serving, and the others agree", func() error {
					err := odd.node.Ready()
					if err == nil || !strings.Contains(err.Error(), "has diverged") ||
						odd.node.Status().Role == cluster.Leader {
						return fmt.Errorf("it is %s and says %w", odd.node.Status().Role, err)
					}
					for _, s := range list {
						m, err := memberOf(t, good, s)
						if err != nil || m.HasDiverged != (s == odd) || s != odd && s.node.Ready() != nil {
							return fmt.Errorf("%+v: %w", m, errors.Join(err, s.node.Ready()))
						}
					}
					return nil
				})
				if _, _, err := odd.node.Read(
					t.Context(),
					cluster.Consistency{Stale: true},
				); codeOf(
					err,
				) != cluster.NotReady {
					t.Errorf("a read through it: %v", err)
				}
				if _, err := odd.node.Propose(
					t.Context(),
					command(t, createInstance("b", 1)),
				); codeOf(
					err,
				) != cluster.NotReady {
					t.Errorf("a write through it: %v", err)
				}
				if err := good.node.ReplaceMember(
					t.Context(),
					odd.options.ID,
					byOperator,
				); codeOf(
					err,
				) != cluster.MemberRefused {
					t.Errorf("replacing it while it runs: %v", err)
				}
				odd.stop()
				odd.wipe()
				odd.start()
				odd.bringBack(good)
				sameDigests(t, list)
			})
		})
	}
}
