package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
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

func (c *backupCopier) isEnabled() bool {
	settings := c.settings.Load()
	return settings.CopyDir != "" || settings.CopyCommand != ""
}

// copyIfDue copies a backup unless it is already at the current destinations. A failed copy is retried after
// copyRetryDelay.
func (c *backupCopier) copyIfDue(ctx context.Context, stored backup.Stored, now func() time.Time) {
	settings := c.settings.Load()
	last := *c.last.Load()
	hasDestination := settings.CopyDir != "" || settings.CopyCommand != ""
	if stored.Path == "" || !hasDestination {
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
	dirErr := copyToDirectory(settings.CopyDir, stored)
	commandErr := runCopyCommand(ctx, settings.CopyCommand, stored)
	err := errors.Join(dirErr, commandErr)
	switch {
	case ctx.Err() != nil:
	// An interrupted copy counts neither as a failure nor as a success.
	case err != nil:
		c.recordFailure(last, job, err, now())
	default:
		c.recordSuccess(job, stored.Path, now())
	}
}

// recordFailure adds a failed attempt to the record of the last copy. It logs the reason unless that is unchanged.
func (c *backupCopier) recordFailure(last lastCopy, job string, err error, now time.Time) {
	// The error may include a command's output, so make it one line of valid text.
	reason := strings.Join(strings.Fields(strings.ToValidUTF8(err.Error(), "")), " ")
	if reason != last.failure {
		c.log.Error("the backup was not copied off this machine", "reason", reason)
	}
	last.failure = reason
	last.failedJobHash = job
	last.failedAt = now
	c.last.Store(&last)
}

// recordSuccess remembers a successful copy, in memory and in the state file.
func (c *backupCopier) recordSuccess(job, backupPath string, now time.Time) {
	last := lastCopy{CopiedAt: now.UTC(), JobHash: job}
	c.log.Info("backup copied", "file", backupPath)
	text, _ := json.Marshal(last) // encoding a time and a string can't fail
	if err := atomicfile.WriteDurably(c.stateFile, text); err != nil {
		c.log.Warn("the time of the copy was not saved", "reason", err)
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

// copyAndVerify copies a file. It then reads the copy back, and compares the hashes of the two.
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
