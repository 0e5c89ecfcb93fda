package main

import (
	"context"
	"os/signal"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/desktop/keeper"
)

// keepCommand returns `licet-seat keep`, which client libraries start as a child process (see package keeper).
func keepCommand() *cli.Command {
	return command.Verb{
		Name: "keep", Usage: "hold a seat for the application that starts this program", Args: []string{"PROTOCOL"},
		About: "The licet client libraries for C, Python, Java and C# run this command for you.\n" +
			"PROTOCOL is the version of the pipe protocol, currently " + keeper.Protocol + ". See docs/internals/pipe-protocol.md.",
		Run: func(s *command.Session) error {
			detach()
			// Ctrl-C is for the application, which may need its seat to save the user's work.
			ctx, stop := signal.NotifyContext(context.WithoutCancel(s.Ctx()), syscall.SIGTERM)
			defer stop()
			if !keeper.Serve(ctx, s.Args[0], s.In, s.Out) {
				return command.ProgramExit{Code: command.ExitInternal}
			}
			return nil
		},
	}.Command()
}
