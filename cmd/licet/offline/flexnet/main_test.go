package flexnet

import (
	"flag"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var run = commandtest.Only(Import)

var update = flag.Bool("update", false, "write the examples of the manual anew")
