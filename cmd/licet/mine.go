package main

import (
	"context"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

func mineCommand(streams Streams) *cli.Command {
	return verb{
		name: "mine", usage: "show your own seats, or give one back", run: mine,
		flags: []cli.Flag{
			&cli.BoolFlag{Name: "free", Usage: "show which programs have a seat free for you"},
			&cli.StringFlag{Name: "return", Usage: "give back your `LEASE`"},
			&cli.StringFlag{Name: "leave", Usage: "stop waiting with your `TICKET`"},
		},
		about: "You need no handle, but a token that names you: one of OpenID Connect, or a client's token for one user.",
	}.command(streams)
}

func mine(s *session) error {
	given := slices.DeleteFunc([]string{"free", "return", "leave"}, func(name string) bool { return !s.IsSet(name) })
	switch {
	case len(given) > 1:
		return s.usagef("use only one of --free, --return and --leave")
	case s.Bool("free"):
		return mineFree(s)
	case len(given) == 0 || given[0] == "free":
		return mineList(s)
	}
	id, err := strconv.ParseUint(s.String(given[0]), 10, 53)
	if err != nil || id == 0 {
		return s.usagef("--%s: %.40q is not one of the numbers that `licet mine` lists", given[0], s.String(given[0]))
	}
	if given[0] == "return" {
		return s.printEnded(change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.LeaseEnded], error) {
			return c.ReturnMine(ctx, id)
		}))
	}
	return s.printLeft(change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.TicketLeft], error) {
		return c.LeaveMine(ctx, id)
	}))
}

func mineList(s *session) error {
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.MySeats], error) {
		return c.MySeats(s.context(), o...)
	})
	if err != nil {
		return err
	}
	if a.Value.More {
		s.note("you have more than these")
	}
	return printAnswer(s, a, func(p *page, own apiv1.MySeats) {
		var rows [][]string
		for _, x := range own.Leases {
			rows = append(rows, []string{noun.Number(x.ID), "", x.Pool, x.Product, x.Client, noun.LeaseState(x), "", noun.When(x.Since)})
		}
		for _, x := range own.Tickets {
			rows = append(rows, []string{"", noun.Number(x.ID), x.Pool, x.Product, x.Client, string(x.State), noun.Position(x).Code, noun.When(x.Since)})
		}
		p.table([]string{"LEASE", "TICKET", "POOL", "PRODUCT", "CLIENT", "STATE", "POSITION", "SINCE"}, rows)
	})
}

func mineFree(s *session) error {
	all, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.MyPoolList], error) {
		return pages(func(after string) (*client.Answer[apiv1.MyPoolList], error) {
			return c.MyPools(s.context(), after, 0, o...)
		}, func(l *apiv1.MyPoolList) string { return l.Next })
	})
	if err != nil {
		return err
	}
	return printAnswer(s, all, func(p *page, list apiv1.MyPoolList) {
		var rows [][]string
		for _, pool := range list.Pools {
			for _, x := range pool.Products {
				rows = append(rows, []string{pool.Name, x.Name, map[bool]string{true: "yes", false: "no"}[x.Free], noun.Number(x.Used), noun.Number(x.Waiting)})
			}
		}
		p.table([]string{"POOL", "PRODUCT", "FREE", "IN USE", "WAITING"}, rows)
	})
}
