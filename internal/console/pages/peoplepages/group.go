package peoplepages

import (
	"cmp"
	"context"
	"net/http"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// GroupsPage lists the groups that access rules can refer to.
func GroupsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Groups", Lead: "Pools can allow, limit and reserve seats by group."}
	page.Actions = req.LinksIf(roles.MayManageGroups, ui.Link{Text: "Create a group", URL: "/new/group", Primary: true})
	table := page.AddTable("All groups", "There are no groups yet.", noun.GroupColumns.Titles()...)
	web.FillTable(req, table, "after", web.RowsPerPage, func(after string, limit int) (string, error) {
		resp, err := req.Client.Groups(req.Ctx, client.GroupPage{After: after, Limit: limit}, web.LocalRead)
		if err != nil {
			return "", err
		}
		for _, group := range resp.Value.Groups {
			req.AddRow(table, noun.GroupColumns.Values(group)).URL = ui.Path("groups", group.Name)
		}
		return resp.Value.Next, nil
	})
	return page, nil
}

// GroupPage shows a group's members, and the pools that use it.
func GroupPage(req *web.Request) (*ui.Page, error) {
	resp, err := req.Client.Group(req.Ctx, req.HTTP.PathValue("group"), web.LocalRead)
	if err != nil {
		return nil, err
	}
	group := resp.Value
	base := ui.Path("groups", resp.Value.Name)
	lead := ""
	if len(group.Pools) == 0 {
		lead = "No pool uses this group yet. " +
			"To use it, open a pool and choose “Access rules”."
	}
	page := &ui.Page{
		Title: "Group " + group.Name,
		Lead:  lead,
	}
	page.Actions = req.LinksIf(roles.MayManageGroups, ui.Link{Text: "Edit", URL: base + "/change", Primary: true},
		ui.Link{Text: "Delete", URL: base + "/delete"})
	if len(group.Pools) > 0 {
		table := page.AddTable("Pools that use this group", "", "Pool")
		for _, pool := range group.Pools {
			table.AddRow(ui.Cell{Text: pool, URL: ui.Path("pools", pool, "access")})
		}
		req.Paginate(table)
	}

	addGroupMemberTable(req, page, group)
	return page, nil
}

func addGroupMemberTable(req *web.Request, page *ui.Page, group apiv1.Group) {
	table := page.AddTable(humanize.Plural(group.Size, "member"), "The group is empty.", "Member", "Kind")
	members := cmp.Or(group.Members, new(apiv1.GroupMembers))
	for _, name := range members.Users {
		table.AddRow(req.PersonCell(name), "user")
	}
	for _, name := range members.Machines {
		table.AddRow(name, "host")
	}
	for _, name := range members.Networks {
		table.AddRow(name, "network")
	}
	req.Paginate(table)
}

// CreateGroupForm creates a group.
func CreateGroupForm(req *web.Request) (*ui.Form, error) {
	name := ""
	form := &ui.Form{
		Title:    "Create a group",
		Button:   "Create the group",
		Back:     "/groups",
		Revision: client.AbsentRevision, // saving fails if the group already exists
	}
	form.AddText("group", "Name", &name).Require()
	return groupForm(req, form, &name, new(apiv1.GroupMembers)), nil
}

// EditGroupForm edits a group's members.
func EditGroupForm(req *web.Request) (*ui.Form, error) {
	group := apiv1.Group{Name: req.HTTP.PathValue("group"), Revision: client.AbsentRevision}
	resp, err := req.Client.Group(req.Ctx, group.Name, web.LocalRead)
	switch {
	case err == nil:
		group = resp.Value
	case client.CodeOf(err) == apiv1.CodeGroupNotFound && req.HTTP.Method == http.MethodPost:
		// The group was deleted while the user was editing it. Continue with an empty group, so that the submitted
		// input isn't lost.
	default:
		return nil, err
	}
	form := &ui.Form{
		Title:    "Edit group " + group.Name,
		Button:   "Save",
		Back:     ui.Path("groups", group.Name),
		Revision: group.Revision,
	}
	return groupForm(req, form, &group.Name, cmp.Or(group.Members, new(apiv1.GroupMembers))), nil
}

// groupForm makes a form save the members of a group. It asks for confirmation if a member would be
// removed, or a waiting request would leave its queue. name and members are pointers because the form fills them in
// when it is submitted.
func groupForm(req *web.Request, form *ui.Form, name *string, members *apiv1.GroupMembers) *ui.Form {
	req.AddInputs(form, noun.GroupMembersFields, members)
	form.DryRun = func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.PutGroup(ctx, *name, *members)
		if err != nil {
			return nil, ui.NameTakenError(err, "group", "A group with this name already exists.")
		}
		if resp.Value.RemovedTotal == 0 && resp.Value.TicketsTotal == 0 {
			return nil, nil // There is nothing to confirm.
		}
		return noun.DescribeGroupChange(resp.Value), nil
	}
	form.Apply = func(ctx context.Context) (string, error) {
		_, err := req.Client.PutGroup(ctx, *name, *members)
		form.SuccessURL = ui.Path("groups", *name)
		return "Group " + *name + " was saved.", err
	}
	return form
}

// DeleteGroupForm deletes a group.
func DeleteGroupForm(req *web.Request) (*ui.Form, error) {
	name := req.HTTP.PathValue("group")
	group, err := req.Client.Group(req.Ctx, name, web.LocalRead)
	if err != nil {
		return nil, err
	}
	return &ui.Form{
		Title:        "Delete group " + name + "?",
		Button:       "Delete",
		Back:         ui.Path("groups", name),
		SuccessURL:   "/groups",
		DryRunOnOpen: true,
		Revision:     group.Value.Revision,
		DryRun: func(ctx context.Context) ([]string, error) {
			resp, err := req.Client.DeleteGroup(ctx, name)
			if err != nil {
				return nil, err
			}
			subject := "The list of " + humanize.Plural(resp.Value.RemovedTotal, "member")
			if resp.Value.RemovedTotal == 0 {
				subject = "The empty group"
			}
			return []string{
				subject + " will be permanently deleted.",
			}, nil
		},
		Apply: func(ctx context.Context) (string, error) {
			_, err := req.Client.DeleteGroup(ctx, name)
			return "Group " + name + " was deleted.", err
		},
	}, nil
}
