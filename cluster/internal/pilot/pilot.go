package pilot

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"github.com/licet/licet/cluster/clusterpb"
)

// Autopilot promotes a non-voter once it has been healthy for a while, and moves leadership to a
// preferred site. It removes members only if configured to, because automatic removal shrinks the
// quorum (hashicorp/consul #5922).

const (
	// maxTrailingEntries is how many log entries a healthy member may lag behind.
	maxTrailingEntries = 1024
	autopilotEvery     = time.Second
	// replicaNodeType is autopilot's node type for nodes that never vote.
	replicaNodeType autopilot.NodeType = "replica"
	// Actor is the name logged for automatic changes of members or leadership.
	Actor = "autopilot"
)

// Policy is the part of cluster.Policy that the pilot follows. The fields are explained there.
type Policy struct {
	PreferredSites                                 []string
	Stabilisation, PreferredAfter, RemoveDeadAfter time.Duration
	MinVoters                                      uint
}

// TimedReply is a member's reply to a probe, with its arrival time on the steady (monotonic) clock.
type TimedReply struct {
	Reply      *clusterpb.ProbeReply
	ReceivedAt time.Time
}

// Node gives the pilot access to its node.
type Node struct {
	ID, Site         string
	HeartbeatTimeout time.Duration
	Raft             *raft.Raft
	Log              hclog.Logger
	// MembershipLock is held while a member is promoted or removed.
	MembershipLock sync.Locker
	Policy         func() Policy
	// Members lists the members with their plain addresses.
	Members func() []raft.Server
	// Steady reads the steady clock. ClockAgrees reports whether a member's clock is near ours.
	Steady      func() time.Time
	ClockAgrees func(id string) bool
	// Probe probes all other members. IsNodeAt reports whether one member answers at an address.
	Probe    func(context.Context) []TimedReply
	IsNodeAt func(address, id string) bool
	// Remove removes a member, unless the cluster would lose its quorum.
	Remove func(id string) error
	// TransferLeadership gives leadership to a voter, and waits until that is done.
	TransferLeadership func(raft.ServerID, raft.ServerAddress) error
}

// Pilot runs HashiCorp's autopilot library on the leader. The library calls the Pilot's methods to learn the members'
// status, which the Pilot gets by sending each member a status request, a probe.
type Pilot struct {
	node      Node
	autopilot *autopilot.Autopilot

	mu sync.Mutex
	// leaderSince is when the node became leader, on the steady clock.
	leaderSince time.Time
	lastReplies map[raft.ServerID]TimedReply
}

var _ autopilot.ApplicationIntegration = (*Pilot)(nil)

// New returns a Pilot that does nothing until Start.
func New(n Node) *Pilot {
	p := &Pilot{node: n}
	p.autopilot = autopilot.New(guardedRaft{n.Raft, n}, p,
		autopilot.WithLogger(pilotLog{n.Log}),
		autopilot.WithPromoter(&promoter{pilot: p}),
		autopilot.WithUpdateInterval(autopilotEvery),
		autopilot.WithReconcileInterval(autopilotEvery))
	return p
}

// Start discards the replies from earlier terms, and manages the members until Stop.
func (p *Pilot) Start(ctx context.Context) {
	p.mu.Lock()
	p.leaderSince = p.node.Steady()
	p.lastReplies = map[raft.ServerID]TimedReply{}
	p.mu.Unlock()
	p.autopilot.Start(ctx)
}

// Stop returns when the pilot has stopped.
func (p *Pilot) Stop() { <-p.autopilot.Stop() }

func (p *Pilot) recordReplies(answers []TimedReply) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range answers {
		p.lastReplies[raft.ServerID(a.Reply.Node)] = a
	}
}

// LastReply returns a member's latest reply, or nil, and how long the member has been silent.
func (p *Pilot) LastReply(id raft.ServerID) (*clusterpb.ProbeReply, time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a, ok := p.lastReplies[id]
	if !ok {
		return nil, p.node.Steady().Sub(p.leaderSince)
	}
	return a.Reply, p.node.Steady().Sub(a.ReceivedAt)
}

