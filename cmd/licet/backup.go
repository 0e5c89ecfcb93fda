package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/backup"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func backupCommand(streams Streams) *cli.Command {
	return verb{
		name: "backup", usage: "write a backup of the cluster to a file", args: []string{"FILE"}, run: backUp,
		flags: readFlags(&cli.BoolFlag{Name: "with-signing-key", Usage: "include the cluster's private signing key; only operators may do this, and the audit trail records it"}),
		about: "The cluster goes on meanwhile. licet checks the backup before it replaces an older FILE, and only you can read it.\n" +
			"The backup has no private key, unless you use --with-signing-key: also keep a copy of a node's signing.key.\n" +
			"`licet debug backup FILE` shows what the backup has.",
	}.command(streams)
}

func restoreCommand(streams Streams) *cli.Command {
	return verb{
		name: "restore", usage: "replace the contents of the cluster with a backup", args: []string{"FILE"}, run: restore,
		flags: []cli.Flag{
			&cli.StringFlag{Name: "into", Usage: "`CLUSTER-ID` of the cluster to overwrite", Required: true},
			&cli.StringFlag{Name: "from", Usage: "`CLUSTER-ID` of the cluster that wrote the backup, if it was another one"},
			&cli.StringFlag{Name: "public-key", Usage: "refuse the backup unless a key in `FILE` sealed it (`licet keys --out FILE`)"},
			requestIDFlag(),
		},
		about: "Contracts, instances, accounts, pools, leases, tickets and settings return to the state of the backup. Everything\n" +
			"decided since then is lost. The cluster keeps its id, keys, clock and audit trail. No node needs a restart.\n" +
			"Exit code 3: this is the wrong cluster, or the backup is damaged, too new or from somebody else. Nothing was changed.",
	}.command(streams)
}

func mebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

// local remembers an error of this machine's disk, which is not the node's.
type local struct {
	io.Writer
	err error
}

func (l *local) Write(b []byte) (int, error) {
	n, err := l.Writer.Write(b)
	l.err = errors.Join(l.err, err)
	return n, err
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

func backUp(s *session) error {
	if _, err := s.readOptions(); err != nil {
		return err
	}
	name := s.args[0]
	file, err := s.saveTo(name, secretMode)
	if err != nil {
		return notSaved(name, err)
	}
	defer file.discard()
	notWritten := func(err error) error {
		return failf(exitInternal, file.left()+" Check whether the disk is full, or choose another place.", "%.200s could not be written: %v", name, pathError(err))
	}
	sink, check := &local{Writer: file}, checkBackup()
	shown := s.progressOn("backup", 0)
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[struct{}], error) {
		if s.Bool("with-signing-key") {
			o = append(o, client.WithSigningKey())
		}
		return c.Backup(s.context(), io.MultiWriter(sink, check, shown), o...)
	})
	shown.done()
	b, damage := check.result()
	switch {
	case sink.err != nil:
		return notWritten(sink.err)
	case err != nil:
		return err
	case damage != nil:
		return failf(exitInternal, file.left()+" Try again, through another node.", "node %s sent an incomplete backup: %v", a.Node, damage)
	}
	if err := file.commit(); err != nil {
		return notWritten(err)
	}
	return s.printOwn(describe(name, b), func(p *page) {
		p.line("%s is a backup of cluster %s at index %d, %s.", clean(name), b.Cluster, b.Index, mebibytes(int64(b.Bytes))) //nolint:gosec // G115: sizes of files and disks are below 2^63
		p.line("digest %s", b.Digest)
		p.line("sha256 %s", b.SHA256)
		if b.SigningKey != nil {
			p.line("It holds the cluster's private signing key: keep it secret.")
		}
	})
}

// backupSummary is what is said of a backup.
type backupSummary struct {
	File string `json:"file"`
	signed.BackupHeader
	Bytes  uint64      `json:"bytes"`
	SHA256 string      `json:"sha256"`
	Clock  time.Time   `json:"clock"`
	Counts []fsm.Count `json:"counts"`
	// Seal says by whose key it was found sealed: verified if the key was given, otherwise own.
	Seal string `json:"seal"`
	// PrivateKey reports that it holds the cluster's private signing key.
	PrivateKey bool `json:"private_key,omitempty"`
}

