package peoplepages

import (
	"context"

	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
)

// BlockForm blocks somebody who leaves (rule R7).
func BlockForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("name")
	form := &ui.Form{
		Title:        "Block " + name + "?",
		Button:       "Block this person",
		Back:         ui.PersonPath(name),
		DryRunOnOpen: true,
	}
	form.Lead = "Do this when somebody leaves. Only an administrator can lift the block, and a directory sync can't."
	form.DryRun = func(ctx context.Context) (lines []string, err error) {
		resp, err := req.Client.BlockPerson(ctx, name)
		if err != nil {
			return nil, err
		}
		noun.BlockEffects(resp.Value, func(verb, what string) {
			lines = append(lines, "licet will "+verb+" "+what+".")
		})
		return append(lines, ui.DropCommandAdvice(resp.Value.Warnings)...), nil
	}
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.BlockPerson(ctx, name)
		return "Blocked " + name + ".", err
	}
	return form, nil
}

// UnblockForm lifts a person's block.
func UnblockForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("name")
	form := &ui.Form{
		Title:        "Unblock " + name + "?",
		Button:       "Unblock this person",
		Back:         ui.PersonPath(name),
		DryRunOnOpen: true,
	}
	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.UnblockPerson(ctx, name)
		if err != nil {
			return nil, err
		}
		return ui.DropCommandAdvice(resp.Value.Warnings), nil
	}
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.UnblockPerson(ctx, name)
		return "Lifted the block of " + name + ".", err
	}
	return form, nil
}

// blockButton offers to block or unblock the person. A block may be under their login or their address.
// Nobody gets the button on their own page.
func (v *personView) blockButton() []ui.Link {
	if v.viewingSelf {
		return nil
	}
	button := ui.Link{Text: "Block this person", URL: ui.PersonPath(v.Name) + "/block"}
	if v.BlockedAs != "" {
		button = ui.Link{Text: "Unblock this person", URL: ui.PersonPath(v.BlockedAs) + "/unblock"}
	}
	return v.LinksIf(roles.MayBlockPeople, button)
}

// addBlockedTable lists the people whom an administrator has blocked.
func addBlockedTable(req *web.Request, page *ui.Page) {
	if !req.HasRight(roles.MayBlockPeople) {
		return
	}
	table := page.AddTable("Blocked people", "Nobody has been blocked. To block somebody who leaves, open their page.",
		noun.BlockColumns.Titles()...)
	web.FillTable(req, table, "blocked", web.RowsPerPage, func(after string, _ int) (string, error) {
		resp, err := req.Client.Blocks(req.Ctx, after, web.LocalRead)
		if err != nil {
			return "", err
		}
		for _, block := range resp.Value.Blocks {
			row := noun.BlockColumns.Values(block)
			row[0] = req.PersonCell(block.Name)
			req.AddRow(table, row)
		}
		return resp.Value.Next, nil
	})
}
