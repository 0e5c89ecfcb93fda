package main

import (
	"strings"
	"testing"

	"github.com/licet/licet/cmd/licet/command"
)

func FuzzArguments(f *testing.F) {
	f.Add("instance create a b --allocate x=1 -o json")
	f.Add("-- -x --=--")
	f.Add("help help --help -h= -")
	f.Fuzz(func(t *testing.T, text string) {
		app := program().App(command.Streams{})
		arranged, err := command.Arrange(app, strings.Fields(text))
		if err != nil && arranged != nil {
			t.Fatal("both arguments and an error")
		}
	})
}
