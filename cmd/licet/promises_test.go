package main

import (
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// Scripts that follow the manual of the latest release find each command and flag.
func TestCommandsStay(t *testing.T) { commandtest.CheckReleasedCommands(t, program()) }
