package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/transport"
)

// gossiping configures n nodes that share a gossip key, but doesn't start them.
func gossiping(t *testing.T, n int) []*site {
	t.Helper()
	list := sites(t, n)
	var seeds []string
	for _, s := range list {
		address := freeAddress(t)
		s.options.Gossip = &cluster.Gossip{Listen: address, Advertise: address, Key: bytes.Repeat([]byte{7}, 32)}
		seeds = append(seeds, address)
	}
	for _, s := range list {
		s.options.Gossip.Seeds = seeds
	}
	return list
}

// sameGossipKey waits until all nodes have the same single key and see each other through gossip.
func sameGossipKey(t *testing.T, list []*site) (id string) {
	t.Helper()
	var all []string
	for _, s := range list {
		all = append(all, s.options.ID)
	}
	slices.Sort(all)
	eventually(t, "one gossip key on all nodes", func() error {
		keys, err := list[0].node.GossipKeys(t.Context())
		if err != nil {
			return err
		}
		id = keys[0].Key
		for _, k := range keys {
			if !k.Answered || k.Key != id || k.Other != "" || k.Generation != keys[0].Generation {
				return fmt.Errorf("%+v", keys)
			}
		}
		for _, s := range list {
			if got := s.node.GossipSees(); !slices.Equal(got, all) {
				return fmt.Errorf("%s sees %q", s.options.ID, got)
			}
		}
		return nil
	})
	return id
}

// writing keeps proposing through a node until stop is called. stop returns the number of
// successful writes.
func (s *site) writing(name string) (stop func() int64) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var n atomic.Int64
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			if o := s.propose(createInstance(fmt.Sprintf("%s-%d", name, n.Load()), 1)); o.Refusal == nil {
				n.Add(1)
			}
		}
	}()
	return func() int64 {
		cancel()
		<-done
		return n.Load()
	}
}

func otherThan(list []*site, not ...*site) *site {
	for _, s := range list {
		if !slices.Contains(not, s) {
			return s
		}
	}
	panic("all of them")
}

