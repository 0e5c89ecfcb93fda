package api

import (
	"net/http"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listPools(c *call) (*answer, error) {
	contract := c.query.Text("contract", signed.CheckContractName)
	after := c.query.Text("after", signed.CheckName)
	limit := c.query.PageSize()
	matches := readSearch(c.query)
	full := c.query.Bool("full")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	found := visible(after, limit, func(after string, n int) []seats.PoolStatus { return v.Pools(contract, after, n) },
		func(x seats.PoolStatus) string { return x.Name },
		func(x seats.PoolStatus) bool {
			return v.Covers(c.principal, x.Site, x.Contract) && matches(x.Name) && (!full || x.UnderPressure())
		})
	var page apiv1.PoolList
	page.Pools, page.Next = pageOf(found, limit, convert.PoolStatus, func(x apiv1.Pool) string { return x.Definition.Name })
	return ok(page), nil
}

// pool looks up the pool named in the path.
func (s *service) pool(c *call) (*fsm.View, seats.PoolStatus, error) {
	name := c.PathValue("pool")
	v, err := s.view(c)
	if err != nil {
		return nil, seats.PoolStatus{}, err
	}
	x, refused := v.Pool(name)
	if refused != nil {
		return nil, seats.PoolStatus{}, problems.FromRefusal(refused)
	}
	return v, x, nil
}

func (s *service) getPool(c *call) (*answer, error) {
	name := c.PathValue("pool")
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	var shown *cachedPool
	if granted := s.Node.GrantedStandby(); len(granted) > 0 {
		// These grants don't change the view, so the cache would miss them.
		shown, err = s.showPool(c, v, name, granted)
	} else {
		shown, err = s.poolCache.answer(c, v, name, func() (*cachedPool, error) { return s.showPool(c, v, name, nil) })
	}
	if err != nil {
		return nil, err
	}
	c.header.Set("Etag", shown.etag)
	return ok(shown.body), nil
}

func (s *service) showPool(c *call, v *fsm.View, name string, granted []uint64) (*cachedPool, error) {
	x, refused := v.Pool(name)
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	pool := convert.PoolStatus(x)
	if c.customer == "" {
		pool.Use.Standby = convert.StandbySeats(v, x.Pool, granted)
	}
	if c.principal.WhyNot(roles.MayReadUse) != "" {
		hidePeople(&pool.Definition)
	}
	a := ok(pool)
	s.nameContracts(c, a)
	text, err := encode(a.body)
	return &cachedPool{etag: etag(x.Revision), body: document{"application/json", text}}, err
}

// hidePeople removes restrictions, reserved users and the values of seats from a pool's definition.
// Client tokens must not see them, because such a token is installed on every desktop.
func hidePeople(d *apiv1.PoolDefinition) {
	d.Restriction = nil
	for i := range d.Seats {
		d.Seats[i].Values = nil
	}
	for i := range d.Limits {
		d.Limits[i].Users = nil
		d.Limits[i].Machines = nil
		d.Limits[i].Networks = nil
	}
	for name, product := range d.Products {
		product.Restriction, product.BorrowRestriction = nil, nil
		for i := range product.Reservations {
			r := &product.Reservations[i]
			r.Users, r.Machines, r.Networks = nil, nil, nil
		}
		d.Products[name] = product
	}
}

func (s *service) createPool(c *call) (*answer, error) {
	command := &fsmpb.PutPool{Pool: new(fsmpb.Pool), Create: true}
	c.form.Fill(noun.PoolDefinitionFields, command.Pool)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	a, err := s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: command}})
	if err != nil && c.customer != "" && problems.From(err).Code == apiv1.CodeForbidden {
		// The customer may create pools, so an error about a missing right would be misleading.
		v := s.latest(c)
		name := command.Pool.Name
		if v.PoolDefinition(name) != nil && !v.CoversPool(c.principal, name) {
			err = problems.FromRefusal(seats.PoolNameTaken(name))
		}
	}
	if err != nil || c.dryRun {
		return a, err
	}
	c.header.Set("Location", "/v1/pools/"+command.Pool.Name)
	a.status = http.StatusCreated
	return a, nil
}

func (s *service) replacePool(c *call) (*answer, error) {
	name := c.PathValue("pool")
	command := &fsmpb.PutPool{Pool: new(fsmpb.Pool), Expected: c.expected}
	c.form.Fill(noun.PoolDefinitionFields, command.Pool)
	if len(c.form.Faults) == 0 && command.Pool.Name != name {
		c.form.Rejectf("name", "name: %s doesn't match the pool %s in the path", command.Pool.Name, name)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if now, refused := s.Node.View().Pool(name); refused == nil && now.Contract != command.Pool.Contract {
		command.Rules = rules.OfTerms
	}
	return s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: command}})
}

func (s *service) activatePool(c *call) (*answer, error)   { return s.switchPool(c, true) }
func (s *service) deactivatePool(c *call) (*answer, error) { return s.switchPool(c, false) }

func (s *service) switchPool(c *call, active bool) (*answer, error) {
	command := &fsmpb.ActivatePool{Pool: c.PathValue("pool"), Active: active}
	return s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: command}})
}

func (s *service) deletePool(c *call) (*answer, error) {
	force := c.query.Bool("force")
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	if err := c.checkPath("pool", signed.CheckName); err != nil {
		return nil, err
	}
	command := &fsmpb.DeletePool{Pool: c.PathValue("pool"), Force: force}
	return s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: command}})
}

// changePool runs a command that changes a pool, and builds the response.
func (s *service) changePool(c *call, body *fsmpb.Body) (*answer, error) {
	o, err := s.decide(c, body)
	if err != nil {
		return nil, err
	}
	x := o.GetPool()
	if spec := x.GetPool().GetPool(); x.GetDeleted() && spec.GetRideOut() != 0 {
		s.awaitAnchors(c, o, func(v *fsm.View) bool { return v.PoolIsDeleting(spec.Name) })
	}
	change := s.poolChangeOf(c, o, body.GetPutPool())
	change.Losses = s.losses(c, body)
	return ok(change), nil
}

// poolChangeOf converts the result of a command about a pool. put is nil unless the command has defined the pool.
func (s *service) poolChangeOf(c *call, o *fsmpb.Outcome, put *fsmpb.PutPool) apiv1.PoolChange {
	x := o.GetPool()
	return apiv1.PoolChange{
		Pool: convert.Pool(x.GetPool(), x.GetUse()), Deleted: x.GetDeleted(),
		Tickets: append([]uint64{}, x.GetTickets()...), TicketsTotal: x.GetTicketsTotal(),
		Leases: append([]uint64{}, x.GetLeases()...), LeasesTotal: x.GetLeasesTotal(),
		Users: append([]string{}, x.GetUsers()...), UsersTotal: x.GetUsersTotal(),
		Warnings: slices.Concat(warnings.FollowingEnded(put.GetPool(), o), warnings.DomainAsUser(put.GetPool()), warnings.CapsBelowSize(o),
			warnings.BlockedReservations(s.Node.View(), put.GetPool()), s.standbyWarnings(c, put, x.GetPool().GetPool())),
		NoClient: put.GetCreate() && !s.Node.View().HasClient(x.GetPool().GetPool()),
	}
}
