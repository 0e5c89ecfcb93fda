package server

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/offline/certs"
	"github.com/licet/licet/cmd/licet/offline/signing"
)

var run = commandtest.CommandRunner(clusterGroup, signing.Vendor)

func clusterGroup() *cli.Command { return command.Group("cluster", "", Config(), certs.TLS(), keys()) }

// keys asks a node, as any command of package online does.
func keys() *cli.Command {
	return command.Verb{Name: "keys", Run: func(s *command.Session) error {
		a, err := s.Query((*client.Client).Keys).Send()
		if err != nil {
			return err
		}
		return s.Write(a.Raw)
	}}.Command()
}
