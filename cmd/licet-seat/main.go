// Command licet-seat is the small program for desktops. It has those commands of licet that the user
// of a seat needs, and it keeps a seat or checks named users for an application in any language.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet-seat/internal/keeper"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/signing"
	"github.com/licet/licet/cmd/licet/online/seats"
	"github.com/licet/licet/cmd/licet/process"
	"github.com/licet/licet/cmd/licet/run"
)

// release is the version of a released program. The linker sets it.
var release string

const examples = `
licet-seat run cad -- ./solve model.dat
licet-seat borrow cad --days 7
# Activate an offline computer: write a request on it, send that from a connected one, then load the response
licet-seat borrow cad --days longest --request cad.request
licet-seat borrow --for cad.request --out cad.response
licet-seat borrow --load cad.response
licet-seat return cad
licet-seat mine
licet-seat free
licet-seat verify intranet.key --public-key cluster.pub
licet-seat check
licet-seat keep 1
licet-seat serve --public-key vendor.pub --dir /var/lib/wiki-license
licet-seat version
licet-seat help borrow
`

func program() command.Program {
	return command.Program{
		Desktop: true, Name: "licet-seat", Usage: "check out, borrow and return seats from a licet license server",
		Version:  command.FullVersion(release),
		Examples: examples,
		Commands: []func() *cli.Command{
			run.Command, seats.DesktopBorrow, seats.DesktopReturn, seats.DesktopMine, seats.DesktopFree,
			signing.Verify, checkCommand, keepCommand, serveCommand, command.Version,
		},
	}
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := program().Run(ctx, os.Args, command.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Environ: os.Environ()})
	stop()
	process.Exit(code)
}

// keepCommand returns `licet-seat keep`, which client libraries start as a child process (see package keeper).
func keepCommand() *cli.Command {
	return command.Verb{
		Name: "keep", Usage: "hold a seat for the application that starts this program", Args: []string{"PROTOCOL"},
		About: "The licet client libraries run this command for you.\n" +
			"PROTOCOL is the version of the pipe protocol, currently " + keeper.Protocol +
			". See docs/internals/pipe-protocol.md.",
		Run: func(s *command.Session) error {
			detach()
			terms := make(chan os.Signal, 1)
			signal.Notify(terms, syscall.SIGTERM)
			// Ctrl-C is for the application, which may need its seat to save the user's work.
			if !keeper.Serve(context.WithoutCancel(s.Ctx()), terms, s.Args[0], s.In, s.Out) {
				return command.ProgramExit{Code: command.ExitInternal}
			}
			return nil
		},
	}.Command()
}
