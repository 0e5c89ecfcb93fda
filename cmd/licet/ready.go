package main

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func readyCommand(streams Streams) *cli.Command {
	return verb{
		name: "ready", usage: "check that nodes serve, without a token", run: askEach((*client.Client).Ready, "serves"),
		about: "Exit code 6: at least one of the nodes in --endpoints does not serve or does not answer.\n" +
			"With -o json the output is {\"ready\": [...]}, the endpoints.",
	}.command(streams)
}

func aliveCommand(streams Streams) *cli.Command {
	return verb{
		name: "alive", usage: "check that nodes run; for health checks, without a token", run: askEach((*client.Client).Health, "runs"),
		about: "A node without a majority is alive, but not ready: a restart would not help it.\n" +
			"Exit code 6: at least one of the nodes in --endpoints does not answer.\n" +
			"With -o json the output is {\"alive\": [...]}, the endpoints.",
	}.command(streams)
}

// askEach asks node by node, and stops at the first one that says no.
func askEach(ask func(*client.Client, context.Context) (*client.Answer[apiv1.Health], error), yes string) func(*session) error {
	return func(s *session) error {
		c, err := s.client()
		if err != nil {
			return err
		}
		defer c.Close()
		for _, endpoint := range c.Endpoints() {
			one, err := c.At(endpoint)
			if err != nil {
				return err
			}
			if _, err := ask(one, s.context()); err != nil {
				return err
			}
		}
		return s.printOwn(map[string][]string{s.name(): c.Endpoints()}, func(p *page) {
			for _, endpoint := range c.Endpoints() {
				p.line("%s %s", clean(endpoint), yes)
			}
		})
	}
}
