package seats

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
	"github.com/licet/licet/internal/text"
)

// Lease is `licet lease`.
func Lease() *cli.Command {
	return command.Group("lease", "seats in use",
		command.Verb{
			Name: "list", Usage: "list the leases", Run: leaseList,
			Flags: command.ViewFlags(&cli.StringFlag{Name: "pool", Usage: "only those of `POOL`"}, &cli.StringFlag{Name: "user", Usage: "only those of `USER`"},
				&cli.StringFlag{Name: "project", Usage: "only connections to `PROJECT`"}),
		}.Command(),
		command.Verb{Name: "show", Usage: "show a lease", Args: []string{"LEASE"}, Flags: command.ViewFlags(handleFlag()), Run: leaseShow}.Command(),
		command.Verb{
			Name: "renew", Usage: "renew a lease", Args: []string{"LEASE"}, Run: leaseRenew,
			Flags: command.WriteFlags(handleFlag(), &cli.StringFlag{Name: "ttl", Usage: "keep the seats for `DURATION` without a renewal (default: as before)"},
				&cli.StringFlag{Name: "idle", Usage: "nobody has used the program for `DURATION`"}),
		}.Command(),
		command.Verb{
			Name: "return", Usage: "return the seats of a lease", Args: []string{"LEASE"}, Flags: command.WriteFlags(handleFlag()), Run: leaseReturn,
			About: "It is not an error if the lease has already ended.",
		}.Command(),
		command.Verb{
			Name: "revoke", Usage: "end a lease, whoever has it", Args: []string{"LEASE"}, Run: leaseRevoke,
			Flags: command.WriteFlags(&cli.StringFlag{Name: "reason", Usage: "reason `TEXT` for the holder and the audit trail"},
				&cli.BoolFlag{Name: "force", Usage: "free own seats at once, although their job may still run"}),
			About: "Seats of your own go to the next job only when this one has stopped and returned them, or the lease's time is up.\n" +
				"Use --force if you know that the job is gone.\n" +
				"A borrowed seat is free at once, for a new laptop perhaps. But the old one can go on until the borrow's last day.",
		}.Command(),
	)
}

// Borrow is `licet borrow`.
func Borrow() *cli.Command {
	return command.Group("borrow", "seats that a user borrowed for days",
		command.Verb{
			Name: "return", Usage: "return borrowed seats early", Args: []string{"TOKEN"}, Flags: command.WriteFlags(), Run: borrowReturn,
			About: "TOKEN is the token of the borrowed seats, or a file with it; - reads standard input.",
		}.Command(),
	)
}

// handleFlag names a file, as other users of a machine can see arguments.
func handleFlag() cli.Flag {
	return &cli.StringFlag{Name: "handle-file", Usage: "`FILE` with the secret handle; - reads standard input (or the handle itself in LICET_HANDLE)"}
}

func handleOf(s *command.Session) (string, error) {
	if !s.IsSet("handle-file") {
		if handle := text.Word([]byte(s.Getenv("LICET_HANDLE"))); handle != "" {
			return handle, nil
		}
		return "", s.Usagef("--handle-file is missing")
	}
	saved, err := s.ReadFile("--handle-file", s.String("handle-file"), 4<<10)
	if err != nil {
		return "", err
	}
	if handle := text.Word(saved); handle != "" {
		return handle, nil
	}
	return "", s.Usagef("--handle-file: %s is empty", s.String("handle-file"))
}

// idOf reads the number that the first argument is.
func idOf(s *command.Session, what string) (uint64, error) {
	n, err := noun.Whole(s.Args[0], 1, noun.MaxExact)
	if err != nil {
		return 0, s.Usagef("%s: %v", what, err)
	}
	return n, nil
}

func leaseList(s *command.Session) error {
	page := client.LeasePage{Pool: s.String("pool"), User: s.String("user"), Project: s.String("project")}
	for _, flag := range []string{"pool", "user", "project"} {
		if s.IsSet(flag) && s.String(flag) == "" {
			return s.Usagef("--%s is empty", flag)
		}
	}
	if page.Pool != "" {
		if err := signed.CheckName("--pool", page.Pool); err != nil {
			return s.Usagef("%v", err)
		}
	}
	all, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LeaseList], error) {
		return command.Pages(func(after uint64) (*client.Answer[apiv1.LeaseList], error) {
			page.After = after
			return c.Leases(s.Ctx(), page, o...)
		}, func(l *apiv1.LeaseList) uint64 { return l.Next })
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, all, showLeases)
}

