package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// This file serves project tokens: seats that belong to an open project, to which users connect with leases.

// listProjects handles GET /v1/pools/{pool}/projects. It lists the open projects of a pool, sorted by name.
func (s *service) listProjects(c *call) (*response, error) {
	after := c.query.Text("after", plain.CheckLine)
	limit := c.query.PageSize()
	v, pool, err := s.lookUpPool(c)
	if err != nil {
		return nil, err
	}
	var page apiv1.ProjectList
	found := v.Projects(pool.Name, after, limit+1)
	toAPI := func(x *seats.Holding) apiv1.Project { return convert.Project(x.Proto()) }
	page.Projects, page.Next = buildPage(found, limit, toAPI, func(x apiv1.Project) string { return x.Project })
	return okResponse(page), nil
}

// convertProject handles POST /v1/pools/{pool}/projects/convert. It converts an open project between a `mono` and
// a `team` token.
func (s *service) convertProject(c *call) (*response, error) {
	pool := c.PathValue("pool")
	command := &fsmpb.ConvertProject{
		Pool:    pool,
		Project: c.form.Text("project", plain.CheckLine),
		Product: c.form.Text("product", signed.CheckName),
	}
	// Only a pool manager may leave out the lease and its handle.
	needsHandle := c.form.Has("lease") || c.form.Has("handle") || !hasRight(c.principal, roles.MayManagePools)
	if needsHandle {
		command.Lease = c.form.RequiredNumber("lease", request.MaxID)
		command.Holder = readHandleHash(c.form)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if !needsHandle {
		if err := s.useOldestConnection(c, command); err != nil {
			return nil, err
		}
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_ConvertProject{ConvertProject: command}})
	if err != nil {
		return nil, err
	}
	return s.withProof(c, okResponse(convert.Project(outcome.GetProject().GetProject())), outcome)
}

// useOldestConnection fills in the lease and holder of the project's oldest connection. This lets a pool
// manager convert a project without a handle.
func (s *service) useOldestConnection(c *call, command *fsmpb.ConvertProject) error {
	c.scopeTarget = &fsm.ReadTarget{Right: roles.MayManagePools, Pool: command.Pool}
	v, err := s.readView(c)
	if err != nil {
		return err
	}
	found := v.Leases(seats.LeaseFilter{Pool: command.Pool, Project: command.Project, Limit: 1})
	if len(found) == 0 {
		p := problems.Newf(apiv1.CodeLeaseNotFound,
			"Nobody is connected to project %s of pool %s.", command.Project, command.Pool)
		p.Next = "You don't need to convert a project that isn't open: connect to it with the other product."
		return p
	}
	command.Lease = found[0].Lease.Id
	command.Holder = v.HandleHash(command.Lease, noTicketID)
	return nil
}