// The gossip key can be rotated through any node, under load and across restarts. A node that was
// down gets the key over the node port. The test also covers a node that can't store the key, and
// one that joins later with only the initial key.
func TestGossipKeyRotates(t *testing.T) {
	if testing.Short() {
		t.Skip("long: its cluster runs for a while")
	}
	t.Parallel()
	all := gossiping(t, 4)
	list := all[:3]
	log := new(lines)
	for _, s := range all {
		s.options.ExpectedNodes, s.options.Peers = 3, s.options.Peers[:3]
	}
	for _, s := range list {
		s.options.Log = hclog.New(&hclog.LoggerOptions{Name: s.options.ID, Output: log, IndependentLevels: true})
		s.start()
	}
	oneCluster(t, list)
	list[0].propose(putContract(t, 1_000_000))
	first := sameGossipKey(t, list)
	leader := leaderOf(t, list)

	t.Run("under load", func(t *testing.T) {
		through := otherThan(list, leader)
		stop := through.writing("load")
		rotated, err := through.node.RotateGossipKey(t.Context(), byOperator)
		if err != nil {
			t.Fatal(err)
		}
		if n := len(rotated.Reached); n != 3 || len(rotated.Missed) != 0 || rotated.ID == first {
			t.Errorf("rotation returned %+v, want a new key on all 3 nodes", rotated)
		}
		if id := sameGossipKey(t, list); id != rotated.ID {
			t.Errorf("the nodes use %s, not %s", id, rotated.ID)
		}
		if n := stop(); n == 0 {
			t.Error("nothing was written meanwhile")
		}
		for _, s := range list {
			if info, err := os.Stat(filepath.Join(s.options.DataDir, "gossip.keys")); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("gossip.keys is %v, %v; want mode 0600", info, err)
			}
		}
	})

	t.Run("with a node down", func(t *testing.T) {
		down := otherThan(list, leaderOf(t, list))
		down.stop()
		rotated, err := leaderOf(t, list).node.RotateGossipKey(t.Context(), byOperator)
		if err != nil {
			t.Fatal(err)
		}
		if len(rotated.Reached) != 2 || rotated.Missed[down.options.ID] == "" {
			t.Errorf("rotation returned %+v, want 2 nodes reached and the stopped one missed", rotated)
		}
		down.start()
		down.ready()
		if id := sameGossipKey(t, list); id != rotated.ID {
			t.Errorf("the nodes use %s, not %s", id, rotated.ID)
		}
		// The leader tells of it after the node has the key. A probe during the first rotation may have led to such a
		// line, too.
		eventually(t, "the leader tells of it once", func() error {
			if told := log.with("gossip keys synchronised", "node="+down.options.ID, "key="+rotated.ID); len(told) != 1 {
				return fmt.Errorf("it is told %d times: %q", len(told), told)
			}
			return nil
		})
	})

	t.Run("restarted", func(t *testing.T) {
		before := sameGossipKey(t, list)
		for _, s := range list {
			s.stop()
		}
		for _, s := range list {
			s.start()
		}
		oneCluster(t, list)
		if id := sameGossipKey(t, list); id != before {
			t.Errorf("the nodes use %s, not %s", id, before)
		}
	})

	t.Run("with most out of reach", func(t *testing.T) {
		leader, late := leaderOf(t, list), sameGossipKey(t, list)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_, err := leader.node.RotateGossipKey(ctx, byOperator)
		var known *cluster.Error
		if !errors.As(err, &known) || known.Code() != string(cluster.RotationIncomplete) ||
			!strings.Contains(err.Error(), "1 of 3 voting nodes") {
			t.Errorf("got %v", err)
		}
		if id := sameGossipKey(t, list); id != late {
			t.Errorf("the key was %s and is %s", late, id)
		}
	})

	t.Run("missed by the leader", func(t *testing.T) {
		leader := leaderOf(t, list)
		ahead := otherThan(list, leader)
		if err := ahead.node.RotateGossipKeyAlone(); err != nil {
			t.Fatal(err)
		}
		sameGossipKey(t, list)
		if !bytes.Equal(leader.node.GossipKey(), ahead.node.GossipKey()) {
			t.Error("the leader has another key")
		}
	})

	t.Run("in part", func(t *testing.T) {
		leader := leaderOf(t, list)
		stuck := otherThan(list, leader)
		file := filepath.Join(stuck.options.DataDir, "gossip.keys")
		kept, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		// Put a directory in the file's place, so that the node can't write it.
		if err := errors.Join(os.Remove(file), os.Mkdir(file, 0o700)); err != nil {
			t.Fatal(err)
		}
		_, err = otherThan(list, leader, stuck).node.RotateGossipKey(t.Context(), byOperator)
		var known *cluster.Error
		if !errors.As(err, &known) || known.Code() != string(cluster.RotationIncomplete) ||
			!strings.Contains(err.Error(), "2 of 3") || !strings.Contains(err.Error(), stuck.options.ID) {
			t.Fatalf("got %v", err)
		}
		// No node encrypts with a key that another lacks.
		keys, err := leader.node.GossipKeys(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		made := map[string]bool{}
		for _, k := range keys {
			if k.Key != keys[0].Key {
				t.Errorf("gossip keys are %+v, want the same primary key on all nodes", keys)
			}
			if k.ID == stuck.options.ID && k.Other != "" || k.ID != stuck.options.ID && k.Other == "" {
				t.Errorf("member has keys %+v, want a second key on all but the stuck node", k)
			}
			made[k.Other] = true
		}
		if err := errors.Join(os.Remove(file), os.WriteFile(file, kept, 0o600)); err != nil {
			t.Fatal(err)
		}
		rotated, err := leader.node.RotateGossipKey(t.Context(), byOperator)
		if err != nil {
			t.Fatal(err)
		}
		if !made[rotated.ID] {
			t.Errorf("the rotation was not carried on: the key is %s, not one of %v", rotated.ID, made)
		}
		sameGossipKey(t, list)
	})

	t.Run("asked for by no member", func(t *testing.T) {
		certificates, err := transport.LoadCertificates(all[3].files)
		if err != nil {
			t.Fatal(err)
		}
		conn, err := grpc.NewClient(leader.listen, grpc.WithTransportCredentials(certificates.ClientCredentials("", nil)))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		node := clusterpb.NewNodeClient(conn)
		got, err := node.GetKeyring(t.Context(), &clusterpb.GetKeyringRequest{})
		if err != nil || got.Keyring != nil || got.Fault.GetCode() != string(cluster.MemberRefused) {
			t.Errorf("get: %v, %v", got, err)
		}
		put, err := node.PutKeyring(t.Context(), &clusterpb.PutKeyringRequest{
			Keyring: &clusterpb.Keyring{Generation: 1000, Primary: make([]byte, 32)},
		})
		if err != nil || put.Fault.GetCode() != string(cluster.MemberRefused) {
			t.Errorf("put: %v, %v", put, err)
		}
	})

	t.Run("before a node joins", func(t *testing.T) {
		before := sameGossipKey(t, list)
		all[3].options.Log = testLog(all[3].options.ID)
		all[3].start()
		if id := sameGossipKey(t, all); id != before {
			t.Errorf("the nodes use %s, not %s", id, before)
		}
	})

	for _, s := range all {
		if key := s.node.GossipKey(); bytes.Equal(key, s.options.Gossip.Key) || len(key) != 32 {
			t.Errorf("%s has the first key still", s.options.ID)
		}
	}
	sameDigests(t, list)
}

// Rotation is refused if gossip is not encrypted, and the error says what to do.
func TestGossipWithoutAKeyIsNotRotated(t *testing.T) {
	t.Parallel()
	s := sites(t, 1)[0]
	s.start()
	s.ready()
	_, err := s.node.RotateGossipKey(t.Context(), byOperator)
	var known *cluster.Error
	if !errors.As(err, &known) || known.Code() != string(cluster.GossipPlain) || !strings.Contains(known.Next(), "gossip.key_file") {
		t.Errorf("got %v", err)
	}
}
