package server

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/internal/metrics"
)

// Status implements api.Node.
func (n Node) Status(context.Context) apiv1.NodeStatus {
	s := n.Node.Status()
	clock := s.View.Clock()
	status := apiv1.NodeStatus{
		ID: s.ID, Site: s.Site, Version: s.Version, Address: s.Address, HTTP: s.HTTPAddress, Started: s.Started.UTC(),
		Cluster: s.View.ClusterID(), Role: roleOf(s), Leader: s.Leader, LeaderHTTP: s.LeaderHTTP,
		Ready: s.Fault == nil,
		Consensus: apiv1.Consensus{
			Term:          s.Term,
			LastIndex:     s.LastIndex,
			CommitIndex:   s.CommitIndex,
			AppliedIndex:  s.View.Index(),
			SnapshotIndex: s.SnapshotIndex,
		},
		Queue: apiv1.Queue{Waiting: s.QueuedWrites, Limit: s.QueueLimit},
		State: apiv1.StateSummary{
			Index:        s.View.Index(),
			Term:         s.View.Term(),
			Digest:       s.View.Digest().String(),
			Clock:        clock.Wall(),
			LeaseClockMs: clock.LeaseMs(),
			Requests:     uint64(s.View.RequestCount()), //nolint:gosec // G115: a count or a length is not negative
		},
		Clock:        clockStatus(s.Clock),
		TimeAheadMs:  s.TimeAhead.Milliseconds(), // of the cluster's time, compared with this node's clock
		LostData:     s.DataLost,
		QuorumLost:   s.QuorumLost,
		Erased:       n.Erased(), // the index of the last erasure of personal data that is complete on this disk
		AloneSeconds: uint64(s.IsolatedFor.Seconds()),
		Riding:       n.gracePeriodSites(),
	}
	if setback := s.View.DataRollback(); setback != nil {
		// The cluster has gone back to an older copy of its data.
		status.SetBack = new(time.UnixMilli(setback.WallMs).UTC())
	}
	if s.Fault != nil {
		status.NotReady = s.Fault.Error()
	}
	if n.stranded != nil {
		status.Stranded = n.stranded.current()
	}
	n.addVitals(&status)
	if s.Role != cluster.Leader {
		status.Consensus.LastContactMs = new(s.SinceLeaderContact.Milliseconds())
	}
	return status
}

func (n Node) gracePeriodSites() *[]apiv1.RidingSite {
	sites, thisNodeIsIsolated := n.PartitionGrace().SitesInGracePeriod()
	if len(sites) == 0 {
		return nil
	}
	list := make([]apiv1.RidingSite, len(sites))
	for i, site := range sites {
		list[i] = apiv1.RidingSite{
			Site:    site.Site,
			Seats:   site.Seats,
			Leases:  site.Leases,
			Revoked: site.Revoked,
			Until:   time.UnixMilli(site.UntilMs).UTC(),
			Here:    thisNodeIsIsolated,
			Gone:    site.HomeNodesGone,
			Running: site.HasRunningHomeNode,
		}
	}
	return &list
}

func (n Node) addVitals(status *apiv1.NodeStatus) {
	vitals := n.Node.Vitals()
	if vitals.Disk.Size > 0 {
		status.Disk = &apiv1.DiskSpace{FreeBytes: vitals.Disk.Free, SizeBytes: vitals.Disk.Size}
	}
	// ReachDays is how much history the node expects to have room for, and WantedDays how much it should keep.
	if retention := vitals.TrailRetention; retention != nil {
		status.History = &apiv1.HistoryReach{
			ReachDays:  uint64(retention.ExpectedSpan.Hours() / 24),
			WantedDays: uint64(retention.Wanted.Hours() / 24),
			Since:      timeOrNil(retention.OldestEntryTime),
		}
	}
	status.CertificateEnds = new(vitals.CertificateEnds.UTC())
	status.HTTPCertificateEnds = timeOrNil(n.apiCertificateExpiry().UTC())
}

func timeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// clockStatus converts the result of comparing the nodes' clocks. It returns nil before the first comparison.
func clockStatus(s cluster.ClockStatus) *apiv1.ClockStatus {
	if s.Offsets == nil {
		return nil
	}
	worstNode, worstOffset := s.LargestOffset()
	c := &apiv1.ClockStatus{
		Believed: s.Fault == nil,
		LimitMs:  s.MaxSkew.Milliseconds(),
		AgeMs:    s.Age.Milliseconds(),
		Worst:    worstNode,
		WorstMs:  worstOffset.Milliseconds(),
	}
	if s.Fault != nil {
		c.Reason = s.Fault.Error()
	}
	return c
}

func roleOf(s cluster.Status) apiv1.Role {
	switch {
	case s.Role == cluster.Stopped:
		return apiv1.RoleStopping
	case s.LastIndex == 0: // the Raft log is still empty
		return apiv1.RoleStarting
	case s.Role == cluster.Leader:
		return apiv1.RoleLeader
	case s.Role == cluster.Candidate:
		return apiv1.RoleCandidate
	case !s.Voter:
		return apiv1.RoleNonvoter
	default:
		return apiv1.RoleFollower
	}
}

