package joining

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/guard"
	"github.com/licet/licet/cluster/internal/homenode"
	"github.com/licet/licet/cluster/internal/identity"
	"github.com/licet/licet/cluster/internal/inspection"
	"github.com/licet/licet/cluster/internal/peers"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/rights"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/internal/system/pace"
	"github.com/licet/licet/internal/system/roundtrip"
)

// A data directory is a "copy" if it was copied or moved from where the node last ran, and the "original" otherwise. A
// recovery (`licet cluster recover`) restarts a cluster from one node's log, and so loses any writes that only other
// nodes had. Its time, AtMs, identifies it.

// rejoinTimeout is how long a rejoining node looks for the others before it gives up.
const rejoinTimeout = 15 * time.Second

// Rejoin prepares a directory that must not vote as it is: a copy, or that of a former member. A copy may be older
// than its original, and the original may start again. So the cluster must first remove the member that both claim
// to be, and only then does Rejoin delete the log. The audit trail stays. If most voters are copies, they keep
// their logs instead (see resume.go).
func (j *Joiner) Rejoin() (err error) {
	o := j.core.Options
	directory, readErr := identity.DirectoryOf(o.DataDir)
	if readErr != nil || !directory.IsCopy && !directory.Left {
		return nil // Open reports any problem
	}
	log := inspectCopy(o)
	ownIdentity, err := identity.Lock(o.DataDir, o.ID)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, ownIdentity.Close()) }()
	isOtherVoter := func(m identity.Member) bool { return m.Voter && m.ID != o.ID }
	mayHaveOtherVoters := len(log.Members) == 0 || slices.ContainsFunc(log.Members, isOtherVoter)
	if !directory.Left && (directory.Cluster == "" || !mayHaveOtherVoters) {
		// There is no other voter to ask, so the copy simply takes the original's place.
		return ownIdentity.MarkAsOriginal()
	}
	resumed, err := j.resumeOrLeave(ownIdentity, log)
	if err != nil {
		return fmt.Errorf("node %s can't rejoin, and %s is unchanged: %w", o.ID, o.DataDir, err)
	}
	if resumed != nil {
		j.core.Log.Info("most voting nodes were moved; continuing with their existing data",
			"longest_log", resumed.LongestLogNode)
		j.guard.StartWaitingForLongestLog(resumed)
		return ownIdentity.MarkAsOriginal()
	}
	j.core.Log.Info("rejoining as a new member; the audit trail is kept", "copy", directory.IsCopy)
	if err := ownIdentity.MarkLeft(); err != nil {
		return err
	}
	return deleteFormerMemberFiles(o.DataDir)
}

