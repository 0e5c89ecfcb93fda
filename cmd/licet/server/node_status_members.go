package server

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
)

// This file converts what package cluster knows about the cluster's members into the types of the API.

// unhealthyAfter is how long a healthy member can be without contact to the leader.
const unhealthyAfter = 2 * time.Second

// Members implements api.Node.
func (n Node) Members(ctx context.Context) (apiv1.MemberList, error) {
	members, err := n.Node.Members(ctx)
	if err != nil {
		return apiv1.MemberList{}, err
	}
	list := apiv1.MemberList{Members: []apiv1.Member{}}
	for _, m := range members {
		member := apiv1.Member{
			ID:         m.ID,
			Address:    m.Address,
			HTTP:       m.HTTPAddress,
			Site:       m.Site,
			Version:    m.Version,
			Voter:      m.Voter,
			Replica:    m.Replica,
			Leader:     m.Leader,
			Healthy:    isHealthyMember(m),
			Miscounted: strings.Join(m.WrongCounts, ", "),
		}
		if m.Leader {
			list.Leader = m.ID
		}
		if m.Reachable {
			contact := max(0, m.SinceLeaderContact.Milliseconds())
			offset := m.ClockDifference.Milliseconds()
			member.Index = &m.LastIndex
			member.LastContactMs = &contact
			member.ClockOffsetMs = &offset
		}
		addMaintenanceStatus(&member, m)
		list.Members = append(list.Members, member)
	}
	slices.SortFunc(list.Members, func(a, b apiv1.Member) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

// isHealthyMember reports whether a member responds, has the same state as the others, and is in contact with the
// leader.
func isHealthyMember(m cluster.Member) bool {
	if m.HealthyElsewhere {
		return true // only this node's link to the member is broken, and other nodes report it as healthy
	}
	recentContact := m.SinceLeaderContact >= 0 && m.SinceLeaderContact < unhealthyAfter // negative means never
	return m.Reachable && !m.HasDiverged && (m.Leader || recentContact)
}

// addMaintenanceStatus fills in what a member says about its certificates, backups, links, gossip and last upgrade.
func addMaintenanceStatus(member *apiv1.Member, m cluster.Member) {
	optional := func(t time.Time) *time.Time {
		if t.IsZero() {
			return nil
		}
		return &t
	}
	member.CertificateEnds = optional(m.CertificateEnds)
	if s := m.Safeguards; s != nil {
		member.Safeguards = &apiv1.Safeguards{
			Backup:               optional(s.LastBackupAt),
			BackupEverySeconds:   uint64(s.BackupEvery.Seconds()),
			BackupFault:          s.BackupFault,
			Copies:               s.CopiesEnabled,
			Copy:                 optional(s.LastCopyAt),
			CopyFault:            s.CopyFault,
			RecoveryFile:         optional(s.RecoveryFileWrittenAt),
			RecoveryFileOutdated: s.RecoveryFileOutdated,
			HasAuthority:         s.HasCAKey,
		}
	}
	if links := m.Links; links != nil {
		member.Links = &apiv1.MemberLinks{Reaches: links.Reaches, Unreachable: links.Unreachable}
	}
	if g := m.Gossip; g != nil {
		member.Gossip = &apiv1.MemberGossip{Address: g.Address, NoTCP: g.NoTcp, NoUDP: g.NoUdp}
	}
	if r := m.Rollback; r != nil {
		member.Rollback = &apiv1.Rollback{Version: r.Version, ClosedBy: r.Blocker, Closed: optional(r.BlockedAt)}
	}
}
