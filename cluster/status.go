package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/archive"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/transport"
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
	// Voter is false for a replica, a node that has not caught up yet, and a node without a cluster.
	Voter bool
	// Leader is the leader's id, and LeaderHTTP the URL of its API. Each is empty if unknown.
	Leader, LeaderHTTP string
	// Term is Raft's current term. The indexes are the last in the log, the last committed, and the last in a snapshot.
	Term, LastIndex, CommitIndex, SnapshotIndex uint64
	// SinceLeaderContact is the time since the node last heard from a leader.
	SinceLeaderContact time.Duration
	// IsolatedFor is how long the node has been without a leader, or 0 if that is less than ten seconds.
	IsolatedFor time.Duration
	// QueuedWrites is the number of queued writes, and QueueLimit the size of a queue.
	QueuedWrites, QueueLimit int
	// Clock describes how the node's clock compares with the others.
	Clock ClockStatus
	// TimeAhead is how far the cluster's time is ahead of this node's clock. It is negative while
	// the cluster holds back a clock jump (rule D3), and 0 if the time is right.
	TimeAhead time.Duration
	View      *fsm.View
	// Fault says why the node is not ready, or is nil.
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
		Clock:              n.core.Clock.Status(),
		DataLost:           n.guard.DataLossError() != nil,
		TimeAhead:          n.timekeeper.TimeAhead(),
		IsolatedFor:        n.grace.IsolatedFor(),
	}
	if fault, ok := errors.AsType[*failure.Error](s.Fault); ok {
		s.QuorumLost = fault.QuorumLost
	}
	s.LeaderHTTP = n.watch.URL(s.Leader)
	s.Voter = n.core.IsVoter()
	// Only the leader stamps entries, so a follower with a wrong clock can still serve.
	if s.Fault == nil && s.Role == Leader && s.Clock.Fault != nil {
		s.Fault = s.Clock.Fault
	}
	return s
}

// SurveyResult is one node's reply to Survey, or the error if it didn't reply.
type SurveyResult struct {
	Address string
	// Err is nil if the node replied. The fields below come from its reply.
	Err                          error
	Node, Version, HTTP, Cluster string
	// ExpectedNodes is how many nodes it takes to create a cluster.
	HasClusterData bool
	ExpectedNodes  int
	CallerIsMember bool
	IsLeader       bool
	// QuorumLost is set if the node knows that its cluster needs a recovery.
	QuorumLost bool
	// ClockDifference is how far the node's clock is ahead of this machine's.
	ClockDifference time.Duration
}

// Survey probes the nodes at addresses, and returns the results in the same order. It needs a node certificate but no
// running node, so it can check a setup before the start. It returns when all have answered or ctx ends.
func Survey(ctx context.Context, certificates *transport.Certificates, addresses []string) ([]SurveyResult, error) {
	pool := peers.New(certificates, peers.NewRefusals(hclog.NewNullLogger()), peers.AnyNodeAt, time.Now)
	list := make([]SurveyResult, len(addresses))
	var probes sync.WaitGroup
	for i, address := range addresses {
		probes.Go(func() {
			request := &clusterpb.ProbeRequest{Node: certificates.Identity().Name}
			result := pool.ProbeOne(ctx, peers.AnyNodeAt(address), request)
			if result.Err != nil {
				list[i] = SurveyResult{Address: address, Err: result.Err}
				return
			}
			// On a long link, the first probe's handshakes would look like a difference of the clocks.
			if again := pool.ProbeOne(ctx, peers.AnyNodeAt(address), request); again.Err == nil {
				result = again
			}
			r := result.Reply
			list[i] = SurveyResult{
				Address:         address,
				Node:            r.Node,
				Version:         r.Version,
				HTTP:            r.HttpAddress,
				Cluster:         r.Cluster,
				HasClusterData:  r.HasClusterData(),
				ExpectedNodes:   int(r.Expect),
				CallerIsMember:  r.CallerIsMember(),
				IsLeader:        r.IsLeader(),
				ClockDifference: result.ClockOffset(clock.System{}),
				QuorumLost:      r.QuorumLost != "",
			}
		})
	}
	probes.Wait()
	return list, pool.Close()
}

// Vitals holds the values that an operator monitors in addition to Status.
type Vitals struct {
	Disk Disk
	// ClockLimit is the allowed skew.
	ClockLimit time.Duration
	// TrailRetention is how far back the audit files go. It is nil while the node starts.
	TrailRetention *archive.TrailRetention
	// CertificateEnds is the earliest expiry in the chain of the node's certificate.
	CertificateEnds time.Time
}

// Vitals returns the node's vitals without contacting other nodes. Values that can't be read from
// the disk are zero. It is safe for concurrent use.
func (n *Node) Vitals() Vitals {
	v := Vitals{
		ClockLimit:      n.core.Clock.Status().MaxSkew,
		TrailRetention:  n.archive.Retention(),
		CertificateEnds: n.core.Options.Certificates.NotAfter(),
	}
	if disk, err := core.DiskOf(n.core.Options.DataDir); err == nil {
		v.Disk = disk
	}
	return v
}

// Sample returns the node's current values for a metrics scrape. It is safe for concurrent use.
func (n *Node) Sample() metrics.Sample {
	status := n.Status()
	vitals := n.Vitals()
	store := n.core.Store.Stats()
	sample := metrics.Sample{
		Version:      status.Version,
		Ready:        status.Fault == nil,
		IsLeader:     n.core.IsServingLeader(),
		LeaderKnown:  status.Leader != "",
		Voter:        status.Voter,
		ContactAge:   status.SinceLeaderContact,
		Peers:        n.term.PeerStatus(),
		ClockTrusted: status.Clock.Fault == nil,
		ClockLimit:   vitals.ClockLimit,
		Term:         status.Term,
		LastIndex:    status.LastIndex,
		CommitIndex:  status.CommitIndex,
		Snapshot:     n.core.NewestSnapshot(),
		Proposals:    n.writer.WaitingProposals(),
		Forwards:     n.writer.WaitingForwards(),
		Reads:        n.reader.QueueLength(),
		QueueLimit:   status.QueueLimit,
		TimeAhead:    status.TimeAhead,
		DiskFree:     vitals.Disk.Free,
		DiskSize:     vitals.Disk.Size,
		AuditLastSeq: n.archive.Trail.LastWrittenEntry(),
		View:         status.View,
		Store: metrics.Store{
			FreePages:     store.FreePageN,
			PendingPages:  store.PendingPageN,
			FreeBytes:     store.FreeAlloc,
			FreelistBytes: store.FreelistInuse,
			OpenReads:     store.OpenTxN,
			Writes:        store.TxStats.GetWrite(),
			WriteTime:     store.TxStats.GetWriteTime(),
			SpillTime:     store.TxStats.GetSpillTime(),
			RebalanceTime: store.TxStats.GetRebalanceTime(),
		},
		CertificateExpiries: map[string]time.Time{"node": vitals.CertificateEnds},
		GraceLeft:           map[string]time.Duration{},
	}
	for _, m := range n.core.Members() {
		if m.Suffrage == raft.Voter {
			sample.Voters++
		} else {
			sample.Nonvoters++
		}
	}
	if info, err := os.Stat(filepath.Join(n.core.Options.DataDir, raftstore.File)); err == nil {
		sample.Store.FileBytes = info.Size()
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
	return sample
}