// resumeOrLeave polls the other nodes until one of two things happens. If most voters turn out to be copies, this copy
// keeps its data, and the result says how to resume. If the cluster has a leader, that leader removes the member that
// this directory belongs to, and both results are nil.
func (j *Joiner) resumeOrLeave(
	own *identity.Identity, log *inspection.Inspection,
) (resumed *guard.Resumption, err error) {
	others := peers.New(j.core.Options.Certificates, j.core.Refusals, peers.AnyNodeAt, j.core.Clock.Steady)
	others.HeartbeatTimeout = j.core.Options.HeartbeatTimeout
	others.Dial = j.core.Options.Dial
	defer func() { err = errors.Join(err, others.Close()) }()
	memberAddresses := core.Addresses(core.WithoutAdmissions(log.Servers))
	addresses := j.core.WithoutOwnAddress(append(memberAddresses, j.core.Options.Peers...))
	// The number identifies this process to other copies. Its lowest bit is set, because 0 stands for an original.
	number := rand.Uint64() | 1 //nolint:gosec // G404: it is no secret
	waiting := &waitingCopy{identity: own, log: log, copyID: number, address: j.core.Options.Advertise}
	left, _ := own.HasLeft()
	mayResume := !left && len(log.Members) > 0
	if mayResume {
		// Let other copies compare their logs with this one.
		stop := waiting.serve(j.core.Options.Port)
		defer stop()
	}
	ctx, cancel := context.WithTimeout(j.core.Ctx, rejoinTimeout)
	defer cancel()
	var missing []string // the nodes that have not responded to the comparison
	var lastErr error
	for pace.Sleep(ctx, retryInterval) {
		leader, err := j.findLeader(others, own, &addresses)
		if err != nil {
			return nil, err
		}
		if mayResume {
			compareCtx, done := context.WithTimeout(j.core.Ctx, j.core.Timeout(roundtrip.Reply))
			answers := waiting.compareWithOthers(compareCtx, others, addresses)
			resumed, missing = waiting.decideResumption(answers)
			done()
		}
		if resumed != nil {
			return resumed, nil
		}
		if leader == nil {
			continue
		}
		lastErr = j.checkLogCanBeDeleted(own, log.LogEnd, leader)
		if lastErr == nil {
			lastErr = j.requestOwnRemoval(ctx, others, leader, own.Admission())
		}
		if lastErr == nil {
			return nil, nil // the cluster no longer has the old member
		}
		if errors.Is(lastErr, identity.ErrNotMember) {
			return nil, lastErr // trying again would not help
		}
	}
	return nil, cmp.Or(lastErr, noLeaderError(missing))
}

func noLeaderError(missing []string) error {
	if len(missing) == 0 {
		return errors.New("the other nodes have no leader; start them")
	}
	return fmt.Errorf("the other nodes have no leader, and there is no response from %s. "+
		"If most data directories were moved, start all voting nodes within %s, with cluster.rejoin set on each "+
		"moved node. If a voting node is permanently lost, run `licet cluster recover` on the node with the longest "+
		"log",
		strings.Join(missing, ", "), rejoinTimeout)
}

// findLeader returns the leader's probe reply, or nil. It adds the leader addresses that other
// nodes report to addresses.
func (j *Joiner) findLeader(
	others *peers.Pool, own *identity.Identity, addresses *[]string,
) (leader *clusterpb.ProbeReply, err error) {
	cluster := own.ClusterID()
	latestRecoveryMs := own.Recovery().AtMs
	request := &clusterpb.ProbeRequest{Node: j.core.Options.ID, Admission: own.Admission()}
	for _, probe := range others.Probe(j.core.Ctx, *addresses, request) {
		switch r := probe.Reply; {
		case r.Cluster != cluster:
			// Ignore a node of another cluster.
		case r.Node == j.core.Options.ID:
			return nil, fmt.Errorf("the original node is still running at %s; stop it first", probe.Address)
		case r.Recovery.GetAtMs() < latestRecoveryMs && own.WasDroppedByRecovery(r.Node):
			// Ignore a node that was dropped from the cluster and has missed the latest recovery.
		case r.IsLeader():
			leader = r
			latestRecoveryMs = max(latestRecoveryMs, r.Recovery.GetAtMs())
		case r.LeaderAddress != "" && !slices.Contains(*addresses, r.LeaderAddress):
			*addresses = append(*addresses, r.LeaderAddress)
		}
	}
	return leader, nil
}

