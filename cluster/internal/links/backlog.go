package links

import (
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
)

const (
	// behindAfter is how long a node must lack a committed entry to count as behind. A number of entries would say
	// little, because their sizes and their rate vary so much.
	behindAfter = 4 * time.Second
	// backlogWindow is the longest period over which a node's progress is measured.
	backlogWindow = time.Minute
)

// position is the end of a node's log, and the bytes that a follower has received or a leader has written.
type position struct {
	index uint64
	bytes int64
}

// comparison has the positions of this node and the leader at one moment.
type comparison struct {
	at          time.Time
	term        uint64
	own, leader position
}

// CompareWithLeader updates this node's backlog from the leader's reply to a probe.
func (t *Table) CompareWithLeader(lastIndex uint64, reply *clusterpb.ProbeReply) {
	t.mu.Lock()
	defer t.mu.Unlock()
	own := position{lastIndex, t.receivedBytes.Load()}
	now := comparison{t.steady(), reply.LastTerm, own, position{reply.AppliedIndex, reply.StoredBytes}}
	if len(t.comparisons) > 0 {
		last := t.comparisons[len(t.comparisons)-1]
		switch age := now.at.Sub(last.at); {
		case own.index >= last.leader.index, now.term != last.term, age > rowLifetime:
			t.comparisons = nil
		case age < behindAfter:
			return
		}
	}
	if reply.StoredBytes == 0 {
		return // only a leader that has stored entries says how fast its log grows
	}
	t.comparisons = append(t.comparisons, now)
	for now.at.Sub(t.comparisons[0].at) > backlogWindow {
		t.comparisons = t.comparisons[1:]
	}
}

// backlog returns nil unless this node is known to be behind. The caller holds t.mu.
func (t *Table) backlog() *clusterpb.Backlog {
	if len(t.comparisons) < 2 {
		return nil
	}
	first, last := t.comparisons[0], t.comparisons[len(t.comparisons)-1]
	if t.steady().Sub(last.at) > rowLifetime {
		return nil
	}
	return &clusterpb.Backlog{
		Entries:       last.leader.index - last.own.index,
		MeasuredMs:    last.at.Sub(first.at).Milliseconds(),
		ReceivedBytes: last.own.bytes - first.own.bytes,
		WrittenBytes:  last.leader.bytes - first.leader.bytes,
	}
}

// AnyoneBehind reports whether another member is catching up. It outlasts a few failed probes, since such a member's
// link is full.
func (t *Table) AnyoneBehind() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, row := range t.rows {
		if id != t.ownID && row.GetBacklog() != nil && t.steady().Sub(row.writtenAt) < backlogWindow {
			return true
		}
	}
	return false
}

// Observe makes a layer record its dials, and count what the leader sends. The store would show nothing until a whole
// message or snapshot has arrived, which can take minutes.
func (t *Table) Observe(layer raft.StreamLayer) raft.StreamLayer { return observedLayer{layer, t} }

type observedLayer struct {
	raft.StreamLayer
	table *Table
}

func (l observedLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, err := l.StreamLayer.Dial(address, timeout)
	id, _, _ := strings.Cut(string(address), "@") // see transport.NodeAddress

	l.table.mu.Lock()
	defer l.table.mu.Unlock()
	delete(l.table.failedDials, id)
	if err != nil {
		l.table.failedDials[id] = isStalledHandshake(err)
	}
	return conn, err
}

func (l observedLayer) Accept() (net.Conn, error) {
	conn, err := l.StreamLayer.Accept()
	if err != nil {
		return nil, err
	}
	return countingConn{conn, &l.table.receivedBytes}, nil
}

type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytes.Add(int64(n))
	return n, err
}
