package main

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

// nodeTimeout is how long each node has to answer.
const nodeTimeout = 4 * time.Second

func check() *cli.Command {
	return command.Verb{
		Name: "check", Usage: "check the connection to the license server, and report any problems", Run: runCheck,
		Flags: []cli.Flag{&cli.StringFlag{
			Name:  "vendor",
			Usage: "use the connection file `NAME`.licet, if there is one, instead of default.licet",
		}},
		About: "Checks the connection file, each node of the license server, and your token.\n" +
			"Exits with status 0 if at least one node is ready and accepts the token.",
	}.Command()
}

// checkResult is the result of one check.
type checkResult struct {
	Check  string `json:"check"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	Next   string `json:"next,omitempty"`
	err    error
}

func newCheckResult(check, fine string, err error) checkResult {
	f := checkResult{Check: check, OK: err == nil, Detail: fine, err: err}
	if err != nil {
		failure, _ := command.AsFailure(err)
		f.Detail, f.Next = failure.Detail, failure.Next
	}
	return f
}

func runCheck(s *command.Session) error {
	s.Vendor = s.String("vendor")
	file, err := s.Connection()
	if err != nil {
		return err
	}
	c, err := s.Connect(nil)
	if err != nil {
		return err
	}
	defer c.Close()
	checks, decisive := askCluster(s.Ctx(), c)
	source := cmp.Or(file.Path, "from flags and environment variables")
	all := append([]checkResult{newCheckResult("connection", source, nil)}, checks...)
	err = s.PrintOwn(map[string]any{"checks": all}, func(p *command.Page) {
		var rows [][]string
		var advice []string
		for _, f := range all {
			result := "FAILED"
			if f.OK {
				result = "ok"
			}
			rows = append(rows, []string{f.Check, result, f.Detail})
			if f.Next != "" && !slices.Contains(advice, f.Next) {
				advice = append(advice, f.Next)
			}
		}
		e, ok := errors.AsType[*client.Error](decisive.err)
		if ok && e.Code != apiv1.CodeUnauthorized && !slices.Contains(advice, e.Advice()) {
			// The rest may be for the cluster's operator.
			advice = append([]string{e.Advice()}, advice...)
		}
		p.Table([]string{"CHECK", "RESULT", "DETAIL"}, rows)
		for _, next := range advice {
			p.Line("next: %s", next)
		}
	})
	if err != nil || decisive.OK {
		return err
	}
	failure, _ := command.AsFailure(decisive.err)
	return command.Ended{Code: failure.Exit}
}

// askCluster checks each node and the token. decisive is the result that determines the exit status.
func askCluster(ctx context.Context, c *client.Client) (all []checkResult, decisive checkResult) {
	asked := c.Nodes()
	all = askNodes(ctx, c, asked)
	if !slices.ContainsFunc(all, func(f checkResult) bool { return f.OK }) {
		return all, all[0]
	}
	decisive = askToken(ctx, c)
	// The response to that request may have named other members.
	nodes := c.Nodes()
	all = slices.DeleteFunc(all, func(f checkResult) bool { return !slices.Contains(nodes, f.Check) })
	learned := slices.DeleteFunc(nodes, func(endpoint string) bool { return slices.Contains(asked, endpoint) })
	return slices.Concat(all, askNodes(ctx, c, learned), []checkResult{decisive}), decisive
}

// askNodes asks all nodes at once whether they are ready.
func askNodes(ctx context.Context, c *client.Client, endpoints []string) []checkResult {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	all := make([]checkResult, len(endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range endpoints {
		asking.Go(func() {
			node, err := c.At(endpoint)
			if err == nil {
				_, err = node.Ready(ctx)
			}
			all[i] = newCheckResult(endpoint, "The node is ready.", err)
			all[i].Detail += proxyOf(endpoint)
		})
	}
	asking.Wait()
	return all
}

// proxyOf names the proxy in front of an endpoint. People forget that they have set one.
func proxyOf(endpoint string) string {
	target, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	if proxy, err := http.ProxyFromEnvironment(&http.Request{URL: target}); err == nil && proxy != nil {
		return " Requests go through the proxy " + proxy.Host + "; NO_PROXY lists exceptions."
	}
	return ""
}

func askToken(ctx context.Context, c *client.Client) checkResult {
	a, err := c.Principal(ctx)
	if err != nil {
		f := newCheckResult("token", "", err)
		if e := (*client.Error)(nil); errors.As(err, &e) && e.Code == apiv1.CodeUnauthorized {
			f.Next = "Ask your license administrator for a new connection file."
		}
		return f
	}
	if a.Value.Suspension != "" {
		return newCheckResult("token", "", command.Failf(command.ExitRefused, "", "%s", a.Value.Suspension))
	}
	detail := "The token has the role " + a.Value.Role
	if len(a.Value.Pools) > 0 {
		detail += " for " + strings.Join(a.Value.Pools, ", ")
	}
	if t := a.Value.Token; t != nil && t.Expires != nil {
		detail += ", until " + humanize.FormatTime(*t.Expires)
	}
	return newCheckResult("token", detail+".", nil)
}
