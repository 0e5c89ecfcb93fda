// Package observe is `licet observe`, which tells the cluster what a FlexNet or RLM server has.
package observe

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/internal/serverstatus"
)

// Command is the verb.
func Command() *cli.Command {
	return command.Verb{
		Name: "observe", Usage: "monitor a FlexNet or RLM server",
		Args: []string{"NAME", "[FILE]"}, Run: observe,
		Flags: command.WriteFlags(&cli.StringFlag{
			Name: "valid-for", Usage: "mark the pools as stale after `DURATION` without a new observation (default 5m)",
		}),
		About: "Reads the output of `lmutil lmstat -a` or `rlmutil rlmstat -a` from FILE or from a pipe, and\n" +
			"sends it to the cluster. Run it once a minute:\n\n" +
			"  lmutil lmstat -a | licet observe ansys\n\n" +
			"Each counted feature becomes a monitored pool named NAME.FEATURE. If the server is down, the\n" +
			"command fails and the pools become stale: they grant no seats until the next successful\n" +
			"observation. See docs/flexnet-rlm.md for details.",
	}.Command()
}

// summary is what the command prints.
type summary struct {
	Server string `json:"server"`
	Pools  int    `json:"pools"`
	Issued uint64 `json:"issued"`
	InUse  uint64 `json:"in_use"`
	apiv1.Observed
	Skipped []string `json:"skipped,omitempty"`
}

func observe(s *command.Session) error {
	validFor, err := checkCall(s)
	if err != nil {
		return err
	}
	source := s.In
	if len(s.Args) > 1 && s.Args[1] != "-" {
		f, err := os.Open(s.Args[1])
		if err != nil {
			return s.Usagef("FILE: %v", command.PathError(err))
		}
		defer func() { _ = f.Close() }() // it was only read
		source = f
	} else if f, ok := source.(*os.File); ok && len(s.Args) == 1 && term.IsTerminal(int(f.Fd())) {
		return s.Usagef("FILE is missing; name one, or use a pipe: lmutil lmstat -a | licet observe %s", s.Args[0])
	}
	// A status that can't be read has no features, and so makes the pools stale (rule O6).
	status, unread := serverstatus.Read(source)
	parts, skipped := status.Parts(s.Args[0], validFor)
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[summary], error) {
		return send(ctx, c, parts, s.String("request-id"))
	})
	switch {
	case err != nil:
		return err
	case unread != nil:
		return command.Failf(command.ExitRefused, a.Value.effect(s), "%v", unread)
	}
	return report(s, a.Value, skipped)
}

func checkCall(s *command.Session) (validFor uint32, err error) {
	if len(s.Args) > 2 {
		return 0, s.Usagef("expected one FILE, but got %d", len(s.Args)-1)
	}
	if err := signed.CheckName("NAME", s.Args[0]); err != nil {
		return 0, s.Usagef("%v", err)
	}
	return s.Whole("valid-for", noun.InSeconds, 1, fsm.MaxValidFor)
}

func send(ctx context.Context, c *client.Client, parts []apiv1.Observation, requestID string) (*client.Answer[summary], error) {
	sum := summary{Server: parts[0].Server}
	for i, part := range parts {
		own := ctx
		if i > 0 && requestID != "" {
			own = client.WithRequestID(ctx, fmt.Sprintf("%x", sha256.Sum256([]byte(requestID+" "+part.From))))
		}
		a, err := c.Observe(own, part)
		if client.CodeOf(err) == apiv1.CodeRouteNotFound {
			return nil, command.Failf(command.ExitRefused, "Upgrade all nodes first.",
				"this version of the cluster can't monitor license servers")
		} else if err != nil {
			return nil, err
		}
		sum.Stale, sum.Foreign = sum.Stale+a.Value.Stale, append(sum.Foreign, a.Value.Foreign...)
		for _, f := range part.Features {
			switch pool := fsm.WatchedPool(part.Server, f.Name); {
			case slices.Contains(a.Value.Ended, pool):
				sum.Skipped = append(sum.Skipped, f.Name+": its pool has expired")
			case !slices.Contains(a.Value.Foreign, pool):
				sum.Pools, sum.Issued, sum.InUse = sum.Pools+1, sum.Issued+f.Issued, sum.InUse+f.InUse
			}
		}
	}
	return &client.Answer[summary]{Value: sum}, nil
}

// effect says what a failed observation has done.
func (x summary) effect(s *command.Session) string {
	if x.Stale == 0 || s.Bool("dry-run") {
		return "Nothing has changed."
	}
	return fmt.Sprintf("Server %s now has %s. Jobs that need those seats wait until an observation succeeds.", x.Server,
		noun.Count(x.Stale, "stale pool"))
}

// report prints what was skipped with the result and not as a warning, so that cron need not mail it each minute.
func report(s *command.Session, x summary, skipped []serverstatus.Skipped) error {
	for _, f := range skipped {
		x.Skipped = append(x.Skipped, fmt.Sprintf("%.100s: %s", f.Name, f.Why))
	}
	if x.Pools+len(x.Foreign) == 0 {
		return command.Failf(command.ExitRefused, x.effect(s),
			"the status output has no feature that licet can monitor (%s)", noun.Some(x.Skipped))
	}
	err := s.PrintOwn(x, func(p *command.Page) {
		fields := []string{"server", x.Server, "pools", fmt.Sprint(x.Pools), "in use", fmt.Sprintf("%d of %s", x.InUse, noun.Count(x.Issued, "seat"))}
		if x.Stale > 0 {
			fields = append(fields, "stale", noun.Count(x.Stale, "pool")+" whose feature is missing or skipped")
		}
		for _, line := range x.Skipped {
			fields = append(fields, "skipped", line)
		}
		p.Fields(fields...)
	})
	if s.Bool("dry-run") {
		s.Note("this was a dry run: nothing has changed")
	}
	if len(x.Foreign) == 0 {
		return err
	}
	return cmp.Or(err,
		command.Failf(command.ExitRefused,
			"Monitor the server under a different NAME, or delete the conflicting pools.",
			"licet skipped %s not created by monitoring server %s: %s", noun.Count(len(x.Foreign), "pool"), x.Server,
			noun.Some(x.Foreign)))
}
