package admin

import (
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var run = commandtest.CommandRunner(command.WithSubcommands(Cluster, Backup, Restore), Group)
