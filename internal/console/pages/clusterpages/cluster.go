// Package clusterpages has the console's pages for operators: nodes, sites, health, settings, backups, keys, tokens,
// roles and notifications.
package clusterpages

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/console/wording"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
)

// How long the pages wait for the other nodes.
const (
	memberListTimeout = 2 * web.CatchUpTimeout
	healthPageTimeout = 5 * web.CatchUpTimeout
	// isolatedHealthPageTimeout is shorter, because an isolated node is unlikely to get any response.
	isolatedHealthPageTimeout = web.CatchUpTimeout
)

// ClusterPage shows the cluster's sites, nodes and settings.
func ClusterPage(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.Status(req.Ctx)
	if err != nil {
		return nil, err
	}
	page := &ui.Page{Title: "Cluster", Live: true}
	page.Lead = "The leader is " + resp.Value.Leader + "."
	if resp.Value.Leader == "" {
		page.Lead = "This node knows of no leader, so changes aren't possible."
	}
	page.Lead += " The cluster ID is " + resp.Value.Cluster + "."
	restore := req.LinksIf(roles.MayAdminister, ui.Link{Text: "Restore a backup", URL: "/cluster/restore"})
	page.Actions = append([]ui.Link{{Text: "Download a backup", URL: "/cluster/backup"}}, restore...)
	NoteIsolatedSites(req, page, resp.Value)
	addSiteTable(req, page)

	table := page.AddTable("Nodes", "", noun.MemberColumns.Titles()...)
	members, err := ListMembers(req)
	table.ShowError(err)
	for _, member := range members {
		row := req.AddRow(table, noun.MemberColumns.Values(member))
		row.URL = member.HTTP
	}
	if history := resp.Value.History; history != nil && history.Since != nil {
		outlook, _ := noun.AuditCoverage(resp.Value.ID, history)
		table = page.AddTable("History", "")
		table.AddFact("Oldest audit entry", req.FormatTime(*history.Since))
		table.AddFact("Outlook", outlook)
	}

	addClusterSettingsTable(req, page)
	return page, nil
}

// addClusterSettingsTable lists the settings, with the labels and values of the form that edits them.
func addClusterSettingsTable(req *web.Request, page *ui.Page) {
	table := page.AddTable("Settings", "")
	table.Actions = req.LinksIf(roles.MayAdminister, ui.Link{Text: "Edit the settings", URL: "/cluster/settings"})
	form, err := SettingsForm(req)
	if err != nil {
		table.ShowError(err)
		return
	}
	for _, field := range form.Fields {
		if field.Kind == "group" {
			continue // a heading has no value
		}
		value := field.Value
		if field.Kind == "number" {
			value = ui.GroupThousands(cmp.Or(field.Value, "0"))
		}
		table.AddFact(field.Label, cmp.Or(value, "none"))
	}
}

// ListMembers returns the cluster's nodes. It fails on an isolated node.
func ListMembers(req *web.Request) ([]apiv1.Member, error) {
	if !req.NodeIsolated {
		ctx, cancel := context.WithTimeout(req.Ctx, memberListTimeout)
		defer cancel()
		if resp, err := req.Client.Members(ctx); err == nil {
			return resp.Value.Members, nil
		}
	}
	return nil, ui.Errorf(http.StatusServiceUnavailable,
		"Node %s is responding, but it can't get the status of the other sites.", req.Meta.Node)
}

// HealthPage shows the results of the health checks of `licet doctor`.
func HealthPage(req *web.Request) (*ui.Page, error) {
	timeout := healthPageTimeout
	if req.NodeIsolated {
		timeout = isolatedHealthPageTimeout
	}
	ctx, cancel := context.WithTimeout(req.Ctx, timeout)
	defer cancel()
	page := &ui.Page{
		Title: "The cluster is healthy",
		Lead: "These are the results of licet doctor on node " +
			req.Meta.Node + ". To check another node's disk and certificates, open this page on that node.",
	}
	page.Level = "ok"

	table := page.AddTable("Checks", "", ui.StateHeading, "Finding", "What to do")
	var report health.Report
	report.CheckCluster(ctx, req.Client, health.TakeSnapshot(ctx, req.Client, req.Client.Endpoints()))
	checks := report.Findings
	labels := map[health.Result]string{health.Passed: "OK", health.Warning: "Warning", health.Failed: "Failed"}
	urgency := map[health.Result]int{health.Failed: 2, health.Warning: 1}
	slices.SortStableFunc(checks, func(a, b health.Finding) int { return urgency[b.Result] - urgency[a.Result] })
	for _, check := range checks {
		state := ui.BadgeCell(labels[check.Result], string(check.Result))
		// A finding is worded for the command line. Reword it for the console in the same way as a denial.
		detail := check.Title() + ": " + check.Detail
		finding := ui.Sentence(wording.RewordDetail(req, wording.Denial{Detail: detail}))
		var fix []ui.Link
		if check.Next != "" {
			fix = ui.MarkCommands(ui.Sentence(check.Next))
		}
		table.AddRow(state, ui.Cell{Parts: ui.MarkCommands(finding)}, ui.Cell{Parts: fix})
		if check.Result != health.Passed {
			page.Title = "The cluster needs attention"
			page.Level = string(checks[0].Result) // the worst result is sorted first
		}
	}
	return page, nil
}

// SettingsForm edits the cluster's settings.
func SettingsForm(req *web.Request) (*ui.Form, error) {
	resp, err := req.Client.Settings(req.Ctx, web.LocalRead)
	if err != nil {
		return nil, err
	}
	initial := resp.Value
	settings := &resp.Value // the form writes the user's input here
	form := &ui.Form{Title: "Edit the settings", Button: "Save", Back: "/cluster", Revision: resp.Revision}
	for _, spec := range noun.SettingsChangeFields {
		if spec.Name == "usage_limit" {
			form.BeginCollapsedGroup("Memory limits")
		}
		if input := req.AddInput(form, &spec, settings); input != nil {
			input.Required = spec.Min > 0 // an empty field would mean 0
		}
	}

	form.Apply = func(ctx context.Context) (_ string, err error) {
		// Send only the changed settings. Sending one that older nodes lack would make an upgrade irreversible.
		var change apiv1.SettingsChange
		for _, spec := range noun.SettingsChangeFields {
			if spec.Get(settings) != spec.Get(&initial) {
				spec.Set(&change, spec.Get(settings))
			}
		}
		if *settings != initial {
			_, err = req.Client.UpdateSettings(ctx, change)
		}
		return "The settings were saved.", err
	}
	return form, nil
}
