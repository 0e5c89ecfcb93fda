// Package seats has the commands for pools, and for taking seats, waiting for them and giving them back.
package seats

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

// Pool is `licet pool`.
func Pool() *cli.Command {
	return command.Group("pool", "pools of seats", append([]*cli.Command{
		command.Verb{
			Name: "create", Usage: "create a pool from a file or from flags", Args: []string{"[FILE]"}, Flags: command.WriteFlags(poolfile.Flags()...), Run: poolCreate,
			About: "FILE is YAML, as `licet pool example` prints it; - reads standard input. Flags override the file.\n" +
				"A date without a time in valid_until includes that day. Unknown or repeated fields are errors.\n" +
				"Without FILE, a pool of a cluster with several sites rides out a cut for four hours, unless you give --ride-out.\n" +
				"The new pool is inactive. `licet pool activate` starts it.",
		}.Command(),
		ownVerb().Command(),
		command.Verb{Name: "example", Usage: "print a pool file with every field", Run: func(s *command.Session) error { return s.Write([]byte(poolfile.Example)) }}.Command(),
		command.Verb{
			Name: "list", Usage: "list the pools", Run: poolList,
			Flags: command.ViewFlags(&cli.StringFlag{Name: "contract", Usage: "only those of `CONTRACT`"}),
		}.Command(),
		command.Verb{Name: "show", Usage: "show a pool and the use of its seats", Args: []string{"POOL"}, Flags: command.ViewFlags(), Run: poolShow}.Command(),
		command.Verb{
			Name: "change", Usage: "change a pool, from a file or from flags", Args: []string{"[FILE]"}, Run: poolChange,
			Flags: command.ReplaceFlags("pool show", poolfile.Flags()...),
			About: "With FILE, fields that the file does not name return to their defaults, except the list of own seats.\n" +
				"Without FILE, --name names the pool, and everything that no flag names stays. If somebody else changes the pool at the\n" +
				"same time, licet reads it and tries again, up to five times.\n" +
				"--dry-run shows which tickets the change would drop, and which users have seats that they could not get again.",
		}.Command(),
		addContractVerb(), removeContractVerb(), moveSeatsVerb(),
		poolVerb("activate", "start a pool", (*client.Client).ActivatePool).Command(),
		poolVerb("deactivate", "stop new checkouts and offers of a pool; its leases go on", (*client.Client).DeactivatePool).Command(),
		command.Verb{
			Name: "delete", Usage: "delete a pool", Args: []string{"POOL"}, Run: poolDelete,
			Flags: command.WriteFlags(&cli.BoolFlag{Name: "force", Usage: "end its leases, offers and tickets"}),
		}.Command(),
		command.Verb{
			Name: "usage", Usage: "show the peak and the denials of each hour", Args: []string{"POOL"}, Run: poolUsage,
			Flags: command.ViewFlags(&cli.StringFlag{Name: "product", Usage: "only `PRODUCT`"},
				&cli.StringFlag{Name: "from", Usage: "begin at `TIME`: 2026-12-31T18:00:00Z, or 2026-12-31 (default: 24 hours ago)"},
				&cli.StringFlag{Name: "to", Usage: "end at `TIME`, or at the end of a date (default: now)"}),
			About: "Without --from and --to, you see the last 24 hours. One answer has up to 1,000 hours.",
		}.Command(),
	}, seatVerbs()...)...)
}

// poolName is the pool that the first argument names.
func poolName(s *command.Session) (string, error) {
	if err := signed.CheckName("POOL", s.Args[0]); err != nil {
		return "", s.Usagef("%v", err)
	}
	return s.Args[0], nil
}

