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

// This file serves pools. A pool makes the seats of a contract available for checkout, under its own rules.

// listPools handles GET /v1/pools. It lists pools, sorted by name.
func (s *service) listPools(c *call) (*response, error) {
	contract := c.query.Text("contract", signed.CheckContractName)
	after := c.query.Text("after", signed.CheckName)
	limit := c.query.PageSize()
	matches := readSearchMatcher(c.query)
	onlyFull := c.query.Bool("full")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	fetch := func(after string, n int) []seats.PoolStatus { return v.Pools(contract, after, n) }
	wanted := func(x seats.PoolStatus) bool {
		if !v.Covers(c.principal, x.Site, x.Contract) || !matches(x.Name) {
			return false
		}
		return !onlyFull || x.UnderPressure()
	}
	found := fetchMatching(after, limit, fetch, func(x seats.PoolStatus) string { return x.Name }, wanted)
	var page apiv1.PoolList
	cursorOf := func(x apiv1.Pool) string { return x.Definition.Name }
	page.Pools, page.Next = buildPage(found, limit, convert.PoolStatus, cursorOf)
	return okResponse(page), nil
}

// lookUpPool looks up the pool named in the path.
func (s *service) lookUpPool(c *call) (*fsm.View, seats.PoolStatus, error) {
	name := c.PathValue("pool")
	v, err := s.readView(c)
	if err != nil {
		return nil, seats.PoolStatus{}, err
	}
	pool, refusal := v.Pool(name)
	if refusal != nil {
		return nil, seats.PoolStatus{}, problems.FromRefusal(refusal)
	}
	return v, pool, nil
}

// getPool handles GET /v1/pools/{pool}. It returns a pool and its current usage.
func (s *service) getPool(c *call) (*response, error) {
	name := c.PathValue("pool")
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	var encoded *cachedPool
	if granted := s.Node.GrantedStandby(); len(granted) > 0 {
		// Standby seats are set aside for this node to grant during a network partition. The node has granted some that
		// the cluster's state doesn't show yet. The cache follows only that state, so bypass it.
		encoded, err = s.encodePool(c, v, name, granted)
	} else {
		encode := func() (*cachedPool, error) { return s.encodePool(c, v, name, nil) }
		encoded, err = s.poolCache.getOrEncode(c, v, name, encode)
	}
	if err != nil {
		return nil, err
	}
	c.responseHeader.Set("Etag", encoded.etag)
	return okResponse(encoded.body), nil
}

// encodePool builds the response about a pool. granted lists the standby leases that this node has not reported
// yet.
func (s *service) encodePool(c *call, v *fsm.View, name string, granted []uint64) (*cachedPool, error) {
	status, refusal := v.Pool(name)
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	pool := convert.PoolStatus(status)
	if c.customer == "" { // a hosted customer sees nothing about the cluster's nodes
		pool.Use.Standby = convert.StandbySeats(v, status.Pool, granted)
	}
	if !hasRight(c.principal, roles.MayReadUse) {
		hidePeople(&pool.Definition)
	}
	resp := okResponse(pool)
	s.replaceContractKeysWithNames(c, resp)
	text, err := encodeJSON(resp.body)
	return &cachedPool{etag: etag(status.Revision), body: encodedBody{"application/json", text}}, err
}

// hidePeople removes restrictions, reserved users and the values of seats from a pool's definition.
// Client tokens must not see them, because such a token is installed on every desktop.
func hidePeople(definition *apiv1.PoolDefinition) {
	definition.Restriction = nil
	for i := range definition.Seats {
		definition.Seats[i].Values = nil
	}
	for i := range definition.Limits {
		definition.Limits[i].Users = nil
		definition.Limits[i].Machines = nil
		definition.Limits[i].Networks = nil
	}
	for name, product := range definition.Products {
		product.Restriction, product.BorrowRestriction = nil, nil
		for i := range product.Reservations {
			r := &product.Reservations[i]
			r.Users, r.Machines, r.Networks = nil, nil, nil
		}
		definition.Products[name] = product
	}
}

// createPool handles POST /v1/pools. It creates a pool.
func (s *service) createPool(c *call) (*response, error) {
	command := &fsmpb.PutPool{Pool: new(fsmpb.Pool), Create: true}
	c.form.FillMessage(noun.PoolDefinitionFields, command.Pool)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	resp, err := s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: command}})
	if err != nil {
		return nil, s.explainTakenPoolName(c, command.Pool.Name, err)
	}
	if c.dryRun {
		return resp, nil
	}
	c.responseHeader.Set("Location", "/v1/pools/"+command.Pool.Name)
	resp.status = http.StatusCreated
	return resp, nil
}

