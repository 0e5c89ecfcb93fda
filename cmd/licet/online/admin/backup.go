package admin

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Backup is `licet cluster backup`.
func Backup() *cli.Command {
	return command.Verb{
		Name: "backup", Usage: "write a backup of the cluster to a file", Args: []string{"FILE"}, Run: saveBackup,
		Flags: command.ReadFlags(
			command.BoolFlag("with-signing-key",
				"include the cluster's private signing key; only operators may do this, and the audit trail records it")),
		About: "The cluster keeps running during the backup. licet verifies the backup before it replaces an\n" +
			"older FILE, and never replaces a backup of another cluster. Only you can read the file.\n" +
			"If FILE is a directory, licet keeps several generations of backups there, as nodes do.\n" +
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
	finalName := filepath.Join(target, backup.FileName(verified.BackupHeader))
	if err := atomicfile.Rename(name, finalName); err != nil {
		return backupWriteError(file, name, err)
	}
	if err := backup.Prune(target, func(x backup.Stored) bool { return x.Cluster == verified.Cluster }); err != nil {
		return backupWriteError(file, finalName, err)
	}
	return printBackup(s, finalName, verified)
}

func downloadAndVerifyBackup(s *command.Session, file *command.OutputFile, name string) (*backup.Backup, error) {
	// A disk error also makes the download fail. Record it, so that the node isn't blamed.
	sink := &command.ErrorRecorder{Writer: file}
	// The backup is parsed and verified while it is being downloaded.
	source, verifier := io.Pipe()
	var verified *backup.Backup
	var verifyErr error
	var verifying sync.WaitGroup
	verifying.Go(func() {
		verified, verifyErr = backup.Read(source)
		_, _ = io.Copy(io.Discard, source) // drain the pipe, so that a parse error never blocks the writer
	})
	progress := s.NewByteProgress("backup", 0)
	download := func(c *client.Client, o []client.ReadOption) (*client.Answer[struct{}], error) {
		if s.Bool("with-signing-key") {
			o = append(o, client.WithSigningKey())
		}
		return c.Backup(s.Ctx(), io.MultiWriter(sink, verifier, progress), o...)
	}
	answer, err := command.QueryFunc(s, download).Send()
	progress.Done()
	_ = verifier.Close() // it never fails
	verifying.Wait()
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

// Restore is `licet cluster restore`.
func Restore() *cli.Command {
	return command.Verb{
		Name: "restore", Usage: "replace the contents of the cluster with a backup", Args: []string{"FILE"},
		Run: restoreBackup,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "into", Usage: "`CLUSTER-ID` of the cluster to overwrite", Required: true},
			command.StringFlag("from", "`CLUSTER-ID` of the cluster that wrote the backup, if it was another one"),
			command.StringFlag("public-key",
				"accept the backup only if a key in `FILE` signed it (`licet cluster keys --out FILE`)"),
			command.StringFlag("recovery-file", "`FILE` from licet cluster recovery-file: "+
				"restore a backup of that cluster, and use its signing key again"),
			command.BoolFlag("accept-overlap",
				"continue even if the restore frees seats that an unreachable site may still be using"),
			command.BoolFlag("users-as-in-backup",
				"undo a mass deletion: make the named users as in the backup, even those who were blocked since"),
			command.DryRunFlag(),
			command.RequestIDFlag(),
		},
		About: "Pools, groups, settings and the allocations of instances return to their state in the backup.\n" +
			"Blocks, removals, revocations and erasures last. Named users stay as they are, and those who were\n" +
			"deleted since return blocked. --users-as-in-backup undoes all changes to named users instead: it also\n" +
			"deletes later users and instances, and brings back removed instances with new license keys.\n" +
			"The cluster keeps its id, keys, tokens, clock, audit trail, and later contracts and instances.\n" +
			"It adds the backup's tokens that it has never known, as in a rebuilt cluster.\n" +
			"Running programs keep their seats, also at an isolated site. No node needs a restart.\n" +
			"Seats are lost if the backup lacks their pool, or is another cluster's.\n" +
			"--dry-run lists every change, including those to access rules, and the seats and tickets that\n" +
			"would be lost.\n" +
			"FILE can be - for standard input, or a directory. From a directory, licet restores the cluster's\n" +
			"newest intact backup; with --recovery-file, the newest one signed by a key in that file. It\n" +
			"reports any newer backups that it skipped.\n" +
			"Exit code 3: this is the wrong cluster, or the backup is damaged, too new or signed by somebody\n" +
			"else, or an unreachable site may be using seats that would be lost. Nothing was changed.",
	}.Command()
}

