package contracts

import "github.com/licet/licet/cmd/licet/command/commandtest"

var run = commandtest.CommandRunner(Account)
