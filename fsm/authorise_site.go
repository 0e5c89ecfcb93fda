package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/roles"
)

// This file authorises a caller (a principal) whose scope is limited to one site, one customer, or both. The target
// describes the command or the read: the right that it needs, and the objects that it touches.

// authoriseSite limits a principal to the objects of its site and its customer.
func (v *View) authoriseSite(p roles.Principal, t target) (AuthResult, string) {
	// The command that creates a pool can also replace one, and so move it to another site. A caller who is limited
	// to a site needs no such check, because both the old and the new site are compared with their own below.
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
	return v.authoriseSitePool(p, t)
}

// authoriseSitePool is the last step of authoriseSite. It checks the pool that the target names, or that has its lease
// or ticket.
func (v *View) authoriseSitePool(p roles.Principal, t target) (AuthResult, string) {
	pool, _, namesPool := v.poolOfTarget(t)
	_, exists := v.PoolTable.Get(pool)
	if t.mayCreate && !exists {
		return Granted, "" // authoriseSite has already checked the new object's site and contracts
	}
	return scopeCheck{exists: namesPool && exists, inScope: v.CoversPool(p, pool), needsHandle: t.needsHandle}.result()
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
	// needsHandle is true if the command has no effect without a secret handle. It may then name an unknown object.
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
