//go:build !windows

package catalog

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/dev"
	"github.com/licet/licet/cmd/licet/install"
	"github.com/licet/licet/cmd/licet/live"
	"github.com/licet/licet/cmd/licet/offline/certs"
	"github.com/licet/licet/cmd/licet/offline/datadir"
	"github.com/licet/licet/cmd/licet/offline/flexnet"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/cmd/licet/online/admin"
	"github.com/licet/licet/cmd/licet/online/contracts"
	"github.com/licet/licet/cmd/licet/online/health"
	"github.com/licet/licet/cmd/licet/online/history"
	"github.com/licet/licet/cmd/licet/online/observe"
	"github.com/licet/licet/cmd/licet/online/seats"
	"github.com/licet/licet/cmd/licet/server"
	"github.com/licet/licet/fsm"
)

// Program lists the commands in the order of the help. release is the version of a released program, or "".
func Program(release string) command.Program {
	var roles []string
	for _, role := range fsm.Roles() {
		roles = append(roles, string(role))
	}
	return command.Program{Version: command.VersionOf(release), Roles: roles, Show: live.Show, Commands: []func() *cli.Command{
		contracts.Contract, admin.Customer, contracts.Instance, contracts.Account, contracts.Request, admin.Notice, admin.Webhook,
		seats.Pool, admin.Group, flexnet.Import, observe.Command, seats.Checkout, seats.Run, seats.Explain, seats.Mine, seats.Lease, seats.Borrow, seats.Project, seats.Queue,
		health.Status, live.Top, health.Alive, health.Ready, health.Doctor,
		admin.Cluster, admin.Gossip,
		history.Audit, history.Report, history.Price, history.Events,
		admin.Token, contracts.Share, history.Person, admin.Settings, admin.Keys, contracts.Vendors, contracts.VendorKey,
		signing.Verify, signing.Vendor, certs.TLS,
		install.Init, install.Join, install.Convert, install.Invite, install.RecoveryFile, install.ShutOut,
		server.Config, func() *cli.Command { return server.Command(health.ForConsole) }, dev.Command,
		command.Version, command.Completion, admin.Backup, admin.Restore, datadir.Debug,
	}}
}
