package gossip

import (
	"bytes"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"
)

// gossipAt starts gossip for a node on a free port.
func gossipAt(t *testing.T, id string, seeds ...string) *Gossip {
	t.Helper()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := taken.Addr().String()
	if err := taken.Close(); err != nil {
		t.Fatal(err)
	}
	g, err := Start(Self{ID: id, Site: id, Address: address},
		Options{Listen: address, Advertise: address, Seeds: seeds}, nil, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func (g *Gossip) own() string { return g.memberlist.LocalNode().Address() }

// where returns a node's gossip address, or "" if the node is unknown.
func (g *Gossip) where(id string) string {
	g.liveNodes.mu.Lock()
	defer g.liveNodes.mu.Unlock()
	return g.liveNodes.nodes[id].gossipAddress
}

// Some seeds accept connections but never answer, like a machine whose process hangs. Join doesn't
// wait for them, and finds the seed that works.
func TestSilentSeedsHoldUpNothing(t *testing.T) {
	t.Parallel()
	var seeds []string
	for range 2 {
		silent, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = silent.Close() })
		seeds = append(seeds, silent.Addr().String())
	}
	lyon := gossipAt(t, "lyon")
	paris := gossipAt(t, "paris", append(seeds, lyon.own())...)
	t.Cleanup(func() {
		if err := errors.Join(lyon.Stop(), paris.Stop()); err != nil {
			t.Error(err)
		}
	})
	paris.JoinSeeds()
	await(t, "paris knows lyon", func() bool { return paris.where("lyon") != "" })
	paris.mu.Lock()
	defer paris.mu.Unlock()
	for _, seed := range seeds {
		if !paris.joiningSeeds[seed] {
			t.Errorf("the silent seed %s was not waited for any more before lyon was found", seed)
		}
	}
}

// A node crashes and comes back at another address. The others accept it as the same node.
func TestNodeReturnsWithAnotherGossipAddress(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it waits for real timeouts")
	}
	t.Parallel()
	lyon := gossipAt(t, "lyon")
	before := gossipAt(t, "paris", lyon.own())
	before.JoinSeeds()
	await(t, "lyon knows paris", func() bool { return lyon.where("paris") == before.own() })
	if err := before.memberlist.Shutdown(); err != nil {
		t.Fatal(err)
	}
	after := gossipAt(t, "paris", lyon.own())
	t.Cleanup(func() {
		if err := errors.Join(lyon.Stop(), after.Stop()); err != nil {
			t.Error(err)
		}
	})
	await(t, "lyon knows paris at its new address", func() bool {
		after.JoinSeeds()
		return lyon.where("paris") == after.own()
	})
}

// An id conflict is logged once, and only if it doesn't resolve itself.
func TestTwoNodesOfOneName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		c := newGossipConflicts("paris", hclog.New(&hclog.LoggerOptions{Output: &out, DisableTime: true}))
		at := func(address string) *memberlist.Node {
			a := netip.MustParseAddrPort(address)
			return &memberlist.Node{Name: "lyon", Addr: a.Addr().AsSlice(), Port: a.Port()}
		}
		for i, step := range []struct {
			after time.Duration
			told  int
		}{{0, 0}, {30 * time.Second, 0}, {2 * time.Minute, 0}, {30 * time.Second, 0}, {30 * time.Second, 1}, {30 * time.Second, 1}} {
			<-time.After(step.after)
			c.NotifyConflict(at("10.0.0.1:7201"), at("10.0.0.2:7201"))
			if told := strings.Count(out.String(), "two nodes use the same node id"); told != step.told {
				t.Errorf("step %d: told %d times instead of %d", i, told, step.told)
			}
		}
		if c.ownAddressDisputed() {
			t.Error("paris takes itself for misknown, as lyon is")
		}
	})
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline, tick := time.NewTimer(30*time.Second), time.NewTicker(time.Millisecond)
	defer deadline.Stop()
	defer tick.Stop()
	for !condition() {
		select {
		case <-tick.C:
		case <-deadline.C:
			t.Fatal("not within 30 s: " + what)
		}
	}
}

func TestSeedWithANameIsLeftAloneOnceJoined(t *testing.T) {
	t.Parallel()
	lyon := gossipAt(t, "lyon")
	seed := strings.Replace(lyon.own(), "127.0.0.1", "localhost", 1)
	paris := gossipAt(t, "paris", seed)
	t.Cleanup(func() { _ = errors.Join(lyon.Stop(), paris.Stop()) })

	paris.joinSeed(seed)
	first := paris.joinedAt[seed]
	paris.JoinSeeds()
	paris.mu.Lock()
	defer paris.mu.Unlock()
	if paris.joiningSeeds[seed] || paris.joinedAt[seed].After(first) {
		t.Error("the seed was joined again at once")
	}
}
