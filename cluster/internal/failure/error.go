// Package failure holds the errors of a node: their codes, and the advice that goes with each.
package failure

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
)

// Code says why a request to a node failed. Codes are stable.
type Code string

// The codes of Error.
const (
	// NoLeader means that no leader is known. Nothing was done.
	NoLeader Code = "no_leader"
	// Overloaded means that a queue is full. Nothing was done.
	Overloaded Code = "overloaded"
	// ClockSkew means that the leader's clock differs too much from the others (rule D3). Nothing was done.
	ClockSkew Code = "clock_skew"
	// NotReady means that the node can't answer yet.
	NotReady Code = "not_ready"
	// ShuttingDown means that the node is about to stop. Nothing was done.
	ShuttingDown Code = "shutting_down"
	// OutcomeUnknown means that the write may or may not have been committed (rule E2).
	OutcomeUnknown Code = "outcome_unknown"
	// IndexTimeout means that the node didn't apply the requested index in time.
	IndexTimeout Code = "index_timeout"
	// Timeout means that the caller's time ran out. Nothing was done.
	Timeout Code = "timeout"
	// MemberNotFound means that no member has the given id.
	MemberNotFound Code = "member_not_found"
	// MemberRefused means that a change of members or leadership is not possible now.
	MemberRefused Code = "member_refused"
	// GossipPlain means that gossip is not encrypted, so it has no key.
	GossipPlain Code = "gossip_plain"
	// RotationIncomplete means that too few nodes accepted a new gossip or signing key.
	RotationIncomplete Code = "rotation_incomplete"
	// SigningKeyLimitReached means that the cluster has the maximum number of signing keys. Nothing was done.
	SigningKeyLimitReached Code = "signing_key_limit_reached"
	// Unsupported means that not every node understands the command, or that the upgrade is not finalised.
	Unsupported Code = "unsupported"
	// LeaderOnly means that the request must be sent to the leader. Nothing was done.
	LeaderOnly Code = "leader_only"
	// WrongCluster means that a cluster id in a restore request doesn't match. Nothing was done.
	WrongCluster Code = "wrong_cluster"
	// BackupInvalid means that a backup is damaged, too new or not signed by this cluster. Nothing was done.
	BackupInvalid Code = "backup_invalid"
	// SeatsAtRisk means that a restore would free seats that an unreachable site may be using. Nothing was done.
	SeatsAtRisk Code = "seats_at_risk"
	// IdempotencyMismatch means that the request id was used for a different request. Nothing was done.
	IdempotencyMismatch Code = "idempotency_mismatch"
	// StorageFailed means that the node's disk failed. Nothing was done.
	StorageFailed Code = "storage_failed"
	// Forbidden means that the caller lacks the right. Nothing was done.
	Forbidden Code = "forbidden"

	// NotLeader never leaves the node, which handles it by trying again.
	NotLeader Code = "not_leader"
	// JoinRefused means that a node has no valid join token. Only that node sees this code.
	JoinRefused Code = "join_refused"
	// AdmissionOffered tells a joining node to ask again with the offered admission number.
	AdmissionOffered Code = "number_offered"
)

var defaultAdvice = map[Code]string{
	NoLeader: "Try again shortly, or use another node. " +
		"`licet status` shows which nodes can reach each other.",
	Overloaded:   "Try again shortly.",
	ClockSkew:    "Correct the clock of the node that is wrong, and check its time synchronisation (NTP).",
	NotReady:     "Try again shortly, or use another node.",
	ShuttingDown: "Try again on another node.",
	OutcomeUnknown: "Send the same request again with the same Idempotency-Key. " +
		"It will be carried out at most once.",
	IndexTimeout:   "This node is lagging behind. Try again, or use another node.",
	Timeout:        "Try again with a longer timeout.",
	MemberNotFound: "`licet cluster members` shows the members.",
	MemberRefused:  "`licet cluster members` shows the members and their state.",
	GossipPlain: "Generate a key with `licet cluster gossip-key create`, set gossip.key_file to it on " +
		"every node, and restart the nodes one at a time.",
	RotationIncomplete: "The cluster keeps working with its current keys. " +
		"Fix the problem and run the command again; it continues where it stopped.",
	SigningKeyLimitReached: "Retire the oldest key with `licet cluster signing-key retire`. " +
		"Documents signed with that key then become invalid.",
	JoinRefused: "Create a join token with `licet cluster join-token` on a member, and save it in the " +
		"file that cluster.join_token_file names.",
	Unsupported: "`licet cluster members` shows the nodes' versions. " + refusals.HowToFinalise,
	LeaderOnly: "Send the request to the leader, as `licet cluster restore` does. " +
		"`licet cluster members` shows which node is the leader.",
	WrongCluster: "Compare the cluster ids, which `licet cluster keys` and `licet cluster debug backup FILE` show. " +
		"To restore another cluster's backup, run `licet cluster restore` with both --into and --from.",
	BackupInvalid: "Inspect the file with `licet cluster debug backup FILE`. " +
		"Use a backup that is intact, is not from a newer version of licet, and is not signed with a retired key.",
	SeatsAtRisk: "Restore the backup once the site is reachable again; `licet status` shows when. " +
		"To accept that these seats can be in use twice, run `licet cluster restore` with --accept-overlap.",
	IdempotencyMismatch: "Send this request with a new Idempotency-Key.",
	Forbidden: "Ask an operator to create a token with this permission (`licet token create`). " +
		"`licet token self` shows what your token may do.",
	StorageFailed: "Check the node's disk. `df` shows whether it is full.",
}

