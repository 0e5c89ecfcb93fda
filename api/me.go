package api

import (
	"cmp"
	"maps"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/names"
)

// maxMine is how many leases, and how many tickets, of one person are listed.
const maxMine = 1000

// person is whose seats are the caller's own; empty if the caller is no person.
func (c *call) person() string { return cmp.Or(c.principal.Person, c.principal.Scope.User) }

func (c *call) mustBePerson() error {
	if c.person() != "" {
		return nil
	}
	p := forbidden(c.principal, "its token names no person")
	p.next = "Use a client's token for one user, or a token of OpenID Connect with the claim that oidc.user_claim names."
	return p
}

// ownsIn reports whether the person's seats in a pool are within reach: an issuer vouches for a person everywhere, a token in its pools.
func (c *call) ownsIn(pool string) bool {
	return c.principal.Person != "" || slices.Contains(c.principal.Scope.Pools, pool)
}

func (s *service) getMySeats(c *call) (*answer, error) {
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	leases, tickets := v.SeatsOf(names.Spellings(c.person()), c.ownsIn, maxMine+1)
	mine := apiv1.MySeats{User: c.person(), More: max(len(leases), len(tickets)) > maxMine}
	mine.Leases, _ = pageOf(leases, maxMine, leaseOf, func(x apiv1.Lease) uint64 { return x.ID })
	mine.Tickets, _ = pageOf(tickets, maxMine, ticketOf, func(x apiv1.Ticket) uint64 { return x.ID })
	return ok(mine), nil
}

func (s *service) listMyPools(c *call) (*answer, error) {
	after, limit := c.query.name("after", signed.CheckName), c.query.limit()
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	usable := func(after string, n int) (list []apiv1.MyPool) {
		for _, x := range v.Pools("", after, n) {
			list = append(list, s.poolFor(c, v, poolStatusOf(x)))
		}
		return list
	}
	name := func(x apiv1.MyPool) string { return x.Name }
	found := visible(after, limit, usable, name, func(x apiv1.MyPool) bool { return len(x.Products) > 0 })
	var page apiv1.MyPoolList
	page.Pools, page.Next = pageOf(found, limit, func(x apiv1.MyPool) apiv1.MyPool { return x }, name)
	return ok(page), nil
}

// poolFor has the products of a pool that the person may use.
func (s *service) poolFor(c *call, v *fsm.View, p apiv1.Pool) apiv1.MyPool {
	d := p.Definition
	out := apiv1.MyPool{Name: d.Name}
	if p.State != apiv1.PoolStateActive || !c.ownsIn(d.Name) {
		return out
	}
	for _, product := range slices.Sorted(maps.Keys(d.Products)) {
		ask := &fsmpb.Checkout{Pool: d.Name, Product: product, User: c.person(), Client: "any", Count: 1, Holder: make([]byte, fsm.HolderSize)}
		spellAsk(v, ask)
		code := s.denial(c, v, ask)
		if code == apiv1.CodeProjectRequired {
			ask.Project = "a project that is not open"
			code = s.denial(c, v, ask)
		}
		if code != apiv1.CodeUserBarred {
			use := p.Use.Products[product]
			out.Products = append(out.Products, apiv1.MyProduct{Name: product, Free: code == "", Used: use.Used, Waiting: use.Waiting})
		}
	}
	return out
}

// denial is why a checkout would be refused; empty if it would not.
func (s *service) denial(c *call, v *fsm.View, ask *fsmpb.Checkout) apiv1.Code {
	conditions, err := v.Explain(ask, c.actor, s.Node.Wall().UnixMilli())
	if err != nil {
		return apiv1.CodeInvalid
	}
	for _, x := range conditions {
		if code := conditionOf(x).Code; code != "" {
			return code
		}
	}
	return ""
}

func (s *service) returnMyLease(c *call) (*answer, error) {
	id, err := pathID(c, "lease")
	if err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	switch _, refused := v.Lease(id); {
	case refused.GetCode() == string(fsm.LeaseEnded):
		c.header.Set("Idempotency-Key", c.requestKey)
		return ok(apiv1.LeaseEnded{Lease: id, Already: true}), nil
	case refused != nil:
		return nil, refusal(refused)
	}
	if err := c.actAsOwner(v, id, 0); err != nil {
		return nil, err
	}
	return s.endLease(c, &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: id, Holder: v.Holder(id, 0)}}})
}

func (s *service) leaveMyTicket(c *call) (*answer, error) {
	id, err := pathID(c, "ticket")
	if err != nil {
		return nil, err
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	switch _, refused := v.Ticket(id); {
	case refused.GetCode() == string(fsm.TicketGone):
		c.header.Set("Idempotency-Key", c.requestKey)
		return ok(apiv1.TicketLeft{Ticket: id, Already: true}), nil
	case refused != nil:
		return nil, refusal(refused)
	}
	if err := c.actAsOwner(v, 0, id); err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: id, Holder: v.Holder(0, id)}}})
	if err != nil {
		return nil, err
	}
	return ok(apiv1.TicketLeft{Ticket: id, Already: o.GetTicket().GetTicket().GetAsk() == nil}), nil
}

// actAsOwner refuses another's lease or ticket. For the person's own, the caller becomes a client of that one user and pool, whatever role
// it has otherwise, and the leader judges it as that.
func (c *call) actAsOwner(v *fsm.View, lease, ticket uint64) error {
	pool, user, _ := v.Whose(lease, ticket)
	if !c.ownsIn(pool) || names.Key(user) != names.Key(c.person()) {
		p := problemf(apiv1.CodeForbidden, "This is not yours: you are %s.", c.person())
		p.next, p.challenge = "`licet mine` lists what is yours.", challengeScope
		return p
	}
	c.principal.Role, c.principal.Scope = fsm.OfClient, fsm.Scope{Pools: []string{pool}, User: user}
	return nil
}
