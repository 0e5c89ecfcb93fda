package admin

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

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
		Flags: command.ReadFlags(
			command.BoolFlag("with-signing-key",
				"include the cluster's private signing key; only operators may do this, and the audit trail records it"),
			command.BoolFlag("without-history",
				"leave out the audit trail and the statistics, which may take gigabytes")),
		About: "The cluster keeps running during the backup. licet verifies the backup before it replaces an\n" +
			"older FILE, and never replaces a backup of another cluster. Only you can read the file.\n" +
			"If FILE is a directory, licet keeps several generations of backups there, as nodes do. They\n" +
			"share the closed files of the history, which are in its subdirectory history.\n" +
			"The backup contains no private key unless you use --with-signing-key, so also keep the file from\n" +
			"`licet cluster recovery-file`.\n" +
			"`licet cluster debug backup FILE` shows what a backup contains.",
	}.Command()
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
		name = filepath.Join(target, ".new") // it is renamed once the backup's header is known
	}
	file, err := s.OpenOutput(name, command.SecretMode)
	if err != nil {
		return err
	}
	defer file.Discard()
	verified, err := downloadAndVerifyBackup(s, file, name, targetIsDir)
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
	finalName := filepath.Join(target, backup.FileName(verified.BackupHeader))
	if err := atomicfile.Rename(name, finalName); err != nil {
		return backupWriteError(file, name, err)
	}
	if err := backup.Prune(target, func(x backup.Stored) bool { return x.Cluster == verified.Cluster }); err != nil {
		return backupWriteError(file, finalName, err)
	}
	return printBackup(s, finalName, verified)
}

// copyBackup copies and verifies a backup. If the copy is in a directory of backups, dir, its closed files go to the
// store there.
func copyBackup(to io.Writer, from io.Reader, dir string) (*backup.Backup, error) {
	if dir == "" {
		return backup.Read(io.TeeReader(from, to))
	}
	return backup.CopyToStore(to, from, dir)
}

func downloadAndVerifyBackup(
	s *command.Session, file *command.OutputFile, name string, inDirectory bool,
) (*backup.Backup, error) {
	dir := ""
	if inDirectory {
		dir = filepath.Dir(name)
	}
	// A disk error also makes the download fail. Record it, so that the node isn't blamed.
	sink := &command.ErrorRecorder{Writer: file}
	// The backup is parsed and verified while it is being downloaded.
	source, verifier := io.Pipe()
	var verified *backup.Backup
	var verifyErr error
	var verifying sync.WaitGroup
	verifying.Go(func() {
		verified, verifyErr = copyBackup(sink, source, dir)
		_ = source.CloseWithError(verifyErr) // it ends the download, and never fails
	})
	progress := s.NewByteProgress("backup", 0)
	download := func(c *client.Client, o []client.ReadOption) (*client.Answer[struct{}], error) {
		if s.Bool("with-signing-key") {
			o = append(o, client.WithSigningKey())
		}
		if !s.Bool("without-history") {
			o = append(o, client.WithHistory())
		}
		return c.Backup(s.Ctx(), io.MultiWriter(verifier, progress), o...)
	}
	_, err := s.QueryFunc(download).Send()
	progress.Done()
	verifier.CloseWithError(err)
	verifying.Wait()
	_, isStoreErr := errors.AsType[*fs.PathError](verifyErr)
	switch {
	case sink.Err != nil, isStoreErr:
		return nil, backupWriteError(file, name, cmp.Or(sink.Err, verifyErr))
	case err != nil && !errors.Is(verifyErr, backup.ErrDamaged):
		return nil, err
	case verifyErr != nil:
		return nil, command.Failf(command.ExitInternal, file.StateAfterFailure()+" Try again, through another node.",
			"the node sent an incomplete backup: %v", verifyErr)
	}
	return verified, nil
}

func backupWriteError(file *command.OutputFile, name string, err error) error {
	return command.Failf(command.ExitInternal,
		file.StateAfterFailure()+" Check whether the disk is full, or choose another location.",
		"%.200s could not be written: %v", name, command.ShortenPathError(err))
}

func printBackup(s *command.Session, name string, b *backup.Backup) error {
	if slices.ContainsFunc(b.State.View().Webhooks(), (*notices.Webhook).HasWithheldURL) {
		s.Note("this backup doesn't include webhook URLs, which only operators may read; " +
			"a cluster that is rebuilt from it needs the webhooks added again")
	}
	return s.PrintValue(datadir.Describe(name, b), func(p *command.Page) {
		size := command.FormatMebibytes(int64(b.Bytes)) //nolint:gosec // G115: sizes of files and disks are below 2^63
		p.Line("%s is a backup of cluster %s at index %d, %s.", command.Sanitise(name), b.Cluster, b.Index, size)
		p.Line("digest %s", b.Digest)
		p.Line("sha256 %s", b.FileSHA256)
		if b.SigningKey != nil {
			p.Line("The backup contains the cluster's private signing key. Keep it secret.")
		}
	})
}

// checkSameCluster refuses to replace the backup of another cluster, which may be its only one.
func checkSameCluster(name string, b *backup.Backup) error {
	old, err := backup.Describe(name)
	if err == nil && name != "-" && old.Cluster != b.Cluster { // "-" is standard output
		return command.Failf(command.ExitRefused,
			"If the cluster has lost its data, restore that backup. Otherwise choose another file, or a directory.",
			"%.200s is a backup of cluster %s, but this is cluster %s. The file was not replaced.", name, old.Cluster,
			b.Cluster)
	}
	return nil
}
