package cluster

import (
	"time"

	gometrics "github.com/hashicorp/go-metrics"
	"github.com/hashicorp/raft"
)

// SetHeartbeatHandler implements raft.Transport, and leaves Raft's handler unused. That one changes term and role on the connection's goroutine, while
// Raft's main loop may be voting or leading: a term can go back, and a confirmed write be lost (hashicorp/raft #695).
func (t raftTransport) SetHeartbeatHandler(func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(t.heartbeat)
}

// heartbeat passes a heartbeat to Raft's main loop. One of the node's own term is answered at once, as Raft would answer it, so that a follower
// which waits for its disk does not cost the leader its majority.
func (t raftTransport) heartbeat(message raft.RPC) {
	defer gometrics.MeasureSince([]string{"raft", "rpc", "processHeartbeat"}, time.Now())
	args, ok := message.Command.(*raft.AppendEntriesRequest)
	if !ok || args.Term != t.term() {
		t.deliver(message)
		return
	}
	message.Respond(&raft.AppendEntriesResponse{RPCHeader: raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}, Term: args.Term, Success: true}, nil)
	select {
	case t.heartbeats <- raft.RPC{Command: args, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // one is waiting already
	}
}

// currentTerm is Raft's term, or 0 while Raft does not run.
func (n *Node) currentTerm() uint64 {
	r := n.directory.Load()
	if r == nil || r.State() == raft.Shutdown {
		return 0
	}
	return r.CurrentTerm()
}
