// Package catalog lists the commands of licet. It is separate from main so that tests can run a command without
// starting a process. It is not a stable API.
package catalog

import (
	_ "embed" // the examples
	"runtime"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/dev"
	"github.com/licet/licet/cmd/licet/install"
	"github.com/licet/licet/cmd/licet/live"
	"github.com/licet/licet/cmd/licet/login"
	"github.com/licet/licet/cmd/licet/offline/certs"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/cmd/licet/offline/flexnet"
	"github.com/licet/licet/cmd/licet/offline/logs"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/cmd/licet/online/admin"
	"github.com/licet/licet/cmd/licet/online/configuration"
	"github.com/licet/licet/cmd/licet/online/contracts"
	"github.com/licet/licet/cmd/licet/online/health"
	"github.com/licet/licet/cmd/licet/online/history"
	"github.com/licet/licet/cmd/licet/online/observe"
	"github.com/licet/licet/cmd/licet/online/seats"
	"github.com/licet/licet/cmd/licet/online/slurm"
	"github.com/licet/licet/cmd/licet/run"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/fsm/roles"
)

// Program returns licet with all its commands. release is the version of a release build, or "".
func Program(release string) command.Program {
	var roleNames []string
	for _, role := range roles.Roles() {
		roleNames = append(roleNames, string(role))
	}
	return command.Program{
		Version: command.FullVersion(release), Roles: roleNames, RunOrWatch: live.RunOrWatch, Login: login.LoadSaved,
		Commands: commandsFor(runtime.GOOS), Examples: examples,
	}
}

// commands returns the constructors of the top-level commands, in the order of the help.
func commands() []func() *cli.Command {
	cluster := command.WithSubcommands(admin.Cluster,
		admin.Backup, admin.Restore, install.RecoveryFile, install.Invite, install.RevokeNode, install.Convert,
		health.Alive, health.Ready, server.Config, certs.TLS, admin.Keys, admin.Gossip, datadir.Debug)
	settings := command.WithSubcommands(admin.Settings, history.Price, admin.Webhook, admin.Notification)
	lease := command.WithSubcommands(seats.Lease, seats.Mine, seats.Project)
	pool := command.WithSubcommands(func() *cli.Command { return seats.Pool(history.OfPool) }, flexnet.Import)
	report := command.WithSubcommands(history.Report, contracts.Billing, logs.Command)
	audit := command.WithSubcommands(history.Audit, history.Events)
	return slices.Concat(
		command.HelpSection("Get started", dev.Command, login.Login, health.Status, live.Top),
		command.HelpSection("Use seats",
			run.Command, seats.Checkout, seats.Checkin, seats.Use, seats.Explain, lease, seats.Queue,
			history.Denials, slurm.Command),
		command.HelpSection("Manage licenses",
			contracts.Contract, pool, admin.Group, contracts.Instance,
			contracts.Account, history.Person, report, audit, observe.Command),
		command.HelpSection("Keep the configuration in files",
			configuration.Export, configuration.Diff, configuration.Apply),
		command.HelpSection("Sell licenses", signing.Vendor, admin.Customer, signing.Verify),
		command.HelpSection("Operate the cluster",
			install.Init, install.Join, server.Command, health.Doctor, cluster, admin.Token, settings),
		command.HelpSection("Other", login.Logout, command.Completion, command.Version),
	)
}

// examples are shown in the help of the command that each of them calls. A test parses them all.
//
//go:embed examples.txt
var examples string

const (
	adviceUseLinux = "Run it on a Linux machine. Then manage the cluster from here, after `licet login URL`."
	adviceUseNode  = "Run it as root on one of the cluster's nodes."
)

// nodeCommands are the commands that run a node or use a node's files, each with advice for a user of Windows.
var nodeCommands = map[string]string{
	"dev":                   adviceUseLinux,
	"init":                  adviceUseLinux,
	"join":                  adviceUseLinux,
	"server":                adviceUseLinux,
	"cluster config check":  adviceUseNode,
	"cluster convert":       adviceUseNode,
	"cluster debug data":    adviceUseNode,
	"cluster invite":        adviceUseNode,
	"cluster recover":       adviceUseNode,
	"cluster recovery-file": adviceUseNode,
	"cluster revoke-node":   adviceUseNode,
}

// commandsFor returns the commands for an operating system. Windows has the same ones as the other systems, so that
// the help works alike, but its nodeCommands only explain why they can't run.
func commandsFor(system string) []func() *cli.Command {
	all := commands()
	if system != "windows" {
		return all
	}
	for i, build := range all {
		all[i] = func() *cli.Command {
			top := build()
			command.Walk([]*cli.Command{top}, disableIfNodeCommand)
			return top
		}
	}
	return all
}

func disableIfNodeCommand(path string, c *cli.Command) {
	if path == "doctor" {
		c.Before = rejectNodeChecks
	}
	advice, needsNode := nodeCommands[path]
	if !needsNode {
		return
	}
	c.Usage += " (not on Windows)"
	for _, flag := range c.Flags {
		if text, ok := flag.(*cli.StringFlag); ok {
			text.Required = false // or the user would be asked for the flag first
		}
	}
	c.Action = func(*cli.Context) error { return noNodeError(path, advice) }
}

// rejectNodeChecks lets the doctor check a cluster, but not a local node.
func rejectNodeChecks(c *cli.Context) error {
	if c.IsSet("config") {
		return noNodeError("doctor --config", adviceUseNode)
	}
	return nil
}

func noNodeError(path, advice string) error {
	return command.Usagef(advice, "%s needs a node on this machine, and nodes don't run on Windows", path)
}
