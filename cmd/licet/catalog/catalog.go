package catalog

import (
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
		Commands: commandsFor(runtime.GOOS), Aliases: aliases, Examples: examples,
	}
}

// commands returns the constructors of the top-level commands, in the order of the help.
func commands() []func() *cli.Command {
	cluster := command.WithSubcommands(admin.Cluster,
		admin.Backup, admin.Restore, install.RecoveryFile, install.Invite, install.RevokeNode, install.Convert,
		health.Alive, health.Ready, server.Config, certs.TLS, admin.Keys, admin.Gossip, datadir.Debug)
	settings := command.WithSubcommands(admin.Settings, history.Price, admin.Webhook, admin.Notification)
	lease := command.WithSubcommands(seats.Lease, seats.Mine, seats.Project)
	pool := command.WithSubcommands(seats.Pool, flexnet.Import)
	report := command.WithSubcommands(history.Report, logs.Command)
	audit := command.WithSubcommands(history.Audit, history.Events)
	return slices.Concat(
		command.HelpSection("Get started", dev.Command, login.Login, health.Status, live.Top),
		command.HelpSection("Use seats",
			run.Command, seats.Checkout, seats.Checkin, seats.Explain, lease, seats.Queue,
			seats.Denials, slurm.Command),
		command.HelpSection("Manage licenses",
			contracts.Vendors, contracts.Contract, pool, admin.Group, contracts.Instance,
			contracts.Account, history.Person, report, audit, observe.Command),
		command.HelpSection("Sell licenses", signing.Vendor, admin.Customer, signing.Verify),
		command.HelpSection("Operate the cluster",
			install.Init, install.Join, server.Command, health.Doctor, cluster, admin.Token, settings),
		command.HelpSection("Other", login.Logout, command.Completion, command.Version),
	)
}
