package admin

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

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
			command.BoolFlag("history-only", "take only the audit entries and statistics that the cluster lacks"),
			command.BoolFlag("without-history", "don't upload the backup's audit trail and statistics"),
			command.DryRunFlag(),
			command.RequestIDFlag(),
		},
		About: "Pools, groups, settings and the allocations of instances return to their state in the backup.\n" +
			"Blocks, removals, revocations and erasures last. Named users stay as they are, and those who were\n" +
			"deleted since return blocked. --users-as-in-backup undoes all changes to named users instead: it also\n" +
			"deletes later users and instances, and brings back removed instances with new license keys.\n" +
			"The cluster keeps its id, keys, tokens, clock, audit trail, and later contracts and instances.\n" +
			"It adds the backup's tokens that it has never known, as in a rebuilt cluster.\n" +
			"It also takes the history that it lacks, and a new cluster continues the backup's audit trail.\n" +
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
	if s.Bool("history-only") && s.Bool("without-history") {
		return s.Usagef("--history-only and --without-history exclude each other")
	}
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
		if content.state, err = withKeys(s, chosen, content.state, recoveryFile); err != nil {
			return err
		}
	}
	if content.lacksStore {
		s.PrintWarnings([]string{"Most of this backup's history is in the directory history that was beside it, so " +
			"reports will lack it. Put that directory beside the backup, and restore it again with --history-only."})
	}
	if s.Bool("dry-run") {
		content.history = nil
	}
	request := client.RestoreOf{Into: into, From: from, HistoryOnly: s.Bool("history-only")}
	request.AcceptOverlap = s.Bool("accept-overlap")
	request.UsersAsInBackup = s.Bool("users-as-in-backup")
	answer, err := restoreThroughLeader(s, request, content)
	if err != nil {
		return err
	}
	noteRestoreEffects(s, answer.Value)
	return s.PrintAnswer(answer, func(p *command.Page, r apiv1.Restored) {
		switch {
		case request.HistoryOnly:
			p.Confirm("restore", "the missing history from the backup that node %s wrote at %s", r.Node,
				humanize.FormatTime(r.Created))
		case answer.DryRun:
			p.Confirm("restore", "cluster %s from the backup that node %s wrote at %s", into, r.Node,
				humanize.FormatTime(r.Created))
		default:
			p.SafeLine("Cluster %s was restored from the backup that node %s wrote at %s.",
				into, r.Node, humanize.FormatTime(r.Created))
			p.Line("The cluster continues at index %d with digest %s.", r.NowIndex, r.NowDigest)
		}
	})
}

// noteRestoreEffects says what a restore changes and loses.
func noteRestoreEffects(s *command.Session, restored apiv1.Restored) {
	for _, line := range noun.DescribeRestore(restored, describeRestoredChange) {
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

// describeRestoredChange shows a price as the user would enter it, and not in cents.
func describeRestoredChange(c apiv1.AuditChange) string {
	for _, value := range []*string{&c.Before, &c.After} {
		if cents, err := strconv.ParseUint(*value, 10, 64); err == nil && strings.HasPrefix(c.Field, "prices.") {
			*value = fmt.Sprintf("%d.%02d", cents/100, cents%100)
		}
	}
	return noun.DescribeChange(c)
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

// upload is a backup that has been verified.
type upload struct {
	// state takes less memory than the state that the verification builds.
	state []byte
	// history may be nil.
	history backup.History
	// lacksStore means that the backup was taken out of its directory without the closed files of its history.
	lacksStore bool
}

// open returns the backup's bytes, and their number or else 0.
func (u upload) open() (io.ReadCloser, int64) {
	if u.history == nil {
		return io.NopCloser(bytes.NewReader(u.state)), int64(len(u.state))
	}
	source, sink := io.Pipe()
	go func() {
		_, err := sink.Write(u.state)
		sink.CloseWithError(cmp.Or(err, backup.WriteHistory(sink, u.history)))
	}()
	return source, 0
}

// readBackup verifies a backup.
func readBackup(s *command.Session, name string) (*backup.Backup, upload, error) {
	source, err := s.OpenInput("FILE", name)
	if err != nil {
		return nil, upload{}, err
	}
	defer source.Close()
	content, isFile, err := rereadable(source)
	if err != nil {
		return nil, upload{}, s.Usagef("%v", command.ShortenPathError(err))
	}
	b, err := datadir.OpenBackup(s, name, bufio.NewReader(io.NewSectionReader(content, 0, math.MaxInt64)))
	if err != nil {
		return nil, upload{}, err
	}
	u := upload{state: make([]byte, b.StateBytes)}
	if _, err := content.ReadAt(u.state, 0); err != nil {
		return nil, u, s.Usagef("%v", command.ShortenPathError(err))
	}
	if b.Bytes == b.StateBytes || s.Bool("without-history") {
		return b, u, nil
	}
	u.history = historyIn(content, len(u.state))
	if isFile {
		u.history = historyInFile(name, len(u.state))
	}
	u.lacksStore = b.NeedsStore
	for _, node := range []string{b.Node, ""} {
		store := backup.Store{Dir: filepath.Dir(name), Cluster: b.Cluster, Node: node}
		if b.NeedsStore && isFile && store.Exists() {
			u.history, u.lacksStore = u.history.Then(store.Visit), false
		}
	}
	return b, u, nil
}

// rereadable returns a regular file as it is, and reads anything else into memory.
func rereadable(source io.Reader) (content io.ReaderAt, isFile bool, err error) {
	if file, ok := source.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return file, true, nil
		}
	}
	text, err := io.ReadAll(source)
	return bytes.NewReader(text), false, err
}

func historyIn(content io.ReaderAt, offset int) backup.History {
	return func(visit func(backup.HistoryFile) error) error {
		return backup.ReadHistory(io.NewSectionReader(content, int64(offset), math.MaxInt64))(visit)
	}
}

func historyInFile(name string, offset int) backup.History {
	return func(visit func(backup.HistoryFile) error) error {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		return errors.Join(historyIn(file, offset)(visit), file.Close())
	}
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
func (f backupFilter) findBackup(s *command.Session, name string) (*backup.Backup, upload, error) {
	if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
		return readBackup(s, name)
	}
	list, err := backup.List(name)
	if err != nil {
		return nil, upload{}, s.Usagef("FILE: %v", command.ShortenPathError(err))
	}
	best, reasons := f.chooseBackup(s, list)
	if best < 0 {
		next := "Specify the directory that contains the backups."
		isForeign := func(x backup.Stored) bool { return x.Cluster != f.sourceCluster() && x.Cluster != f.into }
		if i := slices.IndexFunc(list, isForeign); i >= 0 {
			next = "The directory has backups of cluster " + list[i].Cluster +
				". To restore one of them, add --from " + list[i].Cluster + "."
		}
		return nil, upload{}, command.Failf(command.ExitRefused, next,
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
