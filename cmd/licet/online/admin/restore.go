package admin

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/humanize"
)

// Restore is `licet cluster restore`.
func Restore() *cli.Command {
	return command.Verb{
		Name: "restore", Usage: "replace the contents of the cluster with a backup", Args: []string{"FILE"},
		Run: restoreBackup,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "into", Usage: "`CLUSTER-ID` of the cluster to overwrite", Required: true},
			&cli.StringFlag{
				Name:  "from",
				Usage: "`CLUSTER-ID` of the cluster that wrote the backup, if it was another one",
			},
			&cli.StringFlag{
				Name:  "public-key",
				Usage: "accept the backup only if a key in `FILE` signed it (`licet cluster keys --out FILE`)",
			},
			&cli.StringFlag{
				Name: "recovery-file",
				Usage: "`FILE` from licet cluster recovery-file: " +
					"restore a backup of that cluster, and use its signing key again",
			},
			command.RequestIDFlag(),
		},
		About: "Instances, named users, pools and settings return to their state in the backup, and later changes\n" +
			"to them are lost. The cluster keeps its id, keys, clock, audit trail and later contracts.\n" +
			"Programs that started later keep running, and check out again. No node needs a restart.\n" +
			"FILE can be - for standard input, or a directory. From a directory, licet restores the cluster's\n" +
			"newest intact backup; with --recovery-file, the newest one signed by a key in that file. It\n" +
			"reports any newer backups that it skipped.\n" +
			"Exit code 3: this is the wrong cluster, or the backup is damaged, too new or signed by somebody\n" +
			"else. Nothing was changed.",
	}.Command()
}

// restoreBackup selects and verifies a backup, checks that it is from the intended cluster, and sends it to the
// leader.
func restoreBackup(s *command.Session) error {
	// A recovery file has a cluster's id and its private signing keys. It is nil without --recovery-file.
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
	if err := checkBackupOrigin(chosen, from, into); err != nil {
		return err
	}
	if recoveryFile != nil {
		publicKey := chosen.State.View().SigningKeys()[0] // the key that was current when the backup was written
		key := recoveryFile.SigningKey(publicKey)
		if content, err = withSigningKey(s, chosen, content, key); err != nil {
			return err
		}
	}
	request := client.RestoreOf{Into: into, From: from, Bytes: int64(len(content))}
	answer, err := restoreThroughLeader(s, request, bytes.NewReader(content))
	if err != nil {
		return err
	}
	s.Note("programs that started after the backup check out again at their next renewal. " +
		"If they use pools that the backup lacks, create those now")
	s.Note("named users who were blocked or deleted after the backup can log in again. Block these leavers again, " +
		"and restart provisioning at your identity provider or repeat your last sync")
	return command.PrintAnswer(s, answer, func(p *command.Page, r apiv1.Restored) {
		p.Line("Cluster %s was restored from the backup that node %s wrote at %s.", command.Sanitise(into),
			command.Sanitise(r.Node), humanize.FormatTime(r.Created))
		p.Line("The cluster continues at index %d with digest %s.", r.NowIndex, r.NowDigest)
	})
}

// expectedOrigin returns the id of the cluster that the user expects a backup to be from, or "" if they have named
// none. A recovery file can stand in for --from: it accepts any backup that one of its keys has signed, and otherwise
// only the backups of its own cluster.
func (f backupFilter) expectedOrigin(b *backup.Backup) string {
	if f.from != "" || f.recoveryFile == nil {
		return f.from
	}
	if f.hasSigningKey(b) {
		return b.Cluster
	}
	return f.recoveryFile.Cluster
}

