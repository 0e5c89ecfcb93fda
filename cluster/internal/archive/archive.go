// Package archive keeps a node's audit trail, and writes and restores backups.
package archive

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/licet/licet/cluster/internal/core"
	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/history"
	"github.com/licet/licet/cluster/internal/keys"
	"github.com/licet/licet/cluster/internal/partitiongrace"
	"github.com/licet/licet/cluster/internal/raftstore"
	"github.com/licet/licet/cluster/internal/timekeeper"
	"github.com/licet/licet/cluster/internal/upgrade"
	"github.com/licet/licet/cluster/internal/writer"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditindex"
	"github.com/licet/licet/internal/backup"
)

// Archive is the part of a node that maintains the audit trail, and writes and restores backups. It is safe for
// concurrent use.
type Archive struct {
	core       *core.Core
	upgrade    *upgrade.Upgrade
	timekeeper *timekeeper.Timekeeper
	writer     *writer.Writer
	keys       *keys.Keys
	grace      *partitiongrace.Extender

	Trail     *history.Keeper
	others    otherMembers
	restoreMu sync.Mutex
}

// New returns an Archive. Call OpenTrail before anything else.
func New(
	core *core.Core,
	upgrade *upgrade.Upgrade,
	timekeeper *timekeeper.Timekeeper,
	writer *writer.Writer,
	keys *keys.Keys,
	grace *partitiongrace.Extender,
) *Archive {
	return &Archive{
		core: core, upgrade: upgrade, timekeeper: timekeeper, writer: writer, keys: keys, grace: grace,
		others: otherMembers{core: core},
	}
}

// OpenTrail opens the audit trail, and starts to write it.
func (a *Archive) OpenTrail() (err error) {
	o := a.core.Options
	a.Trail, err = history.Start(auditdir.Options{
		Dir:           auditdir.Directory(o.DataDir),
		Node:          o.ID,
		MaxFileBytes:  o.TrailFileBytes,
		MaxTotalBytes: o.TrailTotalBytes,
		ErasureKey:    a.keys.SigningKeyOrNil,
		OnDeleted: func(upTo uint64) {
			a.core.Log.Warn("deleted the oldest audit entries because the audit trail reached its size limit; "+
				"raise audit.total_bytes to keep more", "up_to_row", upTo, "total_bytes", o.TrailTotalBytes)
		},
	}, a.core.Log.Named("trail"), a.core.Fail, a.signCheckpoint)
	return err
}

// MaintainTrail runs the maintenance of the audit trail until the node stops.
func (a *Archive) MaintainTrail() { a.Trail.Maintain(a.core.Ctx, a.historyNode()) }

func (a *Archive) historyNode() history.Node {
	return history.Node{
		Log:                 a.core.Log,
		View:                a.core.View,
		Pacer:               a.core.Pacer(),
		EraseRaftDataBefore: a.eraseRaftDataBefore,
		Stopping:            a.core.Stopping.Load,
	}
}

const daysPerYear = 365

// TrailRetention says how far back this node's audit trail goes, and how far it should.
type TrailRetention struct {
	auditindex.Retention
	// Wanted is retention_days, or a year if there is no age limit.
	Wanted time.Duration
}

// Retention returns how far back the audit trail goes, or nil while the node starts.
func (a *Archive) Retention() *TrailRetention {
	measured := a.Trail.Retention()
	if measured == nil {
		return nil
	}
	days := a.core.View().Settings().RetentionDays
	if days == 0 || days == base.ForEver {
		days = daysPerYear
	}
	return &TrailRetention{*measured, time.Duration(days) * 24 * time.Hour}
}

// signCheckpoint signs a checkpoint: the number and the chain hash of an audit entry, which can later prove that the
// entries up to that one are unchanged. It returns "" if the node has no cluster or no signing key yet.
func (a *Archive) signCheckpoint(end history.Checkpoint) (string, error) {
	cluster := a.core.Identity.ClusterID()
	key := a.keys.SigningKeyOrNil(a.core.View())
	if cluster == "" || key == nil {
		return "", nil
	}
	c := &signed.Checkpoint{
		Cluster: cluster,
		Node:    a.core.Options.ID,
		Issued:  a.core.Clock.Wall().UTC().Truncate(time.Second),
		Index:   end.Index,
		Row:     end.Entry,
		Chain:   hex.EncodeToString(end.Chain[:]),
		Cut:     end.DeletedUpToHere,
		Kept:    hex.EncodeToString(end.KeptEntriesHash),
	}
	return c.Sign(key)
}

