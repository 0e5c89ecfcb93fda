package catalog

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/logs"
	"github.com/licet/licet/cmd/licet/online/observe"
)

// Program has only the commands for FlexNet and RLM. No node runs on Windows, but many license servers do.
func Program(release string) command.Program {
	report := func() *cli.Command {
		return command.Group("report", "report on the debug log of a FlexNet or RLM server", logs.Command())
	}
	return command.Program{
		Usage:    "analyse and monitor a FlexNet or RLM server (the only features of licet on Windows)",
		Version:  command.VersionOf(release),
		Commands: []func() *cli.Command{report, observe.Command, command.Version}, Examples: examples,
	}
}
