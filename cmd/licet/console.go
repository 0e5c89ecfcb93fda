package main

import (
	"context"
	"net/http"

	"github.com/hashicorp/go-hclog"
	"github.com/urfave/cli/v2"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/console"
	"github.com/licet/licet/issuer"
)

// withConsole puts the web pages in front of the API, unless they are turned off. They stop waiting for changes when ctx ends.
func withConsole(ctx context.Context, c config.HTTP, handler http.Handler, running *cluster.Node, signsIn *issuer.Issuer, log hclog.Logger) http.Handler {
	if !c.Console {
		return handler
	}
	return console.New(console.Options{API: handler, Key: running.SessionKey, Issuer: signsIn, Examine: examineOne, Stopping: ctx.Done(), Log: log})
}

// examineOne is the doctor for a client that reaches one node only.
func examineOne(ctx context.Context, c *client.Client) (checks []console.Check) {
	d := &doctor{session: &session{Context: &cli.Context{Context: ctx}}}
	nodes := askAll(ctx, c, c.Endpoints())
	d.examineParts(c, nodes, membersOf(ctx, c, nodes))
	for _, x := range d.Checks {
		checks = append(checks, console.Check{Result: string(x.Result), Detail: x.Check + ": " + x.Detail, Next: x.Next})
	}
	return checks
}
