package cluster

import (
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"github.com/licet/licet/cluster/internal/archive"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/term"
)

// Vitals holds the values that an operator monitors in addition to Status.
type Vitals struct {
	// IsLeader is true once the node serves as the leader of its term.
	IsLeader bool
	// Voters and Nonvoters are how many members the node knows.
	Voters, Nonvoters int
	// Peers holds the other members' status from the leader's last probe. It is nil on a follower.
	Peers []term.Peer
	// ClockFault says why the node's clock is not trusted, or is nil. ClockLimit is the allowed
	// skew.
	ClockFault error
	ClockLimit time.Duration
	// Each of these queue lengths is at most Status.QueueLimit.
	QueuedProposals, QueuedForwards, QueuedReads int
	Snapshot                                     core.SnapshotOnDisk
	Disk                                         Disk
	// Store and StoreBytes are the statistics and size of raft.db.
	Store      bbolt.Stats
	StoreBytes int64
	// LastAuditEntry is the last entry of the audit trail in the node's files.
	LastAuditEntry uint64
	// TrailRetention is how far back the audit files go. It is nil while the node starts.
	TrailRetention *archive.TrailRetention
	// CertificateEnds is the earliest expiry in the chain of the node's certificate.
	CertificateEnds time.Time
}

// Vitals returns the node's vitals without contacting other nodes. Values that can't be read from
// the disk are zero. It is safe for concurrent use.
func (n *Node) Vitals() Vitals {
	v := Vitals{
		IsLeader:        n.core.IsServingLeader(),
		ClockLimit:      n.core.Clock.Status().MaxSkew,
		QueuedProposals: n.writer.WaitingProposals(),
		QueuedForwards:  n.writer.WaitingForwards(),
		QueuedReads:     n.reader.QueueLength(),
		Snapshot:        n.core.NewestSnapshot(),
		Store:           n.core.Store.Stats(),
		LastAuditEntry:  n.archive.Trail.LastWrittenEntry(),
		TrailRetention:  n.archive.Retention(),
		CertificateEnds: n.core.Options.Certificates.NotAfter(),
		Peers:           n.term.PeerStatus(),
	}
	// Fault returns a pointer, and a nil pointer would become a non-nil error.
	if fault := n.core.Clock.Fault(); fault != nil {
		v.ClockFault = fault
	}
	for _, m := range n.core.Members() {
		if m.Suffrage == raft.Voter {
			v.Voters++
		} else {
			v.Nonvoters++
		}
	}
	if disk, err := core.DiskOf(n.core.Options.DataDir); err == nil {
		v.Disk = disk
	}
	if info, err := os.Stat(filepath.Join(n.core.Options.DataDir, raftstore.File)); err == nil {
		v.StoreBytes = info.Size()
	}
	return v
}