func poolCreate(s *command.Session) error {
	d, err := poolfile.FromFile(s)
	if err != nil {
		return err
	}
	if d == nil {
		d = new(apiv1.PoolDefinition)
	}
	if err := poolfile.FromFlags(s, d); err != nil {
		return err
	}
	if d.Name == "" || d.Contract == "" || d.Size == 0 || len(d.Products) == 0 {
		return s.Usagef("FILE is missing, or some of --name, --contract, --size and --product")
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		return createPool(ctx, s, c, *d, len(s.Args) > 0)
	})
	return printPoolChange(s, a, err)
}

func poolChange(s *command.Session) error {
	d, err := poolfile.FromFile(s)
	if err != nil {
		return err
	}
	if d == nil && signed.CheckName("--name", s.String("name")) != nil {
		return s.Usagef("FILE is missing, or --name POOL")
	}
	revision, err := s.Revision()
	if err != nil {
		return err
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		if d == nil {
			return changePool(ctx, s, c, s.String("name"), revision, func(d *apiv1.PoolDefinition) error { return poolfile.FromFlags(s, d) })
		}
		if err := poolfile.FromFlags(s, d); err != nil {
			return nil, err
		}
		return c.ReplacePool(ctx, *d)
	})
	return printPoolChange(s, a, err)
}

// poolAttempts is how often a pool is read and changed before it is left to who else changes it.
const poolAttempts = 5

// changePool changes a pool as it is (rule E4). If it was changed since it was read, that is done
// again, unless the user has said at which revision, or under which request id, whose outcome is recorded by then.
func changePool(ctx context.Context, s *command.Session, c *client.Client, pool string, revision uint64, change func(*apiv1.PoolDefinition) error) (*client.Answer[apiv1.PoolChange], error) {
	for attempt := 1; ; attempt++ {
		now, err := c.Pool(ctx, pool)
		if err != nil {
			return nil, err
		}
		d := now.Value.Definition
		if err := change(&d); err != nil {
			return nil, err
		}
		expected := cmp.Or(revision, now.Value.Revision)
		a, err := c.ReplacePool(ctx, d, client.IfRevision(expected))
		switch {
		case client.CodeOf(err) == apiv1.CodeOutcomeUnknown && expected != 0:
			return nil, command.RepeatedWith{Err: err, Flags: "--if-revision " + noun.Number(expected)}
		case client.CodeOf(err) != apiv1.CodePoolChanged, s.IsSet("if-revision"), s.IsSet("request-id"), attempt == poolAttempts:
			return a, err
		}
	}
}

// poolVerb is a verb that names a pool and nothing else.
func poolVerb(name, usage string, send func(*client.Client, context.Context, string) (*client.Answer[apiv1.PoolChange], error)) command.Verb {
	return command.Verb{Name: name, Usage: usage, Args: []string{"POOL"}, Flags: command.WriteFlags(), Run: func(s *command.Session) error {
		pool, err := poolName(s)
		if err != nil {
			return err
		}
		a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
			return send(c, ctx, pool)
		})
		return printPoolChange(s, a, err)
	}}
}

func poolDelete(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		return c.DeletePool(ctx, pool, s.Bool("force"))
	})
	return printPoolChange(s, a, err)
}

func printPoolChange(s *command.Session, a *client.Answer[apiv1.PoolChange], err error) error {
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.PoolChange) {
		if x.Deleted {
			x.Pool.State = "deleted"
		}
		showPool(p, x.Pool)
		verb := "ended"
		if a.DryRun && !x.Deleted {
			verb = "could not be taken again"
		}
		showDropped(p, x)
		if x.LeasesTotal > 0 {
			p.Line("\n%s %s: %s", noun.Count(x.LeasesTotal, "lease"), verb, numbers(x.Leases))
		}
		if x.UsersTotal > 0 {
			p.Line("Held by %s: %s", noun.Count(x.UsersTotal, "user"), command.Clean(strings.Join(x.Users, ", ")))
		}
		if lines := noun.Losses(x.Losses); len(lines) > 0 {
			p.Line("\n%s", strings.Join(lines, "\n"))
		} else if u := x.Pool.Use.Used; u > x.Pool.Definition.Size && !x.Deleted {
			p.Line("\nWarning: %s are in use. The pool gives out no seat until fewer than %d are.", noun.Amount(x.Pool, u), x.Pool.Definition.Size)
		}
		if x.NoClient {
			p.Line("\nNo desktop's or job's token can use this pool yet. `licet token limit TOKEN --pools LIST` changes the pools of one.\n" +
				"`licet token create desktops --role client --pools '*' --connection default.licet` makes one for all pools.")
		}
		if x.Deleted {
			p.Line("\nThe pool is deleted.")
		}
		if x.Deleted && x.LeasesTotal > 0 && noun.HasOwnSeats(x.Pool) {
			p.Line("Its name is free when their jobs have stopped; `licet lease list --pool %s` shows those that haven't.", x.Pool.Definition.Name)
		}
	})
}

