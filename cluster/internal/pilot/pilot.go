// Package pilot manages the members while a node leads.
//
// Once a second the pilot probes all members, and package fitness judges them. The pilot promotes a new member that
// has stayed healthy, and moves leadership away from a slow or stalled leader, or to a preferred site. It removes a
// silent member only if the policy allows that, because automatic removal shrinks the quorum (hashicorp/consul #5922).
package pilot

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/threshold"
)

const (
	// settleTime spaces out a slow leader's attempts to step aside, and the writes that test a slow disk.
	settleTime = 3 * time.Second
	// overloadTime is how long a starved leader stays after another member has recovered from the same.
	overloadTime = time.Minute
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

// member is what the probes of this term have shown of another member.
type member struct {
	raft.Server // with the admission number
	// reply is the latest one, or nil. Without one, heardAt is the time of the election or the admission.
	reply   *clusterpb.ProbeReply
	heardAt time.Time
	// responds is about the last round. fitSince is zero unless the member is healthy and has caught up.
	responds bool
	fitSince time.Time
	// owes is the end of the leader's log two rounds ago, and one round ago.
	owes [2]uint64
	// starvedAt is when the member last said that it is starved.
	starvedAt time.Time
	// backing is about the last round too.
	backing backing
}

func (m member) isStarved() bool { return m.reply.GetDelays().GetProcessorMs() > 0 }

// Pilot is safe for concurrent use.
type Pilot struct {
	// ProbeRounds gets the replies to each round of probes, unless its reader is still busy with the previous round.
	ProbeRounds chan map[string]peers.ProbeResult

	core *core.Core
	node Node

	// Only Run uses these. The log has ended at lastIndex since idleSince.
	lastIndex                 uint64
	idleSince, steppedAsideAt time.Time

	mu      sync.Mutex
	members []member
}

// New returns a Pilot that does nothing until Run.
func New(c *core.Core, n Node) *Pilot {
	return &Pilot{ProbeRounds: make(chan map[string]peers.ProbeResult, 1), core: c, node: n}
}

// Run manages the members until ctx ends with the term.
func (p *Pilot) Run(ctx context.Context) {
	defer p.setMembers(nil)
	for {
		if index := p.core.Raft.LastIndex(); index != p.lastIndex {
			p.lastIndex, p.idleSince = index, p.core.Clock.Steady()
		}
		answers := p.core.ProbeMembers(ctx)
		if ctx.Err() != nil {
			return
		}
		select {
		case p.ProbeRounds <- answers:
		default:
		}

		p.record(answers)
		if err := p.act(); err != nil && ctx.Err() == nil {
			p.core.Log.Warn("failed to change the members or the leader; will retry", "reason", err)
		}
		if !pace.SleepUntilBeat(ctx, time.Second) {
			return
		}
	}
}

func (p *Pilot) setMembers(members []member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.members = members
}

func (p *Pilot) where(keep func(member) bool) []member {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.members), func(m member) bool { return !keep(m) })
}

// record judges the members after a round of probes.
func (p *Pilot) record(answers map[string]peers.ProbeResult) {
	now := p.core.Clock.Steady()
	observer := p.core.Observer()
	var members []member
	for _, server := range p.core.RaftServers() {
		id := string(server.ID)
		if id == p.core.Options.ID {
			continue
		}
		m := member{heardAt: now}
		isSame := func(old member) bool { return old.ID == server.ID && old.Address == server.Address }
		if old := p.where(isSame); len(old) > 0 {
			m = old[0]
		}

		address, _ := core.SplitAdmission(server.Address)
		reply := answers[address].Reply
		m.Server, m.responds = server, reply != nil
		if m.responds {
			m.reply, m.heardAt = reply, now
		}
		if m.isStarved() {
			m.starvedAt = now
		}
		if m.responds && reply.LastIndex < m.owes[0] {
			p.core.Transport.SendBatchesTo(server.ID)
		}
		m.owes = [2]uint64{m.owes[1], p.lastIndex}
		m.fitSince = cmp.Or(m.fitSince, now)
		if !observer.Judge(id, reply).Healthy || !p.hasCaughtUp(reply) {
			m.fitSince = time.Time{}
		}
		members = append(members, m)
	}
	findBacking(members, p.core.Options.ID, observer.Links)
	p.setMembers(members)
}

