package cluster

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/raftstore"
)

// Vitals holds the values that an operator monitors in addition to Status.
type Vitals struct {
	// Leads is true once the node serves as the leader of its term.
	Leads bool
	// Voters and Nonvoters are how many members the node knows.
	Voters, Nonvoters int
	// Peers holds the other members' status from the leader's last probe. It is nil on a follower.
	Peers []Peer
	// ClockFault says why the node's clock is not trusted, or is nil. ClockLimit is the allowed
	// skew.
	ClockFault error
	ClockLimit time.Duration
	// Proposals, Forwards and Reads are queue lengths. Each is at most Status.QueueLimit.
	Proposals, Forwards, Reads int
	Snapshot                   SnapshotOnDisk
	Disk                       Disk
	// Store and StoreBytes are the statistics and size of raft.db.
	Store      bbolt.Stats
	StoreBytes int64
	// TrailLast is the last row of the audit trail in the node's files.
	TrailLast uint64
	// Reach is how far back the audit files go. It is nil while the node starts.
	Reach *Reach
	// CertificateEnds is the earliest expiry in the chain of the node's certificate.
	CertificateEnds time.Time
}

// Peer is a member's status at the leader's last probe.
type Peer struct {
	ID        string
	Reachable bool
	Voter     bool
	// Lag is how many entries the member's log is behind, and Offset how far its clock is ahead.
	// Both are zero if it is unreachable.
	Lag    uint64
	Offset time.Duration
}

// SnapshotOnDisk describes the newest snapshot. It is the zero value if there is none.
type SnapshotOnDisk struct {
	Index uint64
	Taken time.Time
	Bytes int64
}

// Vitals returns the node's vitals without contacting other nodes. Values that can't be read from
// the disk are zero. It is safe for concurrent use.
func (n *Node) Vitals() Vitals {
	v := Vitals{
		Leads: n.leadsTerm.Load() != 0, ClockLimit: n.options.MaxClockSkew,
		Proposals: n.waitingProposals(), Forwards: n.waitingForwards(), Reads: n.waitingReads(),
		Snapshot: n.newestSnapshot(), Store: n.store.Stats(), TrailLast: n.keeper.Last(), Reach: n.reach(),
		CertificateEnds: n.options.Certificates.NotAfter(),
	}
	v.Peers = n.seenPeers()
	if fault := n.clock.Suspect(); fault != nil {
		v.ClockFault = fault
	}
	for _, m := range n.members() {
		if m.Suffrage == raft.Voter {
			v.Voters++
		} else {
			v.Nonvoters++
		}
	}
	if disk, err := DiskOf(n.options.DataDir); err == nil {
		v.Disk = disk
	}
	if info, err := os.Stat(filepath.Join(n.options.DataDir, raftstore.File)); err == nil {
		v.StoreBytes = info.Size()
	}
	return v
}

func (n *Node) newestSnapshot() SnapshotOnDisk {
	list, err := n.snapshots.List()
	if err != nil || len(list) == 0 {
		return SnapshotOnDisk{}
	}
	newest := SnapshotOnDisk{Index: list[0].Index, Bytes: list[0].Size}
	// Raft names a snapshot TERM-INDEX-MILLISECONDS, with the time at which it was started.
	if i := strings.LastIndexByte(list[0].ID, '-'); i >= 0 {
		if ms, err := strconv.ParseInt(list[0].ID[i+1:], 10, 64); err == nil {
			newest.Taken = time.UnixMilli(ms)
		}
	}
	return newest
}

// seenPeers returns the other members' status from the leader's last probe, or nil on a follower.
func (n *Node) seenPeers() []Peer {
	if seen := n.seen.Load(); seen != nil {
		return *seen
	}
	return nil
}

// noteSeen stores the other members' status from the leader's latest probe.
func (n *Node) noteSeen(answers map[string]peers.Probed) {
	own := n.raft.LastIndex()
	var seen []Peer
	for _, m := range n.members() {
		if string(m.ID) == n.options.ID {
			continue
		}
		p := Peer{ID: string(m.ID), Voter: m.Suffrage == raft.Voter}
		if a, ok := answers[string(m.Address)]; ok {
			p.Reachable, p.Offset = true, a.Difference(n.clock)
			p.Lag = own - min(own, a.Reply.LastIndex)
		}
		seen = append(seen, p)
	}
	if before := n.seen.Swap(&seen); before != nil {
		n.tellPeers(*before, seen)
	} else {
		n.tellPeers(nil, seen)
	}
}

// tellPeers logs the members that have become unreachable, and those that are back.
func (n *Node) tellPeers(before, now []Peer) {
	gone := map[string]bool{}
	for _, p := range before {
		gone[p.ID] = !p.Reachable
	}
	for _, p := range now {
		switch {
		case !p.Reachable && !gone[p.ID]:
			n.log.Warn("a member is out of reach", "member", p.ID)
		case p.Reachable && gone[p.ID]:
			n.log.Info("a member answers again", "member", p.ID)
		}
	}
}

// tellLeader logs and counts a change of leader.
func (n *Node) tellLeader(id string, without time.Duration) {
	if id == "" {
		n.log.Warn("no leader is known, so that nothing can be written")
		return
	}
	n.log.Info("there is a leader", "leader", id, "without", without.Round(time.Millisecond))
	if n.metrics != nil {
		n.metrics.LeaderChanges.Inc()
	}
}
