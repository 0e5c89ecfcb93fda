package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/roundtrip"
)

func checkCommand() *cli.Command {
	return command.Verb{
		Name: "check", Usage: "check the connection to the license server, and report any problems", Run: runCheck,
		Flags: []cli.Flag{&cli.StringFlag{
			Name:  "vendor",
			Usage: "use the connection file `NAME`.licet, if there is one, instead of default.licet",
		}},
		About: "Checks the connection file, each node of the license server, and your token, and names any proxy.\n" +
			"Exits with status 0 if at least one node is ready and accepts the token.",
	}.Command()
}

type checkResult struct {
	// Check is "connection", "token", or the endpoint of a node.
	Check  string `json:"check"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail"`
	Next   string `json:"next,omitempty"`
	// Proxy is the proxy through which a node was asked.
	Proxy string `json:"proxy,omitempty"`
	err   error
}

func newCheckResult(check, successDetail string, err error) checkResult {
	result := checkResult{Check: check, OK: err == nil, Detail: successDetail, err: err}
	if err != nil {
		failure, _ := command.AsFailure(err)
		result.Detail, result.Next = failure.Detail, failure.Next
	}
	return result
}

func runCheck(s *command.Session) error {
	s.Vendor = s.String("vendor")
	file, err := s.ConnectionFile()
	if err != nil {
		return err
	}
	c, err := s.Connect(nil)
	if err != nil {
		return err
	}
	defer c.Close()
	checks, decisive := checkCluster(s.Ctx(), c)
	source := cmp.Or(file.Path, "from flags and environment variables")
	results := append([]checkResult{newCheckResult("connection", source, nil)}, checks...)
	err = s.PrintValue(map[string]any{"checks": results}, func(p *command.Page) {
		var rows [][]any
		for _, result := range results {
			status := "FAILED"
			if result.OK {
				status = "ok"
			}
			rows = append(rows, []any{result.Check, status, noun.Prose(result.Detail)})
		}
		p.Table([]string{"CHECK", "RESULT", "DETAIL!"}, rows)
		for _, next := range collectAdvice(results, decisive) {
			p.Line("next: %s", next)
		}
	})
	if err != nil || decisive.OK {
		return err
	}
	failure, _ := command.AsFailure(decisive.err)
	return command.ProgramExit{Code: failure.Exit} // the table has already shown the error
}

// collectAdvice returns the next steps of the failed checks, without duplicates. These steps may be meant for the
// cluster's operator, so the list begins with what the user can do about the decisive failure.
func collectAdvice(results []checkResult, decisive checkResult) (advice []string) {
	for _, result := range results {
		if result.Next != "" && !slices.Contains(advice, result.Next) {
			advice = append(advice, result.Next)
		}
	}
	clientErr, ok := errors.AsType[*client.Error](decisive.err)
	// For a rejected token, checkToken has already written advice for the user.
	if !ok || clientErr.Code == apiv1.CodeUnauthorized || slices.Contains(advice, clientErr.Advice()) {
		return advice
	}
	return append([]string{clientErr.Advice()}, advice...)
}

// checkCluster checks each node and the token. decisive is the token's result, or that of a node if none is ready.
func checkCluster(ctx context.Context, c *client.Client) (results []checkResult, decisive checkResult) {
	knownNodes := c.Nodes()
	results = checkNodes(ctx, c, knownNodes)
	if !slices.ContainsFunc(results, func(f checkResult) bool { return f.OK }) {
		// An error with advice of its own, such as a rejected certificate, says more than the silence of other nodes.
		silence := (&client.Error{Code: client.CodeUnreachable}).Advice()
		telling := slices.IndexFunc(results, func(f checkResult) bool {
			e, ok := errors.AsType[*client.Error](f.err)
			return ok && e.Advice() != silence
		})
		return results, results[max(telling, 0)]
	}
	decisive = checkToken(ctx, c)
	// The response to the token check may have updated the client's list of nodes. Drop the results of nodes that are
	// no longer listed, and check the new ones.
	nodes := c.Nodes()
	results = slices.DeleteFunc(results, func(f checkResult) bool { return !slices.Contains(nodes, f.Check) })
	newNodes := slices.DeleteFunc(nodes, func(endpoint string) bool { return slices.Contains(knownNodes, endpoint) })
	return slices.Concat(results, checkNodes(ctx, c, newNodes), []checkResult{decisive}), decisive
}

// checkNodes asks all nodes at once whether they are ready.
func checkNodes(ctx context.Context, c *client.Client, endpoints []string) []checkResult {
	ctx, cancel := context.WithTimeout(ctx, roundtrip.Request)
	defer cancel()
	results := make([]checkResult, len(endpoints))
	var group sync.WaitGroup
	for i, endpoint := range endpoints {
		group.Go(func() {
			node, err := c.At(endpoint)
			if err == nil {
				_, err = node.Ready(ctx)
			}
			results[i] = newCheckResult(endpoint, "The node is ready.", err)
			results[i].Proxy = c.ProxyUsed(endpoint)
			results[i].Detail += describeRoute(results[i])
		})
	}
	group.Wait()
	return results
}

// describeRoute says which proxy a node's check has used, unless its error does. People forget that they have set one.
func describeRoute(result checkResult) string {
	switch {
	case result.Proxy == "" && !result.OK:
		return " No proxy was used."
	case strings.Contains(result.Detail, result.Proxy):
		return ""
	}
	return " Requests go through the proxy " + result.Proxy + "."
}

func checkToken(ctx context.Context, c *client.Client) checkResult {
	principal, err := c.Principal(ctx)
	if err != nil {
		result := newCheckResult("token", "", err)
		if command.IsTokenRejected(err) {
			result.Next = "Ask your license administrator for a new connection file."
		}
		return result
	}
	if principal.Value.Suspension != "" { // the vendor has suspended the token's customer
		return newCheckResult("token", "", command.Failf(command.ExitRefused, "", "%s", principal.Value.Suspension))
	}
	detail := "The token has the role " + principal.Value.Role
	if len(principal.Value.Pools) > 0 {
		detail += " for " + strings.Join(principal.Value.Pools, ", ")
	}
	if t := principal.Value.Token; t != nil && t.Expires != nil {
		detail += ", until " + humanize.FormatTime(*t.Expires)
	}
	return newCheckResult("token", detail+".", nil)
}
