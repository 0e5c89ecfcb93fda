package certs

import "github.com/licet/licet/cmd/licet/command/commandtest"

var run = commandtest.CommandRunner(TLS)
