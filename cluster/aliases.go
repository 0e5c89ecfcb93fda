package cluster

import (
	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster/internal/archive"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/members"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/reader"
)

// Callers can't import the packages below internal, so they get these names from here. The
// definitions have the details.

// Code says why a request to a node failed.
type Code = failure.Code

// The codes of Error.
const (
	NoLeader               = failure.NoLeader
	Overloaded             = failure.Overloaded
	ClockSkew              = failure.ClockSkew
	NotReady               = failure.NotReady
	ShuttingDown           = failure.ShuttingDown
	OutcomeUnknown         = failure.OutcomeUnknown
	IndexTimeout           = failure.IndexTimeout
	Timeout                = failure.Timeout
	MemberNotFound         = failure.MemberNotFound
	MemberRefused          = failure.MemberRefused
	GossipPlain            = failure.GossipPlain
	RotationIncomplete     = failure.RotationIncomplete
	SigningKeyLimitReached = failure.SigningKeyLimitReached
	Unsupported            = failure.Unsupported
	LeaderOnly             = failure.LeaderOnly
	WrongCluster           = failure.WrongCluster
	BackupInvalid          = failure.BackupInvalid
	IdempotencyMismatch    = failure.IdempotencyMismatch
	StorageFailed          = failure.StorageFailed
	Forbidden              = failure.Forbidden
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

// Directory says which node and cluster a data directory belongs to.
type Directory = identity.Directory

// DirectoryOf reads a data directory's identity without locking it.
func DirectoryOf(dir string) (Directory, error) { return identity.DirectoryOf(dir) }

// SigningKeyFile returns the path of the cluster's private signing keys in a data directory.
func SigningKeyFile(dir string) string { return identity.SigningKeyFile(dir) }

// Refusals logs the connections that this node refuses on its port.
type Refusals = peers.Refusals

// NewRefusals returns a Refusals that writes to log.
func NewRefusals(log hclog.Logger) *Refusals { return peers.NewRefusals(log) }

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

// SigningKeyRotation is the result of rotating the cluster's signing key.
type SigningKeyRotation = keys.SigningKeyRotation

// Member describes one node of the cluster, as this node sees it.
type Member = members.Member

// RestoreRequest holds the parameters for restoring a backup.
type RestoreRequest = archive.RestoreRequest

// RestoreResult is the result of restoring a backup.
type RestoreResult = archive.RestoreResult

// RecoverAdvice is the next step when the quorum is lost for good.
const RecoverAdvice = failure.RecoverAdvice
