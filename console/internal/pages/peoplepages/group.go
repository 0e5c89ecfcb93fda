package peoplepages

import (
	"cmp"
	"context"
	"net/http"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// GroupsPage lists the groups that access rules can refer to.
func GroupsPage(req *web.Request) (*ui.Page, error) {
	page := &ui.Page{Title: "Groups", Lead: "Pools can allow, limit and reserve seats by group."}
	page.Actions = req.LinksIf(roles.MayManageGroups, ui.Link{Text: "Create a group", URL: "/new/group", Primary: true})
	table := page.AddTable("All groups", "There are no groups yet.", noun.GroupColumns.Titles()...)
	req.FillTable(table, "after", func(after string, limit int) (string, error) {
		list, err := req.Read(req.Client.Groups, client.GroupPage{After: after, Limit: limit})
		for _, group := range list.Groups {
			req.AddRow(table, noun.GroupColumns.Values(group)).URL = ui.Path("groups", group.Name)
		}
		return list.Next, err
	})
	return page, nil
}

// GroupPage shows a group's members, and the pools that use it.
func GroupPage(req *web.Request) (*ui.Page, error) {
	group, err := req.Read(req.Client.Group, req.HTTP.PathValue("group"))
	if err != nil {
		return nil, err
	}
	base := ui.Path("groups", group.Name)
	page := &ui.Page{Title: "Group " + group.Name}
	page.Actions = req.LinksIf(roles.MayManageGroups, ui.Link{Text: "Edit", URL: base + "/change", Primary: true},
		ui.Link{Text: "Delete", URL: base + "/delete"})
	if len(group.Pools) == 0 {
		page.Lead = "No pool uses this group yet. To use it, open a pool and choose “Access rules”."
	} else {
		table := page.AddTable("Pools that use this group", "", "Pool")
		for _, pool := range group.Pools {
			table.AddRow(ui.Cell{Text: pool, URL: ui.Path("pools", pool, "access")})
		}
		req.Paginate(table)
	}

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
	return page, nil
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
	name := req.HTTP.PathValue("group")
	group, err := req.Read(req.Client.Group, name)
	if client.CodeOf(err) == apiv1.CodeGroupNotFound && req.HTTP.Method == http.MethodPost {
		// The group was deleted while the user was editing it. Continue, so that the submitted input isn't lost.
		group = apiv1.Group{Name: name, Revision: client.AbsentRevision}
	} else if err != nil {
		return nil, err
	}
	form := ui.NewForm("Edit group "+group.Name, "Save", ui.Path("groups", group.Name))
	form.Revision = group.Revision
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
	group, err := req.Read(req.Client.Group, name)
	if err != nil {
		return nil, err
	}
	form := ui.NewConfirmation("Delete group "+name+"?", "Delete", ui.Path("groups", name))
	form.SuccessURL = "/groups"
	form.Revision = group.Revision
	form.PreviewAndApply("Group "+name+" was deleted.", func(ctx context.Context) ([]string, error) {
		resp, err := req.Client.DeleteGroup(ctx, name)
		if err != nil {
			return nil, err
		}
		if n := resp.Value.RemovedTotal; n > 0 {
			return []string{"The list of " + humanize.Plural(n, "member") + " will be permanently deleted."}, nil
		}
		return []string{"The empty group will be permanently deleted."}, nil
	})
	return form, nil
}
