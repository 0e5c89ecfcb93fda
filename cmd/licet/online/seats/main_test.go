package seats

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	runcmd "github.com/licet/licet/cmd/licet/run"
)

var run = commandtest.ProgramRunner(command.Program{
	Commands: []func() *cli.Command{func() *cli.Command { return Pool(nil) }, Checkout, runcmd.Command, Lease, Queue},
	Aliases:  []command.Alias{{Old: "pool change", New: "pool update", Flag: "replace-products"}},
})