// Error describes why a request to a node failed.
type Error struct {
	Kind   Code
	Detail string
	// Advice overrides the default advice for the code.
	Advice string
	// DataLost is set if a joining node has a current or former member's id, but not its data.
	DataLost bool
	// QuorumLost is set if the cluster can't elect a leader until it is recovered.
	QuorumLost bool
	// Risks is set for SeatsAtRisk.
	Risks []leases.Risk
	// Slowness is set if the node is too slow to serve. It is the cause that package fitness has found.
	Slowness string
	// site and isolatedFor are set if the node has known no leader for leaderwatch.IsolatedAfter.
	site        string
	isolatedFor time.Duration
}

// Errorf returns an Error whose text is a whole sentence for the caller.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Kind: code, Detail: fmt.Sprintf(format, args...)}
}

// Isolated returns the error of a node that has been isolated for too long to wait for an election.
func Isolated(site string, duration time.Duration) *Error {
	e := Errorf(NoLeader,
		"Site %s has had no leader for %s: either a network partition has isolated it, or the cluster has lost its "+
			"quorum.", site, duration.Truncate(time.Second))
	e.site = site
	e.isolatedFor = duration
	e.Advice = "Try again when the network is back, or connect to another site's network. " +
		"`licet status` shows which nodes can reach each other."
	return e
}

// LostQuorum returns the error of a node whose cluster has too few voters with data to elect a leader.
func LostQuorum(kind Code, detail string) *Error {
	return &Error{Kind: kind, Detail: detail, Advice: RecoverAdvice, QuorumLost: true}
}

// RecoverAdvice is the next step when the quorum is lost for good.
const RecoverAdvice = "Stop a node that still has its data, and run `licet cluster recover --config FILE` on it, " +
	"as described in docs/backup.md."

// Alone returns the site and the duration that were passed to Isolated. For any other error, both are zero.
func (e *Error) Alone() (site string, isolatedFor time.Duration) { return e.site, e.isolatedFor }

// SlowCause returns Slowness, for the API.
func (e *Error) SlowCause() string { return e.Slowness }

// Error returns a sentence that explains the failure, with the relevant numbers.
func (e *Error) Error() string { return e.Detail }

// Code returns the kind of the error.
func (e *Error) Code() string { return string(e.Kind) }

// Next tells the client what to do about the error.
func (e *Error) Next() string { return cmp.Or(e.Advice, defaultAdvice[e.Kind]) }

// RetryAfter returns how long to wait before a retry, or 0 if waiting doesn't help.
func (e *Error) RetryAfter() time.Duration {
	switch e.Kind {
	case NoLeader, Overloaded, NotReady, ShuttingDown, ClockSkew:
		return time.Second
	}
	return 0
}

// Proto converts the error to its form between nodes, and keeps nil as nil.
func (e *Error) Proto() *clusterpb.Fault {
	if e == nil {
		return nil
	}
	return &clusterpb.Fault{Code: string(e.Kind), Detail: e.Detail}
}

// FromProto is the reverse of Error.Proto. Only the code and the text are sent between nodes.
func FromProto(f *clusterpb.Fault) *Error {
	if f == nil {
		return nil
	}
	return &Error{Kind: Code(f.Code), Detail: f.Detail}
}

// FromRaft converts a Raft error. It distinguishes writes that certainly didn't happen from those
// with an unknown outcome.
func FromRaft(err error) *Error {
	if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		return Errorf(NotLeader, "This node is no longer the leader.")
	}
	return Errorf(OutcomeUnknown, "The outcome is not known: %v.", err)
}

// AsError converts an *Error to an error. A plain assignment would turn a nil pointer into an error that is not nil.
func AsError(fault *Error) error {
	if fault == nil {
		return nil
	}
	return fault
}
