package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/internal/input/names"
)

// This file says why a checkout would be granted or denied, and why a ticket has to wait (rule K7).

func (s *service) explainCheckout(c *call) (any, error) {
	c.query.Text("address", request.CheckAddress) // only validates; addSimulatedOrigin uses the value
	withUsersToken, ticket := c.query.Bool("users_token"), c.query.ID("ticket")
	checkout := readCheckout(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, checkout); err != nil {
		return nil, err
	}
	if c.principal.Scoped() {
		c.scopeTarget = &fsm.ReadTarget{
			Right:  roles.MayReadSeats,
			Pool:   checkout.Pool,
			Choice: checkout.Choice,
			User:   names.Key(checkout.User),
		}
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}

	spelling.NormaliseCheckout(v, checkout)
	s.addSimulatedOrigin(c, v, checkout)
	c.addMoveRights(checkout)
	checkout.Holder = make([]byte, leases.HandleHashSize) // a dummy, which doesn't affect the decision
	viewer := s.visibilityOf(c, v)
	if withUsersToken && viewer.seesOtherPeople {
		return viewer.explainWithUsersToken(checkout, ticket)
	}
	return viewer.explain(checkout, ticket, nil)
}

// explain explains a checkout that comes with a client token, or with the caller's own credentials if that is nil.
// ticket is the id of the checkout's ticket, or 0 for any of the user's.
func (v *visibility) explain(
	checkout *fsmpb.Checkout, ticket uint64, token *tokens.Token,
) (out apiv1.Explanation, err error) {
	actor := v.call.actor
	if token != nil {
		actor = token.Principal().Actor()
		checkout.VouchedGroups = token.Scope.Groups
	}
	var answers []seats.PoolAnswer
	if v.view.Uses.IsCounted(checkout) {
		answers, out.Balance, err = v.explainUses(checkout)
	} else {
		answers, err = v.poolAnswers(checkout, actor)
	}
	if err != nil {
		return out, err
	}

	// The state has chosen among the caller's pools. If the token doesn't allow that one, prefer one that it allows.
	best := -1
	for _, answer := range answers {
		x := v.describeConditions(checkout.User, answer.Conditions)
		rank := 2
		switch failure := v.tokenFailure(token, answer.Pool, checkout.User); {
		case failure.Code != "":
			x = apiv1.Explanation{Conditions: slices.Insert(x.Conditions, 0, failure)}
			rank = 0
		case answer.Chosen:
			rank = 4
		case x.Granted:
			rank = 3
		}
		if rank > best {
			best, out.Pool, out.Granted, out.Conditions = rank, answer.Pool, x.Granted, x.Conditions
		}
		out.Pools = append(out.Pools, apiv1.PoolAnswer{Pool: answer.Pool, Granted: x.Granted, Conditions: x.Conditions})
		v.addOwnTicket(&out, answer.Pool, checkout, ticket)
	}
	if out.Ticket == nil && ticket == 0 {
		v.addOwnOffer(&out, checkout)
	}
	if checkout.Choice == nil {
		out.Pool, out.Pools = "", nil
	}
	return out, nil
}

// poolAnswers returns the answer of the pool that a checkout names, or of each pool that licet would try.
func (v *visibility) poolAnswers(checkout *fsmpb.Checkout, actor string) ([]seats.PoolAnswer, error) {
	if checkout.Choice != nil {
		answers, refusal := v.view.ExplainChoice(checkout, actor, v.nowMs())
		if refusal != nil {
			return nil, problems.FromRefusal(refusal)
		}
		return answers, nil
	}

	conditions, err := v.view.Explain(checkout, actor, v.nowMs())
	if err != nil {
		return nil, request.MalformedField("body", err.Error())
	}
	return []seats.PoolAnswer{{Pool: checkout.Pool, Conditions: conditions, Chosen: true}}, nil
}

func (v *visibility) describeConditions(user string, conditions []seats.Condition) apiv1.Explanation {
	out := convert.Explanation(conditions)
	for i, x := range out.Conditions {
		out.Conditions[i].Detail += v.describeOwnHosts(v.call, user, x.Code, x.Facts) +
			v.describeKnownValues(v.call, x.Code, x.Facts)
	}
	return out
}

// addOwnTicket adds the ticket with which the user is already waiting, and what it waits for in one pool.
func (v *visibility) addOwnTicket(out *apiv1.Explanation, pool string, checkout *fsmpb.Checkout, id uint64) {
	ticket := v.findOwnTicket(pool, checkout, id)
	if ticket == nil || !v.mayLearnOfSeats(pool, checkout.User) || out.Ticket != nil && out.Ticket.ID != ticket.ID {
		return
	}

	out.Ticket = v.describeOwnTicket(v.view.TicketStatus(ticket))
	if !ticket.Offered {
		conditions := v.view.ExplainTicket(pool, ticket, v.nowMs())
		out.WaitsFor = append(out.WaitsFor, v.describeConditions(checkout.User, conditions).Conditions...)
	}
}

