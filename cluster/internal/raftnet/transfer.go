package raftnet

import (
	"bytes"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// maxMessageBytes roughly bounds the entries of one message. Raft would send 64 at a time, of up to a megabyte each.
const maxMessageBytes = 1 << 20

// trimToSizeLimit drops the entries of a message that exceed maxMessageBytes, but always keeps the first. It returns
// the bytes that remain. Raft's next message continues after the last entry that was sent.
func trimToSizeLimit(args *raft.AppendEntriesRequest) (size int) {
	for i, e := range args.Entries {
		if size+len(e.Data) > maxMessageBytes && i > 0 {
			clear(args.Entries[i:]) // frees their memory, in case the message has to wait for an absent follower
			args.Entries = args.Entries[:i]
			break
		}
		size += len(e.Data)
	}
	return size
}

// fillToSizeLimit adds committed entries to a message for a follower that is catching up. Raft waits a round trip
// after each message, so 64 small entries at a time would leave a long line mostly unused.
func (t Transport) fillToSizeLimit(args *raft.AppendEntriesRequest) {
	size := 0
	for _, e := range args.Entries {
		size += len(e.Data)
	}
	for len(args.Entries) > 0 && size < maxMessageBytes {
		// Only committed entries are sure to be the same if this node has lost its leadership meanwhile.
		index := args.Entries[len(args.Entries)-1].Index + 1
		next := new(raft.Log)
		if index > args.LeaderCommitIndex || t.options.Logs.GetLog(index, next) != nil || next.Term > args.Term {
			return
		}
		args.Entries = append(args.Entries, next)
		size += len(next.Data)
	}
}

const (
	// timePerByte is how much longer the other node may take for each byte that it was sent. It allows for 64 kbit/s.
	timePerByte = time.Second / 8000
	// maxTransferWait limits that time, counted from the last write. Until then, buffers have to drain, and the
	// follower may have to load a snapshot.
	maxTransferWait = 5 * time.Minute
)

// patientLayer dials patientConns.
type patientLayer struct{ raft.StreamLayer }

func (l patientLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, err := l.StreamLayer.Dial(address, timeout)
	if err != nil {
		return nil, err
	}
	return &patientConn{Conn: conn, timeout: timeout}, nil
}

// patientConn replaces Raft's fixed deadlines with one that moves on while bytes are sent, so that a transfer may take
// as long as the line needs. Only the operating system sees whether buffered bytes still arrive, so it is the one that
// closes a connection without progress (see transport.RaftLayer.Dial).
type patientConn struct {
	net.Conn
	timeout time.Duration

	mu sync.Mutex
	// drainedAt is when the slowest line would have carried all that was written.
	drainedAt time.Time
	// answerDue is the read deadline.
	answerDue time.Time
}

func (c *patientConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	now := time.Now()
	needed := time.Duration(len(p)) * timePerByte
	c.drainedAt = now.Add(min(max(0, c.drainedAt.Sub(now))+needed, maxTransferWait))
	c.answerDue = now.Add(min(c.answerDue.Add(needed).Sub(now), maxTransferWait))
	err := errors.Join(c.Conn.SetReadDeadline(c.answerDue), c.Conn.SetWriteDeadline(c.drainedAt.Add(c.timeout)))
	c.mu.Unlock()
	if err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// SetDeadline is called before a message outside a pipeline, when all earlier ones have been answered.
func (c *patientConn) SetDeadline(deadline time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drainedAt = time.Time{}
	c.answerDue = deadline
	return nil
}

// SetReadDeadline is called when a pipeline begins to wait for its next answer.
func (c *patientConn) SetReadDeadline(deadline time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answerDue = deadline.Add(max(0, time.Until(c.drainedAt)))
	return c.Conn.SetReadDeadline(c.answerDue)
}

func (*patientConn) SetWriteDeadline(time.Time) error { return nil }

// receiveSnapshot reads a snapshot into memory, where it is much smaller than the state that it holds. Raft would read
// it in its main loop, and so could neither vote nor notice a lost leader during a slow or stalled transfer.
func (t Transport) receiveSnapshot(message raft.RPC) {
	data, err := io.ReadAll(message.Reader)
	if err != nil {
		message.Respond(&raft.InstallSnapshotResponse{}, err)
		return
	}
	message.Reader = bytes.NewReader(data) // Raft rejects it if it is too short
	select {
	case t.snapshots <- message:
	case <-t.ctx.Done():
	}
}
