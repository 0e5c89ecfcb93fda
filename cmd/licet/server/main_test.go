package server

import (
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/offline/certs"
	"github.com/licet/licet/cmd/licet/offline/signing"
)

var run = commandtest.CommandRunner(Config, certs.TLS, signing.Vendor, keys)

// keys asks a node, as any command of package online does.
func keys() *cli.Command {
	return command.Verb{Name: "keys", Run: func(s *command.Session) error {
		a, err := command.Read(s, func(c *client.Client, _ []client.ReadOption) (*client.Answer[apiv1.Keys], error) {
			return c.Keys(s.Ctx())
		})
		if err != nil {
			return err
		}
		return s.Write(a.Raw)
	}}.Command()
}
