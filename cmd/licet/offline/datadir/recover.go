package datadir

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/internal/backup"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/transport"
)

// Recover is `licet cluster recover`.
func Recover() *cli.Command {
	return command.Verb{
		Name: "recover", Usage: "rebuild the cluster from one stopped node after a permanent loss of quorum",
		Run: runRecover,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "config", Usage: "`FILE` with the node's configuration", Required: true},
			command.BoolFlag("accept-loss",
				"perform the recovery; without this flag, only show the node's state and what may be lost"),
		},
		About: "Use this command when so many nodes are permanently lost that the rest can't form a quorum (a\n" +
			"majority of the nodes). Run it on the node whose last entry has the highest term, and then the\n" +
			"highest index. Writes that reached only the lost nodes are lost, even if they were\n" +
			"acknowledged.\n\n" +
			"Without --accept-loss, the command changes nothing and exits with status 3.\n" +
			"Keep the other nodes stopped during the recovery. Afterwards, for each of them, empty its data\n" +
			"directory, start it and run `licet cluster replace` with its id.",
	}.Command()
}

func runRecover(s *command.Session) error {
	c, err := server.LoadConfig(s, s.String("config"))
	if err != nil {
		return err
	}
	info, err := cluster.Inspect(c.Node.DataDir, 0) // without log entries
	if err != nil {
		return inspectionFailure(err, "Choose another node to recover from, or restore a backup into a new cluster.")
	}
	if leader := findRunningLeader(s.Ctx(), c, info); leader != "" {
		return command.Failf(command.ExitRefused,
			"To bring this node back, empty its data directory, start it and run `licet cluster replace "+info.Node+"`. "+
				"To recover from this node anyway, stop the other nodes first.",
			"cluster %s needs no recovery: node %s is its leader", info.Cluster, leader)
	}
	summary := summariseData(c.Node.DataDir, info)
	isOtherNode := func(homeNode string) bool {
		_, node, _ := leases.SplitHomeNodeName(homeNode)
		return node != info.Node
	}
	summary.AtRisk = api.SeatsAtRisk(leases.Risks(info.View.RisksOfDropping(isOtherNode), isOtherNode))
	if !s.Bool("accept-loss") {
		if err := s.PrintValue(summary, func(p *command.Page) { showPossibleLoss(p, summary) }); err != nil {
			return err
		}
		return command.Failf(command.ExitRefused,
			"Compare this with the output of `licet cluster debug data` on every other node that is still readable. "+
				"Then run this command with --accept-loss on the most up-to-date node.", "nothing was changed")
	}
	return recoverAsOnlyMember(s, c, summary)
}

// recoverAsOnlyMember makes the node the only member of its cluster, and prints the next steps.
func recoverAsOnlyMember(s *command.Session, c config.Config, summary dataSummary) error {
	if err := becomeOwner(c.Node.DataDir); err != nil {
		return command.Failf(command.ExitInternal, "Run the command as the user who owns the node's data directory.",
			"%v", err)
	}
	dropped, err := cluster.Recover(cluster.Options{
		ID:              c.Node.ID,
		DataDir:         c.Node.DataDir,
		Advertise:       c.Node.Advertise.String(),
		MaxClockSkew:    c.Limits.MaxClockSkew,
		TrailFileBytes:  int64(c.Audit.FileBytes),
		TrailTotalBytes: int64(c.Audit.TotalBytes),
		Log:             hclog.New(&hclog.LoggerOptions{Level: hclog.Warn, Output: s.Err}),
	})
	if err != nil {
		return command.Failf(command.ExitInternal, "Fix the cause, and run the command again.",
			"the node could not be recovered: %v", err)
	}
	result := map[string]any{"node": summary.Node, "cluster": summary.Cluster, "dropped": dropped}
	if summary.AtRisk != nil {
		result["at_risk"] = summary.AtRisk
		s.Note("if one of the other nodes is only isolated, its programs keep running:")
		s.NoteRisks(summary.AtRisk)
	}
	return s.PrintValue(result, func(p *command.Page) {
		showBrokenEntries(p, summary,
			"Entry %d (%s) triggers a bug in this version of licet and was skipped. "+
				"Make sure that its sender doesn't repeat the request.")
		p.Line("Node %s is now the only member of cluster %s. Start it.", summary.Node, summary.Cluster)
		for _, id := range dropped {
			p.Line("Node %s is no longer a member. Empty its data directory before you start it again, "+
				"then run `licet cluster replace %s`.", id, id)
		}
	})
}

const leaderSearchTimeout = 2 * time.Second

