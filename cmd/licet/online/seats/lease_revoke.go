package seats

import (
	"cmp"
	"context"
	"errors"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

func revokeVerb() *cli.Command {
	return command.Verb{
		Name: "revoke", Usage: "take back a seat, whoever has it", Args: []string{"[LEASE]"}, Run: leaseRevoke,
		Flags: command.WriteFlags(
			&cli.StringFlag{Name: "user", Usage: "in place of LEASE: all leases of `USER`"},
			&cli.StringFlag{Name: "pool", Usage: "with --user: only those in `POOL`"},
			&cli.StringFlag{Name: "reason", Usage: "reason `TEXT` for the holder and the audit trail"},
			&cli.BoolFlag{Name: "force", Usage: "free a shared resource at once, although its job may still run"}),
		About: "LEASE is a number from `licet lease list`. The holder's program learns of it when it next renews the lease.\n" +
			"A shared resource goes to the next job only when this job has stopped, or the lease's time is up.\n" +
			"A borrowed seat is free at once, but the laptop that has it can keep working until the borrow's last day.",
	}.Command()
}

func leaseRevoke(s *command.Session) error {
	switch {
	case len(s.Args) == 0 && !s.IsSet("user"):
		return s.Usagef("LEASE or --user is missing")
	case len(s.Args) == 0:
		return revokeOfUser(s)
	case s.IsSet("user") || s.IsSet("pool"):
		return s.Usagef("name either LEASE, or --user with an optional --pool")
	}
	id, err := idOf(s, "LEASE")
	if err != nil {
		return err
	}
	a, err := revoke(s, id)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeLeaseEnded {
		e.Next = "There is nothing left to revoke. `licet lease list` shows who has seats now."
	}
	return printEnded(s, a, err)
}

func revoke(s *command.Session, id uint64) (*client.Answer[apiv1.LeaseEnded], error) {
	return command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		if s.Bool("force") {
			return c.RevokeByForce(ctx, id, s.String("reason"))
		}
		return c.Revoke(ctx, id, s.String("reason"))
	})
}

// revokeOfUser revokes one lease after the other. If one fails, it still prints those before it.
func revokeOfUser(s *command.Session) error {
	if s.IsSet("request-id") {
		return s.Usagef("--request-id: each lease is a request of its own, and you can repeat the command without one")
	}
	held, err := readLeases(s, s.String("pool"))
	if err != nil {
		return err
	}
	if len(held.Value.Leases) == 0 {
		return command.Failf(command.ExitNotFound, "`licet lease list` shows who has seats.", "%.254s has no such lease", s.String("user"))
	}
	var answers []*client.Answer[apiv1.LeaseEnded]
	ended := []apiv1.LeaseEnded{}
	var failed error
	for _, x := range held.Value.Leases {
		a, err := revoke(s, x.ID)
		if client.CodeOf(err) == apiv1.CodeLeaseEnded {
			a, err = &client.Answer[apiv1.LeaseEnded]{Value: apiv1.LeaseEnded{Lease: x.ID, Already: true}}, nil
		}
		if failed = err; failed != nil {
			break
		}
		answers = append(answers, a)
		ended = append(ended, a.Value)
	}
	if e, ok := errors.AsType[*client.Error](failed); ok && e.Code == apiv1.CodeOutcomeUnknown {
		e.RequestID, e.Next = "", "Run the same command again."
	}
	err = s.PrintOwn(map[string]any{"leases": ended}, func(p *command.Page) {
		for i, a := range answers {
			x := held.Value.Leases[i]
			p.Line("%s on %s: %s", command.Clean(x.Product), command.Clean(x.Client), endedWords(a))
		}
	})
	return cmp.Or(failed, err)
}
