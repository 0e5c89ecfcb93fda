package core

import (
	"context"
	"crypto/ed25519"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/trace"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/clock"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/metrics"
	"github.com/licet/licet/transport"
)

// Store is a database for Raft's log and votes. See Options.OpenStore.
type Store = raftstore.Database

// Gossip holds a node's gossip addresses, seeds and key.
type Gossip = gossip.Options

// DefaultCreateAfter is the default of Options.CreateAfter. It is longer than the interval at which a cluster probes
// a missing node.
const DefaultCreateAfter = 3 * time.Second

// Options configure a node. All fields are required unless their comment says otherwise.
type Options struct {
	ID, Site, Version string
	DataDir           string
	// Advertise is the address at which other nodes reach this one. HTTPAdvertise is the URL of its API.
	Advertise, HTTPAdvertise string
	// Port is the shared TLS port, already listening. The node takes ownership and closes it.
	Port         *transport.Port
	Certificates *transport.Certificates
	// Dial opens connections to other nodes. If it is nil, TCP is used, with remembered addresses when DNS fails.
	Dial transport.Dial
	// Gossip configures peer discovery. If it is nil, the node only uses Peers.
	Gossip *Gossip
	// ExpectedNodes is the number of nodes that create a new cluster, or 0 if this node only joins.
	ExpectedNodes int
	Peers         []string // addresses of nodes
	// CreateAfter is how long empty nodes wait for a call from an existing cluster before they create a new one.
	// Only tests use another value than DefaultCreateAfter.
	CreateAfter time.Duration
	// VendorKeys are the keys of a new cluster's first vendor. There may be none.
	VendorKeys []ed25519.PublicKey

	HeartbeatTimeout, ElectionTimeout time.Duration
	SnapshotThreshold, TrailingLogs   uint64
	SnapshotInterval                  time.Duration

	// TrailFileBytes is the size of one audit file. TrailTotalBytes limits their total size.
	TrailFileBytes, TrailTotalBytes int64

	// QueueLimit limits the number of waiting writes, and separately of waiting reads.
	QueueLimit int
	// BatchCommands and BatchBytes limit the size of one Raft entry.
	BatchCommands, BatchBytes int
	RequestTimeout            time.Duration
	// MaxClockSkew is how far this node's clock may differ from the others (rule D3).
	MaxClockSkew time.Duration
	// Metrics receives the node's measurements. It may be nil.
	Metrics *metrics.Metrics
	// Tracer adds spans to writes that are already traced. It may be nil.
	Tracer trace.Tracer
	// OpenStore opens the database for Raft's log and votes, and the node closes it. If it is nil,
	// a bbolt file in DataDir is used.
	OpenStore func() (Store, error)
	// Clock is the source of time. If it is nil, the system clock is used.
	Clock clock.Source
	// FreeSpace returns the free bytes on a directory's disk. If it is nil, the file system is asked.
	FreeSpace func(dir string) (uint64, error)
	// Nonvoter makes the node a replica that never votes or creates a cluster.
	Nonvoter bool
	// JoinToken proves that an operator has allowed this node to join. It may be empty if the cluster requires none.
	JoinToken string
	// Policy is the initial policy. See SetPolicy.
	Policy Policy
	// DeliverNotification makes one attempt to deliver a notification, signed with the cluster's key, and returns the
	// result. The leader calls it for up to 16 receivers at a time. If it is nil, notifications are stored but not
	// sent.
	DeliverNotification func(context.Context, *notices.Letter, ed25519.PrivateKey) notices.Attempt
	// CertificateEnds returns when the first of the node's certificates expires, for notifications. Safeguards
	// returns the status of the node's backups and recovery file. Both may be nil.
	CertificateEnds func() time.Time
	Safeguards      func() Safeguards
	// SecretFiles keeps the secrets that the configuration names. It may be nil.
	SecretFiles SecretFiles
	// Log should give its sub-loggers independent levels, because a stopping node silences those of Raft and gossip.
	Log hclog.Logger
}

// SecretFiles are the files with the secrets that all nodes share.
type SecretFiles interface {
	// Replace overwrites secret files, and makes the node use the new secrets. Each key of files is the name of the
	// setting that holds the file's path.
	Replace(files map[string][]byte) error
	// Describe returns the CA certificates that the node trusts, in PEM, and any reason why Replace would not take
	// effect.
	Describe() (authorities []byte, obstacle error)
}

// Policy controls how members join, lead and are removed. It can change while the node runs. The
// leader's policy applies, so all nodes should have the same.
type Policy struct {
	// PreferredSites lists the sites that should host the leader, best first. Unlisted sites share
	// the last rank. If it is empty, leadership stays where it is.
	PreferredSites []string
	// Stabilisation is how long a non-voter must have been healthy before it is promoted.
	Stabilisation time.Duration
	// PreferredAfter delays a move of leadership to a better site. The voter there must have been
	// healthy this long, and the current leader must have led this long.
	PreferredAfter time.Duration
	// RemoveDeadAfter is how long a member must be silent before the leader removes it. 0 means never.
	RemoveDeadAfter time.Duration
	// MinVoters is the minimum number of voters that automatic removal leaves.
	MinVoters uint
	// RequireJoinToken makes joining nodes present a token as well as their certificate.
	RequireJoinToken bool
	// Rejoin makes this node rejoin as a new member if its directory is a copy or belonged to a former member. As
	// leader, it adds such nodes without an operator.
	Rejoin bool
}

// SetPolicy replaces the policy. It is safe for concurrent use.
func (c *Core) SetPolicy(p Policy) { c.Policy.Store(&p) }

// Safeguards describes how well a node is prepared for disaster recovery: its backups and its recovery file. A zero
// time means never.
type Safeguards struct {
	// BackupFault and CopyFault say why the last attempt failed.
	LastBackupAt time.Time
	BackupEvery  time.Duration
	BackupFault  string
	// CopiesEnabled is set if the node is configured to copy its backups off the machine.
	CopiesEnabled         bool
	LastCopyAt            time.Time
	CopyFault             string
	RecoveryFileWrittenAt time.Time
	RecoveryFileOutdated  bool
	HasCAKey              bool
}

// Safeguards returns the status of the node's backups and recovery file, for a probe reply. It may be nil.
func (c *Core) Safeguards() *clusterpb.Safeguards {
	if c.Options.Safeguards == nil {
		return nil
	}
	s := c.Options.Safeguards()
	return &clusterpb.Safeguards{
		BackupMs:             unixMilliOrZero(s.LastBackupAt),
		BackupEveryMs:        s.BackupEvery.Milliseconds(),
		BackupFault:          s.BackupFault,
		Copies:               s.CopiesEnabled,
		CopyMs:               unixMilliOrZero(s.LastCopyAt),
		CopyFault:            s.CopyFault,
		RecoveryFileMs:       unixMilliOrZero(s.RecoveryFileWrittenAt),
		RecoveryFileOutdated: s.RecoveryFileOutdated,
		HasAuthority:         s.HasCAKey,
	}
}

// CertificateExpiryMs returns when the first of the node's certificates expires, in Unix milliseconds, or 0 if that
// is unknown.
func (c *Core) CertificateExpiryMs() int64 {
	if c.Options.CertificateEnds == nil {
		return 0
	}
	return unixMilliOrZero(c.Options.CertificateEnds())
}

func unixMilliOrZero(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
