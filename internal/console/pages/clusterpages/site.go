package clusterpages

import (
	"context"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/chart"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

// addSiteTable draws the sites and their links. The table below the chart says the same in words.
func addSiteTable(req *web.Request, page *ui.Page) {
	resp, err := req.Client.Members(req.Ctx)
	if err != nil {
		return // the table of nodes reports the error
	}
	cluster := topology.Cluster(resp.Value.Members)
	sites := noun.Sites(resp.Value.Members)
	noteBrokenLinks(page, cluster)

	table := page.AddTable("Sites", "", "Site", "Nodes", "Links", "If this site is lost")
	table.Figure = chart.Network(sites, cluster.LinkState)
	for _, site := range sites {
		var links []string
		for _, other := range sites {
			if other != site {
				links = append(links, other+": "+cluster.LinkState(site, other))
			}
		}
		effect, remedy := cluster.DescribeSiteLoss(site)
		level := ""
		if remedy != "" {
			level = "warn"
		}
		loss := ui.Cell{Text: ui.Sentence(effect), Level: level}
		if req.NodeIsolated {
			loss = ui.Cell{Text: "Unknown during a network outage."}
		}
		table.AddRow(
			site,
			humanize.AbbreviateList(cluster.AtSite(site).IDs()),
			humanize.JoinNonEmpty(", ", links...),
			loss,
		)
	}
}

func noteBrokenLinks(page *ui.Page, cluster topology.Cluster) {
	for _, finding := range cluster.BrokenLinks() {
		page.AddProblem("warn", "A link is broken: "+finding.What, finding.Next)
	}
}

// NoteIsolatedSites adds a note for each isolated site. A node that is isolated itself shows a banner on every page
// instead.
func NoteIsolatedSites(req *web.Request, page *ui.Page, status apiv1.NodeStatus) {
	if req.NodeIsolated {
		return
	}
	for _, site := range web.IsolatedSites(status) {
		if site.Running {
			page.AddNote("fail", nil, "%s Its license server is still running.", req.DescribeIsolatedSite(site))
			continue
		}
		markLink := ui.Link{
			Text:    "Mark as down",
			URL:     ui.Path("cluster", "sites", site.Site, "dark"),
			Subject: site.Site,
		}
		page.AddNote("fail", req.LinksIf(roles.MayAdminister, markLink), "%s", req.DescribeIsolatedSite(site))
	}
}

// MarkSiteDownForm frees the seats of a site that has lost power (rule S5). The API calls such a site dark.
func MarkSiteDownForm(req *web.Request) (*ui.Form, error) {
	site := req.HTTP.PathValue("site")
	return &ui.Form{
		Title: "Mark site " + site + " as down?", Button: "Mark as down", Back: "/cluster", DryRunOnOpen: true,
		Lead: "Do this only if no programs are running at the site, for example after a power failure. " +
			"If only its network connection is down, people there are still using their seats.",
		DryRun: func(ctx context.Context) ([]string, error) {
			resp, err := req.Client.DeclareDark(ctx, site)
			if err != nil {
				return nil, err
			}
			return []string{
				fmt.Sprintf("Site %s will lose %s, which the other sites can then use.",
					site, humanize.Plural(resp.Value.Seats, "seat")),
				"Programs that are still running at the site won't be notified. " +
					"More seats may then be in use than your contract allows.",
				"This action is recorded in the audit trail, and the vendor sees it in the signed usage report.",
			}, nil
		},
		Apply: func(ctx context.Context) (string, error) {
			resp, err := req.Client.DeclareDark(ctx, site)
			if err != nil {
				return "", err
			}
			return fmt.Sprintf("Site %s is marked as down. This frees %s within one lease time.",
				site, humanize.Plural(resp.Value.Seats, "seat")), nil
		},
	}, nil
}
