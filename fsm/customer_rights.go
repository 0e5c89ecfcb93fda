package fsm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// A vendor can host several customers, say Acme and Bolt, on one cluster. To Acme, Bolt's pools, groups, tokens and
// instances (installed applications) are foreign. This file limits three kinds of caller:
//
//	Acme's administrator  can't change foreign objects, or create a token for them
//	a signed-in person    can't learn of other customers' pools
//	the vendor's shop     can only place orders, and suspend or resume customers
//
// A View is a read-only copy of the state's tables, and may lag behind the leader. A scope lists what a token may
// access.

// authoriseCustomerAdmin limits a customer's administrator to their own groups and tokens (rules M3, M4). It returns
// the result and its reason. Undecided means that this view may be too old to decide; on the leader it counts as
// Denied. t describes the group or token that the command acts on.
func (v *View) authoriseCustomerAdmin(p roles.Principal, t target) (AuthResult, string) {
	const foreignReason = "the object does not exist, or belongs to a different customer"
	switch {
	case !v.HasRule(rules.CustomersAreApart):
		return Undecided, "the upgrade to this version is not finalised yet"
	case t.tokenID > v.Counters.LastToken: // the token is newer than this view, if it exists at all
		return Undecided, foreignReason
	case t.customer != p.Scope.Customer:
		return Denied, foreignReason
	case t.newToken == nil: // the command defines no token, so there is no scope to check
		return Granted, ""
	}
	return v.authoriseCustomerTokenScope(p, t)
}

// authoriseCustomerTokenScope checks the rights that a customer's administrator wants to give to t.newToken.
func (v *View) authoriseCustomerTokenScope(p roles.Principal, t target) (AuthResult, string) {
	switch {
	case t.newToken.Person != "":
		// A token with a Person has no secret: it gives its role to whoever signs in under that name. A person has only
		// one role, so Acme could replace the role that somebody has at Bolt.
		return Denied, "only operators can give a role to a sign-in account"
	case t.newToken.Scope.Site != "":
		// Quotas apply only to hosted customers. Today, a customer is hosted if they have a customer record. Before
		// rules.CustomersHaveRecords, they needed a group or a token without a site, so Acme could have escaped its
		// quotas by giving every token a site.
		return Denied, "only operators can assign or remove a site"
	case t.newToken.Scope.Names && !p.Scope.Names:
		return Denied, "the caller can't see names in reports, so it can't grant that right"
	}
	if object, exists := v.foreignObject(t.newToken.Scope); object != "" {
		reason := object + " does not exist, or belongs to a different customer"
		if !exists {
			return Undecided, reason // the object may be newer than this view
		}
		return Denied, reason
	}
	// The token's role needs no check here: the state machine refuses the roles that can't be limited to a customer.
	return Granted, ""
}

// foreignObject names a pool or instance in a scope that doesn't belong to the scope's customer, or returns "".
// exists is true if the named object is another customer's, and false if there is no such object.
func (t *tables) foreignObject(scope roles.Scope) (object string, exists bool) {
	if scope.Customer == "" {
		return "", false
	}
	for _, name := range scope.Pools {
		if !roles.IsWildcard(name) && !t.ScopeCoversPool(scope, name) {
			_, exists = t.PoolTable.Get(name)
			return fmt.Sprintf("pool %.64s", name), exists
		}
	}
	if scope.Instance == 0 {
		return "", false
	}
	i, exists := t.InstanceTable.Get(scope.Instance)
	if !exists || t.CustomerOf(i.Contract) != scope.Customer {
		return fmt.Sprintf("instance %d", scope.Instance), exists
	}
	return "", false
}

// foreignScopeRefusal refuses a scope with a pool or instance that doesn't belong to its customer.
func (t *tables) foreignScopeRefusal(scope roles.Scope) *fsmpb.Refusal {
	if object, _ := t.foreignObject(scope); object != "" {
		return refusals.BadInput(fmt.Errorf("customer: %s does not belong to %s", object, scope.Customer))
	}
	return nil
}

// IsOnePerson reports whether a user's name can mean only one person. Two customers may both have a jdoe, but an
// e-mail address is the same person everywhere (rule M7).
func (v *View) IsOnePerson(name string) bool {
	return strings.Contains(name, "@") || !v.HostsSeveralCustomers()
}

// MayKnowOfPool reports whether a signed-in person who has no role for a pool may learn that it exists. users holds the
// spellings of their name. Normally everybody may. But if the cluster hosts several customers, or the pool is a hosted
// customer's, then the pool must name the person, or they must have a seat or ticket there (rule M7).
func (v *View) MayKnowOfPool(users []string, pool string) bool {
	p, exists := v.PoolTable.Get(pool)
	isPrivate := v.HostsSeveralCustomers() || (exists && v.IsHosted(v.CustomerOf(p.Contract)))
	if !isPrivate {
		return true
	}
	return exists && slices.ContainsFunc(seats.NormaliseList(users), func(user string) bool {
		return v.IsOnePerson(user) && (v.poolNamesUser(p, user) || v.userHoldsOrWaits(p, user))
	})
}

// poolNamesUser reports whether an include list of a pool, or of one of its products, matches a user.
func (v *View) poolNamesUser(p *seats.Pool, user string) bool {
	// If the pool's login domain is acme.com, ann in a list matches ann@acme.com. For a pool without a login domain,
	// such matching is turned off, because it would also reveal the pool to ann@bolt.com.
	requester := &seats.Requester{Tables: &v.Tables, Pool: p, User: user, LoginsMatchEmails: p.LoginDomain != ""}
	includes := func(r *fsmpb.Restriction) bool {
		return requester.IsOneOf(r.GetIncludeEmails()) || requester.Matches(seats.Included(r))
	}
	return includes(p.Restriction) ||
		slices.ContainsFunc(p.Products, func(x *fsmpb.PoolProduct) bool { return includes(x.Restriction) })
}

// userHoldsOrWaits reports whether a user has a lease or a ticket in a pool.
func (v *View) userHoldsOrWaits(p *seats.Pool, user string) bool {
	leases := v.Leases(seats.LeaseFilter{Pool: p.Name, Users: []string{user}, Limit: 1})
	return len(leases) > 0 || len(v.UserTicketStatuses(p, user, 1)) > 0
}

// shopMaySend reports whether a vendor's online shop may send a command. A shop suspends or resumes customers, and
// places orders, which add a contract, pools and the customer's tokens (rule M10). These coarse checks are enough,
// because the server builds the commands: a shop's token can't use the general API routes for them.
func shopMaySend(body *fsmpb.Body) bool {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_PutContract, *fsmpb.Body_PutPool, *fsmpb.Body_ActivatePool:
		return true
	case *fsmpb.Body_CreateToken:
		return k.CreateToken.GetScope().GetCustomer() != ""
	case *fsmpb.Body_ChangeCustomer:
		state := contracts.RequestedState(k.ChangeCustomer)
		return state == contracts.Active || state == contracts.Suspended
	}
	return false
}
