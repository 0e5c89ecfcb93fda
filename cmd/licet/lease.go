package main

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
	"github.com/licet/licet/text"
)

func leaseCommand(streams Streams) *cli.Command {
	return group("lease", "seats in use",
		verb{
			name: "list", usage: "list the leases", run: leaseList,
			flags: viewFlags(&cli.StringFlag{Name: "pool", Usage: "only those of `POOL`"}, &cli.StringFlag{Name: "user", Usage: "only those of `USER`"},
				&cli.StringFlag{Name: "project", Usage: "only connections to `PROJECT`"}),
		}.command(streams),
		verb{name: "show", usage: "show a lease", args: []string{"LEASE"}, flags: viewFlags(handleFlag()), run: leaseShow}.command(streams),
		verb{
			name: "renew", usage: "renew a lease", args: []string{"LEASE"}, run: leaseRenew,
			flags: writeFlags(handleFlag(), &cli.StringFlag{Name: "ttl", Usage: "keep the seats for `SECONDS` without a renewal (default: as before)"}),
		}.command(streams),
		verb{
			name: "return", usage: "return the seats of a lease", args: []string{"LEASE"}, flags: writeFlags(handleFlag()), run: leaseReturn,
			about: "It is no error if the lease has already ended.",
		}.command(streams),
		verb{
			name: "revoke", usage: "end a lease, whoever has it", args: []string{"LEASE"}, run: leaseRevoke,
			flags: writeFlags(&cli.StringFlag{Name: "reason", Usage: "reason `TEXT` for the audit trail"}),
		}.command(streams),
	)
}

func borrowCommand(streams Streams) *cli.Command {
	return group("borrow", "seats that a user borrowed for days",
		verb{
			name: "return", usage: "return borrowed seats early", args: []string{"TOKEN"}, flags: writeFlags(), run: borrowReturn,
			about: "TOKEN is the token of the borrowed seats, or a file with it; - reads standard input.",
		}.command(streams),
	)
}

// handleFlag names a file, as other users of a machine can see arguments.
func handleFlag() cli.Flag {
	return &cli.StringFlag{Name: "handle-file", Usage: "`FILE` with the secret handle; - reads standard input (or the handle itself in LICET_HANDLE)"}
}

func (s *session) handle() (string, error) {
	if !s.IsSet("handle-file") {
		if handle := text.Word([]byte(s.Getenv("LICET_HANDLE"))); handle != "" {
			return handle, nil
		}
		return "", s.usagef("--handle-file is missing")
	}
	saved, err := s.readFile("--handle-file", s.String("handle-file"), 4<<10)
	if err != nil {
		return "", err
	}
	if handle := text.Word(saved); handle != "" {
		return handle, nil
	}
	return "", s.usagef("--handle-file: %s is empty", s.String("handle-file"))
}

// id reads the number that the first argument is.
func (s *session) id(what string) (uint64, error) {
	n, err := noun.Whole(s.args[0], 1, noun.MaxExact)
	if err != nil {
		return 0, s.usagef("%s: %v", what, err)
	}
	return n, nil
}

func leaseList(s *session) error {
	page := client.LeasePage{Pool: s.String("pool"), User: s.String("user"), Project: s.String("project")}
	for _, flag := range []string{"pool", "user", "project"} {
		if s.IsSet(flag) && s.String(flag) == "" {
			return s.usagef("--%s is empty", flag)
		}
	}
	if page.Pool != "" {
		if err := signed.CheckName("--pool", page.Pool); err != nil {
			return s.usagef("%v", err)
		}
	}
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LeaseList], error) {
		return pages(func(after uint64) (*client.Answer[apiv1.LeaseList], error) {
			page.After = after
			return c.Leases(s.context(), page, o...)
		}, func(l *apiv1.LeaseList) uint64 { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, showLeases)
}

func showLeases(p *page, list apiv1.LeaseList) { p.table(noun.Leases.List(list.Leases)) }

func showLease(p *page, x apiv1.Lease) { p.fields(noun.Leases.Details(x)...) }

func leaseShow(s *session) error {
	id, err := s.id("LEASE")
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Lease], error) {
		o, err := s.withHandle(o)
		if err != nil {
			return nil, err
		}
		return c.Lease(s.context(), id, o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showLease)
}

func leaseRenew(s *session) error {
	id, err := s.id("LEASE")
	if err != nil {
		return err
	}
	ttl := uint64(0)
	if s.IsSet("ttl") {
		if ttl, err = noun.Whole(s.String("ttl"), 1, 30*24*3600); err != nil {
			return s.usagef("--ttl: %v", err)
		}
	}
	handle, err := s.handle()
	if err != nil {
		return err
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Renewed], error) {
		return c.Renew(ctx, id, handle, uint32(ttl)) //nolint:gosec // G115: it was held to its bounds when it was read
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.Renewed) {
		p.fields("lease", noun.Number(x.Lease), "ttl", noun.Number(uint64(x.TTL))+" s", "renewals", noun.Number(x.Renewals), "ends", noun.When(x.Ends))
	})
}

func leaseReturn(s *session) error {
	id, err := s.id("LEASE")
	if err != nil {
		return err
	}
	handle, err := s.handle()
	if err != nil {
		return err
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.Return(ctx, id, handle)
	})
	return s.printEnded(a, err)
}

func leaseRevoke(s *session) error {
	id, err := s.id("LEASE")
	if err != nil {
		return err
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.Revoke(ctx, id, s.String("reason"))
	})
	return s.printEnded(a, err)
}

func borrowReturn(s *session) error {
	token, err := s.readSigned("TOKEN", s.args[0], signed.BorrowKind)
	if err != nil {
		return err
	}
	if token == "" {
		return s.usagef("TOKEN: %s is empty", s.args[0])
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
		return c.ReturnBorrow(ctx, token)
	})
	return s.printEnded(a, err)
}

func (s *session) printEnded(a *client.Answer[apiv1.LeaseEnded], err error) error {
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.LeaseEnded) {
		switch {
		case a.DryRun:
			p.line("Lease %d would end.", x.Lease)
		case x.Already:
			p.line("Lease %d had ended before.", x.Lease)
		default:
			p.line("Lease %d has ended.", x.Lease)
		}
	})
}

// withHandle adds the handle to a read, if one is given.
func (s *session) withHandle(o []client.ReadOption) ([]client.ReadOption, error) {
	if !s.IsSet("handle-file") && s.Getenv("LICET_HANDLE") == "" {
		return o, nil
	}
	handle, err := s.handle()
	return append(o, client.WithHandle(handle)), err
}
