package seats

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command/commandtest"
	runcmd "github.com/licet/licet/cmd/licet/run"
)

var run = commandtest.CommandRunner(func() *cli.Command { return Pool(nil) }, Checkout, runcmd.Command, Lease, Queue)
