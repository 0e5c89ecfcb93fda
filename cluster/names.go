package cluster

import (
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/failure"
)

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
