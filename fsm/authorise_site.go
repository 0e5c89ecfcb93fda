package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/roles"
)

// This file authorises a caller (a principal) whose scope is limited to one site, one customer, or both. For example,
// Ann may manage the pools and instances (installed applications) in Paris, and Bob those of the customer Acme at any
// site. An object's customer is that of its contract. In messages, "operators" are those without such limits.
//
// A check returns Granted, Denied or Undecided, with a reason unless it is Granted. Undecided means that the View, a
// node's copy of the state, lacks the object, perhaps because it lags. On the leader, that counts as Denied.

// authoriseSite limits a principal to the objects of its site and its customer. A change of site and a rejection are
// denied even for the caller's own objects, so they precede the checks of the scope. The target describes the command
// or read, and has only the fields that apply:
//
//	changesSite     the command changes an object's site
//	poolChoice      a checkout lets licet choose the pool
//	rejectsRequest  the command rejects a request for more licenses, on the vendor's behalf
//	mayCreate       the command may create a pool or instance at t.site, under t.contract
//	instanceSerial  the object is an existing instance
func (v *View) authoriseSite(p roles.Principal, t target) (AuthResult, string) {
	// The command that creates a pool can also replace one, and so move it from Paris to Oslo. Bob's scope covers both
	// sites, so he must be stopped here. Ann is stopped further down, because Oslo is outside her scope.
	movesPool := t.mayCreate && p.Scope.Site == "" && v.hasOtherSite(t.pool, t.site)
	switch {
	case t.changesSite, movesPool:
		return Denied, "only operators can assign or remove a site"
	case t.poolChoice != nil:
		return Granted, "" // authoriseTarget has already checked the choice
	case t.rejectsRequest:
		return Denied, "the caller can withdraw a license request, but not reject it"
	case slices.Contains(roles.CustomerRights, t.right), t.right == roles.MayReadSiteQuotas:
		// These rights concern a contract, which has no site. With the caller's own site, Covers checks only the
		// customer.
		inScope := v.Covers(p, p.Scope.Site, t.contract)
		return scopeCheck{exists: t.contract != "", inScope: inScope}.result()
	case t.mayCreate && !v.coversContracts(p, t):
		return Denied, "the request is for a different site or customer"
	case t.instanceSerial != 0:
		instance, exists := v.InstanceTable.Get(t.instanceSerial)
		inScope := exists && v.Covers(p, instance.Site, instance.Contract)
		return scopeCheck{exists: exists, inScope: inScope, needsHandle: t.needsHandle}.result()
	}
	return v.authorisePoolOrNewObject(p, t)
}

// authorisePoolOrNewObject handles the remaining targets: a new pool or instance, and an existing pool, which the
// target may name through a lease or a ticket (a queued request).
func (v *View) authorisePoolOrNewObject(p roles.Principal, t target) (AuthResult, string) {
	// hasPool is false if the target has no pool, or an unknown lease or ticket. The ignored result is the user.
	pool, _, hasPool := v.poolOfTarget(t)
	_, exists := v.PoolTable.Get(pool)
	// A new pool or instance replaces nothing, and authoriseSite has already checked its site and contracts.
	if t.mayCreate && !exists {
		return Granted, ""
	}
	return scopeCheck{exists: hasPool && exists, inScope: v.CoversPool(p, pool), needsHandle: t.needsHandle}.result()
}

// coversContracts applies Covers to the target's site and each of its contracts.
func (v *View) coversContracts(p roles.Principal, t target) bool {
	outside := func(contract string) bool { return !v.Covers(p, t.site, contract) }
	return !outside(t.contract) && !slices.ContainsFunc(t.moreContracts, outside)
}

// hasOtherSite reports whether a pool exists, and belongs to a site other than the given one.
func (v *View) hasOtherSite(pool, site string) bool {
	x, ok := v.PoolTable.Get(pool)
	return ok && x.Site != site
}

// scopeCheck holds the facts that decide whether a principal may use one object.
type scopeCheck struct {
	// exists is true if the view has the object, and inScope if the principal's scope covers it.
	exists, inScope bool
	// needsHandle is true for commands such as a check-in, which need the secret handle of a lease or ticket. They are
	// safe to allow even if the view lacks the object, because the state machine checks the handle.
	needsHandle bool
}

func (c scopeCheck) result() (AuthResult, string) {
	switch {
	case c.inScope, !c.exists && c.needsHandle:
		return Granted, ""
	case !c.exists:
		return Undecided, "the object does not exist, or belongs to a different site or customer"
	}
	return Denied, "the object belongs to a different site or customer"
}

// Covers reports whether a site and a contract are within the principal's site and customer. An
// empty scope field matches everything.
func (v *View) Covers(p roles.Principal, site, contract string) bool {
	if p.Scope.Site != "" && site != p.Scope.Site {
		return false
	}
	if p.Scope.Customer == "" {
		return true
	}
	c, ok := v.ContractTable.Get(contract)
	return ok && c.Customer() == p.Scope.Customer
}

// CoversPool applies Covers to a pool's site and contract. It returns false if the pool does not exist.
func (v *View) CoversPool(p roles.Principal, name string) bool {
	x, ok := v.PoolTable.Get(name)
	return ok && v.Covers(p, x.Site, x.Contract)
}
