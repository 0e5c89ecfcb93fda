package cluster

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/archive"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/feature"
	"github.com/licet/licet/cluster/internal/fitness"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// Types below internal that the tests name.
type (
	Code               = failure.Code
	SigningKeyRotation = keys.SigningKeyRotation
	RestoreResult      = archive.RestoreResult
)

// More codes of Error.
const (
	NoLeader            = failure.NoLeader
	ClockSkew           = failure.ClockSkew
	IndexTimeout        = failure.IndexTimeout
	MemberNotFound      = failure.MemberNotFound
	MemberRefused       = failure.MemberRefused
	GossipPlain         = failure.GossipPlain
	RotationIncomplete  = failure.RotationIncomplete
	Unsupported         = failure.Unsupported
	LeaderOnly          = failure.LeaderOnly
	WrongCluster        = failure.WrongCluster
	SeatsAtRisk         = failure.SeatsAtRisk
	IdempotencyMismatch = failure.IdempotencyMismatch
)

// Raft exposes the Raft instance, so that tests can write entries that no node would.
func (n *Node) Raft() *raft.Raft { return n.core.Raft }

// Entry returns an entry from the node's log.
func (n *Node) Entry(index uint64) (*raft.Log, error) {
	l := new(raft.Log)
	return l, n.core.Store.GetLog(index, l)
}

// Belongs returns the id of the cluster that the node is bound to.
func (n *Node) Belongs() string {
	cluster, _ := n.core.Identity.Cluster()
	return cluster
}

// FirstIndex returns the first index in the node's log.
func (n *Node) FirstIndex() (uint64, error) { return n.core.Store.FirstIndex() }

// Hold blocks the apply loop until release is called. The node stays leader, but completes no
// writes.
func (n *Node) Hold() (release func()) { return n.core.Replica.BlockApply() }

// HoldWriter keeps a leader from handing entries to Raft until release is called.
func (n *Node) HoldWriter() (release func()) { return n.writer.BlockCommits() }

// OwnHealth is what the node has measured about itself.
func (n *Node) OwnHealth() fitness.Health { return fitness.OfDelays(n.core.Meter.Delays()) }

// IsServing reports whether the node leads, and accepts writes.
func (n *Node) IsServing() bool { return n.core.IsServingLeader() }

// Move sends this node the request of a member that has moved to a new address.
func (n *Node) Move(id, address, cluster string) error {
	request := &clusterpb.JoinRequest{Node: id, Address: address, Cluster: cluster}
	if err := n.members.ChangeAddress(request); err != nil {
		return err
	}
	return nil
}

// Successor returns the id of the node that this leader would hand over to, or "" if Raft would
// choose.
func (n *Node) Successor() string {
	s, _ := n.members.Pilot.Successor()
	return string(s.ID)
}

// GossipSees returns the sorted ids of the nodes that gossip knows to be alive.
func (n *Node) GossipSees() []string { return n.core.Gossip.LiveNodeIDs() }

// GossipKey returns the key that the node encrypts gossip with.
func (n *Node) GossipKey() []byte { return n.keys.Keyring.Current().Primary }

// RotateGossipKeyAlone rotates only this node's key, as if the others had missed a rotation.
func (n *Node) RotateGossipKeyAlone() error {
	for range 3 {
		if _, err := n.keys.Keyring.Replace(gossip.NextRotationStep(n.keys.Keyring.Current()), true); err != nil {
			return err
		}
	}
	return nil
}

// CloseStore closes Raft's database, so that every later operation on it fails.
func (n *Node) CloseStore() error { return n.core.Store.Close() }

// RemoveSilent asks the leader to remove a member, as autopilot does for one that seems dead.
func (n *Node) RemoveSilent(id string) {
	_ = n.members.Pilot.RemoveIfSilent(raft.ServerID(id))
}

// Handed exposes AwaitTransfer, which waits for a leadership transfer.
func (n *Node) Handed(change raft.Future) error { return n.members.AwaitTransfer(change) }

// Announce makes the node pose as an older version until it restarts. It claims not to know the
// given command kinds and features, and to read snapshots only up to the given version.
func (n *Node) Announce(without []int32, names []string, snapshot uint32) {
	n.upgrade.Features.SetOwnAnnouncement(olderBuild(without, names, snapshot))
}

// VersionOf returns the version that the feature gate assumes for another node.
func (n *Node) VersionOf(id string) string { return n.upgrade.Features.Announcement(id).Version }

// olderBuild returns an announcement of everything but some command kinds and features.
func olderBuild(without []int32, names []string, snapshot uint32) feature.Announcement {
	a := feature.OwnAnnouncement("0.0.1-old")
	a.MaxSnapshotVersion = snapshot
	a.CommandKinds = slices.DeleteFunc(slices.Clone(a.CommandKinds), func(kind int32) bool {
		return slices.Contains(without, kind)
	})
	a.FeatureHashes = slices.DeleteFunc(a.FeatureHashes, func(hash uint32) bool {
		return slices.ContainsFunc(names, func(name string) bool { return feature.Hash(name) == hash })
	})
	return a
}

// AdoptRulesIfDue immediately runs the check that the leader does every second.
func (n *Node) AdoptRulesIfDue() error {
	term := n.core.LeaderTerm.Load()
	if term == 0 {
		return failure.Errorf(failure.NotLeader, "This node is not the leader.")
	}
	n.writer.FinaliseUpgradeIfDue(term, n.timekeeper.UpgradeReadyFor(n.core.ProbeMembers(n.core.Ctx)))
	return nil
}

