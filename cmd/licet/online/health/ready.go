package health

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

// Ready is `licet cluster ready`.
func Ready() *cli.Command {
	return command.Verb{
		Name: "ready", Usage: "check that nodes serve, without a token", Run: askEach((*client.Client).Ready, "serves"),
		About: "Exit code 6: at least one of the nodes in --endpoints does not serve or does not answer.\n" +
			"With -o json the output is {\"ready\": [...]}, the endpoints.",
	}.Command()
}

// Alive is `licet cluster alive`.
func Alive() *cli.Command {
	return command.Verb{
		Name: "alive", Usage: "check that nodes run; for health checks, without a token", Run: askEach((*client.Client).Health, "runs"),
		About: "A node without a majority is alive, but not ready: a restart would not help it.\n" +
			"Exit code 6: at least one of the nodes in --endpoints does not answer.\n" +
			"With -o json the output is {\"alive\": [...]}, the endpoints.",
	}.Command()
}

// askEach asks node by node, and stops at the first one that says no.
func askEach(ask func(*client.Client, context.Context) (*client.Answer[apiv1.Health], error), yes string) func(*command.Session) error {
	return func(s *command.Session) error {
		c, err := s.Client()
		if err != nil {
			return err
		}
		defer c.Close()
		for _, endpoint := range c.Endpoints() {
			one, err := c.At(endpoint)
			if err != nil {
				return err
			}
			if _, err := ask(one, s.Ctx()); err != nil {
				return err
			}
		}
		return s.PrintOwn(map[string][]string{s.Command.Name: c.Endpoints()}, func(p *command.Page) {
			for _, endpoint := range c.Endpoints() {
				p.Line("%s %s", command.Clean(endpoint), yes)
			}
		})
	}
}
