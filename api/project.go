package api

import (
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

func (s *service) listProjects(c *call) (*answer, error) {
	after := c.query.name("after", plain.CheckLine)
	limit := c.query.limit()
	v, pool, err := s.pool(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.ProjectList
	found := v.Projects(pool.Name, after, limit+1)
	show := func(x *seats.Holding) apiv1.Project { return projectOf(x.Proto()) }
	page.Projects, page.Next = pageOf(found, limit, show, func(x apiv1.Project) string { return x.Project })
	return ok(page), nil
}

func (s *service) convertProject(c *call) (*answer, error) {
	pool := c.PathValue("pool")
	command := &fsmpb.ConvertProject{
		Pool:    pool,
		Project: c.form.checked("project", plain.CheckLine),
		Product: c.form.checked("product", signed.CheckName),
	}
	held := c.form.has("lease") || c.form.has("handle") || c.principal.WhyNot(roles.MayManagePools) != ""
	if held {
		command.Lease = c.form.requiredNumber("lease", maxSerial)
		command.Holder = readHandleHash(c.form)
	}
	if err := c.form.done(); err != nil {
		return nil, err
	}
	if !held {
		if err := s.findConnection(c, command); err != nil {
			return nil, err
		}
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: command}})
	if err != nil {
		return nil, err
	}
	return s.withProof(c, ok(projectOf(o.GetProject().GetProject())), o)
}

func projectOf(x *fsmpb.ProjectRecord) apiv1.Project {
	return apiv1.Project{
		Pool: x.GetPool(), Project: x.GetProject(), Product: x.GetProduct(), Connections: x.GetConnections(),
		Since: time.UnixMilli(x.GetSinceMs()).UTC(), Reservation: x.GetReservation(),
	}
}

// findConnection fills in the lease and holder of the project's oldest connection. This lets a pool
// manager convert a project without a handle.
func (s *service) findConnection(c *call, command *fsmpb.ConvertProject) error {
	c.reach = &fsm.Reach{Right: roles.MayManagePools, Pool: command.Pool}
	v, err := s.view(c)
	if err != nil {
		return err
	}
	found := v.Leases(seats.LeaseFilter{Pool: command.Pool, Project: command.Project, Limit: 1})
	if len(found) == 0 {
		p := problemf(apiv1.CodeLeaseNotFound, "Nobody is connected to project %s of pool %s.", command.Project, command.Pool)
		p.next = "You don't need to convert a project that isn't open: connect to it with the other product."
		return p
	}
	command.Lease = found[0].Lease.Id
	command.Holder = v.HandleHash(command.Lease, 0)
	return nil
}
