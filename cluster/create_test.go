package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/fsm/refusals"
)

// oneCluster fails unless all nodes belong to the same cluster.
func oneCluster(t *testing.T, list []*site) {
	t.Helper()
	ids := map[string]bool{}
	for _, s := range list {
		s.ready()
		ids[s.node.Status().View.ClusterID()] = true
	}
	if len(ids) != 1 {
		t.Fatalf("the nodes belong to %d clusters: %v", len(ids), ids)
	}
}

func TestNodesThatStartAtOddTimesFormOneCluster(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		list[2].start()
		list[0].start()
		// The founder waits, because the missing third peer might already belong to a cluster.
		eventually(t, "bordeaux and paris see each other", func() error {
			if list[0].node.Status().LastIndex != 0 {
				t.Fatal("two of three expected nodes formed a cluster")
			}
			return nil
		})
		list[2].stop()
		list[2].start()
		list[1].start()
		oneCluster(t, list)
		for _, s := range list {
			s.stop()
		}
		for _, s := range list {
			s.start()
		}
		oneCluster(t, list)
		sameDigests(t, list)
	})
}

// A founder knows the others' versions before it leads. Otherwise one missed probe would start the
// cluster with the first rules.
func TestFoundersKnowEachOthersVersions(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 3)
		list[0].start()
		list[1].start()
		eventually(t, "the founder knows the second node", func() error {
			if got := list[0].node.VersionOf(list[1].options.ID); got != list[1].options.Version {
				return fmt.Errorf("its version is %q", got)
			}
			return nil
		})
	})
}

// The configuration may have a node's host name, while gossip has its IP address.
func TestPeerWithTwoAddressesCountsOnce(t *testing.T) {
	t.Parallel()
	list := sites(t, 3)
	for _, s := range list {
		for _, peer := range list {
			byName := strings.Replace(peer.listen, "127.0.0.1", "localhost", 1)
			s.options.Peers = append(slices.Clip(s.options.Peers), byName)
		}
		s.start()
	}
	oneCluster(t, list)
}

func TestNodesFormByGossipAlone(t *testing.T) {
	t.Parallel()
	list := sites(t, 3)
	var seeds []string
	for _, s := range list {
		s.options.Peers = nil
		address := freeAddress(t)
		s.options.Gossip = &cluster.Gossip{Listen: address, Advertise: address, Key: make([]byte, 32)}
		seeds = append(seeds, address)
	}
	for _, s := range list {
		s.options.Gossip.Seeds = seeds[:1]
		s.start()
	}
	oneCluster(t, list)
}

func TestFourthNodeJoinsAndIsPromotedOnceItHasCaughtUp(t *testing.T) {
	t.Parallel()
	all := sites(t, 4)
	list, fourth := all[:3], all[3]
	for _, s := range all {
		s.options.ExpectedNodes = 3
		s.options.Peers = []string{all[0].listen, all[1].listen, all[2].listen}
	}
	for _, s := range list {
		s.start()
	}
	oneCluster(t, list)
	list[1].propose(putContract(t, 30))
	fourth.start()
	eventually(t, "the fourth node is a voter", func() error {
		if s := fourth.node.Status(); !s.Voter {
			return fmt.Errorf("it is %s, voter %v", s.Role, s.Voter)
		}
		return nil
	})
	if o := fourth.propose(createInstance("quimper", 3)); o.Refusal != nil {
		t.Fatalf("the command was rejected: %v", refusals.Detail(o.Refusal))
	}
	sameDigests(t, all)

	t.Run("and leaves again, for good", func(t *testing.T) {
		if err := fourth.node.Leave(t.Context(), byOperator); err != nil {
			t.Fatal(err)
		}
		fourth.stop()
		members, err := list[0].node.Members(t.Context())
		if err != nil || len(members) != 3 {
			t.Fatalf("%d members, error %v", len(members), err)
		}
		if err := fourth.tryStart(); err == nil || !strings.Contains(err.Error(), "left its cluster") {
			t.Fatalf("a node that left started again: %v", err)
		}
	})
}