func (p *Pilot) timeAsLeader() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.node.Steady().Sub(p.leaderSince)
}

// AutopilotConfig implements autopilot.ApplicationIntegration.
func (p *Pilot) AutopilotConfig() *autopilot.Config {
	policy := p.node.Policy()
	return &autopilot.Config{
		CleanupDeadServers:      policy.RemoveDeadAfter > 0,
		MinQuorum:               policy.MinVoters,
		LastContactThreshold:    max(time.Second, p.node.HeartbeatTimeout),
		MaxTrailingLogs:         maxTrailingEntries,
		ServerStabilizationTime: policy.Stabilisation,
	}
}

// NotifyState implements autopilot.ApplicationIntegration.
func (p *Pilot) NotifyState(*autopilot.State) {}

// KnownServers implements autopilot.ApplicationIntegration. It returns the members in Raft's
// configuration.
func (p *Pilot) KnownServers() map[raft.ServerID]*autopilot.Server {
	removeAfter := p.node.Policy().RemoveDeadAfter
	known := map[raft.ServerID]*autopilot.Server{}
	for _, m := range p.node.Members() {
		isSelf := string(m.ID) == p.node.ID
		reply, silence := p.LastReply(m.ID)
		status := autopilot.NodeAlive
		kind := autopilot.NodeVoter
		if removeAfter > 0 && silence > removeAfter && !isSelf {
			status = autopilot.NodeFailed
		}
		if reply.GetNonvoter() && m.Suffrage != raft.Voter {
			// The member is configured never to vote, so autopilot must not promote it.
			kind = replicaNodeType
		}
		known[m.ID] = &autopilot.Server{
			ID:          m.ID,
			Name:        string(m.ID),
			Address:     m.Address,
			NodeStatus:  status,
			NodeType:    kind,
			RaftVersion: int(raft.ProtocolVersionMax),
			IsLeader:    isSelf, // the pilot runs only on the leader
		}
	}
	return known
}

// FetchServerStats implements autopilot.ApplicationIntegration. Members that
// don't answer have no stats, which makes them unhealthy.
func (p *Pilot) FetchServerStats(
	ctx context.Context, servers map[raft.ServerID]*autopilot.Server,
) map[raft.ServerID]*autopilot.ServerStats {
	n := p.node
	stats := map[raft.ServerID]*autopilot.ServerStats{
		raft.ServerID(n.ID): {LastTerm: n.Raft.CurrentTerm(), LastIndex: n.Raft.LastIndex()},
	}
	answers := n.Probe(ctx)
	p.recordReplies(answers)
	for _, answer := range answers {
		id := raft.ServerID(answer.Reply.Node)
		_, isMember := servers[id]
		neverHeardLeader := answer.Reply.ContactMs < 0
		if !isMember || neverHeardLeader {
			continue
		}
		stats[id] = &autopilot.ServerStats{
			LastContact: time.Duration(answer.Reply.ContactMs) * time.Millisecond,
			LastTerm:    answer.Reply.LastTerm,
			LastIndex:   answer.Reply.LastIndex,
		}
	}
	return stats
}

// RemoveFailedServer implements autopilot.ApplicationIntegration. It applies the same checks as a
// removal by an operator. It probes the member once more first, because all members look silent to
// a leader that was suspended.
func (p *Pilot) RemoveFailedServer(s *autopilot.Server) {
	_, silence := p.LastReply(s.ID)
	if p.node.IsNodeAt(string(s.Address), string(s.ID)) {
		return
	}
	p.node.Log.Warn("removing an unreachable member", "node", s.ID, "silent", silence.Round(time.Second))
	if err := p.node.Remove(string(s.ID)); err != nil {
		p.node.Log.Warn("failed to remove the unreachable member", "node", s.ID, "reason", err)
	}
}
