// Package server runs a node: it reads the configuration, and wires the cluster, the API and the console together.
package server

import (
	"errors"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/config"
)

const (
	// These are the names of the callers who use the operator token and the metrics token.
	operatorActor = "operator"
	metricsActor  = "metrics"
	// MinTokenBytes is the shortest token that is accepted, in bytes.
	MinTokenBytes = 16
	// drainTimeout limits how long a shutdown waits for requests in progress.
	drainTimeout = 5 * time.Second
)

// Command is `licet server`.
func Command() *cli.Command {
	return command.Verb{
		Name: "server", Usage: "run a node",
		About: "The node runs until it receives SIGINT or SIGTERM. On SIGHUP it reloads its certificates and\n" +
			"configuration, and logs any changes that need a restart. The log goes to standard error.\n" +
			"Exit codes:\n" +
			"  0  the node was stopped, or left its cluster\n" +
			"  1  the node failed\n" +
			"  2  the configuration is invalid\n" +
			"  8  the node is not a member of its cluster. Do not start it again with this data",
		Flags: []cli.Flag{
			&cli.StringFlag{
				Name:     "config",
				Usage:    "`FILE` with the node's configuration (see `licet cluster config example`)",
				Required: true,
			},
			&cli.StringSliceFlag{
				Name: "set", Usage: "override a setting: `KEY=VALUE`, such as log.level=debug; you can repeat the flag",
			},
			&cli.BoolFlag{
				Name: "stay-down",
				Usage: "if a restart would not help, wait for a signal instead of exiting; " +
					"for Docker, which ignores exit codes",
			},
		},
		Run: func(s *command.Session) error {
			err := loadConfigAndRun(s)
			if s.Bool("stay-down") && s.Ctx().Err() == nil {
				return stayDown(s, err)
			}
			return err
		},
	}.Command()
}

// loadConfigAndRun runs the node until it stops.
func loadConfigAndRun(s *command.Session) error {
	readConfig := func() (config.Config, error) { return LoadConfig(s, s.String("config")) }
	c, err := readConfig()
	if err != nil {
		return err
	}
	process := Process{ReadConfig: readConfig, Logs: s.Err, Version: s.Program.Version}
	err = process.Run(s.Ctx(), c)
	return explainNotMember(ExplainPortInUse(err))
}

// stayDown says why the node has stopped. Unless a restart may fix the failure, the process waits to be stopped.
func stayDown(s *command.Session, err error) error {
	code := command.ExitOK
	if err != nil {
		const noColour = false
		code = command.PrintError(err, s.OutputFormat() == command.OutputJSON, noColour, s.Err)
	}
	restartMayHelp := code == command.ExitInternal
	if !restartMayHelp {
		s.Note("the node stays down (exit code %d); fix the cause, then restart it", code)
		<-s.Ctx().Done()
	}
	return command.ProgramExit{Code: code}
}

// explainNotMember adds an exit code and a next step to the error of a node that was removed or has left.
func explainNotMember(err error) error {
	if !errors.Is(err, cluster.ErrNotMember) {
		return err
	}
	return &command.Failure{
		Exit: command.ExitNotMember, Code: "not_member", Detail: err.Error(), Cause: err,
		Next: "Don't restart the node with this data. " +
			"To bring the machine back, empty the data directory, start the node and " +
			"run `licet cluster replace` with its id.",
	}
}

// ExplainPortInUse adds a next step to an "address already in use" error, and returns other errors unchanged.
func ExplainPortInUse(err error) error {
	// errors.Is would not work, because memberlist doesn't wrap the error.
	if err == nil || !strings.Contains(err.Error(), syscall.EADDRINUSE.Error()) {
		return err
	}
	return command.Failf(command.ExitInternal,
		"Another process is using that port, possibly this same node: `ss -ltnup` shows which. "+
			"Stop it, or choose another port.", "%v", err)
}
