package admin

import (
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/health"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

func declareDarkVerb() command.Verb {
	return command.Verb{
		Name: "mark-down", Usage: "mark a site as down after it has lost power, and free its seats", Args: []string{"SITE"},
		Flags: command.WriteFlags(&cli.BoolFlag{Name: "force", Usage: "do it although a node of the site is cut off and still runs"}), Run: declareDark,
		About: "A pool with ride_out keeps the seats of a site that doesn't answer; `licet status` shows them.\n" +
			"Make sure that no program runs there. If only the line is down, the seats are then in use twice.\n" +
			"The command refuses if a node of the site answers the other nodes, or at one of the endpoints (site_answers).\n" +
			"It leaves a row in the audit trail, and shows on the vendor's page of usage.",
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
		words := "Site %s is declared dark. That frees %s of %s, each when its lease time is over."
		if a.DryRun {
			words = "Declaring site %s dark would free %s of %s."
		}
		p.Line(words, command.Clean(x.Site), noun.Count(x.Seats, "seat"), noun.Count(x.Leases, "lease"))
	})
}

// refuseLivingSite looks for a node of the site that the operator reaches although the cluster doesn't.
func refuseLivingSite(s *command.Session, c *client.Client, site string) error {
	// A single endpoint checks for itself.
	if s.Bool("force") || len(c.Endpoints()) == 1 {
		return nil
	}
	here := func(x apiv1.RidingSite) bool { return x.Here }
	for _, x := range health.AskAll(s.Ctx(), c, c.Endpoints()) {
		if v := x.Value; v != nil && (v.Site == site || v.ID == site) && !v.LostData && (!v.Ready || v.Riding != nil && slices.ContainsFunc(*v.Riding, here)) {
			return &command.Failure{
				Exit: command.ExitRefused, Code: string(apiv1.CodeSiteAnswers),
				Detail: "Site " + site + " is not dark: its node " + v.ID + " answers at " + x.Endpoint + ", and programs may be running there.",
				Next:   "Repair the line. If you know that no program runs there, stop that node, or add --force.",
			}
		}
	}
	return nil
}