// Sampler returns the function that adds the API's sums over hosted customers to each Sample.
func (n Node) Sampler(handler *api.Handler) func() metrics.Sample {
	return func() metrics.Sample {
		sample := n.Sample()
		sum, listed := handler.RoutineCustomers()
		if sum == nil {
			return sample
		}

		sample.Routine = metrics.Routine{Listed: listed, Pools: sum.Pools}
		for _, x := range sum.Products {
			sample.Routine.Used += x.Used
			sample.Routine.Free += x.Free
			sample.Routine.Reserved += x.Reserved
			sample.Routine.Offered += x.Offered
			sample.Routine.Borrowed += x.Borrowed
		}
		return sample
	}
}

// Sample returns the node's own statistics, and those of the audit exporters, the backups and the API's certificate.
func (n Node) Sample() metrics.Sample {
	sample := n.Node.Sample()
	if buffer, isBuffered := n.logs.(*logBuffer); isBuffered {
		sample.DroppedLogLines = buffer.dropped.Load()
	}
	if b := n.backups; b != nil {
		sample.LastBackupAt = b.last.Load().Created
		sample.BackupInterval = b.config.Backup.Every
		sample.LastBackupCopyAt = b.copier.last.Load().CopiedAt
		sample.CopiesBackups = b.copier.settings.Load().IsCopied()
	}
	for target, auditExporter := range n.AuditCopiers {
		if sample.AuditCopies == nil {
			sample.AuditCopies = make(map[string]metrics.Copy)
		}
		sample.AuditCopies[target] = metrics.Copy(auditExporter.Progress())
	}
	if ends := n.apiCertificateExpiry(); !ends.IsZero() {
		sample.CertificateExpiries["http"] = ends
	}
	return sample
}

// apiCertificateExpiry returns zero if the API has no certificate.
func (n Node) apiCertificateExpiry() time.Time {
	if n.APICertificateNotAfter == nil {
		return time.Time{}
	}
	return n.APICertificateNotAfter()
}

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
			Healthy:    m.Healthy,
			Cause:      string(m.Cause),
			DelayMs:    m.Delay.Milliseconds(),
			Miscounted: strings.Join(m.WrongCounts, ", "),
		}
		if m.Leader {
			list.Leader = m.ID
		}
		if m.Reachable {
			member.Index = &m.LastIndex
			member.LastContactMs = new(max(0, m.SinceLeaderContact.Milliseconds()))
			member.ClockOffsetMs = new(m.ClockDifference.Milliseconds())
		}
		addLinks(&member, m)
		addMaintenanceStatus(&member, m)
		list.Members = append(list.Members, member)
	}
	slices.SortFunc(list.Members, func(a, b apiv1.Member) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

func addLinks(member *apiv1.Member, m cluster.Member) {
	member.HeartbeatTimeoutMs = m.HeartbeatTimeout.Milliseconds()
	if len(m.PreferredSites) > 0 {
		member.PreferredSites = &m.PreferredSites
	}
	row := m.Links
	if row == nil {
		return
	}
	roundTrips := map[string]int64{}
	for i, ms := range row.RoundTripsMs {
		if ms > 0 && i < len(row.Reaches) {
			roundTrips[row.Reaches[i]] = ms
		}
	}
	member.Links = &apiv1.MemberLinks{Reaches: row.Reaches, Unreachable: row.Unreachable, RoundTripsMs: roundTrips}
	member.Links.Unresolved = row.Unresolved
	member.Links.FailedConnections = row.FailedTrials
	if b := row.Backlog; b != nil && !m.Leader {
		member.Backlog = &apiv1.MemberBacklog{
			Entries: b.Entries, MeasuredMs: b.MeasuredMs, ReceivedBytes: b.ReceivedBytes, WrittenBytes: b.WrittenBytes,
		}
	}
}

func addMaintenanceStatus(member *apiv1.Member, m cluster.Member) {
	member.CertificateEnds = timeOrNil(m.CertificateEnds)
	if s := m.Safeguards; s != nil {
		member.Safeguards = &apiv1.Safeguards{
			Backup:               timeOrNil(s.LastBackupAt),
			BackupEverySeconds:   uint64(s.BackupEvery.Seconds()),
			BackupFault:          s.BackupFault,
			Copies:               s.CopiesEnabled,
			Copy:                 timeOrNil(s.LastCopyAt),
			CopyFault:            s.CopyFault,
			RecoveryFile:         timeOrNil(s.RecoveryFileWrittenAt),
			RecoveryFileOutdated: s.RecoveryFileOutdated,
			HasAuthority:         s.HasCAKey,
		}
	}
	amountOf := func(entries, hours uint64) *apiv1.HistoryAmount {
		if entries+hours == 0 {
			return nil
		}
		return &apiv1.HistoryAmount{Entries: entries, Hours: hours}
	}
	history := apiv1.MemberHistory{
		OnlyHere: amountOf(m.HistoryOnlyHere.Entries, m.HistoryOnlyHere.Hours),
		Fetching: amountOf(m.HistoryToFetch.Entries, m.HistoryToFetch.Hours),
	}
	if history != (apiv1.MemberHistory{}) {
		member.History = &history
	}
	if g := m.Gossip; g != nil {
		member.Gossip = &apiv1.MemberGossip{Address: g.Address, NoTCP: g.NoTcp, NoUDP: g.NoUdp}
	}
	if r := m.Rollback; r != nil {
		member.Rollback = &apiv1.Rollback{Version: r.Version, ClosedBy: r.Blocker, Closed: timeOrNil(r.BlockedAt)}
	}
}
