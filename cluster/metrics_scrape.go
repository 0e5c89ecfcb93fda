package cluster

import (
	"time"

	"github.com/licet/licet/internal/metrics"
)

// Sample returns the node's current values for a metrics scrape. It is safe for concurrent use.
func (n *Node) Sample() metrics.Sample {
	status := n.Status()
	vitals := n.Vitals()
	sample := metrics.Sample{
		Version:      status.Version,
		Ready:        status.Fault == nil,
		IsLeader:     vitals.IsLeader,
		LeaderKnown:  status.Leader != "",
		Voter:        status.Voter,
		ContactAge:   status.SinceLeaderContact,
		Voters:       vitals.Voters,
		Nonvoters:    vitals.Nonvoters,
		ClockTrusted: vitals.ClockFault == nil,
		ClockLimit:   vitals.ClockLimit,
		Term:         status.Term,
		LastIndex:    status.LastIndex,
		CommitIndex:  status.CommitIndex,
		Snapshot:     metrics.Snapshot(vitals.Snapshot),
		Proposals:    vitals.QueuedProposals,
		Forwards:     vitals.QueuedForwards,
		Reads:        vitals.QueuedReads,
		QueueLimit:   status.QueueLimit,
		TimeAhead:    status.TimeAhead,
		DiskFree:     vitals.Disk.Free,
		DiskSize:     vitals.Disk.Size,
		AuditLastSeq: vitals.LastAuditEntry,
		View:         status.View,
		Store: metrics.Store{
			FileBytes:     vitals.StoreBytes,
			FreePages:     vitals.Store.FreePageN,
			PendingPages:  vitals.Store.PendingPageN,
			FreeBytes:     vitals.Store.FreeAlloc,
			FreelistBytes: vitals.Store.FreelistInuse,
			OpenReads:     vitals.Store.OpenTxN,
			Writes:        vitals.Store.TxStats.GetWrite(),
			WriteTime:     vitals.Store.TxStats.GetWriteTime(),
			SpillTime:     vitals.Store.TxStats.GetSpillTime(),
			RebalanceTime: vitals.Store.TxStats.GetRebalanceTime(),
		},
		CertificateExpiries: map[string]time.Time{"node": vitals.CertificateEnds},
		GraceLeft:           map[string]time.Duration{},
	}
	if vitals.TrailRetention != nil {
		sample.AuditCoverage = vitals.TrailRetention.ExpectedSpan
		sample.WantedAuditCoverage = vitals.TrailRetention.Wanted
	}
	sites, _ := n.grace.SitesInGracePeriod()
	for _, site := range sites {
		sample.IsolatedSeats += site.Seats
		if site.FirstLossMs != 0 {
			sample.GraceLeft[site.Site] = max(0, time.UnixMilli(site.FirstLossMs).Sub(n.Wall()))
		}
	}
	for _, p := range vitals.Peers {
		sample.Peers = append(sample.Peers, metrics.Peer(p))
	}
	return sample
}