// A leader sends entries to a joining node, and dies before the admission is committed. The node
// has a log, but the others don't know it. It must join again.
func TestNodeJoinsAgainWhoseAdmissionWasLost(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list, later := joiners(t, 3, 4)
		first, err := list[0].node.Entry(1)
		if err != nil {
			t.Fatal(err)
		}
		memory := memoryStore{raft.NewInmemStore()}
		if err := errors.Join(memory.StoreLog(first), memory.SetUint64([]byte("CurrentTerm"), first.Term)); err != nil {
			t.Fatal(err)
		}
		fourth := later[0]
		fourth.options.OpenStore = func() (cluster.Store, error) { return memory, nil }
		fourth.start()
		eventually(t, "the fourth node is a voter", fourth.voter)
		if o := fourth.propose(putContract(t, 30)); o.Refusal != nil {
			t.Fatalf("the command was rejected: %v", refusals.Detail(o.Refusal))
		}
		sameDigests(t, append(list, fourth))
	})
}

// A leader commits an admission and sends entries, but dies before it replies to the join request.
// The new member has no cluster id or signing key. It must not become a voter until it has asked
// again.
func TestNodeJoinsAgainWhoseAdmissionWasNotAnswered(t *testing.T) {
	t.Parallel()
	list, later := joiners(t, 3, 4)
	leader, fourth := leaderOf(t, list), later[0]
	rpc := impersonate(t, fourth, leader).rpc
	request := &clusterpb.JoinRequest{Node: fourth.options.ID, Address: fourth.options.Advertise}
	offer, err := rpc.Join(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	request.Admission = offer.Admission
	reply, err := rpc.Join(t.Context(), request)
	if err != nil || reply.Fault != nil {
		t.Fatalf("Join returned %v, %v; want success", reply, err)
	}
	first, err := list[0].node.Entry(1)
	if err != nil {
		t.Fatal(err)
	}
	memory := memoryStore{raft.NewInmemStore()}
	if err := errors.Join(memory.StoreLog(first), memory.SetUint64([]byte("CurrentTerm"), first.Term)); err != nil {
		t.Fatal(err)
	}
	fourth.options.OpenStore = func() (cluster.Store, error) { return memory, nil }
	fourth.start()
	eventually(t, "the fourth node is a voter", fourth.voter)
	if got, want := fourth.node.Belongs(), leader.node.Belongs(); got != want {
		t.Errorf("it belongs to cluster %q, the others to %q", got, want)
	}
	if err := leader.node.TransferLeadership(t.Context(), fourth.options.ID, byOperator); err != nil {
		t.Fatal(err)
	}
	eventually(t, "it leads", func() error {
		if leaderOf(t, append(list, fourth)) != fourth {
			return errors.New("another one does")
		}
		return nil
	})
	if o := fourth.propose(putContract(t, 30)); o.Refusal != nil {
		t.Fatalf("the command was rejected: %v", refusals.Detail(o.Refusal))
	}
	sameDigests(t, append(list, fourth))
}

// tryStart starts the node and stops it again. It returns the error from the start.
func (s *site) tryStart() error {
	s.t.Helper()
	node, err := s.open()
	if err == nil {
		if err := node.Stop(context.Background()); err != nil {
			s.t.Error(err)
		}
	}
	return err
}

func TestLeaderLeavesAfterHandingOver(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		leader := leaderOf(t, list)
		if err := leader.node.Leave(t.Context(), byOperator); err != nil {
			t.Fatal(err)
		}
		leader.stop()
		for _, s := range list {
			if s != leader {
				s.propose(putContract(t, 30))
				members, err := s.node.Members(t.Context())
				if err != nil || len(members) != 2 {
					t.Fatalf("%d members, error %v", len(members), err)
				}
				return
			}
		}
	})
}

func TestRemovedNodeStopsItself(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		leader := leaderOf(t, list)
		for _, s := range list {
			if s == leader {
				continue
			}
			if err := leader.node.RemoveMember(t.Context(), s.options.ID, byOperator); err != nil {
				t.Fatal(err)
			}
			select {
			case err := <-s.node.Failed():
				if !strings.Contains(err.Error(), "was removed from the cluster") {
					t.Fatal(err)
				}
			case <-t.Context().Done():
			}
			return
		}
	})
}

