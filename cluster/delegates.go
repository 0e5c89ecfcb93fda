package cluster

import (
	"context"
	"crypto"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/archive"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/homenode"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/reader"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
)

// Each method in this file passes its call to the part of the node that does the work. The part's own method
// documents the details, such as the errors.

// ID returns the node's id.
func (n *Node) ID() string { return n.core.Options.ID }

// SetMaxClockSkew changes how far this node's clock may differ from the others (rule D3). It is
// safe for concurrent use.
func (n *Node) SetMaxClockSkew(limit time.Duration) { n.core.Clock.SetMaxSkew(limit) }

// Pacer returns the pacer that makes long jobs yield to this node's writes.
func (n *Node) Pacer() *pace.Pacer { return n.core.Pacer() }

// SetPolicy replaces the policy.
func (n *Node) SetPolicy(p Policy) { n.core.SetPolicy(p) }

// View returns the state that this node has applied so far.
func (n *Node) View() *fsm.View { return n.core.View() }

// Wall returns the time that the node uses for dates.
func (n *Node) Wall() time.Time { return n.timekeeper.Wall() }

// Read returns an immutable view of the state that is as up to date as r requires.
func (n *Node) Read(ctx context.Context, r Consistency) (*fsm.View, time.Duration, error) {
	return n.reader.Read(ctx, r)
}

// HomeNodeName returns the name that identifies this node as a lease's home node, for fsmpb.Command (rule S1). A home
// node keeps its leases working through a network partition.
func (n *Node) HomeNodeName() string { return n.grace.HomeNodeName() }

// Extend answers a renewal that could not be committed, from this node's own state (rule S2).
func (n *Node) Extend(renewal *fsmpb.Renew) *fsmpb.Outcome { return n.standby.Extend(renewal) }

// Resumptions returns the part of the node that decides which program has a resumed lease (rule S7).
func (n *Node) Resumptions() *homenode.HomeNode { return n.grace.HomeNode }

// SpentStandby returns the standby leases of this node that it can't grant any more (rule S10).
func (n *Node) SpentStandby() []uint64 { return n.standby.SpentLeases() }

// GrantStandby answers a checkout with a standby seat while this node is isolated (rule S10).
func (n *Node) GrantStandby(origin *fsmpb.Command, checkout *fsmpb.Checkout) (outcome *fsmpb.Outcome, handle string) {
	return n.standby.Grant(origin, checkout)
}

// PartitionGrace returns the part of the node that knows which home nodes are reachable, and which are isolated.
func (n *Node) PartitionGrace() *partitiongrace.Extender { return n.grace }

// Propose is like ProposeFor, with the node itself as the principal.
func (n *Node) Propose(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return n.writer.Propose(ctx, c)
}

// ProposeFor sends a principal's command to the leader and returns its outcome.
func (n *Node) ProposeFor(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return n.writer.ProposeFor(ctx, p, c)
}

// ProposePatiently is like ProposeFor, but a renewal may wait up to a second to share a Raft log entry with other
// renewals.
func (n *Node) ProposePatiently(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error) {
	return n.writer.ProposePatiently(ctx, p, c)
}

// ProposeBody proposes a command on the node's own behalf.
func (n *Node) ProposeBody(ctx context.Context, body *fsmpb.Body) error {
	return n.writer.ProposeBody(ctx, body)
}

// GossipKeys asks all members which gossip keys they have.
func (n *Node) GossipKeys(ctx context.Context) ([]keys.MemberKeys, error) {
	return n.keys.GossipKeys(ctx)
}

// RotateGossipKey asks the leader to switch all members to a new gossip key and drop the old one.
func (n *Node) RotateGossipKey(ctx context.Context, principal roles.Principal) (keys.GossipKey, error) {
	return n.keys.RotateGossipKey(ctx, principal)
}

// RotateSigningKey asks the leader to switch the cluster to a new signing key.
func (n *Node) RotateSigningKey(
	ctx context.Context, p roles.Principal, requestID string,
) (keys.SigningKeyRotation, error) {
	return n.keys.RotateSigningKey(ctx, p, requestID)
}

