package main

import (
	"cmp"
	"context"
	_ "embed"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/yamlfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

// poolExample is what `licet pool example` prints.
//
//go:embed pool.yaml
var poolExample string

// poolFile is the file of a pool.
var poolFile = yamlfile.Format[apiv1.PoolDefinition]{What: "a pool", Fields: noun.PoolDefinitionFields}

func poolCommand(streams Streams) *cli.Command {
	return group("pool", "pools of seats",
		verb{
			name: "create", usage: "create a pool from a file or from flags", args: []string{"[FILE]"}, flags: writeFlags(poolFlags()...), run: poolCreate,
			about: "FILE is YAML, as `licet pool example` prints it; - reads standard input. Flags override the file.\n" +
				"A date without a time in valid_until includes that day. Unknown or repeated fields are errors.\n" +
				"The new pool is inactive. `licet pool activate` starts it.",
		}.command(streams),
		verb{name: "example", usage: "print a pool file with every field", run: func(s *session) error { return s.write([]byte(poolExample)) }}.command(streams),
		verb{
			name: "list", usage: "list the pools", run: poolList,
			flags: viewFlags(&cli.StringFlag{Name: "contract", Usage: "only those of `CONTRACT`"}),
		}.command(streams),
		verb{name: "show", usage: "show a pool and the use of its seats", args: []string{"POOL"}, flags: viewFlags(), run: poolShow}.command(streams),
		verb{
			name: "change", usage: "change a pool, from a file or from flags", args: []string{"[FILE]"}, run: poolChange,
			flags: writeFlags(append(poolFlags(), &cli.StringFlag{Name: "if-revision", Usage: "change the pool only if it still has revision `N` (see `licet pool show`)"})...),
			about: "With FILE, fields that the file does not name return to their defaults.\n" +
				"Without FILE, --name names the pool, and everything that no flag names stays. If somebody else changes the pool at the\n" +
				"same time, licet reads it and tries again, up to five times.\n" +
				"--dry-run shows which tickets the change would drop, and which users have seats that they could not get again.",
		}.command(streams),
		poolVerb("activate", "start a pool", (*client.Client).ActivatePool).command(streams),
		poolVerb("deactivate", "stop new checkouts and offers of a pool; its leases go on", (*client.Client).DeactivatePool).command(streams),
		verb{
			name: "delete", usage: "delete a pool", args: []string{"POOL"}, run: poolDelete,
			flags: writeFlags(&cli.BoolFlag{Name: "force", Usage: "end its leases, offers and tickets"}),
		}.command(streams),
		verb{
			name: "usage", usage: "show the peak and the denials of each hour", args: []string{"POOL"}, run: poolUsage,
			flags: viewFlags(&cli.StringFlag{Name: "product", Usage: "only `PRODUCT`"},
				&cli.StringFlag{Name: "from", Usage: "begin at `TIME`: 2026-12-31T18:00:00Z, or 2026-12-31 (default: 24 hours ago)"},
				&cli.StringFlag{Name: "to", Usage: "end at `TIME`, or at the end of a date (default: now)"}),
			about: "Without --from and --to, you see the last 24 hours. One answer has up to 1,000 hours.",
		}.command(streams),
	)
}

func poolFlags() []cli.Flag {
	return fieldFlags(noun.PoolDefinitionFields,
		&cli.StringSliceFlag{Name: "product", Usage: "`PRODUCT[=CAP]` that the pool serves; repeat the flag, or separate products with commas. Replaces all products"})
}

// poolName is the pool that the first argument names.
func (s *session) poolName() (string, error) {
	if err := signed.CheckName("POOL", s.args[0]); err != nil {
		return "", s.usagef("%v", err)
	}
	return s.args[0], nil
}

// filePool is the definition in the file that the argument names; nil without one.
func (s *session) filePool() (*apiv1.PoolDefinition, error) {
	if len(s.args) == 0 {
		return nil, nil
	}
	if s.args[0] == "" {
		return nil, s.usagef("FILE is missing")
	}
	text, err := s.readFile("FILE", s.args[0], yamlfile.MaxBytes)
	if err != nil {
		return nil, err
	}
	// What a flag replaces may be anything in the file.
	format := poolFile
	format.Fields = slices.DeleteFunc(slices.Clone(format.Fields), func(f noun.Field) bool {
		return s.IsSet(flagOf(&f)) || f.Name == "products" && s.IsSet("product")
	})
	d, err := format.Read(s.args[0], text)
	if err != nil {
		return nil, usagef("`licet pool example` prints a pool's file.", "%v", err)
	}
	return d, nil
}

// flagPool puts what flags say into a definition.
func (s *session) flagPool(d *apiv1.PoolDefinition) error {
	if err := s.readFields(noun.PoolDefinitionFields, d); err != nil || !s.IsSet("product") {
		return err
	}
	return s.flagProducts(d)
}

func (s *session) flagProducts(d *apiv1.PoolDefinition) error {
	d.Products = map[string]apiv1.PoolProduct{}
	for _, text := range items(s.StringSlice("product")) {
		name, most, capped := strings.Cut(text, "=")
		var x apiv1.PoolProduct
		if err := signed.CheckName("--product", name); err != nil {
			return s.usagef("%v", err)
		}
		if capped {
			if one, rest, two := strings.Cut(most, ","); two {
				return s.usagef("--product: %s=%s can be a cap of %s, or one of %s and a product %s; write the number without commas, or repeat --product", name, most, noun.Ungrouped(most), one, rest)
			}
			var err error
			if x.Cap, err = noun.Whole(most, 0, signed.MaxQuantity); err != nil {
				return s.usagef("--product: %s: %v", name, err)
			}
		}
		if _, twice := d.Products[name]; twice {
			return s.usagef("--product: %s is given twice", name)
		}
		d.Products[name] = x
	}
	return nil
}

func poolCreate(s *session) error {
	d, err := s.filePool()
	if err != nil {
		return err
	}
	if d == nil {
		d = new(apiv1.PoolDefinition)
	}
	if err := s.flagPool(d); err != nil {
		return err
	}
	if d.Name == "" || d.Contract == "" || d.Size == 0 || len(d.Products) == 0 {
		return s.usagef("FILE is missing, or some of --name, --contract, --size and --product")
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		return c.CreatePool(ctx, *d)
	})
	return s.printPoolChange(a, err)
}