func showLeases(p *command.Page, list apiv1.LeaseList) { p.Table(noun.Leases.List(list.Leases)) }

func showLease(p *command.Page, x apiv1.Lease) { p.Fields(noun.Leases.Details(x)...) }

func leaseShow(s *command.Session) error {
	id, err := idOf(s, "LEASE")
	if err != nil {
		return err
	}
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Lease], error) {
		o, err := withHandle(s, o)
		if err != nil {
			return nil, err
		}
		return c.Lease(s.Ctx(), id, o...)
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, showLease)
}

func leaseRenew(s *command.Session) error {
	id, err := idOf(s, "LEASE")
	if err != nil {
		return err
	}
	idle, err := s.Whole("idle", noun.InSeconds, 0, signed.MaxIdleMinutes*60)
	if err != nil {
		return err
	}
	ttl, err := s.Whole("ttl", noun.InSeconds, 1, maxTTL)
	if err != nil {
		return err
	}
	handle, err := handleOf(s)
	if err != nil {
		return err
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Renewed], error) {
		return c.RenewWith(ctx, id, apiv1.Renewal{Handle: handle, TTL: ttl, Idle: idle})
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.Renewed) {
		p.Fields("lease", noun.Number(x.Lease), "ttl", noun.Number(uint64(x.TTL))+" s", "renewals", noun.Number(x.Renewals), "ends", noun.When(x.Ends))
		if x.Warned {
			p.Line("The seat is idle, so the lease was not extended. To keep it, renew it without --idle.")
		}
	})
}

func leaseReturn(s *command.Session) error {
	id, err := idOf(s, "LEASE")
	if err != nil {
		return err
	}
	handle, err := handleOf(s)
	if err != nil {
		return err
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.Return(ctx, id, handle)
	})
	return printEnded(s, a, err)
}

func leaseRevoke(s *command.Session) error {
	id, err := idOf(s, "LEASE")
	if err != nil {
		return err
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		if s.Bool("force") {
			return c.RevokeByForce(ctx, id, s.String("reason"))
		}
		return c.Revoke(ctx, id, s.String("reason"))
	})
	return printEnded(s, a, err)
}

func borrowReturn(s *command.Session) error {
	token, err := s.ReadSigned("TOKEN", s.Args[0], signed.BorrowKind)
	if err != nil {
		return err
	}
	if token == "" {
		return s.Usagef("TOKEN: %s is empty", s.Args[0])
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.ReturnBorrow(ctx, token)
	})
	return printEnded(s, a, err)
}

func printEnded(s *command.Session, a *client.Answer[apiv1.LeaseEnded], err error) error {
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.LeaseEnded) {
		p.Line("%s", endedWords(a))
		if x.Kept {
			p.Line("Other sessions keep the seat that it shared.")
		}
	})
}

func endedWords(a *client.Answer[apiv1.LeaseEnded]) string {
	switch x := a.Value; {
	case a.DryRun:
		return fmt.Sprintf("Lease %d would end.", x.Lease)
	case x.EndsBy != nil:
		return fmt.Sprintf("Lease %d ends when %s is back, at %s at the latest.", x.Lease, command.Clean(x.WaitsFor), noun.When(*x.EndsBy))
	case x.HeldUntil != nil:
		return fmt.Sprintf("Lease %d has ended. Its seats are free when its job has stopped, at %s at the latest. If the job is gone already, `licet lease revoke %[1]d --force` frees them now.",
			x.Lease, noun.When(*x.HeldUntil))
	case x.Already:
		return fmt.Sprintf("Lease %d had ended before.", x.Lease)
	}
	return fmt.Sprintf("Lease %d has ended.", a.Value.Lease)
}

// withHandle adds the handle to a read, if one is given.
func withHandle(s *command.Session, o []client.ReadOption) ([]client.ReadOption, error) {
	if !s.IsSet("handle-file") && s.Getenv("LICET_HANDLE") == "" {
		return o, nil
	}
	handle, err := handleOf(s)
	return append(o, client.WithHandle(handle)), err
}