// SigningKeyHolders asks all members which private signing keys they have, and sorts them by member id.
func (n *Node) SigningKeyHolders(ctx context.Context) ([]keys.SigningKeyHolder, error) {
	return n.keys.SigningKeyHolders(ctx)
}

// TokenSecret derives the secret for the API token that a request creates.
func (n *Node) TokenSecret(actor, requestID string) ([]byte, error) {
	return n.keys.DeriveTokenSecret(actor, requestID)
}

// SessionKey returns the key that encrypts the console's cookies. It is derived like a token's secret, so it is the
// same on every node. It can't equal a real token's secret, because no real actor has a space in their name.
func (n *Node) SessionKey() ([]byte, error) {
	return n.keys.DeriveTokenSecret("console sessions", "v1")
}

// Handle derives a handle, the secret that proves who holds a lease or ticket (rule K6). item distinguishes the
// checkouts of one request.
func (n *Node) Handle(actor, requestID string, item int) (string, error) {
	return n.keys.DeriveHandle(actor, requestID, item)
}

// Sign calls sign with the signing key that is current in v, so that the signature can be verified with the keys in
// the same view.
func (n *Node) Sign(v *fsm.View, sign func(crypto.Signer) (string, error)) (string, error) {
	return n.keys.Sign(v, sign)
}

// SignBorrow signs a borrow token with the cluster's key, which every member has (rule K4).
func (n *Node) SignBorrow(b *signed.Borrow) (string, error) { return n.keys.SignBorrow(b) }

// SignLicenseKey signs a license key with the cluster's key, which every member has.
func (n *Node) SignLicenseKey(k *signed.LicenseKey) (string, error) { return n.Sign(n.View(), k.Sign) }

// ReplaceMember lets an empty node join with the id of a current or former member, within the next 30 seconds.
func (n *Node) ReplaceMember(ctx context.Context, id string, principal roles.Principal) error {
	return n.members.AllowReplacement(ctx, id, principal)
}

// SignJoinToken returns a token that lets the node with this id join for a limited time.
func (n *Node) SignJoinToken(node string, lifetime time.Duration) (token string, expiry time.Time, err error) {
	return n.members.SignJoinToken(node, lifetime)
}

// Members lists the members, and probes each for its status.
func (n *Node) Members(ctx context.Context) ([]Member, error) { return n.members.Members(ctx) }

// RemoveMember asks the leader to remove a member.
func (n *Node) RemoveMember(ctx context.Context, id string, principal roles.Principal) error {
	return n.members.Remove(ctx, members.Removal{ID: id}, principal)
}

// RemoveMemberByForce is like RemoveMember, but the remaining voters need not be healthy, as long as they can commit.
func (n *Node) RemoveMemberByForce(ctx context.Context, id string, principal roles.Principal) error {
	return n.members.Remove(ctx, members.Removal{ID: id, Force: true}, principal)
}

// TransferLeadership hands leadership to a voter.
func (n *Node) TransferLeadership(ctx context.Context, id string, principal roles.Principal) error {
	return n.members.TransferLeadership(ctx, id, principal)
}

// Leave removes this node from the cluster, and marks its data directory so that it can't rejoin by mistake.
func (n *Node) Leave(ctx context.Context, principal roles.Principal) error {
	return n.members.Leave(ctx, principal)
}

// Backup writes a backup of a view, signed with the cluster's key.
func (n *Node) Backup(w io.Writer, v *fsm.View, withKey bool) error {
	return n.archive.Backup(w, v, withKey)
}

// BackupHistory returns the history that belongs into a backup of a view, or nil if the backup must have none.
func (n *Node) BackupHistory(ctx context.Context, v *fsm.View, closedOnly bool) (backup.History, error) {
	return n.archive.History(ctx, v, closedOnly)
}

// HistoryArrivals counts how often the node has got history from other nodes or a backup, since it started.
func (n *Node) HistoryArrivals() uint64 { return n.archive.Trail.Arrivals() }

