package history

import (
	"flag"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var run = commandtest.Only(Audit, Report, Events)

var update = flag.Bool("update", false, "write the examples of the manual anew")
