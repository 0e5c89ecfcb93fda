package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) listGroups(c *call) (*answer, error) {
	after := c.query.Text("after", plain.CheckGroup)
	limit := c.query.PageSize()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.GroupList
	page.Groups, page.Next = pageOf(v.Groups(after, limit+1), limit,
		func(g *seats.Group) apiv1.Group { return convert.Group(v, g) }, func(g apiv1.Group) string { return g.Name })
	return ok(page), nil
}

func (s *service) getGroup(c *call) (*answer, error) {
	name := names.Person(c.PathValue("group"))
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	g, refused := v.Group(name)
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	out := convert.Group(v, g)
	out.Members = convert.GroupMembers(g.Members)
	return c.tagged(out.Revision, out), nil
}

func (s *service) putGroup(c *call) (*answer, error) {
	command := &fsmpb.ChangeGroup{Add: new(fsmpb.Members), Replace: true}
	c.form.Fill(noun.GroupMembersFields, command.Add)
	return s.changeGroup(c, command)
}

func (s *service) editGroup(c *call) (*answer, error) {
	command := new(fsmpb.ChangeGroup)
	c.form.Fill(noun.GroupEditFields, command)
	return s.changeGroup(c, command)
}

func (s *service) deleteGroup(c *call) (*answer, error) {
	return s.changeGroup(c, &fsmpb.ChangeGroup{Delete: true})
}

func (s *service) changeGroup(c *call, command *fsmpb.ChangeGroup) (*answer, error) {
	command.Customer = c.customer
	command.Group = names.Person(c.PathValue("group"))
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: command}})
	if err != nil {
		return nil, err
	}
	x := o.GetGroup()
	return ok(apiv1.GroupChange{
		Name: x.GetGroup(), Size: x.GetSize(), Added: convert.GroupMembers(x.GetAdded()), AddedTotal: x.GetAddedTotal(),
		Removed: convert.GroupMembers(x.GetRemoved()), RemovedTotal: x.GetRemovedTotal(),
		Tickets: append([]uint64{}, x.GetTickets()...), TicketsTotal: x.GetTicketsTotal(),
	}), nil
}