// checkLogCanBeDeleted returns an error if deleting this node's log, whose last position is end, could lose writes or
// lead to a second cluster.
//
// An elected leader has every acknowledged write. But if the cluster was recovered without this node, the node may have
// writes that the recovery lost. The leader reports where the log ended at its latest recovery, so the two logs can be
// compared only if that is the one recovery that this node has missed.
func (j *Joiner) checkLogCanBeDeleted(
	own *identity.Identity, end identity.LogPosition, leader *clusterpb.ProbeReply,
) error {
	const advice = "To keep this node's log, stop the cluster and run `licet cluster recover` here. To discard it"
	ours := own.Recovery()
	theirs := identity.RecoveryFromProto(leader.Recovery)
	isStillMember := leader.CallerIsMember() && leader.CallerAdmission == own.Admission()
	// The logs have forked if the cluster was recovered without this node.
	forked := theirs.AtMs > ours.AtMs && !isStillMember
	canCompareEnds := theirs.PreviousAtMs == ours.AtMs && theirs.End.Index != 0 && end != unreadableLogEnd
	switch {
	case forked && !canCompareEnds && end.Index != 0:
		return fmt.Errorf("the cluster was recovered from a log that can't be compared with this node's log, which "+
			"may contain additional writes. %s, %s: %w", advice, j.core.RejoinAdvice(), identity.ErrNotMember)
	case forked && end.Compare(theirs.End) > 0:
		return fmt.Errorf(
			"this node's log is ahead of the cluster's: it ends at %s, but the recovered log ended at %s. %s, %s: %w",
			end, theirs.End, advice, j.core.RejoinAdvice(), identity.ErrNotMember)
	case !forked && end.Compare(identity.LogPosition{Term: leader.LastTerm, Index: leader.LastIndex}) > 0:
		// That leader may be out of date, so this error doesn't wrap ErrNotMember, and the caller tries again.
		return fmt.Errorf(
			"this node's log is ahead of the cluster's: it ends at %s, but leader %s is in term %d at entry %d. "+
				"%s, %s", end, leader.Node, leader.LastTerm, leader.LastIndex, advice, j.core.RejoinAdvice())
	}
	if j.core.Options.ExpectedNodes == 1 {
		return errors.New("with cluster.expect set to 1, the node could create a second cluster; " +
			"set it to 3, and list the other nodes in cluster.peers")
	}
	return nil
}

// requestOwnRemoval asks the leader to remove the member that this directory belongs to.
func (j *Joiner) requestOwnRemoval(
	ctx context.Context, others *peers.Pool, leader *clusterpb.ProbeReply, admission uint64,
) error {
	switch {
	case !leader.CallerIsMember(): // the member has already been removed
		return nil
	case leader.CallerAdmission != admission:
		return fmt.Errorf("a node with another data directory has replaced this one, according to node %s: %w",
			leader.Node, identity.ErrNotMember)
	}
	remove := func(ctx context.Context, c clusterpb.NodeClient) (*clusterpb.Fault, error) {
		reply, err := c.Remove(ctx, &clusterpb.RemoveRequest{
			Node:      j.core.Options.ID,
			Principal: rights.PrincipalProto(j.core.OwnPrincipal()),
		})
		return reply.GetFault(), err
	}
	return failure.AsError(peers.CallLeader(ctx, others, peers.Peer{Address: leader.Address, ID: leader.Node}, remove))
}

// inspectCopy reads a copy's log. If that fails, the result has no members.
func inspectCopy(o core.Options) *inspection.Inspection {
	// A copy may lack the lock file, which an inspection needs and locking creates.
	if own, err := identity.Lock(o.DataDir, o.ID); err == nil {
		_ = own.Close() // the caller locks it again and reports any error
	}
	log, err := inspection.Read(o, 0)
	if err == nil {
		return log
	}
	if _, err := os.Stat(filepath.Join(o.DataDir, raftstore.File)); errors.Is(err, fs.ErrNotExist) {
		return new(inspection.Inspection)
	}
	return &inspection.Inspection{LogEnd: unreadableLogEnd}
}

// unreadableLogEnd stands for the end of a log that exists but can't be read.
var unreadableLogEnd = identity.LogPosition{Index: 1}

// deleteFormerMemberFiles deletes the log and the other files of the old membership. It deletes the identity last, so
// that an interrupted start repeats this step.
func deleteFormerMemberFiles(dataDir string) error {
	files := []string{
		raftstore.File, raftstore.SnapshotDir, guard.ProgressFile, timekeeper.StopwatchFile,
		homenode.File, identity.File,
	}
	for _, name := range files {
		if err := os.RemoveAll(filepath.Join(dataDir, name)); err != nil {
			return err
		}
	}
	return nil
}