func TestLeaderRefusesImpossibleChanges(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := startAll(t, 3)
		leader := leaderOf(t, list)
		for name, c := range map[string]struct {
			do   func(*cluster.Node) error
			code cluster.Code
		}{
			"remove a stranger": {func(n *cluster.Node) error {
				return n.RemoveMember(t.Context(), "nobody", byOperator)
			}, cluster.MemberNotFound},
			"remove the leader": {func(n *cluster.Node) error {
				return n.RemoveMember(t.Context(), leader.options.ID, byOperator)
			}, cluster.MemberRefused},
			"lead through a stranger": {func(n *cluster.Node) error {
				return n.TransferLeadership(t.Context(), "nobody", byOperator)
			}, cluster.MemberNotFound},
			"the present leader is one": {func(n *cluster.Node) error {
				return n.TransferLeadership(t.Context(), leader.options.ID, byOperator)
			}, ""},
		} {
			for _, s := range list {
				if got := codeOf(c.do(s.node)); got != c.code {
					t.Errorf("%s, asked of %s: code %q, want %q", name, s.options.ID, got, c.code)
				}
			}
		}
	})
}

func codeOf(err error) cluster.Code {
	var e *cluster.Error
	if errors.As(err, &e) {
		return cluster.Code(e.Code())
	}
	if err != nil {
		return cluster.Code("other: " + err.Error())
	}
	return ""
}

func TestDataDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	list := startAll(t, 1)
	s := list[0]
	t.Run("while another process uses it", func(t *testing.T) {
		second := *s
		second.listen = freeAddress(t)
		if err := second.tryStart(); err == nil || !strings.Contains(err.Error(), "in use by another process") {
			t.Fatalf("got %v", err)
		}
	})
	s.stop()
	t.Run("when it is a copy", func(t *testing.T) {
		second := *s
		second.options.DataDir = t.TempDir() + "/copy"
		out, err := exec.Command("cp", "-a", s.options.DataDir, second.options.DataDir).CombinedOutput()
		if err != nil {
			t.Fatalf("copying the data directory failed: %v: %s", err, out)
		}
		if err := second.tryStart(); err == nil || !strings.Contains(err.Error(), "copy of another") {
			t.Fatalf("got %v", err)
		}
	})
	t.Run("when it is another node's", func(t *testing.T) {
		second := *s
		second.options.ID = "lyon"
		if err := second.tryStart(); err == nil || !strings.Contains(err.Error(), `belongs to node "bordeaux"`) {
			t.Fatalf("got %v", err)
		}
	})
	t.Run("when its identity is damaged", func(t *testing.T) {
		path := s.options.DataDir + "/identity.json"
		whole, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, whole[:len(whole)/2], 0o600); err != nil {
			t.Fatal(err)
		}
		if err := s.tryStart(); err == nil || !strings.Contains(err.Error(), "is damaged") {
			t.Fatalf("got %v", err)
		}
		if err := os.WriteFile(path, whole, 0o600); err != nil {
			t.Fatal(err)
		}
	})
	s.start()
	s.ready()
}

// Nodes with certificates from different authorities never connect, and each logs the reason once.
func TestForeignPeersAreToldWhy(t *testing.T) {
	virtually(t, func(t *testing.T) {
		list := sites(t, 2)
		list[1].files = sites(t, 2)[1].files
		logs := []*lines{new(lines), new(lines)}
		var refused [2]atomic.Int64
		for i, s := range list {
			s.options.Log = hclog.New(&hclog.LoggerOptions{
				Name:              s.options.ID,
				Output:            logs[i],
				IndependentLevels: true,
			})
			s.rejected = func(net.Addr, error) { refused[i].Add(1) }
			s.start()
		}
		for i, s := range list {
			other := list[1-i].listen
			foreign := []string{
				s.options.ID + ".cluster", "can't connect to node", other, "is not signed by the cluster's CA",
				"x509: certificate signed by unknown authority",
			}
			eventually(t, s.options.ID+" says why", func() error {
				if len(logs[i].with(foreign...)) == 0 {
					return fmt.Errorf("it logs %q", logs[i].with("can't connect"))
				}
				return nil
			})
			before := refused[i].Load()
			eventually(t, other+" is asked again and again", func() error {
				if n := refused[i].Load() - before; n < 5 {
					return fmt.Errorf("%d times", n)
				}
				return nil
			})
			if told := logs[i].with("[WARN]", "can't connect to node"); len(told) != 1 {
				t.Errorf("%s tells it %d times: %q", s.options.ID, len(told), told)
			}
			if told := logs[i].with("looking for a cluster", "0 of 1 peers are reachable", other); len(told) != 1 {
				t.Errorf("%s tells that it waits %d times: %q", s.options.ID, len(told), told)
			}
		}
	})
}
