package catalog

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/observe"
)

// Program has only the observer. No node runs on Windows, but many license servers do.
func Program(release string) command.Program {
	return command.Program{
		Usage:    "monitor a FlexNet or RLM server for a licet cluster (the only feature of licet on Windows)",
		Version:  command.VersionOf(release),
		Commands: []func() *cli.Command{observe.Command, command.Version}, Examples: examples,
	}
}
