package raftnet

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/logfilter"
	"github.com/licet/licet/transport"
)

// peerLog filters Raft's log. Raft logs an error for every failed message, which means every
// heartbeat while a peer is down. peerLog warns once per peer and reason, and logs repeats at debug
// level. Certificate errors are also debug lines, because peers.Refusals reports them. Other
// messages pass unchanged. It is safe for concurrent use.
type peerLog struct {
	hclog.Logger
	// filter detects repeats, per message and peer.
	filter *logfilter.Filter
}

// NewLogger returns the logger to give to Raft. It reports a recurring failure only once.
func NewLogger(log hclog.Logger) hclog.Logger { return newPeerLog(newElectionLog(log)) }

func newPeerLog(log hclog.Logger) *peerLog {
	return &peerLog{Logger: log, filter: logfilter.NewFilter(time.Now)}
}

func (l *peerLog) Error(message string, args ...any) {
	peer, reason := peerAndReason(args)
	switch {
	case message == "peer has newer term, stopping replication":
		// This is normal after a leadership transfer.
		l.Info(message, args...)
	case message == "failed to get log" && reason == raft.ErrLogNotFound.Error():
		// This is normal when a node joins or was away for long. It gets a snapshot instead.
		l.Info(message, args...)
	case message == "failed to decode incoming command", message == "failed to flush response":
		// The other end has disconnected.
		l.Log(l.filter.RecordAndChooseLevel(message, reason), message, args...)
	case peer == "" || reason == "":
		l.Logger.Error(message, args...)
	case isCertificateError(args), reason == errFollowerAbsent.Error():
		l.Debug(message, args...)
	default:
		l.Log(l.filter.RecordAndChooseLevel(message+" "+peer, reason), message, args...)
	}
}

// isCertificateError reports whether a log line is about a certificate that either end rejected.
func isCertificateError(args []any) bool {
	return slices.ContainsFunc(args, func(value any) bool {
		err, _ := value.(error)
		_, rejectedHere := errors.AsType[*transport.CertificateError](err)
		return rejectedHere || errors.Is(err, transport.ErrRefusedByPeer)
	})
}

// peerAndReason extracts the peer and the error from a Raft log line. It ignores other values, such as
// pauses and terms, because they differ each time.
func peerAndReason(args []any) (peer, reason string) {
	// args alternates between keys and values.
	for i := 0; i+1 < len(args); i += 2 {
		switch value := args[i+1]; args[i] {
		case "peer", "target":
			peer = fmt.Sprint(value)
		case "error":
			reason = fmt.Sprint(value)
			var op *net.OpError
			if err, ok := value.(error); ok && errors.As(err, &op) {
				// Leave out the local port, which differs each time.
				reason = op.Op + ": " + op.Err.Error()
			}
		}
	}
	return peer, reason
}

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
	filter *logfilter.Filter
}

func newElectionLog(log hclog.Logger) *electionLog {
	return &electionLog{Logger: log, filter: logfilter.NewFilter(time.Now)}
}

func (l *electionLog) Warn(message string, args ...any) {
	l.Log(l.level(hclog.Warn, message), message, args...)
}

func (l *electionLog) Info(message string, args ...any) {
	l.Log(l.level(hclog.Info, message), message, args...)
}

// level lowers a message to debug level if it is in pipelineMessages, or is a repeat of one in electionMessages.
func (l *electionLog) level(level hclog.Level, message string) hclog.Level {
	isRepeat := slices.Contains(electionMessages, message) && l.filter.RecordAndChooseLevel(message, "") == hclog.Debug
	if isRepeat || slices.Contains(pipelineMessages, message) {
		return hclog.Debug
	}
	return level
}