// hasCaughtUp compares a reply with the log as it was before the probe. A node without a cluster id hasn't received
// its join reply yet. It has no signing key, and as a voter it could no longer ask for one.
func (p *Pilot) hasCaughtUp(reply *clusterpb.ProbeReply) bool {
	return reply.GetCluster() != "" && reply.HasClusterData() && reply.LastTerm == p.core.Raft.CurrentTerm() &&
		reply.LastIndex+threshold.LagEntries >= p.lastIndex && reply.Links[reply.Node].GetBacklog() == nil
}

func (p *Pilot) isFitFor(m member, d time.Duration) bool {
	return !m.fitSince.IsZero() && p.core.Clock.Since(m.fitSince) >= d
}

// act makes at most one change, because the probes are out of date after it.
func (p *Pilot) act() error {
	if own := fitness.OfDelays(p.core.Meter.Delays()); !own.Healthy {
		if to, found := p.relief(own.Cause); found {
			p.steppedAsideAt = p.core.Clock.Steady()
			p.core.Log.Warn("this node is too slow to lead, and steps aside",
				"to", to.ID, "cause", own.Cause, "delay", own.Delay)
			return p.core.Transport.StartElectionAt(p.core.Options.ID, to.Server)
		}
	}
	p.retestDisks()

	policy := p.core.Policy.Load()
	isDue := func(m member) bool {
		return m.Suffrage != raft.Voter && p.isFitFor(m, policy.Stabilisation) && !m.reply.Nonvoter
	}
	if due := p.where(isDue); len(due) > 0 {
		return p.promote(due[0].Server)
	}
	if id := p.preferredLeader(); id != "" {
		return p.node.TransferLeadership(id)
	}

	hasSpareVoter := uint(len(p.core.Voters())) > policy.MinVoters
	isDead := func(m member) bool {
		return p.core.Clock.Since(m.heardAt) > policy.RemoveDeadAfter && (m.Suffrage != raft.Voter || hasSpareVoter)
	}
	if dead := p.where(isDead); policy.RemoveDeadAfter > 0 && len(dead) > 0 {
		return p.RemoveIfSilent(dead[0].ID)
	}
	return nil
}

// relief returns the voter that should take over from this slow leader. That voter must reach a healthy quorum without
// this node, whose vote would come too late. So leadership stays where it is if all nodes are slow.
func (p *Pilot) relief(cause fitness.Cause) (member, bool) {
	// A slow node is also slow to end its term.
	isReplaced := len(p.where(func(m member) bool { return m.responds && m.reply.GetLeads() })) > 0
	isOverload := cause == fitness.Starved && p.loadFollowsLeader()
	if isReplaced || isOverload || p.core.Clock.Since(p.steppedAsideAt) < settleTime {
		return member{}, false
	}
	return p.best(p.where(func(m member) bool { return p.canLeadWell(m) && m.backing == quorumWithoutLeader }))
}

// loadFollowsLeader reports whether another member was starved until a moment ago. The work of leading may then be too
// much for any node, as with equal processor limits, and leadership would go round every few seconds.
func (p *Pilot) loadFollowsLeader() bool {
	return len(p.where(func(m member) bool {
		return !m.isStarved() && !m.starvedAt.IsZero() && p.core.Clock.Since(m.starvedAt) < overloadTime
	})) > 0
}

// retestDisks appends an empty entry to an idle log while a disk is slow. Otherwise nobody would see it recover.
func (p *Pilot) retestDisks() {
	isSlow := func(m member) bool {
		return m.responds && m.reply.Delays.GetDiskMs() > 0 && m.reply.LastIndex >= p.lastIndex
	}
	anySlow := p.core.Meter.Delays().GetDiskMs() > 0 || len(p.where(isSlow)) > 0
	if anySlow && p.core.Clock.Since(p.idleSince) >= settleTime {
		p.core.Raft.Barrier(time.Millisecond) // if Raft is too busy to take it, it is writing anyway
	}
}

