package pilot

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/threshold"
)

// WatchProgress replaces this node as the leader if it commits nothing although the others could, until ctx ends. It
// shares no goroutine with the work that it watches, and waits for neither Raft nor the log.
func (p *Pilot) WatchProgress(ctx context.Context) {
	var gaveWayAt time.Time
	limit := p.core.Timeout(threshold.Stall)
	for pace.SleepUntilBeat(ctx, fitness.Tick) {
		leads := p.core.Raft.State() == raft.Leader
		// A leader with a wrong clock serves nothing on purpose, and has its own way to step down.
		stalledFor := p.core.Meter.CheckProgress(leads && !p.core.IsServingLeader() && p.core.Clock.Fault() == nil)

		// The node may have the longest log, and would then win the election that it has asked for.
		hasGivenWay := !gaveWayAt.IsZero() && p.core.Clock.Since(gaveWayAt) < settleTime
		p.core.Transport.Abstain(hasGivenWay || stalledFor >= limit)

		if leads && stalledFor >= limit && !hasGivenWay && p.giveWay(ctx, stalledFor) {
			gaveWayAt = p.core.Clock.Steady()
		}
	}
}

// giveWay starts an election at another voter, unless the other nodes or the links to them explain the stall.
func (p *Pilot) giveWay(ctx context.Context, stalledFor time.Duration) bool {
	answers, observer := p.core.ProbeMembers(ctx), p.core.Observer()
	var members []member
	for _, server := range p.core.RaftServers() {
		address, _ := core.SplitAdmission(server.Address)
		reply := answers[address].Reply
		if reply.GetLeads() && reply.LastTerm > p.core.Raft.CurrentTerm() {
			// Raft may be too stuck to notice that it has been replaced
			p.core.Meter.Blame()
			return false
		}
		if string(server.ID) != p.core.Options.ID {
			members = append(members, member{Server: server, reply: reply, responds: reply != nil})
		}
	}
	findBacking(members, p.core.Options.ID, observer.Links)

	// With this node, these voters must be a quorum that should have committed.
	well := slices.DeleteFunc(members, func(m member) bool { return !p.keepsUp(m, observer) })
	to, found := p.best(well)
	if !found || len(well) < len(p.core.Voters())/2 {
		return false
	}
	own := fitness.OfDelays(p.core.Meter.Delays())
	votesTooLate := own.Cause == fitness.SlowDisk || own.Cause == fitness.Starved
	if votesTooLate && to.backing != quorumWithoutLeader {
		return false
	}

	p.core.Meter.Blame()
	p.core.Transport.Abstain(true)
	err := p.core.Transport.StartElectionAt(p.core.Options.ID, to.Server)
	go p.core.Log.Error("this node has committed nothing for too long, and steps aside; restart it if this lasts",
		"to", to.ID, "stalled", stalledFor, "failure", err)
	return err == nil
}

// keepsUp reports whether a member could lead, and neither it nor the link to it holds up this leader's entries.
func (p *Pilot) keepsUp(m member, observer fitness.Observer) bool {
	return p.canLead(m) && m.reply.Delays == nil && observer.Judge(string(m.ID), m.reply).Healthy &&
		(m.reply.LastIndex >= p.core.Raft.LastIndex() || !p.core.Transport.IsTransferringTo(m.ID))
}