// CountsRulesWait returns an error until this process has added to the wait for new rules.
func (n *Node) CountsRulesWait() error {
	if n.timekeeper.Stopwatches.Read().UpgradeReadyFor <= n.timekeeper.Stopwatches.BeforeRestart.UpgradeReadyFor {
		return failure.Errorf(failure.NotReady, "The stopwatch stands still.")
	}
	return nil
}

// CountsDoubt returns an error until the node counts how long a jump has been held back.
func (n *Node) CountsDoubt() error {
	if n.timekeeper.Stopwatches.Read().JumpHeld == 0 {
		return failure.Errorf(failure.NotReady, "The stopwatch stands still.")
	}
	return nil
}

// SavedRulesWait returns how much of the wait for new rules is saved in a data directory.
func SavedRulesWait(dir string) time.Duration {
	return timekeeper.OpenStopwatches(dir).Read().UpgradeReadyFor
}

// Hear makes the node believe that a member knows all command kinds except these.
func (n *Node) Hear(id string, without []int32) {
	a := olderBuild(without, nil, feature.BaselineSnapshotVersion)
	if err := n.upgrade.Features.Record(id, a, func(string) bool { return true }); err != nil {
		panic(err)
	}
}

// Seen returns the highest applied index that this node has seen from another.
func (n *Node) Seen(id string) uint64 {
	return n.guard.Progress.HighestSeen(id, n.core.AdmissionOf(id)).Index
}

// ConfirmationsNeeded returns how many voters this leader must ask before it gives a node a read
// index. agrees says whether that node is in the leader's term.
func (n *Node) ConfirmationsNeeded(asking string, agrees bool) int {
	missing, _ := n.reader.VotersToAsk(asking, agrees)
	return missing
}

// Confirm makes the leader check that there is no leader of a later term.
func (n *Node) Confirm(ctx context.Context, term uint64) error {
	if err := n.reader.ConfirmLeadership(ctx, term, "", 0); err != nil {
		return err
	}
	return nil
}

// SentBy and PrincipalProto convert principals to and from their form between nodes.
var (
	SentBy         = rights.PrincipalFromProto
	PrincipalProto = rights.PrincipalProto
)

// ShareSigningKey distributes a new signing key without adding it to the state, like a leader that
// dies in mid-rotation.
func (n *Node) ShareSigningKey(ctx context.Context, key ed25519.PrivateKey) error {
	if _, _, fault := n.keys.ShareSigningKey(ctx, key); fault != nil {
		return fault
	}
	return nil
}

// SigningKeys returns the ids of the node's private keys.
func (n *Node) SigningKeys() []string { return n.core.Identity.SigningKeys().IDs() }

// KnowsAll reports whether every voter has announced all of this build's features to the node.
func (n *Node) KnowsAll() bool { return n.upgrade.Gate() == nil }

// Bars reports whether this node knows that another was removed.
func (n *Node) Bars(node string) bool { return n.core.Identity.IsFormerMember(node) }

// Diverge changes an idle node's state, as a bug or faulty memory would.
func (n *Node) Diverge() { n.core.Replica.Diverge() }

// StartFromOwnSnapshot replaces the state of a quiet node by one that is restored from it.
func (n *Node) StartFromOwnSnapshot() error {
	var snapshot bytes.Buffer
	if err := n.core.View().Snapshot(&snapshot); err != nil {
		return err
	}
	return n.core.Replica.Restore(io.NopCloser(&snapshot))
}

// StartOverWithRules makes a leader replace the cluster's state with an empty one that has an earlier revision of the
// rules.
func (n *Node) StartOverWithRules(revision uint32) error {
	now := n.core.View()
	body := &fsmpb.Initialise{ClusterId: now.ClusterID(), SigningKey: now.SigningKeys()[0], Rules: revision}
	for _, key := range n.core.Options.VendorKeys {
		body.VendorKeys = append(body.VendorKeys, key)
	}
	command, err := fsm.NewCommand("", "", fsm.BodyOf(body))
	if err != nil {
		return err
	}
	entry, err := fsm.EncodeEntry(&fsmpb.Entry{
		Term: now.Term(), WallMs: now.Clock().WallMs, Commands: []*fsmpb.Command{command},
	})
	if err != nil {
		return err
	}

	state := fsm.New()
	if _, err := state.Apply(now.Index(), now.Term(), entry); err != nil {
		return err
	}
	var snapshot bytes.Buffer
	if err := state.View().Snapshot(&snapshot); err != nil {
		return err
	}
	meta := &raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Index: now.Index(), Size: int64(snapshot.Len())}
	return n.core.Raft.Restore(meta, &snapshot, 0)
}

// CommitUnchecked makes a leader commit a command, whatever rules its state has.
func (n *Node) CommitUnchecked(body *fsmpb.Body) (*fsmpb.Outcome, error) {
	command, err := fsm.NewCommand("operator", rand.Text(), body)
	if err != nil {
		return nil, err
	}
	applied, fault := n.writer.Commit(n.core.LeaderTerm.Load(), []*fsmpb.Command{command}, nil)
	if fault != nil {
		return nil, fault
	}
	return applied.Outcomes[0], nil
}

// Server returns the id and the address by which Raft knows this node.
func (n *Node) Server() (raft.ServerID, raft.ServerAddress) {
	return core.RaftIDAndAddress(n.core.Options.ID, n.core.Options.Advertise, n.core.Identity.Admission())
}
