package rotation

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/grpc/status"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/gossip"
	"github.com/licet/licet/cluster/internal/logfilter"
	"github.com/licet/licet/cluster/internal/signingkey"
	"github.com/licet/licet/fsm"
)

// stepTimeout limits one rotation step on one node, including its write to disk.
const stepTimeout = 2 * time.Second

// Leader runs key rotations on the leading node. Its methods must not run concurrently.
type Leader struct {
	ID  string
	Log hclog.Logger
	// LogFilter keeps a failure that recurs from filling the log.
	LogFilter *logfilter.Filter
	// Members lists all members, and Client connects to one.
	Members func() []raft.Server
	Client  func(address string) (clusterpb.NodeClient, error)
	// Keyring has the node's gossip keys. It is nil if gossip is not encrypted.
	Keyring *gossip.Keyring
	// SigningKeys returns the node's private keys, and SaveSigningKey adds one on disk.
	SigningKeys    func() signingkey.Set
	SaveSigningKey func(ed25519.PrivateKey, *fsm.View) error
}

// Error says why a rotation stopped. Code is one of package cluster's codes.
type Error struct{ Code, Detail string }

func (e *Error) Error() string { return e.Detail }

// The codes of this package's own errors. It also passes on the codes from other members.
const (
	Incomplete    = "rotation_incomplete"
	Unsupported   = "unsupported"
	StorageFailed = "storage_failed"
)

func errorf(code, format string, args ...any) *Error {
	return &Error{Code: code, Detail: fmt.Sprintf(format, args...)}
}

func fromFault(f *clusterpb.Fault) *Error {
	if f == nil {
		return nil
	}
	return &Error{Code: f.Code, Detail: f.Detail}
}

// checkQuorum refuses a key rotation unless a quorum has answered. others are the other members that have answered.
func (l Leader) checkQuorum(keyKind string, others []raft.Server) *Error {
	countVoters := func(list []raft.Server) (count int) {
		for _, m := range list {
			if m.Suffrage == raft.Voter {
				count++
			}
		}
		return count
	}
	reachableVoters := 1 + countVoters(others) // includes this node
	allVoters := countVoters(l.Members())
	if reachableVoters <= allVoters/2 {
		return errorf(Incomplete, "The %s key was not rotated: only %d of %d voting nodes are reachable.",
			keyKind, reachableVoters, allVoters)
	}
	return nil
}

type memberResult[T any] struct {
	member raft.Server
	reply  T
	err    error
}

func (a memberResult[T]) reason() string { return status.Convert(a.err).Message() }

// callMembers runs call on all other members in parallel, and waits at most stepTimeout.
func callMembers[T any](
	ctx context.Context, l Leader, call func(context.Context, clusterpb.NodeClient) (T, error),
) []memberResult[T] {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	members := slices.DeleteFunc(slices.Clone(l.Members()), func(m raft.Server) bool { return string(m.ID) == l.ID })
	results := make([]memberResult[T], len(members))
	var done sync.WaitGroup
	for i, m := range members {
		results[i].member = m
		done.Go(func() {
			client, err := l.Client(string(m.Address))
			if err == nil {
				results[i].reply, err = call(ctx, client)
			}
			results[i].err = err
		})
	}
	done.Wait()
	return results
}
