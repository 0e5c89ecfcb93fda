package install

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/transport"
)

const (
	joinTokenFile      = "cluster-join-token"
	nodeRequestTimeout = 15 * time.Second
)

// Join is `licet join`.
func Join() *cli.Command {
	return command.Verb{
		Name:  "join",
		Usage: "add this machine to a cluster, or bring it back",
		Args:  []string{"INVITATION"},
		Flags: installFlags(),
		Run:   runJoin,
		About: "INVITATION comes from `licet init` or `licet cluster invite`; with -, licet reads it from\n" +
			"standard input. This machine uses it to verify the cluster, and to fetch the cluster's keys and\n" +
			"settings.\n" +
			"With the Linux package, the command also starts the node. Otherwise, start it within a day.\n" +
			"A machine with the same name as a member that has lost its data replaces that member.\n" +
			"If the other nodes can't reach this one because --host was wrong, run the command again with the\n" +
			"correct host.\n" +
			"Exit code 3: the invitation was rejected, or this machine already has a node. Nothing was changed.",
	}.Command()
}

// runJoin exchanges the invitation for the cluster's settings and secrets (the welcome).
func runJoin(s *command.Session) error {
	token := s.Args[0]
	if token == "-" {
		text, err := s.ReadFile("INVITATION", "-", command.MaxInputSize)
		if err != nil {
			return err
		}
		token = string(text)
	}
	invitation, err := transport.ParseInvitation(token)
	if err != nil {
		return command.Usagef("Copy the whole join command again, or run "+
			"`licet cluster invite` on a node to get a new one.", "join: INVITATION: %v", err)
	}
	inst, err := newInstaller(s, true)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(s.Ctx(), nodeRequestTimeout)
	defer cancel()
	answer, err := invitation.Accept(ctx, inst.nodeID())
	if err != nil {
		return explainInvitationError(err, invitation.Address)
	}
	var welcome server.Welcome
	if err := json.Unmarshal(answer, &welcome); err != nil || welcome.Files == nil {
		return command.Failf(command.ExitInternal, "Install the cluster's version of licet on this machine.",
			"the response from the node at %s can't be read", invitation.Address)
	}
	return inst.join(welcome, invitation.Address)
}

// join installs the cluster's settings and secrets on this machine, and starts the node if it can.
func (inst *installer) join(welcome server.Welcome, inviter string) error {
	peers := slices.Concat(welcome.Peers, []string{inviter}, inst.overrides["cluster.peers"])
	slices.Sort(peers)
	inst.settings["cluster.peers"] = slices.Compact(peers)
	// The node presents this second token when it starts and asks to become a member. welcome.Files is part of
	// welcome.Shared, so install writes the file.
	welcome.Files["cluster.join_token_file"] = []byte(welcome.JoinToken + "\n")
	inst.chooseGossipAddresses(welcome.Shared)
	c, err := inst.install(welcome.Shared, inst.undoUnreachedJoin)
	if err != nil {
		return err
	}
	members, err := inst.startService(c)
	if err != nil {
		return err
	}
	return inst.PrintValue(inst.result(c, welcome.Cluster, members), func(p *command.Page) {
		if members == nil {
			p.Line("Node %s is ready to join cluster %s, as %s.", c.Node.ID, welcome.Cluster, c.Node.Advertise)
			inst.printStartHint(p)
			return
		}
		names := joinNames(members, func(m apiv1.Member) string { return m.ID })
		p.Line("Node %s has joined cluster %s, which has %s: %s.",
			c.Node.ID, welcome.Cluster, humanize.Plural(len(members), "member"), names)
		if len(members) == 2 {
			p.Line("Add a third node: with two, the cluster stops if either one fails.")
		}
		p.Line("Clients learn of the new node when they next contact the cluster. " +
			"Give running programs five minutes\nfor that before you stop or replace the nodes that they know.")
	})
}

// undoUnreachedJoin runs just before the new files are moved into place. It normally does nothing. But an earlier
// `licet join` may have added this node under an address that the other nodes never reached. undoUnreachedJoin undoes
// that join, so that the node can join again with the correct address.
func (inst *installer) undoUnreachedJoin(config.Config) error {
	if !inst.joinedButUnreached {
		return nil
	}
	if err := inst.stopService(); err != nil {
		return err
	}
	if err := cluster.UndoIncompleteJoin(inst.dataDir()); err != nil {
		return command.Failf(command.ExitRefused, "Stop the node, and run the command again.", "%v", err)
	}
	return nil
}

func explainInvitationError(err error, address string) error {
	const inviteHint = "`licet cluster invite`, run as root on a running node, prints a new join command."
	declined, isDeclined := errors.AsType[transport.Declined](err)
	switch {
	case isDeclined && strings.HasPrefix(string(declined), "the token"):
		// The node gives its reason only as text. Every release calls the invitation a token there.
		reason := strings.Replace(string(declined), "the token", "the invitation", 1)
		return command.Failf(command.ExitRefused, inviteHint,
			"the node at %s rejected the request: %s. Nothing was changed.", address, reason)
	case isDeclined:
		return command.Failf(command.ExitRefused,
			"Check the members with `licet status` on that machine. Then run the same join command again.",
			"the node at %s rejected the request: %s. Nothing was changed.", address,
			strings.TrimSuffix(string(declined), "."))
	case errors.Is(err, transport.ErrForeignAuthority):
		return command.Failf(command.ExitRefused,
			"Check that you copied the whole join command, and that the address belongs to your cluster. "+inviteHint,
			"the node at %s does not belong to the cluster of this invitation. "+
				"No secret was sent to it, and nothing was changed.", address)
	case errors.Is(err, transport.ErrExpired),
		errors.Is(err, transport.ErrNotYetValid),
		errors.Is(err, transport.ErrAuthorityInvalid):
		// The error is about a certificate's period of validity, and its text completes the sentence.
		return command.Failf(command.ExitRefused, "Correct the clock on this machine or on that node.",
			"this machine's clock shows %s, and on the node at %s the %v",
			humanize.FormatTime(time.Now()), address, err)
	}
	return command.Failf(command.ExitUnreachable,
		"Check that the node is running, and that no firewall blocks its port. If the node is gone, "+inviteHint,
		"no node responds at %s: %v. Nothing was changed.", address, err)
}

const (
	defaultInvitationTTL = time.Hour
	// defaultMachines is enough for a cluster of five.
	defaultMachines = 4
	maxMachines     = 100
)

func machinesFlag() cli.Flag {
	return command.StringFlag("machines", "let up to `N` machines use the join command, 1 to 100 (default 4)")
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
			command.StringFlag("ttl", "`DURATION` for which the join command works, 1m to 24h (default 1h)"),
			machinesFlag(),
			command.BoolFlag("withdraw",
				"withdraw all join commands that were created on this machine, instead of creating one"),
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
				"See docs/tls.md.",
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
