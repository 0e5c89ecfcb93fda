package server

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/system/pace"
)

const (
	// firstBackupDelay is how long a node runs before it writes a scheduled backup.
	firstBackupDelay   = time.Minute
	backupPollInterval = time.Second
	backupRetryDelay   = time.Hour
)

// backupScheduler writes a node's backups: at the configured interval, and after each restore or change of the
// signing keys. Its copier then copies each backup off the machine, if the configuration asks for that.
type backupScheduler struct {
	config config.Config
	log    hclog.Logger
	last   atomic.Pointer[lastBackup]
	copier *backupCopier
	// storedErasure is the index of the last erasure that the store has followed.
	storedErasure uint64
}

// lastBackup is the newest backup of this node, and the last failure if none has succeeded since.
type lastBackup struct {
	backup.Stored
	// closedFiles has the version of each file in the backup's store, by path.
	closedFiles map[string]string
	failure     error
	failedAt    time.Time
}

// newBackupScheduler returns a scheduler that continues from this node's newest backup on disk, if there is one.
func newBackupScheduler(c config.Config, log hclog.Logger) *backupScheduler {
	b := &backupScheduler{config: c, log: log, copier: newBackupCopier(c, log)}
	b.last.Store(new(lastBackup))
	identity, err := cluster.DirectoryOf(c.Node.DataDir)
	if err != nil {
		return b
	}
	newestFirst, _ := backup.List(c.BackupDir()) // the next backup reports what is wrong with the directory
	for _, stored := range newestFirst {
		if stored.Cluster == identity.Cluster && stored.Node == c.Node.ID {
			b.last.Store(&lastBackup{Stored: stored, closedFiles: closedFilesOf(stored)})
			break
		}
	}
	return b
}

func closedFilesOf(stored backup.Stored) map[string]string {
	versions := map[string]string{}
	paths, _ := stored.Store().Paths() // the next backup reports what is wrong with the directory
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			versions[path] = fmt.Sprint(info.Size(), "-", info.ModTime().UnixNano())
		}
	}
	return versions
}

// updateStore makes a store mirror the node's closed files.
func updateStore(ctx context.Context, node *cluster.Node, store backup.Store) error {
	history, err := node.BackupHistory(ctx, node.View(), true)
	if history == nil {
		return err
	}
	return store.Update(history.WhileRoomIn(store.Dir, freeSpace))
}

func freeSpace(dir string) (uint64, error) {
	disk, err := cluster.DiskOf(dir)
	return disk.Free, err
}

// start writes backups in the background. stop waits for one that is under way. Tests set a short initial delay, which
// also makes the polls more frequent.
func (b *backupScheduler) start(ctx context.Context, node *cluster.Node, initialDelay time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running, copying sync.WaitGroup
	b.copier.updateStore = func(store backup.Store) error { return updateStore(ctx, node, store) }
	running.Go(func() { b.run(ctx, node, initialDelay) })
	// Copying has its own goroutine, so that a hanging network share doesn't block the backups.
	copying.Go(func() {
		for pace.SleepUntilBeat(ctx, min(initialDelay, backupPollInterval)) {
			b.copier.copyIfDue(ctx, b.last.Load(), node.Wall)
		}
	})
	return func() {
		cancel()
		running.Wait()
		awaitCopies(&copying, b.log,
			"copying the backup did not finish before shutdown; it is repeated at the next start")
	}
}

// stateGeneration changes with each event that makes earlier backups outdated: a restore, and a new or retired
// signing key. Catching up from a snapshot counts too, because the node can't tell whether it has missed a restore.
type stateGeneration struct {
	// rebuiltAtIndex is the log index at which the node last rebuilt the state's derived counts. Loading a backup or a
	// snapshot always does that, so a new value is the sign of a possible restore.
	rebuiltAtIndex uint64
	// signingKeys has the public signing keys, concatenated.
	signingKeys string
	// historyArrivals rises when the node has got history that its backups lack.
	historyArrivals uint64
}

func (b *backupScheduler) run(ctx context.Context, node *cluster.Node, initialDelay time.Duration) {
	backedUp := stateGeneration{rebuiltAtIndex: node.View().CountedAt()}
	started := time.Now()
	for b.config.Backup.Every > 0 && pace.SleepUntilBeat(ctx, min(initialDelay, backupPollInterval)) {
		if node.CanServe() != nil {
			continue
		}
		view := node.View()
		now := node.Wall()
		last := *b.last.Load()
		keys := string(slices.Concat(view.SigningKeys()...))
		current := stateGeneration{view.CountedAt(), keys, node.HistoryArrivals()}
		// A restart needs no backup, although the node then sees its keys for the first time, and replays a part of its
		// log that the last backup already includes.
		backedUp.signingKeys = cmp.Or(backedUp.signingKeys, keys)
		if current.rebuiltAtIndex <= last.Index {
			backedUp.rebuiltAtIndex = current.rebuiltAtIndex
		}
		needed := b.isBackupDue(last, now, time.Since(started) >= initialDelay) || current != backedUp
		if needed && canSign(node, view) {
			backedUp = current
			b.backUp(ctx, node, view, now)
		}
		b.followErasure(ctx, node)
	}
}

