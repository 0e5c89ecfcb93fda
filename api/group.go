package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) listGroups(c *call) (*answer, error) {
	after := c.query.name("after", plain.CheckGroup)
	limit := c.query.limit()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.GroupList
	page.Groups, page.Next = pageOf(v.Groups(after, limit+1), limit,
		func(g *seats.Group) apiv1.Group { return groupOf(v, g) }, func(g apiv1.Group) string { return g.Name })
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
		return nil, refusal(refused)
	}
	out := groupOf(v, g)
	out.Members = membersOf(g.Members)
	return c.tagged(out.Revision, out), nil
}

func (s *service) putGroup(c *call) (*answer, error) {
	command := &fsmpb.ChangeGroup{Add: new(fsmpb.Members), Replace: true}
	c.form.fill(noun.GroupMembersFields, command.Add)
	return s.changeGroup(c, command)
}

func (s *service) editGroup(c *call) (*answer, error) {
	command := new(fsmpb.ChangeGroup)
	c.form.fill(noun.GroupEditFields, command)
	return s.changeGroup(c, command)
}

func (s *service) deleteGroup(c *call) (*answer, error) {
	return s.changeGroup(c, &fsmpb.ChangeGroup{Delete: true})
}

func (s *service) changeGroup(c *call, command *fsmpb.ChangeGroup) (*answer, error) {
	command.Customer = c.customer
	command.Group = names.Person(c.PathValue("group"))
	if err := c.form.done(); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ChangeGroup{ChangeGroup: command}})
	if err != nil {
		return nil, err
	}
	x := o.GetGroup()
	return ok(apiv1.GroupChange{
		Name: x.GetGroup(), Size: x.GetSize(), Added: membersOf(x.GetAdded()), AddedTotal: x.GetAddedTotal(),
		Removed: membersOf(x.GetRemoved()), RemovedTotal: x.GetRemovedTotal(),
		Tickets: append([]uint64{}, x.GetTickets()...), TicketsTotal: x.GetTicketsTotal(),
	}), nil
}

// checkGroup validates the name of a group as it was typed.
func checkGroup(field, name string) error { return plain.CheckGroup(field, names.Person(name)) }

func groupOf(v *fsm.View, g *seats.Group) apiv1.Group {
	return apiv1.Group{
		Name:     g.Name,
		Size:     g.Size(),
		Revision: g.Revision(),
		Pools:    append([]string{}, v.PoolsNaming(g)...),
	}
}

func membersOf(m *fsmpb.Members) *apiv1.GroupMembers {
	return &apiv1.GroupMembers{Users: m.GetUsers(), Machines: m.GetMachines(), Networks: m.GetNetworks()}
}
