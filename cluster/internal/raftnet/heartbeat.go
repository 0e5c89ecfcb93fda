package raftnet

import (
	"time"

	gometrics "github.com/hashicorp/go-metrics"
	"github.com/hashicorp/raft"
)

// SetHeartbeatHandler implements raft.Transport, but ignores Raft's handler. That handler changes
// the term and role on the connection's goroutine while Raft's main loop may be voting or leading.
// The term can then go back, and an acknowledged write can be lost (hashicorp/raft #695).
func (t Transport) SetHeartbeatHandler(func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(t.handleHeartbeat)
}

// handleHeartbeat passes a heartbeat to Raft's main loop. It answers a heartbeat for the current term at once, as
// Raft would, so that a follower with a slow disk doesn't cost the leader its quorum.
func (t Transport) handleHeartbeat(message raft.RPC) {
	defer gometrics.MeasureSince([]string{"raft", "rpc", "processHeartbeat"}, time.Now())
	args, ok := message.Command.(*raft.AppendEntriesRequest)
	if !ok || args.Term != t.currentTerm() {
		t.deliver(message)
		return
	}
	header := raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}
	message.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: args.Term, Success: true}, nil)
	// The main loop must still see the heartbeat, or it would start an election. Its response is discarded.
	select {
	case t.heartbeats <- raft.RPC{Command: args, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // one is already queued
	}
}

// currentTerm returns Raft's term, or 0 while Raft is not running.
func (t Transport) currentTerm() uint64 {
	r := t.attachedRaft.Load()
	if r == nil || r.State() == raft.Shutdown {
		return 0
	}
	return r.CurrentTerm()
}