func (b *backupScheduler) backUp(ctx context.Context, node *cluster.Node, view *fsm.View, now time.Time) {
	last := *b.last.Load()
	stored, err := b.writeBackup(ctx, node, view, last.Bytes)
	if stored.Path != "" {
		b.log.Info("backup written and checked", "file", stored.Path, "bytes", stored.Bytes)
		last = lastBackup{Stored: stored, closedFiles: closedFilesOf(stored)}
	}
	if err != nil && ctx.Err() == nil {
		b.log.Error("no complete backup was written", "dir", b.config.BackupDir(), "reason", err)
		last.failure = err
		last.failedAt = now
	}
	b.last.Store(&last)
}

// followErasure takes from the store what the node has erased from its own files.
func (b *backupScheduler) followErasure(ctx context.Context, node *cluster.Node) {
	erased, last := node.Erased(), *b.last.Load()
	if erased == b.storedErasure || last.Path == "" {
		return
	}
	b.storedErasure = erased
	if err := updateStore(ctx, node, last.Store()); err != nil && ctx.Err() == nil {
		b.log.Error("the history in the backups was not updated after an erasure", "reason", err)
		last.failure = err
		last.failedAt = node.Wall()
	}
	last.closedFiles = closedFilesOf(last.Stored)
	b.last.Store(&last)
}

// isBackupDue reports whether it is time to retry a failed backup, or to write the next scheduled one. It compares
// absolute differences, because a time in the future comes from a clock that was wrong and must not stop the backups.
func (b *backupScheduler) isBackupDue(last lastBackup, now time.Time, initialDelayOver bool) bool {
	if last.failure != nil {
		return now.Sub(last.failedAt).Abs() >= min(backupRetryDelay, b.config.Backup.Every)
	}
	return initialDelayOver && now.Sub(last.Created).Abs() >= b.config.Backup.Every
}

// canSign reports whether the node has the current signing key. A node that has missed a rotation lacks the key for a
// moment.
func canSign(node *cluster.Node, v *fsm.View) bool {
	_, err := node.Sign(v, func(crypto.Signer) (string, error) { return "", nil })
	return err == nil
}

// writeBackup writes and verifies a backup under a temporary name, then renames it and prunes older backups. If only
// the history has failed, it returns both a backup without it and the error.
func (b *backupScheduler) writeBackup(
	ctx context.Context, node *cluster.Node, v *fsm.View, expectedBytes int64,
) (backup.Stored, error) {
	dir := b.config.BackupDir()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return backup.Stored{}, err
	}
	if free, err := freeSpace(dir); err == nil && free < uint64(max(0, expectedBytes))+backup.MinFreeBytes {
		return backup.Stored{}, fmt.Errorf("the disk has only %d MiB free", free>>20)
	}
	// The name is fixed, so that crashes can't pile up half-written files.
	temporary := filepath.Join(dir, "."+v.ClusterID()+"-"+node.ID())
	defer func() { _ = os.Remove(temporary) }() // after the rename there is nothing to remove
	var historyErr error
	err := writeAndVerify(temporary, node, v, func(w io.Writer) error {
		var history backup.History
		history, historyErr = node.BackupHistory(ctx, v, false)
		if history != nil {
			store := backup.Store{Dir: dir, Cluster: v.ClusterID(), Node: node.ID()}
			historyErr = backup.WriteHistory(w, store.Absorb(history.WhileRoomIn(dir, freeSpace)))
		}
		return historyErr
	})
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return backup.Stored{}, err
	}
	stored, err := backup.Describe(temporary)
	stored.Path = filepath.Join(dir, backup.FileName(stored.BackupHeader))
	if err == nil {
		err = atomicfile.Rename(temporary, stored.Path)
	}
	if err != nil {
		return backup.Stored{}, err
	}
	if err := backup.Prune(dir, stored.SameWriter); err != nil {
		b.log.Warn("old backups were not deleted", "reason", err)
	}
	if historyErr != nil {
		return stored, fmt.Errorf("it lacks the history: %w", historyErr)
	}
	return stored, nil
}

// writeAndVerify leaves the history out if writeHistory fails, because the state matters more.
func writeAndVerify(path string, node *cluster.Node, v *fsm.View, writeHistory func(io.Writer) error) (err error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	backupErr := node.Backup(file, v, false) // without the private key
	stateBytes, err := file.Seek(0, io.SeekCurrent)
	if err := cmp.Or(backupErr, err); err != nil {
		return err
	}
	if writeHistory(file) != nil {
		err = file.Truncate(stateBytes)
	}
	if err := errors.Join(err, file.Sync()); err != nil {
		return err
	}
	return backup.Check(io.NewSectionReader(file, 0, math.MaxInt64), stateBytes, v.SigningKeys())
}

// safeguards reports the state of this node's backups and recovery file, for the cluster's health checks.
func (b *backupScheduler) safeguards() cluster.Safeguards {
	last := b.last.Load()
	s := cluster.Safeguards{
		LastBackupAt: last.Created,
		BackupEvery:  b.config.Backup.Every,
		HasCAKey:     b.config.TLS.CaKey != "",
	}
	if last.failure != nil {
		s.BackupFault = last.failure.Error()
	}
	if copied := b.copier.last.Load(); b.copier.settings.Load().IsCopied() {
		s.CopiesEnabled = true
		s.LastCopyAt = copied.CopiedAt
		s.CopyFault = copied.failure
	}
	s.RecoveryFileWrittenAt, s.RecoveryFileOutdated = recovery.LastWritten(b.config)
	return s
}