// eraseRaftDataBefore replaces all log entries and snapshots before index with a new snapshot. Raft's files would
// otherwise still contain the personal data that has been erased from the state.
func (a *Archive) eraseRaftDataBefore(index uint64) error {
	snapshots, err := a.core.Snapshots.List()
	if err != nil {
		return err
	}
	if len(snapshots) == 0 || snapshots[0].Index < index { // the newest comes first
		if err := a.core.Raft.Snapshot().Error(); err != nil {
			return err
		}
	}
	var removeErr error
	for _, snapshot := range snapshots {
		if snapshot.Index < index {
			path := filepath.Join(a.core.Options.DataDir, raftstore.SnapshotDir, snapshot.ID)
			removeErr = errors.Join(removeErr, os.RemoveAll(path))
		}
	}
	firstIndex, indexErr := a.core.Logs.FirstIndex()
	if err := cmp.Or(removeErr, indexErr); err != nil {
		return err
	}
	if firstIndex != 0 && firstIndex < index { // 0 means that the log is empty
		if err := a.core.Logs.DeleteRange(firstIndex, index-1); err != nil {
			return err
		}
	}
	return a.core.Store.Rewrite() // deleted entries stay in the database's file until it is rewritten
}

// Backup writes a backup of a view, signed with the cluster's key. If withKey is set, the backup
// includes the private key. It doesn't block other work. Errors are *failure.Error or come from w.
func (a *Archive) Backup(w io.Writer, v *fsm.View, withKey bool) error {
	key, fault := a.keys.SigningKey(v)
	if fault != nil {
		return fault
	}
	return backup.Write(a.core.Pacer().Writer(w), v, signed.BackupHeader{
		Node:    a.core.Options.ID,
		Version: a.core.Options.Version,
		Created: a.core.Clock.Wall().UTC().Truncate(time.Second),
	}, key, withKey)
}

// RestoreRequest holds the parameters for restoring a backup.
type RestoreRequest struct {
	// TargetCluster is the id of the cluster whose contents are replaced.
	TargetCluster string
	// SourceCluster is the id of the cluster that wrote the backup. Empty means the same as TargetCluster.
	SourceCluster string
	// Actor and RequestID are for the audit trail.
	Actor, RequestID string
	// AcceptOverlap allows the restore to free seats that an unreachable home node may be extending (rule S5).
	AcceptOverlap bool
	// UsersAsInBackup undoes the changes to named users (rule B3).
	UsersAsInBackup bool
	// History has what follows the backup's seal. If it is nil, that is read from the backup's source.
	History io.Reader
	// HistoryOnly takes only the history that the node lacks.
	HistoryOnly bool
	// DryRun only checks the backup, and finds the seats at risk.
	DryRun bool
}

// RestoreResult is the result of restoring a backup.
type RestoreResult struct {
	signed.BackupHeader
	// View is the state after the restore, or the unchanged state after a dry run.
	View *fsm.View
	// Risks lists the seats that the restore doesn't keep for their programs.
	Risks []leases.Risk
	// Changes lists what the restore adds, removes and changes. It is nil for a repeated request.
	Changes *fsmpb.RestoreChanges
	// Effects says who gets access back and who doesn't. It is nil for a repeated request.
	Effects *fsm.RestoreEffects
	// HistoryWarning says why the cluster doesn't have all of the backup's history, or not yet.
	HistoryWarning string
}