func restoreBackup(s *command.Session) error {
	recoveryFile, err := recovery.Open(s)
	if err != nil {
		return err
	}
	into := s.String("into")
	filter := backupFilter{into: into, from: s.String("from"), recoveryFile: recoveryFile}
	chosen, content, err := filter.findBackup(s, s.Args[0])
	if err != nil {
		return err
	}
	from := filter.expectedOrigin(chosen)
	if expected := cmp.Or(from, into); chosen.Cluster != expected {
		next := "Choose the right backup."
		if from == "" {
			next = "Check the id in --into. To restore another cluster's backup, add --from " + chosen.Cluster + "."
		}
		return command.Failf(command.ExitRefused, next,
			"the backup is from cluster %s, not from %s", chosen.Cluster, expected)
	}
	if recoveryFile != nil {
		if content, err = withKeys(s, chosen, content, recoveryFile); err != nil {
			return err
		}
	}
	request := client.RestoreOf{Into: into, From: from, Bytes: int64(len(content))}
	request.AcceptOverlap = s.Bool("accept-overlap")
	request.UsersAsInBackup = s.Bool("users-as-in-backup")
	answer, err := restoreThroughLeader(s, request, content)
	if err != nil {
		return err
	}
	noteRestoreEffects(s, answer.Value)
	return command.PrintAnswer(s, answer, func(p *command.Page, r apiv1.Restored) {
		if answer.DryRun {
			p.Confirm("restore", "cluster %s from the backup that node %s wrote at %s", into, r.Node,
				humanize.FormatTime(r.Created))
			return
		}
		p.SafeLine("Cluster %s was restored from the backup that node %s wrote at %s.",
			into, r.Node, humanize.FormatTime(r.Created))
		p.Line("The cluster continues at index %d with digest %s.", r.NowIndex, r.NowDigest)
	})
}

// noteRestoreEffects says what a restore changes and loses.
func noteRestoreEffects(s *command.Session, restored apiv1.Restored) {
	for _, line := range noun.DescribeRestore(restored, noun.DescribeChange) {
		s.Note("%s", line)
	}
	if risks := restored.AtRisk; risks != nil {
		s.NoteRisks(risks)
		s.Note("the programs that lose their seats check out again. " +
			"If they use pools that the backup lacks, create those soon: until then, programs are paused, " +
			"and jobs on shared resources end")
	}
	if restored.Warnings != nil {
		s.PrintWarnings(*restored.Warnings)
	}
}

// expectedOrigin returns the id of the cluster that the user expects a backup to be from, or "" if they have named
// none. A recovery file can stand in for --from: it accepts any backup that one of its keys has signed, and otherwise
// only the backups of its own cluster.
func (f backupFilter) expectedOrigin(b *backup.Backup) string {
	switch {
	case f.from != "" || f.recoveryFile == nil:
		return f.from
	case f.hasSigningKey(b):
		return b.Cluster
	}
	return f.recoveryFile.Cluster
}

// readBackup verifies a backup and also returns its bytes, because standard input can be read only once. The bytes
// take less memory than the state that the verification builds.
func readBackup(s *command.Session, name string) (*backup.Backup, []byte, error) {
	source, err := s.OpenInput("FILE", name)
	if err != nil {
		return nil, nil, err
	}
	defer source.Close()
	var content bytes.Buffer
	b, err := datadir.OpenBackup(s, name, io.TeeReader(source, &content))
	return b, content.Bytes(), err
}

// withKeys encodes a backup again with the keys of a recovery file, so that the restored cluster uses them. It reuses
// the memory of content. If the file lacks the backup's signing key, it warns the user and returns content unchanged.
func withKeys(s *command.Session, b *backup.Backup, content []byte, file *recovery.Contents) ([]byte, error) {
	key := file.SigningKey(signerOf(b))
	if key == nil {
		s.Note("the recovery file does not contain signing key %s, which signed the backup. "+
			"After the restore, `licet doctor` lists the contracts that vendors must sign again",
			signed.KeyID(signerOf(b)))
		return content, nil
	}
	tokenKey, err := file.TokenKey()
	if err != nil {
		return nil, err
	}
	buffer := bytes.NewBuffer(content[:0])
	err = b.WriteForRebuild(buffer, key, tokenKey)
	return buffer.Bytes(), err
}