func poolChange(s *session) error {
	d, err := s.filePool()
	if err != nil {
		return err
	}
	if d == nil && signed.CheckName("--name", s.String("name")) != nil {
		return s.usagef("FILE is missing, or --name POOL")
	}
	revision := uint64(0)
	if s.IsSet("if-revision") {
		if revision, err = noun.Whole(s.String("if-revision"), 1, noun.MaxExact); err != nil {
			return s.usagef("--if-revision: %v", err)
		}
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		if d == nil {
			return s.changePool(ctx, c, revision)
		}
		if err := s.flagPool(d); err != nil {
			return nil, err
		}
		return c.ReplacePool(ctx, *d, client.IfRevision(revision))
	})
	return s.printPoolChange(a, err)
}

// poolAttempts is how often a pool is read and changed before it is left to who else changes it.
const poolAttempts = 5

// changePool changes what flags name of a pool as it is (rule E4). If it was changed since it was read, that is done
// again, unless the user has said at which revision, or under which request id, whose outcome is recorded by then.
func (s *session) changePool(ctx context.Context, c *client.Client, revision uint64) (*client.Answer[apiv1.PoolChange], error) {
	for attempt := 1; ; attempt++ {
		now, err := c.Pool(ctx, s.String("name"))
		if err != nil {
			return nil, err
		}
		d := now.Value.Definition
		if err := s.flagPool(&d); err != nil {
			return nil, err
		}
		expected := cmp.Or(revision, now.Value.Revision)
		a, err := c.ReplacePool(ctx, d, client.IfRevision(expected))
		switch {
		case client.CodeOf(err) == apiv1.CodeOutcomeUnknown && expected != 0:
			return nil, repeatedWith{err, "--if-revision " + noun.Number(expected)}
		case client.CodeOf(err) != apiv1.CodePoolChanged, s.IsSet("if-revision"), s.IsSet("request-id"), attempt == poolAttempts:
			return a, err
		}
	}
}