// Restore replaces the cluster's contents with a backup. fsm.State.TakeOverFrom says which data is kept. This node
// must be the leader.
//
// It stages the backup in parts, which change nothing, and then proposes one command that switches
// to them. So Raft commits a restore like any other write, and no node ever shows an uncommitted
// one. Restore returns once that command is committed and applied here.
//
// Errors are *failure.Error or come from source. After any error but OutcomeUnknown, nothing has changed. A
// retry with the same request id restores at most once (rule E1).
func (a *Archive) Restore(ctx context.Context, source io.Reader, request RestoreRequest) (*RestoreResult, error) {
	if err := a.core.CheckIsLeader(); err != nil {
		return nil, err
	}
	if !a.restoreMu.TryLock() {
		return nil, failure.Errorf(failure.Overloaded, "Another backup is being restored.")
	}
	defer a.restoreMu.Unlock()
	// During an upgrade, some members may run an older version. Such a member would stop if it couldn't read part of
	// the backup, so all must support this version's format and features.
	if err := a.upgrade.CheckSnapshotFormat(); err != nil {
		return nil, failure.Errorf(failure.Unsupported, "Nothing was changed: %v.", err)
	}
	if fault := a.upgrade.Gate().CheckAllFeatures(); fault != nil {
		return nil, fault
	}
	currentView := a.core.View()
	if request.TargetCluster != currentView.ClusterID() {
		return nil, failure.Errorf(failure.WrongCluster, "This is cluster %s, not %s; nothing was changed.",
			currentView.ClusterID(), request.TargetCluster)
	}
	b, err := readBackupToRestore(source, request, currentView)
	if err != nil {
		return nil, err
	}
	incoming, err := a.receiveHistory(cmp.Or(request.History, source))
	if err != nil {
		return nil, err
	}
	past := b.State.View().Past()
	result := &RestoreResult{BackupHeader: b.BackupHeader, View: a.core.View()}
	if !request.HistoryOnly {
		result, err = a.replaceState(ctx, b, request)
	}
	if err != nil || request.DryRun || incoming.IsEmpty {
		incoming.Discard()
		return result, err
	}
	result.HistoryWarning = a.importHistory(ctx, incoming, past)
	return result, nil
}

// readBackupToRestore reads a backup, and checks that it is intact and comes from the cluster that the request names.
func readBackupToRestore(source io.Reader, request RestoreRequest, currentView *fsm.View) (*backup.Backup, error) {
	b, err := backup.ReadState(source)
	switch {
	case errors.Is(err, backup.ErrDamaged), errors.Is(err, backup.ErrNewer), errors.Is(err, store.ErrSnapshotVersion):
		return nil, invalidBackup(err)
	case err != nil:
		return nil, err
	case b.Cluster != request.TargetCluster && b.Cluster != request.SourceCluster:
		return nil, failure.Errorf(failure.WrongCluster,
			"The backup is from cluster %s, but this is cluster %s. Nothing was changed.", b.Cluster,
			request.TargetCluster)
	case request.SourceCluster != "" && request.SourceCluster != b.Cluster:
		return nil, failure.Errorf(failure.WrongCluster,
			"The backup is from cluster %s, not from %s. Nothing was changed.", b.Cluster, request.SourceCluster)
	}
	// This cluster's keys can verify only the backups that it wrote itself.
	if b.Cluster == request.TargetCluster {
		if err := b.Verify(currentView.SigningKeys()); err != nil {
			return nil, invalidBackup(err)
		}
	}
	// A retired key must never sign again. The backup lists the current key as retired if the cluster was set up with
	// an old copy of signing.key, from before a key rotation.
	current := currentView.SigningKeys()[0]
	if slices.ContainsFunc(b.State.View().RetiredKeys(), func(k ed25519.PublicKey) bool { return k.Equal(current) }) {
		fault := failure.Errorf(failure.BackupInvalid,
			"Nothing was changed: this cluster signs with key %s, which was retired before the backup was written.",
			signed.KeyID(current))
		fault.Advice = "If you have a newer copy of signing.key, wipe the nodes and set them up with that copy. " +
			"Otherwise run `licet cluster signing-key rotate`, and restore again."
		return nil, fault
	}
	return b, nil
}

func invalidBackup(err error) *failure.Error {
	return failure.Errorf(failure.BackupInvalid, "Nothing was changed: %v.", err)
}

