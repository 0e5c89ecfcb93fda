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
		Name: "ready", Usage: "check that nodes are ready to serve requests; needs no token",
		Run: probeEach((*client.Client).Ready, "serves", "is ready"),
		About: "Exit code 6: at least one of the nodes in --endpoints is not ready or does not respond.\n" +
			"With -o json the output is {\"ready\": [...]}, a list of the endpoints.",
	}.Command()
}

// Alive is `licet cluster alive`.
func Alive() *cli.Command {
	return command.Verb{
		Name: "alive", Usage: "check that nodes are running, for health checks; needs no token",
		Run: probeEach((*client.Client).Health, "runs", "is running"),
		About: "A node without a quorum is alive but not ready; restarting it would not help.\n" +
			"Exit code 6: at least one of the nodes in --endpoints does not respond.\n" +
			"With -o json the output is {\"alive\": [...]}, a list of the endpoints.",
	}.Command()
}

// probeEach returns a command that probes the endpoints in turn, and stops at the first one that fails. After each
// endpoint, it prints pipeText for scripts, or terminalText on a terminal.
func probeEach(
	probe func(*client.Client, context.Context) (*client.Answer[apiv1.Health], error), pipeText, terminalText string,
) func(*command.Session) error {
	return func(s *command.Session) error {
		c, err := s.Client()
		if err != nil {
			return err
		}
		defer c.Close()
		endpoints := s.NodeEndpoints(c)
		for _, endpoint := range endpoints {
			nodeClient, err := c.At(endpoint)
			if err != nil {
				return err
			}
			if _, err := probe(nodeClient, s.Ctx()); err != nil {
				return err
			}
		}
		return s.PrintValue(map[string][]string{s.Command.Name: endpoints}, func(p *command.Page) {
			text := pipeText
			if p.Short {
				text = terminalText
			}
			for _, endpoint := range endpoints {
				p.Line("%s %s", command.Sanitise(endpoint), text)
			}
		})
	}
}
