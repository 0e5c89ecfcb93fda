package seats

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/humanize"
)

// describeTimeout limits a request whose answer is only needed for a message.
const describeTimeout = 5 * time.Second

func revokeVerb() *cli.Command {
	return command.Verb{
		Name: "revoke", Usage: "take back any user's seat", Args: []string{"[LEASE]"}, Run: leaseRevoke,
		Flags: command.WriteFlags(
			&cli.StringFlag{Name: "user", Usage: "revoke all leases of `USER`, instead of one LEASE"},
			&cli.StringFlag{Name: "pool", Usage: "with --user: revoke only the leases in `POOL`"},
			&cli.StringFlag{
				Name: "reason", Usage: "`TEXT` that tells the user why, and is recorded in the audit trail",
			},
			&cli.BoolFlag{
				Name:  "force",
				Usage: "free a shared resource immediately, even if its job may still be running at an isolated site",
			}),
		About: "LEASE is a number from `licet lease list`. The user's program finds out when it next renews the\n" +
			"lease.\n" +
			"A shared resource goes to the next job only after the current job has stopped or its lease has\n" +
			"expired. With --force, it is free at once, and a job that is still running shares it with the\n" +
			"next one.\n" +
			"If a network partition isolates the lease's home node, the seat stays taken until that node is\n" +
			"reachable again, or the partition grace period is over. --force overrides that for a shared\n" +
			"resource. A vendor's seats can only be freed earlier with `licet cluster mark-down`.\n" +
			"A borrowed seat is free immediately, but the laptop that borrowed it can keep working until the\n" +
			"borrowing period ends.",
	}.Command()
}

func leaseRevoke(s *command.Session) error {
	switch {
	case len(s.Args) == 0 && !s.IsSet("user"):
		return s.Usagef("LEASE or --user is missing")
	case len(s.Args) == 0:
		return revokeUserLeases(s)
	case s.IsSet("user") || s.IsSet("pool"):
		return s.Usagef("pass either LEASE, or --user with an optional --pool")
	}
	id, err := readID(s, "LEASE")
	if err != nil {
		return err
	}
	description := describeLease(s, id)
	answer, err := revokeLease(s, id)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeLeaseEnded {
		e.Next = "There is nothing left to revoke. `licet lease list` shows who has seats now."
	}
	if err != nil {
		return err
	}
	err = command.PrintAnswer(s, answer, func(p *command.Page, result apiv1.LeaseEnded) {
		if description != "" && !result.Already {
			p.Confirm("revoke", "%s", description)
		}
		showLeaseEnded(p, answer)
	})
	if err != nil {
		return err
	}
	noteForce(s, answer)
	return nil
}

// describeLease says whose lease it is, for a terminal. It returns "" in a pipe, or if the lease can't be read.
func describeLease(s *command.Session, id uint64) string {
	if !s.Short() {
		return ""
	}
	c, err := s.Client()
	if err != nil {
		return ""
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(s.Ctx(), describeTimeout)
	defer cancel()
	answer, err := c.Lease(ctx, id)
	if err != nil {
		return ""
	}
	lease := answer.Value
	holder := humanize.JoinNonEmpty(" on ", lease.User, lease.Client)
	return "the lease of " + holder + " for " + lease.Product + " in pool " + lease.Pool
}

// noteForce says what --force did, could not do, or would do.
func noteForce(s *command.Session, answer *client.Answer[apiv1.LeaseEnded]) {
	result := answer.Value
	force := s.Bool("force")
	waitsForSite := result.EndsBy != nil // the seat may still be in use at an isolated site until then
	switch {
	case result.Already:
		// The lease had ended before, so --force makes no difference.
	case waitsForSite && force:
		s.Note("--force can't free the seat of lease %d before %s is reachable: it frees only shared resources, and "+
			"only once the cluster's upgrade is finalised. If no programs are running at that site, use "+
			"`licet cluster mark-down %[2]s`", result.Lease, result.WaitsFor)
	case waitsForSite:
		s.Note("the seat of lease %d stays taken while %s is isolated. If it is a shared resource whose job has "+
			"stopped and whose runner is paused, `licet lease revoke %[1]d --force` frees it now",
			result.Lease, result.WaitsFor)
	case force:
		s.Note("with --force, a job that is still running on lease %d can share its resource with the next job, "+
			"until it reaches the cluster or its time runs out", result.Lease)
	}
}

func revokeLease(s *command.Session, id uint64) (*client.Answer[apiv1.LeaseEnded], error) {
	return command.SendChange(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		if s.Bool("force") {
			return c.RevokeByForce(ctx, id, s.String("reason"))
		}
		return c.Revoke(ctx, id, s.String("reason"))
	})
}

// revokeUserLeases revokes the leases of --user one by one. After a failure, it still prints the leases that it
// has revoked.
func revokeUserLeases(s *command.Session) error {
	if s.IsSet("request-id") {
		return s.Usagef("--request-id can't be used with --user, " +
			"because each lease is revoked in a separate request; it is safe to repeat the command without it")
	}
	leases, err := readLeases(s, s.String("pool")) // it also filters by --user
	if err != nil {
		return err
	}
	if len(leases.Value.Leases) == 0 {
		return command.Failf(command.ExitNotFound, "`licet lease list` shows who has seats.",
			"%.254s has no matching leases", s.String("user"))
	}
	answers, revokeErr := revokeEachLease(s, leases.Value.Leases)
	if e, ok := errors.AsType[*client.Error](revokeErr); ok && e.Code == apiv1.CodeOutcomeUnknown {
		// The usual advice is to retry with --request-id, which doesn't work with --user.
		e.RequestID = ""
		e.Next = "Run the same command again."
	}
	ended := []apiv1.LeaseEnded{}
	for _, a := range answers {
		ended = append(ended, a.Value)
	}
	printErr := s.PrintValue(map[string]any{"leases": ended}, func(p *command.Page) {
		for i, a := range answers {
			lease := leases.Value.Leases[i]
			p.Line("%s on %s: %s", command.Sanitise(lease.Product), command.Sanitise(lease.Client), describeLeaseEnd(a))
		}
	})
	for _, a := range answers {
		noteForce(s, a)
	}
	return cmp.Or(revokeErr, printErr)
}

// revokeEachLease revokes leases in order until one fails, and returns the answers so far. A lease that has ended in
// the meantime counts as a success.
func revokeEachLease(s *command.Session, leases []apiv1.Lease) ([]*client.Answer[apiv1.LeaseEnded], error) {
	var answers []*client.Answer[apiv1.LeaseEnded]
	for _, lease := range leases {
		answer, err := revokeLease(s, lease.ID)
		if client.CodeOf(err) == apiv1.CodeLeaseEnded {
			answer = &client.Answer[apiv1.LeaseEnded]{Value: apiv1.LeaseEnded{Lease: lease.ID, Already: true}}
		} else if err != nil {
			return answers, err
		}
		answers = append(answers, answer)
	}
	return answers, nil
}
