// Package pilot manages the members while a node leads, with hashicorp/raft-autopilot.
//
// Once a second the pilot probes all members. It promotes a new member that has stayed healthy, and moves leadership to
// a preferred site. It removes a silent member only if the policy allows that, because automatic removal shrinks the
// quorum (hashicorp/consul #5922). It remembers each member's last answer, with which the node chooses a successor and
// reports lost members.
package pilot

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/system/roundtrip"
)

const (
	// maxTrailingEntries is how many log entries a healthy member may lag behind.
	maxTrailingEntries = 1024
	autopilotEvery     = time.Second
	// replicaNodeType is autopilot's node type for nodes that never vote.
	replicaNodeType autopilot.NodeType = "replica"
	// Actor is the name logged for automatic changes of members or leadership.
	Actor = "autopilot"
)

// Node gives the pilot the operations of package members.
type Node struct {
	// MembershipLock is held while a member is promoted or removed.
	MembershipLock sync.Locker
	// Remove removes a member, unless the cluster would lose its quorum.
	Remove func(id string) error
	// TransferLeadership gives leadership to a voter, and waits until that is done.
	TransferLeadership func(raft.ServerID) error
}

// Pilot runs HashiCorp's autopilot library on the leader, and supplies it with the members' status.
type Pilot struct {
	// ProbeRounds gets the replies to each round of probes, unless its reader is still busy with the previous round.
	ProbeRounds chan map[string]peers.ProbeResult

	core      *core.Core
	node      Node
	autopilot *autopilot.Autopilot
	// termCtx ends with the node's leadership.
	termCtx context.Context

	mu sync.Mutex
	// leaderSince is when the node became leader, on the steady clock.
	leaderSince time.Time
	lastReplies map[raft.ServerID]peers.ProbeResult
	// lastRound has the members that replied to the last round of probes.
	lastRound []raft.ServerID
}

// New returns a Pilot that does nothing until Start.
func New(c *core.Core, n Node) *Pilot {
	p := &Pilot{ProbeRounds: make(chan map[string]peers.ProbeResult, 1), core: c, node: n}
	p.lastReplies = map[raft.ServerID]peers.ProbeResult{}
	p.autopilot = autopilot.New(guardedRaft{c.Raft, c.Log, n}, p,
		autopilot.WithLogger(pilotLog{c.Log}),
		autopilot.WithPromoter(&promoter{pilot: p}),
		autopilot.WithUpdateInterval(autopilotEvery),
		autopilot.WithReconcileInterval(autopilotEvery))
	return p
}

// Start discards the replies from earlier terms, and manages the members until ctx ends.
func (p *Pilot) Start(ctx context.Context, running *sync.WaitGroup) {
	p.mu.Lock()
	p.termCtx = ctx
	p.lastRound = nil
	p.leaderSince = p.core.Clock.Steady()
	p.lastReplies = map[raft.ServerID]peers.ProbeResult{}
	p.mu.Unlock()
	running.Go(func() {
		p.autopilot.Start(ctx) // waits for the first round of probes
		<-ctx.Done()
		<-p.autopilot.Stop()
	})
}

// LastReply returns a member's latest reply, or nil, and how long the member has been silent.
func (p *Pilot) LastReply(id raft.ServerID) (*clusterpb.ProbeReply, time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a, ok := p.lastReplies[id]
	if !ok {
		// Autopilot asks about each member every second, so the silence counts from the election or the admission.
		a.RepliedAt = p.core.Clock.Steady()
		p.lastReplies[id] = a
	}
	return a.Reply, p.core.Clock.Since(a.RepliedAt)
}

func (p *Pilot) timeAsLeader() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.core.Clock.Since(p.leaderSince)
}

// AutopilotConfig implements autopilot.ApplicationIntegration.
func (p *Pilot) AutopilotConfig() *autopilot.Config {
	policy := p.core.Policy.Load()
	return &autopilot.Config{
		CleanupDeadServers:      policy.RemoveDeadAfter > 0,
		MinQuorum:               policy.MinVoters,
		LastContactThreshold:    roundtrip.Scale(roundtrip.Reply, p.core.Options.HeartbeatTimeout),
		MaxTrailingLogs:         maxTrailingEntries,
		ServerStabilizationTime: policy.Stabilisation,
	}
}