// backupFilter selects the backup that `licet cluster restore` takes from a directory.
type backupFilter struct {
	// into and from are the cluster ids of --into and --from.
	into, from string
	// recoveryFile has the id and the signing keys of a lost cluster. It is nil without --recovery-file.
	recoveryFile *recovery.Contents
}

// sourceCluster returns the id of the cluster that the backup is expected to come from.
func (f backupFilter) sourceCluster() string {
	if f.recoveryFile != nil {
		return cmp.Or(f.from, f.recoveryFile.Cluster)
	}
	return cmp.Or(f.from, f.into)
}

// hasSigningKey reports whether the recovery file has the key that signed a backup.
func (f backupFilter) hasSigningKey(b *backup.Backup) bool {
	return f.recoveryFile.SigningKey(signerOf(b)) != nil
}

// signerOf returns the key that was current when a backup was written.
func signerOf(b *backup.Backup) ed25519.PublicKey { return b.State.View().SigningKeys()[0] }

// isCandidate reports whether a backup is worth reading. With a recovery file, a backup of another cluster may qualify
// too: a cluster that was rebuilt from that file has a new id, but still signs with the file's key.
func (f backupFilter) isCandidate(x backup.Stored) bool {
	mayShareKey := f.recoveryFile != nil && f.from == "" && x.Cluster != f.into
	return x.Cluster == f.sourceCluster() || mayShareKey
}

// findBackup reads the backup in a file, or the best one in a directory.
func (f backupFilter) findBackup(s *command.Session, name string) (*backup.Backup, []byte, error) {
	if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
		return readBackup(s, name)
	}
	list, err := backup.List(name)
	if err != nil {
		return nil, nil, s.Usagef("FILE: %v", command.ShortenPathError(err))
	}
	best, reasons := f.chooseBackup(s, list)
	if best < 0 {
		next := "Specify the directory that contains the backups."
		isForeign := func(x backup.Stored) bool { return x.Cluster != f.sourceCluster() && x.Cluster != f.into }
		if i := slices.IndexFunc(list, isForeign); i >= 0 {
			next = "The directory has backups of cluster " + list[i].Cluster +
				". To restore one of them, add --from " + list[i].Cluster + "."
		}
		return nil, nil, command.Failf(command.ExitRefused, next,
			"%.200s has no intact backup of cluster %s", name, f.sourceCluster())
	}
	// Explain why newer backups were skipped, but give each reason only once.
	for i, reason := range reasons[:best] {
		if reason != "" && slices.Index(reasons, reason) == i {
			s.Note("%s is newer, but %s. To use it anyway, restore that file with --from %s",
				list[i].Path, reason, list[i].Cluster)
		}
	}
	return readBackup(s, list[best].Path)
}

// chooseBackup returns the index of the best backup, or -1. The list has the newest backup first. The best is the
// newest intact candidate, preferably one whose signing key is in the recovery file. reasons[i] says why list[i] was
// skipped. It is empty for an unreadable backup, which is reported at once.
func (f backupFilter) chooseBackup(s *command.Session, list []backup.Stored) (best int, reasons []string) {
	best = -1
	reasons = make([]string, len(list))
	for i, stored := range list {
		if !f.isCandidate(stored) {
			reasons[i] = "it is from cluster " + stored.Cluster
			if stored.Cluster == f.into {
				reasons[i] = "it is from the cluster that you are overwriting"
			}
			continue
		}
		switch b, _, err := readBackup(s, stored.Path); {
		case err != nil:
			s.Note("skipped a backup: %v", err)
		case stored.Cluster != f.sourceCluster() && isEmpty(b.State.View()):
			reasons[i] = "it contains no contracts or pools"
		case f.recoveryFile == nil || f.hasSigningKey(b):
			return i, reasons
		default:
			reasons[i] = "the recovery file does not have its signing key " + signed.KeyID(signerOf(b))
			// Fall back to the source cluster's newest backup, unless an older one has a matching key.
			if best < 0 && stored.Cluster == f.sourceCluster() {
				best = i
			}
		}
	}
	return best, reasons
}

func isEmpty(v *fsm.View) bool { return len(v.Contracts("", 1)) == 0 && len(v.PoolDefinitions()) == 0 }
