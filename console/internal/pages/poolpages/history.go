package poolpages

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/admin/remote"
	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
)

// HistoryTab lists who has changed what in a pool.
func HistoryTab(req *web.Request, page *ui.Page, pool *apiv1.Pool) error {
	name := pool.Definition.Name
	req.ExtendDeadline(web.ReportTimeout)
	history, err := remote.Value(
		pooldef.History(req.Ctx, req.Client, name, req.QueryNumber("before"), remote.LocalRead))
	if err != nil {
		return err
	}

	table := page.AddTable("Changes, newest first", "No changes found.", "When", "Who", "Details", "")
	table.FixedOrder, table.Compact = true, true
	narrator := wording.NewNarrator(req)
	for _, entry := range history.Entries {
		subject := fmt.Sprint("change ", entry.Seq)
		details := ui.Link{Text: "Details", URL: ui.Path("audit", entry.Seq), Subject: subject}
		links := req.LinksIf(roles.MayRead, details)
		if entry.Undoable {
			undo := ui.Link{Text: "Undo", URL: ui.Path("pools", name, "undo", entry.Seq), Subject: subject}
			links = append(req.LinksIf(roles.MayManagePools, undo), links...)
		}
		table.AddRow(req.FormatTime(entry.Time), entry.Actor, narrator.DescribePoolChange(entry), links)
	}

	if history.Incomplete {
		table.Footnote = pooldef.IncompleteHistory
	}
	if history.Previous > 0 {
		table.Actions = ui.LinkTo("Search further back", req.URLWith("before", fmt.Sprint(history.Previous)))
	}
	return nil
}

// UndoForm takes back one change of a pool's history, and keeps the later ones (rule P14).
func UndoForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("pool")
	form := ui.NewConfirmation("Undo a change to pool "+name+"?", "Undo the change", ui.Path("pools", name, "history"))
	form.Lead = "The settings that this change replaced get their earlier values back. Later changes stay."

	var undo apiv1.PoolUndo
	form.ListEdits = func() []ui.Edit { return wording.NewNarrator(req).PoolEdits(name, undo.Changes) }
	form.PreviewAndApply("The change was undone.", func(ctx context.Context) (lines []string, err error) {
		if undo.Entry == 0 { // Apply sends what DryRun has shown
			if undo, err = remote.Value(req.Client.PoolUndo(req.Ctx, name, req.PathID())); err != nil {
				return nil, labelConflicts(err)
			}
		}

		result, err := remote.Value(req.Client.ApplyPools(ctx, undo.Pools...))
		for _, change := range result.Pools {
			lines = append(lines, describeEffects(req, change)...)
		}
		return slices.Concat(lines, noun.DescribeLosses(result.Losses)), err
	})
	return form, nil
}

// labelConflicts gives the settings that prevent an undo the labels that they have in the forms.
func labelConflicts(err error) error {
	problem := *ui.AsAPIError(err)
	fields, isConflict := problem.Facts["fields"]
	if !isConflict {
		return err
	}

	labels := ui.Map(strings.Split(fields.String(), ", "), wording.PathLabel)
	problem.Detail = "A later change has set these settings again: " + strings.Join(labels, ", ") + "."
	problem.Next = "Choose Cancel to return to the history, and undo the later change first."
	return &problem
}
