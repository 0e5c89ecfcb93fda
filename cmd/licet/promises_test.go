package main

import (
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// Scripts that were written for an earlier version find each command and flag.
func TestCommandsStay(t *testing.T) { commandtest.CheckReleasedCommands(t, program()) }
