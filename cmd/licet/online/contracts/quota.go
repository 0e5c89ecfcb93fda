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
	args := []string{"CONTRACT", "SITE"}
	return command.Group("quota", "limit how much of a contract each site can use",
		command.Verb{
			Name: "list", Usage: "list the quotas of a contract, and how much of each is used", Args: args[:1],
			Flags: command.ViewFlags(), Run: quotaList,
		}.Command(),
		command.Verb{
			Name: "set", Usage: "create or update the quota of a site", Args: args, Run: quotaSet, BriefInPipes: true,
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
			Args: args, Flags: command.ReplaceFlags(), Run: quotaDelete,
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
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Share], error) {
		all, err := c.Shares(s.Ctx(), s.Args[0])
		if err != nil {
			return nil, err
		}
		isForSite := func(quota apiv1.Share) bool { return quota.Site == s.Args[1] }
		if i := slices.IndexFunc(all.Value.Shares, isForSite); i >= 0 {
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
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	changes := noun.Changes(quotaLimits(before), quotaLimits(answer.Value))
	if len(before.Lines) > 0 {
		s.NoteChanges(changes)
	}
	return command.PrintAnswer(s, answer, command.BriefOrDetailed(
		func(p *command.Page, quota apiv1.Share) { p.ConfirmUpdate("the quota of site "+quota.Site, changes) },
		func(p *command.Page, quota apiv1.Share) { showQuotas(p, quota) }))
}

// quotaLimits returns a quota's limits by area and by product.
func quotaLimits(quota apiv1.Share) apiv1.ShareChange {
	limits := apiv1.ShareChange{Areas: apiv1.Quantities{}, Products: apiv1.Quantities{}}
	for _, line := range quota.Lines {
		if line.Of == "area" {
			limits.Areas[line.Name] = line.Share
		} else {
			limits.Products[line.Name] = line.Share
		}
	}
	return limits
}

func quotaDelete(s *command.Session) error {
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Share], error) {
		return c.RemoveShare(ctx, s.Args[0], s.Args[1])
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, quota apiv1.Share) {
		p.Line("Site %s has no quota in contract %s.", command.Sanitise(quota.Site), command.Sanitise(quota.Contract))
	})
}

func showQuotas(p *command.Page, list ...apiv1.Share) {
	var rows [][]string
	for _, quota := range list {
		for _, line := range quota.Lines {
			rows = append(rows, []string{
				quota.Site, line.Of, line.Name, humanize.FormatUint(line.Share), humanize.FormatUint(line.Taken),
			})
		}
	}
	p.Table([]string{"SITE", "OF", "NAME", "SHARE|QUOTA", "TAKEN"}, rows)
}
