package poolpages

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

var inProgress = ui.BadgeCell("In progress", "warn")

// isUnderMaintenance reports whether a window has taken the whole pool out of service.
func isUnderMaintenance(pool apiv1.Pool) bool {
	return slices.ContainsFunc(pool.Maintenance, func(x apiv1.Maintenance) bool { return x.InProgress && x.WholePool })
}

// maintenanceTable lists a pool's maintenance windows that have not ended (rule V14).
func maintenanceTable(req *web.Request, pool *apiv1.Pool) *ui.Section {
	table := &ui.Section{Title: "Maintenance", Head: []string{ui.StateHeading, "From", "Until", "Covers", "Reason", ""}}
	for _, window := range pool.Maintenance {
		req.AddRow(table, []any{
			windowState(window), window.From, window.Until, describeCoverage(pool, window), window.Reason,
			cancelMaintenanceLink(req, pool.Definition.Name, window),
		})
	}
	return table
}

func windowState(window apiv1.Maintenance) ui.Cell {
	if window.InProgress {
		return inProgress
	}
	return ui.BadgeCell("Planned", "")
}

// describeCoverage names what a window takes out of service, such as "rig-a and rig-b (mcu=stm32)".
func describeCoverage(pool *apiv1.Pool, window apiv1.Maintenance) string {
	if window.WholePool {
		return "the whole pool"
	}
	isCovered := func(x noun.Resource) bool { return noun.Covers(window, x.Number) }
	covered := ui.Filter(noun.ResourcesOf(*pool, nil), isCovered)
	text := "no resource"
	if len(covered) > 0 {
		text = humanize.AbbreviateList(ui.Map(covered, noun.Resource.Title))
	}
	if window.Where != "" {
		text += " (" + window.Where + ")"
	}
	return text
}

func cancelMaintenanceLink(req *web.Request, pool string, window apiv1.Maintenance) []ui.Link {
	link := ui.Link{Text: "Cancel", URL: ui.Path("pools", pool, "maintenance", window.ID), Subject: window.Reason}
	if window.InProgress {
		link.Text = "End now"
	}
	return req.LinksIf(roles.MayManagePools, link)
}

// PlanMaintenanceForm plans a window for a whole pool, for a selection of its resources, or for one of them.
func PlanMaintenanceForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	name := pool.Definition.Name
	form := ui.NewForm("Plan maintenance of pool "+name, "Plan the maintenance", ui.Path("pools", name))
	form.Lead = "Nobody can check out a seat while it is under maintenance, and requests that may queue wait. " +
		"Those who already have a seat keep it."

	var plan apiv1.MaintenancePlan
	var from time.Time
	form.AddTime("from", "From", req.Zone, &from).
		SetHint("In the time zone " + req.Zone.String() + ". Leave this empty to begin now.")
	form.AddTime("until", "Until", req.Zone, &plan.Until).Require()
	form.AddText("reason", "Reason", &plan.Reason).Require().SetHint("The reason is shown to the pool's users.")
	if listsResources(*pool) {
		addCoverageFields(req, form, pool, &plan)
	}

	form.PreviewAndApply("The maintenance was planned.", func(ctx context.Context) ([]string, error) {
		start := "now"
		if from.After(req.Now) {
			plan.From, start = &from, req.FormatTime(from)
		}
		change, err := remote.Value(req.Client.PlanMaintenance(req.WithFormID(ctx, form), name, plan))
		var added apiv1.Maintenance
		for _, window := range change.Pool.Maintenance {
			if window.ID > added.ID {
				added = window
			}
		}
		return []string{fmt.Sprintf("Out of service from %s until %s: %s.",
			start, req.FormatTime(plan.Until), describeCoverage(pool, added))}, err
	})
	return form, nil
}

// addCoverageFields lets the user limit a window to one resource, which the query may suggest, or to a selection.
func addCoverageFields(req *web.Request, form *ui.Form, pool *apiv1.Pool, plan *apiv1.MaintenancePlan) {
	resources := noun.ResourcesOf(*pool, nil)
	isAsked := func(x noun.Resource) bool { return x.HasNameOrNumber(req.Query.Get("seat")) }
	if seat, found := ui.Find(resources, isAsked); found {
		plan.Seat, form.Back = seat.Title(), resourcePath(pool.Definition.Name, seat)
	}
	titles := append([]string{""}, ui.Map(resources, noun.Resource.Title)...)
	form.AddSelect("seat", "Resource", &plan.Seat, titles...).Labels = map[string]string{"": "All, or a selection"}

	form.AddField("text", "where", "Selection", "", func(input string) string {
		if input == "" {
			return ""
		}
		where, err := selection.Parse("", selection.Pairs(input)...)
		if err != nil {
			return "Enter conditions such as mcu=stm32 or flaky!=yes, with commas between them."
		}
		plan.Where = where.Values()
		return ""
	}).ShowErrors(apiv1.CodeSeatNotFound).SetHint("Optional. Covers only the resources that match, such as mcu=stm32.")
}

// CancelMaintenanceForm cancels a window, or ends it early.
func CancelMaintenanceForm(req *web.Request, pool *apiv1.Pool) (*ui.Form, error) {
	name := pool.Definition.Name
	window, found := ui.Find(pool.Maintenance, func(x apiv1.Maintenance) bool { return x.ID == req.PathID() })
	// After a double click, the window is gone. The cluster then recognises the form's request ID.
	if !found && req.HTTP.Method != http.MethodPost {
		return nil, ui.Errorf(http.StatusNotFound, "This maintenance has ended, or was cancelled.")
	}

	verb, outcome := "Cancel the maintenance", "The maintenance was cancelled."
	if window.InProgress {
		verb, outcome = "End the maintenance", "The maintenance has ended."
	}
	form := ui.NewForm(verb+" of pool "+name+"?", verb, ui.Path("pools", name))
	form.Lead = fmt.Sprintf("It covers %s from %s until %s: %s", describeCoverage(pool, window),
		req.FormatTime(window.From), req.FormatTime(window.Until), window.Reason)
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.CancelMaintenance(ctx, name, req.PathID())
		return outcome, err
	}
	return form, nil
}
