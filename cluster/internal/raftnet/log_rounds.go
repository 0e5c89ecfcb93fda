package raftnet

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/logfilter"
)

// electionMessages lists the messages that Raft logs for each election round and each check of a peer. A node
// without a quorum logs them about twice a second.
var electionMessages = []string{
	"Election timeout reached, restarting election",
	"entering candidate state",
	"pre-vote campaign failed, waiting for election timeout",
	"pre-vote received from unknown sender",
	"failed to contact",
}

// pipelineMessages lists the messages that Raft logs for each connection to a follower.
var pipelineMessages = []string{"pipelining replication", "aborting pipeline replication"}

// electionLog logs the first of each message in electionMessages normally, and repeats at debug level. The node itself
// reports a missing leader or an unreachable member. It is safe for concurrent use.
type electionLog struct {
	hclog.Logger
	now func() time.Time

	mu       sync.Mutex
	lastSeen map[string]time.Time
}

func newElectionLog(log hclog.Logger) *electionLog {
	return &electionLog{Logger: log, now: time.Now, lastSeen: make(map[string]time.Time, len(electionMessages))}
}

// Warn implements hclog.Logger.
func (l *electionLog) Warn(message string, args ...any) {
	l.Log(l.level(hclog.Warn, message), message, args...)
}

// Info implements hclog.Logger.
func (l *electionLog) Info(message string, args ...any) {
	l.Log(l.level(hclog.Info, message), message, args...)
}

// level lowers a message to debug level if it is in pipelineMessages, or is in electionMessages and was seen within
// logfilter.Window.
func (l *electionLog) level(level hclog.Level, message string) hclog.Level {
	if slices.Contains(pipelineMessages, message) {
		return hclog.Debug
	}
	if !slices.Contains(electionMessages, message) {
		return level
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.lastSeen[message]
	now := l.now()
	l.lastSeen[message] = now
	if now.Sub(last) <= logfilter.RepeatWindow {
		return hclog.Debug
	}
	return level
}
