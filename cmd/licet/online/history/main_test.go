package history

import (
	"github.com/licet/licet/cmd/licet/command/commandtest"
)

var run = commandtest.CommandRunner(Audit, Report, Events)
