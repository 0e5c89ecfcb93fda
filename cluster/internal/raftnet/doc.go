// Package raftnet carries the messages of hashicorp/raft v1.7.3 and works around its faults.
//
// Transport wraps Raft's network transport. When it sends, it bounds the size of a message, closes a pipeline that
// is stuck, pauses while the log is idle (idle.go), and holds messages back for a follower that is away
// (absence.go). When it receives, it keeps heartbeats from overtaking votes (heartbeat.go), accepts entries and
// snapshots that the node has already applied (already_applied.go), and lets the node vote for a member that it has
// not heard of yet (candidate.go).
//
// NewLogger filters Raft's log, which otherwise reports every retry as an error.
//
// The package knows nothing of licet's state. Check each workaround when you upgrade Raft.
package raftnet
