package seats

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const aboutOptionalLease = "You can leave out LEASE if the handle comes from `licet checkout --handle-file`."

// Lease is `licet lease`. A lease is a checkout of seats. Its holder proves ownership with a secret, the handle.
func Lease() *cli.Command {
	return command.Group("lease", "see who has seats, and renew or revoke leases",
		command.Verb{
			Name: "list", Usage: "list who has seats, in all pools or for one pool or product",
			Args: []string{"[POOL]"}, Run: leaseList,
			Flags: command.ViewFlags(
				&cli.StringFlag{Name: "pool", Usage: "list only the leases in `POOL`"},
				&cli.StringFlag{Name: "user", Usage: "list only the leases of `USER`"},
				&cli.StringFlag{Name: "project", Usage: "list only the connections to `PROJECT`"}),
		}.Command(),
		command.Verb{
			Name:  "show",
			Usage: "show a lease",
			Args:  []string{"[LEASE]"},
			Flags: command.ViewFlags(handleFlag()),
			Run:   leaseShow,
			About: aboutOptionalLease,
		}.Command(),
		command.Verb{
			Name: "renew", Usage: "renew a lease", Args: []string{"[LEASE]"}, Run: leaseRenew,
			About: aboutOptionalLease,
			Flags: command.WriteFlags(
				handleFlag(),
				&cli.StringFlag{
					Name:  "ttl",
					Usage: "keep the seats for `DURATION` without a renewal (default: as before)",
				},
				&cli.StringFlag{Name: "idle", Usage: "report that the program has been idle for `DURATION`"},
			),
		}.Command(),
		revokeVerb(),
	)
}

// readID parses the first argument as the number of a lease or a ticket. argName appears in the error.
func readID(s *command.Session, argName string) (uint64, error) {
	n, err := humanize.ParseUint(s.Args[0], 1, humanize.MaxSafeInteger)
	if err != nil {
		return 0, s.Usagef("%s: %v", argName, err)
	}
	return n, nil
}

func leaseList(s *command.Session) error {
	pool := s.String("pool")
	hasArgument := len(s.Args) > 0
	if hasArgument {
		if s.IsSet("pool") || s.Args[0] == "" {
			return s.Usagef("name one pool, either as POOL or with --pool")
		}
		pool = s.Args[0]
	}
	all, err := readLeases(s, pool)
	if err != nil {
		return err
	}
	if hasArgument && len(all.Value.Leases) == 0 && !seatrequest.PoolExists(s, pool) {
		// The argument is not a pool, so try it as the name of a product.
		if all, err = leasesOfProduct(s, s.Args[0]); err != nil {
			return err
		}
	}
	return command.PrintAnswer(s, all, showLeases)
}

// readLeases reads the leases that --user and --project select. An empty pool means all pools.
func readLeases(s *command.Session, pool string) (*client.Answer[apiv1.LeaseList], error) {
	page := client.LeasePage{Pool: pool, User: s.String("user"), Project: s.String("project")}
	for _, flag := range []string{"pool", "user", "project"} {
		if s.IsSet(flag) && s.String(flag) == "" {
			return nil, s.Usagef("--%s is empty", flag)
		}
	}
	if err := signed.CheckName("--pool", pool); err != nil && pool != "" {
		return nil, s.Usagef("%v", err)
	}
	return command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.LeaseList], error) {
		return command.FetchAllPages(func(after uint64) (*client.Answer[apiv1.LeaseList], error) {
			page.After = after
			return c.Leases(s.Ctx(), page, o...)
		}, func(l *apiv1.LeaseList) uint64 { return l.Next })
	})
}

// leasesOfProduct reads the leases of all pools, and keeps those of one product.
func leasesOfProduct(s *command.Session, product string) (*client.Answer[apiv1.LeaseList], error) {
	all, err := readLeases(s, "")
	if err != nil {
		return nil, err
	}
	all.Value.Leases = slices.DeleteFunc(all.Value.Leases, func(x apiv1.Lease) bool { return x.Product != product })
	if len(all.Value.Leases) == 0 {
		s.Note("nobody has a seat of a pool or product called %s", product)
	}
	all.Raw, err = json.Marshal(all.Value) // the JSON output prints Raw, so it must be filtered too
	return all, err
}

