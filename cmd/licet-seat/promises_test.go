package main

import (
	"testing"

	"github.com/licet/licet/cmd/licet/command/commandtest"
)

// Scripts that were written for an earlier version find each command and flag.
func TestCommandsStay(t *testing.T) { commandtest.CheckReleasedCommands(t, program()) }

func TestEveryVerbHasAnExample(t *testing.T) { commandtest.CheckExamples(t, program()) }

func TestAdviceNamesWhatExists(t *testing.T) { commandtest.CheckSource(t, program(), "../..") }
