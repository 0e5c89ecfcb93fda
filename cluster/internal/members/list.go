package members

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/internal/system/roundtrip"
)

// Member describes one node of the cluster, as this node sees it.
type Member struct {
	ID, Address, HTTPAddress, Site, Version string
	// Voter is set if the member counts towards a quorum. A node that has just joined doesn't yet.
	Voter bool
	// Replica is set if the member never votes (Options.Nonvoter).
	Replica bool
	Leader  bool
	// Reachable is false if the member didn't answer. The fields below are then unset, up to Links.
	Reachable bool
	// HasDiverged is set if the member's data belongs to another cluster, or its state differs from this cluster's.
	HasDiverged bool
	// WrongCounts names the counters in the member's state that don't match its stored data. It is empty again once
	// the cluster has recomputed them.
	WrongCounts []string
	// LastIndex is the end of the member's log.
	LastIndex uint64
	// SinceLeaderContact is the time since the member last heard from a leader. It is negative if it never has.
	SinceLeaderContact time.Duration
	// ClockDifference is how far the member's clock is ahead of this node's.
	ClockDifference time.Duration
	// CertificateEnds, Safeguards and Rollback are unset if the member doesn't report them.
	CertificateEnds time.Time
	Safeguards      *core.Safeguards
	Rollback        *Rollback
	// HeartbeatTimeout and PreferredSites are the member's settings.
	HeartbeatTimeout time.Duration
	PreferredSites   []string
	// Gossip is nil if the member doesn't report it.
	Gossip *clusterpb.GossipState
	// Links says which other members this member can reach. It is nil if the member has not reported that recently.
	// Like Site, it may be known although the member is not Reachable.
	Links *clusterpb.LinkRow
	// HistoryOnlyHere is the history that no other member has, and HistoryToFetch what the member lacks of theirs.
	HistoryOnlyHere, HistoryToFetch history.Amount
	fitness.Health
}

// Members lists the members, and probes each for its status.
func (mgr *Manager) Members(ctx context.Context) ([]Member, error) {
	if fault := mgr.core.CheckHasCluster(); fault != nil {
		return nil, fault
	}
	servers := mgr.core.Members()
	// A person is waiting, and the connections to running members are open.
	ctx, cancel := context.WithTimeout(ctx, max(roundtrip.Reply, mgr.core.Options.HeartbeatTimeout))
	defer cancel()
	request := mgr.core.NewProbeRequest()
	request.Thorough = true
	answers := maps.Collect(mgr.core.MemberReplies(ctx, request))
	if own, isMember := mgr.core.FindMember(mgr.core.Options.ID); isMember {
		now := mgr.core.Clock.Steady()
		reply, err := mgr.ProbeSelf(ctx, request)
		if err != nil {
			return nil, err
		}
		answers[string(own.Address)] = peers.ProbeResult{Reply: reply, SentAt: now, RepliedAt: now}
	}

	leader := mgr.core.Leader.ID()
	observer := mgr.core.Observer()
	links := observer.Links
	list := make([]Member, len(servers))
	inventories := make([]*history.Inventory, len(servers))
	for i, m := range servers {
		id := string(m.ID)
		list[i] = Member{ID: id, Address: string(m.Address), Voter: m.Suffrage == raft.Voter, Leader: id == leader}
		list[i].Site = links[id].GetSite()
		list[i].Health = observer.Judge(id, answers[string(m.Address)].Reply)
		if links.HasReported(id) {
			list[i].Links = links[id]
		}
		inventories[i] = mgr.InventoryOf(id, answers[string(m.Address)].Reply)
		if probe, ok := answers[string(m.Address)]; ok {
			mgr.fillMemberFromProbe(&list[i], probe)
		}
	}
	for i, own := range inventories {
		list[i].HistoryOnlyHere, list[i].HistoryToFetch = own.Compare(slices.Concat(inventories[:i], inventories[i+1:]))
	}
	return list, nil
}

func (mgr *Manager) fillMemberFromProbe(m *Member, probe peers.ProbeResult) {
	reply := probe.Reply
	m.Reachable = true
	m.Replica = reply.Nonvoter
	m.HasDiverged = mgr.guard.MemberHasDiverged(reply)
	m.Healthy = m.Healthy && !m.HasDiverged // the member may not know it yet
	m.HTTPAddress = reply.HttpAddress
	m.Site = reply.Site
	m.Version = reply.Version
	m.LastIndex = reply.LastIndex
	m.SinceLeaderContact = time.Duration(reply.ContactMs) * time.Millisecond
	m.ClockDifference = probe.ClockOffset(mgr.core.Clock)
	m.WrongCounts = reply.Miscounted
	m.HeartbeatTimeout = time.Duration(reply.HeartbeatTimeoutMs) * time.Millisecond
	m.PreferredSites = reply.PreferredSites
	m.Gossip = reply.Gossip
	m.CertificateEnds = timeOrZero(reply.CertificateEndsMs)
	if s := reply.Safeguards; s != nil {
		m.Safeguards = &core.Safeguards{
			LastBackupAt:          timeOrZero(s.BackupMs),
			BackupEvery:           time.Duration(s.BackupEveryMs) * time.Millisecond,
			BackupFault:           s.BackupFault,
			CopiesEnabled:         s.Copies,
			LastCopyAt:            timeOrZero(s.CopyMs),
			CopyFault:             s.CopyFault,
			RecoveryFileWrittenAt: timeOrZero(s.RecoveryFileMs),
			RecoveryFileOutdated:  s.RecoveryFileOutdated,
			HasCAKey:              s.HasAuthority,
		}
	}
	if rollback := reply.Rollback; rollback != nil {
		m.Rollback = &Rollback{
			Version:   rollback.Version,
			Blocker:   upgrade.DisplayReason(rollback.ClosedBy),
			BlockedAt: timeOrZero(rollback.ClosedMs),
		}
	}
}

// Rollback says whether the cluster can go back to the version before its last upgrade.
type Rollback struct {
	Version string
	// Blocker says what made a rollback impossible, and BlockedAt when. Both are empty while a rollback is possible.
	Blocker   string
	BlockedAt time.Time
}

func timeOrZero(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
