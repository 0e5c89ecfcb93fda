package server

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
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
	// minFreeBytes is the space that a backup must leave free, because the Raft log may be on the same disk.
	minFreeBytes = 256 << 20
)

// backupScheduler writes a node's backups: at the configured interval, and after each restore or change of the
// signing keys. Its copier then copies each backup off the machine, if the configuration asks for that.
type backupScheduler struct {
	config config.Config
	log    hclog.Logger
	last   atomic.Pointer[lastBackup]
	copier *backupCopier
}

// lastBackup is the newest backup of this node, and the last failure if none has succeeded since.
type lastBackup struct {
	backup.Stored
	failure  error
	failedAt time.Time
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
			b.last.Store(&lastBackup{Stored: stored})
			break
		}
	}
	return b
}

// start writes backups in the background. stop waits for one that is under way. Tests set a short initial delay, which
// also makes the polls more frequent.
func (b *backupScheduler) start(ctx context.Context, node *cluster.Node, initialDelay time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running, copying sync.WaitGroup
	running.Go(func() { b.run(ctx, node, initialDelay) })
	// Copying has its own goroutine, so that a hanging network share doesn't block the backups.
	copying.Go(func() {
		for pace.SleepUntilBeat(ctx, min(initialDelay, backupPollInterval)) {
			b.copier.copyIfDue(ctx, b.last.Load().Stored, node.Wall)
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
		current := stateGeneration{rebuiltAtIndex: view.CountedAt(), signingKeys: keys}
		// A restart needs no backup, although the node then sees its keys for the first time, and replays a part of its
		// log that the last backup already includes.
		backedUp.signingKeys = cmp.Or(backedUp.signingKeys, keys)
		if current.rebuiltAtIndex <= last.Index {
			backedUp.rebuiltAtIndex = current.rebuiltAtIndex
		}
		needed := b.isBackupDue(last, now, time.Since(started) >= initialDelay) || current != backedUp
		if !needed || !canSign(node, view) {
			continue
		}
		backedUp = current
		stored, err := b.writeBackup(node, view, last.Bytes)
		if err != nil {
			b.log.Error("no backup was written", "dir", b.config.BackupDir(), "reason", err)
			last.failure = err
			last.failedAt = now
		} else {
			b.log.Info("backup written and checked", "file", stored.Path, "bytes", stored.Bytes)
			last = lastBackup{Stored: stored}
		}
		b.last.Store(&last)
	}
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

// writeBackup writes and verifies a backup under a temporary name, then renames it and prunes older backups.
func (b *backupScheduler) writeBackup(
	node *cluster.Node, v *fsm.View, expectedBytes int64,
) (stored backup.Stored, err error) {
	dir := b.config.BackupDir()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return stored, err
	}
	neededBytes := uint64(max(0, expectedBytes)) + minFreeBytes
	if disk, err := cluster.DiskOf(dir); err == nil && disk.Free < neededBytes {
		return stored, fmt.Errorf("the disk has only %d MiB free", disk.Free>>20)
	}
	// The name is fixed, so that crashes can't pile up half-written files.
	temporary := filepath.Join(dir, "."+v.ClusterID()+"-"+node.ID())
	defer func() { _ = os.Remove(temporary) }() // after the rename there is nothing to remove
	if err := writeAndVerify(temporary, node, v); err != nil {
		return stored, err
	}
	if stored, err = backup.Describe(temporary); err != nil {
		return stored, err
	}
	stored.Path = filepath.Join(dir, backup.FileName(stored.BackupHeader))
	if err := atomicfile.Rename(temporary, stored.Path); err != nil {
		return stored, err
	}
	if err := backup.Prune(dir, stored.SameWriter); err != nil {
		b.log.Warn("old backups were not deleted", "reason", err)
	}
	return stored, nil
}

func writeAndVerify(path string, node *cluster.Node, v *fsm.View) (err error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if err := errors.Join(node.Backup(file, v, false), file.Sync()); err != nil { // without the private key
		return err
	}
	size, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	return backup.Check(io.NewSectionReader(file, 0, size), size, v.SigningKeys())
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

const (
	copyRetryDelay = time.Minute
	copyTimeout    = time.Hour
	// maxCommandOutput is how many bytes from the end of a failed command's output are reported.
	maxCommandOutput = 300
)

// backupCopier copies a node's newest backup off the machine, using backup.copy_dir and backup.copy_command. It is
// safe for concurrent use, but calls of copyIfDue must not overlap.
type backupCopier struct {
	// stateFile records the last successful copy across restarts.
	stateFile string
	log       hclog.Logger
	settings  atomic.Pointer[config.Backup]
	last      atomic.Pointer[lastCopy]
}

// lastCopy is the last copy that succeeded, and the failure since, if any.
type lastCopy struct {
	CopiedAt time.Time `json:"at"`
	// JobHash is a hash of the backup's identity and its destinations.
	JobHash string `json:"job"`
	// failure is the error of the last attempt, or "". failedJobHash is that attempt's hash.
	failure, failedJobHash string
	failedAt               time.Time
}

func newBackupCopier(c config.Config, log hclog.Logger) *backupCopier {
	copier := &backupCopier{stateFile: filepath.Join(c.Node.DataDir, "backup-copy.json"), log: log}
	last := new(lastCopy)
	if text, err := os.ReadFile(copier.stateFile); err == nil {
		_ = json.Unmarshal(text, last) // without it, the backup is copied once more
	}
	copier.settings.Store(&c.Backup)
	copier.last.Store(last)
	return copier
}

// copyIfDue copies a backup unless it is already at the current destinations. A failed copy is retried after
// copyRetryDelay.
func (c *backupCopier) copyIfDue(ctx context.Context, stored backup.Stored, now func() time.Time) {
	settings := c.settings.Load()
	last := *c.last.Load()
	if stored.Path == "" || !settings.IsCopied() {
		return
	}
	// A job is one backup with its destinations, so a new backup or a changed setting calls for a new copy.
	identity := fmt.Appendln(nil, stored.Path, stored.Index, settings.CopyDir, settings.CopyCommand)
	job := fmt.Sprintf("%x", sha256.Sum256(identity))
	alreadyCopied := job == last.JobHash && last.failure == ""
	failedRecently := job == last.failedJobHash && now().Sub(last.failedAt).Abs() < copyRetryDelay
	if alreadyCopied || failedRecently {
		return
	}
	err := errors.Join(copyToDirectory(settings.CopyDir, stored), runCopyCommand(ctx, settings.CopyCommand, stored))
	switch {
	case ctx.Err() != nil:
	// An interrupted copy counts neither as a failure nor as a success.
	case err != nil:
		// The error may include a command's output, so make it one line of valid text.
		reason := strings.Join(strings.Fields(strings.ToValidUTF8(err.Error(), "")), " ")
		if reason != last.failure {
			c.log.Error("the backup was not copied off this machine", "reason", reason)
		}
		last.failure = reason
		last.failedJobHash = job
		last.failedAt = now()
	default:
		last = lastCopy{CopiedAt: now().UTC(), JobHash: job}
		c.log.Info("backup copied", "file", stored.Path)
		text, _ := json.Marshal(last) // encoding a time and a string can't fail
		if err := atomicfile.WriteDurably(c.stateFile, text); err != nil {
			c.log.Warn("the time of the copy was not saved", "reason", err)
		}
	}
	c.last.Store(&last)
}

// copyToDirectory copies a backup into dir, unless dir is empty. It verifies the copy under a temporary name before
// it renames the copy and prunes older ones.
func copyToDirectory(dir string, stored backup.Stored) error {
	if dir == "" {
		return nil
	}
	temporary := filepath.Join(dir, "."+stored.Cluster+"-"+stored.Node+".copy")
	defer func() { _ = os.Remove(temporary) }() // after the rename there is nothing to remove
	_, err := os.Stat(dir)
	if err == nil {
		err = copyAndVerify(temporary, stored.Path)
	}
	if err == nil {
		err = atomicfile.Rename(temporary, filepath.Join(dir, filepath.Base(stored.Path)))
	}
	if err == nil {
		err = backup.Prune(dir, stored.SameWriter) // leaves the backups of other nodes alone
	}
	if err != nil {
		return fmt.Errorf("backup.copy_dir: %w", err)
	}
	return nil
}

func copyAndVerify(targetPath, sourcePath string) (err error) {
	source, err := os.Open(sourcePath)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	target, err := os.OpenFile(targetPath, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	sourceHash, targetHash := sha256.New(), sha256.New()
	size, err := io.Copy(io.MultiWriter(target, sourceHash), source)
	if err := errors.Join(err, target.Sync()); err != nil {
		return err
	}
	_, err = io.Copy(targetHash, io.NewSectionReader(target, 0, size))
	if err == nil && !bytes.Equal(sourceHash.Sum(nil), targetHash.Sum(nil)) {
		return errors.New("the copy differs from the backup")
	}
	return err
}

// runCopyCommand runs backup.copy_command, if that is set. The shell gets the file's name as $1, so it never
// interprets the name as code.
func runCopyCommand(ctx context.Context, command string, s backup.Stored) error {
	if command == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	var output tailBuffer
	//nolint:gosec // G204: the operator has configured it
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", command, "sh", s.Path)
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.WaitDelay = time.Second
	killGroupOnCancel(cmd)
	// ErrWaitDelay means that the command succeeded, but left a process behind that keeps its output open.
	if err := cmd.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return fmt.Errorf("backup.copy_command: %w: %s", errors.Join(ctx.Err(), err), output)
	}
	return nil
}

// tailBuffer keeps the last maxCommandOutput bytes that are written to it.
type tailBuffer []byte

func (t *tailBuffer) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	*t = (*t)[max(0, len(*t)-maxCommandOutput):]
	return len(p), nil
}
