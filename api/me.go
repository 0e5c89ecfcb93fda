package api

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/input/names"
)

// maxItemsPerPerson limits the listed leases of one person, and also their listed tickets.
const maxItemsPerPerson = 1000

// HandleHash and actAsOwner take a lease id and a ticket id, of which only one is set. These stand for the unset one.
const noLeaseID, noTicketID = 0, 0

// personName returns the caller's user name, or "" if the caller is not a person.
func (c *call) personName() string { return cmp.Or(c.principal.Person, c.principal.Scope.User) }

// mayManageOwnSeatsIn reports whether the caller may manage their own seats in a pool. An API token covers only the
// pools in its scope. An OpenID Connect token covers every pool that its person is allowed to see (rule M7).
func (c *call) mayManageOwnSeatsIn(v *fsm.View, pool string) bool {
	switch p := c.principal; {
	case v.ScopeCoversPool(p.Scope, pool):
		return true
	case p.Person == "": // an API token
		return false
	case p.Scope.Customer != "":
		stored := v.PoolDefinition(pool)
		return stored != nil && !stored.Deleting && v.CustomerOf(stored.Contract) == p.Scope.Customer
	default:
		return v.MayRead(p, fsm.ReadTarget{Right: roles.MayReadPool, Pool: pool}) ||
			v.MayKnowOfPool(names.Spellings(p.Person), pool)
	}
}

// hasClusterWideName reports whether the caller's user name means the caller throughout the cluster. It may not if the
// cluster hosts several customers, because each of them can have a different user called "ann".
func (c *call) hasClusterWideName(v *fsm.View) bool {
	return c.customer == "" && v.IsOnePerson(c.personName())
}

func (s *service) getMySeats(c *call, v *fsm.View) (any, error) {
	owns := func(pool string) bool { return c.mayManageOwnSeatsIn(v, pool) }
	leases, tickets := v.SeatsOf(names.Spellings(c.personName()), owns, maxItemsPerPerson+1)
	mine := apiv1.MySeats{User: c.personName(), More: max(len(leases), len(tickets)) > maxItemsPerPerson}
	mine.Leases = convert.List(leases[:min(len(leases), maxItemsPerPerson)], convert.Lease)
	mine.Tickets = convert.List(tickets[:min(len(tickets), maxItemsPerPerson)], convert.Ticket)
	return mine, nil
}

func (s *service) listMyPools(c *call) (any, error) {
	after := c.query.Name("after")
	limit := c.query.PageSize()
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	toAPI := func(p *pools.Pool) apiv1.MyPool { return s.usableProductsOfPool(c, v, p) }
	fetch := func(after string, n int) []apiv1.MyPool {
		return convert.List(v.SeatTables().PoolDefinitionsAfter("", after, n), toAPI)
	}
	nameOf := func(x apiv1.MyPool) string { return x.Name }
	isUsable := func(pool apiv1.MyPool) bool { return len(pool.Products) > 0 }
	found := fetchMatching(c.ctx, after, limit, fetch, nameOf, isUsable)
	var page apiv1.MyPoolList
	alreadyConverted := func(pool apiv1.MyPool) apiv1.MyPool { return pool }
	page.Pools, page.Next, err = buildPage(c.ctx, found, limit, alreadyConverted, nameOf)
	return page, err
}

func (s *service) usableProductsOfPool(c *call, v *fsm.View, p *pools.Pool) apiv1.MyPool {
	out := apiv1.MyPool{Name: p.Name}
	if !p.Active || v.PoolHasEnded(p) || !c.mayManageOwnSeatsIn(v, p.Name) || c.ctx.Err() != nil {
		return out
	}

	pool := convert.Pool(&fsmpb.PoolRecord{Pool: p.Pool, Watch: p.Monitoring}, v.SeatTables().CountsOf(p))
	for _, product := range slices.Sorted(maps.Keys(pool.Definition.Products)) {
		denial := s.simulateOwnCheckout(c, v, p.Name, product)
		if denial == apiv1.CodeUserBarred {
			continue // the access rules exclude the caller from this product
		}
		use := pool.Use.Products[product]
		out.Products = append(out.Products,
			apiv1.MyProduct{Name: product, Free: denial == "", Used: use.Used, Waiting: use.Waiting})
	}
	return out
}

// unknownHost is the host of a simulated checkout. A denial may then say "this machine is unknown".
const unknownHost = "unknown"