// NotifyState implements autopilot.ApplicationIntegration.
func (p *Pilot) NotifyState(*autopilot.State) {}

// KnownServers implements autopilot.ApplicationIntegration.
func (p *Pilot) KnownServers() map[raft.ServerID]*autopilot.Server {
	removeAfter := p.core.Policy.Load().RemoveDeadAfter
	known := map[raft.ServerID]*autopilot.Server{}
	for _, m := range p.core.Members() {
		isSelf := string(m.ID) == p.core.Options.ID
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
	_ context.Context, servers map[raft.ServerID]*autopilot.Server,
) map[raft.ServerID]*autopilot.ServerStats {
	stats := map[raft.ServerID]*autopilot.ServerStats{
		raft.ServerID(p.core.Options.ID): {LastTerm: p.core.Raft.CurrentTerm(), LastIndex: p.core.Raft.LastIndex()},
	}
	answers := p.core.ProbeMembers(p.termCtx) // autopilot's own deadline of half a second is too short for a far member
	select {
	case p.ProbeRounds <- answers:
	default:
	}
	p.mu.Lock()
	p.lastRound = nil
	// Forget former members, because their ids may be used again.
	maps.DeleteFunc(p.lastReplies, func(id raft.ServerID, _ peers.ProbeResult) bool { return servers[id] == nil })
	for _, answer := range answers {
		id := raft.ServerID(answer.Reply.Node)
		p.lastRound = append(p.lastRound, id)
		p.lastReplies[id] = answer
	}
	p.mu.Unlock()
	for _, answer := range answers {
		id := raft.ServerID(answer.Reply.Node)
		// A negative ContactMs means that the member has never heard from a leader.
		if _, isMember := servers[id]; !isMember || answer.Reply.ContactMs < 0 {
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

// RemoveFailedServer implements autopilot.ApplicationIntegration. It applies the same checks as a removal by an
// operator. It probes the member once more first, because all members look silent to a leader that was suspended.
func (p *Pilot) RemoveFailedServer(s *autopilot.Server) {
	_, silence := p.LastReply(s.ID)
	if p.core.IsNodeAt(string(s.Address), string(s.ID)) {
		return
	}
	p.core.Log.Warn("removing an unreachable member", "node", s.ID, "silent", silence.Round(time.Second))
	if err := p.node.Remove(string(s.ID)); err != nil {
		p.core.Log.Warn("failed to remove the unreachable member", "node", s.ID, "reason", err)
	}
}

// guardedRaft lets autopilot promote a node only if it is still a non-voter. Autopilot's member list can be a second
// old, so it could otherwise add a node that has just left back as a dead voter.
type guardedRaft struct {
	*raft.Raft
	log  hclog.Logger
	node Node
}

var errNotNonvoter = errors.New("it is no longer a non-voter of this cluster")

// AddVoter implements autopilot.Raft. It uses the member's current address, and returns when the change is committed.
func (g guardedRaft) AddVoter(
	id raft.ServerID, _ raft.ServerAddress, previous uint64, timeout time.Duration,
) raft.IndexFuture {
	g.node.MembershipLock.Lock()
	defer g.node.MembershipLock.Unlock()
	current := g.GetConfiguration()
	if err := current.Error(); err != nil {
		return resolvedFuture{err}
	}
	for _, m := range current.Configuration().Servers {
		if m.ID == id && m.Suffrage == raft.Nonvoter {
			change := g.Raft.AddVoter(id, m.Address, previous, timeout)
			// Wait under the lock, so that nobody removes the node meanwhile. The caller gets any
			// error from the future.
			if err := change.Error(); err == nil {
				g.log.Info("member promoted to voter", "node", id, "by", Actor)
			}
			return change
		}
	}
	return resolvedFuture{errNotNonvoter}
}

func (g guardedRaft) LeadershipTransferToServer(id raft.ServerID, _ raft.ServerAddress) raft.Future {
	return resolvedFuture{g.node.TransferLeadership(id)}
}

// resolvedFuture is a Raft future whose result is already known.
type resolvedFuture struct{ err error }

func (f resolvedFuture) Error() error { return f.err }
func (resolvedFuture) Index() uint64  { return 0 }

// pilotLog lowers autopilot's announcements to debug level, because the node logs the results itself.
type pilotLog struct{ hclog.Logger }

func (l pilotLog) Named(name string) hclog.Logger { return pilotLog{l.Logger.Named(name)} }

func (l pilotLog) Info(message string, args ...any) { l.Debug(message, args...) }

// Error implements hclog.Logger. It logs two harmless errors at debug level: the loss of
// leadership, and a member that was promoted or removed since autopilot last looked.
func (l pilotLog) Error(message string, args ...any) {
	level := hclog.Error
	if slices.ContainsFunc(args, isHarmlessError) {
		level = hclog.Debug
	}
	l.Log(level, message, args...)
}

func isHarmlessError(value any) bool {
	err, ok := value.(error)
	// Autopilot doesn't wrap errNotNonvoter, so match its text.
	return ok && (errors.Is(err, context.Canceled) || strings.Contains(err.Error(), errNotNonvoter.Error()))
}

// promoter decides which members become voters, and which should lead.
type promoter struct {
	autopilot.StablePromoter
	pilot *Pilot
}

func (*promoter) GetNodeTypes(_ *autopilot.Config, s *autopilot.State) map[raft.ServerID]autopilot.NodeType {
	types := map[raft.ServerID]autopilot.NodeType{}
	for id, server := range s.Servers {
		types[id] = server.Server.NodeType
	}
	return types
}

// CalculatePromotionsAndDemotions implements autopilot.Promoter. It promotes only members that have
// replied, because a silent one may be a replica. It also skips a node that hasn't received its
// join reply yet. That node has no signing key, and as a voter it could no longer ask for one.
func (p *promoter) CalculatePromotionsAndDemotions(c *autopilot.Config, s *autopilot.State) autopilot.RaftChanges {
	changes := p.StablePromoter.CalculatePromotionsAndDemotions(c, s)
	changes.Promotions = slices.DeleteFunc(changes.Promotions, func(id raft.ServerID) bool {
		reply, _ := p.pilot.LastReply(id)
		return reply == nil || reply.Nonvoter || reply.Cluster == ""
	})
	changes.Leader = p.preferredLeader(s)
	return changes
}

// preferredLeader returns the voter that should lead instead of this node, or "". The voter must have been
// healthy for PreferredAfter, have a correct clock (D3), and prefer the same sites. This keeps
// leadership from bouncing, even between nodes with different configurations.
func (p *promoter) preferredLeader(s *autopilot.State) raft.ServerID {
	c := p.pilot.core
	policy := c.Policy.Load()
	order := policy.PreferredSites
	if len(order) == 0 || p.pilot.timeAsLeader() < policy.PreferredAfter {
		return ""
	}
	bestRank := siteRank(order, c.Options.Site)
	bestID := raft.ServerID("")
	now := time.Now()
	for _, id := range slices.Sorted(maps.Keys(s.Servers)) {
		server := s.Servers[id]
		reply, _ := p.pilot.LastReply(id)
		if server.State != autopilot.RaftVoter || !server.Health.IsStable(now, policy.PreferredAfter) || reply == nil {
			continue
		}
		rank := siteRank(order, reply.Site)
		if rank < bestRank && slices.Equal(reply.PreferredSites, order) && c.Clock.AgreesWith(string(id)) {
			bestRank = rank
			bestID = id
		}
	}
	return bestID
}

func (p *Pilot) repliedLastRound(id raft.ServerID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Contains(p.lastRound, id)
}

// Successor picks the next leader from the reachable voters with a correct clock. It prefers the
// best site, and then the longest log.
func (p *Pilot) Successor() (best raft.Server, found bool) {
	order := p.core.Policy.Load().PreferredSites
	var bestRank int
	var bestIndex uint64
	for _, m := range p.core.OtherMembers() {
		reply, _ := p.LastReply(m.ID)
		reachable := reply != nil && p.repliedLastRound(m.ID)
		if m.Suffrage != raft.Voter || !reachable || !p.core.Clock.AgreesWith(string(m.ID)) {
			continue
		}
		rank := siteRank(order, reply.Site)
		winsTie := rank == bestRank && reply.LastIndex > bestIndex
		if !found || rank < bestRank || winsTie {
			best = m
			bestRank = rank
			bestIndex = reply.LastIndex
			found = true
		}
	}
	return best, found
}

// siteRank returns a site's rank in order. Lower is better, and unlisted sites come last.
func siteRank(order []string, site string) int {
	if i := slices.Index(order, site); i >= 0 {
		return i
	}
	return len(order)
}