func describe(name string, b *backup.Backup) backupSummary {
	v := b.State.View()
	return backupSummary{File: name, BackupHeader: b.BackupHeader, Bytes: b.Bytes, SHA256: b.SHA256, Clock: v.Clock().Wall(), Counts: v.Counts(), Seal: "own", PrivateKey: b.SigningKey != nil}
}

// openBackup reads a backup whole, and verifies it if keys were named.
func (s *session) openBackup(file *os.File) (*backup.Backup, error) {
	b, err := backup.Read(file)
	switch {
	case errors.Is(err, backup.ErrDamaged), errors.Is(err, backup.ErrNewer), errors.Is(err, fsm.ErrSnapshotVersion):
		return nil, failf(exitRefused, "Use another copy of the backup, or the version of licet that wrote it.", "%.200s: %v", file.Name(), err)
	case err != nil:
		return nil, s.usagef("%v", pathError(err))
	}
	if !s.IsSet("public-key") {
		return b, nil
	}
	keys, err := s.readPublicKeys(s.String("public-key"))
	if err != nil {
		return nil, err
	}
	if err := b.Verify(keys); err != nil {
		return nil, failf(exitRefused, "Do not restore it unless you know where it comes from.", "%.200s: %v", file.Name(), err)
	}
	return b, nil
}

// readPublicKeys reads one key or several.
func (s *session) readPublicKeys(name string) (keys []ed25519.PublicKey, err error) {
	text, err := s.readPEM("--public-key", name)
	if err != nil {
		return nil, err
	}
	if keys, err = client.ParsePublicKeys(text); err != nil {
		return nil, s.usagef("--public-key: %s: %v", name, err)
	}
	return keys, nil
}

func restore(s *session) error {
	file, err := os.Open(s.args[0])
	if err != nil {
		return s.usagef("FILE: %v", pathError(err))
	}
	defer func() { _ = file.Close() }() // it was only read
	b, err := s.openBackup(file)
	if err != nil {
		return err
	}
	into, from := s.String("into"), s.String("from")
	switch {
	case b.Cluster != into && from == "":
		return failf(exitRefused, "If this is what you want, add --from "+b.Cluster+".", "the backup is of cluster %s, not of %s", b.Cluster, into)
	case from != "" && b.Cluster != from:
		return failf(exitRefused, "Choose the right backup.", "the backup is of cluster %s, not of %s", b.Cluster, from)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return s.usagef("FILE: %v", pathError(err))
	}
	a, err := s.restoreThroughLeader(client.RestoreOf{Into: into, From: from, Bytes: int64(b.Bytes)}, file) //nolint:gosec // G115: sizes of files and disks are below 2^63
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, r apiv1.Restored) {
		p.line("Cluster %s has the contents of the backup that node %s wrote at %s.", clean(into), clean(r.Node), noun.When(r.Created))
		p.line("It goes on at index %d with digest %s.", r.NowIndex, r.NowDigest)
	})
}

func (s *session) restoreThroughLeader(o client.RestoreOf, file io.Reader) (*client.Answer[apiv1.Restored], error) {
	ctx, err := s.writeContext()
	if err != nil {
		return nil, err
	}
	c, err := s.client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	leader, err := s.leaderOf(s.context(), c)
	if err != nil {
		return nil, err
	}
	shown := s.progressOn("restore", o.Bytes)
	o.Backup = io.TeeReader(file, shown)
	a, err := leader.Restore(ctx, o)
	shown.done()
	return a, err
}

// leaderOf finds the leader's endpoint by asking the nodes.
func (s *session) leaderOf(ctx context.Context, c *client.Client) (*client.Client, error) {
	var last error
	for _, endpoint := range c.Endpoints() {
		one, err := c.At(endpoint)
		if err != nil {
			return nil, s.usagef("%v", err)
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
	return nil, failf(exitUnreachable, "`licet status` shows which nodes reach each other.", "no node knows a leader")
}
