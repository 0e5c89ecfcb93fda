package cluster

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/fsm"
)

// Role is a node's state in Raft.
type Role string

// The roles.
const (
	Leader    Role = "leader"
	Follower  Role = "follower"
	Candidate Role = "candidate"
	Stopped   Role = "stopped"
)

var raftRoles = map[raft.RaftState]Role{
	raft.Leader:    Leader,
	raft.Follower:  Follower,
	raft.Candidate: Candidate,
	raft.Shutdown:  Stopped,
}

// Status is a node's report on itself.
type Status struct {
	ID, Site, Version string
	Address           string
	HTTPAddress       string
	Started           time.Time
	Role              Role
	// Voter is false for a replica, a node that has not caught up yet, and a node without a
	// cluster.
	Voter bool
	// Leader is the leader's id, and LeaderHTTP the URL of its API. Each is empty if unknown.
	Leader, LeaderHTTP string
	// Term is Raft's current term. The indexes are the last in the log, the last committed, and the
	// last in a snapshot.
	Term, LastIndex, CommitIndex, SnapshotIndex uint64
	// SinceLeaderContact is the time since the node last heard from a leader.
	SinceLeaderContact time.Duration
	// IsolatedFor is how long the node has been without a leader, or 0 if that is less than ten seconds.
	IsolatedFor time.Duration
	// QueuedWrites is the number of queued writes, and QueueLimit the size of a queue.
	QueuedWrites, QueueLimit int
	// Replica is set if the node never votes.
	Replica bool
	// Clock describes how the node's clock compares with the others.
	Clock ClockStatus
	// TimeAhead is how far the cluster's time is ahead of this node's clock. It is negative while
	// the cluster holds back a clock jump (rule D3), and 0 if the time is right.
	TimeAhead time.Duration
	View      *fsm.View
	// Fault says why the node can't serve, or is nil.
	Fault error
	// DataLost is set if the node has a current or former member's id but no data.
	DataLost bool
	// QuorumLost is set if so many voters have lost their data that the cluster needs a recovery.
	QuorumLost bool
}

// Status returns the node's status without contacting other nodes. It is safe for concurrent use.
func (n *Node) Status() Status {
	o := n.core.Options
	view := n.core.View()
	s := Status{
		ID:                 o.ID,
		Site:               o.Site,
		Version:            o.Version,
		Address:            o.Advertise,
		HTTPAddress:        o.HTTPAdvertise,
		Started:            n.core.StartedAt,
		Role:               raftRoles[n.core.Raft.State()],
		Leader:             n.core.Leader.ID(),
		Term:               n.core.Raft.CurrentTerm(),
		LastIndex:          n.core.Raft.LastIndex(),
		CommitIndex:        n.core.Raft.CommitIndex(),
		SnapshotIndex:      n.core.NewestSnapshot().Index,
		SinceLeaderContact: n.reader.TimeSinceLeaderContact(view),
		QueuedWrites:       n.writer.WaitingProposals() + n.writer.WaitingForwards(),
		QueueLimit:         o.QueueLimit,
		View:               view,
		Fault:              n.Ready(),
		Replica:            o.Nonvoter,
		Clock:              n.core.Clock.Status(),
		DataLost:           n.guard.DataLossError() != nil,
	}
	s.TimeAhead = n.timekeeper.TimeAhead()
	s.IsolatedFor = n.grace.IsolatedFor()
	if fault, ok := errors.AsType[*failure.Error](s.Fault); ok {
		s.QuorumLost = fault.QuorumLost
	}
	s.LeaderHTTP = n.endpoints.URL(s.Leader)
	for _, m := range n.core.Members() {
		if m.Suffrage == raft.Voter && string(m.ID) == o.ID {
			s.Voter = true
		}
	}
	// Only the leader stamps entries, so a follower with a wrong clock can still serve.
	if s.Fault == nil && s.Role == Leader && s.Clock.Fault != nil {
		s.Fault = s.Clock.Fault
	}
	return s
}
