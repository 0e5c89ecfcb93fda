package install

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/transport"
)

const (
	defaultInvitationTTL = time.Hour
	// defaultMachines is enough for a cluster of five.
	defaultMachines = 4
	maxMachines     = 100
)

func machinesFlag() cli.Flag {
	return &cli.StringFlag{Name: "machines", Usage: "let up to `N` machines use the join command, 1 to 100 (default 4)"}
}

func parseMachinesFlag(s *command.Session) (uint64, error) {
	if !s.IsSet("machines") {
		return defaultMachines, nil
	}
	n, err := humanize.ParseUint(s.String("machines"), 1, maxMachines)
	if err != nil {
		return 0, s.Usagef("--machines: %v", err)
	}
	return n, nil
}

func configFlag() cli.Flag {
	return &cli.StringFlag{
		Name:  "config",
		Usage: "`FILE` with the configuration of this machine's node",
		Value: filepath.Join(systemConfigDir, configFile),
	}
}

// Invite is `licet cluster invite`.
func Invite() *cli.Command {
	return command.Verb{
		Name: "invite", Usage: "print a join command for other machines", Run: runInvite,
		Flags: []cli.Flag{
			configFlag(),
			&cli.StringFlag{
				Name:  "ttl",
				Usage: "`DURATION` for which the join command works, 1m to 24h (default 1h)",
			},
			machinesFlag(),
			&cli.BoolFlag{
				Name:  "withdraw",
				Usage: "withdraw all join commands that were created on this machine, instead of creating one",
			},
		},
		About: "Run it as root on a node. Anybody who has the join command can fetch the cluster's keys from\n" +
			"this node, until the command expires or is used up.\n" +
			"The audit trail records each machine that used it.",
	}.Command()
}

// joinCommand describes a `licet join` command for other machines, as it is printed.
type joinCommand struct {
	Token    string    `json:"token"`
	Expires  time.Time `json:"expires"`
	Machines uint64    `json:"machines"`
}

func (i joinCommand) show(p *command.Page) {
	p.Line("Run this join command as root on each additional machine. It is valid until %s, on up to %s. "+
		"Keep it secret:\n\n  licet join %s",
		humanize.FormatTime(i.Expires), humanize.Plural(i.Machines, "machine"), i.Token)
}

func runInvite(s *command.Session) error {
	ttl, err := s.Duration("ttl", defaultInvitationTTL, time.Minute, server.MaxInvitationTTL)
	if err != nil {
		return err
	}
	machines, err := parseMachinesFlag(s)
	if err != nil {
		return err
	}
	c, err := server.LoadConfig(s, s.String("config"))
	if err != nil {
		return err
	}
	if s.Bool("withdraw") {
		return withdrawInvitations(s, c)
	}
	join, err := createJoinCommand(c, ttl, machines)
	if err != nil {
		return err
	}
	return s.PrintValue(join, join.show)
}

func withdrawInvitations(s *command.Session, c config.Config) error {
	if s.IsSet("ttl") || s.IsSet("machines") {
		return s.Usagef("--withdraw creates no join command, so it can't be combined with --ttl or --machines")
	}
	n, err := server.InvitationDirOf(c).WithdrawOlderThan(0) // of any age
	if err != nil {
		return command.Failf(command.ExitInternal, "Run the command as root.",
			"invite: %v", command.ShortenPathError(err))
	}
	return s.PrintValue(map[string]int{"withdrawn": n}, func(p *command.Page) {
		p.Line("Node %s has withdrawn %s. A join command that ends with another node's "+
			"address must be withdrawn on that node.", c.Node.ID, humanize.Plural(n, "join command"))
		p.Line("`licet audit list --actor invitation` shows which machines have fetched the keys.")
	})
}

// createJoinCommand issues an invitation, and records it in the data directory, where the running node counts its
// uses.
func createJoinCommand(c config.Config, ttl time.Duration, machines uint64) (joinCommand, error) {
	certificates, err := server.LoadCertificates(c, nil)
	if err != nil {
		return joinCommand{}, err
	}
	expiry := time.Now().Add(ttl).UTC().Truncate(time.Second)
	issued, err := certificates.Invite(c.Node.Advertise.String(), expiry)
	if errors.Is(err, transport.ErrNoAuthorityKey) {
		return joinCommand{}, command.Failf(command.ExitRefused,
			"Run `licet cluster convert`, or issue the new node's certificate manually. "+
				"See docs/upgrade.md and docs/tls.md.",
			"node %s can't invite other machines, because it does not have the CA key", c.Node.ID)
	}
	if err != nil {
		return joinCommand{}, err
	}
	dir := server.InvitationDirOf(c)
	addErr := dir.Add(issued.ID(), machines)
	// This command runs as root, but the node's user must be able to update the files.
	chownErr := chownLike(c.Node.DataDir, string(dir))
	return joinCommand{issued.Token(), expiry, machines}, errors.Join(addErr, chownErr)
}
