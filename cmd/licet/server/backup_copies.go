package server

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/backup"
)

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
	// updateStore makes a store mirror the node's closed files.
	updateStore func(backup.Store) error
}

// lastCopy is the last copy that succeeded, and the failure since, if any.
type lastCopy struct {
	CopiedAt time.Time `json:"at"`
	// JobHash is a hash of the backup's identity and its destinations.
	JobHash string `json:"job"`
	// SentFiles has a hash for each closed file that backup.copy_command has been given.
	SentFiles []string `json:"history,omitempty"`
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
func (c *backupCopier) copyIfDue(ctx context.Context, newest *lastBackup, now func() time.Time) {
	stored := newest.Stored
	settings := c.settings.Load()
	last := *c.last.Load()
	if stored.Path == "" || !settings.IsCopied() {
		return
	}
	// A job is one backup with its destinations, so a new backup or a changed setting calls for a new copy.
	identity := fmt.Appendln(nil, stored.Path, stored.Index, settings.CopyDir, settings.CopyCommand)
	if len(newest.closedFiles) > 0 {
		identity = fmt.Append(identity, newest.closedFiles) // a map is printed in the order of its keys
	}
	job := fmt.Sprintf("%x", sha256.Sum256(identity))
	alreadyCopied := job == last.JobHash && last.failure == ""
	failedRecently := job == last.failedJobHash && now().Sub(last.failedAt).Abs() < copyRetryDelay
	if alreadyCopied || failedRecently {
		return
	}
	dirErr := c.copyToDirectory(settings.CopyDir, stored)
	sent, historyErr := sendClosedFiles(ctx, settings.CopyCommand, newest.closedFiles, last.SentFiles)
	last.SentFiles = sent
	// The backup goes last, so that it is what remains if the command always writes to the same name.
	err := errors.Join(dirErr, cmp.Or(runCopyCommand(ctx, settings.CopyCommand, stored.Path), historyErr))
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
		last = lastCopy{CopiedAt: now().UTC(), JobHash: job, SentFiles: sent}
		c.log.Info("backup copied", "file", stored.Path)
		text, _ := json.Marshal(last) // encoding a time and strings can't fail
		if err := atomicfile.WriteDurably(c.stateFile, text); err != nil {
			c.log.Warn("the time of the copy was not saved", "reason", err)
		}
	}
	c.last.Store(&last)
}

// copyToDirectory copies a backup into dir, unless dir is empty. It verifies the copy under a temporary name before
// it renames the copy, prunes older ones and updates their store.
func (c *backupCopier) copyToDirectory(dir string, stored backup.Stored) error {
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
	if err == nil {
		err = c.updateStore(backup.Store{Dir: dir, Cluster: stored.Cluster, Node: stored.Node})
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

// sendClosedFiles runs backup.copy_command for each closed file that it has not had in this version, until it fails.
// It returns the new SentFiles.
func sendClosedFiles(
	ctx context.Context, command string, versions map[string]string, sentBefore []string,
) (sent []string, err error) {
	for _, path := range slices.Sorted(maps.Keys(versions)) {
		hash := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendln(nil, command, path, versions[path])))
		wasSent := slices.Contains(sentBefore, hash)
		if !wasSent && err == nil {
			err = runCopyCommand(ctx, command, path)
			wasSent = err == nil
		}
		if wasSent {
			sent = append(sent, hash)
		}
	}
	return sent, err
}

// runCopyCommand runs backup.copy_command, if that is set. The shell gets the file's name as $1, so it never
// interprets the name as code.
func runCopyCommand(ctx context.Context, command, path string) error {
	if command == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	var output tailBuffer
	//nolint:gosec // G204: the operator has configured it
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", command, "sh", path)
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
