package certs

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var run = commandtest.CommandRunner(func() *cli.Command { return command.Group("cluster", "", TLS()) })
