package admin

import (
	"context"
	"slices"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

func markDownVerb() command.Verb {
	return command.Verb{
		Name: "mark-down", Usage: "mark a site as down after it has lost power, and free its seats",
		Args: []string{"SITE"},
		Flags: command.WriteFlags(
			command.BoolFlag("force", "continue even if a node at the site is isolated but still running")),
		Run: markSiteDown,
		About: "A pool with a partition grace period (ride_out) keeps the seats of an unreachable site in use;\n" +
			"`licet status` shows them.\n" +
			"Make sure that no program is running at the site. If the site is only isolated by a network\n" +
			"partition, its seats could be used twice. --dry-run lists them.\n" +
			"The command fails if a node at the site responds to the other nodes, or at one of the endpoints\n" +
			"(site_answers).\n" +
			"Marking a site as down is recorded in the audit trail, and appears in the vendor's signed usage\n" +
			"report.",
	}
}

// markSiteDown tells the cluster that nothing runs at an unreachable site, so that its seats can be freed. The API
// calls such a site dark.
func markSiteDown(s *command.Session) error {
	if err := signed.CheckName("SITE", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.DarkSite], error) {
		if err := checkSiteIsDown(s, c, s.Args[0]); err != nil {
			return nil, err
		}
		return c.DeclareDark(ctx, s.Args[0])
	}
	return s.ChangeFunc(send).Print(func(p *command.Page, site apiv1.DarkSite) {
		if site.AtRisk != nil {
			s.Note("if the site is only isolated, its programs keep running:")
			s.NoteRisks(site.AtRisk)
		}
		format := "Site %s is marked as down. This frees %s held by %s, as soon as each lease expires."
		if p.DryRun {
			format = "Marking site %s as down would free %s held by %s."
		}
		p.SafeLine(format, site.Site, humanize.Plural(site.Seats, "seat"), humanize.Plural(site.Leases, "lease"))
	})
}

// checkSiteIsDown fails if the operator can reach a node of the site that is isolated but still running.
func checkSiteIsDown(s *command.Session, c *client.Client, site string) error {
	// With a single endpoint, the node that receives the request makes this check.
	if s.Bool("force") || len(c.Nodes()) == 1 {
		return nil
	}
	isOwnSite := func(node apiv1.RidingSite) bool { return node.Here }
	for _, node := range health.QueryNodes(s.Ctx(), c, c.Nodes()) {
		status := node.Status
		if status == nil || status.LostData || status.Site != site && status.ID != site {
			continue
		}
		// Riding lists the isolated sites whose programs keep their seats during the partition grace period.
		inGracePeriod := status.Riding != nil && slices.ContainsFunc(*status.Riding, isOwnSite)
		if !status.Ready || inGracePeriod {
			return &command.Failure{
				Exit: command.ExitRefused, Code: string(apiv1.CodeSiteAnswers),
				Detail: "Site " + site + " is not down: its node " + status.ID + " responds at " + node.Endpoint +
					", and programs may be running there.",
				Next: "Restore the network connection. " +
					"If you are sure that no program is running there, stop that node or add --force.",
			}
		}
	}
	return nil
}
