package admin

import (
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/backup"
)

// Backup is `licet cluster backup`.
func Backup() *cli.Command {
	return command.Verb{
		Name: "backup", Usage: "write a backup of the cluster to a file", Args: []string{"FILE"}, Run: saveBackup,
		Flags: command.ReadFlags(&cli.BoolFlag{
			Name: "with-signing-key",
			Usage: "include the cluster's private signing key; " +
				"only operators may do this, and the audit trail records it",
		}),
		About: "The cluster keeps running during the backup. licet verifies the backup before it replaces an\n" +
			"older FILE, and never replaces a backup of another cluster. Only you can read the file.\n" +
			"If FILE is a directory, licet keeps several generations of backups there, as nodes do.\n" +
			"The backup contains no private key unless you use --with-signing-key, so also keep the file from\n" +
			"`licet cluster recovery-file`.\n" +
			"`licet cluster debug backup FILE` shows what a backup contains.",
	}.Command()
}

// backupVerifier is a writer that parses and verifies a backup while the backup is being downloaded.
type backupVerifier struct {
	*io.PipeWriter
	done   chan struct{}
	backup *backup.Backup
	err    error
}

func newBackupVerifier() *backupVerifier {
	source, w := io.Pipe()
	c := &backupVerifier{PipeWriter: w, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.backup, c.err = backup.Read(source)
		_, _ = io.Copy(io.Discard, source) // drain the pipe, so that a parse error never blocks the writer
	}()
	return c
}

// finish ends the input, and returns the backup or the reason why it is invalid.
func (c *backupVerifier) finish() (*backup.Backup, error) {
	_ = c.Close() // it never fails
	<-c.done
	return c.backup, c.err
}

// saveBackup downloads a backup to a temporary file, and replaces FILE only if the backup is intact.
func saveBackup(s *command.Session) error {
	// Reject invalid flags before creating a file.
	if _, err := s.ReadOptions(); err != nil {
		return err
	}
	target := s.Args[0]
	info, err := os.Stat(target)
	targetIsDir := err == nil && info.IsDir()
	name := target
	if targetIsDir {
		name = filepath.Join(target, ".new") // addGeneration renames it, once the backup's header is known
	}
	file, err := s.OpenOutput(name, command.SecretMode)
	if err != nil {
		return command.SaveError(name, err)
	}
	defer file.Discard()
	verified, err := downloadAndVerifyBackup(s, file, name)
	if err != nil {
		return err
	}
	if err := checkSameCluster(target, verified); err != nil {
		return err
	}
	if err := file.Commit(); err != nil {
		return backupWriteError(file, name, err)
	}
	if !targetIsDir {
		return printBackup(s, name, verified)
	}
	finalName, err := addGeneration(target, name, verified)
	if err != nil {
		return backupWriteError(file, finalName, err)
	}
	return printBackup(s, finalName, verified)
}

// downloadAndVerifyBackup writes a backup to file, and returns its parsed content. name is for error messages.
func downloadAndVerifyBackup(s *command.Session, file *command.OutputFile, name string) (*backup.Backup, error) {
	// A disk error also makes the download fail. Record it, so that the node isn't blamed.
	sink := &command.ErrorRecorder{Writer: file}
	verifier := newBackupVerifier()
	const unknownSize = 0
	progress := s.NewByteProgress("backup", unknownSize)
	answer, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[struct{}], error) {
		if s.Bool("with-signing-key") {
			o = append(o, client.WithSigningKey())
		}
		return c.Backup(s.Ctx(), io.MultiWriter(sink, verifier, progress), o...)
	})
	progress.Done()
	verified, verifyErr := verifier.finish()
	switch {
	case sink.Err != nil:
		return nil, backupWriteError(file, name, sink.Err)
	case err != nil:
		return nil, err
	case verifyErr != nil:
		return nil, command.Failf(command.ExitInternal, file.StateAfterFailure()+" Try again, through another node.",
			"node %s sent an incomplete backup: %v", answer.Node, verifyErr)
	}
	return verified, nil
}

func backupWriteError(file *command.OutputFile, name string, err error) error {
	return command.Failf(command.ExitInternal,
		file.StateAfterFailure()+" Check whether the disk is full, or choose another location.",
		"%.200s could not be written: %v", name, command.ShortenPathError(err))
}

// addGeneration renames a downloaded backup to its final name in a directory of backups, and returns that name. It
// then prunes the same cluster's older backups there.
func addGeneration(dir, tempName string, b *backup.Backup) (string, error) {
	name := filepath.Join(dir, backup.FileName(b.BackupHeader))
	if err := atomicfile.Rename(tempName, name); err != nil {
		return tempName, err
	}
	return name, backup.Prune(dir, func(x backup.Stored) bool { return x.Cluster == b.Cluster })
}

func printBackup(s *command.Session, name string, b *backup.Backup) error {
	if slices.ContainsFunc(b.State.View().Webhooks(), (*notices.Webhook).HasWithheldURL) {
		s.Note("this backup doesn't include webhook URLs, which only operators may read; " +
			"add the webhooks again after a restore")
	}
	return s.PrintValue(datadir.Describe(name, b), func(p *command.Page) {
		size := command.FormatMebibytes(int64(b.Bytes)) //nolint:gosec // G115: sizes of files and disks are below 2^63
		p.Line("%s is a backup of cluster %s at index %d, %s.", command.Sanitise(name), b.Cluster, b.Index, size)
		p.Line("digest %s", b.Digest)
		p.Line("sha256 %s", b.SHA256)
		if b.SigningKey != nil {
			p.Line("The backup contains the cluster's private signing key. Keep it secret.")
		}
	})
}

// checkSameCluster refuses to replace the backup of another cluster, which may be its only one.
func checkSameCluster(name string, b *backup.Backup) error {
	old, err := backup.Describe(name)
	replacesBackup := err == nil && name != "-" // "-" is standard output
	if replacesBackup && old.Cluster != b.Cluster {
		return command.Failf(command.ExitRefused,
			"If the cluster has lost its data, restore that backup. Otherwise choose another file, or a directory.",
			"%.200s is a backup of cluster %s, but this is cluster %s. The file was not replaced.", name, old.Cluster,
			b.Cluster)
	}
	return nil
}