// poolVerb is a verb that names a pool and nothing else.
func poolVerb(name, usage string, send func(*client.Client, context.Context, string) (*client.Answer[apiv1.PoolChange], error)) verb {
	return verb{name: name, usage: usage, args: []string{"POOL"}, flags: writeFlags(), run: func(s *session) error {
		pool, err := s.poolName()
		if err != nil {
			return err
		}
		a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
			return send(c, ctx, pool)
		})
		return s.printPoolChange(a, err)
	}}
}

func poolDelete(s *session) error {
	pool, err := s.poolName()
	if err != nil {
		return err
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		return c.DeletePool(ctx, pool, s.Bool("force"))
	})
	return s.printPoolChange(a, err)
}

func (s *session) printPoolChange(a *client.Answer[apiv1.PoolChange], err error) error {
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.PoolChange) {
		showPool(p, x.Pool)
		verb := "ended"
		if a.DryRun && !x.Deleted {
			verb = "could not be taken again"
		}
		if x.TicketsTotal > 0 {
			p.line("\n%d tickets leave the queue: %s", x.TicketsTotal, numbers(x.Tickets))
		}
		if x.LeasesTotal > 0 {
			p.line("\n%d leases %s: %s", x.LeasesTotal, verb, numbers(x.Leases))
		}
		if x.UsersTotal > 0 {
			p.line("%d users have these leases: %s", x.UsersTotal, clean(strings.Join(x.Users, ", ")))
		}
		if x.Deleted {
			p.line("\nThe pool is deleted.")
		}
	})
}

func numbers(list []uint64) string {
	texts := make([]string, len(list))
	for i, n := range list {
		texts[i] = noun.Number(n)
	}
	return strings.Join(texts, ", ")
}

func poolShow(s *session) error {
	pool, err := s.poolName()
	if err != nil {
		return err
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Pool], error) {
		return c.Pool(s.context(), pool, o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, showPool)
}

func poolList(s *session) error {
	contract := s.String("contract")
	if s.IsSet("contract") {
		if err := signed.CheckName("--contract", contract); err != nil {
			return s.usagef("%v", err)
		}
	}
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.PoolList], error) {
		return pages(func(after string) (*client.Answer[apiv1.PoolList], error) {
			return c.Pools(s.context(), client.PoolPage{Contract: contract, After: after}, o...)
		}, func(l *apiv1.PoolList) string { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.PoolList) {
		p.table(noun.Pools.List(list.Pools))
	})
}

func showPool(p *page, x apiv1.Pool) {
	p.fields(noun.Pools.Details(x)...)
	p.line("")
	p.table(noun.PoolProducts.List(noun.ProductsOf(x)))
	if reserved := noun.ReservationsOf(x); len(reserved) > 0 {
		p.line("")
		p.table(noun.Reservations.List(reserved))
	}
}

func poolUsage(s *session) error {
	pool, err := s.poolName()
	if err != nil {
		return err
	}
	of := client.UsageOf{Pool: pool, Product: s.String("product")}
	for flag, at := range map[string]*time.Time{"from": &of.From, "to": &of.To} {
		if s.IsSet(flag) {
			if *at, err = s.timeOf(flag, flag == "to"); err != nil {
				return err
			}
		}
	}
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Usage], error) {
		return c.Usage(s.context(), of, o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, u apiv1.Usage) {
		var rows [][]string
		for _, h := range u.Hours {
			var denials []string
			for _, code := range slices.Sorted(maps.Keys(h.Denials)) {
				denials = append(denials, code+" "+noun.Number(h.Denials[code]))
			}
			rows = append(rows, []string{noun.When(h.Hour), noun.Number(h.HighWater), strings.Join(denials, ", ")})
		}
		p.table([]string{"HOUR", "HIGH WATER", "DENIALS"}, rows)
		if u.KeptFrom != nil {
			s.caveats(p, "hours before "+noun.When(*u.KeptFrom)+" are forgotten (settings usage_hours, usage_limit); `licet report usage` may still have them")
		}
	})
}
