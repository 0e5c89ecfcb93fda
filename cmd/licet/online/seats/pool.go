// Package seats has the commands for pools, and for checking seats out and in, borrowing and queueing.
package seats

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Pool is `licet pool`.
func Pool() *cli.Command {
	return command.Group("pool", "create pools of seats or of shared resources, and set their access rules",
		createVerb(),
		command.Verb{
			Name: "list", Usage: "list the pools", Run: poolList,
			Flags: command.ViewFlags(&cli.StringFlag{Name: "contract", Usage: "list only the pools of `CONTRACT`"}),
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show a pool and its seat usage, or its pool file with -o yaml",
			Args:  []string{"POOL"},
			Flags: command.ViewFlags(), Run: poolShow,
		}.Command(),
		updateVerb(), editVerb(), applyVerb(),
		command.Verb{
			Name: "delete", Usage: "delete a pool", Args: []string{"POOL"}, Run: poolDelete,
			Flags: command.WriteFlags(&cli.BoolFlag{
				Name:  "force",
				Usage: "also end the pool's leases, offers and tickets",
			}),
		}.Command(),
		poolVerb("activate", "let an inactive pool grant seats", (*client.Client).ActivatePool).Command(),
		poolVerb("deactivate", "stop new checkouts and offers in a pool; existing leases continue",
			(*client.Client).DeactivatePool).Command(),
		command.Verb{
			Name: "usage", Usage: "show peak usage and denials for each hour", Args: []string{"POOL"}, Run: poolUsage,
			Flags: command.ViewFlags(
				&cli.StringFlag{Name: "product", Usage: "show only `PRODUCT`"},
				&cli.StringFlag{
					Name:  "from",
					Usage: "begin at `TIME`: 2026-12-31T18:00:00Z, or 2026-12-31 (default: 24 hours ago)",
				},
				&cli.StringFlag{Name: "to", Usage: "end at `TIME`, or at the end of a date (default: now)"},
			),
			About: "By default, you see the last 24 hours. The command shows at most 1,000 hours at a time.",
		}.Command(),
		seatGroup(), addContractVerb(), removeContractVerb(), moveSeatsVerb(),
		command.Verb{
			Name: "example", Usage: "print a pool file that explains every field",
			Run: func(s *command.Session) error { return s.Write([]byte(poolfile.Example)) },
		}.Command(),
	)
}

// poolName is the pool that the first argument names.
func poolName(s *command.Session) (string, error) {
	if err := signed.CheckName("POOL", s.Args[0]); err != nil {
		return "", s.Usagef("%v", err)
	}
	return s.Args[0], nil
}

// poolVerb builds a command whose only argument is a pool. send is the client's method that makes the change.
func poolVerb(
	name, usage string, send func(*client.Client, context.Context, string) (*client.Answer[apiv1.PoolChange], error),
) command.Verb {
	run := func(s *command.Session) error {
		pool, err := poolName(s)
		if err != nil {
			return err
		}
		change := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
			return send(c, ctx, pool)
		}
		answer, err := command.SendChange(s, change)
		return printPoolChange(s, name, answer, err)
	}
	return command.Verb{Name: name, Usage: usage, Args: []string{"POOL"}, Flags: command.WriteFlags(), Run: run}
}

func poolDelete(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PoolChange], error) {
		return c.DeletePool(ctx, pool, s.Bool("force"))
	}
	a, err := command.SendChange(s, send)
	return printPoolChange(s, "delete", a, err)
}

func poolShow(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	answer, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Pool], error) {
		return c.Pool(s.Ctx(), pool, o...)
	})
	if err != nil {
		return err
	}
	if s.OutputFormat() == command.OutputYAML {
		return s.Write(poolfile.Print(answer.Value.Definition))
	}
	return command.PrintAnswer(s, answer, showPool)
}

func poolList(s *command.Session) error {
	contract := s.String("contract")
	if s.IsSet("contract") {
		if err := signed.CheckContractName("--contract", contract); err != nil {
			return s.Usagef("%v", err)
		}
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.PoolList], error) {
		fetchPage := func(after string) (*client.Answer[apiv1.PoolList], error) {
			return c.Pools(s.Ctx(), client.PoolPage{Contract: contract, After: after}, o...)
		}
		nextCursor := func(page *apiv1.PoolList) string { return page.Next }
		return command.FetchAllPages(fetchPage, nextCursor)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, list apiv1.PoolList) {
		command.PrintList(p, noun.PoolColumns, list.Pools)
		for _, note := range noun.StandbyNotes(list.Pools) {
			s.Note("%s", note)
		}
	})
}

func poolUsage(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	query := client.UsageOf{Pool: pool, Product: s.String("product")}
	const startOfDay, endOfDay = false, true // what a date without a time means
	if s.IsSet("from") {
		if query.From, err = s.TimeFlag("from", startOfDay); err != nil {
			return err
		}
	}
	if s.IsSet("to") {
		if query.To, err = s.TimeFlag("to", endOfDay); err != nil {
			return err
		}
	}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Usage], error) {
		return c.Usage(s.Ctx(), query, o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, usage apiv1.Usage) {
		var rows [][]string
		for _, hour := range usage.Hours {
			var denials []string
			for _, code := range slices.Sorted(maps.Keys(hour.Denials)) {
				denials = append(denials, code+" "+humanize.FormatUint(hour.Denials[code]))
			}
			rows = append(rows, []string{
				humanize.FormatTime(hour.Hour), humanize.FormatUint(hour.HighWater), strings.Join(denials, ", "),
			})
		}
		// The second column has two titles: HIGH WATER in the output for scripts, and PEAK for people.
		p.Table([]string{"HOUR", "HIGH WATER|PEAK", "DENIALS"}, rows)
		if usage.KeptFrom != nil {
			s.PrintCaveats(p, "hours before "+humanize.FormatTime(*usage.KeptFrom)+" are no longer kept "+
				"(settings usage_hours, usage_limit); `licet report usage` may still have them")
		}
	})
}
