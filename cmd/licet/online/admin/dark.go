package admin

import (
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/humanize"
)

func declareDarkVerb() command.Verb {
	return command.Verb{
		Name: "mark-down", Usage: "mark a site as down after it has lost power, and free its seats", Args: []string{"SITE"},
		Flags: command.WriteFlags(&cli.BoolFlag{
			Name: "force", Usage: "continue even if a node at the site is isolated but still running",
		}),
		Run: declareDark,
		About: "A pool with a partition grace period (ride_out) keeps the seats of an unreachable site in use;\n" +
			"`licet status` shows them.\n" +
			"Make sure that no program is running at the site. If the site is only isolated by a network\n" +
			"partition, its seats could be used twice.\n" +
			"The command fails if a node at the site responds to the other nodes, or at one of the endpoints\n" +
			"(site_answers).\n" +
			"Marking a site as down is recorded in the audit trail, and appears in the vendor's signed usage\n" +
			"report.",
	}
}

func declareDark(s *command.Session) error {
	if err := signed.CheckName("SITE", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.DarkSite], error) {
		if err := refuseLivingSite(s, c, s.Args[0]); err != nil {
			return nil, err
		}
		return c.DeclareDark(ctx, s.Args[0])
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, x apiv1.DarkSite) {
		words := "Site %s is marked as down. This frees %s held by %s, as soon as each lease expires."
		if a.DryRun {
			words = "Marking site %s as down would free %s held by %s."
		}
		p.Line(words, command.Clean(x.Site), humanize.Plural(x.Seats, "seat"), humanize.Plural(x.Leases, "lease"))
	})
}

// refuseLivingSite looks for a node of the site that the operator reaches although the cluster doesn't.
func refuseLivingSite(s *command.Session, c *client.Client, site string) error {
	// A single endpoint checks for itself.
	if s.Bool("force") || len(c.Nodes()) == 1 {
		return nil
	}
	here := func(x apiv1.RidingSite) bool { return x.Here }
	for _, x := range health.QueryNodes(s.Ctx(), c, c.Nodes()) {
		v := x.Value
		if v == nil || v.LostData || v.Site != site && v.ID != site {
			continue
		}
		inGracePeriod := v.Riding != nil && slices.ContainsFunc(*v.Riding, here)
		if !v.Ready || inGracePeriod {
			return &command.Failure{
				Exit: command.ExitRefused, Code: string(apiv1.CodeSiteAnswers),
				Detail: "Site " + site + " is not down: its node " + v.ID + " responds at " + x.Endpoint +
					", and programs may be running there.",
				Next: "Restore the network connection. " +
					"If you are sure that no program is running there, stop that node or add --force.",
			}
		}
	}
	return nil
}
