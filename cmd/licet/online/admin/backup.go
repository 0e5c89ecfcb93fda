package admin

import (
	"context"
	"io"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/backup"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/noun"
)

// Backup is `licet backup`.
func Backup() *cli.Command {
	return command.Verb{
		Name: "backup", Usage: "write a backup of the cluster to a file", Args: []string{"FILE"}, Run: backUp,
		Flags: command.ReadFlags(&cli.BoolFlag{Name: "with-signing-key", Usage: "include the cluster's private signing key; only operators may do this, and the audit trail records it"}),
		About: "The cluster goes on meanwhile. licet checks the backup before it replaces an older FILE, and only you can read it.\n" +
			"The backup has no private key, unless you use --with-signing-key: also keep a copy of a node's signing.key.\n" +
			"`licet debug backup FILE` shows what the backup has.",
	}.Command()
}

// Restore is `licet restore`.
func Restore() *cli.Command {
	return command.Verb{
		Name: "restore", Usage: "replace the contents of the cluster with a backup", Args: []string{"FILE"}, Run: restore,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "into", Usage: "`CLUSTER-ID` of the cluster to overwrite", Required: true},
			&cli.StringFlag{Name: "from", Usage: "`CLUSTER-ID` of the cluster that wrote the backup, if it was another one"},
			&cli.StringFlag{Name: "public-key", Usage: "refuse the backup unless a key in `FILE` sealed it (`licet keys --out FILE`)"},
			command.RequestIDFlag(),
		},
		About: "Contracts, instances, accounts, pools, leases, tickets and settings return to the state of the backup. Everything\n" +
			"decided since then is lost. The cluster keeps its id, keys, clock and audit trail. No node needs a restart.\n" +
			"Exit code 3: this is the wrong cluster, or the backup is damaged, too new or from somebody else. Nothing was changed.",
	}.Command()
}

// backupCheck reads what is written to it as a backup.
type backupCheck struct {
	*io.PipeWriter
	done   chan struct{}
	backup *backup.Backup
	err    error
}

func checkBackup() *backupCheck {
	source, w := io.Pipe()
	c := &backupCheck{PipeWriter: w, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.backup, c.err = backup.Read(source)
		_, _ = io.Copy(io.Discard, source) // whoever writes is not held up by what is found
	}()
	return c
}

// result is what was written up to now.
func (c *backupCheck) result() (*backup.Backup, error) {
	_ = c.Close() // it never fails
	<-c.done
	return c.backup, c.err
}

func backUp(s *command.Session) error {
	if _, err := s.ReadOptions(); err != nil {
		return err
	}
	name := s.Args[0]
	file, err := s.SaveTo(name, command.SecretMode)
	if err != nil {
		return command.NotSaved(name, err)
	}
	defer file.Discard()
	notWritten := func(err error) error {
		return command.Failf(command.ExitInternal, file.Left()+" Check whether the disk is full, or choose another place.", "%.200s could not be written: %v", name, command.PathError(err))
	}
	sink, check := &command.Disk{Writer: file}, checkBackup()
	shown := s.ProgressOn("backup", 0)
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[struct{}], error) {
		if s.Bool("with-signing-key") {
			o = append(o, client.WithSigningKey())
		}
		return c.Backup(s.Ctx(), io.MultiWriter(sink, check, shown), o...)
	})
	shown.Done()
	b, damage := check.result()
	switch {
	case sink.Err != nil:
		return notWritten(sink.Err)
	case err != nil:
		return err
	case damage != nil:
		return command.Failf(command.ExitInternal, file.Left()+" Try again, through another node.", "node %s sent an incomplete backup: %v", a.Node, damage)
	}
	if err := file.Commit(); err != nil {
		return notWritten(err)
	}
	return s.PrintOwn(datadir.Describe(name, b), func(p *command.Page) {
		p.Line("%s is a backup of cluster %s at index %d, %s.", command.Clean(name), b.Cluster, b.Index, command.Mebibytes(int64(b.Bytes))) //nolint:gosec // G115: sizes of files and disks are below 2^63
		p.Line("digest %s", b.Digest)
		p.Line("sha256 %s", b.SHA256)
		if b.SigningKey != nil {
			p.Line("It holds the cluster's private signing key: keep it secret.")
		}
	})
}

func restore(s *command.Session) error {
	file, err := os.Open(s.Args[0])
	if err != nil {
		return s.Usagef("FILE: %v", command.PathError(err))
	}
	defer func() { _ = file.Close() }() // it was only read
	b, err := datadir.OpenBackup(s, file)
	if err != nil {
		return err
	}
	into, from := s.String("into"), s.String("from")
	switch {
	case b.Cluster != into && from == "":
		return command.Failf(command.ExitRefused, "If this is what you want, add --from "+b.Cluster+".", "the backup is of cluster %s, not of %s", b.Cluster, into)
	case from != "" && b.Cluster != from:
		return command.Failf(command.ExitRefused, "Choose the right backup.", "the backup is of cluster %s, not of %s", b.Cluster, from)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return s.Usagef("FILE: %v", command.PathError(err))
	}
	a, err := restoreThroughLeader(s, client.RestoreOf{Into: into, From: from, Bytes: int64(b.Bytes)}, file) //nolint:gosec // G115: sizes of files and disks are below 2^63
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, r apiv1.Restored) {
		p.Line("Cluster %s has the contents of the backup that node %s wrote at %s.", command.Clean(into), command.Clean(r.Node), noun.When(r.Created))
		p.Line("It goes on at index %d with digest %s.", r.NowIndex, r.NowDigest)
	})
}

func restoreThroughLeader(s *command.Session, o client.RestoreOf, file io.Reader) (*client.Answer[apiv1.Restored], error) {
	ctx, err := s.WriteContext()
	if err != nil {
		return nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	leader, err := leaderOf(s.Ctx(), s, c)
	if err != nil {
		return nil, err
	}
	shown := s.ProgressOn("restore", o.Bytes)
	o.Backup = io.TeeReader(file, shown)
	a, err := leader.Restore(ctx, o)
	shown.Done()
	return a, err
}

// leaderOf finds the leader's endpoint by asking the nodes.
func leaderOf(ctx context.Context, s *command.Session, c *client.Client) (*client.Client, error) {
	var last error
	for _, endpoint := range c.Endpoints() {
		one, err := c.At(endpoint)
		if err != nil {
			return nil, s.Usagef("%v", err)
		}
		a, err := one.Status(ctx)
		switch {
		case err != nil:
			last = err
		case a.Value.Role == apiv1.RoleLeader:
			return one, nil
		case a.Value.LeaderHTTP != "":
			return one.At(a.Value.LeaderHTTP)
		}
	}
	if last != nil {
		return nil, last
	}
	return nil, command.Failf(command.ExitUnreachable, "`licet status` shows which nodes reach each other.", "no node knows a leader")
}
