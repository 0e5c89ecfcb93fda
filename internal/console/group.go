package console

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func groupsPage(v *visit) (*page, error) {
	p := &page{Title: "Groups", Lead: "Pools can allow, limit and reserve seats by group."}
	p.Actions = v.offer(roles.MayKeepGroups, link{Text: "Create a group", To: "/new/group", Main: true})
	s := p.table("All groups", "There are no groups yet.", noun.GroupColumns.Titles()...)
	list(v, s, "after", pageRows, func(after string, limit int) (string, error) {
		a, err := v.api.Groups(v.ctx, client.GroupPage{After: after, Limit: limit}, local)
		if err != nil {
			return "", err
		}
		for _, x := range a.Value.Groups {
			v.add(s, noun.GroupColumns.Values(x)).To = address("groups", x.Name)
		}
		return a.Value.Next, nil
	})
	return p, nil
}

func groupPage(v *visit) (*page, error) {
	a, err := v.api.Group(v.ctx, v.r.PathValue("group"), local)
	if err != nil {
		return nil, err
	}
	x := a.Value
	here := address("groups", a.Value.Name)
	lead := ""
	if len(x.Pools) == 0 {
		lead = "No pool uses this group yet. " +
			"To use it, open a pool and choose “Access rules”."
	}
	p := &page{
		Title: "Group " + x.Name,
		Lead:  lead,
	}
	p.Actions = v.offer(roles.MayKeepGroups, link{Text: "Edit", To: here + "/change", Main: true},
		link{Text: "Delete", To: here + "/delete"})
	if len(x.Pools) > 0 {
		s := p.table("Pools that use this group", "", "Pool")
		for _, pool := range x.Pools {
			s.add(cell{Text: pool, To: address("pools", pool, "access")})
		}
		v.cut(s)
	}
	s := p.table(humanize.Plural(x.Size, "member"), "The group is empty.", "Member", "Kind")
	members := cmp.Or(x.Members, new(apiv1.GroupMembers))
	for _, name := range members.Users {
		s.add(v.person(name), "user")
	}
	for _, name := range members.Machines {
		s.add(name, "host")
	}
	for _, name := range members.Networks {
		s.add(name, "network")
	}
	v.cut(s)
	return p, nil
}

func createGroup(v *visit) (*form, error) {
	name := ""
	f := &form{Title: "Create a group", Verb: "Create the group", Back: "/groups", revision: client.AbsentRevision}
	f.line("group", "Name", &name).required()
	return v.groupForm(f, &name, new(apiv1.GroupMembers)), nil
}

func changeGroup(v *visit) (*form, error) {
	x := apiv1.Group{Name: v.r.PathValue("group"), Revision: client.AbsentRevision}
	switch a, err := v.api.Group(v.ctx, x.Name, local); {
	case err == nil:
		x = a.Value
	case client.CodeOf(err) != apiv1.CodeGroupNotFound || v.r.Method != http.MethodPost:
		// A submitted form continues even if the group was deleted, so that the user's input isn't lost.
		return nil, err
	}
	f := &form{Title: "Edit group " + x.Name, Verb: "Save", Back: address("groups", x.Name), revision: x.Revision}
	return v.groupForm(f, &x.Name, cmp.Or(x.Members, new(apiv1.GroupMembers))), nil
}

// groupForm makes a form save the members of a group. It asks for confirmation if a member would be
// removed.
func (v *visit) groupForm(f *form, name *string, members *apiv1.GroupMembers) *form {
	v.inputs(f, noun.GroupMembersFields, members)
	f.try = func(dry context.Context) ([]string, error) {
		a, err := v.api.PutGroup(dry, *name, *members)
		if err != nil || a.Value.RemovedTotal+a.Value.TicketsTotal == 0 {
			return nil, taken(err, "group", "A group with this name already exists.")
		}
		return noun.DescribeGroupChange(a.Value), nil
	}
	f.do = func(ctx context.Context) (string, error) {
		_, err := v.api.PutGroup(ctx, *name, *members)
		f.next = address("groups", *name)
		return "Group " + *name + " was saved.", err
	}
	return f
}

func deleteGroup(v *visit) (*form, error) {
	name := v.r.PathValue("group")
	group, err := v.api.Group(v.ctx, name, local)
	if err != nil {
		return nil, err
	}
	return &form{
		Title:    "Delete group " + name + "?",
		Verb:     "Delete",
		Back:     address("groups", name),
		next:     "/groups",
		atOnce:   true,
		revision: group.Value.Revision,
		try: func(dry context.Context) ([]string, error) {
			a, err := v.api.DeleteGroup(dry, name)
			if err != nil {
				return nil, err
			}
			subject := "The list of " + humanize.Plural(a.Value.RemovedTotal, "member")
			if a.Value.RemovedTotal == 0 {
				subject = "The empty group"
			}
			return []string{
				subject + " will be permanently deleted.",
			}, nil
		},
		do: func(ctx context.Context) (string, error) {
			_, err := v.api.DeleteGroup(ctx, name)
			return "Group " + name + " was deleted.", err
		},
	}, nil
}

// groupsIn reads the groups in one line, with commas between them.
func groupsIn(line string) (groups []string) {
	for name := range strings.SplitSeq(line, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			groups = append(groups, name)
		}
	}
	return groups
}