// findOwnTicket returns a ticket of the checkout's user and host in a pool, or nil. Unless id is 0, only that ticket
// will do, because the jobs on a CI runner all have the same user and host.
func (v *visibility) findOwnTicket(pool string, checkout *fsmpb.Checkout, id uint64) *queue.Ticket {
	if id == 0 {
		return v.view.OwnTicket(pool, checkout)
	}
	p := v.view.PoolDefinition(pool)
	ticket, gone := v.view.FindTicket(id)
	if p == nil || gone != nil || !slices.Contains(ticket.PoolIDs(), p.ID) || ticket.Ask.Product != checkout.Product ||
		pools.MachineOf(ticket.Ask) != pools.MachineOf(checkout) ||
		v.view.PersonIn(p, ticket.Ask.User) != v.view.PersonIn(p, checkout.User) {
		return nil
	}
	return ticket
}

// addOwnOffer adds the user's ticket that has been offered seats in one of the explanation's pools.
func (v *visibility) addOwnOffer(out *apiv1.Explanation, checkout *fsmpb.Checkout) {
	inPool := func(pool string) bool {
		isAnswer := func(x apiv1.PoolAnswer) bool { return x.Pool == pool }
		return slices.ContainsFunc(out.Pools, isAnswer) && v.mayLearnOfSeats(pool, checkout.User)
	}
	_, tickets := v.view.SeatsOf(names.Spellings(checkout.User), inPool, maxItemsPerPerson)
	for _, status := range tickets {
		x := v.describeOwnTicket(status)
		if x.State == apiv1.TicketStateOffered && x.Product == checkout.Product && x.Project == checkout.Project &&
			strings.EqualFold(x.Client, checkout.Client) && v.view.IsPersonIn(x.Pool, x.User, checkout.User) {
			out.Ticket = x
			return
		}
	}
}

func (v *visibility) describeOwnTicket(status *fsmpb.TicketStatus) *apiv1.Ticket {
	ticket := convert.Ticket(status)
	if !v.seesOtherPeople {
		ticket.Job = "" // a shared token can name any user
	}
	return &ticket
}

// mayLearnOfSeats reports whether the caller may be the user, or may list the pool's leases.
func (v *visibility) mayLearnOfSeats(pool, user string) bool {
	return v.callerName == "" || v.isCallerIn(pool, user) || v.seesOtherPeople && v.coversPool(pool)
}

// explainWithUsersToken explains somebody else's checkout. A request that its token doesn't allow never reaches the
// audit trail, so the user's token is known only if they have used it before.
func (v *visibility) explainWithUsersToken(checkout *fsmpb.Checkout, ticket uint64) (apiv1.Explanation, error) {
	person := &summary{visibility: v, spellings: names.Spellings(checkout.User)}
	person.Name = checkout.User
	person.Since = v.historyStart(false)
	v.recordTrailAccess(v.call)
	if err := person.addEvents(request.MaxID); err != nil {
		return apiv1.Explanation{}, err
	}

	for _, past := range person.recentCheckouts {
		if token := v.clientToken(past.actor); token != nil && strings.EqualFold(past.Client, checkout.Client) {
			return v.explain(checkout, ticket, token)
		}
	}
	out, err := v.explain(checkout, ticket, nil)
	if out.Granted {
		out.DenyingTokens = v.denyingTokens(checkout, out)
	}
	return out, err
}

// clientToken returns the client token behind an actor, even if it is revoked, or else nil.
func (v *visibility) clientToken(actor string) *tokens.Token {
	if token := v.view.TokenOfActor(actor); token != nil && token.Role == roles.Client {
		return token
	}
	return nil
}

// denyingTokens names the client tokens that the user may have, and with which no pool would grant the checkout.
func (v *visibility) denyingTokens(checkout *fsmpb.Checkout, x apiv1.Explanation) (list []string) {
	chosen := cmp.Or(x.Pool, checkout.Pool)
	for _, token := range v.view.TokensOpenTo(v.view.CustomerOfPool(chosen)) {
		isVisible := v.call.customer == "" || token.Scope.Customer == v.call.customer
		mayBeUsers := token.Scope.User == "" || v.view.IsPersonIn(chosen, checkout.User, names.Key(token.Scope.User))
		allows := func(pool string) bool { return v.tokenFailure(token, pool, checkout.User).Code == "" }
		grants := func(a apiv1.PoolAnswer) bool { return a.Granted && allows(a.Pool) }
		if token.Role == roles.Client && isVisible && mayBeUsers && !allows(chosen) &&
			!slices.ContainsFunc(x.Pools, grants) {
			list = append(list, token.Name)
		}
	}
	return convert.SortedSet(list)
}

// tokenFailure returns why the token that a user last used can't check out from a pool. The result has no code if it
// can, or if token is nil.
func (v *visibility) tokenFailure(token *tokens.Token, pool, user string) apiv1.Condition {
	if token == nil || v.view.PoolDefinition(pool) == nil {
		return apiv1.Condition{}
	}

	code, next := apiv1.CodeUnauthorized, "Give the user a new token."
	var fault string
	switch {
	case v.view.Token(token.ID) == nil:
		fault = "has been revoked"
	case token.Expired(v.nowMs()):
		fault = "has expired"
	case !v.view.ScopeCoversPool(token.Scope, pool):
		code, fault = apiv1.CodeForbidden, "is not valid for pool "+pool
		next = fmt.Sprintf("Add the pool with `licet token update %d --pools LIST`.", token.ID)
	default:
		return apiv1.Condition{}
	}
	return apiv1.Condition{
		Name: "token", Outcome: apiv1.ConditionOutcomeFails, Code: code, Next: next,
		Detail: fmt.Sprintf("API token %d (%s), which %s used last, %s.", token.ID, token.Name, user, fault),
	}
}
