package cluster

import (
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/licet/licet/backup"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// Backup writes a backup of a view, sealed with the cluster's key, and with the private half of that in it if withKey is set. It holds nothing up. Errors are *Error or w's own.
func (n *Node) Backup(w io.Writer, v *fsm.View, withKey bool) error {
	key, fault := n.signingKey(v)
	if fault != nil {
		return fault
	}
	return backup.Write(n.Pacer().Writer(w), v, signed.BackupHeader{
		Node: n.options.ID, Version: n.options.Version, Created: n.clock.wall().UTC().Truncate(time.Second),
	}, key, withKey)
}

// Restore says which backup may go where.
type Restore struct {
	// Into is the id of the cluster whose contents are replaced.
	Into string
	// From is the id of the cluster that wrote the backup; empty if it is the same.
	From string
	// Actor and RequestID are for the audit trail.
	Actor, RequestID string
}

// Restored is what came of a restoration.
type Restored struct {
	signed.BackupHeader
	// Now is the state after it.
	Now *fsm.View
}

// Restore has the contents of a backup follow on those of the cluster: see fsm.State.Succeed for what stays. This node must lead. It proposes the
// backup in parts, which change nothing, and then one command that makes the parts the state: so Raft decides a restoration like
// any other write, and no node ever shows one that was not decided. It returns once a majority has the command and it is applied here. On an error
// nothing has changed, unless it is OutcomeUnknown: asked again with the same request id, it is done once at most (rule E1).
// Errors are *Error or the reader's own.
func (n *Node) Restore(ctx context.Context, source io.Reader, r Restore) (*Restored, error) {
	if err := n.mustLead(); err != nil {
		return nil, err
	}
	if !n.restoring.TryLock() {
		return nil, errorf(Overloaded, "Another backup is being restored.")
	}
	defer n.restoring.Unlock()
	// What a replica can't read of a backup would stop it.
	if err := n.snapshotReadable(); err != nil {
		return nil, errorf(Unsupported, "Nothing was changed: %v.", err)
	}
	if fault := n.gate().refuseAll(); fault != nil {
		return nil, fault
	}
	present := n.replica.view.Load()
	if r.Into != present.ClusterID() {
		return nil, errorf(WrongCluster, "This is cluster %s, not %s; nothing was changed.", present.ClusterID(), r.Into)
	}
	b, err := backup.Read(source)
	switch {
	case errors.Is(err, backup.ErrDamaged), errors.Is(err, backup.ErrNewer), errors.Is(err, fsm.ErrSnapshotVersion):
		return nil, errorf(BackupInvalid, "Nothing was changed: %v.", err)
	case err != nil:
		return nil, err
	case b.Cluster != r.Into && b.Cluster != r.From:
		return nil, errorf(WrongCluster, "The backup is of cluster %s, and this is cluster %s; nothing was changed.", b.Cluster, r.Into)
	case r.From != "" && r.From != b.Cluster:
		return nil, errorf(WrongCluster, "The backup is of cluster %s, not of %s; nothing was changed.", b.Cluster, r.From)
	}
	if b.Cluster == r.Into {
		if err := b.Verify(present.SigningKeys()); err != nil {
			return nil, errorf(BackupInvalid, "Nothing was changed: %v.", err)
		}
	}
	return n.replace(ctx, b, r)
}

// takeSigningKey has the members keep the private key that a backup brings, if the cluster is to sign with it from now on: one that it
// knows already, it keeps as it is.
func (n *Node) takeSigningKey(ctx context.Context, b *backup.Backup, present *fsm.View) (ed25519.PublicKey, *Error) {
	if b.SigningKey == nil {
		return nil, nil
	}
	public := publicOf(b.SigningKey)
	for _, known := range slices.Concat(present.SigningKeys(), present.RetiredKeys()) {
		if public.Equal(known) {
			return nil, nil
		}
	}
	n.rotating.Lock()
	defer n.rotating.Unlock()
	_, _, fault := n.shareSigningKey(ctx, b.SigningKey)
	return public, fault
}

// mustLead refuses what only the leader can do.
func (n *Node) mustLead() *Error {
	if n.leadsTerm.Load() != 0 {
		return nil
	}
	return errorf(LeaderOnly, "Node %s does not lead; the leader is %q.", n.options.ID, n.leader.leaderID())
}

// replace stages a backup, and has it become the state.
func (n *Node) replace(ctx context.Context, b *backup.Backup, r Restore) (*Restored, error) {
	term, present := n.leadsTerm.Load(), n.replica.view.Load()
	done, fault := n.restoredBefore(present, b, r)
	if done != nil || fault != nil {
		return done, asError(fault)
	}
	takes, fault := n.takeSigningKey(ctx, b, present)
	if fault != nil {
		return nil, fault
	}
	// The state machine decides, but what it would refuse need not go to all nodes before.
	err := b.State.View().Fork().Succeed(present, fsm.Restoration{
		Index: present.Index(), Term: term, NowMs: n.clock.wall().UnixMilli(), Actor: r.Actor, RequestID: r.RequestID, SigningKey: takes,
	})
	if err != nil {
		return nil, errorf(BackupInvalid, "Nothing was changed: %v.", err)
	}
	n.log.Warn("restoring a backup", "cluster", b.Cluster, "index", b.Index, "digest", b.Digest, "written_by", b.Node, "actor", r.Actor, "request_id", r.RequestID)
	complete, err := b.State.Cut(func(part *fsmpb.StageRestoration) error { return asError(n.stage(ctx, term, part)) })
	if fault, ok := errors.AsType[*Error](err); ok {
		return nil, fault
	}
	if err != nil {
		return nil, errorf(BackupInvalid, "Nothing was changed: %v.", err)
	}
	b.State = nil // Three states need not be in memory at a time.
	complete.BackupSha256, complete.SigningKey = b.SHA256, takes
	now, fault := n.complete(term, complete, r)
	if fault != nil {
		return nil, fault
	}
	n.log.Warn("backup restored", "index", now.Index(), "digest", now.Digest())
	return &Restored{BackupHeader: b.BackupHeader, Now: now}, nil
}

// asError keeps a nil *Error from becoming an error.
func asError(fault *Error) error {
	if fault == nil {
		return nil
	}
	return fault
}

// restoredBefore answers a request that was carried out before; it returns nil if it was not (rule E1).
func (n *Node) restoredBefore(present *fsm.View, b *backup.Backup, r Restore) (*Restored, *Error) {
	asked, err := restoration(r, &fsmpb.CompleteRestoration{Cluster: b.Cluster, Index: b.Index, Digest: b.Digest, BackupSha256: b.SHA256})
	if err != nil {
		return nil, errorf(Unsupported, "%v", err)
	}
	o, err := present.DryRun(asked, n.clock.wall().UnixMilli())
	switch {
	case err != nil:
		return nil, errorf(Unsupported, "%v", err)
	case o.Repeated:
		return &Restored{BackupHeader: b.BackupHeader, Now: present}, nil
	case fsm.Code(o.Refusal.GetCode()) == fsm.IdempotencyMismatch:
		return nil, errorf(IdempotencyMismatch, "%s Nothing was changed.", fsm.Detail(o.Refusal))
	}
	return nil, nil
}

func restoration(r Restore, complete *fsmpb.CompleteRestoration) (*fsmpb.Command, error) {
	return fsm.NewCommand(r.Actor, r.RequestID, &fsmpb.Body{Kind: &fsmpb.Body_CompleteRestoration{CompleteRestoration: complete}})
}

// stage has the members keep a part of a backup. The next one waits for it, so that other writes get their turn.
func (n *Node) stage(ctx context.Context, term uint64, part *fsmpb.StageRestoration) *Error {
	if ctx.Err() != nil {
		return errorf(Timeout, "The request ended before the cluster was changed; nothing was.")
	}
	o, fault := n.proposeOwn(term, &fsmpb.Body{Kind: &fsmpb.Body_StageRestoration{StageRestoration: part}})
	switch {
	case fault != nil && (fault.code == notLeader || fault.code == OutcomeUnknown):
		return errorf(NoLeader, "Nothing was changed: this node lost its leadership before the others had the backup.")
	case fault != nil:
		return fault
	case o.Refusal != nil:
		return errorf(BackupInvalid, "Nothing was changed: part %d of the backup was refused: %s", part.Part, fsm.Detail(o.Refusal))
	}
	return nil
}

// complete has the staged parts become the state, which it returns.
func (n *Node) complete(term uint64, parts *fsmpb.CompleteRestoration, r Restore) (*fsm.View, *Error) {
	command, err := restoration(r, parts)
	if err != nil {
		return nil, errorf(Unsupported, "%v", err)
	}
	done, fault := n.commit(term, []*fsmpb.Command{command}, 0, nil)
	switch {
	case fault != nil && fault.code == notLeader:
		return nil, errorf(NoLeader, "Nothing was changed: this node lost its leadership.")
	case fault != nil && fault.code == OutcomeUnknown:
		return nil, errorf(OutcomeUnknown, "The backup may or may not have been restored: %s", fault.detail)
	case fault != nil:
		return nil, fault
	}
	switch refusal := done.outcomes[0].Refusal; fsm.Code(refusal.GetCode()) {
	case "":
		return done.view, nil
	case fsm.Superseded:
		return nil, errorf(NoLeader, "Nothing was changed: this node lost its leadership.")
	case fsm.StagingIncomplete:
		return nil, errorf(Timeout, "Nothing was changed: the backup was on its way for too long, and was dropped.")
	default:
		return nil, errorf(BackupInvalid, "Nothing was changed: %s", fsm.Detail(refusal))
	}
}
