package harness

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// RotateUnderLoad rotates the gossip key while all are up, and while one is down.
func (c *Cluster) RotateUnderLoad(l *Load) {
	t := c.T
	t.Helper()
	first := c.SameGossipKey()
	out := c.On(c.Follower(), "cluster", "gossip-key", "rotate")
	second := c.SameGossipKey()
	if second == first || !strings.Contains(out, second) || !strings.Contains(out, "bordeaux, lyon, paris") {
		t.Errorf("the key was %s and is %s; the command says %s", first, second, out)
	}
	l.WaitAcknowledged(50)
	down := c.Follower()
	down.Stop()
	out = c.On(c.Leader(), "cluster", "gossip-key", "rotate")
	if !strings.Contains(out, down.ID+" could not be reached") {
		t.Errorf("the command does not say that %s is down: %s", down.ID, out)
	}
	down.Start()
	c.WaitReady(down)
	if third := c.SameGossipKey(); third == second || !strings.Contains(out, third) {
		t.Errorf("the key was %s and is %s; the command says %s", second, third, out)
	}
	l.WaitAcknowledged(50)
	for _, n := range c.Nodes {
		info, err := os.Stat(c.Path(n.ID + "/gossip.keys"))
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("gossip.keys: got %v and error %v, want mode 0600", info, err)
		}
	}
}

// SameGossipKey waits until all nodes have one key, the same.
func (c *Cluster) SameGossipKey() (key string) {
	c.T.Helper()
	Eventually(c.T, "one gossip key on all nodes", func() error {
		var list apiv1.GossipKeyList
		out := c.On(c.Leader(), "cluster", "gossip-key", "show", "-o", "json")
		if err := json.Unmarshal([]byte(out), &list); err != nil {
			return err
		}
		key = list.Members[0].Key
		for _, m := range list.Members {
			if !m.Answers || m.Key != key || m.Other != "" {
				return errors.New(out)
			}
		}
		return nil
	})
	return key
}

// Reload has the node read its certificates anew, and waits for what it says of that.
func (n *Node) Reload(says string) {
	n.Cluster.T.Helper()
	from := len(n.Log())
	n.MustSignal(syscall.SIGHUP)
	n.WaitLog(from, says)
}

// Read returns the content of a file in the cluster's directory.
func (c *Cluster) Read(name string) []byte {
	c.T.Helper()
	text, err := os.ReadFile(c.Path(name))
	if err != nil {
		c.T.Fatal(err)
	}
	return text
}

// Replace puts a file into place at once, as tools that renew certificates do.
func (c *Cluster) Replace(name, text string) {
	c.T.Helper()
	if err := os.Rename(c.Write("fresh", text), c.Path(name)); err != nil {
		c.T.Fatal(err)
	}
}

// Grep returns the lines of a text that contain a part.
func Grep(text, part string) string {
	var found []string
	for line := range strings.Lines(text) {
		if strings.Contains(line, part) {
			found = append(found, line)
		}
	}
	return strings.Join(found, "")
}

// LockedBuffer is a process's output while it is written.
type LockedBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *LockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *LockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// ClientToken makes an API token of a client.
func (c *Cluster) ClientToken(name string, wanted apiv1.TokenCreation) string {
	c.T.Helper()
	wanted.Name, wanted.Role = name, "client"
	a, err := c.Client.CreateToken(c.T.Context(), wanted)
	if err != nil {
		c.T.Fatal(err)
	}
	return a.Value.Token
}

// RecordNode keeps the bytes with which a node begins a connection.
func (c *Cluster) RecordNode(protocol string) []byte {
	t := c.T
	t.Helper()
	id := c.Nodes[0].ID
	pair, err := tls.LoadX509KeyPair(c.Path(id+".pem"), c.Path(id+"-key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	plain, err := net.Dial("tcp", Loopback(c.Nodes[1].Port))
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	if err := plain.SetDeadline(time.Now().Add(Patience)); err != nil {
		t.Fatal(err)
	}
	kept := &keeping{Conn: plain}
	conn := tls.Client(kept, &tls.Config{
		InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}, NextProtos: []string{protocol},
		MinVersion: tls.VersionTLS13,
	})
	if err := conn.HandshakeContext(t.Context()); err != nil {
		t.Fatalf("a node's own certificate is not admitted: %v", err)
	}
	// How a connection for calls begins, or one for Raft: the first byte of entries to append.
	first := map[string]string{
		"h2": "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00", "licet-raft/1": "\x00",
	}
	if _, err := conn.Write([]byte(first[protocol])); err != nil {
		t.Fatal(err)
	}
	return kept.sent
}

// keeping keeps what is written.
type keeping struct {
	net.Conn
	sent []byte
}

func (k *keeping) Write(p []byte) (int, error) {
	k.sent = append(k.sent, p...)
	return k.Conn.Write(p)
}

// As is a client with another token than the operator's.
func (c *Cluster) As(bearer string) *client.Client {
	c.T.Helper()
	cl, err := client.New(client.Options{Endpoints: c.Endpoints(), Token: bearer, Timeout: Patience})
	if err != nil {
		c.T.Fatal(err)
	}
	c.T.Cleanup(cl.Close)
	return cl
}
