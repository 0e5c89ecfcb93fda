package api

import (
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

func (s *service) listPools(c *call) (*answer, error) {
	contract := c.query.name("contract", signed.CheckContractName)
	after := c.query.name("after", signed.CheckName)
	limit := c.query.limit()
	matches := readSearch(c.query)
	full := c.query.flag("full")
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
	page.Pools, page.Next = pageOf(found, limit, poolStatusOf, func(x apiv1.Pool) string { return x.Definition.Name })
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
		return nil, seats.PoolStatus{}, refusal(refused)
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
		return nil, refusal(refused)
	}
	pool := poolStatusOf(x)
	if c.customer == "" {
		pool.Use.Standby = standbyOf(v, x.Pool, granted)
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
	c.form.fill(noun.PoolDefinitionFields, command.Pool)
	if err := c.form.done(); err != nil {
		return nil, err
	}
	a, err := s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: command}})
	if err != nil && c.customer != "" && problemOf(err).code == apiv1.CodeForbidden {
		// The customer may create pools, so an error about a missing right would be misleading.
		v := s.latest(c)
		name := command.Pool.Name
		if v.PoolDefinition(name) != nil && !v.CoversPool(c.principal, name) {
			err = refusal(seats.PoolNameTaken(name))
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
	c.form.fill(noun.PoolDefinitionFields, command.Pool)
	if len(c.form.faults) == 0 && command.Pool.Name != name {
		c.form.fault("name", "name: %s doesn't match the pool %s in the path", command.Pool.Name, name)
	}
	if err := c.form.done(); err != nil {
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
	force := c.query.flag("force")
	if err := c.query.done(); err != nil {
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
		Pool: poolOf(x.GetPool(), x.GetUse()), Deleted: x.GetDeleted(),
		Tickets: append([]uint64{}, x.GetTickets()...), TicketsTotal: x.GetTicketsTotal(),
		Leases: append([]uint64{}, x.GetLeases()...), LeasesTotal: x.GetLeasesTotal(),
		Users: append([]string{}, x.GetUsers()...), UsersTotal: x.GetUsersTotal(),
		Warnings: slices.Concat(followWarnings(put.GetPool(), o), domainWarnings(put.GetPool()), capWarnings(o),
			unreservedWarnings(s.Node.View(), put.GetPool()), s.standbyWarnings(c, put, x.GetPool().GetPool())),
		NoClient: put.GetCreate() && !s.Node.View().HasClient(x.GetPool().GetPool()),
	}
}

func poolStatusOf(x seats.PoolStatus) apiv1.Pool {
	record := &fsmpb.PoolRecord{
		Pool:      x.Pool.Pool,
		Active:    x.Active,
		Ended:     x.Over,
		CreatedMs: x.CreatedMs,
		Deleting:  x.Deleting,
		Revision:  x.Revision,
		Stock:     x.Stock,
		Watch:     x.Watch,
	}
	out := poolOf(record, x.Use)
	if out.Watch != nil {
		out.Watch.Seen = &x.Seen
	}
	out.Ends = &x.Ends
	out.Supply = supplyOf(x)
	out.Use.Free = new(uint64)
	whole, each := x.Capacities()
	out.Expiry = &x.Expiry
	out.Use.Capacity = &whole.N
	out.Use.LimitedBy = string(whole.LimitedBy)
	for i, free := range x.Free {
		use := out.Use.Products[x.Products[i].Name]
		use.Free = &free.Seats
		use.Reserved = free.Reserved
		use.NoneFree = string(free.Why)
		use.Dropped = free.Dropped
		use.Capacity = &each[i].N
		use.LimitedBy = string(each[i].LimitedBy)
		out.Use.Products[x.Products[i].Name] = use
		*out.Use.Free = max(*out.Use.Free, free.Seats)
	}
	return out
}

var showDefinition = objectConverter(
	noun.PoolDefinitionFields, reflect.TypeFor[fsmpb.Pool](), reflect.TypeFor[apiv1.PoolDefinition](),
)

// poolOf converts a pool and its current use for the API.
func poolOf(x *fsmpb.PoolRecord, use *fsmpb.PoolUse) apiv1.Pool {
	queued := x.GetWatch().GetQueued()
	out := apiv1.Pool{
		Revision: x.GetRevision(), State: apiv1.PoolStateInactive, Created: time.UnixMilli(x.GetCreatedMs()).UTC(),
		Use: apiv1.PoolUse{
			Used: use.GetUsed(), Offered: use.GetOffered(), Waiting: use.GetWaiting() + queued,
			Products: make(map[string]apiv1.ProductUse),
		},
	}
	showDefinition(reflect.ValueOf(x.GetPool()).Elem(), reflect.ValueOf(&out.Definition).Elem())
	out.Definition.TrustCallerGroups = new((&seats.Pool{Pool: x.GetPool()}).TrustsCaller())
	out.Units = x.GetStock().GetUnits()
	out.Watch = watchOf(x.GetWatch())
	costs := base.QuantitiesFromProto(x.GetStock().GetCosts())
	for _, p := range use.GetProducts() {
		out.Use.Products[p.Name] = apiv1.ProductUse{
			Used:     p.Used,
			Offered:  p.Offered,
			Borrowed: p.Borrowed,
			Cost:     costs.Get(p.Name),
			Waiting:  p.Waiting + queued,
		}
	}
	switch {
	case x.GetDeleting():
		out.State = apiv1.PoolStateDeleting
	case x.GetEnded():
		out.State = apiv1.PoolStateEnded
	case x.GetActive():
		out.State = apiv1.PoolStateActive
	}
	return out
}