// replaceState stages a backup and then makes it the state.
func (a *Archive) replaceState(ctx context.Context, b *backup.Backup, request RestoreRequest) (*RestoreResult, error) {
	term := a.core.LeaderTerm.Load()
	currentView := a.core.View()
	if earlier, fault := a.findEarlierResult(currentView, b, request); earlier != nil || fault != nil {
		return earlier, failure.AsError(fault)
	}
	trial, fault := a.tryRestore(b, currentView, request, nil)
	if fault != nil {
		return nil, fault
	}
	effects := currentView.EffectsOfRestoring(b.State.View(), trial)
	keepsWithdrawals := trial.HasRule(rules.WithdrawalsOutlastRestores)
	if !keepsWithdrawals && undoesWithdrawals(effects, request) {
		fault := failure.Errorf(failure.Unsupported,
			"Nothing was changed: until the upgrade is finalised, this restore would bring back named users, "+
				"instances, customers or vendors that were blocked or removed since.")
		fault.Advice = refusals.HowToFinalise + " Then restore again."
		return nil, fault
	}
	risks, fault := a.checkRisks(ctx, currentView, trial, request)
	if fault != nil {
		return nil, fault
	}
	result := &RestoreResult{
		BackupHeader: b.BackupHeader, View: currentView, Risks: risks, Changes: currentView.ChangesOfRestoring(trial),
		Effects: effects,
	}
	if request.DryRun {
		return result, nil
	}
	signingKey, fault := a.keys.ImportBackupKey(ctx, b, currentView)
	if fault == nil && signingKey != nil {
		_, fault = a.tryRestore(b, currentView, request, signingKey)
	}
	if fault != nil {
		return nil, fault
	}
	a.core.Log.Warn("restoring a backup",
		"cluster", b.Cluster, "index", b.Index, "digest", b.Digest, "written_by", b.Node,
		"actor", request.Actor, "request_id", request.RequestID, "leases_at_risk", len(risks))
	completion, err := b.State.SplitForRestore(func(part *fsmpb.StageRestoration) error {
		return failure.AsError(a.stagePart(ctx, term, part))
	})
	if fault, fromStagePart := errors.AsType[*failure.Error](err); fromStagePart {
		return nil, fault
	}
	if err != nil {
		return nil, invalidBackup(err)
	}
	b.State = nil // Free this copy, because the current and the restored state must fit into memory too.
	completion.BackupSha256 = b.SHA256
	completion.SigningKey = signingKey
	completion.UsersAsInBackup = request.UsersAsInBackup && keepsWithdrawals // earlier rules do that anyway
	restoredView, fault := a.completeRestore(term, completion, request)
	if fault != nil {
		return nil, fault
	}
	a.core.Log.Warn("backup restored", "index", restoredView.Index(), "digest", restoredView.Digest())
	result.View = restoredView
	return result, nil
}

// undoesWithdrawals reports whether a restore lets back in anybody whom its request doesn't ask for (rule B1).
func undoesWithdrawals(e *fsm.RestoreEffects, request RestoreRequest) bool {
	readmits := len(e.Readmitted) > 0 && !request.UsersAsInBackup
	return !e.IsNews && (readmits || len(e.RevivedInstances) > 0 || len(e.RevivedOwners) > 0)
}

// tryRestore restores a backup into a throwaway copy. There is no point in replicating a backup that the state machine
// would reject.
func (a *Archive) tryRestore(
	b *backup.Backup, present *fsm.View, request RestoreRequest, key ed25519.PublicKey,
) (*fsm.View, *failure.Error) {
	trial := b.State.View().Fork()
	err := trial.TakeOverFrom(present, fsm.Restoration{
		Index: present.Index(), Term: present.Term(), NowMs: a.timekeeper.Wall().UnixMilli(), SigningKey: key,
		UsersAsInBackup: request.UsersAsInBackup,
	})
	if err != nil {
		return nil, invalidBackup(err)
	}
	return trial.View(), nil
}

// checkRisks returns the seats that a restore doesn't keep. It fails if an unreachable home node may be extending
// any of them, unless the request accepts that.
func (a *Archive) checkRisks(
	ctx context.Context, present, restored *fsm.View, request RestoreRequest,
) ([]leases.Risk, *failure.Error) {
	isolated := map[string]bool{}
	risks := present.RisksOfRestoring(restored.LeaseTables(), func(homeNode string) bool {
		if _, asked := isolated[homeNode]; !asked {
			isolated[homeNode] = !a.grace.IsReachable(ctx, homeNode)
		}
		return isolated[homeNode]
	})
	atIsolatedSite := func(risk leases.Risk) bool { return risk.Site != "" }
	if request.AcceptOverlap || !slices.ContainsFunc(risks, atIsolatedSite) {
		return risks, nil
	}
	fault := failure.Errorf(failure.SeatsAtRisk,
		"Nothing was changed: the restore would free seats that an unreachable site may be using.")
	fault.Risks = risks // the flag accepts all of them
	return nil, fault
}

