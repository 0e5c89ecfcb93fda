//go:build suites && linux

package faults

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

// TestFaultReplacedNode: a node's host is lost for good, the leader's and then a follower's, and each time a new one with
// another address and a new id takes its place.
func TestFaultReplacedNode(t *testing.T) {
	u := startUnderFaults(t, Setup{Nodes: fiveNodes, Expect: 3})
	for i, which := range []func() *Node{u.c.Leader, u.c.Follower} {
		old, fresh := which(), u.c.Nodes[3+i]
		old.Kill()
		u.goesOn()
		u.replaceNode(old, fresh)
	}
	u.end()
}

// replaceNode puts a new node in the place of one that has ended.
func (u *underFaults) replaceNode(old, fresh *Node) {
	u.t.Helper()
	replaceNode(u.c, old, fresh)
	u.before[fresh] = u.before[old]
	u.members(3)
	u.goesOn()
}

// replaceNode puts a new node in the place of one that has ended, as operators do.
func replaceNode(c *Cluster, old, fresh *Node) {
	c.T.Helper()
	fresh.Start()
	out := c.On(c.Leader(), "cluster", "replace", old.ID, fresh.ID, "--wait", "80s")
	if !Contains(out, fresh.ID+" has replaced "+old.ID) {
		c.T.Errorf("replace said %q", out)
	}
	c.WaitReady(fresh)
	// Each node tells of what it has been told.
	Eventually(c.T, old.ID+" is no member", func() error {
		_, err := c.Member(old.ID)
		switch {
		case err == nil:
			return errors.New("it is one")
		case errors.Is(err, ErrNoMember):
			return nil
		}
		return err
	})
}

// TestFaultCertificatesChange: each node gets a new certificate, one after the other, and goes on in the same process. Who connects is
// shown the new one; connections that are up stay.
func TestFaultCertificatesChange(t *testing.T) {
	u := startUnderFaults(t, Setup{})
	c := u.c
	up := u.lastingConnections()
	if err := os.Mkdir(c.Path("next"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"ca.pem", "ca-key.pem"} {
		c.Write("next/"+name, string(c.Read(name)))
	}
	for _, n := range c.Nodes {
		before := shows(n)
		MustRun(t, "cluster", "tls", "node", n.ID, "--dir", c.Path("next"))
		// Key first: half of a pair is refused, and what was in use stays.
		c.Replace(n.ID+"-key.pem", string(c.Read("next/"+n.ID+"-key.pem")))
		n.Reload("reload failed; the previous version stays in use: node=" + n.ID)
		if shows(n) != before {
			t.Errorf("%s shows half of a pair", n.ID)
		}
		c.Replace(n.ID+".pem", string(c.Read("next/"+n.ID+".pem")))
		n.Reload("reloaded: node=" + n.ID)
		if shows(n) == before {
			t.Errorf("%s still shows its old certificate", n.ID)
		}
		u.goesOn()
	}
	now := u.connections()
	for _, one := range up {
		if !slices.Contains(now, one) {
			t.Errorf("the connection %s was cut", one)
		}
	}
	for _, n := range c.Nodes {
		if text := Grep(n.Log(), "rejected an incoming connection: "); text != "" {
			t.Errorf("%s refused connections:\n%s", n.ID, text)
		}
	}
	u.end()
}

// shows is the serial number of the certificate that the node shows at its port.
func shows(n *Node) string {
	n.Cluster.T.Helper()
	// Any node's certificate opens the port; whose the other end's is, is what is asked.
	own, err := tls.LoadX509KeyPair(n.Cluster.Path("visitor.pem"), n.Cluster.Path("visitor-key.pem"))
	if errors.Is(err, os.ErrNotExist) {
		MustRun(n.Cluster.T, "cluster", "tls", "node", "visitor", "--dir", n.Cluster.Dir)
		own, err = tls.LoadX509KeyPair(n.Cluster.Path("visitor.pem"), n.Cluster.Path("visitor-key.pem"))
	}
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	// A certificate is looked at, and nothing is sent.
	conn, err := tls.Dial("tcp", n.At(n.Port), &tls.Config{
		Certificates: []tls.Certificate{own}, InsecureSkipVerify: true, NextProtos: []string{"h2"},
	})
	if err != nil {
		n.Cluster.T.Fatal(err)
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
}

// lastingConnections returns the connections between nodes once none has come or gone for some time: those of nodes that don't know
// each other's ids yet are replaced soon after a start.
func (u *underFaults) lastingConnections() (up []string) {
	u.t.Helper()
	since := time.Now()
	Eventually(u.t, "connections last", func() error {
		now := u.connections()
		if !slices.Equal(now, up) || len(now) < len(u.c.Nodes) {
			up, since = now, time.Now()
		}
		if age := time.Since(since); age < 3*time.Second {
			return fmt.Errorf("for %s there are %q", age, now)
		}
		return nil
	})
	return up
}

// connections are those between the nodes' ports that are up, by both ends.
func (u *underFaults) connections() (all []string) {
	u.t.Helper()
	const established = "01"
	for _, n := range u.c.Nodes {
		table, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/tcp", n.Cmd.Process.Pid))
		if err != nil {
			u.t.Fatal(err)
		}
		for line := range strings.Lines(string(table)) {
			// Those that others made to this node; each is in the other's table, too.
			f := strings.Fields(line)
			if len(f) < 4 || f[3] != established || !strings.HasSuffix(f[1], fmt.Sprintf(":%04X", n.Port)) {
				continue
			}
			for _, m := range u.c.Nodes {
				if strings.HasPrefix(f[2], hexAddress(u.t, m.Host.Address)) {
					all = append(all, m.ID+" "+f[2]+" to "+n.ID)
				}
			}
		}
	}
	slices.Sort(all)
	return all
}

// hexAddress is an IPv4 address as the kernel's tables have it on a little-endian machine.
func hexAddress(t testing.TB, address string) string {
	t.Helper()
	parts := strings.Split(address, ".")
	slices.Reverse(parts)
	text := ""
	for _, part := range parts {
		n, err := strconv.ParseUint(part, 10, 8)
		if err != nil {
			t.Fatal(err)
		}
		text += fmt.Sprintf("%02X", n)
	}
	return text
}

// TestFaultGossipKeyChanges: the key of gossip is rotated while all are there, while a node is down, and while a site is
// cut off. Who missed it gets it when it is back.
func TestFaultGossipKeyChanges(t *testing.T) {
	u := startUnderFaults(t, Setup{})
	u.c.RotateUnderLoad(u.load)
	u.goesOn()
	cut := u.c.Follower()
	before := u.c.SameGossipKey()
	u.lose(u.isolated(cut, allTraffic)...)
	u.refuses(cut)
	if out := u.c.On(u.leaderBut(cut), "cluster", "gossip-key", "rotate"); !Contains(out,
		cut.ID+" could not be reached") {
		t.Errorf("the command does not say that %s is cut off: %s", cut.ID, out)
	}
	u.goesOn()
	u.heal()
	u.c.WaitReady(cut)
	if after := u.c.SameGossipKey(); after == before {
		t.Errorf("the key is still %s", after)
	}
	u.members(len(u.c.Nodes))
	u.end()
}

// leaderBut returns the node that leads, once it is another one.
func (u *underFaults) leaderBut(cut *Node) (leader *Node) {
	u.t.Helper()
	Eventually(u.t, "another node leads", func() error {
		for _, n := range u.c.Nodes {
			if s, err := n.Status(); err == nil && n != cut && s.Role == apiv1.RoleLeader && s.Ready {
				leader = n
				return nil
			}
		}
		return errors.New("none does")
	})
	return leader
}
