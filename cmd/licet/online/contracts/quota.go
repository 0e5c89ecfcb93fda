package contracts

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// quotaGroup is `licet contract quota`. The API calls a quota a share.
func quotaGroup() *cli.Command {
	site := []string{"CONTRACT", "SITE"}
	return command.Group("quota", "limit how much of a contract each site can use",
		command.Verb{
			Name: "list", Usage: "list the quotas of a contract, and how much of each is used", Args: site[:1],
			Flags: command.ViewFlags(), Run: quotaList,
		}.Command(),
		command.Verb{
			Name: "set", Usage: "create or update the quota of a site", Args: site, Run: quotaSet, BriefInPipes: true,
			Flags: command.ReplaceFlags(
				&cli.StringSliceFlag{
					Name:  "area",
					Usage: "`AREA=NUMBER` of named users for all of the site's instances; you can repeat the flag",
				},
				&cli.StringSliceFlag{
					Name:  "product",
					Usage: "`PRODUCT=NUMBER` of seats for all of the site's pools; you can repeat the flag",
				},
				&cli.BoolFlag{Name: "replace", Usage: "remove the areas and products that you don't name"}),
			About: "A site with a quota can use only the areas and products that the quota lists. If the site\n" +
				"already has more than its quota, it keeps what it has.",
		}.Command(),
		command.Verb{
			Name: "delete", Usage: "remove the quota of a site, so that it can use any part of the contract",
			Args: site, Flags: command.ReplaceFlags(), Run: quotaDelete,
		}.Command(),
	)
}

func quotaList(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.ShareList], error) {
		return c.Shares(s.Ctx(), s.Args[0], o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, x apiv1.ShareList) { showQuotas(p, x.Shares...) })
}

// quotaSet merges the flags into the site's current quota, or replaces the quota with --replace.
func quotaSet(s *command.Session) error {
	areas, areasErr := readQuantities(s, "area")
	products, productsErr := readQuantities(s, "product")
	if err := cmp.Or(areasErr, productsErr); err != nil {
		return err
	}
	if len(areas)+len(products) == 0 {
		return s.Usagef("--area or --product is missing")
	}
	before := apiv1.Share{Revision: client.AbsentRevision}
	a, err := command.SendChange(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Share], error) {
		all, err := c.Shares(s.Ctx(), s.Args[0])
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all.Value.Shares, func(x apiv1.Share) bool { return x.Site == s.Args[1] }); i >= 0 {
			before = all.Value.Shares[i]
		}
		if s.Bool("replace") {
			return c.PutShare(ctx, s.Args[0], s.Args[1], apiv1.ShareChange{Areas: areas, Products: products})
		}
		change := quotaLimits(before)
		maps.Copy(change.Areas, areas)
		maps.Copy(change.Products, products)
		put := func(ctx context.Context) (*client.Answer[apiv1.Share], error) {
			return c.PutShare(ctx, s.Args[0], s.Args[1], change)
		}
		return command.SendIfUnchanged(ctx, s, before.Revision, put)
	})
	if err != nil {
		return err
	}
	changes := noun.Changes(quotaLimits(before), quotaLimits(a.Value))
	if len(before.Lines) > 0 {
		s.NoteChanges(changes)
	}
	return command.PrintAnswer(s, a, command.BriefOrDetailed(
		func(p *command.Page, x apiv1.Share) { p.ConfirmUpdate("the quota of site "+x.Site, changes) },
		func(p *command.Page, x apiv1.Share) { showQuotas(p, x) }))
}

// quotaLimits returns a quota's limits by area and by product.
func quotaLimits(x apiv1.Share) apiv1.ShareChange {
	lines := apiv1.ShareChange{Areas: apiv1.Quantities{}, Products: apiv1.Quantities{}}
	for _, line := range x.Lines {
		if line.Of == "area" {
			lines.Areas[line.Name] = line.Share
		} else {
			lines.Products[line.Name] = line.Share
		}
	}
	return lines
}

func quotaDelete(s *command.Session) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Share], error) {
		return c.RemoveShare(ctx, s.Args[0], s.Args[1])
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, x apiv1.Share) {
		p.Line("Site %s has no quota in contract %s.", command.Sanitise(x.Site), command.Sanitise(x.Contract))
	})
}

func showQuotas(p *command.Page, list ...apiv1.Share) {
	var rows [][]string
	for _, x := range list {
		for _, line := range x.Lines {
			rows = append(rows, []string{
				x.Site, line.Of, line.Name, humanize.FormatUint(line.Share), humanize.FormatUint(line.Taken),
			})
		}
	}
	p.Table([]string{"SITE", "OF", "NAME", "SHARE|QUOTA", "TAKEN"}, rows)
}
