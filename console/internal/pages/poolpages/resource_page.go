package poolpages

import (
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/admin/reportview"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/report"
)

// ResourcePage shows one shared resource with its jobs and its outages. It runs a report, so it doesn't update itself.
func ResourcePage(req *web.Request, pool *apiv1.Pool) (*ui.Page, error) {
	seat, err := findResource(req, pool, req.HTTP.PathValue("seat"))
	if err != nil {
		return nil, err
	}
	name, state := pool.Definition.Name, resourceState(req, seat)
	page := &ui.Page{
		Title:  "Resource " + seat.Title(),
		Badges: state.Badges,
		Lead:   fmt.Sprintf("Number %d in pool %s.", seat.Number, name),
	}
	if state.Text != "" { // there is more to say than the badge does
		page.Lead += " " + ui.Sentence(noun.ResourceState(seat))
	}
	edit := resourceFormLink("Edit", name, "change-seat", seat)
	edit.Primary = true
	page.Actions = append(req.LinksIf(roles.MayManagePools,
		edit, resourceFormLink("Plan maintenance", name, "maintenance", seat), serviceFormLink(name, seat),
		resourceFormLink("Remove", name, "remove-seat", seat),
	), ui.Link{Text: "View the pool", URL: ui.Path("pools", name)})

	if req.HasRight(roles.MayReadUse) {
		values := page.AddTable("Values", "This resource has no values.")
		for _, key := range ui.SortedKeys(seat.Values) {
			values.AddFact(key, seat.Values[key])
		}
		job := page.AddTable("Current job", "No job has this resource.", "User", "Host", "Job", "Since", "")
		if l := seat.Lease; l.ID != 0 {
			req.AddRow(job, []any{noun.Person(l.User), l.Client, l.Job, noun.Since(l.Since), RevokeLink(req, l)})
		}
	}

	outages := page.AddTable("Outages", "No outage is planned.",
		ui.StateHeading, "From", "Until", "Cause", "Reason", "")
	for _, window := range slices.Backward(pool.Maintenance) {
		if noun.Covers(window, seat.Number) {
			req.AddRow(outages, []any{
				windowState(window), window.From, window.Until, outageCauses[report.ByMaintenance], window.Reason,
				cancelMaintenanceLink(req, name, window),
			})
		}
	}
	if req.HasRight(roles.MayReport) {
		addResourceHistory(req, page, outages, pool, seat)
	}
	return page, nil
}

var outageCauses = map[string]string{
	report.ByOperator:    "disabled by an operator",
	report.ByJob:         "reported by a job",
	report.ByMaintenance: "maintenance",
}

// addResourceHistory adds how busy a resource was and its earlier jobs, and completes the table of its outages.
func addResourceHistory(req *web.Request, page *ui.Page, outages *ui.Section, pool *apiv1.Pool, seat noun.Resource) {
	days, otherPeriod := 30, ui.LinkTo("Show a whole year", req.URLWith("period", "year"))
	if req.Query.Get("period") == "year" {
		days, otherPeriod = 365, nil
	}
	period := fmt.Sprintf("in the last %d days", days)
	jobs := page.AddTable("Earlier jobs", "No job has finished "+period+".", "User", "Host", "Job", "Start", "Duration")
	jobs.Actions = otherPeriod

	from := humanize.AddDays(req.Now.In(req.Zone), 1-days).UTC()
	query := reportview.Selection{Pool: pool.Definition.Name, From: from}
	id := pools.ResourceID(&fsmpb.OwnSeat{Id: seat.ID, Name: seat.Name, Number: seat.Number})
	result, err := query.Run(&req.Viewer, report.Question{Kind: "resource", Resource: id})
	jobs.Footnote = reportview.FormatNotes(query.Notes)
	if jobs.ShowError(err) || result.Resource == nil {
		return
	}

	page.Tiles = []ui.Tile{
		{Value: fmt.Sprintf("%.0f %%", 100*result.Resource.Busy), Label: "busy while in service, " + period},
		ui.CountTile(uint64(len(result.Sessions)), "job", period, ""),
		ui.CountTile(uint64(len(result.Resource.Outages)), "outage", period, ""),
	}
	for _, x := range slices.Backward(result.Sessions) {
		if !x.End.IsZero() {
			duration := humanize.FormatElapsed(x.End.Sub(x.Start))
			req.AddRow(jobs, []any{req.ReportedPersonCell(x.User), x.Client, x.Job, x.Start, duration})
		}
	}
	req.Paginate(jobs)

	outages.Empty = "There was no outage " + period + ", and none is planned."
	for _, x := range slices.Backward(result.Resource.Outages) {
		isListed := func(window apiv1.Maintenance) bool { return window.ID == x.Window }
		if x.Until.Before(req.Now) || !slices.ContainsFunc(pool.Maintenance, isListed) {
			req.AddRow(outages, outageRow(x, from))
		}
	}
	req.Paginate(outages)
}

// outageRow has the cells for an outage in a period, other than a maintenance window that is still in progress.
func outageRow(x *report.Outage, periodStart time.Time) []any {
	state, from, until := ui.BadgeCell("Ended", ""), any(x.From), any(x.Until)
	if x.From.IsZero() {
		from = noun.Textf("before %s", noun.Day(periodStart))
	}
	if x.Until.IsZero() {
		state, until = inProgress, "further notice"
	}
	return []any{state, from, until, outageCauses[x.Cause], x.Reason, nil}
}
