// Command licet is a license server that is a cluster, its operator's tool and its client. This package only wires it:
//
//   - catalog lists the commands, and command has what they all share;
//   - install sets nodes up, and server and dev run them;
//   - the packages in online call the API, and those in offline need no cluster;
//   - live has the screens that keep themselves up to date;
//   - process runs the job of `licet run`.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/licet/licet/cmd/licet/catalog"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/process"
)

// release is the version of a released program. The linker sets it.
var release string

func program() command.Program { return catalog.Program(release) }

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := program().Run(ctx, os.Args, command.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Environ: os.Environ()})
	stop()
	process.Exit(code)
}