// checkBackupOrigin checks that the cluster named by from has written a backup. If from is empty, the backup must come
// from the cluster that it will overwrite.
func checkBackupOrigin(b *backup.Backup, from, into string) error {
	switch {
	case from == "" && b.Cluster != into:
		return command.Failf(command.ExitRefused,
			"Check the id in --into. To restore another cluster's backup, add --from "+b.Cluster+".",
			"the backup is from cluster %s, not from %s", b.Cluster, into)
	case from != "" && b.Cluster != from:
		return command.Failf(command.ExitRefused, "Choose the right backup.",
			"the backup is from cluster %s, not from %s", b.Cluster, from)
	}
	return nil
}

// readBackup verifies a backup and also returns its bytes, because standard input can be read only once. The bytes
// take less memory than the state that the verification builds.
func readBackup(s *command.Session, name string) (*backup.Backup, []byte, error) {
	source := s.In
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, nil, s.Usagef("FILE: %v", command.ShortenPathError(err))
		}
		defer func() { _ = file.Close() }() // it was only read
		source = file
	}
	var content bytes.Buffer
	b, err := datadir.OpenBackup(s, name, io.TeeReader(source, &content))
	return b, content.Bytes(), err
}

// withSigningKey encodes a backup again with its private key, so that the restored cluster signs with that key. It
// reuses the memory of content. If key is nil, it warns the user and returns content unchanged.
func withSigningKey(s *command.Session, b *backup.Backup, content []byte, key ed25519.PrivateKey) ([]byte, error) {
	if key == nil {
		s.Note("the recovery file does not contain signing key %s, which signed the backup. "+
			"After the restore, `licet doctor` lists the contracts that vendors must sign again",
			signed.KeyID(b.State.View().SigningKeys()[0]))
		return content, nil
	}
	buffer := bytes.NewBuffer(content[:0])
	const includeKey = true
	err := backup.Write(buffer, b.State.View(), b.BackupHeader, key, includeKey)
	return buffer.Bytes(), err
}

// restoreThroughLeader uploads a backup directly to the leader, and shows the progress.
func restoreThroughLeader(
	s *command.Session, request client.RestoreOf, file io.Reader,
) (*client.Answer[apiv1.Restored], error) {
	ctx, err := s.WriteContext()
	if err != nil {
		return nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	leader, leaderID, err := findLeader(s.Ctx(), s, c)
	if err != nil {
		return nil, err
	}
	progress := s.NewByteProgress("restore", request.Bytes)
	request.Backup = io.TeeReader(file, progress)
	answer, err := leader.Restore(ctx, request)
	progress.Done()
	hintIfLeaderNotReached(err, leaderID)
	return answer, err
}

// hintIfLeaderNotReached changes the advice in err if the upload did not reach the leader. A proxy may pass the upload
// to another node, and the leader's own address may be unreachable or have a certificate from another CA.
func hintIfLeaderNotReached(err error, leaderID string) {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return
	}
	if e.Code == apiv1.CodeLeaderOnly || e.Code == client.CodeUntrusted || e.Code == client.CodeUnreachable {
		e.Next = "A restore must reach the leader directly, not through a proxy. Copy the backup to node " +
			command.Sanitise(leaderID) + ", and run the command there as root, without --endpoints and --ca."
	}
}

// findLeader asks the nodes for the leader, and returns a client for it and its id.
func findLeader(ctx context.Context, s *command.Session, c *client.Client) (*client.Client, string, error) {
	var lastErr error
	for _, endpoint := range s.NodeEndpoints(c) {
		node, err := c.At(endpoint)
		if err != nil {
			return nil, "", s.Usagef("%v", err)
		}
		answer, err := node.Status(ctx)
		switch {
		case err != nil:
			lastErr = err
		case answer.Value.Role == apiv1.RoleLeader:
			return node, answer.Value.ID, nil
		case answer.Value.LeaderHTTP != "":
			leader, err := node.At(answer.Value.LeaderHTTP)
			return leader, answer.Value.Leader, err
		}
	}
	if lastErr != nil {
		return nil, "", lastErr
	}
	return nil, "", command.Failf(command.ExitUnreachable, "`licet status` shows which nodes reach each other.",
		"no node knows of a leader")
}