func showDropped(p *command.Page, x apiv1.PoolChange) {
	if x.TicketsTotal > 0 {
		p.Line("\nThe queue loses %s: %s", noun.Count(x.TicketsTotal, "ticket"), numbers(x.Tickets))
	}
}

func numbers(list []uint64) string {
	texts := make([]string, len(list))
	for i, n := range list {
		texts[i] = noun.Number(n)
	}
	return strings.Join(texts, ", ")
}

func poolShow(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Pool], error) {
		return c.Pool(s.Ctx(), pool, o...)
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, showPool)
}

func poolList(s *command.Session) error {
	contract := s.String("contract")
	if s.IsSet("contract") {
		if err := signed.CheckContractName("--contract", contract); err != nil {
			return s.Usagef("%v", err)
		}
	}
	all, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.PoolList], error) {
		return command.Pages(func(after string) (*client.Answer[apiv1.PoolList], error) {
			return c.Pools(s.Ctx(), client.PoolPage{Contract: contract, After: after}, o...)
		}, func(l *apiv1.PoolList) string { return l.Next })
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, all, func(p *command.Page, list apiv1.PoolList) {
		p.Table(noun.Pools.List(list.Pools))
	})
}

func showPool(p *command.Page, x apiv1.Pool) {
	p.Fields(noun.Pools.Details(x)...)
	p.Line("")
	p.Table(noun.PoolProducts.List(noun.ProductsOf(x)))
	if len(x.Definition.Seats) > 0 {
		p.Line("")
		p.Table(noun.ListedSeats.List(noun.OwnSeatsOf(x.Definition, nil)))
	}
	if reserved := noun.ReservationsOf(x); len(reserved) > 0 {
		p.Line("")
		p.Table(noun.Reservations.List(reserved))
	}
	if limits := noun.LimitsOf(x); len(limits) > 0 {
		p.Line("")
		p.Table(noun.SeatLimits.List(limits))
	}
	showSupply(p, x)
}

func poolUsage(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	of := client.UsageOf{Pool: pool, Product: s.String("product")}
	for flag, at := range map[string]*time.Time{"from": &of.From, "to": &of.To} {
		if s.IsSet(flag) {
			if *at, err = s.TimeOf(flag, flag == "to"); err != nil {
				return err
			}
		}
	}
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Usage], error) {
		return c.Usage(s.Ctx(), of, o...)
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, u apiv1.Usage) {
		var rows [][]string
		for _, h := range u.Hours {
			var denials []string
			for _, code := range slices.Sorted(maps.Keys(h.Denials)) {
				denials = append(denials, code+" "+noun.Number(h.Denials[code]))
			}
			rows = append(rows, []string{noun.When(h.Hour), noun.Number(h.HighWater), strings.Join(denials, ", ")})
		}
		p.Table([]string{"HOUR", "HIGH WATER", "DENIALS"}, rows)
		if u.KeptFrom != nil {
			s.Caveats(p, "hours before "+noun.When(*u.KeptFrom)+" are forgotten (settings usage_hours, usage_limit); `licet report usage` may still have them")
		}
	})
}
