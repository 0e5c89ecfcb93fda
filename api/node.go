package api

import (
	"context"
	"crypto"
	"io"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/system/pace"
)

// Node is the API's view of the cluster node that it runs on. Its methods must be safe for
// concurrent use, and must return soon after their context ends.
//
// Errors that clients need to tell apart implement NodeError. A context error from ProposeFor means
// that the outcome is unknown (rule E2). The same holds for Restore and for changes of members,
// leader or keys. From other methods it means that nothing was done.
type Node interface {
	// ProposeFor sends a principal's command to the leader and returns its outcome (rule E3). The
	// leader checks the principal's rights again.
	ProposeFor(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error)
	// ProposePatiently is like ProposeFor, but a renewal may wait to be committed with others (rule K2).
	ProposePatiently(ctx context.Context, p roles.Principal, c *fsmpb.Command) (*fsmpb.Outcome, error)
	// HomeNodeName returns the name that identifies this node as the home node of leases (rule S1).
	HomeNodeName() string
	// IsHomeNodeReachable reports whether this node can reach the home node with the given name (rule S5).
	IsHomeNodeReachable(ctx context.Context, name string) bool
	// Extend answers a renewal that could not be committed, or returns nil if it may not (rule S2).
	Extend(renewal *fsmpb.Renew) *fsmpb.Outcome
	// MayResume reports whether this node may hand a lease back to its holder while isolated. The node must be
	// sure that it didn't give the lease up before its last restart (rule S7).
	MayResume(lease uint64) bool
	// GrantStandby answers a checkout while the node is isolated. The outcome is nil if the request's pools keep no
	// standby seats at this site (rule S10).
	GrantStandby(origin *fsmpb.Command, checkout *fsmpb.Checkout) (outcome *fsmpb.Outcome, handle string)
	// GrantedStandby returns the standby leases that this node has granted, but not yet reported.
	GrantedStandby() []uint64
	// ProposeBody proposes a command on the node's own behalf.
	ProposeBody(ctx context.Context, body *fsmpb.Body) error
	// View returns the state that this node has applied so far. It never blocks.
	View() *fsm.View
	// TokenSecret derives the secret for the API token that a request creates. Every node derives
	// the same secret, so it is never stored.
	TokenSecret(actor, requestID string) ([]byte, error)
	// DryRun returns the outcome that a command would have, without changing anything (rule K7).
	DryRun(ctx context.Context, c *fsmpb.Command) (*fsmpb.Outcome, error)
	// Read returns a view and, for a stale read, the age of its data.
	Read(ctx context.Context, r ReadConsistency) (*fsm.View, time.Duration, error)
	// Trail returns up to limit audit entries that follow entry number after. It reads them from the
	// view, or from the node's files if the view no longer holds them. It skips entries that this node
	// doesn't have.
	Trail(ctx context.Context, v *fsm.View, after uint64, limit int) ([]*trail.Write, error)
	// History waits until the audit files hold all entries of a view, and returns their directory.
	History(ctx context.Context, v *fsm.View) (string, error)
	// TrailIndex returns the index that lets a search skip blocks of audit entries.
	TrailIndex() *auditindex.Index
	// HourlyStats returns the hourly statistics on which usage reports are based. It may be nil.
	HourlyStats() *report.HourlyStats
	// Pacer returns the pacer that makes long jobs yield to the node's writes.
	Pacer() *pace.Pacer
	// SignLicenseKey signs a license key with the cluster's signing key.
	SignLicenseKey(ctx context.Context, k *signed.LicenseKey) (string, error)
	// SignBorrow signs a borrow token with the cluster's signing key (rule K4).
	SignBorrow(ctx context.Context, b *signed.Borrow) (string, error)
	// Sign calls sign with the signing key that is current in the view (rule C6).
	Sign(v *fsm.View, sign func(crypto.Signer) (string, error)) (string, error)
	// Handle derives the secret handle for one item of a request. Every node derives the same
	// handle, so it is never stored (rule K6).
	Handle(actor, requestID string, item int) (string, error)
	// Wall returns the time on the node's wall clock.
	Wall() time.Time
	// Status returns the node's own status. It never fails or blocks.
	Status(ctx context.Context) apiv1.NodeStatus
	// Ready returns nil if the node can serve requests, or else the reason why it can't.
	Ready() error
	// Members lists the members as the leader sees them, sorted by id.
	Members(ctx context.Context) (apiv1.MemberList, error)
	// Endpoints returns the URLs of the members' APIs without blocking, and a digest that changes with
	// them. "" stands for members whose URL is not known. The list is nil if it may be out of date.
	Endpoints() (urls []string, digest string)
	// RemoveMember removes a member for good. For this and the other cluster changes, the leader
	// checks the caller's rights again.
	RemoveMember(ctx context.Context, id string, who roles.Principal) error
	// ReplaceMember lets the next empty node that joins with this id take the member's place.
	ReplaceMember(ctx context.Context, id string, who roles.Principal) error
	// TransferLeadership moves leadership to the given voter, or to any voter if to is empty.
	TransferLeadership(ctx context.Context, to string, who roles.Principal) error
	// GossipKeys lists each member's gossip keys, sorted by member id.
	GossipKeys(ctx context.Context) (apiv1.GossipKeyList, error)
	// RotateGossipKey switches all members to a new gossip key. It is safe to repeat.
	RotateGossipKey(ctx context.Context, who roles.Principal) (apiv1.GossipKeyRotation, error)
	// SigningKeys lists the cluster's signing keys, and which members hold the current private key,
	// sorted by id.
	SigningKeys(ctx context.Context) (apiv1.SigningKeyList, error)
	// RotateSigningKey switches the cluster to a new signing key. The leader checks the principal's
	// rights. It is safe to repeat.
	RotateSigningKey(ctx context.Context, p roles.Principal, requestID string) (apiv1.SigningKeyRotation, error)
	// SignJoinToken creates a token that lets the node with this id join for a limited time.
	SignJoinToken(ctx context.Context, id string, ttl time.Duration) (token string, expires time.Time, err error)
	// Leave removes this node from the cluster.
	Leave(ctx context.Context, who roles.Principal) error
	// Backup writes a backup of a view. If withKey is set, it includes the private signing key.
	Backup(w io.Writer, v *fsm.View, withKey bool) error
	// Restore replaces the cluster's contents with a backup. into must be this cluster's id, and
	// from the id of the cluster that wrote the backup. An empty from means the same as into.
	Restore(ctx context.Context, backup io.Reader, into, from, actor, requestID string) (apiv1.Restored, error)
	// ID returns the node's id.
	ID() string
}

// ReadConsistency says how up to date a view must be.
type ReadConsistency struct {
	// Stale accepts the node's local state. Otherwise the read is linearizable.
	Stale bool
	// MinIndex makes the node wait until it has applied this log index.
	MinIndex uint64
}

// NodeError is a Node error that is shown to API clients, with a problem code and advice.
type NodeError = problems.NodeError