// simulateOwnCheckout returns the code with which the caller would be denied a seat, or "" if they would get one.
func (s *service) simulateOwnCheckout(c *call, v *fsm.View, pool, product string) apiv1.Code {
	checkout := &fsmpb.Checkout{
		Pool:    pool,
		Product: product,
		User:    c.personName(),
		Client:  unknownHost,
		Count:   1,
		Holder:  make([]byte, leases.HandleHashSize),
	}
	spelling.NormaliseCheckout(v, checkout)
	s.addSimulatedOrigin(c, v, checkout) // the caller's address and groups, which access rules may check
	return s.firstFailureInAnyProject(v, checkout, c.actor).Code
}

// firstFailure returns the first condition that would deny a checkout. The result has no code if there is none.
func (s *service) firstFailure(v *fsm.View, checkout *fsmpb.Checkout, actor string) apiv1.Condition {
	conditions, err := v.Explain(checkout, actor, s.nowMs())
	if err != nil {
		return apiv1.Condition{Code: apiv1.CodeInvalid, Detail: problems.Sentence(err.Error())}
	}
	return convert.FirstFailure(conditions)
}

// firstFailureInAnyProject is like firstFailure, but gives the checkout a new project if it needs one.
func (s *service) firstFailureInAnyProject(v *fsm.View, checkout *fsmpb.Checkout, actor string) apiv1.Condition {
	if failure := s.firstFailure(v, checkout, actor); failure.Code != apiv1.CodeProjectRequired {
		return failure
	}
	checkout.Project = "a project that is not open"
	return s.firstFailure(v, checkout, actor)
}

func (s *service) returnMyLease(c *call) (any, error) {
	id, err := parsePathID(c, "lease")
	if err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	switch _, refusal := v.Lease(id); {
	case refusal.GetCode() == string(refusals.LeaseEnded):
		c.responseHeader.Set("Idempotency-Key", c.requestID) // as in the response to a command that has run
		return apiv1.LeaseEnded{Lease: id, Already: true}, nil
	case refusal != nil:
		return nil, problems.FromRefusal(refusal)
	}
	if err := c.actAsOwner(v, id, noTicketID); err != nil {
		return nil, err
	}
	// The caller has no handle, so use its stored hash. ByPerson says that the program may still be using the seat
	// (rule S4).
	command := &fsmpb.CheckIn{Lease: id, Holder: v.HandleHash(id, noTicketID), ByPerson: true}
	return s.endLease(c, &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: command}})
}

func (s *service) leaveMyTicket(c *call) (any, error) {
	id, err := parsePathID(c, "ticket")
	if err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	switch _, refusal := v.Ticket(id); {
	case refusal.GetCode() == string(refusals.TicketGone):
		c.responseHeader.Set("Idempotency-Key", c.requestID) // as in the response to a command that has run
		return apiv1.TicketLeft{Ticket: id, Already: true}, nil
	case refusal != nil:
		return nil, problems.FromRefusal(refusal)
	}
	if err := c.actAsOwner(v, noLeaseID, id); err != nil {
		return nil, err
	}
	outcome, err := s.submit(c, &fsmpb.LeaveQueue{Ticket: id, Holder: v.HandleHash(noLeaseID, id)})
	if err != nil {
		return nil, err
	}
	// If the ticket was already gone, the outcome doesn't have its checkout request.
	return apiv1.TicketLeft{Ticket: id, Already: outcome.GetTicket().GetTicket().GetAsk() == nil}, nil
}

// actAsOwner checks that a lease or ticket belongs to the caller. It then replaces the caller's role with that of a
// client for this user and pool, and the leader authorises the command on that basis.
func (c *call) actAsOwner(v *fsm.View, lease, ticket uint64) error {
	pool, user, _ := v.LeaseOrTicketOwner(lease, ticket)
	if !c.mayManageOwnSeatsIn(v, pool) || !v.IsPersonIn(pool, names.Key(user), names.Key(c.personName())) {
		p := problems.Newf(apiv1.CodeForbidden, "This lease or ticket is not yours: you are %s.", c.personName())
		p.Next = "Run `licet lease mine` to list your leases and tickets."
		p.AuthChallenge = problems.ChallengeScope
		return p
	}
	c.principal.Role = roles.Client
	c.principal.Scope = roles.Scope{Pools: []string{pool}, User: user}
	return nil
}
