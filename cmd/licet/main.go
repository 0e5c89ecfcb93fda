// Command licet is a clustered license server, its administration tool and its client. The code is in subpackages:
//
//   - catalog lists the commands, and command has what they all share;
//   - install sets nodes up, and server and dev run them;
//   - the packages in online call the API, and those in offline need no cluster;
//   - live has the screens that keep themselves up to date;
//   - run implements `licet run`, and process supervises the program that it starts.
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
