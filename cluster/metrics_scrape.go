package cluster

import (
	"time"

	"github.com/licet/licet/internal/metrics"
)

// Sample returns the node's current values for a metrics scrape. It is safe for concurrent use.
func (n *Node) Sample() metrics.Sample {
	s := n.Status()
	v := n.Vitals()
	sample := metrics.Sample{
		Version: s.Version, Ready: s.Fault == nil, Leads: v.Leads, LeaderKnown: s.Leader != "", Voter: s.Voter,
		ContactAge: s.Age, Voters: v.Voters, Nonvoters: v.Nonvoters, ClockBelieved: v.ClockFault == nil, ClockLimit: v.ClockLimit,
		Term: s.Term, LastIndex: s.LastIndex, CommitIndex: s.CommitIndex, Snapshot: metrics.Snapshot(v.Snapshot),
		Proposals: v.Proposals, Forwards: v.Forwards, Reads: v.Reads, QueueLimit: s.QueueLimit, TimeAhead: s.TimeAhead,
		DiskFree: v.Disk.Free, DiskSize: v.Disk.Size, TrailLast: v.TrailLast, View: s.View,
		Store: metrics.Store{
			FileBytes: v.StoreBytes, FreePages: v.Store.FreePageN, PendingPages: v.Store.PendingPageN,
			FreeBytes: v.Store.FreeAlloc, FreelistBytes: v.Store.FreelistInuse, OpenReads: v.Store.OpenTxN,
			Writes: v.Store.TxStats.GetWrite(), WriteTime: v.Store.TxStats.GetWriteTime(),
			SpillTime: v.Store.TxStats.GetSpillTime(), RebalanceTime: v.Store.TxStats.GetRebalanceTime(),
		},
		Certificates: map[string]time.Time{"node": v.CertificateEnds},
		GraceLeft:    map[string]time.Duration{},
	}
	if v.Reach != nil {
		sample.TrailReach = v.Reach.Expected
		sample.TrailWanted = v.Reach.Wanted
	}
	sites, _ := n.rideout.Riding()
	for _, x := range sites {
		sample.RidingSeats += x.Seats
		if x.FirstLossMs != 0 {
			sample.GraceLeft[x.Site] = max(0, time.UnixMilli(x.FirstLossMs).Sub(n.Wall()))
		}
	}
	for _, p := range v.Peers {
		sample.Peers = append(sample.Peers, metrics.Peer(p))
	}
	return sample
}