// explainTakenPoolName improves the error of creating a pool in a cluster that hosts several customers. If a customer
// chooses the name of somebody else's pool, the command fails as forbidden, because they have no right to that pool.
// They are told instead that the name is taken. Other errors stay as they are.
func (s *service) explainTakenPoolName(c *call, name string, err error) error {
	if c.customer == "" || problems.From(err).Code != apiv1.CodeForbidden {
		return err
	}
	v := s.latestView(c)
	if v.PoolDefinition(name) != nil && !v.CoversPool(c.principal, name) {
		return problems.FromRefusal(seats.PoolNameTaken(name))
	}
	return err
}

// replacePool handles PUT /v1/pools/{pool}. It replaces the definition of a pool.
func (s *service) replacePool(c *call) (*response, error) {
	name := c.PathValue("pool")
	command := &fsmpb.PutPool{Pool: new(fsmpb.Pool), Expected: c.expectedRevision}
	c.form.FillMessage(noun.PoolDefinitionFields, command.Pool)
	if len(c.form.Faults) == 0 && command.Pool.Name != name {
		c.form.Rejectf("name", "name: %s doesn't match the pool %s in the path", command.Pool.Name, name)
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if current, refusal := s.Node.View().Pool(name); refusal == nil && current.Contract != command.Pool.Contract {
		// The state machine's first rules can't move a pool to another contract, so the command asks for later ones.
		command.Rules = rules.Revision1
	}
	return s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: command}})
}

// activatePool handles POST /v1/pools/{pool}/activate. It activates a pool, so that it starts granting seats (rule
// P6).
func (s *service) activatePool(c *call) (*response, error) { return s.setPoolActive(c, true) }

// deactivatePool handles POST /v1/pools/{pool}/deactivate. It deactivates a pool, so that it stops granting and
// offering seats (rule P6).
func (s *service) deactivatePool(c *call) (*response, error) { return s.setPoolActive(c, false) }

func (s *service) setPoolActive(c *call, active bool) (*response, error) {
	command := &fsmpb.ActivatePool{Pool: c.PathValue("pool"), Active: active}
	return s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: command}})
}

// deletePool handles DELETE /v1/pools/{pool}. It deletes a pool.
func (s *service) deletePool(c *call) (*response, error) {
	force := c.query.Bool("force")
	if err := c.query.Err(); err != nil {
		return nil, err
	}
	if err := c.checkPathParam("pool", signed.CheckName); err != nil {
		return nil, err
	}
	command := &fsmpb.DeletePool{Pool: c.PathValue("pool"), Force: force}
	return s.changePool(c, &fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: command}})
}

// changePool runs a command that changes a pool, and builds the response.
func (s *service) changePool(c *call, body *fsmpb.Body) (*response, error) {
	outcome, err := s.runCommand(c, body)
	if err != nil {
		return nil, err
	}
	result := outcome.GetPool()
	pool := result.GetPool().GetPool() // the definition within the pool's record
	hasPartitionGrace := pool.GetRideOut() != 0
	if result.GetDeleted() && hasPartitionGrace {
		// An isolated node may still be extending leases of this pool. The pool therefore exists until the nodes that
		// may do so (the leases' home nodes) have confirmed the deletion.
		s.awaitHomeNodes(c, outcome, func(v *fsm.View) bool { return v.PoolIsDeleting(pool.Name) })
	}
	change := s.convertPoolChange(c, outcome, body.GetPutPool())
	change.Losses = s.previewLosses(c, body)
	return okResponse(change), nil
}

// convertPoolChange converts the result of a command about a pool. put is nil unless the command has defined the pool.
func (s *service) convertPoolChange(c *call, outcome *fsmpb.Outcome, put *fsmpb.PutPool) apiv1.PoolChange {
	result := outcome.GetPool()
	return apiv1.PoolChange{
		Pool:         convert.Pool(result.GetPool(), result.GetUse()),
		Deleted:      result.GetDeleted(),
		Tickets:      append([]uint64{}, result.GetTickets()...),
		TicketsTotal: result.GetTicketsTotal(),
		Leases:       append([]uint64{}, result.GetLeases()...),
		LeasesTotal:  result.GetLeasesTotal(),
		Users:        append([]string{}, result.GetUsers()...),
		UsersTotal:   result.GetUsersTotal(),
		Warnings: slices.Concat(
			warnings.FollowingEnded(put.GetPool(), outcome),
			warnings.DomainAsUser(put.GetPool()),
			warnings.CapsBelowSize(outcome),
			warnings.BlockedReservations(s.Node.View(), put.GetPool()),
			s.standbyWarnings(c, put, result.GetPool().GetPool()),
		),
		// NoClient tells the creator of a pool that no client has access to it yet.
		NoClient: put.GetCreate() && !s.Node.View().HasClientToken(result.GetPool().GetPool()),
	}
}