// Restore replaces the cluster's contents with a backup.
func (n *Node) Restore(ctx context.Context, source io.Reader, r RestoreRequest) (*archive.RestoreResult, error) {
	return n.archive.Restore(ctx, source, r)
}

// Trail returns up to limit audit entries that follow entry number after.
func (n *Node) Trail(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*trail.Write, error) {
	return n.archive.Trail.Entries(ctx, v, after, limit)
}

// History waits until the audit files hold all entries of a view, and returns their directory.
func (n *Node) History(ctx context.Context, v *fsm.View) (string, error) {
	return n.archive.Trail.AwaitDir(ctx, v)
}

// TrailIndex returns the index that lets a search skip blocks of audit entries.
func (n *Node) TrailIndex() *auditindex.Index { return n.archive.Trail.SearchIndex() }

// HourlyStats returns the hourly statistics from which usage reports are computed.
func (n *Node) HourlyStats() *report.HourlyStats { return n.archive.Trail.HourlyStats() }

// Erased returns the Raft index of the last erasure of audit data that this node has completed on its disk, or 0.
func (n *Node) Erased() uint64 { return n.archive.Trail.LastErasureIndex() }

// Callers can't import the packages below internal, so they get these names from here. The
// definitions have the details.

// The codes of Error that other packages look for.
const (
	NotReady       = failure.NotReady
	OutcomeUnknown = failure.OutcomeUnknown
	BackupInvalid  = failure.BackupInvalid
	Forbidden      = failure.Forbidden
)

// Error describes why a request to a node failed.
type Error = failure.Error

// Clock is a node's source of time.
type Clock = clock.Source

// ClockStatus describes how a node's clock compares with those of the other nodes (rule D3).
type ClockStatus = clock.Status

// ErrNotMember is wrapped by the errors of a node that has left its cluster or was removed, both
// while it runs and at its next start.
var ErrNotMember = identity.ErrNotMember

// DirectoryOf reads a data directory's identity without locking it.
func DirectoryOf(dir string) (identity.Directory, error) { return identity.DirectoryOf(dir) }

// SigningKeyFile returns the path of the cluster's private signing keys in a data directory.
func SigningKeyFile(dir string) string { return identity.SigningKeyFile(dir) }

// TokenKeyIn returns the key for deriving token secrets, given the content of a SigningKeyFile.
func TokenKeyIn(signingKeys []byte) ([]byte, error) {
	keys, err := signingkey.Decode(signingKeys)
	if err != nil {
		return nil, err
	}
	return keys.TokenKey(), nil
}

// NewRefusals returns a logger for the connections that this node refuses on its port.
func NewRefusals(log hclog.Logger) *peers.Refusals { return peers.NewRefusals(log) }

// Disk is the size and free space of a file system, in bytes.
type Disk = core.Disk

// DiskOf returns the space on the file system that holds dir.
func DiskOf(dir string) (Disk, error) { return core.DiskOf(dir) }

// Store is a database for Raft's log and votes.
type Store = core.Store

// Gossip holds a node's gossip addresses, seeds and key.
type Gossip = core.Gossip

// DefaultCreateAfter is how long empty nodes wait to hear from an existing cluster before they create a new one.
const DefaultCreateAfter = core.DefaultCreateAfter

// Options configure a node.
type Options = core.Options

// Policy controls how members join, lead and are removed.
type Policy = core.Policy

// Safeguards describes a node's backups and recovery file.
type Safeguards = core.Safeguards

// Errors of Inspect and Recover.
var (
	ErrNoData = inspection.ErrNoData
	ErrInUse  = inspection.ErrInUse
)

// Inspection describes the data directory of a stopped node.
type Inspection = inspection.Inspection

// InspectedEntry is an entry of the log.
type InspectedEntry = inspection.Entry

// Consistency says how up to date a view must be.
type Consistency = reader.Consistency

// Member describes one node of the cluster, as this node sees it.
type Member = members.Member

// RestoreRequest holds the parameters for restoring a backup.
type RestoreRequest = archive.RestoreRequest

// RecoverAdvice is the next step when the quorum is lost for good.
const RecoverAdvice = failure.RecoverAdvice