// findRunningLeader returns the id of a running leader of the directory's cluster, or "". A recovery would
// stop that leader and its followers.
func findRunningLeader(ctx context.Context, c config.Config, info *cluster.Inspection) string {
	certificates, err := transport.LoadCertificates(server.CertificateFiles(c))
	if err != nil {
		return "" // a recovery must work without certificates
	}
	addresses := server.AddressStrings(c.Cluster.Peers)
	for _, m := range info.Members {
		addresses = append(addresses, m.Address)
	}
	ctx, cancel := context.WithTimeout(ctx, leaderSearchTimeout)
	defer cancel()
	answers, _ := cluster.Survey(ctx, certificates, addresses) // only closing its connections can fail
	for _, a := range answers {
		if a.IsLeader && a.Cluster == info.Cluster {
			return a.Node
		}
	}
	return ""
}

// showPossibleLoss prints how far the node's data reaches, and what a recovery from this node would lose.
func showPossibleLoss(p *command.Page, d dataSummary) {
	var others []string
	for _, m := range d.Members {
		if m.ID != d.Node {
			others = append(others, m.ID)
		}
	}
	otherNodes := cmp.Or(strings.Join(others, " and "), "other nodes")
	p.Fields(
		"node", d.Node,
		"cluster", d.Cluster,
		"last entry", noun.Prose(d.describeLastEntry()),
		"state", noun.Textf("index %s at %s", d.Index, d.Clock),
	)
	p.Line("")
	p.Line("If you recover from this node:")
	p.Line("- Writes that reached only %s are lost, even if they were acknowledged. "+
		"This node has nothing after index %d (%s).", otherNodes, d.Last, humanize.FormatTime(d.Clock))
	p.Line("- If this data directory is a copy, never start a node from the original again.")
	p.Line("- This node's last log entries are treated as committed, even if they never reached a quorum.")
	showBrokenEntries(p, d, "- Entry %d (%s) triggers a bug in this version of licet and will be skipped.")
	p.Line("- Seats that other nodes granted after that index count as free here. " +
		"They may be in use twice until their programs and laptops reach this node.")
	if d.AtRisk != nil {
		p.Line("- If one of the other nodes is only isolated, it keeps extending its leases, which expire here:")
		for _, line := range noun.DescribeRisks(d.AtRisk, humanize.FormatTime) {
			p.Line("  - %s", command.Sanitise(line))
		}
	}
	p.Line("- Don't start %s again before you have emptied their data directories. "+
		"Then add each node back with `licet cluster replace`.", otherNodes)
}

// BackupSummary describes a backup file in the output of commands.
type BackupSummary struct {
	File string `json:"file"`
	signed.BackupHeader
	Bytes uint64 `json:"bytes"`
	// SHA256 covers the part of the file that the seal signs, and FileSHA256 the whole file.
	SHA256     string      `json:"sha256"`
	FileSHA256 string      `json:"file_sha256"`
	Clock      time.Time   `json:"clock"`
	Counts     []fsm.Count `json:"counts"`
	// Seal is "verified" if the signature was checked against --public-key, and "own" if it was checked only against
	// the key in the backup.
	Seal string `json:"seal"`
	// PrivateKey is true if the backup contains the cluster's private signing key.
	PrivateKey bool `json:"private_key,omitempty"`
}

// Describe summarises a backup that was read from the named file.
func Describe(name string, b *backup.Backup) BackupSummary {
	v := b.State.View()
	return BackupSummary{
		File:         name,
		BackupHeader: b.BackupHeader,
		Bytes:        b.Bytes,
		SHA256:       b.SHA256,
		FileSHA256:   b.FileSHA256,
		Clock:        v.Clock().Wall(),
		Counts:       v.Counts(),
		Seal:         "own",
		PrivateKey:   b.SigningKey != nil,
	}
}

// OpenBackup reads a complete backup. With --public-key, it also verifies who signed it.
func OpenBackup(s *command.Session, name string, source io.Reader) (*backup.Backup, error) {
	b, err := backup.Read(source)
	switch {
	case errors.Is(err, backup.ErrDamaged), errors.Is(err, backup.ErrNewer), errors.Is(err, store.ErrSnapshotVersion):
		return nil, command.Failf(command.ExitRefused,
			"Use another copy of the backup, or the version of licet that wrote it.", "%.200s: %v", name, err)
	case err != nil:
		return nil, s.Usagef("%v", command.ShortenPathError(err))
	case !s.IsSet("public-key"):
		return b, nil
	}
	keyFile := s.String("public-key")
	text, err := s.ReadPEM("--public-key", keyFile)
	if err != nil {
		return nil, err
	}
	keys, err := client.ParsePublicKeys(text)
	if err != nil {
		return nil, s.Usagef("--public-key: %s: %v", keyFile, err)
	}
	if err := b.Verify(keys); err != nil {
		return nil, command.Failf(command.ExitRefused,
			"Do not restore this backup unless you know where it comes from.", "%.200s: %v", name, err)
	}
	return b, nil
}