func showLeases(p *command.Page, list apiv1.LeaseList) {
	command.PrintList(p, noun.LeaseColumns, list.Leases)
}

func showLease(p *command.Page, x apiv1.Lease) { p.Fields(noun.LeaseColumns.Details(x)...) }

func leaseShow(s *command.Session) error {
	lease, err := readLease(s)
	if err != nil {
		return err
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Lease], error) {
		if lease.secret != "" {
			o = append(o, client.WithHandle(lease.secret))
		}
		return c.Lease(s.Ctx(), lease.id, o...)
	}
	return command.ReadAndPrint(s, read, showLease)
}

func leaseRenew(s *command.Session) error {
	lease, err := readLease(s)
	if err != nil {
		return err
	}
	const maxIdleSeconds = signed.MaxIdleMinutes * 60
	idle, err := s.ScaledFlag("idle", noun.InSeconds, 0, maxIdleSeconds)
	if err != nil {
		return err
	}
	ttl, err := s.ScaledFlag("ttl", noun.InSeconds, 1, seatrequest.MaxTTL)
	if err != nil {
		return err
	}
	if lease.secret == "" {
		return s.Usagef("--handle-file is missing")
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Renewed], error) {
		return c.RenewWith(ctx, lease.id, apiv1.Renewal{Handle: lease.secret, TTL: ttl, Idle: idle})
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, renewal apiv1.Renewed) {
		if p.Brief {
			p.Confirm("renew", "lease %d until %s", renewal.Lease, humanize.FormatTime(renewal.Ends))
		} else {
			p.Fields(
				"lease", humanize.FormatUint(renewal.Lease),
				"ttl", humanize.FormatUint(uint64(renewal.TTL))+" s",
				"renewals", humanize.FormatUint(renewal.Renewals),
				"ends", humanize.FormatTime(renewal.Ends),
			)
		}
		if renewal.Warned {
			p.Line("The seat is idle, so the lease was not extended. To keep it, renew it without --idle.")
		}
	})
}

// printLeaseEnded prints the answer to a request that ends a lease. If the request has failed with err, it returns err.
func printLeaseEnded(s *command.Session, a *client.Answer[apiv1.LeaseEnded], err error) error {
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, _ apiv1.LeaseEnded) { showLeaseEnded(p, a) })
}

func showLeaseEnded(p *command.Page, a *client.Answer[apiv1.LeaseEnded]) {
	p.Line("%s", describeLeaseEnd(a))
	if a.Value.Kept {
		p.Line("The seat was shared, and other sessions are still using it.")
	}
}

// describeLeaseEnd says whether a lease has ended, or what its seats are still waiting for.
func describeLeaseEnd(answer *client.Answer[apiv1.LeaseEnded]) string {
	switch result := answer.Value; {
	case answer.DryRun:
		return fmt.Sprintf("Lease %d would end.", result.Lease)
	case result.EndsBy != nil: // an isolated node may still be extending the lease
		return fmt.Sprintf("Lease %d will end when %s is reachable again, or at %s at the latest.", result.Lease,
			command.Sanitise(result.WaitsFor), humanize.FormatTime(*result.EndsBy))
	case result.HeldUntil != nil: // the job may still be using a shared resource, such as a test rig
		return fmt.Sprintf("Lease %d has ended. Its seats become free when its job stops, or at %s at the latest. "+
			"If the job has already stopped, `licet lease revoke %[1]d --force` frees them now.",
			result.Lease, humanize.FormatTime(*result.HeldUntil))
	case result.Already:
		return fmt.Sprintf("Lease %d had already ended.", result.Lease)
	}
	return fmt.Sprintf("Lease %d has ended.", answer.Value.Lease)
}
