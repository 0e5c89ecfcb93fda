package main

import (
	"cmp"
	"context"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

func shareCommand(streams Streams) *cli.Command {
	return group("share", "how much of a contract each site may have",
		verb{name: "list", usage: "list the shares of a contract, and what is taken of them", args: []string{"CONTRACT"}, flags: viewFlags(), run: shareList}.command(streams),
		verb{
			name: "set", usage: "limit the instances and pools of a site", args: []string{"CONTRACT", "SITE"}, run: shareSet,
			flags: writeFlags(
				&cli.StringSliceFlag{Name: "area", Usage: "its instances may have `AREA=NUMBER` users together; you can repeat the flag"},
				&cli.StringSliceFlag{Name: "product", Usage: "its pools may have `PRODUCT=NUMBER` seats together; you can repeat the flag"}),
			about: "This replaces the site's share. The site gets nothing of what you leave out. If it has more already, it keeps that.",
		}.command(streams),
		verb{name: "remove", usage: "let a site have any part of a contract", args: []string{"CONTRACT", "SITE"}, flags: writeFlags(), run: shareRemove}.command(streams),
	)
}

func shareList(s *session) error {
	a, err := read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.ShareList], error) {
		return c.Shares(s.context(), s.args[0], o...)
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.ShareList) { showShares(p, x.Shares...) })
}

func shareSet(s *session) error {
	areas, badAreas := s.quantities("area")
	products, badProducts := s.quantities("product")
	if err := cmp.Or(badAreas, badProducts); err != nil {
		return err
	}
	if len(areas)+len(products) == 0 {
		return s.usagef("--area or --product is missing")
	}
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Share], error) {
		return c.PutShare(ctx, s.args[0], s.args[1], apiv1.ShareChange{Areas: areas, Products: products})
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.Share) { showShares(p, x) })
}

func shareRemove(s *session) error {
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Share], error) {
		return c.RemoveShare(ctx, s.args[0], s.args[1])
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.Share) {
		p.line("Site %s has no limit in contract %s.", clean(x.Site), clean(x.Contract))
	})
}

func showShares(p *page, list ...apiv1.Share) {
	var rows [][]string
	for _, x := range list {
		for _, line := range x.Lines {
			rows = append(rows, []string{x.Site, line.Of, line.Name, noun.Number(line.Share), noun.Number(line.Taken)})
		}
	}
	p.table([]string{"SITE", "OF", "NAME", "SHARE", "TAKEN"}, rows)
}