// findEarlierResult returns the result if this request was already carried out, or else nil (rule E1). It finds out
// with a dry run of the restore's last command, because the state machine recognises a repeated request id.
func (a *Archive) findEarlierResult(
	currentView *fsm.View, b *backup.Backup, r RestoreRequest,
) (*RestoreResult, *failure.Error) {
	command, err := newRestoreCommand(r, &fsmpb.CompleteRestoration{
		Cluster:      b.Cluster,
		Index:        b.Index,
		Digest:       b.Digest,
		BackupSha256: b.SHA256,
	})
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	}
	outcome, err := currentView.DryRun(command, a.core.Clock.Wall().UnixMilli())
	switch {
	case err != nil:
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	case outcome.Repeated:
		return &RestoreResult{BackupHeader: b.BackupHeader, View: currentView}, nil
	case refusals.Code(outcome.Refusal.GetCode()) == refusals.IdempotencyMismatch:
		return nil, failure.Errorf(failure.IdempotencyMismatch, "%s Nothing was changed.",
			refusals.Detail(outcome.Refusal))
	}
	return nil, nil
}

func newRestoreCommand(r RestoreRequest, complete *fsmpb.CompleteRestoration) (*fsmpb.Command, error) {
	body := &fsmpb.Body{Kind: &fsmpb.Body_CompleteRestoration{CompleteRestoration: complete}}
	return fsm.NewCommand(r.Actor, r.RequestID, body)
}

// stagePart proposes one part of a backup and waits for it. Sending parts one at a time lets other
// writes get their turn.
func (a *Archive) stagePart(ctx context.Context, term uint64, part *fsmpb.StageRestoration) *failure.Error {
	if ctx.Err() != nil {
		return failure.Errorf(failure.Timeout,
			"The request timed out or was cancelled before the restore finished. Nothing was changed.")
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_StageRestoration{StageRestoration: part}}
	outcome, fault := a.writer.CommitLeaderCommand(term, body)
	switch {
	case fault != nil && (fault.Kind == failure.NotLeader || fault.Kind == failure.OutcomeUnknown):
		return failure.Errorf(failure.NoLeader,
			"Nothing was changed: this node lost leadership before the other nodes had received the backup.")
	case fault != nil:
		return fault
	case outcome.Refusal != nil:
		return failure.Errorf(failure.BackupInvalid, "Nothing was changed: part %d of the backup was rejected: %s",
			part.Part, refusals.Detail(outcome.Refusal))
	}
	return nil
}

// completeRestore proposes the switch to the staged parts, and returns the new state.
func (a *Archive) completeRestore(
	term uint64, completion *fsmpb.CompleteRestoration, r RestoreRequest,
) (*fsm.View, *failure.Error) {
	command, err := newRestoreCommand(r, completion)
	if err != nil {
		return nil, failure.Errorf(failure.Unsupported, "%v", err)
	}
	committed, fault := a.writer.Commit(term, []*fsmpb.Command{command}, nil)
	switch {
	case fault != nil && fault.Kind == failure.NotLeader:
		return nil, failure.Errorf(failure.NoLeader, "Nothing was changed: this node lost leadership.")
	case fault != nil && fault.Kind == failure.OutcomeUnknown:
		return nil, failure.Errorf(failure.OutcomeUnknown, "The backup may or may not have been restored: %s",
			fault.Detail)
	case fault != nil:
		return nil, fault
	}
	refusal := committed.Outcomes[0].Refusal
	switch refusals.Code(refusal.GetCode()) {
	case "":
		return committed.View, nil
	case refusals.Superseded:
		return nil, failure.Errorf(failure.NoLeader, "Nothing was changed: this node lost leadership.")
	case refusals.StagingIncomplete:
		return nil, failure.Errorf(failure.Timeout,
			"Nothing was changed: replicating the backup took too long, so the cluster discarded it.")
	default:
		return nil, failure.Errorf(failure.BackupInvalid, "Nothing was changed: %s", refusals.Detail(refusal))
	}
}
