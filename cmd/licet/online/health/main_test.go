package health

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var run = commandtest.CommandRunner(Status, Doctor, clusterGroup)

func clusterGroup() *cli.Command { return command.Group("cluster", "", Members(), Alive(), Ready()) }