// promote makes a non-voter a voter, unless it has failed or was removed since the round of probes.
func (p *Pilot) promote(m raft.Server) error {
	p.node.MembershipLock.Lock()
	defer p.node.MembershipLock.Unlock()
	address, _ := core.SplitAdmission(m.Address)
	if !slices.Contains(p.core.RaftServers(), m) || !p.core.IsNodeAt(address, string(m.ID)) {
		return nil
	}

	err := p.core.AwaitFuture(p.core.Raft.AddVoter(m.ID, m.Address, 0, core.MemberChangeTimeout))
	if err == nil {
		p.core.Log.Info("member promoted to voter", "node", m.ID, "by", Actor)
	}
	return err
}

// RemoveIfSilent applies the same checks as a removal by an operator. It probes the member once more first, because
// all members look silent to a leader that was suspended.
func (p *Pilot) RemoveIfSilent(id raft.ServerID) error {
	if m, found := p.core.FindMember(string(id)); !found || p.core.IsNodeAt(string(m.Address), string(id)) {
		return nil
	}
	_, silence := p.LastReply(id)
	p.core.Log.Warn("removing an unreachable member", "node", id, "silent", silence.Round(time.Second))
	return p.node.Remove(string(id))
}

// LastReply returns a member's latest reply, or nil, and how long the member has been silent.
func (p *Pilot) LastReply(id raft.ServerID) (*clusterpb.ProbeReply, time.Duration) {
	if found := p.where(func(m member) bool { return m.ID == id }); len(found) > 0 {
		return found[0].reply, p.core.Clock.Since(found[0].heardAt)
	}
	return nil, 0
}

// canLead reports whether a member is a reachable voter with a correct clock (D3).
func (p *Pilot) canLead(m member) bool {
	return m.Suffrage == raft.Voter && m.responds && p.core.Clock.AgreesWith(string(m.ID))
}

func (p *Pilot) canLeadWell(m member) bool {
	return p.canLead(m) && p.isFitFor(m, 0) && m.reply.Delays == nil
}

// preferredLeader returns the voter at a better site that should lead instead of this node, or "". The voter must have
// been healthy for PreferredAfter during this term, reach a quorum, and prefer the same sites. This keeps leadership
// from bouncing, even between nodes with different configurations.
func (p *Pilot) preferredLeader() raft.ServerID {
	policy := p.core.Policy.Load()
	order := policy.PreferredSites
	best, _ := p.best(p.where(func(m member) bool {
		return p.canLead(m) && p.isFitFor(m, policy.PreferredAfter) && m.backing != noQuorum &&
			slices.Equal(m.reply.PreferredSites, order) &&
			siteRank(order, m.reply.Site) < siteRank(order, p.core.Options.Site)
	}))
	return best.ID
}

// Successor picks the next leader, from the healthy voters if there are any.
func (p *Pilot) Successor() (raft.Server, bool) {
	best, found := p.best(p.where(p.canLeadWell))
	if !found {
		best, found = p.best(p.where(p.canLead))
	}
	return best.Server, found
}

// best prefers the best backing, then the best site, and then the longest log.
func (p *Pilot) best(candidates []member) (member, bool) {
	if len(candidates) == 0 {
		return member{}, false
	}
	order := p.core.Policy.Load().PreferredSites
	return slices.MinFunc(candidates, func(a, b member) int {
		bySite := siteRank(order, a.reply.Site) - siteRank(order, b.reply.Site)
		return cmp.Or(cmp.Compare(b.backing, a.backing), bySite, cmp.Compare(b.reply.LastIndex, a.reply.LastIndex))
	}), true
}

// siteRank returns a site's rank in order. Lower is better, and unlisted sites come last.
func siteRank(order []string, site string) int {
	if i := slices.Index(order, site); i >= 0 {
		return i
	}
	return len(order)
}
