package catalog

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
)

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
// help and aliases work alike, but its nodeCommands only explain why they can't run.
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

// disableIfNodeCommand makes a command fail with an explanation if it is one of nodeCommands.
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
	return command.Usagef(advice, "`licet %s` needs a node on this machine, and nodes don't run on Windows", path)
}
