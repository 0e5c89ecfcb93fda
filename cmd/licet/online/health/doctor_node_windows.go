package health

import (
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

// checkLocalNode rejects --config, because nodes don't run on Windows.
func (d *doctor) checkLocalNode(*client.Options) error {
	return command.Failf(command.ExitUsage,
		"Run the command on the node's machine, or leave out --config to check the cluster from here.",
		"--config checks the node on this machine, but nodes don't run on Windows")
}
