package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
)

// A group lists users, hosts and networks for the rules of pools. Its name is normalised like a person's.

func (s *service) listGroups(c *call) (any, error) {
	after := c.query.Text("after", plain.CheckGroup)
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.GroupList
	toAPI := func(group *groups.Group) apiv1.Group { return convert.Group(v, group) }
	cursorOf := func(group apiv1.Group) string { return group.Name }
	page.Groups, page.Next, err = buildPage(c.ctx, v.Groups(after, limit+1), limit, toAPI, cursorOf)
	return page, err
}

func (s *service) getGroup(c *call, v *fsm.View) (any, error) {
	g, refusal := v.Group(names.Person(c.PathValue("group")))
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	out := convert.GroupWithMembers(v, g)
	return c.withETag(out.Revision, out), nil
}

// putGroup creates a group, or replaces its members (rule W2).
func (s *service) putGroup(c *call) (any, error) {
	command := &fsmpb.ChangeGroup{Add: new(fsmpb.Members), Replace: true}
	c.form.FillMessage(noun.GroupMembersFields, command.Add)
	synced, err := request.BoolHeader(c.Header, "Licet-Synced")
	if err != nil {
		return nil, err
	}
	if synced {
		command.Synced = new(true)
	}
	return s.changeGroup(c, command)
}

// editGroup removes members from a group, and then adds others.
func (s *service) editGroup(c *call) (any, error) {
	command := new(fsmpb.ChangeGroup)
	c.form.FillMessage(noun.GroupEditFields, command)
	return s.changeGroup(c, command)
}

func (s *service) deleteGroup(c *call) (any, error) {
	return s.changeGroup(c, &fsmpb.ChangeGroup{Delete: true})
}

func (s *service) changeGroup(c *call, command *fsmpb.ChangeGroup) (any, error) {
	command.Customer = c.customer
	command.Group = names.Person(c.PathValue("group"))
	list := warnings.NewlyHosted(s.Node.View(), c.customer)
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}
	result := outcome.GetGroup()
	v := s.viewWithChange(c, command, outcome)
	list = append(list, warnings.AfterGroupChange(v, c.principal, result)...)
	return apiv1.GroupChange{
		Name:         result.GetGroup(),
		Size:         result.GetSize(),
		Added:        convert.GroupMembers(result.GetAdded()),
		AddedTotal:   result.GetAddedTotal(),
		Removed:      convert.GroupMembers(result.GetRemoved()),
		RemovedTotal: result.GetRemovedTotal(),
		Tickets:      append([]uint64{}, result.GetTickets()...),
		TicketsTotal: result.GetTicketsTotal(),
		FormerNames:  warnings.FormerNames(v, c.customer, fsm.InGroup, result.GetGroup(), result.GetAdded().GetUsers()),
		Warnings:     list,
	}, nil
}
